package plainmerge

import (
	"slices"
)

// An UPDATE of a primary key looks like a deletion and an insertion. But the row keeps its values, and also its rowid if that is not its key.

// findChangedKeys marks the rows of the base that a side has under another key. If the other side has deleted such a row, or has given it a
// third key, the new row counts as an edit of the old one, which is a conflict.
func (m *merger) findChangedKeys(t *table) {
	if t.KeyIsRowid() || t.Derived {
		return
	}
	for _, side := range sides {
		deleted := map[string][]*entry{}
		for _, e := range t.entries {
			if e.isDeletedBy(side) && !e.hasNewKey {
				id := t.valuesID(e.rows[base])
				deleted[id] = append(deleted[id], e)
			}
		}
		delete(deleted, "")
		if len(deleted) == 0 {
			continue
		}

		for _, e := range t.entries {
			if !e.isInsertedBy(side) || e.rows[side] == nil {
				continue
			}
			if same := deleted[t.valuesID(e.rows[side])]; len(same) == 1 {
				m.noteChangedKey(same[0], e, side)
			}
		}
	}
}

func (m *merger) noteChangedKey(old, new *entry, side int) {
	old.isMoved = true
	if old.rows[opposite(side)] == nil {
		new.rows[base], new.baseFrom, new.hasNewKey = old.rows[base], old.baseFrom, true
		m.FollowsRows = true
	}
}

// valuesID returns the fingerprint of the rowid and the values of a row. It is empty if the values are too usual to identify it.
func (t *table) valuesID(r row) string {
	var values []any
	for i := len(t.Key); i < t.width(); i++ {
		if i != t.numberSlot() && !t.slots[i].isAdded {
			values = append(values, r[i])
		}
	}
	if !slices.ContainsFunc(values, func(cell any) bool { return !isUsual(cell) }) {
		return ""
	}
	if t.HasRowidValue() {
		values = append(values, r[t.numberSlot()])
	}
	return fingerprint(values)
}
