package edit

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"net/url"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/gateway/preview"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

type revertInput struct {
	Branch      string
	Blocks      string // a block, or a range A..B
	Transaction string // of that block; empty: all of them
	Message     string
}

// revertOptions returns the options with which the pages revert. They undo the rows of a change, and leave its tables and columns.
func revertOptions(branch, transaction string) repo.RevertOptions {
	return repo.RevertOptions{Into: branch, Transaction: transaction, Brief: true, KeepSchema: true}
}

// PlanRevert returns what the revert of some blocks, or of one of their transactions, would change on a branch.
func PlanRevert(ctx context.Context, view *repo.Repository, branch, blocks, transaction string) (repo.RevertResult, error) {
	o := revertOptions(branch, transaction)
	o.DryRun = true
	return view.Revert(ctx, nil, blocks, o)
}

// revertChange undoes a change in the history of a branch. [repo.Repository.Revert] decides what that means, and when it is refused.
func revertChange(ctx context.Context, s *gateway.Session, in revertInput) (signing.Change, error) {
	target, err := s.View.Ledger().Branch(in.Branch)
	if err != nil {
		return signing.Change{}, err
	}
	planned, err := PlanRevert(ctx, s.View, target.Name, in.Blocks, in.Transaction)
	if err != nil {
		return signing.Change{}, err
	}
	if len(planned.Conflicts) > 0 {
		return signing.Change{}, revertConflictsError(planned.Conflicts)
	}

	summary := signing.Summary{Title: "Revert a change"}
	summary.Fields = filledIn(signing.Field{"Branch", target.Name}, signing.Field{"Message", in.Message})
	for _, t := range planned.Counts {
		rows := fmt.Sprintf("%d new, %d changed, %d removed", t.Added, t.Changed, t.Removed)
		summary.Fields = append(summary.Fields, signing.Field{"Rows of " + TableName(t.Contract, t.Table), rows})
	}
	if !target.RequiresReview {
		run := func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
			return in.revertOn(ctx, s, key, target.Name)
		}
		return signing.Change{Summary: summary, Run: run}, checkWritable(s, target.Name)
	}

	name, err := unusedBranchName(s, "revert-"+planned.Of.Short())
	if err != nil {
		return signing.Change{}, err
	}
	summary.Title = "Ask to revert a change"
	summary.Fields = append(summary.Fields, signing.Field{"New branch for the review", name})
	run := func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
		return in.revertForReview(ctx, s, key, target, name)
	}
	return signing.Change{Summary: summary, Run: run}, checkRight(s, branch.Record{Name: branch.Name(name), Creator: s.Account})
}

// revertOn makes the revert on a branch, and leads to its block.
func (in revertInput) revertOn(ctx context.Context, s *gateway.Session, key crypto.Signer, name string) (signing.Result, error) {
	var reverted repo.RevertResult
	warning, err := Target{s, name}.Write(key, func(r *repo.Repository) (err error) {
		reverted, err = r.WithMessage(in.Message).Revert(ctx, key, in.Blocks, revertOptions(name, in.Transaction))
		return err
	})
	switch {
	case err != nil:
		return signing.Result{}, err
	case len(reverted.Conflicts) > 0:
		return signing.Result{}, revertConflictsError(reverted.Conflicts)
	case reverted.Block.IsZero():
		return signing.Result{Text: "Signed.", Warning: "It waits for the producer of the branch."}, nil
	}
	page := url.URL{Path: "blocks/" + reverted.Block.String(), RawQuery: url.Values{"at": {name}}.Encode()}
	return signing.Result{Text: "Reverted.", Page: page.String(), Warning: warning}, nil
}

// revertForReview makes the revert on a new branch, and opens a request for it. A ledger without merge requests has the comparison instead.
func (in revertInput) revertForReview(ctx context.Context, s *gateway.Session, key crypto.Signer, target ledger.Branch, name string) (signing.Result, error) {
	if err := preview.MakeOwn(s.Repository, key, name, target.Head.String()); err != nil {
		return signing.Result{}, err
	}
	res, err := in.revertOn(ctx, s, key, name)
	if err != nil {
		return res, errors.Join(err, s.DeleteBranch(name, true))
	}

	if _, err := mergerequest.Open(s.View); errors.Is(err, mergerequest.ErrNoBook) {
		page := url.URL{Path: "compare/" + target.Name + "..." + name}
		res.Page = page.String()
		return res, nil
	}
	opened, err := openRequestFor(ctx, s, name, target.Name, human.Subject(in.Message))
	if refusal := fault.Public(err); refusal != nil {
		return res, fault.New(refusal.ID, "Open the request on the page Branches.", "the revert is on the branch %s, but its request was not opened: %s", name, refusal.What)
	}
	return opened, err
}

// unusedBranchName returns a name, with a number if a branch has it already.
func unusedBranchName(s *gateway.Session, stem string) (string, error) {
	name := stem
	for n := 2; ; n++ {
		_, err := s.View.Ledger().Record(name)
		if fault.Is(err, fault.NoSuchBranch) {
			return name, nil
		}
		if err != nil {
			return "", err
		}
		name = fmt.Sprint(stem, "-", n)
	}
}

func revertConflictsError(conflicts []repo.Conflict) error {
	return fault.New(fault.OpenConflicts, "Revert the later changes first, or edit these rows.",
		"nothing was reverted, because later work would be lost, or a rule broken:\n  %s", preview.ConflictLines(conflicts))
}
