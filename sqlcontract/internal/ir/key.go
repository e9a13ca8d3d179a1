package ir

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// KeyCell converts a Go value for column i of the primary key to the cell that a row would have there, if the column has a type
// of dialect 2: 1.5 for a DECIMAL(6,3) is 1.500. The values of the other types are never converted.
func (t *Table) KeyCell(i int, v any) (any, error) {
	c := t.Columns[t.Key[i]]
	if IsBasicType(c.Type) {
		return v, nil
	}
	return Param{Name: c.Name, Type: c.Type}.Value(v)
}

// KeyHasForms tells whether equal keys of the table can be stored in different forms, such as 1.5 and 1.50, or 1 day and 24 hours.
// That one form is absent then does not show that the row is.
func (t *Table) KeyHasForms() bool {
	return slices.ContainsFunc(t.Key, func(i int) bool {
		typ := sqlvalue.Of(t.Columns[i].Type)
		return typ.Kind.Collation() != "" && !(typ.Kind == sqlvalue.Decimal && typ.Limited)
	})
}
