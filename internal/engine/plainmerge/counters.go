package plainmerge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// A counter usually gets the sum of what the two sides have added. That is wrong if a side has counted a change that
// does not arrive, or if both have counted the same one. This file finds such cells, and recount.go finds their values.

// A changeFate is what a merge does with a side's change of a row.
type changeFate int

const (
	noChange     changeFate = iota
	ownChange               // only this side has made it, and it arrives
	lostChange              // a conflict has decided against it, or may do so
	sharedChange            // the other side has changed the same row
)

// changeBy returns the fate of a side's change of a row, and the event that has fired the triggers there.
func (t *table) changeBy(e *entry, side int) (fate changeFate, event string) {
	other := opposite(side)
	var isShared, isLost bool
	switch {
	case e.isDeletedBy(side):
		event, isShared, isLost = "delete", e.isDeletedBy(other), e.stays
	case e.rows[side] == nil:
		return noChange, ""
	case e.rows[base] == nil:
		event, isShared, isLost = "insert", e.rows[other] != nil, !e.stays
	case t.isEditedBy(e, side):
		event, isShared, isLost = "update", t.isEditedBy(e, other), !e.stays || e.isRecounted || len(e.doubtedLinks) > 0
	default:
		return noChange, ""
	}

	switch {
	case isLost, isShared && t.collides(e):
		return lostChange, event
	case isShared:
		return sharedChange, event
	}
	return ownChange, event
}

// collides tells whether the two sides have written different values to a cell of a row.
func (t *table) collides(e *entry) bool {
	b, o, th := t.placed(e, base), t.placed(e, ours), t.placed(e, theirs)
	if o == nil || th == nil {
		return false
	}
	for i := range t.width() {
		isWrittenTwice := b == nil || !sameCell(b[i], o[i]) && !sameCell(b[i], th[i])
		if isWrittenTwice && !sameCell(o[i], th[i]) {
			return true
		}
	}
	return false
}

// isCounted tells whether a trigger of a table adds to a counter.
func (m *merger) isCounted(t *table) bool {
	isOwn := func(x trigger) bool { return sameName(x.Table, t.Name) }
	return slices.ContainsFunc(m.tables, func(into *table) bool { return slices.ContainsFunc(slices.Concat(into.counters...), isOwn) })
}

// countedRows selects some changes of a table whose triggers add to a counter of another one.
type countedRows struct {
	into       *table
	slot, side int
	fate       changeFate
}

// missesOwnRows tells whether a row that both sides have inserted has an equal counter by chance, because each has counted its own rows.
func (m *merger) missesOwnRows(t *table, r row, slot int) bool {
	if r[slot] == nil || r[slot] == any(int64(0)) {
		return false
	}
	hasOwnRows := func(side int) bool {
		return m.hasCounted(countedRows{t, slot, side, ownChange}, r) || m.hasCounted(countedRows{t, slot, side, lostChange}, r)
	}
	return hasOwnRows(ours) && hasOwnRows(theirs)
}

// isMiscounted tells whether the sum of both sides' changes may be the wrong value for a counter.
func (m *merger) isMiscounted(t *table, rows [3]row, slot int) bool {
	if m.mayKeepBoth { // that choice comes first, because it loses no change
		return false
	}
	hasCounted := func(side int, fate changeFate) bool {
		if !m.hasCounted(countedRows{t, slot, side, fate}, rows[side]) {
			return false
		}
		isChanged := !sameCell(rows[base][slot], rows[side][slot])
		return isChanged || m.hasCounted(countedRows{t, slot, side, ownChange}, rows[side]) // two changes can cancel out
	}
	isTwice := hasCounted(ours, sharedChange) && hasCounted(theirs, sharedChange)
	return isTwice || hasCounted(ours, lostChange) || hasCounted(theirs, lostChange)
}

