package apply

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file repeats the direct writes of one row, with the merged values. A transaction may write a row several times, as when it swaps two UNIQUE
// names by way of a third one. One statement with the final values would break the constraint, and triggers would run another number of times. So
// each direct write gets a statement. For each cell, a treatment says whether these statements use the logged values or the merged one.

// retrace returns a statement for each direct write of a row. positions has the position of each of row.Writes among those of all logs.
func retrace(log Log, row *facts.Row, edit Edit, positions []int) (statements []Statement, err error) {
	if row.IsIndirect() {
		return nil, nil
	}
	cascade, err := cascadeAfterInsertion(log.Tables[row], row)
	if err != nil {
		return nil, err
	}
	isLate := cascade >= 0
	r, err := newTracedRow(log.Tables[row], row, edit, isLate)
	if err != nil {
		return nil, err
	}

	isInserted := false
	for i, w := range row.Writes {
		isReplaced := w.NewKey == nil && i < len(row.Writes)-1
		isIndirect := w.Depth > 0
		if isIndirect || isReplaced {
			continue
		}
		if w.OldKey == nil && i > 0 { // a deletion and the insertion after it become one update, because a DELETE would cascade
			w.OldKey, w.Old = row.Writes[i-1].OldKey, row.Writes[i-1].Old
		}
		s := Statement{Table: edit.Table, From: log.keyOnTarget(w.OldKey), To: log.keyOnTarget(w.NewKey), position: positions[i]}
		if isLate {
			s = s.underKey(edit.Key)
			s.position = max(s.position, positions[cascade])
		}
		if s.Values, err = r.valuesOf(w); err != nil {
			return nil, err
		}
		isInserted = isInserted || w.OldKey == nil
		statements = append(statements, s)
	}

	// An insertion has the merged values already.
	if last := len(statements) - 1; last >= 0 && !isInserted {
		statements[last].Values = append(statements[last].Values, r.mergedValues()...)
	}
	return slices.DeleteFunc(statements, Statement.isIdle), nil
}

// treatment says where the statements of a row take the values of a cell from.
type treatment uint8

const (
	untouched treatment = iota // it keeps its value, or only triggers change it
	asLogged                   // each direct write repeats its value
	asMerged                   // the insertion, or else the last direct write, gives it the merged value
)

// A tracedRow is a row of a log in the columns of the target.
type tracedRow struct {
	Edit
	logged     *sqlcontract.Table
	columns    []int // for each of Table.Values, the index into logged.Values, or -1
	treatments []treatment
}

// newTracedRow decides the treatment of each cell, by who has written it in the log: the transaction's SQL, triggers, or both. isLate tells that
// the row is inserted after the cascades that it has followed in the log.
func newTracedRow(logged *sqlcontract.Table, row *facts.Row, edit Edit, isLate bool) (*tracedRow, error) {
	r := &tracedRow{Edit: edit, logged: logged, columns: matchColumns(edit.Table, logged)}
	r.treatments = make([]treatment, len(r.columns))
	if edit.New == nil {
		return r, nil
	}
	writers, err := row.Cells(logged)
	if err != nil {
		return nil, err
	}
	result, err := logged.DecodeRow(row.New)
	if err != nil {
		return nil, err
	}

	for i, at := range r.columns {
		switch {
		case at < 0 && edit.changes(i): // the logged table lacks the column
			r.treatments[i] = asMerged
		case at < 0, writers[at] == facts.Indirect: // untouched
		case writers[at] == facts.Direct|facts.Indirect && !isLate: // the merged value contains what triggers will add again
			r.treatments[i] = asLogged
		case !edit.changes(i): // untouched
		case writers[at] == facts.Direct && edit.Roles[i]&Added == 0 && sqlcontract.SameCell(result[at], edit.New[i]):
			r.treatments[i] = asLogged // the logged writes end with the merged value
		default:
			r.treatments[i] = asMerged
		}
	}
	return r, nil
}

// matchColumns returns the index into logged.Values for each of t.Values, or -1.
func matchColumns(t, logged *sqlcontract.Table) []int {
	names := logged.StoredNames(logged.Values)
	return slicesx.Map(t.StoredNames(t.Values), func(name string) int { return slices.Index(names, name) })
}

// valuesOf returns the assignments of a direct write: all cells for an insertion, the changed asLogged cells for an update, and none for a
// deletion.
func (r *tracedRow) valuesOf(w sqlcontract.RowWrite) (values []Assignment, err error) {
	old, new, err := facts.Decode(r.logged, w)
	if new == nil {
		return nil, err
	}
	old, new = r.arranged(old), r.arranged(new)
	for i, treatment := range r.treatments {
		switch {
		case old == nil && treatment != asLogged:
			values = append(values, r.assign(i, nil, r.New[i]))
		case old == nil, treatment == asLogged && !sqlcontract.SameCell(old[i], new[i]):
			values = append(values, r.assign(i, old, new[i]))
		}
	}
	return values, nil
}

// arranged returns logged cells in the columns of the target.
func (r *tracedRow) arranged(cells []any) []any {
	if cells == nil {
		return nil
	}
	arranged := make([]any, len(r.columns))
	for i, at := range r.columns {
		if at >= 0 {
			arranged[i] = cells[at]
		}
	}
	return arranged
}

// mergedValues returns the assignments of the asMerged cells.
func (r *tracedRow) mergedValues() (values []Assignment) {
	for i, treatment := range r.treatments {
		if treatment == asMerged {
			values = append(values, r.assign(i, r.Old, r.New[i]))
		}
	}
	return values
}
