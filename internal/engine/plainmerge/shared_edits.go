package plainmerge

import "slices"

// Both sides may have a commit that has edited a row of the base. The value that it has written is then the base of that cell. Otherwise a
// side that has reverted the edit would seem to have left the cell alone.

// advanceSharedCells gives the base of each old row the values that shared commits have written on both sides.
func (m *merger) advanceSharedCells(t *table, lives [3][]*life, present [3]map[string]*entry) {
	theirLives := map[*entry]*life{}
	for _, l := range lives[theirs] {
		theirLives[present[theirs][l.end]] = l
	}

	for _, here := range lives[ours] {
		e := present[ours][here.end]
		there := theirLives[e]
		if e == nil || e.rows[base] == nil || there == nil || here.before == nil || there.before == nil {
			continue
		}

		advanced := slices.Clone(e.rows[base])
		for i := len(t.Key); i < t.width(); i++ {
			isSettled := sameCell(e.rows[ours][i], e.rows[theirs][i]) && !slices.Contains(e.ownEdits, i)
			if i == t.numberSlot() || isSettled {
				continue
			}
			if value, isShared := lastSharedEdit(t.sharedEdits(here, i), t.sharedEdits(there, i), i); isShared {
				advanced[i], m.FollowsRows = value, true
			}
		}
		e.rows[base] = advanced
	}
}

// noteOwnEdits sets entry.ownEdits.
func (t *table) noteOwnEdits(lives [3][]*life, present [3]map[string]*entry) {
	for _, side := range sides {
		for _, l := range lives[side] {
			e := present[side][l.end]
			if e == nil {
				continue
			}
			for i := len(t.Key); i < t.width(); i++ {
				if by := l.lastWriter(i); by != nil && !by.IsShared && !by.IsCopy {
					e.ownEdits = append(e.ownEdits, i)
				}
			}
		}
	}
}

// lastWriter returns the last commit that has changed a slot or has inserted the row, or nil.
func (l *life) lastWriter(slot int) (last *Commit) {
	previous := l.before
	for _, v := range l.values {
		if previous == nil || !sameCell(previous[slot], v.row[slot]) {
			last = v.by
		}
		previous = v.row
	}
	return last
}

// sharedEdits returns the values of a life in which a shared commit or a copy has changed a slot. For a counter it stops at the side's first
// own change, because later values include that.
func (t *table) sharedEdits(l *life, slot int) (edits []pastValue) {
	previous := l.before
	for _, v := range l.values {
		switch {
		case sameCell(previous[slot], v.row[slot]):
		case (v.by.IsShared || v.by.IsCopy) && !v.by.isMigration():
			edits = append(edits, v)
		case len(t.counters[slot]) > 0:
			return edits
		}
		previous = v.row
	}
	return edits
}

// lastSharedEdit returns the cell that the last edits of both sides have written, if these may be one commit.
func lastSharedEdit(here, there []pastValue, slot int) (cell any, isShared bool) {
	if len(here) == 0 || len(there) == 0 {
		return nil, false
	}
	a, b := here[len(here)-1], there[len(there)-1]
	return a.row[slot], a.by.mayBe(b.by) && sameCell(a.row[slot], b.row[slot])
}

// questionReturnedRows asks about each deleted row that the other side has deleted too, and has inserted again with a commit of its own. The
// two deletions may be one commit.
func (m *merger) questionReturnedRows(lives [3][]*life, present [3]map[string]*entry) {
	for _, side := range sides {
		for _, l := range lives[side] {
			e, first := present[side][l.end], l.values[0].by
			isOnBothSides := first.IsShared || first.IsInBase
			isOwnInsert := l.before == nil && !isOnBothSides && !first.IsCopy && !first.isMigration()
			if m.SharesCommits && isOwnInsert && e != nil && e.isDeletedBy(opposite(side)) {
				e.isUnmatched, m.FollowsRows = true, true
			}
		}
	}
}