// isMiscountedByKeeper tells whether a counter of a row that only one side has kept may not fit the merged rows.
func (m *merger) isMiscountedByKeeper(t *table, keeper int, r row, slot int) bool {
	countsItself := slices.ContainsFunc(t.counters[slot], func(x trigger) bool { return sameName(x.Table, t.Name) })
	if m.mayKeepBoth || countsItself {
		return false
	}
	return m.hasCounted(countedRows{t, slot, opposite(keeper), ownChange}, r) || m.hasCounted(countedRows{t, slot, keeper, lostChange}, r)
}

// hasCounted tells whether the counter of a row may have counted one of the selected changes.
func (m *merger) hasCounted(selected countedRows, r row) bool {
	triggers := selected.into.counters[selected.slot]
	if len(triggers) > 0 && m.counted[selected] == nil {
		m.counted[selected] = slicesx.Map(triggers, func(x trigger) func(row) bool { return selected.parents(m.tableNamed(x.Table), x) })
	}
	return slices.ContainsFunc(m.counted[selected], func(isParent func(row) bool) bool { return isParent(r) })
}

// parents returns a function that tells whether a trigger of a table has fired for one of the selected changes, in a child of a row. Without
// a foreign key, each change may count in any row.
func (c countedRows) parents(of *table, x trigger) func(row) bool {
	if of == nil {
		return func(row) bool { return false }
	}
	rows, keys := c.rows(of, x), keysUsed(x, of, c.into)
	if len(keys) == 0 {
		return func(row) bool { return len(rows) > 0 }
	}

	ids := map[string]bool{}
	for _, key := range keys {
		for _, r := range rows {
			ids[linkID(r, key.from)] = true
		}
	}
	delete(ids, "")
	return func(r row) bool {
		return slices.ContainsFunc(keys, func(key foreignKey) bool { return ids[linkID(r, key.to)] })
	}
}

// keysUsed returns the foreign keys by which a trigger may find its counter.
func keysUsed(x trigger, of, into *table) []foreignKey {
	return filter(of.foreignKeysTo(into), func(key foreignKey) bool {
		return slices.ContainsFunc(key.from, func(slot int) bool { return x.Mentions(of.slots[slot].Name) })
	})
}

// rows returns the rows before and after the selected changes that fire a trigger, with the numbers of the result. A missing one is nil.
func (c countedRows) rows(of *table, x trigger) (rows []row) {
	for _, e := range of.entries {
		if fate, event := of.changeBy(e, c.side); fate == c.fate && event == x.Event {
			rows = append(rows, of.placed(e, base), of.placed(e, c.side))
		}
	}
	return rows
}

// includeCounters adds the parents of the changed rows that are counted in a table to the rows that are merged. Their counters can be
// unchanged on both sides, and wrong for the result.
func (m *merger) includeCounters(t *table) error {
	for _, x := range slices.Concat(t.counters...) {
		of := m.tableNamed(x.Table)
		if of == nil {
			continue
		}
		hasCounted := func(side int) bool { return t.changed[side] && of.changed[side] }
		m.Counts = m.Counts || slices.ContainsFunc(sides, hasCounted)
		if !of.changed[ours] || !of.changed[theirs] {
			continue
		}
		for _, key := range keysUsed(x, of, t) {
			if err := t.includeParents(of, key); err != nil {
				return err
			}
		}
	}
	return nil
}

// includeParents includes the rows of the base to whose primary key the changed rows of a table refer.
func (t *table) includeParents(of *table, key foreignKey) error {
	if isPrimary := len(t.Key) == 1 && slices.Equal(key.to, []int{0}); !isPrimary {
		return nil
	}
	for _, all := range of.storedInOrder() {
		for _, child := range all {
			if child == nil {
				continue
			}
			if err := t.includeIfInBase(child[key.from[0]]); err != nil {
				return err
			}
		}
	}
	return nil
}

func (t *table) includeIfInBase(key any) error {
	switch key.(type) {
	case nil, float64: // no stored key has such a value
		return nil
	}
	end, err := wire.AppendKey(nil, key)
	if err != nil {
		return err
	}
	r, err := t.get(base, string(end))
	if err != nil || r == nil {
		return err
	}
	return t.include(string(end))
}
