package plainmerge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// UsedNumbers has the numbers of the rows that some work has written in a table. If that work has found a number free, it has the stored
// value of the inserted row, and otherwise nil.
type UsedNumbers map[int64][]byte

func (m *merger) laterNumbersOf(t *table) UsedNumbers {
	if own := t.in[ours]; own.Table != nil {
		return m.LaterNumbers[aergosql.Fold(own.Name)]
	}
	return nil
}

// decideFates decides which rows of a table stay, and gives them their numbers.
func (m *merger) decideFates(t *table) error {
	hasNewChild := m.parentsOfNewChildren(t)
	m.FollowsRows = m.FollowsRows || len(hasNewChild) > 0
	for _, e := range t.entries {
		if err := m.noteBackfills(t, e); err != nil {
			return err
		}
		e.stays = !t.isDeleted(e) || m.isKeptParent(t, e) || hasNewChild[e]
		if i := t.numberSlot(); i >= 0 {
			e.number = t.preferredNumber(e, i)
		}
		if t.HasRowidValue() && !e.stays && (e.rows[ours] != nil) != (e.rows[theirs] != nil) { // a new rowid alone is no edit
			was, _ := numberIn(e.rows[base], t.numberSlot())
			m.Combines = m.Combines || e.number != was
		}
	}
	m.recallDeletions(t)
	m.joinEqualLines(t)
	if t.numberSlot() == 0 {
		if err := m.joinEqualInserts(t); err != nil {
			return err
		}
		if err := m.mergeAppliedMigrations(t); err != nil {
			return err
		}
	}
	if err := m.joinRivals(t); err != nil {
		return err
	}

	// Without a key, a conflict is known by the number of its row, so the numbers come first.
	steps := []func(*table) error{m.decideDeletions, m.keepChildren, m.resolveCollisions}
	if t.hasNoKey() {
		steps = []func(*table) error{m.keepChildren, m.resolveCollisions, m.decideDeletions}
	}
	for _, step := range steps {
		if err := step(t); err != nil {
			return err
		}
	}
	return m.questionChildren(t)
}

func (m *merger) decideDeletions(t *table) error {
	for _, e := range t.entries {
		if e.followsParent || m.isKeptParent(t, e) || t.followsOwner(e) {
			continue
		}
		if err := m.decideDeletion(t, e); err != nil {
			return err
		}
	}
	return nil
}

// isEditedBy tells whether a side has a row of the base with other values.
func (t *table) isEditedBy(e *entry, side int) bool {
	if e.rows[base] == nil || e.rows[side] == nil {
		return false
	}
	was, is, number := t.translated(e.baseFrom, e.rows[base]), t.translated(side, e.rows[side]), t.numberSlot()
	for i := range t.width() {
		if i != number && !sameCell(was[i], is[i]) && !t.isBackfill(e, side, i) {
			return true
		}
	}

	isDroppedEdit := func(i int) bool {
		s := t.slots[i]
		return s.isDropped && !s.Hidden && !sameCell(was[i], is[i])
	}
	return e.rows[opposite(side)] == nil && slices.ContainsFunc(t.in[side].slots, isDroppedEdit)
}

// isDeleted tells whether a side has deleted a row that the other one has not edited.
func (t *table) isDeleted(e *entry) bool {
	isDeletedBy := func(side int) bool { return e.rows[side] == nil && !t.isEditedBy(e, opposite(side)) }
	return e.rows[base] != nil && !e.isUnmatched && slices.ContainsFunc(sides, isDeletedBy)
}

// preferredNumber returns the number that a row keeps unless another one has it. That is ours, except where a merge has renumbered a row
// on their side: both sides then get the same keys again. A line of a file also follows their move.
func (t *table) preferredNumber(e *entry, slot int) int64 {
	was, _ := numberIn(e.rows[base], slot)
	here, isHere := numberIn(e.rows[ours], slot)
	there, isThere := numberIn(e.rows[theirs], slot)
	switch {
	case isThere && (!isHere || here == was && (!t.slots[slot].Hidden || t.IsFile)):
		return there
	case isHere:
		return here
	}
	return was
}

// decideDeletion asks about a row that one side has deleted and the other one has edited. If the first has given its key to another row,
// and no rule lets both stay, resolveCollisions asks instead.
func (m *merger) decideDeletion(t *table, e *entry) error {
	deleter := slices.IndexFunc(sides, func(side int) bool { return e.rows[side] == nil })
	if !e.stays || e.rows[base] == nil || deleter < 0 {
		return nil
	}
	side := sides[deleter]
	rival := t.numbers[side][e.number]
	hasRival := t.numberSlot() == 0 && !t.hasNoKey() && rival != nil && rival.stays && rival.number == e.number
	if hasRival && !m.mayRenumber(t, e) {
		return nil
	}

	conflict, err := t.conflictAbout(e, e)
	if err != nil {
		return err
	}
	m.dispute(e, conflict)
	return nil
}

// dispute lets a conflict decide whether a row stays that one side lacks.
func (m *merger) dispute(e *entry, conflict Conflict) {
	open := len(m.Conflicts)
	e.isChosen, e.isDisputed = true, true
	m.hasDisputes = true
	e.stays = e.rows[m.sideFor(conflict)] != nil
	e.mayBeDeleted = len(m.Conflicts) > open
}

