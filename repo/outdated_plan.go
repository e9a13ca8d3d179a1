package repo

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
)

// repeatAdvice is the advice for an outdated plan.
const repeatAdvice = "Nothing was changed. Run aergo fetch, and then the command that made this change again."

// An admission decides whether this replica makes a directory block with an operation. It is no rule for the blocks of others.
type admission func(head dd.State, now int64, op dd.SignedOperation) error

func admitAny(dd.State, int64, dd.SignedOperation) error { return nil }

// admitCurrent refuses a revocation, a protection or an erasure whose author has not seen blocks that it affects, and a revocation
// that makes one of its own last blocks invalid (AG0605). It also refuses an erasure that would bypass a required review, or
// leave its value on a branch.
func (r *Repository) admitCurrent(head dd.State, now int64, op dd.SignedOperation) error {
	what, planned, err := dd.DecodeOperation(op.Data)
	if err != nil {
		return err
	}
	switch planned.(type) {
	case dd.RevokeKey, dd.ProtectBranch, dd.Erase:
	default:
		return nil
	}

	after, err := head.With(op, now) // first, so that only an author with the right learns about the blocks
	if err != nil {
		return err
	}
	intended := what.Intended()
	branches, err := branchesAtStake(r.ledger, head, len(intended) == 0)
	if err != nil {
		return err
	}

	if erase, ok := planned.(dd.Erase); ok {
		if err := checkKeepsReviewedFiles(r.ledger, head, erase, branches); err != nil {
			return err
		}
		if err := checkErasesAll(r.ledger, head, erase, branches, intended); err != nil {
			return err
		}
		return change.CheckNotCurrent(r.ledger, erase)
	}
	if revocation, ok := planned.(dd.RevokeKey); ok {
		if err := change.CheckLastBlocks(r.ledger, head, after, revocation); err != nil {
			return err
		}
	}
	for _, b := range branches {
		if slices.Contains(intended, b.ID) {
			continue
		}
		if err := checkStaysValid(r.ledger, head, after, b, planned); err != nil {
			return err
		}
	}
	return nil
}

// branchAtStake is a branch that the author of a change could have fetched.
type branchAtStake struct {
	branch.Record
	head objectstore.Hash
}

// branchesAtStake returns the registered branches and, with drafts, the unregistered ones that came from other replicas. Those that
// were made here may be hidden from everybody else. Any writer can push a draft, so drafts must not be able to delay the revocation
// of a stolen key for ever.
func branchesAtStake(l *ledger.Ledger, state dd.State, drafts bool) ([]branchAtStake, error) {
	records, err := branch.Branches(l.Store())
	if err != nil {
		return nil, err
	}

	var list []branchAtStake
	for _, rec := range records {
		_, registered, err := state.Branch(rec.ID)
		if err != nil {
			return nil, err
		}
		_, deleted, err := state.Deleted(rec.ID)
		if err != nil {
			return nil, err
		}
		received, err := marks.MayBeStale(l.Store(), rec.ID)
		if err != nil {
			return nil, err
		}
		if atStake := registered || drafts && received && !deleted; !atStake {
			continue
		}

		head, err := branch.Head(l.Store(), rec.ID)
		if err != nil {
			return nil, err
		}
		list = append(list, branchAtStake{rec, head})
	}
	return list, nil
}

// checkStaysValid fails if a change of the directory makes a block of a branch invalid.
func checkStaysValid(l *ledger.Ledger, before, after dd.State, b branchAtStake, planned dd.Change) error {
	rejected, err := audit.NewlyRejected(l, before, after, b.Record, b.head)
	if err != nil || rejected == nil {
		return err
	}

	block := fmt.Sprintf("block #%d %s of branch %s", rejected.Block.Number, rejected.Block.ID.Short(), b.Name)
	revocation, revokes := planned.(dd.RevokeKey)
	if !revokes {
		return fault.New(fault.StaleBranch, repeatAdvice, "the protection was planned on an outdated replica, and would make %s invalid", block)
	}
	if err := change.CheckHasLastBlock(l, revocation, rejected.Invalid); err != nil {
		return err
	}
	next := fmt.Sprintf("%s\nIf the account keeps writing, take its roles first: aergo remove %s\nTo give up its later blocks on purpose, add --last %s=BLOCK",
		repeatAdvice, l.Called(revocation.Account), b.Name)
	return fault.New(fault.StaleBranch, next, "the revocation was planned on other blocks than the producer has, and would make %s invalid", block)
}

// checkErasesAll fails if an erased row has a later value on one of the branches, unless the author has meant single transactions.
func checkErasesAll(l *ledger.Ledger, state dd.State, c dd.Erase, branches []branchAtStake, intended []objectstore.Hash) error {
	if len(intended) > 0 {
		return nil
	}
	missed, err := change.MissedWrites(l, state, c)
	if err != nil {
		return err
	}

	for _, block := range missed {
		for _, b := range branches {
			has, err := ledger.Before(l.History(), block, b.head)
			if err != nil {
				return err
			}
			if has {
				return fault.New(fault.StaleBranch, repeatAdvice,
					"the erasure was planned on an outdated replica: block %s of branch %s has changed the row, and would keep its values", block.Short(), b.Name)
			}
		}
	}
	return nil
}
