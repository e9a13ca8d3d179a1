package repo

import (
	"bytes"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// priorAnswer returns the answer to a request that ran before. changes reads the row changes of a
// transaction. If changes is nil, the answer has neither row changes nor the earlier answer of CallAhead.
func priorAnswer(l *ledger.Ledger, q request.Request, changes func(ledger.Found) ([]ledger.RowDiff, error)) (a Answer, ok bool, err error) {
	st, err := request.Look(l, q)
	if err != nil || !fault.Is(st.Problem, fault.RequestDone) || q.Kind == request.Approval {
		return a, false, err
	}
	a.Summary = ledger.CallSummary{Transaction: st.ID, Account: st.Account, Text: st.Text(l.Called)}
	if q.Kind == request.Change {
		a.Operation, err = findOperation(l, st)
		return a, err == nil, err
	}
	rec, err := l.Record(st.Branch)
	if err != nil {
		return a, false, err
	}
	head, err := branch.Head(l.Store(), rec.ID)
	if err != nil {
		return a, false, err
	}
	if q.Kind == request.Merge {
		a.Branch, a.Merge = st.Branch, &MergeResult{Merged: ledger.Merged{Source: st.Merging().Source, Target: head, Kind: upToDate}}
		return a, true, nil
	}
	found, err := l.FindOn(head, st.ID, 0)
	if err != nil {
		return a, false, err
	}
	a.Result = Result{Transaction: st.ID, Block: found.Block.ID, Branch: st.Branch, Receipt: found.Receipt}
	if found.Header.Account == st.Account {
		if a.Summary.SignedBy, err = l.SignedForTeam(found.Block, found.Body); err != nil {
			return a, false, err
		}
	}
	if a.Final, err = validatorset.IsFinal(l, rec.ID, found.Block.ID); err != nil {
		return a, false, err
	}
	if h := found.Header; h.Kind == sqlcontract.KindCall && q.Kind != request.Unit {
		a.Call = &Call{Contract: h.Contract, Action: h.Action, Args: found.Args}
	}
	if changes == nil {
		return a, true, nil
	}
	if a.Changes, err = changes(found); err != nil {
		return a, false, err
	}
	given, err := request.KeptAnswer(l, st.ID)
	if given.Status == sqlcontract.StatusOK && found.Receipt.Status == sqlcontract.StatusOK && !bytes.Equal(given.SaidHash, found.Receipt.SaidHash) {
		a.Ahead = &given.Said
	}
	return a, err == nil, err
}

// findOperation finds the directory block with a change.
func findOperation(l *ledger.Ledger, st request.Status) (dd.Entry, error) {
	for b, err := range l.DD().Log() {
		if err != nil {
			return dd.Entry{}, err
		}
		entries, err := dd.OperationsOf(b)
		if err != nil {
			return dd.Entry{}, err
		}
		for _, e := range entries {
			if e.ID == st.ID {
				return e, nil
			}
		}
		if b.Time < st.Created.Add(-dd.MaxOperationLife*time.Millisecond).UnixMilli() {
			break
		}
	}
	return st.Change, nil
}

// changeReader reads the changes of transactions, as their signers may see them. Transactions of the same block share the work.
type changeReader struct {
	l       *ledger.Ledger
	block   objectstore.Hash
	tree    *sqlcontract.Tree
	groups  map[int][]sqlcontract.RowChange
	layouts ledger.Layouts
}

func (e *changeReader) read(f ledger.Found) (rows []ledger.RowDiff, err error) {
	if f.Block.ID != e.block {
		e.close()
		if e.tree, err = e.l.TreeOf(f.Block.State); err != nil {
			return nil, err
		}
		if e.groups, e.layouts, err = e.l.RecentLayouts(e.tree, f.Block); err != nil {
			return nil, err
		}
		e.block = f.Block.ID
	}
	return e.l.For(f.Header.Account).RowDiffs(e.layouts, f.At.Position, e.groups[f.At.Position])
}

func (e *changeReader) close() {
	if e.tree != nil {
		_ = e.tree.Close() // it was only read
		e.tree = nil
	}
}
