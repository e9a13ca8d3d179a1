package edit

import (
	"context"
	"crypto"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/review"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// comparison names the two sides of the merge that a page has shown. Later blocks of From are not part of it.
type comparison struct {
	From, Into string
	Source     objectstore.Hash
}

// describe returns the summary of a change about this merge. disclose tells that the person has agreed to reveal its source.
func (c comparison) describe(title string, disclose bool) signing.Summary {
	summary := signing.Summary{Title: title, Fields: []signing.Field{{"Changes of", c.From + ", up to block " + c.Source.Short()}, {"Into", c.Into}}}
	if disclose {
		summary.Warning = fmt.Sprintf("After this, all who can read %s can read these changes of %s. Its read rules apply, even if they hide less.", c.Into, c.From)
	}
	return summary
}

// reviewed identifies the preview that a page has shown. An approval is void for any other.
type reviewed struct {
	comparison
	branch.Review
}

type mergeInput struct {
	comparison
	Target   objectstore.Hash // the head of Into that the page has shown
	ByCell   bool
	Disclose bool
	Choices  []choiceInput
	Number   int64 `json:",string"` // of the merge request on whose page the person has chosen, or 0
}

func askForMerge(_ context.Context, s *gateway.Session, in mergeInput) (signing.Change, error) {
	summary := in.describe("Ask for this merge", in.Disclose)
	if in.Number != 0 {
		summary.Title = fmt.Sprint("Resolve the conflicts of request ", in.Number)
		summary.Fields = append(summary.Fields, signing.Field{"Also", "You ask for the merge with these choices."})
	}
	choices, err := readChoices(s, in.Into, in.Target, in.Choices, &summary)
	if err != nil {
		return signing.Change{}, err
	}
	o := repo.MergeOptions{Into: in.Into, Consistent: in.ByCell, Automatic: !in.ByCell, NoFF: in.Number != 0, Disclose: in.Disclose}

	run := func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
		signed, err := review.Server{Session: s}.SignMerge(ctx, in.Source, repo.Merge{MergeOptions: o, Choices: choices}, "")
		if err != nil {
			return signing.Result{}, in.withFurtherConflicts(s.View.Ledger(), err)
		}
		answer, err := s.SubmitOne(ctx, signed.Request)
		if err != nil {
			return signing.Result{}, err
		}
		res := signing.Result{Text: "You have asked for this merge.", Warning: publish(s, key, in.Into)}
		if isRestated := signed.Merging().Source != in.Source; answer.Waiting && isRestated { // the comparison lists only the requests for its own source
			res.Page = "requests"
		}
		return res, nil
	}
	return signing.Change{Summary: summary, Run: run}, nil
}

func approveMerge(_ context.Context, s *gateway.Session, in reviewed) (signing.Change, error) {
	approval := repo.ApprovePreview{Approve: repo.Approve{Source: in.Source.String(), Into: in.Into}, Review: in.Review}
	run := func(ctx context.Context, _ crypto.Signer) (signing.Result, error) {
		err := participant(s).ApproveBlock(ctx, approval)
		return signing.Result{Text: "You have approved it."}, err
	}
	return signing.Change{Summary: in.describe("Approve this merge", false), Run: run}, nil
}
