package repo

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A merge needs the version that an author has seen. If a conflict has hidden some of their work, no block has that version, and a plan
// cannot always make it again. A commit of a plain database that was made on it, and that cannot arrive as it is, becomes a conflict of its
// own. push_orphans.go and push_unfit.go find such commits.

// A stuckCommit is a waiting step that no merge can judge.
type stuckCommit struct {
	request.Step
	position int // among the steps
	kind     merge.FindingKind
	reason   string
	refitted []byte // the row changes that set its cells in the present rows; nil if it cannot be accepted
}

// findStuckCommit returns such a step of a stage, or nil. verdicts are those of the earlier stages.
func (r *Repository) findStuckCommit(ctx context.Context, rec branch.Record, work draftedWork, verdicts []ledger.Verdict) (*stuckCommit, error) {
	stuck, err := r.findOrphaningCommit(ctx, rec, work)
	if err != nil || stuck != nil {
		return stuck, err
	}
	if isLastStage := work.base == work.onto; !isLastStage {
		return nil, nil
	}
	return r.findUnfitCommit(rec, work, verdicts)
}

// choiceAmong returns the choice that settles the commit, which may be nil.
func (c *stuckCommit) choiceAmong(choices []merge.UnitChoice) (_ merge.UnitChoice, isChosen bool) {
	if c == nil {
		return merge.UnitChoice{}, false
	}
	for _, choice := range choices {
		isPossible := !choice.Accept || c.refitted != nil
		if isPossible && slices.Contains(c.memberIDs(), choice.Transaction) {
			return choice, true
		}
	}
	return merge.UnitChoice{}, false
}

func (c *stuckCommit) memberIDs() []objectstore.Hash {
	return slicesx.Map(c.Transactions, sqlcontract.Transaction.ID)
}

// stopAtStuckCommit returns the plan that has a commit as its only conflict.
func (r *Repository) stopAtStuckCommit(rec branch.Record, base objectstore.Hash, c *stuckCommit) (MergeResult, error) {
	res := MergeResult{Merged: ledger.Merged{Kind: branch.Automatic.String()}, planned: true, restates: true}
	members, err := verifyMembers(r.ledger, c.Transactions)
	if err != nil {
		return res, err
	}
	d, err := r.beginTrial(rec, base)
	if err != nil {
		return res, err
	}
	defer d.Abort()

	finding := merge.Finding{Kind: c.kind, Text: c.reason, Transaction: members[len(members)-1]}
	for _, t := range members {
		finding.Unit = append(finding.Unit, merge.Pick{Transaction: t})
	}
	if c.refitted != nil {
		finding.IfAccepted = "overwrite the cells that it sets"
	}
	res.Conflicts = []Conflict{d.unitConflict([]merge.Finding{finding})}
	res.directory = d.Directory()
	return res, nil
}

// settleStuckCommit drops a commit, or replaces it by its refitted rows.
func (r *Repository) settleStuckCommit(by signer, head objectstore.Hash, c *stuckCommit, choice merge.UnitChoice) error {
	if !choice.Accept {
		return r.pipeline.Update(func(b objectstore.Batch) error { return request.Drop(r.ledger, b, c.memberIDs()...) })
	}
	signed, err := r.signRefitted(by, head, c)
	if err != nil {
		return err
	}
	successor, err := request.OfUnit(signed)
	if err != nil {
		return err
	}
	return r.pipeline.Update(func(b objectstore.Batch) error {
		if err := noteSuccessors(b, c.Transactions, signed); err != nil {
			return err
		}
		return request.Replace(r.ledger, b, c.memberIDs(), []request.Request{successor})
	})
}

// signRefitted signs the refitted rows of a commit, with its salt.
func (r *Repository) signRefitted(by signer, head objectstore.Hash, c *stuckCommit) ([]sqlcontract.Transaction, error) {
	original, err := r.ledger.Verifier().Verify(c.Transactions[0])
	if err != nil {
		return nil, err
	}
	q, err := waiting.RequestOf(original)
	if err != nil {
		return nil, err
	}
	q.Args[sqlcontract.RowsArg] = c.refitted
	q.GasLimit = rowsCall(q.Contract, c.refitted).GasLimit
	q.Claims = claims.Set{} // they name positions among the former rows

	trial, err := r.beginSigningTrial(by, head)
	if err != nil {
		return nil, err
	}
	defer trial.Abort()
	err = trial.addSigned(q)
	return trial.signed, err
}
