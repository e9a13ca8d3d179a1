package merge

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A relative of a kept row comes back with the values that it had when the target deleted it. So it has missed the target's later
// migrations, and the steps of the source that have run so far. This file makes up for both.

// followMigrations converts Merged as the target would have, had it not deleted the row in a state. earlier and stored are its table and
// its value at that time. ok is false if a single row cannot follow these migrations.
func (r *restater) followMigrations(row *Row, state objectstore.Hash, earlier *sqlcontract.Table, stored []byte) (ok bool, err error) {
	target, err := r.History.Read(r.Target)
	if err != nil {
		return false, err
	}
	rewrites, err := rowmigration.Rewrites(r.Engine, state, target.State, row.Contract, earlier.StoredAs())
	if err != nil || !rewrites {
		return true, err
	}
	m, err := rowmigration.Between(r.Engine, state, target.State, row.Contract, earlier.StoredAs())
	if m == nil {
		return false, err
	}

	c, err := decodeSourceChange(&tablePair{there: earlier}, sqlcontract.RowChange{Key: row.Key, Old: stored})
	if err != nil {
		return false, err
	}
	converted := rowmigration.RowOf(earlier, c.primary, c.old)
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
func (r *restater) catchUp(e *step, row *Row) (ok bool, err error) {
	if r.unconverted[string(row.Key)] {
		return false, nil
	}
	later, err := r.laterWriters(e, []Row{*row})
	if err != nil {
		return false, err
	}
	earlier := slices.DeleteFunc(slices.Clone(r.writers[string(row.Key)]), func(other *step) bool { return other.index > e.index })
	hasArrived := func(other *step) bool {
		return other.failure.Code == "" && !other.isKnown && !r.guard.cancelled[other.id]
	}
	if !slices.ContainsFunc(earlier, hasArrived) {
		return true, nil
	}
	isPending := func(other *step) bool { return other.Block == e.Block || r.guard.cancelled[other.id] }
	isUntracked := func(other *step) bool { return other.isKnown || other.class == deployment && !hasArrived(other) }
	if r.terms.isPick() || slices.ContainsFunc(later, isPending) || slices.ContainsFunc(earlier, isUntracked) {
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
		return false, ignoreUnreadable(err)
	}
	row.Merged = slices.Clone(row.Merged)
	for i, cell := range is {
		if equalCell(was[i], cell) {
			continue
		}
		if !equalCell(row.Merged[i], was[i]) {
			return false, nil
		}
		row.Merged[i] = cell
	}
	return true, nil
}

type stepAndTable struct {
	step  *step
	table *sqlcontract.Table
}

// mayMakeUp tells whether a returning row can take over what a step has done to it on the source. That would lose a value if an earlier
// step has copied the table without the row, and double a change if the step has found another row in its place.
func (r *restater) mayMakeUp(e *step, t *sqlcontract.Table) (ok bool, err error) {
	if ok, isKnown := r.madeUp[stepAndTable{e, t}]; isKnown {
		return ok, nil
	}
	isCopied, err := r.isCopiedUpTo(e, t)
	if err != nil {
		return false, err
	}
	switch {
	case isCopied:
	case e.class == deployment, e.class == imported, e.class == signedRows, r.sweeps(e):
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
func (r *restater) isCopiedUpTo(last *step, t *sqlcontract.Table) (isCopied bool, err error) {
	for _, pick := range r.in.Picks {
		e := r.steps[pick.Transaction.ID()]
		if isCopied || e.index > last.index {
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
func (r *restater) mayHaveCopied(e *step, t *sqlcontract.Table) (bool, error) {
	calls := e.class == action
	if e.class == adHoc {
		contract, err := r.contractOnSource(e, e.contract())
		if contract == nil {
			return true, err
		}
		text := r.textOf(e)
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
func (r *restater) skipsOnlyDeleted(e *step) (bool, error) {
	at := slices.IndexFunc(r.script.Outcomes, func(o Outcome) bool { return o.Transaction.ID() == e.id })
	if isCurrent := at < 0; isCurrent || r.script.Outcomes[at].Restated { // its rows are merged one by one
		return true, nil
	}
	there, err := r.changesOnSource(e)
	if err != nil {
		return false, err
	}
	others := slices.DeleteFunc(onlyChanged(onlyData(there)), func(c sqlcontract.RowChange) bool {
		_, isDeleted := r.unconverted[string(c.Key)]
		return isDeleted
	})
	return sameChanges(others, onlyChanged(onlyData(r.script.Outcomes[at].Changes))), nil
}

// rowAround returns a row as the author of a step has got it from the target, and as the steps that have arrived have left it since.
func (r *restater) rowAround(e *step, row Row) (was, is []any, err error) {
	if was, err = r.target.seenRow(e.Block, row); err != nil {
		return nil, nil, err
	}
	block, err := r.History.Read(e.Block)
	if err != nil {
		return nil, nil, err
	}
	state := prolly.Load(prolly.Shared(r.Engine), block.State)
	if is, err = r.target.rowIn(state, row); err != nil {
		return nil, nil, err
	}
	row.Base, row.Theirs = is, is
	r.withoutMissed(e, &row)
	return was, row.Theirs, nil
}
