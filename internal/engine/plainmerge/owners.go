package plainmerge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
)

// Triggers give each row of a table an entry in an R-tree, or a text in a full-text index. Such an entry follows the row that owns it, so
// nobody is asked about it.

// ownerOf returns the row for which a full-text index keeps the text of an entry, or nil.
func (t *table) ownerOf(e *entry) *entry {
	if t.index == nil || len(t.references) == 0 {
		return nil
	}
	for _, v := range versions {
		if owner := t.references[0].target(e.numbering(v), e.rows[v]); owner != nil {
			return owner
		}
	}
	return nil
}

// followsOwner decides whether a text stays if a side lacks its owner. It reports whether that is so.
func (t *table) followsOwner(e *entry) bool {
	owner := t.ownerOf(e)
	if owner == nil || owner.stays && owner.rows[ours] != nil && owner.rows[theirs] != nil && owner.baseFrom == base {
		return false
	}
	e.stays = owner.stays && (e.rows[ours] != nil || e.rows[theirs] != nil)
	return true
}

// textSide returns the only side whose text fits the merged owner of an entry, or base.
func (m *merger) textSide(t *table, e *entry) int {
	owner := t.ownerOf(e)
	if owner == nil {
		return base
	}
	return m.indexedSide(t.index, t.references[0].parent, owner)
}

// indexedSide returns the only side whose row has the merged values of all columns that triggers put into an index, or base.
func (m *merger) indexedSide(v *plaindb.Virtual, t *table, e *entry) int {
	if e.merged == nil {
		return base
	}
	indexed := m.slotsIndexedBy(v, t)
	fits := func(side int) bool {
		r := t.placed(e, side)
		return r != nil && !slices.ContainsFunc(indexed, func(i int) bool { return !sameCell(r[i], e.merged[i]) })
	}

	switch fitsOurs := fits(ours); {
	case fitsOurs == fits(theirs):
		return base
	case fitsOurs:
		return ours
	}
	return theirs
}

// slotsIndexedBy returns the slots that the triggers of a table read when they write a virtual table.
func (m *merger) slotsIndexedBy(v *plaindb.Virtual, t *table) (slots []int) {
	for _, x := range m.triggers {
		if !sameName(x.Table, t.Name) || !x.Mentions(v.Name) {
			continue
		}
		for _, column := range x.NewColumns {
			if slot := t.slotNamed(column); slot != noSlot {
				slots = append(slots, slot)
			}
		}
	}
	return slots
}
