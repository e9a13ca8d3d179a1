package plainmerge

import "slices"

// Clearing a cell agrees with dropping its column. But a migration may have converted that column to a new one, which no comparison of
// values shows. The cleared value would then come back.

// hasAddedValue tells whether a side has a value in a column that the base lacks.
func (t *table) hasAddedValue(e *entry, side int) bool {
	isFilled := func(i int) bool {
		return t.slots[i].isAdded && !t.slots[i].Hidden && e.rows[side][i] != nil && !sameCell(e.rows[side][i], t.slots[i].Default)
	}
	return e.rows[side] != nil && slices.ContainsFunc(t.in[side].slots, isFilled)
}

// mayBeClearedBeforeConversion tells whether both sides have added a slot in the place of a dropped value, and only one has NULL there.
func (t *table) mayBeClearedBeforeConversion(rows [3]row, slot int) bool {
	isAddedByBoth := t.slots[slot].isAdded && !t.slots[slot].isNew
	if !isAddedByBoth || (rows[ours][slot] == nil) == (rows[theirs][slot] == nil) {
		return false
	}
	hadDroppedValue := func(i int) bool {
		isKept := slices.Contains(t.in[ours].slots, i) || slices.Contains(t.in[theirs].slots, i)
		return !isKept && !t.slots[i].Hidden && rows[base][i] != nil
	}
	return slices.ContainsFunc(t.in[base].slots, hadDroppedValue)
}
