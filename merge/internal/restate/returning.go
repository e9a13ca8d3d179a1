package restate

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/cellmerge"
	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A relative of a kept row comes back with the values that it had when the target deleted it. So it has missed the target's later
// migrations, and the steps of the source that have run so far. This file makes up for both.

// followMigrations converts Merged as the target would have, had it not deleted the row in a state. earlier and stored are its table and
// its value at that time. ok is false if a single row cannot follow these migrations.
func (r *Restater) followMigrations(row *tablerow.Row, state objectstore.Hash, earlier *sqlcontract.Table, stored []byte) (ok bool, err error) {
	target, err := r.Past.History.Read(r.Past.Target)
	if err != nil {
		return false, err
	}
	rewrites, err := rowmigration.Rewrites(r.Past.Engine, state, target.State, row.Contract, earlier.StoredAs())
	if err != nil || !rewrites {
		return true, err
	}
	m, err := rowmigration.Between(r.Past.Engine, state, target.State, row.Contract, earlier.StoredAs())
	if m == nil {
		return false, err
	}

	c, err := tablerow.ReadChange(earlier, sqlcontract.RowChange{Key: row.Key, Old: stored})
	if err != nil {
		return false, err
	}
	converted := rowmigration.RowOf(earlier, c.Primary, c.Old)
	err = m.Apply([]rowmigration.Row{converted})
	if errors.Is(err, rowmigration.ErrRefused) {
		return false, nil
	}
	if err != nil {
		return false, err
	}

	for i, at := range row.Table.Values {
		if column := row.Table.Columns[at]; m.Computes(column) {
			row.Merged[i] = converted[column.StoredAs()]
		}
	}
	return true, nil
}

// catchUp gives Merged the cells that the source has changed up to a step. ok is false if the target had changed one of them too, or if
// the right values are unknown.
func (r *Restater) catchUp(e *incoming.Step, row *tablerow.Row) (ok bool, err error) {
	if r.unconverted[string(row.Key)] {
		return false, nil
	}
	later, err := r.laterWriters(e, []tablerow.Row{*row})
	if err != nil {
		return false, err
	}
	writers, err := r.Source.WritersOf(row.Key)
	if err != nil {
		return false, err
	}
	earlier := slices.DeleteFunc(slices.Clone(writers), func(other *incoming.Step) bool { return other.Index > e.Index })
	hasArrived := func(other *incoming.Step) bool {
		return !r.Judge.HasFailed(other) && !r.Judge.IsKnown(other) && !r.cancelled[other.ID]
	}
	if !slices.ContainsFunc(earlier, hasArrived) {
		return true, nil
	}
	isPending := func(other *incoming.Step) bool { return other.Block == e.Block || r.cancelled[other.ID] }
	isUntracked := func(other *incoming.Step) bool {
		return r.Judge.IsKnown(other) || other.Class == incoming.Deployment && !hasArrived(other)
	}
	if r.Terms.IsPick() || slices.ContainsFunc(later, isPending) || slices.ContainsFunc(earlier, isUntracked) {
		return false, nil
	}

	for _, writer := range earlier {
		if !hasArrived(writer) {
			continue
		}
		if ok, err := r.mayMakeUp(writer, row.Table); err != nil || !ok {
			return false, err
		}
	}

	was, is, err := r.rowAround(e, *row)
	if was == nil || is == nil {
		return false, tablerow.IgnoreUnreadable(err)
	}
	row.Merged = slices.Clone(row.Merged)
	for i, cell := range is {
		switch cellmerge.Decide(cellmerge.Cell{Base: was[i], Theirs: cell, Ours: row.Merged[i], IsComputed: true}) {
		case cellmerge.Arrives:
			row.Merged[i] = cell
		case cellmerge.Collides:
			return false, nil
		}
	}
	return true, nil
}

type stepAndTable struct {
	step  *incoming.Step
	table *sqlcontract.Table
}

