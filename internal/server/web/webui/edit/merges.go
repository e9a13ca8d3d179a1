package edit

import (
	"context"
	"crypto"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/gateway/preview"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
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

// merge returns the request for the merge, which is always a careful one.
func (c comparison) merge(o repo.MergeOptions, choices []request.Choice) repo.Merge {
	o.Into, o.Careful = c.Into, true
	return repo.Merge{Source: c.Source.String(), MergeOptions: o, Choices: choices}
}

// sign signs the request for the merge. It may restate edits on a branch of the person, which the session's view could not create.
func (c comparison) sign(ctx context.Context, s *gateway.Session, key crypto.Signer, what repo.Merge, message string) (request.Status, error) {
	if _, err := s.View.Ledger().Record(c.Into); err != nil {
		return request.Status{}, err
	}
	if err := s.Repository.Ledger().CheckRead(s.Account, c.Source); err != nil {
		return request.Status{}, err
	}
	signed, err := s.Repository.WithMessage(message).Ask(ctx, key, what, s.Account)
	return signed, c.withFurtherConflicts(s.View.Ledger(), err)
}

// reviewed identifies the preview that a page has shown. An approval is void for any other.
type reviewed struct {
	comparison
	branch.Review
}

func (r reviewed) approval() repo.ApprovePreview {
	return repo.ApprovePreview{Approve: repo.Approve{Source: r.Source.String(), Into: r.Into}, Review: r.Review}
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
	what := in.merge(repo.MergeOptions{Consistent: in.ByCell, Automatic: !in.ByCell, NoFF: in.Number != 0, Disclose: in.Disclose}, choices)

	run := func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
		signed, err := in.sign(ctx, s, key, what, "")
		if err != nil {
			return signing.Result{}, err
		}
		waiting, err := submitSigned(ctx, s, signed)
		if err != nil {
			return signing.Result{}, err
		}
		res := signing.Result{Text: "You have asked for this merge.", Warning: publish(s, key, in.Into)}
		if isRestated := signed.Merging().Source != in.Source; waiting && isRestated { // the comparison lists only the requests for its own source
			res.Page = "requests"
		}
		return res, nil
	}
	return signing.Change{Summary: summary, Run: run}, nil
}

// rebaseBranch restates the edits of the person's branch on the head of the target, so that others can approve them as they will be merged.
func rebaseBranch(_ context.Context, s *gateway.Session, in mergeInput) (signing.Change, error) {
	own, err := s.View.Ledger().Branch(in.From)
	if err != nil {
		return signing.Change{}, err
	}
	if own.Head != in.Source {
		return signing.Change{}, errOutdated
	}
	summary := signing.Summary{Title: "Update " + in.From, Fields: []signing.Field{{"Begins again at", in.Into}}}
	choices, err := readChoices(s, in.Into, in.Target, in.Choices, &summary)
	if err != nil {
		return signing.Change{}, err
	}
	for i, choice := range choices { // in a rebase, "ours" is the branch that the page shows as the source
		if choice.Transaction == "" && choice.Take != merge.Value {
			choices[i].Take = map[merge.Side]merge.Side{merge.Ours: merge.Theirs, merge.Theirs: merge.Ours}[choice.Take]
		}
	}

	run := func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
		if err := preview.RebaseChoosing(ctx, s.Repository, key, in.From, in.Into, choices); err != nil {
			return signing.Result{}, err
		}
		res := signing.Result{Text: in.From + " is up to date.", Warning: publish(s, key, in.From)}
		if in.Number == 0 {
			return res, nil
		}
		_, err := openRequestFor(ctx, s, key, in.From, in.Into, "")
		return res, err
	}
	return signing.Change{Summary: summary, Run: run}, nil
}

func approveMerge(_ context.Context, s *gateway.Session, in reviewed) (signing.Change, error) {
	run := func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
		err := approve(ctx, s, key, in.approval())
		return signing.Result{Text: "You have approved it."}, err
	}
	return signing.Change{Summary: in.describe("Approve this merge", false), Run: run}, nil
}

// approve signs an approval, and submits it.
func approve(ctx context.Context, s *gateway.Session, key crypto.Signer, what repo.ApprovePreview) error {
	signed, err := s.View.Ask(ctx, key, what, s.Account)
	if err != nil {
		return err
	}
	approvals, err := s.View.WithOwnersApprovals(ctx, key, signed)
	if err != nil {
		return err
	}
	for _, approval := range approvals {
		if _, err := submitSigned(ctx, s, approval); err != nil {
			return err
		}
	}
	return nil
}

// submitSigned runs a merge or an approval, unless it has to wait for approvals or for the producer.
func submitSigned(ctx context.Context, s *gateway.Session, signed request.Status) (waiting bool, err error) {
	answers, err := s.Submit(ctx, []request.Request{signed.Request}, nil)
	if err != nil {
		return false, err
	}
	return answers[0].Waiting, answers[0].Err
}
