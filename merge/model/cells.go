package model

import "github.com/aergo-git/aergo-git/sqlcontract"

// Cells is a set of cells by state key and column. The column is an index into the value cells,
// or WholeRow for an inserted or deleted row.
type Cells map[string]map[int]bool

// Add adds the cells in which two versions of a row differ. nil is a missing row.
func (c Cells) Add(key []byte, old, new []any) {
	columns := c[string(key)]
	if columns == nil {
		columns = map[int]bool{}
		c[string(key)] = columns
	}
	if old == nil || new == nil {
		columns[WholeRow] = true
	}
	for i := range max(len(old), len(new)) {
		if i >= len(old) || i >= len(new) || !sqlcontract.SameCell(old[i], new[i]) {
			columns[i] = true
		}
	}
}
