package plainmerge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// Two devices each create the tag "home", with notes. A UNIQUE index allows only one of the two rows, and to give one up would lose its notes.
// So a choice can join them. The joined row has our key and the children of both, and each cell in which they differ is a conflict.
//
// No commit records that. Their side still has the row under its own key, so a later merge finds the join again by the UNIQUE value.

// joinRivals makes one entry of each two new rows with one UNIQUE value for which somebody has chosen TakeBoth, or that rules join.
// It lists the other such pairs in Result.Joinable.
func (m *merger) joinRivals(t *table) error {
	for { // in a tree of rows, the children of a joined row may be rivals too
		pairs, err := t.rivals()
		if err != nil {
			return err
		}

		var open []Conflict
		absorbed := map[*entry]bool{}
		for _, pair := range pairs {
			conflict, err := t.conflictAbout(pair[ours], pair[theirs])
			if err != nil {
				return err
			}
			conflict.CanKeepBoth, conflict.Joins = true, true
			take := m.choiceFor(conflict).Take
			isJoined := take == TakeBoth || take == 0 && m.joinsByRules(t, pair[ours], pair[theirs])
			if !isJoined {
				open = append(open, conflict)
				continue
			}
			m.join(t, pair[ours], pair[theirs])
			absorbed[pair[theirs]] = true
		}

		if len(absorbed) == 0 {
			m.Joinable = append(m.Joinable, open...)
			return nil
		}
		t.entries = slices.DeleteFunc(t.entries, func(e *entry) bool { return absorbed[e] })
		m.redirectChildren(t)
	}
}

// isJoinable tells whether TakeBoth would join their row under a state key with one of ours.
func (m *merger) isJoinable(key []byte) bool {
	return slices.ContainsFunc(m.Joinable, func(c Conflict) bool { return bytes.Equal(c.Key, key) })
}

// rivals returns the pairs of new rows that have one UNIQUE value, each by its side. No row is in two pairs.
func (t *table) rivals() (pairs [][3]*entry, err error) {
	if t.Derived || !t.HasUniqueValue() || !t.changed[ours] || !t.changed[theirs] {
		return nil, nil
	}
	owners := map[string]*entry{}
	for _, here := range t.entries {
		values, err := t.contestedValues(here, ours)
		if err != nil {
			return nil, err
		}
		for _, value := range values {
			owners[value] = here
		}
	}

	isPaired := map[*entry]bool{}
	for _, there := range t.entries {
		values, err := t.contestedValues(there, theirs)
		if err != nil {
			return nil, err
		}
		i := slices.IndexFunc(values, func(value string) bool { return owners[value] != nil && !isPaired[owners[value]] })
		if i >= 0 {
			here := owners[values[i]]
			pairs, isPaired[here] = append(pairs, [3]*entry{ours: here, theirs: there}), true
		}
	}
	return pairs, nil
}

// contestedValues returns the UNIQUE values of a new row of a side that a row of the other side can have too. That excludes the number of a
// parent which the other side lacks, because the same number means another row there.
func (t *table) contestedValues(e *entry, side int) ([]string, error) {
	if !e.stays || !e.isInsertedBy(side) {
		return nil, nil
	}
	cells := slices.Clone(t.translated(side, e.rows[side]))
	for _, ref := range t.references {
		if parent := ref.target(side, e.rows[side]); parent != nil && parent.isInsertedBy(side) {
			cells[ref.slot] = nil
		}
	}
	return t.UniqueValues(cells)
}

// join gives our entry the row of theirs.
func (m *merger) join(t *table, here, there *entry) {
	here.rows[theirs] = there.rows[theirs]
	m.noteJoined(t, here, ours)
	if t.numberSlot() >= 0 {
		t.numbers[theirs][there.number] = here
	}
	m.noteLostKey(t, here)
	m.Learned.joined[t.nameOf(there.rows[theirs])] = t.keyID(here.rows[ours])
}

// noteJoined marks an entry whose rows a choice has joined under the key of a side.
func (m *merger) noteJoined(t *table, e *entry, keyFrom int) {
	e.isJoined, m.FollowsRows = true, true
	if t.numberSlot() != 0 { // children follow a number by themselves
		e.keyFrom, e.isMoveRecorded, m.hasChangedKeys = keyFrom, true, true
	}
}

// findEarlierJoins gives each row of the base that a side has joined with one of its own that row. Otherwise it would look deleted there.
func (m *merger) findEarlierJoins(t *table) error {
	if t.Derived || !t.HasUniqueValue() || t.in[base].Table == nil {
		return nil
	}
	for _, side := range sides {
		isUsed := func(other *table) bool { return other.changed[opposite(side)] && other.dependsOn(t, map[*table]bool{}) }
		if !m.mayMoveOurs(t, side) && !slices.ContainsFunc(m.tables, isUsed) {
			continue
		}
		search := joinSearch{merger: m, table: t, side: side}
		if err := search.run(); err != nil {
			return err
		}
	}
	return nil
}

