package tablepair

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Main has given customer another primary key, so orders.customer now refers to another column. The 7 that the branch stores there means the
// old key, and could name the wrong customer. Such a reference is called redirected. This file finds the changes of rows that depend on one.

// IsRedirected tells whether the change of a row of the source sets a redirected reference, or finds its row by one.
func (p *Pair) IsRedirected(old, new []any) bool {
	isInKey := func(column sqlcontract.Column) bool { return tablerow.CellOf(p.There, column) < 0 }
	return slices.ContainsFunc(p.Redirected, isInKey) || SetsReference(p.There, old, new, p.Redirected)
}

// SetsReference tells whether the change of a row gives a value to one of some referring columns.
func SetsReference(t *sqlcontract.Table, old, new []any, referring []sqlcontract.Column) bool {
	return new != nil && slices.ContainsFunc(referring, func(column sqlcontract.Column) bool {
		i := tablerow.CellOf(t, column)
		if isInKey := i < 0; isInKey {
			return old == nil
		}
		return new[i] != nil && (old == nil || !sqlcontract.SameCell(old[i], new[i]))
	})
}
