package plainmerge

import (
	"slices"
)

// An UPDATE of a primary key looks like a deletion and an insertion. But the row keeps its values, and also its rowid if that is not its key.

// findChangedKeys finds the rows of the base that one side has under another key, and that the other side has deleted or has given a
// third key. The new row then counts as an edit of the old one, which is a conflict.
func (m *merger) findChangedKeys(t *table) {
	if t.KeyIsRowid() || t.Derived {
		return
	}
	deleted := map[string][]*entry{}
	for _, e := range t.entries {
		if e.isDeletedBy(ours) && e.isDeletedBy(theirs) {
			id := t.valuesID(e.rows[base])
			deleted[id] = append(deleted[id], e)
		}
	}
	delete(deleted, "")
	if len(deleted) == 0 {
		return
	}

	for _, side := range sides {
		for _, e := range t.entries {
			if !e.isInsertedBy(side) || e.rows[side] == nil {
				continue
			}
			if same := deleted[t.valuesID(e.rows[side])]; len(same) == 1 {
				e.rows[base], e.baseFrom = same[0].rows[base], same[0].baseFrom
				m.FollowsRows = true
			}
		}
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
