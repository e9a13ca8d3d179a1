package plainmerge

import "maps"

// A table without a key can have a row twice. If each side removes another one of the copies, no rowid collides, and a merge would leave none.

// checkLastCopies adds a problem if each side has a row of which no copy stays.
func (m *merger) checkLastCopies(t *table) error {
	if !t.hasNoKey() {
		return nil
	}
	lost, keptByThem := t.keptOnlyBy(ours), t.keptOnlyBy(theirs)
	maps.DeleteFunc(lost, func(id string, _ bool) bool { return !keptByThem[id] })
	if len(lost) == 0 {
		return nil
	}

	for _, e := range t.entries {
		for _, side := range sides {
			if e.stays && e.rows[side] != nil {
				delete(lost, t.contentID(side, e.rows[side]))
			}
		}
	}
	err := t.eachRow(base, func(end string, r row) {
		if _, isEntry := t.stored[end]; !isEntry {
			delete(lost, t.contentID(base, r))
		}
	})
	if err == nil && len(lost) > 0 {
		m.addProblem("each side has deleted another copy of a duplicate row of %s, so none would be left (on one side, insert it again, or delete its last copy)", t.Name)
	}
	return err
}

// keptOnlyBy returns the contents of the rows that a side has, and that the other side's deletion takes away without a question.
func (t *table) keptOnlyBy(side int) map[string]bool {
	kept := map[string]bool{}
	for _, e := range t.entries {
		if !e.stays && !e.isChosen && e.rows[base] != nil && e.rows[side] != nil {
			kept[t.contentID(side, e.rows[side])] = true
		}
	}
	return kept
}
