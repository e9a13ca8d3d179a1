package rewind

import (
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The blocks of older imports do not record their unit. The rule of package merge tells which calls can, but it also joins two imports that
// follow one another, and a revert must not undo both. So an import signs all of its calls with the same time.

// longestPause is the most time between two calls that have their own times: those of release 1.0 or 1.1, and those that another producer
// has got one by one.
const longestPause = 5 * time.Second

// UnitAround returns the adjacent blocks of the import, revert, restore or SQL transaction to which a block in the history of head belongs, or
// else only that block. since is the block before them. With guess, it also takes the blocks whose calls have only similar times.
func UnitAround(l *ledger.Ledger, b, head branch.Block, guess bool) (since objectstore.Hash, last branch.Block, err error) {
	w := importWalk{ledger: l}
	if guess {
		w.pause = longestPause
	}
	calls, err := w.outerCalls(b)
	if err != nil || calls == nil {
		return b.Parents[0], b, err
	}

	if since, err = w.blockBefore(b, calls.first); err != nil {
		return since, b, err
	}
	last, err = w.lastBlock(b, calls.last, head)
	return since, last, err
}

// IsImportWithDeploy tells whether a block has only a deploy, and then calls of an import into that contract. A push makes such a block of
// an import that changes the schema.
func IsImportWithDeploy(l *ledger.Ledger, b branch.Block) (bool, error) {
	if len(b.Parents) != 1 || b.Transactions.Count < 2 {
		return false, nil
	}
	txs, _, err := l.Bodies(b)
	if err != nil {
		return false, err
	}
	deploy := txs[0].Header
	isOtherWork := func(t ledger.Body) bool { return t.Header.Contract != deploy.Contract || !merge.MayBeImport(t.Header) }
	return deploy.Kind == sqlcontract.KindDeploy && !slices.ContainsFunc(txs[1:], isOtherWork), nil
}

// An importWalk follows an import through adjacent blocks.
type importWalk struct {
	ledger *ledger.Ledger
	pause  time.Duration // that the times of two calls may differ by
}

// areClose tells whether one import can have signed two calls at their times.
func (w importWalk) areClose(a, b sqlcontract.Header) bool {
	_, from := authorOf(a)
	_, to := authorOf(b)
	pause := time.Duration(to-from) * time.Millisecond
	return pause.Abs() <= w.pause
}

// authorOf returns the signer and the time of a call, or of the one that it restates.
func authorOf(h sqlcontract.Header) (objectstore.Account, int64) {
	if original, ok := h.Restates(); ok {
		return original.Account, original.Created
	}
	return h.Account, h.Created
}

// areSignedTogether tells whether two calls have the same author and time.
func areSignedTogether(a, b sqlcontract.Header) bool {
	first, firstTime := authorOf(a)
	second, secondTime := authorOf(b)
	return first == second && firstTime == secondTime
}

func restates(h sqlcontract.Header) bool {
	_, ok := h.Restates()
	return ok
}

// mayBePart tells whether a transaction may be one of several that write the rows of a unit.
func mayBePart(h sqlcontract.Header) bool {
	writesRows := h.Kind == sqlcontract.KindPatch || h.HasRowChanges()
	return mayImport(h) || writesRows && claims.Of(h.Extensions).Unit.IsKnown()
}

// mayImport tells whether a call may be one of an import, or restate one.
func mayImport(h sqlcontract.Header) bool {
	return merge.MayBeImport(h) || hasImportedRows(h) || restates(h)
}

// EndsWithImport tells whether the last transaction of a block may be a call of an import.
func EndsWithImport(l *ledger.Ledger, b branch.Block) (bool, error) {
	calls, err := importWalk{ledger: l}.outerCalls(b)
	return calls != nil && mayImport(calls.last.Header), err
}

// hasImportedRows tells whether a call has the row changes of an import that has written with SQL.
func hasImportedRows(h sqlcontract.Header) bool {
	return h.HasRowChanges() && h.GasLimit == sqlcontract.MaxGas-importactions.RowsMark
}

// haveSameUnit tells whether two transactions have recorded one unit. They may then be for different contracts.
func haveSameUnit(a, b sqlcontract.Header) bool {
	unit := claims.Of(a.Extensions).Unit
	return mayBePart(a) && mayBePart(b) && unit.IsKnown() && unit == claims.Of(b.Extensions).Unit
}

// blockBefore returns the block before the import of a call, which is the first one of b.
func (w importWalk) blockBefore(b branch.Block, call merge.Call) (objectstore.Hash, error) {
	beforeLast := b.Parents[0]
	for {
		parent, err := w.ledger.History().Read(b.Parents[0])
		if err != nil {
			return objectstore.Hash{}, err
		}
		calls, err := w.outerCalls(parent)
		if err != nil || calls == nil {
			return parent.ID, err
		}
		continues, err := w.continues(calls.last, call, b)
		if err != nil || !continues {
			return parent.ID, err
		}
		hasOtherWork := restates(call.Header) && !areSignedTogether(calls.first.Header, call.Header)
		if hasOtherWork && w.pause == 0 { // a rebase or cherry-pick has put that into the same block
			return beforeLast, nil
		}
		b, call = parent, calls.first
	}
}

// lastBlock returns the last block of the import of a call, which is the last one of b. It follows the first-parent history of head.
func (w importWalk) lastBlock(b branch.Block, call merge.Call, head branch.Block) (branch.Block, error) {
	for b.Number < head.Number {
		id, err := w.ledger.History().AtNumber(head.ID, b.Number+1)
		if err != nil {
			return b, err
		}
		child, err := w.ledger.History().Read(id)
		if err != nil || child.Parents[0] != b.ID {
			return b, err
		}
		calls, err := w.outerCalls(child)
		if err != nil || calls == nil {
			return b, err
		}
		continues, err := w.continues(call, calls.first, child)
		if err != nil || !continues {
			return b, err
		}
		b, call = child, calls.last
	}
	return b, nil
}

// outerCalls has the first and the last transaction of a block.
type outerCalls struct{ first, last merge.Call }

// outerCalls returns nil if a block cannot be one of an import, or if this replica lacks its transactions.
func (w importWalk) outerCalls(b branch.Block) (*outerCalls, error) {
	if len(b.Parents) != 1 || b.Transactions.Count == 0 {
		return nil, nil
	}
	txs, _, err := w.ledger.Bodies(b)
	if fault.Is(err, branch.ShallowCode) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	first, last := txs[0], txs[len(txs)-1]
	begins, ends := mayBePart(first.Header), mayBePart(last.Header)
	isBatch := begins && ends && !w.areClose(first.Header, last.Header) && !haveSameUnit(first.Header, last.Header)
	if !begins && !ends || isBatch {
		return nil, nil
	}
	return &outerCalls{merge.Call{Header: first.Header, Args: first.Args}, merge.Call{Header: last.Header, Args: last.Args}}, nil
}

// continues tells whether next, the first call of b, belongs to the same import as the call before it.
func (w importWalk) continues(last, next merge.Call, b branch.Block) (bool, error) {
	if restates(last.Header) || restates(next.Header) {
		return areSignedTogether(last.Header, next.Header), nil
	}
	if haveSameUnit(last.Header, next.Header) {
		return true, nil
	}
	if !merge.MayBeImport(last.Header) || hasImportedRows(last.Header) || !w.areClose(last.Header, next.Header) || !merge.MayBeImport(next.Header) {
		return false, nil
	}

	contract, err := w.ledger.Engine().ContractAt(b.State, next.Header.Contract)
	if fault.Is(err, fault.NotDeployed) { // the call has failed
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return merge.ContinuesImport(contract.Source, last, next), nil
}
