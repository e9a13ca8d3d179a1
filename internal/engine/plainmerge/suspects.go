package plainmerge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
)

// Both sides add a list with the number 1, and an item whose list_id is 1. No foreign key or rule says what list_id means, so the item cannot
// follow a renumbered list. This file finds such suspected columns, so that no row to which they point is renumbered unasked.

// A suspect is a slot that looks like a reference.
type suspect struct {
	plainrules.Suspect
	table  *table
	slot   int
	parent *table // nil if it is unknown

	written [3]map[int64]bool // cache of hasWritten
}

// findSuspects sets m.suspects. Those whose parent is in Input.Followed become references instead.
func (m *merger) findSuspects() {
	for _, s := range plainrules.Suspects(m.Schema, m.Rules) {
		t, slot := m.slotOfColumn(s.Column)
		if t == nil || t.slots[slot].rule != "" || t.isReference(slot) {
			continue
		}
		if slices.ContainsFunc(m.Followed, func(name string) bool { return sameName(name, s.Parent.Table) }) {
			m.addRuledReference(t, slot, s.Parent)
			continue
		}

		parent, key := m.slotOfColumn(s.Parent)
		if parent == nil || key == parent.numberSlot() {
			m.suspects = append(m.suspects, &suspect{Suspect: s, table: t, slot: slot, parent: parent})
		}
	}
}

// hasWritten tells whether a side has written a number to the column since the base.
func (s *suspect) hasWritten(side int, number int64) bool {
	if s.written[side] == nil {
		s.written[side] = map[int64]bool{}
		for _, all := range s.table.stored {
			n, isNumber := numberIn(all[side], s.slot)
			if isNumber && (all[base] == nil || all[base][s.slot] != any(n)) {
				s.written[side][n] = true
			}
		}
	}
	return s.written[side][number]
}

// hasSuspects tells whether a column may refer to a row of theirs: it is named after its table, or it has no known parent, and they have
// written the row's number to it.
func (m *merger) hasSuspects(t *table, e *entry) bool {
	return slices.ContainsFunc(m.suspects, func(s *suspect) bool {
		return s.parent == t || s.parent == nil && s.hasWritten(theirs, e.number)
	})
}

// pointingAt returns a column that is named after a table, and to which a side has written the number that a row has there. It may be nil.
func (m *merger) pointingAt(t *table, e *entry, side int) *suspect {
	number, isNumber := numberIn(e.rows[side], t.numberSlot())
	for _, s := range m.suspects {
		if isNumber && s.parent == t && s.hasWritten(side, number) {
			return s
		}
	}
	return nil
}

// checkSuspects notes a problem if a suspected column points to a row that gets another number, although nobody was asked about that in
// this merge. An earlier merge has then renumbered the row, or both sides have inserted it.
func (m *merger) checkSuspects(t *table) {
	if t.numberSlot() < 0 || len(m.suspects) == 0 {
		return
	}
	for _, e := range t.entries {
		for _, side := range sides {
			was, _ := numberIn(e.rows[side], t.numberSlot())
			if !e.stays || e.isChosen || was == e.number {
				continue
			}
			if s := m.pointingAt(t, e, side); s != nil {
				m.addProblem("%s seems to refer to the row %d of %s, which becomes row %d; without a foreign key, it follows only if a merge rule says so (aergo rules %s)",
					s.Column, was, t.Name, e.number, m.Ours.Name)
			}
		}
	}
}
