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

// An import means the cells that it has changed, and not the SQL of its generated action. If it changes the price of a row and main has
// changed the stock, both must stay, even if the replay would write the whole row. This file merges such changes three-way with the present
// rows. It does the same for signed row changes, and for a statement that cannot be replayed.

// MergeRows merges the changes that a step made on the source with the rows of the target. here has the changes of its replay, or is nil.
func (comp *Comparer) MergeRows(s *sqlcontract.Session, e *incoming.Step, here []sqlcontract.RowChange) (*Effect, error) {
	x := &Effect{Here: here, IsTranslated: here == nil}
	if here != nil {
		x.Replay = facts.OfLast(s)
	}

	var gone [][]byte // the keys that the step frees on the source, and whose rows the target has deleted or moved
	err := comp.EachRow(s, e, x, false, func(r RowStates) error {
		if comp.skipCorrected(e, r) {
			return nil
		}
		if e.Class == incoming.StoredFile {
			comp.noteAgreedCells(e, r)
		}
		x.ReadsChanged = x.ReadsChanged || comp.readsChangedCell(e, r)
		x.MissesMoved = x.MissesMoved || r.isMoved && !r.replayed
		isGone, err := comp.leavesKeyOfGoneRow(e, r)
		if err != nil {
			return err
		}
		if isGone {
			gone = append(gone, r.keyThere)
		}
		return comp.addMergedRow(s, e, x, r)
	})
	if err != nil {
		return nil, err
	}
	return x, comp.contestMovedRows(e, x, gone)
}

// addMergedRow merges a row, and adds it to x.Rows if there is something to write or to ask. It is troubled too if it has a conflict, or
// if the replay does not give the merged row.
func (comp *Comparer) addMergedRow(s *sqlcontract.Session, e *incoming.Step, x *Effect, r RowStates) (err error) {
	row := r.Row()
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
}

// mergeRow merges the change of one row. It first handles the cases that concern the whole row, and merges cell by cell if both sides have
// updated it.
func (comp *Comparer) mergeRow(e *incoming.Step, r RowStates) (tablerow.Row, error) {
	row := r.Row()
	switch {
	case comp.kept[string(r.Key)], r.isMoved && r.Theirs == nil && r.Ours != nil: // an earlier choice decides, or it deletes a moved row
		return tablerow.InConflict(row, model.KindRow), nil
	case r.Theirs == nil && r.Ours == nil: // both sides have deleted it
		comp.noteAgreement(e)
		return row, nil
	case r.Base == nil && r.Ours == nil && e.Class == incoming.SignedRows:
		return comp.mergeRestoredRow(e, r)
	case tablerow.Same(r.Base, r.Ours): // the target has left it alone
		row.Merged = r.Theirs
		return row, nil
	case r.Base == nil && r.isPlaced:
		return mergeJoined(r), nil
	case r.Base == nil: // both sides have inserted it
		return comp.mergeInserts(e, r)
	case r.Ours == nil && e.Sweeps(): // a backfill skips a deleted row
		return row, nil
	case r.Ours == nil: // the source has updated it, and the target has deleted it
		return tablerow.InConflict(row, model.KindRow), nil
	}

	reused, err := comp.isReusedNumber(e, r)
	switch {
	case err != nil, reused && r.Theirs == nil: // both sides have deleted the row that had this key
		return row, err
	case reused:
		comp.hazards.ReusesKey = true
		return tablerow.InConflict(row, model.KindKey), nil
	case r.Theirs == nil:
		return comp.mergeDeletion(e, r)
	}

	for i := range r.Ours {
		isComputed := r.pair.MayHaveComputed(e, i) || comp.isSum(r, i)
		switch cellmerge.Decide(cellmerge.Cell{Base: r.Base[i], Theirs: r.Theirs[i], Ours: r.Ours[i], IsComputed: isComputed}) {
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

// mergeRestoredRow merges signed row changes that insert a row which the target lacks. They may be a choice that has brought a deleted row back.
// That is a conflict if the target has brought it back too, and has deleted it again.
func (comp *Comparer) mergeRestoredRow(e *incoming.Step, r RowStates) (tablerow.Row, error) {
	row := r.Row()
	isDeleted, err := comp.Target.HasDeletedAgain(e.Block, r.Key)
	if err != nil || isDeleted {
		return tablerow.InConflict(row, model.KindRow), err
	}
	row.Merged = r.Theirs
	return row, nil
}

// mergeInserts merges a row that both sides have inserted. It is one row if it agrees in all columns that both sides have.
func (comp *Comparer) mergeInserts(e *incoming.Step, r RowStates) (tablerow.Row, error) {
	atHead, err := comp.Target.TableAtHead(r.pair.Contract, r.pair.Here.StoredAs())
	if err != nil {
		return tablerow.Row{}, err
	}

	row := r.Row()
	agrees := e.AsWritten().Class != incoming.SignedRows && !e.AddsOnConflict() // equal values that may be computed are two changes
	for i, from := range r.pair.Source {
		isNewColumn := atHead != nil && tablerow.CellOf(atHead, r.pair.Column(i)) < 0
		switch {
		case from < 0 && !r.pair.IsConverted(i): // only the target has the column
		case isNewColumn && sqlcontract.SameCell(r.Ours[i], r.pair.Column(i).StoredDefault()): // the source has added it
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

// noteAgreement notes that the target has a change of a step already. A merge by cell would ask about that if the step restates an import.
func (comp *Comparer) noteAgreement(e *incoming.Step) {
	comp.hazards.NeedsReplay = comp.hazards.NeedsReplay || e.Original != nil
}

// noteSharedNumber rules out a merge by cell if both sides have inserted a row under one number, and a foreign key refers to its table.
// That merge would not check to which of the two rows the children belong.
func (comp *Comparer) noteSharedNumber(s *sqlcontract.Session, row tablerow.Row) error {
	if comp.hazards.ReusesKey || !row.SharesNumber() {
		return nil
	}
	contract, err := tablerow.ContractIn(s, row.Contract)
	if contract == nil {
		return err
	}
	refersToIt := func(k sqlcontract.ForeignKey) bool { return strings.EqualFold(k.Parent, row.Table.Name) }
	comp.hazards.ReusesKey = slices.ContainsFunc(contract.Tables, func(t *sqlcontract.Table) bool {
		return slices.ContainsFunc(sqlcontract.ForeignKeys(t), refersToIt)
	})
	return nil
}
