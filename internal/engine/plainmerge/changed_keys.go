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
	isDeletedByBoth := func(e *entry) bool { return e.isDeletedBy(ours) && e.isDeletedBy(theirs) }
	deleted := t.byValues(filter(t.entries, isDeletedByBoth), base)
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

// joinChangedKeys finds the rows of the base that a side has under another key, and that the other side has edited. Each becomes one entry
// with the new key. After a reload, another row can have the same values and rowid, so mergeRow asks about each edited cell.
func (m *merger) joinChangedKeys(t *table, side int) error {
	if t.KeyIsRowid() || t.Derived {
		return nil
	}
	t.separateReusedKeys(side)

	var edited []*entry
	deleted := filter(t.entries, func(e *entry) bool { return e.isDeletedBy(side) })
	for _, e := range deleted {
		if err := m.noteBackfills(t, e); err != nil {
			return err
		}
		if t.isEditedBy(e, opposite(side)) {
			edited = append(edited, e)
		}
	}
	if len(edited) == 0 {
		return nil
	}

	inserted := filter(t.entries, func(e *entry) bool { return e.isInsertedBy(side) && e.rows[side] != nil })
	old, new := t.byValues(deleted, base), t.byValues(inserted, side)
	isJoined := map[*entry]bool{}
	for _, e := range edited {
		if id := t.valuesID(e.rows[base]); len(old[id]) == 1 && len(new[id]) == 1 {
			e.rows[side], e.keyFrom = new[id][0].rows[side], side
			isJoined[new[id][0]], m.FollowsRows = true, true
		}
	}
	t.entries = slices.DeleteFunc(t.entries, func(e *entry) bool { return isJoined[e] })
	return nil
}

// separateReusedKeys finds the rows that the other side has edited, if a side has changed their key and has given the old one to another
// row. It splits the entries of both keys into a deletion and an insertion. Only a rowid tells such a change from one of the values.
func (t *table) separateReusedKeys(side int) {
	if !t.HasRowidValue() {
		return
	}
	keepsRowid := func(e *entry, version int) bool {
		return sameCell(e.rows[base][t.numberSlot()], e.rows[version][t.numberSlot()])
	}
	contested := filter(t.entries, func(e *entry) bool {
		isEditedByBoth := e.keyFrom == base && t.isEditedBy(e, ours) && t.isEditedBy(e, theirs)
		return isEditedByBoth && !keepsRowid(e, side) && keepsRowid(e, opposite(side))
	})
	isReloaded := func(e *entry) bool { // then the rowids say nothing
		return e.rows[base] != nil && e.rows[side] != nil && !keepsRowid(e, side) && !t.isEditedBy(e, side)
	}
	if len(contested) == 0 || slices.ContainsFunc(t.entries, isReloaded) {
		return
	}

	isChanged := func(e *entry) bool {
		return e.rows[side] != nil && (e.isInsertedBy(side) || e.keyFrom == base && t.isEditedBy(e, side))
	}
	places := t.byValues(filter(t.entries, isChanged), side)
	for _, e := range contested {
		moved := places[t.valuesID(e.rows[base])]
		if len(moved) != 1 {
			continue
		}
		t.separate(e, side)
		t.separate(moved[0], side)
	}
}

// separate gives the row that a side has in the place of one of the base an entry of its own.
func (t *table) separate(e *entry, side int) {
	if e.rows[base] == nil || e.rows[side] == nil {
		return
	}
	inserted := &entry{}
	inserted.rows[side], e.rows[side] = e.rows[side], nil
	t.entries = append(t.entries, inserted)
}

// byValues groups entries by the valuesID of their rows in a version. It leaves out those without one.
func (t *table) byValues(entries []*entry, version int) map[string][]*entry {
	groups := map[string][]*entry{}
	for _, e := range entries {
		if id := t.valuesID(e.rows[version]); id != "" {
			groups[id] = append(groups[id], e)
		}
	}
	return groups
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
