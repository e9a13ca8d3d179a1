package plainmerge

import (
	"slices"
)

// If a choice keeps a row that one side has deleted, the row needs the parents that this side has deleted too.

// A baseRow names a row of the base by its table and its keyID.
type baseRow struct{ table, key string }

func (t *table) nameOf(r row) baseRow { return baseRow{t.Name, t.keyID(r)} }

func (m *merger) isKeptParent(t *table, e *entry) bool {
	return len(m.keptParents) > 0 && e.rows[base] != nil && m.keptParents[t.nameOf(e.rows[base])]
}

// keepParents adds the deleted parents of kept rows to keptParents. It tells whether it has found new ones.
func (m *merger) keepParents() bool {
	known := len(m.keptParents)
	for _, t := range slices.Backward(m.tables) {
		for _, deleter := range sides {
			m.keepParentsOf(t, deleter)
		}
	}
	return len(m.keptParents) > known
}

func (m *merger) keepParentsOf(t *table, deleter int) {
	kept := filter(t.entries, func(e *entry) bool {
		isKeptByChoice := e.stays && e.isChosen && !e.mayBeDeleted
		return e.isDeletedBy(deleter) && (isKeptByChoice || m.isKeptParent(t, e))
	})
	if len(kept) == 0 {
		return
	}

	keeper := opposite(deleter)
	for _, key := range t.foreignKeys {
		parents := key.parentsOn(keeper)
		for _, e := range kept {
			parent := parents[linkID(e.rows[keeper], key.from)]
			if parent != nil && !parent.stays && !parent.isChosen && parent.isDeletedBy(deleter) {
				m.keptParents[key.parent.nameOf(parent.rows[base])] = true
			}
		}
	}
}

// deletesRuledParent tells whether a side has deleted a row together with a parent that only a rule names.
func (m *merger) deletesRuledParent() bool {
	for _, t := range m.tables {
		for _, key := range filter(t.foreignKeys, func(key foreignKey) bool { return key.isRuled }) {
			if t.hasDeletedWithParent(ours, key) || t.hasDeletedWithParent(theirs, key) {
				return true
			}
		}
	}
	return false
}

func (t *table) hasDeletedWithParent(deleter int, key foreignKey) bool {
	keeper := opposite(deleter)
	parents := key.parentsOn(keeper)
	return slices.ContainsFunc(t.entries, func(e *entry) bool {
		parent := parents[linkID(e.rows[keeper], key.from)]
		return parent != nil && parent.isDeletedBy(deleter) && e.isDeletedBy(deleter)
	})
}
