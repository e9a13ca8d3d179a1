package merge

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// If the key of a child contains that of its parent, a move to another parent deletes one row and inserts another. That deletion is no
// cascade, so the child must not come back with its old parent.

// movedChildren has the rows that one side has inserted, by their texts of withoutParent.
type movedChildren map[string]bool

func (m movedChildren) add(row Row, cells []any) {
	for _, text := range withoutParent(row, cells) {
		m[text] = true
	}
}

// has tells whether a deleted row differs from an inserted one only in a parent.
func (m movedChildren) has(row Row, cells []any) bool {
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
		texts = append(texts, fmt.Sprintln(row.Contract, row.Table.StoredAs(), i, row.valuesOf(cells, others)))
	}
	return texts
}

// movedAgainst returns the rows that only the other side has inserted.
func (p *Plan) movedAgainst(side Side) movedChildren {
	moved := movedChildren{}
	for _, row := range p.Rows {
		if row.Base == nil && row.of(side) == nil {
			moved.add(row, row.Merged)
		}
	}
	return moved
}

// movedBy returns the rows that some changes insert, as far as the tables of the session can read them.
func (r *restater) movedBy(changes []sqlcontract.RowChange) (movedChildren, error) {
	moved := movedChildren{}
	for _, c := range onlyData(changes) {
		if len(c.Old) > 0 {
			continue
		}
		contract, _, _, err := sqlcontract.RowKey(c.Key)
		if err != nil {
			return nil, err
		}
		table, _, cells, err := decodeChange(r.s, c)
		if ignoreUnreadable(err) != nil {
			return nil, err
		}
		moved.add(Row{Key: c.Key, Contract: contract, Table: table}, cells)
	}
	return moved, nil
}
