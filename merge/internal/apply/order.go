package apply

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Foreign keys demand an order: a customer must be inserted before its orders, and deleted after them. Statements that follow a log have the order
// of that log. This file orders the others, and finds the new rows that cannot keep their place in a log.

// sortByReferences orders edits whose own order is unknown. Deletions come first, children before their parents, so that a unique value is
// free before another row takes it. The other edits follow, parents before their children. A parent whose children may move away goes last.
func sortByReferences(c *sqlcontract.Contract, edits []Edit) {
	losesChildren := map[*sqlcontract.Table]bool{}
	for _, e := range edits {
		if e.Old == nil || e.New == nil || !changesParent(e.Table, e.Old, e.New) {
			continue
		}
		for _, k := range sqlcontract.ForeignKeys(e.Table) {
			losesChildren[c.Table(k.Parent)] = true
		}
	}

	depths := map[*sqlcontract.Table]int{}
	rank := func(e Edit) int { // deletions are negative, except those that must follow all other edits
		depth := depthOf(c, e.Table, depths)
		switch {
		case e.New != nil:
			return depth
		case losesChildren[e.Table]:
			return 2*len(c.Tables) + 1 - depth
		}
		return -depth
	}
	slices.SortStableFunc(edits, func(a, b Edit) int { return rank(a) - rank(b) })
}

// depthOf returns the number of tables in the longest chain of references from a table, itself included. depths is a cache.
func depthOf(c *sqlcontract.Contract, t *sqlcontract.Table, depths map[*sqlcontract.Table]int) int {
	if depth, isVisited := depths[t]; isVisited || t == nil {
		return depth
	}
	depths[t] = 0 // ends a cycle
	deepest := 0
	for _, k := range sqlcontract.ForeignKeys(t) {
		deepest = max(deepest, depthOf(c, c.Table(k.Parent), depths))
	}
	depths[t] = deepest + 1
	return depths[t]
}

// changesParent tells whether two versions of a row differ in a cell of a foreign key.
func changesParent(t *sqlcontract.Table, old, new []any) bool {
	for _, k := range sqlcontract.ForeignKeys(t) {
		for i, name := range t.Names(t.Values) {
			refers := slices.ContainsFunc(k.From, func(from string) bool { return strings.EqualFold(from, name) })
			if refers && !sqlcontract.SameCell(old[i], new[i]) {
				return true
			}
		}
	}
	return false
}

// cascadeAfterInsertion returns the index of the last write by which a new row has followed its parent to another key. It returns -1 if
// there is none, or if the row has another indirect write. The row's statements must come after that move, because the parent need not have
// its old key on the target.
func cascadeAfterInsertion(t *sqlcontract.Table, row *facts.Row) (last int, err error) {
	last = -1
	if row.From != nil || row.To == nil {
		return last, nil
	}
	for i, w := range row.Writes {
		if w.Depth == 0 {
			continue
		}
		old, new, err := facts.Decode(t, w)
		if err != nil {
			return -1, err
		}
		followsParent := old != nil && new != nil && (w.Moves() || changesParent(t, old, new))
		if !followsParent {
			return -1, nil
		}
		last = i
	}
	return last, nil
}
