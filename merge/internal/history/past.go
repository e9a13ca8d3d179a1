package history

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file defines the Past, and its questions about whether the target has run a transaction. A merge asks them so that no transaction
// counts twice. The target's state lists only the calls that have not expired, so the other answers come from the blocks, see
// executions.go.

// A Ledger has the functions with which a Past reads the store. merge.Past describes them.
type Ledger struct {
	Store   objectstore.Store
	Refs    objectstore.Refs // may be nil
	History *branch.History
	Engine  *sqlcontract.Engine

	Places    func(tx objectstore.Hash) ([]objectstore.Hash, error)
	Reverts   func(id objectstore.Hash) ([]objectstore.Hash, error)
	Restating func(original objectstore.Hash) ([]objectstore.Hash, error) // may be nil
	Erased    func(id objectstore.Hash) (bool, error)                     // may be nil
}

// A Past tells which transactions are in effect at the head of a target, and which were reverted or restated there. It serves one
// merge, in one goroutine.
type Past struct {
	Ledger
	Target objectstore.Hash

	read          map[objectstore.Hash]map[objectstore.Hash]Execution // cache of Find, by block and transaction
	calls         map[objectstore.Hash]*PastCall                      // cache of Call
	activeReverts map[[2]objectstore.Hash]bool                        // cache of isActive, by revert and head
	chosen        map[objectstore.Hash][]model.Choice                 // cache of Choices, by block

	restated map[objectstore.Hash]map[objectstore.Hash]string // cache of restatedBy
	authored map[authorship]bool                              // cache of hasReplacementOf
}

// SeenFrom returns the same history for another target.
func (p *Past) SeenFrom(head objectstore.Hash) *Past {
	return &Past{Ledger: p.Ledger, Target: head}
}

// Status gives the status of a transaction on the target's line, the block being built
// included. It is 0 if the transaction has not run there.
func (p *Past) Status(s *sqlcontract.Session, t sqlcontract.VerifiedTransaction) (sqlcontract.Status, error) {
	id, status, _, err := s.Seen(t.Header().Once())
	if err != nil || id == t.ID() {
		return status, err
	}
	if status == 0 && !s.Forgets(t) {
		return 0, nil
	}
	call, err := p.Call(t.ID())
	if err != nil {
		return 0, err
	}
	e, err := call.At(p.Target)
	if err != nil || e.Block.IsZero() {
		return 0, err
	}
	return sqlcontract.StatusOK, nil
}

// Counts tells whether the target's state contains the effect of a transaction, however old
// the transaction is.
func (p *Past) Counts(tx objectstore.Hash) (bool, error) {
	block, _, err := p.Execution(tx)
	return !block.IsZero(), err
}

// CountsAt is Counts for the state of any block.
func (p *Past) CountsAt(tx, block objectstore.Hash) (bool, error) {
	ran, _, err := p.ExecutionAt(tx, block)
	return !ran.IsZero(), err
}

// HasRun tells whether the target has the effect of a transaction, by an execution or by a restatement.
func (p *Past) HasRun(tx objectstore.Hash) (bool, error) {
	if counts, err := p.Counts(tx); err != nil || counts {
		return counts, err
	}
	return p.HasRestated(tx)
}

// Execution returns the block and position of the execution of a transaction that is in effect in the target's state. The block
// is zero if there is none.
func (p *Past) Execution(tx objectstore.Hash) (block objectstore.Hash, position int, err error) {
	return p.ExecutionAt(tx, p.Target)
}

// ExecutionAt is Execution for the state of any block.
//
// After a merge by cell with choices, the rules of the engine cannot follow a commit that has dropped a column of a plain database, because
// they cannot read its old rows. No choice undoes such a commit, so its newest execution is in effect.
func (p *Past) ExecutionAt(tx, head objectstore.Hash) (block objectstore.Hash, position int, err error) {
	block, position, err = p.ExecutionByRules(tx, head)
	if fault.Is(err, fault.NotMergeableByCell) {
		return p.newestExecution(tx, head)
	}
	return block, position, err
}

// ExecutionByRules is ExecutionAt without the exception for dropped columns. Whatever decides a verdict must use it, so that all verifiers
// agree.
func (p *Past) ExecutionByRules(tx, head objectstore.Hash) (block objectstore.Hash, position int, err error) {
	call, err := p.Call(tx)
	if err != nil {
		return block, 0, err
	}
	e, err := call.At(head)
	return e.Block, e.Position, err
}

// newestExecution returns the last place among the ancestors of head where a transaction has succeeded. The block is zero if there is none.
func (p *Past) newestExecution(tx, head objectstore.Hash) (block objectstore.Hash, position int, err error) {
	call, err := p.Call(tx)
	if err != nil {
		return block, 0, err
	}

	var newest branch.Block
	for id, e := range call.Places {
		isAncestor, err := p.History.IsAncestor(id, head)
		if err != nil {
			return block, 0, Lacking(err)
		}
		if !isAncestor || e.Status != sqlcontract.StatusOK {
			continue
		}
		b, err := p.History.Read(id)
		if err != nil {
			return block, 0, Lacking(err)
		}
		if cmp.Or(cmp.Compare(b.Generation, newest.Generation), bytes.Compare(b.ID[:], newest.ID[:])) > 0 {
			newest, position = b, e.Position
		}
	}
	return newest.ID, position, nil
}

// Bare returns a transaction in the form in which a merge or cherry-pick must use it: without
// arguments if they are erased. If the arguments are missing but were not erased yet at that
// directory block, the error is wire.ErrErased.
func (p *Past) Bare(t sqlcontract.VerifiedTransaction) (sqlcontract.VerifiedTransaction, error) {
	if erased, err := p.IsErased(t.ID()); err != nil {
		return t, err
	} else if erased {
		return t.Bare(), nil
	}
	if t.Arguments() == nil {
		return t, fmt.Errorf("transaction %s: %w", t.ID().Short(), wire.ErrErased)
	}
	return t, nil
}

// IsErased tells whether the directory erases a transaction or the value of a row.
func (p *Past) IsErased(id objectstore.Hash) (bool, error) {
	if p.Erased == nil {
		return false, nil
	}
	return p.Erased(id)
}

// Lacking turns the error of a missing block into an error that says why the block is needed.
func Lacking(err error) error {
	if !errors.Is(err, objectstore.ErrNotFound) || fault.Of(err) != nil {
		return err
	}
	return fault.New(fault.HistoryMissing, "Merge on a replica with the full history, and fetch the merge block from there.",
		"this replica does not have the older blocks that show which calls have run already: %w", err)
}

// TableIn gives a table of a state by its storage name, or nil.
func (p *Past) TableIn(state objectstore.Hash, contract, table string) (*sqlcontract.Table, error) {
	return tablerow.TableIn(p.Engine, state, contract, table)
}

// IsUnavailable tells whether an error means that this replica lacks an earlier state.
func IsUnavailable(err error) bool {
	isErased := errors.Is(err, prolly.ErrErased) || errors.Is(err, wire.ErrErased)
	return isErased || errors.Is(err, objectstore.ErrNotFound) || fault.Is(err, branch.ShallowCode)
}
