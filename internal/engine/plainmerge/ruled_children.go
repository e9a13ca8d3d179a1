package plainmerge

import (
	"fmt"
	"slices"
)

// Rules concern the children of a row too. A reference that only a rule declares has no constraint that would notice an orphan, and a
// counter with a rule has no trigger that would say what it counts. This file finds the parents that need a question for these reasons.

// parentsOfNewChildren returns the rows of a table that a side has deleted, and to which the other side has begun to refer by a rule.
// With Input.AsksAboutOrphans, a foreign key counts too.
func (m *merger) parentsOfNewChildren(t *table) map[*entry]bool {
	isParent := map[*entry]bool{}
	isAsked := func(key foreignKey) bool { return key.isRuled || m.AsksAboutOrphans }
	for _, child := range m.tables {
		for _, key := range filter(child.foreignKeysTo(t), isAsked) {
			for _, side := range sides {
				for _, parent := range child.newParentsOn(side, key) {
					if parent.isDeletedBy(opposite(side)) {
						isParent[parent] = true
					}
				}
			}
		}
	}
	return isParent
}

// newParentsOn returns the parent of each row that has got it on a side. The rows have no entries yet, so a child that a merge has
// renumbered, or whose parent it has, is known by its own values.
func (t *table) newParentsOn(side int, key foreignKey) (parents []*entry) {
	type child struct {
		parent *entry
		values string
	}
	inBase, onSide := key.parentsOn(base), key.parentsOn(side)
	changed := filter(t.storedInOrder(), func(all [3]row) bool { return t.isChangedBy(side, all) })

	former := map[child]int{}
	for _, all := range changed {
		if parent := inBase[linkID(all[base], key.from)]; parent != nil {
			former[child{parent, t.ownValues(all[base])}]++
		}
	}
	for _, all := range changed {
		id := linkID(all[side], key.from)
		parent := onSide[id]
		if parent == nil || id == linkID(all[base], key.from) {
			continue
		}
		if same := (child{parent, t.ownValues(all[side])}); former[same] > 0 {
			former[same]--
			continue
		}
		parents = append(parents, parent)
	}
	return parents
}

// checkRuledKeys is checkReferences for the keys that are no numbers, and that only a rule declares.
func (m *merger) checkRuledKeys(t *table) {
	if len(m.Conflicts) > 0 {
		return
	}
	for _, key := range filter(t.foreignKeys, func(key foreignKey) bool { return key.isRuled && !t.isReference(key.from[0]) }) {
		for _, side := range sides {
			parents := key.parentsOn(side)
			for _, e := range t.entries {
				id := linkID(e.merged, key.from)
				isNewLink := id == linkID(e.rows[side], key.from) && id != linkID(e.rows[base], key.from)
				if parent := parents[id]; parent != nil && !parent.stays && isNewLink {
					m.Orphans = withProblem(m.Orphans, fmt.Sprintf("a row of %s would refer to a row of %s that is deleted", t.Name, key.parent.Name))
				}
			}
		}
	}
}

// parentsOfCommonChanges returns the rows of a table that have a child to which both sides have made the same change. Each side may have
// counted that in the parent, so the sum of their differences would count it twice.
func (m *merger) parentsOfCommonChanges(t *table) map[*entry]bool {
	if t.hasCommonChange != nil {
		return t.hasCommonChange
	}
	t.hasCommonChange = map[*entry]bool{}
	for _, child := range m.tables {
		for _, key := range child.foreignKeysTo(t) {
			common := filter(child.entries, child.isChangedAlike)
			for _, version := range []int{base, ours} {
				parents := key.parentsOn(version)
				for _, e := range common {
					t.hasCommonChange[parents[linkID(e.rows[version], key.from)]] = true
				}
			}
		}
	}
	return t.hasCommonChange
}

// isChangedAlike tells whether both sides have inserted a row, have deleted it, or have given one of its cells the same new value.
func (t *table) isChangedAlike(e *entry) bool {
	was, here, there := t.placed(e, base), t.placed(e, ours), t.placed(e, theirs)
	if was == nil || here == nil || there == nil {
		isInsertedByBoth := was == nil && here != nil && there != nil
		return isInsertedByBoth || e.isDeletedBy(ours) && e.isDeletedBy(theirs)
	}
	return slices.ContainsFunc(t.in[base].slots, func(i int) bool {
		return t.isStored(i) && !sameCell(was[i], here[i]) && sameCell(here[i], there[i])
	})
}
