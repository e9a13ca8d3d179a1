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

// A choice can bring back a parent in which triggers keep a total of its children. Not all of these need come back with it, and the triggers
// count those that do. So the parent returns with the total that it would have without children. Its own triggers tell which that is: this
// file deletes the children in a copy of the source.

// A countingCell is a cell of a returned row, by its state key and its position among the values.
type countingCell struct {
	key    string
	column int
}

// resetTotals takes the shares of its children out of Merged, for each of some rows that a step brings back. A row that is back already keeps its totals.
func (r *Restater) resetTotals(e *incoming.Step, rows []tablerow.Row) error {
	for i, row := range rows {
		isChosen := slices.Contains(row.Conflicts, model.Conflict{Kind: model.KindRow, Column: model.WholeRow})
		isRelative := row.KeyThere == nil
		if row.Merged == nil || !isChosen && !isRelative {
			continue
		}
		pair, err := r.Pairs.Of(r.s, e, row.Key)
		if err != nil {
			return err
		}
		if pair == nil || pair.Here != row.Table || !pair.IsWrittenByTriggers() {
			continue
		}

		if row.Ours != nil {
			r.keepTotals(e, pair, &rows[i])
		} else if err := r.resetTotalsOf(e, pair, &rows[i]); err != nil && !history.IsUnavailable(err) {
			return err
		}
	}
	return nil
}

// keepTotals keeps a choice of the source's row from replacing the cells that triggers assign, as far as the step does not change them itself.
func (r *Restater) keepTotals(e *incoming.Step, pair *tablepair.Pair, row *tablerow.Row) {
	if row.Base == nil || !tablerow.Same(row.Merged, row.Theirs) {
		return
	}
	row.Merged = slices.Clone(row.Merged)
	for i := range row.Merged {
		switch {
		case pair.TriggerManner(i) == 0:
		case sqlcontract.SameCell(row.Base[i], row.Theirs[i]):
			row.Merged[i] = row.Ours[i]
		case pair.Manner(e, i) == sqltype.Adds:
			row.AddDifference(i)
		}
	}
}

func (r *Restater) resetTotalsOf(e *incoming.Step, pair *tablepair.Pair, row *tablerow.Row) error {
	childless, err := r.withoutChildren(e, pair, row.Key)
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

// withoutChildren returns what the deletion of its children would do to a row on the source, at the time of a step. It may be nil.
func (r *Restater) withoutChildren(e *incoming.Step, pair *tablepair.Pair, key []byte) (*facts.Row, error) {
	rerun, cells, err := r.sourceWith(e, pair, key)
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

	_, owner, _, err := r.s.Contract(pair.Contract)
	if err != nil {
		return nil, err
	}
	log, err := rerun.Try(sqlcontract.Request{
		Kind: sqlcontract.KindCall, Ledger: r.in.Ledger, Account: owner, Contract: pair.Contract, Action: call.SQL(), Args: call.Args,
		GasLimit: sqlcontract.MaxGas, Created: time.UnixMilli(e.Header.Created),
	})
	return facts.FromLog(log).Before(key), err
}

// sourceWith returns the source after a step, or else before it, if it has a row then. cells is nil otherwise.
func (r *Restater) sourceWith(e *incoming.Step, pair *tablepair.Pair, key []byte) (rerun *sqlcontract.Rerun, cells []any, err error) {
	for _, position := range []int{e.Position + 1, e.Position} {
		if rerun, err = r.Facts.RerunAt(facts.Location{Block: e.Block, Position: position}); err != nil {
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
