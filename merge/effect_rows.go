package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An import means the cells that it has changed, and not the SQL of its generated action. So do signed row changes. An excluded statement
// has nothing else to offer. This file merges such changes with the present rows, cell by cell.

// mergeRows merges the changes that a step made on the source with the rows of the target. here has the changes of its replay, or is nil.
func (j *judge) mergeRows(s *sqlcontract.Session, e *step, here []sqlcontract.RowChange) (*effect, error) {
	x := &effect{here: here}
	if here != nil {
		x.replay = factsOfReplay(s)
	}
	var gone [][]byte
	err := j.eachRow(s, e, x, false, func(r rowStates) (err error) {
		if j.skipCorrected(e, r) {
			return nil
		}
		x.readsChanged = x.readsChanged || j.readsChangedCell(e, r)
		row := r.row()
		if r.a != nil && r.b == nil && (r.c == nil || r.isMoved) {
			gone = append(gone, r.keyThere)
		}
		if r.onSource {
			if row, err = j.mergeRow(e, r); err != nil {
				return err
			}
		} else if r.c != nil && r.d == nil { // a cascade has reached a child that the author has not seen
			row = inConflict(row, KindRow)
		}
		if row, err = j.withoutSettled(row); err != nil {
			return err
		}
		if err := j.noteSharedNumber(s, row); err != nil {
			return err
		}

		if len(row.Conflicts) > 0 || !sameRow(row.Merged, r.c) || r.isRekeyed {
			x.rows = append(x.rows, row)
		}
		if len(row.Conflicts) > 0 || !sameRow(row.Merged, r.d) {
			x.troubled = append(x.troubled, row)
			x.overwrites = x.overwrites || r.replayed
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	j.contestMovedRows(e, x, gone)
	return x, nil
}

// readsChangedCell tells whether the statements of a step use a cell of their row that only the target has changed.
func (j *judge) readsChangedCell(e *step, r rowStates) bool {
	if e.class != adHoc || r.a == nil || r.b == nil || r.c == nil {
		return false
	}
	text := j.textOf(e)
	for i := range r.a {
		name := r.pair.nameOnSource(i)
		isChanged := equalCell(r.a[i], r.b[i]) && !equalCell(r.a[i], r.c[i])
		if isChanged && name != "" && (text.SelectsBy(name) || text.DerivesFrom(name)) {
			return true
		}
	}
	return false
}

// directTables returns the names that the tables which a step writes by itself have on the target, in small letters.
func (j *judge) directTables(s *sqlcontract.Session, e *step) ([]string, error) {
	names := []string{e.table}
	if e.class == adHoc {
		names = j.textOf(e).Targets
	}
	theirs, err := j.contractOnSource(e, e.contract())
	if theirs == nil {
		return nil, err
	}

	var direct []string
	for _, t := range theirs.Tables {
		if e.class != signedRows && !slices.Contains(names, aergosql.Fold(t.Name)) {
			continue
		}
		pair, err := j.pairOfTable(s, e, theirs.Name, t.StoredAs())
		if err != nil {
			return nil, err
		}
		if pair.here != nil {
			direct = append(direct, aergosql.Fold(pair.here.Name))
		}
	}
	return direct, nil
}

// mergeRow merges the change of one row.
func (j *judge) mergeRow(e *step, r rowStates) (Row, error) {
	row := r.row()
	switch {
	case j.kept[string(r.key)], r.isMoved && r.b == nil && r.c != nil:
		return inConflict(row, KindRow), nil
	case r.b == nil && r.c == nil: // both sides have deleted it
		j.noteAgreement(e)
		return row, nil
	case r.a == nil && r.c == nil && e.class == signedRows:
		return j.mergeReturn(e, r)
	case sameRow(r.a, r.c):
		row.Merged = r.b
		return row, nil
	case r.a == nil:
		return j.mergeInserts(e, r)
	case r.c == nil && j.sweeps(e):
		return row, nil
	case r.c == nil:
		return inConflict(row, KindRow), nil
	}

	reused, err := j.isReusedNumber(e, r)
	switch {
	case err != nil, reused && r.b == nil: // both sides have deleted the row that had this key
		return row, err
	case reused:
		j.reusesKey = true
		return inConflict(row, KindKey), nil
	case r.b == nil:
		return j.mergeDeletion(e, r)
	}

	for i := range r.c {
		switch {
		case equalCell(r.a[i], r.b[i]):
		case equalCell(r.a[i], r.c[i]):
			row.Merged[i] = r.b[i]
		case equalCell(r.b[i], r.c[i]) && !j.mayHaveComputed(e, r.pair, i):
			j.noteAgreement(e)
		default:
			row.Conflicts = append(row.Conflicts, Conflict{Kind: KindCell, Column: i})
		}
	}
	return row, nil
}

// mergeReturn merges the insertion of a row that the target does not have. A choice on the source may have brought that row back.
func (j *judge) mergeReturn(e *step, r rowStates) (Row, error) {
	row := r.row()
	isDeleted, err := j.target.hasDeletedAgain(e.Block, r.key)
	if err != nil || isDeleted {
		return inConflict(row, KindRow), err
	}
	row.Merged = r.b
	return row, nil
}

// isReusedNumber tells whether a key has a number, and means another row on the target. A name that is used again means the same thing.
func (j *judge) isReusedNumber(e *step, r rowStates) (bool, error) {
	_, cells, err := tableOfRow(r.key)
	if err != nil || !slices.ContainsFunc(cells, isNumber) {
		return false, err
	}
	keyAtHead, err := j.target.keyAtHead(r.row())
	if err != nil {
		return false, err
	}
	if reused, err := j.target.isReused(e.Block, keyAtHead); err != nil || reused {
		return reused, err
	}
	if replaces, err := j.target.replacesRow(e.header, r.key); err != nil || replaces {
		return replaces, err
	}
	return j.meansOtherRow(e, r.key)
}

// mergeDeletion merges the deletion of a row that is different on the target.
func (j *judge) mergeDeletion(e *step, r rowStates) (Row, error) {
	row := r.row()
	edited, err := j.contestsDeletion(e, r)
	if err != nil {
		return row, err
	}
	if edited {
		return inConflict(row, KindRow), j.noteReplacedRow(row)
	}
	row.Merged = nil
	return row, nil
}

// contestsDeletion tells whether the target's change of a row is a reason to keep it. A conversion of all rows is none, unless the
// condition of the DELETE may no longer hold, or the source inserts the row again without that conversion.
func (j *judge) contestsDeletion(e *step, r rowStates) (bool, error) {
	if e.class != adHoc {
		return j.hasUnseenEdit(e, r, true)
	}
	if isDeletedHere := r.replayed && r.d == nil; !isDeletedHere && j.selectsByChangedCell(e, r) {
		return j.hasUnseenEdit(e, r, false)
	}
	if e.unit.migrates() {
		return j.hasUnseenEdit(e, r, true)
	}

	later, err := j.target.rowOnSource(r.row())
	if ignoreUnreadable(err) != nil {
		return false, err
	}
	return j.hasUnseenEdit(e, r, later == nil)
}

// selectsByChangedCell tells whether the condition of a step may use a cell of its row that the target has changed.
func (j *judge) selectsByChangedCell(e *step, r rowStates) bool {
	for i := range r.a {
		name := r.pair.nameOnSource(i)
		isFromOtherColumns := name == "" && r.pair.isConverted(i)
		if !equalCell(r.a[i], r.c[i]) && (isFromOtherColumns || j.textOf(e).SelectsBy(name)) {
			return true
		}
	}
	return false
}

// noteReplacedRow notes whether the source has given the key of a deleted row to another one.
func (j *judge) noteReplacedRow(row Row) error {
	later, err := j.target.rowOnSource(row)
	j.reusesKey = j.reusesKey || later != nil
	return ignoreUnreadable(err)
}

// hasUnseenEdit is ownWork.isEdited for a row that may also be a copy of the target's work, as in a table that the source has rebuilt.
func (j *judge) hasUnseenEdit(e *step, r rowStates, exceptSweeps bool) (bool, error) {
	if j.rekeyed[string(r.key)] {
		return true, nil
	}
	if copied, isCopy := j.copiesIn(r.pair.contract, r.pair.here)[string(r.key)]; isCopy {
		if len(unseenCells(copied)) > 0 { // an earlier step has copied values of the target into it
			return true, nil
		}
		atHead, err := j.target.tableAtHead(r.pair.contract, r.pair.here.StoredAs())
		if atHead == nil { // the source has made the table, and has filled it with other values here
			return true, err
		}
	}
	return j.target.isEdited(e.Block, exceptSweeps, r.keyThere, r.key)
}

// noteRekeyed notes the new rows of a statement that has also deleted a row with values of the target, as the change of a key does.
func (j *judge) noteRekeyed(differing []Row) {
	isLeft := func(row Row) bool { return row.Ours != nil && row.Merged == nil }
	if !slices.ContainsFunc(differing, isLeft) {
		return
	}
	for _, row := range differing {
		if row.Ours == nil {
			j.rekeyed[string(row.Key)] = true
		}
	}
}

// mayHaveComputed tells whether a step may have computed a cell from its old value. Then equal values are two changes, like two sales.
func (j *judge) mayHaveComputed(e *step, pair *tablePair, i int) bool {
	if e.class != adHoc {
		return e.asWritten().class == signedRows
	}
	if pair.isConverted(i) && pair.source[i] < 0 {
		return j.textOf(e).ComputesAny()
	}
	return j.mannerOf(e, pair, i)&computing != 0
}

// noteAgreement notes that the target has a change of a step already. A merge by cell would ask about that if the step restates an import.
func (j *judge) noteAgreement(e *step) {
	j.needsReplay = j.needsReplay || e.original != nil
}

// mergeInserts merges a row that both sides have inserted. It is one row if it agrees in all columns that both sides have.
func (j *judge) mergeInserts(e *step, r rowStates) (Row, error) {
	atHead, err := j.target.tableAtHead(r.pair.contract, r.pair.here.StoredAs())
	if err != nil {
		return Row{}, err
	}

	row := r.row()
	agrees := e.asWritten().class != signedRows && !j.addsOnConflict(e)
	for i, from := range r.pair.source {
		isNewColumn := atHead != nil && cellOf(atHead, r.pair.column(i)) < 0
		switch {
		case from < 0 && !r.pair.isConverted(i):
		case isNewColumn && equalCell(r.c[i], r.pair.column(i).StoredDefault()):
			row.Merged[i] = r.b[i]
		case !equalCell(r.b[i], r.c[i]):
			agrees = false
		}
	}
	if agrees {
		j.noteAgreement(e)
		return row, nil
	}

	isJoined, err := j.hasJoinedInserts(r)
	if err != nil || isJoined {
		return r.row(), err
	}
	return inConflict(r.row(), KindKey), nil
}

// hasJoinedInserts tells whether the target has inserted the same row as a step, and the source has merged that insertion since. They are
// one row then, whatever has happened to it afterwards.
func (j *judge) hasJoinedInserts(r rowStates) (bool, error) {
	if j.terms.isPick() || j.terms.IsWaiting {
		return false, nil
	}
	insert, err := j.target.lastWrite(j.Target, r.key, rowWrite.inserts)
	if insert == nil {
		return false, err
	}
	cells, err := decodeCells(r.pair.here, insert.New)
	if err != nil || !sameRow(cells, r.b) {
		return false, ignoreUnreadable(err)
	}
	if isSeen, err := j.History.IsAncestor(insert.block, j.target.source); err != nil || !isSeen {
		return false, lacking(err)
	}
	hasRun, err := j.seenFrom(j.target.source).Counts(insert.id) // then the source has made room for it
	return !hasRun, lacking(err)
}