// A joinSearch looks for the joins that one side has made in one table.
type joinSearch struct {
	*merger
	table *table
	side  int

	owners map[string][]*entry // the new rows of the side, by each UNIQUE value that they have had; nil until it is needed
}

func (s *joinSearch) run() error {
	t := s.table
	added := filter(t.entries, func(e *entry) bool { return e.isInsertedBy(s.side) })
	if len(added) == 0 {
		return nil
	}

	absorbed := map[*entry]bool{}
	for _, e := range t.entries {
		if !e.isDeletedBy(s.side) || e.baseFrom != base {
			continue
		}
		own, err := s.successorOf(e.rows[base], added)
		if err != nil {
			return err
		}
		if own != nil && !absorbed[own] {
			e.rows[s.side], absorbed[own] = own.rows[s.side], true
			s.noteJoined(t, e, s.side)
		}
	}
	t.entries = slices.DeleteFunc(t.entries, func(e *entry) bool { return absorbed[e] })
	return nil
}

// successorOf returns the new row of the side with which a row of the base was joined, or nil. A merge must have brought the row's insertion
// while the side had its own row already, and the row itself must never have arrived.
func (s *joinSearch) successorOf(old row, added []*entry) (*entry, error) {
	t, history := s.table, s.histories[s.side]
	if key, isKnown := s.Earlier.joined[t.nameOf(old)]; isKnown && s.side == ours {
		return slicesx.Find(added, func(e *entry) bool { return t.keyID(e.rows[ours]) == key }), nil
	}
	oldKey, err := t.keyIn(base, old)
	if err != nil {
		return nil, err
	}
	if isRestated, err := history.HasRestatedInsertion(oldKey); err != nil || !isRestated {
		return nil, err
	}

	values, err := t.pastUniqueValues(base, old, history.ValuesInBase)
	if err != nil {
		return nil, err
	}
	own, err := s.onlyOwnerOf(values, added)
	if own == nil {
		return nil, err
	}
	if hasArrived, err := s.hasArrived(old, own, values); err != nil || hasArrived {
		return nil, err
	}

	ownKey, err := t.keyIn(s.side, own.rows[s.side])
	if err != nil {
		return nil, err
	}
	if isOlder, err := history.HadRowBefore(ownKey, oldKey); err != nil || !isOlder {
		return nil, err
	}
	return own, nil
}

// onlyOwnerOf returns the new row of the side that has had one of some UNIQUE values. It returns nil if there are several.
func (s *joinSearch) onlyOwnerOf(values []string, added []*entry) (owner *entry, err error) {
	if s.owners == nil {
		s.owners = map[string][]*entry{}
		for _, e := range added {
			own, err := s.table.pastUniqueValues(s.side, e.rows[s.side], s.withAllValues(s.side))
			if err != nil {
				return nil, err
			}
			for _, value := range own {
				s.owners[value] = append(s.owners[value], e)
			}
		}
	}

	for _, value := range values {
		for _, e := range s.owners[value] {
			if owner != nil && owner != e {
				return nil, nil
			}
			owner = e
		}
	}
	return owner, nil
}

// hasArrived tells whether the side has had a row of the base beside its own one, as after it has renamed that.
func (s *joinSearch) hasArrived(old row, own *entry, values []string) (bool, error) {
	t := s.table
	if t.keyID(old) == t.keyID(own.rows[s.side]) {
		return false, nil
	}
	underOldKey, err := t.pastRows(s.side, old, s.withAllValues(s.side))
	if err != nil {
		return false, err
	}
	had, err := t.uniqueValuesOf(s.side, underOldKey)
	return slices.ContainsFunc(had, func(value string) bool { return slices.Contains(values, value) }), err
}

// pastUniqueValues returns the UNIQUE values that a row of a version has, and those that a history has for it.
func (t *table) pastUniqueValues(version int, r row, values func(key []byte) ([][]byte, error)) ([]string, error) {
	past, err := t.pastRows(version, r, values)
	if err != nil {
		return nil, err
	}
	return t.uniqueValuesOf(version, append(past, r))
}

// uniqueValuesOf returns the UNIQUE values of some rows of a version, while the entries of their table have no numbers yet. So all
// references into that table count as equal.
func (t *table) uniqueValuesOf(version int, rows []row) (all []string, err error) {
	for _, r := range rows {
		cells := slices.Clone(t.translated(version, r))
		for _, key := range t.foreignKeysTo(t) {
			for _, slot := range key.from {
				cells[slot] = int64(0)
			}
		}
		values, err := t.UniqueValues(cells)
		if err != nil {
			return nil, err
		}
		all = append(all, values...)
	}
	return all, nil
}
