package tablerow

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// MovedChildren has the rows that one side has inserted, by their texts of withoutParent.
type MovedChildren map[string]bool

// Add notes a row that was inserted with some cells.
func (m MovedChildren) Add(row Row, cells []any) {
	for _, text := range withoutParent(row, cells) {
		m[text] = true
	}
}

// Has tells whether a deleted row differs from an inserted one only in a parent.
func (m MovedChildren) Has(row Row, cells []any) bool {
	return len(m) > 0 && slices.ContainsFunc(withoutParent(row, cells), func(text string) bool { return m[text] })
}

// withoutParent returns a text of the other cells of a row for each foreign key. A row without values only links others, and has none.
func withoutParent(row Row, cells []any) (texts []string) {
	if len(cells) == 0 {
		return nil
	}
	for i, k := range sqlcontract.ForeignKeys(row.Table) {
		isOfParent := func(name string) bool {
			return slices.ContainsFunc(k.From, func(from string) bool { return strings.EqualFold(from, name) })
		}
		others := slices.DeleteFunc(slices.Concat(row.Table.KeyNames(), row.Table.Names(row.Table.Values)), isOfParent)
		texts = append(texts, fmt.Sprintln(row.Contract, row.Table.StoredAs(), i, row.TextOf(cells, others)))
	}
	return texts
}