// sideFor returns the side that a choice takes. Without a choice, it notes the conflict and returns ours.
func (m *merger) sideFor(c Conflict) int {
	switch m.choiceFor(c).Take {
	case TakeOurs:
		return ours
	case TakeTheirs:
		return theirs
	}
	m.Conflicts = append(m.Conflicts, c)
	return ours
}

// conflictAbout returns the conflict between our row of one entry and their row of the same or another one.
func (t *table) conflictAbout(here, there *entry) (c Conflict, err error) {
	rows := [3]row{t.placed(here, base), t.placed(here, ours), t.placed(there, theirs)}
	if rows[base] == nil {
		rows[base] = t.placed(there, base)
	}
	c = Conflict{Table: t.Name, Column: WholeRow, TwoRows: here != there || rows[base] == nil}
	c.Base, c.Ours, c.Theirs = t.values(rows[base]), t.values(rows[ours]), t.values(rows[theirs])
	c.columns, c.links = t.slots[len(t.Key):t.width()], t.linkedValues()

	named := rows[theirs]
	if named == nil {
		named = rows[ours]
	}
	c.Key, err = t.stateKey(named)
	return c, err
}

// resolveCollisions settles the rows of theirs that want the number of one of ours, or a number that later work has found free.
func (m *merger) resolveCollisions(t *table) error {
	if t.numberSlot() < 0 {
		return nil
	}
	owners := map[int64]*entry{}
	for _, e := range t.entries {
		if e.stays && e.rows[ours] != nil && (owners[e.number] == nil || e.rows[theirs] == nil) {
			owners[e.number] = e
		}
	}

	isHidden := t.slots[t.numberSlot()].Hidden
	isFree := isHidden && !t.referred
	hasRenumbered := false
	later := m.laterNumbersOf(t)
	for _, e := range t.entries {
		owner := owners[e.number]
		collides := owner != nil && owner != e
		isFreeRow := isFree && m.pointingAt(t, e, theirs) == nil
		keepsOrder := isFreeRow && hasRenumbered && e.isInsertedBy(theirs) // later lines of a log stay later
		givesWay := !collides && later[e.number] != nil && e.isInsertedBy(theirs) && !t.isEnteredAgain(e, later[e.number])
		if !e.stays || !collides && !keepsOrder && !givesWay {
			continue
		}

		comesBack := isHidden && e.rows[base] != nil && e.rows[ours] == nil // the question about its deletion is the only one
		moved := e
		switch {
		case givesWay:
			m.FollowsRows = true
		case isFreeRow, comesBack:
		case isHidden && owner.mayBeDeleted: // that choice comes first, because it may leave only one row
			m.FollowsRows = true
		default:
			var err error
			if moved, err = m.chooseBetween(t, owner, e); err != nil {
				return err
			}
		}
		if moved == nil {
			continue
		}
		if err := m.renumber(t, moved); err != nil {
			return err
		}
		hasRenumbered = true
	}
	return nil
}

// isEnteredAgain tells whether later work has inserted the same values under the visible key of a row of theirs. That may be the same row,
// so this one keeps its key, and the later work collides with it.
func (t *table) isEnteredAgain(e *entry, value []byte) bool {
	if t.numberSlot() != 0 || t.hasNoKey() || e.rows[theirs] == nil {
		return false
	}
	again, err := t.decode(t.in[ours], wire.AppendKeyInt(nil, e.number), value)
	hasSameLayout := err == nil
	return hasSameLayout && t.contentID(ours, again) == t.contentID(theirs, e.rows[theirs])
}

// chooseBetween asks about two rows with one number. It returns the one that stays under another number, or nil. A choice for one side gives
// up the other row, unless that side has it too.
func (m *merger) chooseBetween(t *table, here, there *entry) (moved *entry, err error) {
	conflict, err := t.conflictAbout(here, there)
	if err != nil {
		return nil, err
	}
	m.FollowsRows = m.FollowsRows || t.HasRowidValue()
	conflict.CanKeepBoth, conflict.Joins = true, m.isJoinable(conflict.Key)
	if moved := m.renumberedByRule(t, here, there); moved != nil && !conflict.Joins { // a choice under their key answers another question
		return moved, nil
	}

	here.isChosen, there.isChosen = true, true
	if m.choiceFor(conflict).Take == TakeBoth {
		return there, nil
	}

	chosen, other := m.sideFor(conflict), here
	if chosen == ours {
		other = there
	}
	if other.rows[chosen] != nil {
		return other, nil
	}
	other.stays = false
	return nil, nil
}

// renumber gives a row a number above all that the versions have.
func (m *merger) renumber(t *table, e *entry) error {
	if slot := t.numberSlot(); t.highest == 0 {
		forms := t.in[:]
		if m.Later.Schema != nil {
			forms = append(slices.Clip(forms), t.formIn(theirs, m.Later))
		}
		for _, f := range forms {
			err := t.eachRowIn(f, func(_ string, r row) {
				n, _ := numberIn(r, slot)
				t.highest = max(t.highest, n)
			})
			if err != nil {
				return err
			}
		}
		for n := range m.laterNumbersOf(t) {
			t.highest = max(t.highest, n)
		}
		if !t.IsFile { // a line only moves to the end
			m.Renumbered = append(m.Renumbered, t.Name)
		}
	}

	t.highest++
	if t.highest < 0 {
		m.addObstacle("the table %s has no number left for a row", t.Name)
	}
	e.number = t.highest
	m.Combines = m.Combines || !t.HasRowidValue()
	m.FollowsRows = m.FollowsRows || t.hasRuledChildren
	return nil
}
