package plainmerge

import "maps"

// A cherry-pick or a rebase merges one commit at a time. The three versions of a later commit do not show all that the earlier ones have done.

// A Memory has what the merge of a commit tells the merges of the next ones. It names rows by their keys on the source.
type Memory struct {
	keys    map[baseRow]string // our keyID of each row to which both sides have given another key
	deleted map[baseRow]string // the content of each row that both sides have deleted; empty once it is back
	joined  map[baseRow]string // our keyID of each row that a choice has joined with one of ours
}

func newMemory() Memory {
	return Memory{keys: map[baseRow]string{}, deleted: map[baseRow]string{}, joined: map[baseRow]string{}}
}

// Add adds what a later merge has learned.
func (m *Memory) Add(later Memory) {
	if m.keys == nil {
		*m = newMemory()
	}
	maps.Copy(m.keys, later.keys)
	maps.Copy(m.deleted, later.deleted)
	maps.Copy(m.joined, later.joined)
}

// recallDeletions keeps our deletion of a row if theirs only undoes its own. If the row comes back with other values, that is
// an edit, unless only a number identifies it.
func (m *merger) recallDeletions(t *table) {
	if len(m.Earlier.deleted) == 0 {
		return
	}
	for _, e := range t.entries {
		r := e.rows[theirs]
		if r == nil || !e.isInsertedBy(theirs) || m.Earlier.deleted[t.nameOf(r)] == "" {
			continue
		}
		m.Learned.deleted[t.nameOf(r)] = ""
		switch {
		case m.Earlier.deleted[t.nameOf(r)] == fingerprint(t.content(r)):
			e.stays, m.FollowsRows = false, true
		case !t.KeyIsRowid():
			e.needsChoice, m.FollowsRows = true, true
		}
	}
}

// learnFrom adds the rows of a table to Result.Learned.
func (m *merger) learnFrom(t *table) {
	for _, e := range t.entries {
		switch {
		case e.isDeletedBy(ours) && e.isDeletedBy(theirs):
			m.Learned.deleted[t.nameOf(e.rows[base])] = fingerprint(t.content(e.rows[base]))
		case e.hasTwoKeys && e.keyFrom == ours:
			m.Learned.keys[t.nameOf(e.rows[theirs])] = t.keyID(e.rows[ours])
		}
	}
}
