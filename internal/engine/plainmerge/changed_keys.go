package plainmerge

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/infer"
)

// Package infer tells which rows have probably changed their keys. This file makes one entry of such a row, if the other side has used it.
// After a reload, another row can have the same values and rowid, so the merge asks before an edit or a new child follows to the new key.
// An edit follows without a question if the signer of the commit has recorded the change.

// joinChangedKeys gives the rows of the base the rows that the sides have under other keys.
func (m *merger) joinChangedKeys(t *table) error {
	if t.hasNoKey() || t.HasLineID() || t.IsLayout() || t.KeyIsRowid() && t.isReference(0) {
		return nil
	}
	var successors [3]map[*entry]*entry
	for _, side := range sides {
		t.separateReusedKeys(side)
		var err error
		if successors[side], err = m.findSuccessors(t, side); err != nil {
			return err
		}
	}

	absorbed := map[*entry]bool{}
	for _, e := range t.entries {
		next := [3]*entry{ours: successors[ours][e], theirs: successors[theirs][e]}
		keyFrom, err := m.chooseKey(t, e, next)
		if err != nil {
			return err
		}
		if keyFrom == base {
			continue
		}

		other := opposite(keyFrom)
		m.FollowsRows = m.FollowsRows || e.isDeletedBy(other) || t.isEditedBy(e, other)
		e.keyFrom, m.hasChangedKeys = keyFrom, true
		for _, side := range sides {
			if next[side] != nil {
				e.rows[side], absorbed[next[side]] = next[side].rows[side], true
			}
		}
	}
	t.entries = slices.DeleteFunc(t.entries, func(e *entry) bool { return absorbed[e] })
	return nil
}

// chooseKey returns the side whose new key a row gets, or base. If both have given it one, each key is a conflict. Choices that keep both
// keys, or none, treat them as two rows.
func (m *merger) chooseKey(t *table, e *entry, next [3]*entry) (int, error) {
	switch {
	case next[ours] == nil && next[theirs] == nil:
		return base, nil
	case next[theirs] == nil:
		return ours, nil
	case next[ours] == nil:
		return theirs, nil
	}

	asked := sides
	if _, wasChosen := m.Earlier.keys[t.nameOf(e.rows[base])]; wasChosen { // the choice for our key was about another rival
		asked = []int{theirs}
	}
	open := len(m.Conflicts)
	var chosen []int
	for _, side := range asked {
		rival := next[side]
		rival.rows[base], rival.baseFrom = e.rows[base], e.baseFrom
		rival.number, _ = numberIn(rival.rows[side], max(t.numberSlot(), 0))
		conflict, err := t.conflictAbout(rival, rival)
		if err != nil {
			return base, err
		}
		chosen = append(chosen, m.sideFor(conflict))
	}

	m.FollowsRows = true
	e.awaitsKey = len(m.Conflicts) > open
	if !e.awaitsKey && len(slices.Compact(chosen)) > 1 {
		return base, nil
	}
	e.isChosen, e.hasTwoKeys = true, true
	return chosen[0], nil
}

// findSuccessors returns the entries that a side seems to have inserted, by the entries of the same rows under their old keys.
func (m *merger) findSuccessors(t *table, side int) (map[*entry]*entry, error) {
	old := t.byKeyID(filter(t.entries, func(e *entry) bool { return e.isDeletedBy(side) }), base)
	new := t.byKeyID(filter(t.entries, func(e *entry) bool { return e.isInsertedBy(side) && e.rows[side] != nil }), side)
	if len(old) == 0 || len(new) == 0 {
		return nil, nil
	}
	used, err := m.keysUsedBy(t, opposite(side), old)
	if err != nil || len(used) == 0 {
		return nil, err
	}

	changes := infer.KeyChanges(t.evidenceOf(old, base), t.evidenceOf(new, side))
	newKeys, isRecorded, err := m.newKeys(t, side, used, changes)
	if err != nil {
		return nil, err
	}
	if t.KeyIsRowid() { // applications often save a row by inserting it again, so a guess is no reason to dispute a deletion
		used = filter(used, func(key string) bool { return isRecorded[key] || !old[key].isDeletedBy(opposite(side)) })
	}

	successors := map[*entry]*entry{}
	for _, key := range used {
		if next := new[newKeys[key]]; next != nil && newKeys[key] != key {
			successors[old[key]], old[key].isMoveRecorded = next, isRecorded[key]
			delete(old, key)
			delete(new, newKeys[key])
		}
	}
	for _, change := range changes {
		if t.KeyIsRowid() && change.Evidence != infer.Equal { // a similar row under a new number is what an ordinary insertion gives
			continue
		}
		m.doubtNewRows(side, entriesOf(change.From, old), entriesOf(change.To, new))
	}
	return successors, nil
}

// doubtNewRows marks the new rows of a side that may be old rows which the other side has deleted.
func (m *merger) doubtNewRows(side int, old, new []*entry) {
	if !slices.ContainsFunc(old, func(e *entry) bool { return e.isDeletedBy(opposite(side)) }) {
		return
	}
	for _, e := range new {
		e.needsChoice, m.FollowsRows = true, true
	}
}

