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

// mayHaveMovedChildren tells whether a side has deleted a row that the other one has changed, and may have moved children. A merge by cell
// cannot tell these from new rows with equal values, because it does not see the transactions.
func (p *Plan) mayHaveMovedChildren(deleter, keeper Side) bool {
	isDeleted := func(row Row) bool { return row.Base != nil && row.of(deleter) == nil && row.of(keeper) != nil }
	isDisputed := func(row Row) bool { return isDeleted(row) && !sameRow(row.Base, row.of(keeper)) }
	if !slices.ContainsFunc(p.Rows, isDisputed) {
		return false
	}

	moved := movedChildren{}
	for _, row := range p.Rows {
		if row.Base == nil && row.of(keeper) == nil {
			moved.add(row, row.of(deleter))
		}
	}
	return slices.ContainsFunc(p.Rows, func(row Row) bool { return isDeleted(row) && moved.has(row, row.Base) })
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
