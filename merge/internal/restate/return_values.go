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

// A parent or child that comes back with a kept row starts from the values that it had when the target deleted it. These may be out of date in two
// ways. Main may have migrated its prices to cents since: followMigrations converts the row. And an earlier step of the branch may have changed the
// row on the source, but found nothing to change here: catchUp adds that change, or reports that it cannot be sure of the values.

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
func (r *Restater) catchUp(step *incoming.Step, row *tablerow.Row) (ok bool, err error) {
	if r.unconverted[string(row.Key)] {
		return false, nil
	}
	later, err := r.laterWriters(step, []tablerow.Row{*row})
	if err != nil {
		return false, err
	}
	writers, err := r.Source.WritersOf(row.Key)
	if err != nil {
		return false, err
	}
	earlier := slices.DeleteFunc(slices.Clone(writers), func(other *incoming.Step) bool { return other.Index > step.Index })
	if !slices.ContainsFunc(earlier, r.hasArrived) {
		return true, nil
	}
	if ok, err := r.mayCatchUp(step, row.Table, earlier, later); err != nil || !ok {
		return false, err
	}

	before, after, err := r.rowBeforeAndAfter(step, *row)
	if before == nil || after == nil {
		return false, tablerow.IgnoreUnreadable(err)
	}
	row.Merged = slices.Clone(row.Merged)
	for i, cell := range after {
		switch cellmerge.Decide(cellmerge.Cell{Base: before[i], Theirs: cell, Ours: row.Merged[i], IsComputed: true}) {
		case cellmerge.Arrives:
			row.Merged[i] = cell
		case cellmerge.Collides:
			return false, nil
		}
	}
	return true, nil
}

// mayCatchUp tells whether the source's row after the block of a step shows what the steps so far would have done to the row here.
// earlier has the steps that write the row, up to and including that step, and later has the rest.
func (r *Restater) mayCatchUp(step *incoming.Step, table *sqlcontract.Table, earlier, later []*incoming.Step) (bool, error) {
	isPending := func(other *incoming.Step) bool { return other.Block == step.Block || r.cancelled[other.ID] }
	isUntracked := func(other *incoming.Step) bool { // withoutMissed cannot take its change out
		return r.Judge.IsKnown(other) || other.Class == incoming.Deployment && !r.hasArrived(other)
	}
	if r.Terms.IsPick() || slices.ContainsFunc(later, isPending) || slices.ContainsFunc(earlier, isUntracked) {
		return false, nil
	}

	for _, writer := range earlier {
		if !r.hasArrived(writer) {
			continue
		}
		if ok, err := r.mayCatchUpWith(writer, table); err != nil || !ok {
			return false, err
		}
	}
	return true, nil
}

// hasArrived tells whether this merge brings the change of a step that it has reached.
func (r *Restater) hasArrived(step *incoming.Step) bool {
	return !r.Judge.HasFailed(step) && !r.Judge.IsKnown(step) && !r.cancelled[step.ID]
}

// mayCatchUpWith tells whether a returning row can take over what a step has done to it on the source. That would lose a value if an earlier
// step has copied the table without the row, and double a change if the step has found another row in its place.
func (r *Restater) mayCatchUpWith(step *incoming.Step, t *sqlcontract.Table) (ok bool, err error) {
	if ok, isKnown := r.mayCatchUpCache[stepAndTable{step, t}]; isKnown {
		return ok, nil
	}
	isCopied, err := r.isCopiedUpTo(step, t)
	if err != nil {
		return false, err
	}
	switch {
	case isCopied: // the copy lacks the row
	case step.Class == incoming.Deployment, step.Class == incoming.Imported, step.Class == incoming.SignedRows, step.Sweeps():
		ok = true
	default:
		if ok, err = r.skipsOnlyDeleted(step); err != nil {
			return false, err
		}
	}
	r.mayCatchUpCache[stepAndTable{step, t}] = ok
	return ok, nil
}

type stepAndTable struct {
	step  *incoming.Step
	table *sqlcontract.Table
}

// isCopiedUpTo tells whether a step or an earlier one may have copied values from a table.
func (r *Restater) isCopiedUpTo(last *incoming.Step, t *sqlcontract.Table) (isCopied bool, err error) {
	for _, pick := range r.input.Picks {
		step := r.Source.Steps[pick.Transaction.ID()]
		if isCopied || step.Index > last.Index {
			break
		}
		var isKnown bool
		if isCopied, isKnown = r.mayHaveCopiedCache[stepAndTable{step, t}]; isKnown {
			continue
		}
		if isCopied, err = r.mayHaveCopied(step, t); err != nil {
			return false, err
		}
		r.mayHaveCopiedCache[stepAndTable{step, t}] = isCopied
	}
	return isCopied, nil
}

// mayHaveCopied tells whether a step takes values from a table or from any view, or calls an action that has done something else here.
func (r *Restater) mayHaveCopied(step *incoming.Step, t *sqlcontract.Table) (bool, error) {
	calls := step.Class == incoming.Action
	if step.Class == incoming.AdHoc {
		contract, err := step.ContractAfter(step.Contract())
		if contract == nil {
			return true, err
		}
		text := step.SQL()
		isReadView := func(o sqlcontract.Object) bool { return o.Type == "view" && text.Reads(o.Name) }
		if text.Reads(t.Name) || slices.ContainsFunc(contract.Schema, isReadView) {
			return true, nil
		}
		calls = text.Calls
	}
	if !calls {
		return false, nil
	}
	isAlike, err := r.skipsOnlyDeleted(step)
	return !isAlike, err
}

// skipsOnlyDeleted tells whether a step has made the changes of the source, apart from those of rows that the target has deleted.
func (r *Restater) skipsOnlyDeleted(step *incoming.Step) (bool, error) {
	at := slices.IndexFunc(r.Script.Outcomes, func(o model.Outcome) bool { return o.Transaction.ID() == step.ID })
	if isCurrent := at < 0; isCurrent || r.Script.Outcomes[at].Restated { // its rows are merged one by one
		return true, nil
	}
	there, err := step.Changes()
	if err != nil {
		return false, err
	}
	others := slices.DeleteFunc(tablerow.OnlyChanged(tablerow.OnlyData(there)), func(c sqlcontract.RowChange) bool {
		_, isDeleted := r.unconverted[string(c.Key)]
		return isDeleted
	})
	return tablerow.SameChanges(others, tablerow.OnlyChanged(tablerow.OnlyData(r.Script.Outcomes[at].Changes))), nil
}

// rowBeforeAndAfter returns a row as the author of a step has got it from the target, and as the steps that have arrived have left it since.
func (r *Restater) rowBeforeAndAfter(step *incoming.Step, row tablerow.Row) (was, is []any, err error) {
	if was, err = r.Target.SeenRow(step.Block, row); err != nil {
		return nil, nil, err
	}
	block, err := r.Past.History.Read(step.Block)
	if err != nil {
		return nil, nil, err
	}
	state := prolly.Load(prolly.Shared(r.Past.Engine), block.State)
	if is, err = r.Target.RowIn(state, row); err != nil {
		return nil, nil, err
	}
	row.Base, row.Theirs = is, is
	r.withoutMissed(step, &row)
	return was, row.Theirs, nil
}
