package history

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// RowEntry is one change of a row: its time, its call, and the old and new values.
type RowEntry struct {
	Block  objectstore.Hash
	Number uint64
	Time   time.Time
	Call   ledger.CallSummary // as it was signed; see Authors for the values that a merge has brought
	Change ledger.RowDiff

	write *write
}

// RowLog calls fn for each change of a table's rows on the line of a revision, newest first. table is
// "contract.table". key has the first values of the rows' key, or all; without any it means every row.
// The index names the blocks, so the cost depends on the changes, not on the length of the line. An
// error of fn ends the log and is returned.
func RowLog(ctx context.Context, r *ledger.Ledger, revision, table string, key []any, fn func(RowEntry) error) error {
	head, err := r.Resolve(revision)
	if err != nil {
		return err
	}
	args := map[string]any{"relation": table}
	for i, v := range key {
		args[fmt.Sprintf("key%d", i+1)] = v
	}
	p, rows, err := rowsOf(r, head, args)
	if err != nil {
		return err
	}
	var failed error
	err = p.changes(ctx, args, rows, func(b *bodies, position int, c ledger.Change) bool {
		failed = rows.entry(b, position, c, fn)
		return failed == nil
	})
	return errors.Join(failed, err)
}

// entry reads one change with its call, and passes it to fn.
func (t *tableRows) entry(b *bodies, position int, c ledger.Change, fn func(RowEntry) error) error {
	w, err := t.writeOf(b, position, c)
	if err != nil {
		return err
	}
	e := RowEntry{Block: b.ID, Number: uint64(b.Number), Time: time.UnixMilli(b.Time).UTC(), write: w}
	if e.Call, err = w.by.summary(); err != nil {
		return err
	}
	diffs, err := w.change.Diffs(t.contract)
	for _, d := range diffs {
		if err != nil {
			break
		}
		e.Change = d
		err = fn(e)
	}
	return err
}

// summary returns a one-line description of the transaction at a position.
func (b *bodies) summary(position int, states *ledger.ContractStates) (s ledger.CallSummary, err error) {
	if shown, err := b.shows(position); !shown {
		return ledger.CallSummary{Text: ledger.HiddenCall, Status: sqlcontract.StatusOK}, err
	}
	receipt, err := b.answer(position)
	if err != nil {
		return s, err
	}
	body, err := b.body(position)
	if err != nil {
		return s, err
	}
	tree, err := states.Tree(b.Block)
	if err != nil {
		return s, err
	}
	defer tree.Close()
	s = ledger.Summary(tree, body, *receipt)
	s.SignedBy, err = b.r.SignedForTeam(b.Block, body)
	return s, err
}
