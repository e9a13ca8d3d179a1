package effects

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/cellmerge"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An import means the cells that it has changed, and not the SQL of its generated action. So do signed row changes. An excluded statement
// has nothing else to offer. This file merges such changes with the present rows, cell by cell.

// MergeRows merges the changes that a step made on the source with the rows of the target. here has the changes of its replay, or is nil.
func (comp *Comparer) MergeRows(s *sqlcontract.Session, e *incoming.Step, here []sqlcontract.RowChange) (*Effect, error) {
	x := &Effect{Here: here, IsTranslated: here == nil}
	if here != nil {
		x.Replay = facts.OfLast(s)
	}
	var gone [][]byte
	err := comp.EachRow(s, e, x, false, func(r RowStates) (err error) {
		if comp.skipCorrected(e, r) {
			return nil
		}
		x.ReadsChanged = x.ReadsChanged || comp.readsChangedCell(e, r)
		x.MissesMoved = x.MissesMoved || r.isMoved && !r.replayed
		row := r.Row()
		if r.Base != nil && r.Theirs == nil && (r.Ours == nil || r.isMoved) {
			gone = append(gone, r.keyThere)
		}
		if r.onSource {
			if row, err = comp.mergeRow(e, r); err != nil {
				return err
			}
		} else if r.Ours != nil && r.Result == nil { // a cascade has reached a child that the author has not seen
			row = tablerow.InConflict(row, model.KindRow)
		}
		if row, err = comp.withoutSettled(row); err != nil {
			return err
		}
		if err := comp.noteSharedNumber(s, row); err != nil {
			return err
		}

		if len(row.Conflicts) > 0 || !tablerow.Same(row.Merged, r.Ours) || r.isRekeyed {
			x.Rows = append(x.Rows, row)
		}
		if len(row.Conflicts) > 0 || !tablerow.Same(row.Merged, r.Result) {
			x.Troubled = append(x.Troubled, row)
			x.Overwrites = x.Overwrites || r.replayed
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	comp.contestMovedRows(e, x, gone)
	return x, nil
}

// readsChangedCell tells whether the statements of a step use a cell of their row that only the target has changed.
func (comp *Comparer) readsChangedCell(e *incoming.Step, r RowStates) bool {
	if e.Class != incoming.AdHoc || r.Base == nil || r.Theirs == nil || r.Ours == nil {
		return false
	}
	text := e.SQL()
	for i := range r.Base {
		name := r.pair.NameOnSource(i)
		isChanged := sqlcontract.SameCell(r.Base[i], r.Theirs[i]) && !sqlcontract.SameCell(r.Base[i], r.Ours[i])
		if isChanged && name != "" && (text.SelectsBy(name) || text.DerivesFrom(name)) {
			return true
		}
	}
	return false
}

// mergeRow merges the change of one row.
func (comp *Comparer) mergeRow(e *incoming.Step, r RowStates) (tablerow.Row, error) {
	row := r.Row()
	switch {
	case comp.decided.Kept[string(r.Key)], r.isMoved && r.Theirs == nil && r.Ours != nil:
		return tablerow.InConflict(row, model.KindRow), nil
	case r.Theirs == nil && r.Ours == nil: // both sides have deleted it
		comp.noteAgreement(e)
		return row, nil
	case r.Base == nil && r.Ours == nil && e.Class == incoming.SignedRows:
		return comp.mergeReturn(e, r)
	case tablerow.Same(r.Base, r.Ours):
		row.Merged = r.Theirs
		return row, nil
	case r.Base == nil:
		return comp.mergeInserts(e, r)
	case r.Ours == nil && e.Sweeps():
		return row, nil
	case r.Ours == nil:
		return tablerow.InConflict(row, model.KindRow), nil
	}

	reused, err := comp.isReusedNumber(e, r)
	switch {
	case err != nil, reused && r.Theirs == nil: // both sides have deleted the row that had this key
		return row, err
	case reused:
		comp.ReusesKey = true
		return tablerow.InConflict(row, model.KindKey), nil
	case r.Theirs == nil:
		return comp.mergeDeletion(e, r)
	}

	for i := range r.Ours {
		switch cellmerge.Decide(cellmerge.Cell{Base: r.Base[i], Theirs: r.Theirs[i], Ours: r.Ours[i], IsComputed: r.pair.MayHaveComputed(e, i)}) {
		case cellmerge.Arrives:
			row.Merged[i] = r.Theirs[i]
		case cellmerge.Agreed:
			comp.noteAgreement(e)
		case cellmerge.Collides:
			row.Conflicts = append(row.Conflicts, model.Conflict{Kind: model.KindCell, Column: i})
		}
	}
	return row, nil
}

// mergeReturn merges the insertion of a row that the target does not have. A choice on the source may have brought that row back.
func (comp *Comparer) mergeReturn(e *incoming.Step, r RowStates) (tablerow.Row, error) {
	row := r.Row()
	isDeleted, err := comp.Target.HasDeletedAgain(e.Block, r.Key)
	if err != nil || isDeleted {
		return tablerow.InConflict(row, model.KindRow), err
	}
	row.Merged = r.Theirs
	return row, nil
}

// isReusedNumber tells whether a key has a number, and means another row on the target. A name that is used again means the same thing.
func (comp *Comparer) isReusedNumber(e *incoming.Step, r RowStates) (bool, error) {
	_, cells, err := tablerow.SplitKey(r.Key)
	if err != nil || r.isMoved || !slices.ContainsFunc(cells, tablerow.IsNumber) {
		return false, err
	}
	keyAtHead, err := comp.Target.KeyAtHead(r.Row())
	if err != nil {
		return false, err
	}
	if reused, err := comp.Target.IsReused(e.Block, keyAtHead); err != nil || reused {
		return reused, err
	}
	if replaces, err := comp.Target.ReplacesRow(e.Header, r.Key); err != nil || replaces {
		return replaces, err
	}
	return comp.meansOtherRow(e, r.Key)
}

// mergeDeletion merges the deletion of a row that is different on the target.
func (comp *Comparer) mergeDeletion(e *incoming.Step, r RowStates) (tablerow.Row, error) {
	row := r.Row()
	edited, err := comp.contestsDeletion(e, r)
	if err != nil {
		return row, err
	}
	if edited {
		return tablerow.InConflict(row, model.KindRow), comp.noteReplacedRow(row)
	}
	row.Merged = nil
	return row, nil
}

// contestsDeletion tells whether the target's change of a row is a reason to keep it. A conversion of all rows is none, unless the
// condition of the DELETE may no longer hold, or the source inserts the row again without that conversion.
func (comp *Comparer) contestsDeletion(e *incoming.Step, r RowStates) (bool, error) {
	if e.Class != incoming.AdHoc {
		return comp.hasUnseenEdit(e, r, true)
	}
	if isDeletedHere := r.replayed && r.Result == nil; !isDeletedHere && comp.selectsByChangedCell(e, r) {
		return comp.hasUnseenEdit(e, r, false)
	}
	if e.Unit.Migrates() {
		return comp.hasUnseenEdit(e, r, true)
	}

	later, err := comp.Target.RowOnSource(r.Row())
	if tablerow.IgnoreUnreadable(err) != nil {
		return false, err
	}
	return comp.hasUnseenEdit(e, r, later == nil)
}

// selectsByChangedCell tells whether the condition of a step may use a cell of its row that the target has changed.
func (comp *Comparer) selectsByChangedCell(e *incoming.Step, r RowStates) bool {
	for i := range r.Base {
		name := r.pair.NameOnSource(i)
		isFromOtherColumns := name == "" && r.pair.IsConverted(i)
		if !sqlcontract.SameCell(r.Base[i], r.Ours[i]) && (isFromOtherColumns || e.SQL().SelectsBy(name)) {
			return true
		}
	}
	return false
}

// noteReplacedRow notes whether the source has given the key of a deleted row to another one.
func (comp *Comparer) noteReplacedRow(row tablerow.Row) error {
	later, err := comp.Target.RowOnSource(row)
	comp.ReusesKey = comp.ReusesKey || later != nil
	return tablerow.IgnoreUnreadable(err)
}

// hasUnseenEdit is Side.IsEdited for a row that may also be a copy of the target's work, as in a table that the source has rebuilt.
func (comp *Comparer) hasUnseenEdit(e *incoming.Step, r RowStates, exceptSweeps bool) (bool, error) {
	if comp.rekeyed[string(r.Key)] {
		return true, nil
	}
	if copied, isCopy := comp.CopiesIn(r.pair.Contract, r.pair.Here)[string(r.Key)]; isCopy {
		if len(tablerow.UnseenCells(copied)) > 0 { // an earlier step has copied values of the target into it
			return true, nil
		}
		atHead, err := comp.Target.TableAtHead(r.pair.Contract, r.pair.Here.StoredAs())
		if atHead == nil { // the source has made the table, and has filled it with other values here
			return true, err
		}
	}
	return comp.Target.IsEdited(e.Block, exceptSweeps, r.keyThere, r.Key)
}

// NoteRekeyed notes the new rows of a statement that has also deleted a row with values of the target, as the change of a key does.
func (comp *Comparer) NoteRekeyed(differing []tablerow.Row) {
	isLeft := func(row tablerow.Row) bool { return row.Ours != nil && row.Merged == nil }
	if !slices.ContainsFunc(differing, isLeft) {
		return
	}
	for _, row := range differing {
		if row.Ours == nil {
			comp.rekeyed[string(row.Key)] = true
		}
	}
}

// noteAgreement notes that the target has a change of a step already. A merge by cell would ask about that if the step restates an import.
func (comp *Comparer) noteAgreement(e *incoming.Step) {
	comp.NeedsReplay = comp.NeedsReplay || e.Original != nil
}

// mergeInserts merges a row that both sides have inserted. It is one row if it agrees in all columns that both sides have.
func (comp *Comparer) mergeInserts(e *incoming.Step, r RowStates) (tablerow.Row, error) {
	atHead, err := comp.Target.TableAtHead(r.pair.Contract, r.pair.Here.StoredAs())
	if err != nil {
		return tablerow.Row{}, err
	}

	row := r.Row()
	agrees := e.AsWritten().Class != incoming.SignedRows && !e.AddsOnConflict()
	for i, from := range r.pair.Source {
		isNewColumn := atHead != nil && tablerow.CellOf(atHead, r.pair.Column(i)) < 0
		switch {
		case from < 0 && !r.pair.IsConverted(i):
		case isNewColumn && sqlcontract.SameCell(r.Ours[i], r.pair.Column(i).StoredDefault()):
			row.Merged[i] = r.Theirs[i]
		case !sqlcontract.SameCell(r.Theirs[i], r.Ours[i]):
			agrees = false
		}
	}
	if agrees {
		comp.noteAgreement(e)
		return row, nil
	}

	isJoined, err := comp.hasJoinedInserts(r)
	if err != nil || isJoined {
		return r.Row(), err
	}
	return tablerow.InConflict(r.Row(), model.KindKey), nil
}

// hasJoinedInserts tells whether the target has inserted the same row as a step, and the source has merged that insertion since. They are
// one row then, whatever has happened to it afterwards.
func (comp *Comparer) hasJoinedInserts(r RowStates) (bool, error) {
	if comp.Terms.IsPick() || comp.Terms.IsWaiting {
		return false, nil
	}
	insert, err := comp.Target.LastWrite(comp.Past.Target, r.Key, lineage.Write.Inserts)
	if insert == nil {
		return false, err
	}
	cells, err := tablerow.Decode(r.pair.Here, insert.New)
	if err != nil || !tablerow.Same(cells, r.Theirs) {
		return false, tablerow.IgnoreUnreadable(err)
	}
	if isSeen, err := comp.Past.History.IsAncestor(insert.Block, comp.Target.Source); err != nil || !isSeen {
		return false, history.Lacking(err)
	}
	hasRun, err := comp.Past.SeenFrom(comp.Target.Source).Counts(insert.Id) // then the source has made room for it
	return !hasRun, history.Lacking(err)
}

// noteSharedNumber rules out a merge by cell if a new row shares its number and may have children, which that merge does not check.
func (comp *Comparer) noteSharedNumber(s *sqlcontract.Session, row tablerow.Row) error {
	if comp.ReusesKey || !row.SharesNumber() {
		return nil
	}
	contract, err := tablerow.ContractIn(s, row.Contract)
	if contract == nil {
		return err
	}
	refersToIt := func(k sqlcontract.ForeignKey) bool { return strings.EqualFold(k.Parent, row.Table.Name) }
	comp.ReusesKey = slices.ContainsFunc(contract.Tables, func(t *sqlcontract.Table) bool {
		return slices.ContainsFunc(sqlcontract.ForeignKeys(t), refersToIt)
	})
	return nil
}
