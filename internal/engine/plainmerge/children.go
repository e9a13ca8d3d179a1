package plainmerge

import "slices"

// A reference keeps its parent. All versions of a child get the key that the parent has in the result, so the write of ON UPDATE CASCADE
// is no edit. A new child is a conflict if the other side has changed the key of its parent, or if a choice may delete that.

// doubts has the reasons to ask about a row that only one side has written, and the answers.
type doubts struct {
	doubtedLinks []int       // the slots that refer to a parent which the other side has moved or deleted
	needsChoice  bool        // if the row is new, it does not stay unasked
	chosenCells  map[int]any // of a new row, by slot
	deadLinks    [3][]int    // for each side, the slots that refer to a parent which a choice has deleted; see Input.AsksAboutOrphans
}

// parentsOfChanges returns the rows of a table to which the changed rows of a side refer, or have referred.
func (m *merger) parentsOfChanges(t *table, side int) map[*entry]bool {
	isParent := map[*entry]bool{}
	for _, child := range m.tables {
		for _, key := range child.foreignKeysTo(t) {
			if !key.usesPrimaryKey() {
				continue
			}
			parents := key.parentsOn(side)
			hasOtherOwner := slices.ContainsFunc(child.foreignKeys, func(other foreignKey) bool { return other.cascades && other.parent != t })
			for _, all := range child.stored {
				mayBeKept := hasOtherOwner && all[opposite(side)] == nil // see keepChildren
				if mayBeKept || child.isChangedBy(side, all) {
					isParent[parents[linkID(all[base], key.from)]] = true
					isParent[parents[linkID(all[side], key.from)]] = true
				}
			}
		}
	}
	return isParent
}

func (key foreignKey) usesPrimaryKey() bool { return slices.Max(key.to) < len(key.parent.Key) }

// redirectChildren tells the foreign keys to a table which of its rows get other keys. Numbers follow their rows as references. If a key
// has gone to another row, a child that has followed may look unchanged, so all children keep their values.
func (m *merger) redirectChildren(t *table) {
	if !m.hasChangedKeys || t.KeyIsRowid() || t.reusesKeys {
		return
	}
	for _, child := range m.tables {
		for i, key := range child.foreignKeys {
			if key.parent == t && key.usesPrimaryKey() {
				child.foreignKeys[i].moved = key.movedParents()
			}
		}
	}
}

func (key foreignKey) movedParents() (moved [3]map[string]row) {
	for _, v := range versions {
		moved[v] = map[string]row{}
		for id, parent := range key.parentsOn(v) {
			if placed := key.parent.placed(parent, v); linkID(placed, key.to) != id {
				moved[v][id] = placed
			}
		}
	}
	return moved
}

// redirect writes the new key of a child's parent to result, if there is one.
func (key foreignKey) redirect(version int, child, result row) {
	if len(key.moved[version]) == 0 {
		return
	}
	parent := key.moved[version][linkID(child, key.from)]
	if parent == nil {
		return
	}
	for i, slot := range key.from {
		result[slot] = parent[key.to[i]]
	}
}

// questionChildren asks about the new rows of a table whose parents are in doubt, and about those that may be old ones.
func (m *merger) questionChildren(t *table) error {
	for _, side := range sides {
		for _, key := range t.foreignKeys {
			m.noteDoubtedLinks(t, key, side)
		}
		for _, e := range t.entries {
			isNew := e.stays && !e.isChosen && e.isInsertedBy(side)
			if !isNew || !e.needsChoice && len(e.doubtedLinks) == 0 {
				continue
			}
			if err := m.questionNewRow(t, e, side); err != nil {
				return err
			}
		}
	}
	return nil
}

// noteDoubtedLinks finds the references that a side has begun to make to a row which the other side no longer has under that key.
func (m *merger) noteDoubtedLinks(t *table, key foreignKey, side int) {
	other := opposite(side)
	hasMoved := func(parent *entry) bool {
		isDecided := parent.hasTwoKeys || parent.isJoined
		return parent.keyFrom == other && !isDecided && key.usesPrimaryKey() && !key.parent.reusesKeys
	}
	mayBeGone := func(parent *entry) bool { return parent.isDisputed && parent.rows[other] == nil }
	if !slices.ContainsFunc(key.parent.entries, hasMoved) && !slices.ContainsFunc(key.parent.entries, mayBeGone) {
		return
	}

	parents := key.parentsOn(side)
	for _, e := range t.entries {
		id := linkID(e.rows[side], key.from)
		parent := parents[id]
		if parent == nil || id == linkID(e.rows[base], key.from) {
			continue
		}
		isDead := m.AsksAboutOrphans && mayBeGone(parent) && !parent.stays && !parent.mayBeDeleted
		if isDead {
			e.deadLinks[side] = append(e.deadLinks[side], key.from...)
		}
		if isDead || hasMoved(parent) || mayBeGone(parent) && e.isInsertedBy(side) {
			isKept := !hasMoved(parent) && parent.stays && !parent.mayBeDeleted
			e.needsChoice = e.needsChoice || !isKept
			e.doubtedLinks = append(e.doubtedLinks, key.from...)
		}
	}
}

// questionNewRow asks whether a row that a side has inserted stays. To give it another parent is an answer too.
func (m *merger) questionNewRow(t *table, e *entry, side int) error {
	conflict, err := t.conflictAbout(e, e)
	if err != nil {
		return err
	}
	conflict.TwoRows = false
	e.isChosen = true

	hasOtherParent := false
	e.chosenCells = map[int]any{}
	for i := len(t.Key); i < t.width(); i++ {
		if choice := m.choiceFor(t.cellConflict(conflict.Key, i, e.rows)); choice.Take == TakeValue {
			e.chosenCells[i] = choice.Value
			hasOtherParent = hasOtherParent || slices.Contains(e.doubtedLinks, i)
		}
	}
	if len(e.chosenCells) > 0 && m.isCounted(t) && !sameCells(t.placed(e, side), e.withChosenCells(t.placed(e, side))) {
		m.addProblem("a trigger has counted the new row of %s, so change its values after the merge", t.Name)
	}
	isAsked := e.needsChoice || m.choiceFor(conflict).Take != 0
	if !isAsked || hasOtherParent {
		return nil
	}

	m.dispute(e, conflict)
	keepsOrphan := e.stays && !e.mayBeDeleted && len(e.deadLinks[side]) > 0
	if keepsOrphan { // that choice contradicts the one about the parent, so it settles nothing
		e.stays, e.mayBeDeleted = side == ours, true
		m.Conflicts = append(m.Conflicts, conflict)
	}
	return nil
}

// takesDeadLink tells whether the choice for a slot refers to a parent that another choice has deleted. It settles nothing then.
func (d doubts) takesDeadLink(choice Choice, slot int) bool {
	return choice.Take == TakeOurs && slices.Contains(d.deadLinks[ours], slot) ||
		choice.Take == TakeTheirs && slices.Contains(d.deadLinks[theirs], slot)
}

// withChosenCells sets the chosen cells in a row, and returns it.
func (d doubts) withChosenCells(r row) row {
	for i, cell := range d.chosenCells {
		r[i] = cell
	}
	return r
}