// keysUsedBy returns the keys of those rows that a side has changed, or whose children it has changed.
func (m *merger) keysUsedBy(t *table, side int, entries map[string]*entry) (keys []string, err error) {
	isParent := m.parentsOfChanges(t, side)
	for _, key := range slices.Sorted(maps.Keys(entries)) {
		e := entries[key]
		if err := m.noteBackfills(t, e); err != nil {
			return nil, err
		}
		if e.isDeletedBy(side) || t.isEditedBy(e, side) || isParent[e] {
			keys = append(keys, key)
		}
	}
	return keys, nil
}

// newKeys returns the keys that some rows of the base have on a side. changes compares that side with the base. Its commits tell more,
// because a row may have been edited before or after the change of its key. isRecorded has the old keys whose new ones are no guess.
func (m *merger) newKeys(
	t *table, side int, keys []string, changes []infer.KeyChange,
) (newKeys map[string]string, isRecorded map[string]bool, err error) {
	followed, isRecorded, err := m.followKeys(t, side, keys)
	if err != nil {
		return nil, nil, err
	}

	newKeys = maps.Clone(followed)
	for _, change := range changes {
		from := change.From[0]
		_, isFollowed := followed[from]
		isCertain := change.Evidence == infer.Equal && !t.KeyIsRowid() && !isRecorded[from]
		if isCertain || change.Evidence != infer.Unknown && !isFollowed {
			newKeys[from] = change.To[0]
		}
	}
	for _, key := range keys {
		if chosen, isKnown := m.Earlier.keys[baseRow{t.Name, key}]; isKnown && side == ours {
			newKeys[key], isRecorded[key] = chosen, false
		}
	}
	return newKeys, isRecorded, nil
}

// separateReusedKeys finds the rows that the other side has edited, if a side has changed their key and has given the old one to another
// row. It splits the entries of both keys into a deletion and an insertion. Only a rowid tells such a change from one of the values.
func (t *table) separateReusedKeys(side int) {
	if !t.HasRowidValue() {
		return
	}
	keepsRowid := func(e *entry, version int) bool {
		return sameCell(e.rows[base][t.numberSlot()], e.rows[version][t.numberSlot()])
	}
	contested := filter(t.entries, func(e *entry) bool {
		isEditedByBoth := e.keyFrom == base && t.isEditedBy(e, ours) && t.isEditedBy(e, theirs)
		return isEditedByBoth && !keepsRowid(e, side) && keepsRowid(e, opposite(side))
	})
	isReloaded := func(e *entry) bool { // then the rowids say nothing
		return e.rows[base] != nil && e.rows[side] != nil && !keepsRowid(e, side) && !t.isEditedBy(e, side)
	}
	if len(contested) == 0 || slices.ContainsFunc(t.entries, isReloaded) {
		return
	}

	isChanged := func(e *entry) bool {
		return e.rows[side] != nil && (e.isInsertedBy(side) || e.keyFrom == base && t.isEditedBy(e, side))
	}
	old, new := t.byKeyID(contested, base), t.byKeyID(filter(t.entries, isChanged), side)
	for _, change := range infer.KeyChanges(t.evidenceOf(old, base), t.evidenceOf(new, side)) {
		if change.Evidence == infer.Equal {
			t.separate(old[change.From[0]], side)
			t.separate(new[change.To[0]], side)
			t.reusesKeys = true
		}
	}
}

// separate gives the row that a side has in the place of one of the base an entry of its own.
func (t *table) separate(e *entry, side int) {
	if e.rows[base] == nil || e.rows[side] == nil {
		return
	}
	inserted := &entry{}
	inserted.rows[side], e.rows[side] = e.rows[side], nil
	t.entries = append(t.entries, inserted)
}

func (t *table) byKeyID(entries []*entry, version int) map[string]*entry {
	byKey := map[string]*entry{}
	for _, e := range entries {
		byKey[t.keyID(e.rows[version])] = e
	}
	return byKey
}

func entriesOf(keys []string, byKey map[string]*entry) (entries []*entry) {
	for _, key := range keys {
		if e := byKey[key]; e != nil {
			entries = append(entries, e)
		}
	}
	return entries
}

func (t *table) evidenceOf(byKey map[string]*entry, version int) (rows []infer.Row) {
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		rows = append(rows, t.evidence(byKey[key].rows[version]))
	}
	return rows
}

// evidence returns a row as package infer compares it, without the columns that the base lacks.
func (t *table) evidence(r row) infer.Row {
	result := infer.Row{Key: t.keyID(r)}
	for i := len(t.Key); i < t.width(); i++ {
		switch {
		case i == t.numberSlot():
			result.Rowid = r[i]
		case t.slots[i].isAdded:
		case len(t.counters[i]) > 0:
			result.Counters = append(result.Counters, r[i])
		default:
			result.Values = append(result.Values, r[i])
		}
	}
	return result
}
