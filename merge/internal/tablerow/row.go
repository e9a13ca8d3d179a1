package tablerow

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Row has the versions of one row that a merge compares. Each has the value cells in the order of Table.Values, and is nil if the row does
// not exist.
type Row struct {
	Key      []byte // in the state map
	Contract string
	Table    *sqlcontract.Table

	Base, Theirs []any // before and after a change on the source
	Ours         []any // on the target
	Merged       []any // the result, with the target's value in each cell that is in conflict
	Conflicts    []model.Conflict

	KeyThere  []byte // the state key on the source, in the row of a step
	Stored    []byte // Ours in the state map
	IsRekeyed bool   // the target lacks Key, and Base and Ours are the row under its old key

	IsPlain     bool // it is in a plain database
	CanKeepBoth bool // the choice model.Both settles its conflict
	Joins       bool // that choice makes one row of it and of a new row of the target, which has one of its UNIQUE values

	Independence Independence
}

// TextOf returns a text for some columns of one version of the row, or "" if that does not exist or lacks a column.
func (r Row) TextOf(cells []any, columns []string) string {
	values := r.CellsOf(cells, columns)
	if values == nil {
		return ""
	}
	return KeyText(values)
}

// CellsOf returns some columns of one version of the row, or nil if that does not exist or lacks a column.
func (r Row) CellsOf(cells []any, columns []string) []any {
	_, _, key, err := sqlcontract.RowKey(r.Key)
	if err != nil || cells == nil {
		return nil
	}
	names, all := slices.Concat(r.Table.KeyNames(), r.Table.Names(r.Table.Values)), slices.Concat(key, cells)
	var values []any
	for _, column := range columns {
		i := slices.IndexFunc(names, func(name string) bool { return strings.EqualFold(name, column) })
		if i < 0 {
			return nil
		}
		values = append(values, all[i])
	}
	return values
}

// WithLayout returns Base and Ours of a row in the columns of a later version of its table.
func (r Row) WithLayout(t *sqlcontract.Table) Row {
	place := func(cells []any) []any {
		if cells == nil {
			return nil
		}
		placed := make([]any, len(t.Values))
		for i, at := range t.Values {
			if from := CellOf(r.Table, t.Columns[at]); from >= 0 {
				placed[i] = cells[from]
			}
		}
		return placed
	}
	return Row{Key: r.Key, Contract: r.Contract, Table: t, Base: place(r.Base), Ours: place(r.Ours)}
}

// IsNewIn tells whether Ours is a new row, or has another value than Base in a column.
func (r Row) IsNewIn(column sqlcontract.Column) bool {
	i := CellOf(r.Table, column)
	return r.Base == nil || i >= 0 && !sqlcontract.SameCell(r.Base[i], r.Ours[i])
}

// SharesNumber tells whether the sides have inserted rows with different values under one integer key.
func (r Row) SharesNumber() bool {
	isInsertedByBoth := r.Base == nil && r.Ours != nil && r.Theirs != nil
	return isInsertedByBoth && len(r.Conflicts) > 0 && HasIntegerKey(r.Table)
}

// ComesBack tells whether the target has deleted the row, and the merge brings it back.
func (r Row) ComesBack() bool { return r.Base != nil && r.Ours == nil && r.Merged != nil }

// AddDifference sets a cell of Merged to the target's value plus the source's difference, and tells whether that is possible.
func (r *Row) AddDifference(i int) bool {
	sum, conflict := Shift(sqlvalue.Of(r.Table.Columns[r.Table.Values[i]].Type), r.Ours[i], r.Base[i], r.Theirs[i])
	if conflict == "" {
		r.Merged[i] = sum
	}
	return conflict == ""
}

// Independence says which choices for the conflicts of a row leave the other conflicts as they are.
type Independence struct{ OfSides, OfValues bool }

// Same tells whether two rows are equal, or both missing.
func Same(a, b []any) bool {
	return (a == nil) == (b == nil) && slices.EqualFunc(a, b, sqlcontract.SameCell)
}

// UnseenCells returns the cells in which Ours has a value that Base lacks, and that is not just the default of a new row.
func UnseenCells(row Row) []int {
	var cells []int
	for i, cell := range row.Ours {
		seen := row.Table.Columns[row.Table.Values[i]].Default
		if row.Base != nil {
			seen = row.Base[i]
		}
		if cell != nil && !sqlcontract.SameCell(cell, seen) {
			cells = append(cells, i)
		}
	}
	return cells
}

// Split returns the rows that a function selects, and the others.
func Split(rows []Row, selects func(Row) bool) (selected, others []Row) {
	for _, row := range rows {
		if selects(row) {
			selected = append(selected, row)
		} else {
			others = append(others, row)
		}
	}
	return selected, others
}

// Shift returns v + (to - from) for the rule DELTA, or the kind of conflict.
func Shift(t sqlvalue.Type, v, from, to any) (any, model.Kind) {
	switch sum, ok := t.Shift(v, from, to); {
	case !ok:
		return nil, model.KindCell
	case sum == nil:
		return nil, model.KindOverflow
	default:
		return sum, ""
	}
}
