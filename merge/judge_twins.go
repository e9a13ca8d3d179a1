package merge

import (
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// If both sides have inserted equal rows under one key, a merge keeps that of the target. A later DELETE of the source then seems to do the
// same on both sides, but it removes a row that its author never saw.

// noteTwin notes a row that a statement or an import has inserted on the source, if the target has an equal one.
func (j *judge) noteTwin(e *step, r rowStates) {
	isInsertion := (e.class == adHoc || e.class == imported) && r.a == nil && r.b != nil
	if isInsertion && sameRow(r.b, r.c) {
		e.hasOtherEffect = true // so its revert would delete the target's row
		j.twins[string(r.key)] = r.row()
	}
}

// judgeTwins adds a finding if a step deletes such a row.
func (j *judge) judgeTwins(e *step, changes []sqlcontract.RowChange) error {
	if len(j.twins) == 0 || !e.editsRows() {
		return nil
	}
	var rows []Row
	for _, c := range changes {
		row, isTwin := j.twins[string(c.Key)]
		if !isTwin || len(c.New) > 0 {
			continue
		}
		isUnseen, err := j.target.isEdited(e.Block, false, c.Key)
		if err != nil {
			return err
		}
		if isUnseen {
			row.Theirs = nil
			rows = append(rows, inConflict(row, KindRow))
		}
	}
	if len(rows) == 0 {
		return nil
	}

	hasRun, err := j.target.hasRun(e.header.Action)
	if err != nil {
		return err
	}
	if hasRun && len(e.newKeys) > 0 { // both sides have converted the keys
		e.unit.repeatedBy, e.unit.repeated = e, rows
		return nil
	}
	j.add(e, Finding{Kind: Dropped, Text: "would delete a row that " + j.terms.Target + " has inserted too", Rows: rows, listed: e.class != imported || j.isListedImport(e)})
	return nil
}
