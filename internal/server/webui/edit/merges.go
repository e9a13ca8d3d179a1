package edit

import (
	"context"
	"crypto"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/webui/signing"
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

// merge returns the request for the merge. Its list of choices is not nil, so a conflict refuses it, and leaves no open merge on the server.
func (c comparison) merge(o repo.MergeOptions) repo.Merge {
	o.Into = c.Into
	return repo.Merge{Source: c.Source.String(), MergeOptions: o, Choices: []request.Choice{}}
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
	ByCell   bool
	Disclose bool
	Choices  []struct {
		Path, Take string
		Value      *string // nil: NULL
	}
}

func askForMerge(_ context.Context, s *gateway.Session, in mergeInput) (signing.Change, error) {
	summary := in.describe("Ask for this merge", in.Disclose)
	what := in.merge(repo.MergeOptions{Consistent: in.ByCell, Automatic: !in.ByCell, Disclose: in.Disclose})
	for _, c := range in.Choices {
		choice, err := request.ParseChoice(s.View.Ledger(), in.Into, c.Path, c.Take, c.Value)
		if err != nil {
			return signing.Change{}, err
		}
		text := map[string]string{"ours": "stays as it is", "theirs": "as on the merged branch", "set": "no value"}[c.Take]
		if c.Take == "set" && c.Value != nil {
			text = *c.Value
		}
		what.Choices = append(what.Choices, choice)
		summary.Fields = append(summary.Fields, signing.Field{c.Path, text})
	}
	run := func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
		if _, err := submit(ctx, s, key, what, ""); err != nil {
			return signing.Result{}, err
		}
		return signing.Result{Text: "You have asked for this merge.", Warning: publish(s, key, in.Into)}, nil
	}
	return signing.Change{Summary: summary, Run: run}, nil
}

func approveMerge(_ context.Context, s *gateway.Session, in reviewed) (signing.Change, error) {
	run := func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
		_, err := submit(ctx, s, key, in.approval(), "")
		return signing.Result{Text: "You have approved it."}, err
	}
	return signing.Change{Summary: in.describe("Approve this merge", false), Run: run}, nil
}

// submit signs a merge or an approval, and runs it, unless it has to wait for approvals or for the producer.
func submit(ctx context.Context, s *gateway.Session, key crypto.Signer, what repo.RequestBody, message string) (waiting bool, err error) {
	signed, err := s.View.WithMessage(message).Ask(ctx, key, what, s.Account)
	if err != nil {
		return false, err
	}
	answers, err := s.Submit(ctx, []request.Request{signed.Request}, nil)
	if err != nil {
		return false, err
	}
	return answers[0].Waiting, answers[0].Err
}
