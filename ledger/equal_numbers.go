package ledger

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A column that gets another type stores its numbers in another form: 7 becomes 7.00, and 7.25 becomes 7.250. That is no change of
// a row. If the type stays, such a difference is a change, because somebody has written it.

// Differs reports whether the cell of Columns[i] has changed. Every cell of an inserted, deleted or erased row has. A number that
// is only stored in another form, because its column has another type, has not.
func (d RowDiff) Differs(i int) bool {
	if i >= len(d.Old) || i >= len(d.New) {
		return true
	}
	return !sqlcontract.SameCell(d.Old[i], d.New[i]) && !slices.Contains(d.converted, d.Columns[i])
}

// changesCell reports whether any cell differs.
func (d RowDiff) changesCell() bool {
	for i := range d.Columns {
		if d.Differs(i) {
			return true
		}
	}
	return false
}

// converts reports whether two cells are one number in the forms of two types of a column.
func converts(was, is sqlcontract.Column, old, new any) bool {
	return was.Type != is.Type && sqlvalue.EqualNumbers(old, new)
}

// equalValues is SameCell, except that it compares numbers by their values.
func equalValues(a, b any) bool {
	return sqlcontract.SameCell(a, b) || sqlvalue.EqualNumbers(a, b)
}
