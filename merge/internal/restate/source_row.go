package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// After the last step, restoreRows needs to know what each settled row should look like. Copying the source's row would be wrong: if the branch has
// chosen a price for 'tea' and main has changed the stock since, the row needs the branch's price and main's stock. So this file merges that one
// row three-way.
//
// Besides Ours (here) and Theirs (at the source's head), it uses two versions of the target's row: seen, as the source last saw it, and present, at
// the target's head. Where these two are equal, the target has changed nothing, and the source's value wins.

// settledRow returns a row of the session, with the source's value in Merged for each cell that the target has not changed since.
func (r *Restater) settledRow(key []byte) (tablerow.Row, error) {
	contract, name, _, err := sqlcontract.RowKey(key)
	if err != nil {
		return tablerow.Row{}, err
	}
	row := tablerow.Row{Key: key, Contract: contract}
	row.Table, err = tablerow.TablesOf(r.session)(contract, name)
	if err != nil || row.Table == nil {
		return row, err
	}
	if row.Stored, err = r.session.Row(key); err != nil {
		return row, tablerow.AsUnreadable(err)
	}
	if row.Ours, err = tablerow.Decode(row.Table, row.Stored); err != nil {
		return row, err
	}

	if row.Theirs, err = r.Target.RowOnSource(row); err != nil {
		return row, err
	}
	seen, present, err := r.Target.SeenAndPresent(row)
	if err != nil {
		return row, err
	}
	there, err := r.Target.TableOnSource(row)
	if err != nil {
		return row, err
	}
	isDeleted, err := r.Target.HasDeleted(row, present)
	if err != nil {
		return row, err
	}
	dropsValues, err := r.replacesWithLoss(row, seen, present)
	if err != nil {
		return row, err
	}

	isNewOnTarget := seen == nil && present != nil
	row.Merged = slices.Clone(row.Ours)
	switch {
	case there == nil: // the drop of the table was left out
	case isDeleted:
		row.Merged = nil
	case (isNewOnTarget || dropsValues) && r.keepsOtherRow(row):
		if seen != nil && present != nil && !r.hasComputedIn(row) { // edits of the source's row may have reached the target's meanwhile
			row.Ours, row.Merged = present, slices.Clone(present)
		}
		row = tablerow.InConflict(row, model.KindKey)
	case tablerow.Same(seen, present) && (row.Ours == nil || row.Theirs == nil): // only the source decides whether the row exists
		row.Merged = row.Theirs
	case present == nil && tablerow.Same(seen, row.Theirs): // the source has chosen the row that the target has deleted since
		row.Merged = nil
	case row.Ours != nil && row.Theirs != nil && (seen == nil) == (present == nil):
		err = r.takeSourceCells(&row, there, seen, present)
	}
	return row, err
}

// takeSourceCells gives Merged the source's value in each cell that the target has not changed. A cell is left alone if a step may have
// filled it from an edit of the target. there is the row's table on the source.
func (r *Restater) takeSourceCells(row *tablerow.Row, there *sqlcontract.Table, seen, present []any) error {
	for i, at := range row.Table.Values {
		isOnSource := tablerow.CellOf(there, row.Table.Columns[at]) >= 0
		mayBeCopy, err := r.Target.MayHaveCopiedEdit(*row, i)
		if err != nil {
			return err
		}
		mayBeCopy = mayBeCopy && r.hasComputedIn(*row)
		if isOnSource && (seen == nil || sqlcontract.SameCell(seen[i], present[i]) && !mayBeCopy) {
			row.Merged[i] = row.Theirs[i]
		}
	}
	return nil
}

// replacesWithLoss tells whether the source has chosen another row than the target's, which cannot simply take its place. That is so if the
// target has edited its own row since, or lacks columns of the source.
func (r *Restater) replacesWithLoss(row tablerow.Row, seen, present []any) (bool, error) {
	there, err := r.Target.TableOnSource(row)
	if there == nil || row.Ours == nil || row.Theirs == nil {
		return false, err
	}
	isMissingHere := func(at int) bool { return tablerow.CellOf(row.Table, there.Columns[at]) < 0 }
	isEdited := seen != nil && present != nil && !tablerow.Same(seen, present)
	if !isEdited && !slices.ContainsFunc(there.Values, isMissingHere) {
		return false, nil
	}
	return r.Target.HaveOtherOrigins(r.Terms.Source, r.Past.Target, row.Key)
}

// keepsOtherRow tells whether the source has kept a deleted row whose key the target has used again, and no step has had that conflict.
func (r *Restater) keepsOtherRow(row tablerow.Row) bool {
	isOpen := len(r.Script.Steps) > 0 && !r.Comparer.IsKept(row.Key) && !r.rejoined[string(row.Key)]
	return isOpen && row.Theirs != nil && row.Ours != nil && !tablerow.Same(row.Theirs, row.Ours)
}

// hasComputedIn tells whether a statement or a MIGRATION block of the source may have filled cells of a row from other values.
func (r *Restater) hasComputedIn(row tablerow.Row) bool {
	_, isCopied := r.Comparer.CopiesIn(row.Contract, row.Table)[string(row.Key)]
	return isCopied || r.Judge.Traits().HasMigrated
}
