package plainmerge

import (
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
)

// Both sides edit a note, and each sets its updated_at. The rule MAX decides that cell, so nobody is asked. This file finds the columns of
// the rules in the merged tables, and applies the rules wherever the merge would otherwise have a conflict. A person's choice comes first.

// placeRules gives each slot the kind of its rule, and adds the references that rules declare.
func (m *merger) placeRules() {
	for _, rule := range m.Rules {
		t, slot := m.slotOfColumn(rule.Column)
		if t == nil {
			continue // this branch does not have the column
		}
		t.slots[slot].rule = rule.Kind
		if rule.Kind == plainrules.References {
			m.addRuledReference(t, slot, rule.Parent)
		}
	}
}

// slotOfColumn finds a column by its names in the result, or else in one of the three versions, because a side may have renamed it. The
// table is nil if there is no such column.
func (m *merger) slotOfColumn(c plainrules.Column) (*table, int) {
	if t := m.tableNamed(c.Table); t != nil && t.isStored(t.slotNamed(c.Name)) {
		return t, t.slotNamed(c.Name)
	}
	for _, t := range m.tables {
		for _, f := range t.in {
			if f.Table != nil && sameName(f.Name, c.Table) && t.isStored(f.slotOf(c.Name)) {
				return t, f.slotOf(c.Name)
			}
		}
	}
	return nil, noSlot
}

func (t *table) isStored(slot int) bool { return 0 <= slot && slot < t.width() }

// addRuledReference lets a slot follow the rows of a parent, as a foreign key would.
func (m *merger) addRuledReference(t *table, slot int, to plainrules.Column) {
	parent, key := m.slotOfColumn(to)
	isItself := parent == t && key == slot
	if parent == nil || isItself || t.isReference(slot) {
		return
	}
	if parent.slots[key].Type == affinity.Rowid {
		t.references = append(t.references, reference{slot, parent})
	}
	t.foreignKeys = append(t.foreignKeys, foreignKey{parent: parent, from: []int{slot}, to: []int{key}, isRuled: true})
	parent.hasRuledChildren = true
}

// ruledValue returns what the rule of a slot makes of the versions of a row. ok is false if it leaves the cell to a person.
func (m *merger) ruledValue(t *table, slot int, rows [3]row) (value any, ok bool) {
	rule := t.slots[slot].rule
	if rule.AddsUp() && m.SharesCommits { // both values may include one change
		return nil, false
	}

	cell := plainrules.Cell{Ours: rows[ours][slot], Theirs: rows[theirs][slot], IsNew: rows[base] == nil}
	if !cell.IsNew {
		cell.Base = rows[base][slot]
	}
	value, ok = rule.Decide(cell)
	return t.slots[slot].Type.Convert(value), ok
}

// decideCell returns the value of a cell in conflict: the chosen one, that of its rule, or else ours.
func (m *merger) decideCell(t *table, e *entry, key []byte, slot int, rows [3]row) any {
	conflict := t.cellConflict(key, slot, rows)
	value, isRuled := m.ruledValue(t, slot, rows)
	mayCountTwice := t.slots[slot].rule.AddsUp() && m.parentsOfCommonChanges(t)[e]
	if !isRuled || mayCountTwice || m.choiceFor(conflict).Take != 0 {
		return m.chooseCell(e, conflict)
	}
	m.Combines = true
	m.Ruled = append(m.Ruled, conflict)
	return value
}

// differsOnlyByRules tells whether rules decide each cell in which two new rows differ.
func (m *merger) differsOnlyByRules(t *table, o, th row) bool {
	for i := range t.width() {
		if i == t.numberSlot() || t.slots[i].isNew || sameCell(o[i], th[i]) {
			continue
		}
		if _, isRuled := m.ruledValue(t, i, [3]row{ours: o, theirs: th}); !isRuled {
			return false
		}
	}
	return true
}

// mayRenumber tells whether a rule lets a row take another number without a question.
func (m *merger) mayRenumber(t *table, e *entry) bool {
	return t.slots[t.numberSlot()].rule == plainrules.Renumber && !m.hasSuspects(t, e)
}

// renumberedByRule returns the new one of two rows with one number, if both stay without a question, and otherwise nil. Two equal rows may
// be one seed, and a row that a side has deleted must have had its question.
func (m *merger) renumberedByRule(t *table, here, there *entry) *entry {
	needsChoice := here.isDeletedBy(theirs) && !here.isDisputed || there.isDeletedBy(ours) && !there.isDisputed
	if !m.mayRenumber(t, there) || needsChoice {
		return nil
	}
	switch {
	case sameCells(t.content(t.placed(here, ours)), t.content(t.placed(there, theirs))):
		return nil
	case m.TheirKeysAreShared && (here.isInsertedBy(ours) || here.isDeletedBy(theirs)):
		return here
	case there.isInsertedBy(theirs), there.isDeletedBy(ours):
		return there
	case here.isInsertedBy(ours): // an earlier merge has given their row this number
		return here
	}
	return nil
}

// joinsByRules tells whether two new rows with one UNIQUE value become one row without a question: their keys are generated numbers, and
// rules decide all other cells in which they differ.
func (m *merger) joinsByRules(t *table, here, there *entry) bool {
	isGenerated := t.HasAutoincrement() || t.slots[0].rule == plainrules.Renumber
	if t.numberSlot() != 0 || !isGenerated || m.hasSuspects(t, there) {
		return false
	}
	o, th := t.placed(here, ours), t.placed(there, theirs)
	return !sameCells(t.content(o), t.content(th)) && m.differsOnlyByRules(t, o, th)
}
