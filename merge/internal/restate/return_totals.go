package restate

import (
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/apply"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablepair"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A trigger may keep a total of the children in their parent, such as the number of orders of a customer. If a choice brings back a deleted
// customer with a total of 3, and its orders return after it, the trigger counts them again, to 6. Not all of them need return, either. So the
// parent returns with the total that it would have without children, and the triggers count those that do return.
//
// Only the triggers know that total, so this file deletes the children in a throwaway copy of the source and reads the parent there.

// resetTotals sets the totals in Merged to their values without children, in each row that a step brings back. A row that exists here keeps its
// totals.
func (r *Restater) resetTotals(step *incoming.Step, rows []tablerow.Row) error {
	for i, row := range rows {
		isChosen := slices.Contains(row.Conflicts, model.Conflict{Kind: model.KindRow, Column: model.WholeRow})
		isRelative := row.KeyThere == nil // a parent or child that returns, and no row of the step itself
		if row.Merged == nil || !isChosen && !isRelative {
			continue
		}
		pair, err := r.Pairs.Of(r.session, step, row.Key)
		if err != nil {
			return err
		}
		if pair == nil || pair.Here != row.Table || !pair.IsWrittenByTriggers() {
			continue
		}

		if row.Ours != nil {
			r.keepTotals(step, pair, &rows[i])
		} else if err := r.resetTotalsOf(step, pair, &rows[i]); err != nil && !history.IsUnavailable(err) {
			return err
		}
	}
	return nil
}

// keepTotals handles a row that exists here and for which somebody has chosen the source's version. The cells that triggers assign keep their
// values here, unless the step changes them. If it adds to one, its difference is added.
func (r *Restater) keepTotals(step *incoming.Step, pair *tablepair.Pair, row *tablerow.Row) {
	if row.Base == nil || !tablerow.Same(row.Merged, row.Theirs) {
		return
	}
	row.Merged = slices.Clone(row.Merged)
	for i := range row.Merged {
		switch {
		case pair.TriggerManner(i) == 0: // no trigger assigns it
		case sqlcontract.SameCell(row.Base[i], row.Theirs[i]):
			row.Merged[i] = row.Ours[i]
		case pair.Manner(step, i) == sqltype.Adds:
			row.AddDifference(i)
		}
	}
}

// resetTotalsOf gives a row the cells that the deletion of its children would write, and notes them in r.countsChildren.
func (r *Restater) resetTotalsOf(step *incoming.Step, pair *tablepair.Pair, row *tablerow.Row) error {
	childless, err := r.withoutChildren(step, pair, row.Key)
	if childless == nil || childless.To == nil {
		return err
	}
	writers, err := childless.Cells(pair.There)
	if err != nil {
		return err
	}
	cells, err := pair.There.DecodeRow(childless.New)
	if err != nil {
		return err
	}

	row.Merged = slices.Clone(row.Merged)
	for i, from := range pair.Source {
		if from >= 0 && writers[from] != 0 && !pair.IsConverted(i) {
			row.Merged[i] = cells[from]
			r.countsChildren[countingCell{string(row.Key), i}] = true
		}
	}
	return nil
}

// countsChild tells whether the i-th cell of a parent that has returned still has to count a child. It has if resetTotals has reset it. A
// total from the source also has to count a child that is unknown there.
func (r *Restater) countsChild(pair *tablepair.Pair, parent tablerow.Row, i int, isUnknown bool) bool {
	if r.countsChildren[countingCell{string(parent.Key), i}] {
		return true
	}
	isFromSource := parent.KeyThere != nil && pair != nil && pair.Here == parent.Table
	return isUnknown && isFromSource && pair.TriggerManner(i)&tablepair.Computing != 0
}

// withoutChildren returns what the deletion of its children would do to a row on the source, at the time of a step. It may be nil.
func (r *Restater) withoutChildren(step *incoming.Step, pair *tablepair.Pair, key []byte) (*facts.Row, error) {
	rerun, cells, err := r.sourceHavingRow(step, pair, key)
	if cells == nil {
		return nil, tablerow.IgnoreUnreadable(err)
	}

	parent := tablerow.Row{Key: key, Table: pair.There}
	call := apply.Call{Args: map[string]any{}}
	for _, t := range pair.Version.Tables {
		for _, k := range sqlcontract.ForeignKeys(t) {
			if values := parent.CellsOf(cells, k.To); pair.Version.Table(k.Parent) == pair.There && values != nil {
				call.Delete(t, k.From, values)
			}
		}
	}
	if len(call.Args) == 0 {
		return nil, nil
	}

	_, owner, _, err := r.session.Contract(pair.Contract)
	if err != nil {
		return nil, err
	}
	log, err := rerun.Try(sqlcontract.Request{
		Kind: sqlcontract.KindCall, Ledger: r.input.Ledger, Account: owner, Contract: pair.Contract, Action: call.SQL(), Args: call.Args,
		GasLimit: sqlcontract.MaxGas, Created: time.UnixMilli(step.Header.Created),
	})
	return facts.FromLog(log).Before(key), err
}

// sourceHavingRow returns a copy of the source just after a step, and the cells of a row in it. If the row is missing then, it tries just before
// the step. cells is nil if the row is missing both times.
func (r *Restater) sourceHavingRow(step *incoming.Step, pair *tablepair.Pair, key []byte) (rerun *sqlcontract.Rerun, cells []any, err error) {
	for _, position := range []int{step.Position + 1, step.Position} {
		if rerun, err = r.Facts.RerunAt(facts.Location{Block: step.Block, Position: position}); err != nil {
			return nil, nil, err
		}
		value, err := rerun.Row(key)
		if err != nil {
			return nil, nil, err
		}
		if cells, err = tablerow.Decode(pair.There, value); cells != nil || err != nil {
			return rerun, cells, err
		}
	}
	return nil, nil, nil
}

// A countingCell is a cell of a returned row, by its state key and its position among the values.
type countingCell struct {
	key    string
	column int
}