// mayMakeUp tells whether a returning row can take over what a step has done to it on the source. That would lose a value if an earlier
// step has copied the table without the row, and double a change if the step has found another row in its place.
func (r *Restater) mayMakeUp(e *incoming.Step, t *sqlcontract.Table) (ok bool, err error) {
	if ok, isKnown := r.madeUp[stepAndTable{e, t}]; isKnown {
		return ok, nil
	}
	isCopied, err := r.isCopiedUpTo(e, t)
	if err != nil {
		return false, err
	}
	switch {
	case isCopied:
	case e.Class == incoming.Deployment, e.Class == incoming.Imported, e.Class == incoming.SignedRows, e.Sweeps():
		ok = true
	default:
		if ok, err = r.skipsOnlyDeleted(e); err != nil {
			return false, err
		}
	}
	r.madeUp[stepAndTable{e, t}] = ok
	return ok, nil
}

// isCopiedUpTo tells whether mayHaveCopied holds for a step or an earlier one.
func (r *Restater) isCopiedUpTo(last *incoming.Step, t *sqlcontract.Table) (isCopied bool, err error) {
	for _, pick := range r.in.Picks {
		e := r.Source.Steps[pick.Transaction.ID()]
		if isCopied || e.Index > last.Index {
			break
		}
		var isKnown bool
		if isCopied, isKnown = r.copiers[stepAndTable{e, t}]; isKnown {
			continue
		}
		if isCopied, err = r.mayHaveCopied(e, t); err != nil {
			return false, err
		}
		r.copiers[stepAndTable{e, t}] = isCopied
	}
	return isCopied, nil
}

// mayHaveCopied tells whether a step takes values from a table or from any view, or calls an action that has done something else here.
func (r *Restater) mayHaveCopied(e *incoming.Step, t *sqlcontract.Table) (bool, error) {
	calls := e.Class == incoming.Action
	if e.Class == incoming.AdHoc {
		contract, err := e.ContractAfter(e.Contract())
		if contract == nil {
			return true, err
		}
		text := e.SQL()
		isReadView := func(o sqlcontract.Object) bool { return o.Type == "view" && text.Reads(o.Name) }
		if text.Reads(t.Name) || slices.ContainsFunc(contract.Schema, isReadView) {
			return true, nil
		}
		calls = text.Calls
	}
	if !calls {
		return false, nil
	}
	isAlike, err := r.skipsOnlyDeleted(e)
	return !isAlike, err
}

// skipsOnlyDeleted tells whether a step has made the changes of the source, apart from those of rows that the target has deleted.
func (r *Restater) skipsOnlyDeleted(e *incoming.Step) (bool, error) {
	at := slices.IndexFunc(r.Script.Outcomes, func(o model.Outcome) bool { return o.Transaction.ID() == e.ID })
	if isCurrent := at < 0; isCurrent || r.Script.Outcomes[at].Restated { // its rows are merged one by one
		return true, nil
	}
	there, err := e.Changes()
	if err != nil {
		return false, err
	}
	others := slices.DeleteFunc(tablerow.OnlyChanged(tablerow.OnlyData(there)), func(c sqlcontract.RowChange) bool {
		_, isDeleted := r.unconverted[string(c.Key)]
		return isDeleted
	})
	return tablerow.SameChanges(others, tablerow.OnlyChanged(tablerow.OnlyData(r.Script.Outcomes[at].Changes))), nil
}

// rowAround returns a row as the author of a step has got it from the target, and as the steps that have arrived have left it since.
func (r *Restater) rowAround(e *incoming.Step, row tablerow.Row) (was, is []any, err error) {
	if was, err = r.Target.SeenRow(e.Block, row); err != nil {
		return nil, nil, err
	}
	block, err := r.Past.History.Read(e.Block)
	if err != nil {
		return nil, nil, err
	}
	state := prolly.Load(prolly.Shared(r.Past.Engine), block.State)
	if is, err = r.Target.RowIn(state, row); err != nil {
		return nil, nil, err
	}
	row.Base, row.Theirs = is, is
	r.withoutMissed(e, &row)
	return was, row.Theirs, nil
}
