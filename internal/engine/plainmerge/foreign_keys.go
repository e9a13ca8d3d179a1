package plainmerge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// A foreignKey is declared by the schema or by a rule. Unlike a reference, it may name any columns of its parent.
type foreignKey struct {
	parent   *table
	from, to []int // slots of the two tables
	cascades bool
	isRuled  bool // no constraint checks it

	moved [3]map[string]row // the parents that get another key, by their linkID in each version; see redirectChildren
}

// findForeignKeys sets the foreign keys of a table, without those on columns that are not stored.
func (m *merger) findForeignKeys(t *table) {
	for _, declared := range t.Parents {
		parent := m.tableNamed(declared.Table.Name)
		if parent == nil {
			continue
		}
		key := foreignKey{parent: parent, from: t.slotsOf(declared.From), to: parent.slotsOf(declared.To), cascades: declared.Cascades}
		if !slices.Contains(key.from, noSlot) && !slices.Contains(key.to, noSlot) {
			t.foreignKeys = append(t.foreignKeys, key)
		}
	}
}

func (t *table) slotsOf(columns []int) []int {
	return slicesx.Map(columns, func(at int) int { return t.slotNamed(t.Columns[at].Name) })
}

func (t *table) foreignKeysTo(parent *table) []foreignKey {
	return filter(t.foreignKeys, func(key foreignKey) bool { return key.parent == parent })
}

// linkID returns a text that a child and its parent have in common in the slots of a foreign key. It is empty if the row is missing, or one
// of the cells is NULL. The cells count as texts, because the two columns may have different affinities.
func linkID(r row, slots []int) string {
	if r == nil || slices.ContainsFunc(slots, func(i int) bool { return r[i] == nil }) {
		return ""
	}
	return fingerprint(slicesx.Map(slots, func(i int) any { return sqlvalue.CellText(r[i]) }))
}

// parentsOn returns the merged rows of the key's parent, by their linkID on a side.
func (key foreignKey) parentsOn(side int) map[string]*entry {
	byID := map[string]*entry{}
	for _, parent := range key.parent.entries {
		byID[linkID(parent.rows[side], key.to)] = parent
	}
	delete(byID, "")
	return byID
}

// dependsOn tells whether references and foreign keys lead from a table to another one. It skips the visited tables, and adds to them.
func (t *table) dependsOn(other *table, visited map[*table]bool) bool {
	if t == other {
		return true
	}
	if visited[t] {
		return false
	}
	visited[t] = true

	if slices.ContainsFunc(t.references, func(r reference) bool { return r.parent.dependsOn(other, visited) }) {
		return true
	}
	return slices.ContainsFunc(t.foreignKeys, func(key foreignKey) bool { return key.parent.dependsOn(other, visited) })
}

// linkedValues returns the positions of the value cells that have a key of another row which is no number.
func (t *table) linkedValues() (positions []int) {
	for _, key := range t.foreignKeys {
		for _, slot := range key.from {
			if slot >= len(t.Key) && !t.isReference(slot) {
				positions = append(positions, slot-len(t.Key))
			}
		}
	}
	return positions
}
