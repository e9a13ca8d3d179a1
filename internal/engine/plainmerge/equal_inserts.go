package plainmerge

import (
	"cmp"
	"slices"
)

// Both sides may have inserted equal rows. If each has done that in a migration, they mean one row. Otherwise they may have loaded the same
// seed, or made two sales of one article. The rows cannot tell which, so the merge asks.

// joinEqualInserts makes one entry of two equal rows that the sides have inserted with one key, or that a UNIQUE index would not allow twice.
// Equal rows without a key are two rows, like two sales.
func (m *merger) joinEqualInserts(t *table) error {
	absorbed := map[*entry]bool{}
	for _, pair := range t.equalInserts() {
		here, there := pair[ours], pair[theirs]
		isOne, err := m.isOneRow(t, here, there)
		if err != nil {
			return err
		}
		if !isOne {
			continue
		}
		here.rows[theirs], absorbed[there] = there.rows[theirs], true
		t.numbers[theirs][there.number] = here
		m.FollowsRows = m.FollowsRows || here.number != there.number
		m.Combines = m.Combines || t.in[base].Table == nil
		m.noteLostKey(t, here)
	}
	t.entries = slices.DeleteFunc(t.entries, func(e *entry) bool { return absorbed[e] })
	return nil
}

// equalInserts returns the pairs of entries that may be one row, each by its side.
func (t *table) equalInserts() (pairs [][3]*entry) {
	mayPair := func(e *entry, side int) bool {
		return e.isInsertedBy(side) && (!t.hasNoKey() || t.forbidsTwinOf(e, side))
	}
	identity := func(e *entry, side int) string {
		cells := t.content(t.translated(side, e.rows[side]))
		if !t.forbidsTwinOf(e, side) {
			cells = append(cells, e.number)
		}
		return fingerprint(cells)
	}

	inserted := map[string]*entry{}
	for _, e := range t.entries {
		if mayPair(e, ours) {
			inserted[identity(e, ours)] = e
		}
	}
	for _, e := range t.entries {
		if !mayPair(e, theirs) {
			continue
		}
		if id := identity(e, theirs); inserted[id] != nil {
			pairs = append(pairs, [3]*entry{ours: inserted[id], theirs: e})
			delete(inserted, id)
		}
	}
	return pairs
}

// forbidsTwinOf tells whether a UNIQUE index over columns that both sides have allows no second row like that of a side.
func (t *table) forbidsTwinOf(e *entry, side int) bool { return t.forbidsTwin(side, e.rows[side]) }

func (t *table) forbidsTwin(side int, r row) bool {
	if !t.HasUniqueValue() {
		return false
	}
	cells := slices.Clone(t.translated(side, r)[:t.width()])
	for i := range cells {
		if t.slots[i].isNew {
			cells[i] = nil
		}
	}
	return t.ForbidsTwin(cells[len(t.Key):])
}

// isOneRow tells whether two equal rows can only be one, or somebody has chosen one of them. It then has the children of both. Otherwise
// resolveCollisions asks, or keeps both.
func (m *merger) isOneRow(t *table, here, there *entry) (bool, error) {
	if t.forbidsTwinOf(here, ours) || t.Derived {
		return true, nil
	}
	isOne, err := m.isOneInsertion(t, here.rows[ours], there.rows[theirs])
	if isOne || err != nil {
		return isOne, err
	}

	conflict, err := t.conflictAbout(here, there)
	if err != nil {
		return false, err
	}
	conflict.CanKeepBoth = true
	m.FollowsRows = true

	take := m.choiceFor(conflict).Take
	return take == TakeOurs || take == TakeTheirs, nil
}

// mayBeTwoCounts tells whether a cell of a row that both sides have inserted has a number to which each may have counted, as an upsert does.
// Where the row has only its rowid to identify it, somebody has chosen that it is one row.
func (m *merger) mayBeTwoCounts(t *table, e *entry, slot int) (bool, error) {
	value := e.rows[ours][slot]
	isZero := value == any(int64(0)) || value == any(0.0)
	isChosen := t.numberSlot() == 0 && !t.forbidsTwinOf(e, ours)
	isOwnData := !t.Derived && !t.slots[slot].IsUnique() && len(t.counters[slot]) == 0
	if isZero || isChosen || !isOwnData || m.isOneChange(t, e, slot, value) {
		return false, nil
	}
	isOne, err := m.isOneInsertion(t, e.rows[ours], e.rows[theirs])
	return !isOne, err
}

// isOneInsertion tells whether the sides have got two equal rows from migrations, or from one commit.
func (m *merger) isOneInsertion(t *table, here, there row) (bool, error) {
	first, err := m.insertionOf(t, ours, here)
	if err != nil {
		return false, err
	}
	second, err := m.insertionOf(t, theirs, there)
	if err != nil {
		return false, err
	}
	return first.isMigration() && second.isMigration() || first.mayBe(second), nil
}

// insertionOf returns the commit of a side that has inserted a row. If the history does not show it, all changes of the side count as one commit.
func (m *merger) insertionOf(t *table, side int, r row) (*Commit, error) {
	insertions, err := m.insertionsOf(t, side)
	if err != nil {
		return nil, err
	}
	return cmp.Or(insertions[t.keyID(r)], &Commit{Before: m.Base, After: m.versions[side]}), nil
}

// insertionsOf returns the last commit of a side that has inserted a row under each key of a table, by the keyID.
func (m *merger) insertionsOf(t *table, side int) (map[string]*Commit, error) {
	if t.insertions[side] != nil {
		return t.insertions[side], nil
	}
	commits, err := m.histories[side].Commits()
	if err != nil {
		return nil, err
	}

	insertions := map[string]*Commit{}
	for i := range commits {
		inserted, err := t.rowsInsertedBy(side, &commits[i])
		if err != nil {
			return nil, err
		}
		for _, r := range inserted {
			insertions[t.keyID(r)] = &commits[i]
		}
	}
	t.insertions[side] = insertions
	return insertions, nil
}

func (t *table) keyID(r row) string { return fingerprint(r[:len(t.Key)]) }

func (t *table) rowsInsertedBy(side int, c *Commit) (inserted []row, err error) {
	old, new, err := t.rowsChangedBy(side, c)
	if err != nil {
		return nil, err
	}
	for end, r := range new {
		if old[end] == nil {
			inserted = append(inserted, r)
		}
	}
	return inserted, nil
}
