package tablerow

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// One branch may have widened a column of numbers. This file lets a comparison take 85 and 85.0 for the same value.

func isNumberColumn(c sqlcontract.Column) bool {
	kind := sqlvalue.Of(c.Type).Kind
	return kind == sqlvalue.Integer || kind == sqlvalue.Decimal || kind == sqlvalue.Real
}

// WithNumberTypesOf returns a copy of a table whose columns of numbers are as in another version.
func WithNumberTypesOf(other, t *sqlcontract.Table) *sqlcontract.Table {
	like := &sqlcontract.Table{Columns: slices.Clone(t.Columns), Key: t.Key, Values: t.Values}
	for _, at := range other.Values {
		column := other.Columns[at]
		if cell := CellOf(t, column); cell >= 0 && isNumberColumn(column) && isNumberColumn(t.Columns[t.Values[cell]]) {
			like.Columns[t.Values[cell]] = column
		}
	}
	return like
}

// convertNumbers gives the numbers in a result of InTarget the types of the target, where that keeps their values.
func (v *Version) convertNumbers(row []any) {
	for i, cell := range v.cells {
		column := v.Target.Columns[v.Target.Values[i]]
		if cell < 0 || !isNumberColumn(column) {
			continue
		}
		if converted, fits := rowmigration.ConvertCell(row[i], v.Columns[v.Values[cell]].Type, column.Type); fits {
			row[i] = converted
		}
	}
}
