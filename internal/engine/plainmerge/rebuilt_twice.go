package plainmerge

import "slices"

// If both sides have created a table, or have given it the same new key, the base has none of its rows. A row that one side has deleted then
// looks like a new row of the other one. This file makes such a row a conflict.

// questionDeletedCopies looks at the rows that only one side has in such a table.
func (m *merger) questionDeletedCopies(t *table) error {
	if t.in[base].Table != nil || t.in[ours].Table == nil || t.in[theirs].Table == nil {
		return nil
	}

	for _, side := range sides {
		single := filter(t.entries, func(e *entry) bool { return e.isInsertedBy(side) })
		if len(single) == 0 {
			continue
		}
		lost, err := m.lostKeys(t, opposite(side))
		if err != nil {
			return err
		}
		for _, e := range single {
			if lost[t.keyFingerprint(e.rows[side])] {
				e.rows[base], e.baseFrom, e.isUnmatched = e.rows[side], side, true
				m.FollowsRows = true
			}
		}
	}
	return nil
}

// lostKeys returns the keys that a side lacks, of the rows that it has had in the base or has got from a migration.
func (m *merger) lostKeys(t *table, side int) (map[string]bool, error) {
	lost := map[string]bool{}
	add := func(_ string, r row) { lost[t.keyFingerprint(r)] = true }
	if err := t.eachRowIn(t.withOldKey, add); err != nil {
		return nil, err
	}

	commits, err := m.histories[side].Commits()
	if err != nil {
		return nil, err
	}
	first := slices.IndexFunc(commits, func(c Commit) bool { return t.formIn(side, c.After).Table != nil })
	if first >= 0 {
		if err := t.eachRowIn(t.formIn(side, commits[first].After), add); err != nil {
			return nil, err
		}
	}

	err = t.eachRow(side, func(_ string, r row) { delete(lost, t.keyFingerprint(r)) })
	return lost, err
}

// keyFingerprint identifies the key of a row, whose cells may still have their former types.
func (t *table) keyFingerprint(r row) string {
	key := make([]any, len(t.Key))
	for i := range key {
		key[i] = t.slots[i].Type.Convert(r[i])
	}
	return fingerprint(key)
}
