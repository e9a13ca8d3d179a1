package plainmerge

import (
	"bytes"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
)

// After a cherry-pick, a rebase or a crosswise merge, both sides have commits that the base lacks. A row that such a commit has inserted is
// one row, although each side may have renumbered, edited or deleted it since. The last value that both have had serves as its base.

// A life is a row that the commits of one side have written.
type life struct {
	before row         // as the first of them has found it; nil if that has inserted it
	values []pastValue // oldest first
	end    string      // of its state key now; empty if it is deleted

	isMatched bool // a life of the other side is known to be the same row
}

type pastValue struct {
	row
	by *Commit
	of *life
}

// joinSharedRows makes one entry of each new row that both sides have had.
func (m *merger) joinSharedRows(t *table) error {
	rowsCanMove := t.hasNoKey() || t.numberSlot() == 0
	mayShare := m.SharesCommits || m.HasCopies && rowsCanMove && t.changed[ours] && t.changed[theirs]
	if !mayShare || len(t.entries) == 0 {
		return nil
	}
	var lives [3][]*life
	for _, side := range sides {
		commits, err := m.histories[side].Commits()
		if err != nil {
			return err
		}
		if lives[side], err = t.livesIn(side, commits); err != nil {
			return err
		}
	}
	present, err := t.entriesByKey()
	if err != nil {
		return err
	}

	t.noteOwnEdits(lives, present)
	m.advanceSharedCells(t, lives, present)
	m.questionReturnedRows(lives, present)
	if !t.mayHaveNewRows() {
		return nil
	}

	pairs := t.lastCommonValues(lives)
	kept, err := t.keptByBoth(lives, present)
	if err != nil {
		return err
	}

	absorbed := map[*entry]bool{}
	for _, pair := range slices.Concat(pairs, kept) {
		here, there := present[ours][pair[ours].of.end], present[theirs][pair[theirs].of.end]
		if t.hasNoKey() && here != there {
			here, there = t.detached(here, ours), t.detached(there, theirs)
		}
		if e := t.joinShared(here, there, pair); e != nil {
			absorbed[there] = e != there
			m.FollowsRows = m.FollowsRows || pair[ours].of.end != pair[theirs].of.end
		}
	}
	t.entries = slices.DeleteFunc(t.entries, func(e *entry) bool { return absorbed[e] })
	return m.questionUnmatched(t, lives)
}

func (t *table) mayHaveNewRows() bool {
	return t.hasNoKey() && len(t.entries) > 0 || slices.ContainsFunc(t.entries, func(e *entry) bool { return e.rows[base] == nil })
}

// detached gives the row of a side an entry of its own, if it has only its rowid in common with the base. A VACUUM has then moved it there.
func (t *table) detached(e *entry, side int) *entry {
	if e == nil || e.rows[base] == nil || e.rows[side] == nil || t.resemblance(e.rows[base], e.rows[side]) > 0 {
		return e
	}
	own := &entry{}
	own.rows[side], e.rows[side] = e.rows[side], nil
	t.entries = append(t.entries, own)
	return own
}

// entriesByKey returns the entries by the ends of the state keys that they have on each side.
func (t *table) entriesByKey() (byKey [3]map[string]*entry, err error) {
	for _, side := range sides {
		byKey[side] = map[string]*entry{}
		for _, e := range t.entries {
			if e.rows[side] == nil {
				continue
			}
			end, err := wire.AppendKey(nil, e.rows[side][:len(t.Key)]...)
			if err != nil {
				return byKey, err
			}
			byKey[side][string(end)] = e
		}
	}
	return byKey, nil
}

// lastCommonValues pairs the lives of the two sides, each by the last value that they share.
func (t *table) lastCommonValues(lives [3][]*life) (pairs [][3]pastValue) {
	waiting := map[string][]pastValue{}
	for _, l := range lives[theirs] {
		for _, v := range l.values {
			id := t.contentID(theirs, v.row)
			waiting[id] = append(waiting[id], v)
		}
	}

	for _, l := range lives[ours] {
		for _, here := range slices.Backward(l.values) {
			candidates := waiting[t.contentID(ours, here.row)]
			i := slices.IndexFunc(candidates, func(there pastValue) bool { return !there.of.isMatched && here.by.mayBe(there.by) })
			if i >= 0 {
				pairs = append(pairs, [3]pastValue{ours: here, theirs: candidates[i]})
				l.isMatched, candidates[i].of.isMatched = true, true
				break
			}
		}
	}
	return pairs
}

// joinShared gives a base to the entries in which two lives end, and returns the one that remains. An entry is nil if that side has deleted
// the row. The result is nil unless both are new.
func (t *table) joinShared(here, there *entry, common [3]pastValue) *entry {
	entries := [3]*entry{ours: here, theirs: there}
	for _, side := range sides {
		e := entries[side]
		isDeleted := common[side].of.end == ""
		isNew := e != nil && (e.isInsertedBy(side) || here == there && e.rows[base] == nil)
		if !isDeleted && !isNew {
			return nil
		}
	}

	side := ours
	if here == nil {
		side = theirs
	}
	e := entries[side]
	if e == nil {
		return nil
	}
	if there != nil {
		e.rows[theirs] = there.rows[theirs]
		e.ownEdits = slices.Concat(e.ownEdits, there.ownEdits)
	}
	e.rows[base], e.baseFrom = t.commonBase(side, common), side
	return e
}

// commonBase returns a common value as the base would have it, with the references of one side.
func (t *table) commonBase(side int, common [3]pastValue) row {
	r := slices.Clone(common[side].row)
	for i, s := range t.slots {
		switch {
		case s.isNew:
			r[i] = s.fill
		case s.isDropped && r[i] == nil:
			r[i] = common[opposite(side)].row[i]
		}
	}

	// The number that a merge has given to a copy is the newer one, see preferredNumber.
	if i := t.numberSlot(); i >= 0 {
		original := common[theirs].of.values[0]
		if first := common[ours].of.values[0]; original.by.IsCopy && !first.by.IsCopy {
			original = first
		}
		r[i] = original.row[i]
	}
	return r
}

// livesIn follows the rows of a table through the commits of a side.
func (t *table) livesIn(side int, commits []Commit) (all []*life, err error) {
	if err := t.notePassingNames(side, commits); err != nil {
		return nil, err
	}
	living := map[string]*life{}
	for i := range commits {
		c := &commits[i]
		old, new, err := t.rowsChangedBy(side, c)
		if err != nil {
			return nil, err
		}

		from, next := t.predecessors(side, c, old, new), map[string]*life{}
		for _, end := range slices.Sorted(maps.Keys(new)) {
			l := living[from[end]]
			if l == nil {
				l = &life{before: old[from[end]]}
				all = append(all, l)
			}
			l.values = append(l.values, pastValue{new[end], c, l})
			next[end] = l
		}
		for end := range old {
			delete(living, end)
		}
		maps.Copy(living, next)
	}

	for end, l := range living {
		l.end = end
	}
	return all, nil
}

// predecessors returns the key that each row which a commit has written had before. Rows move only without a key, or in a merge.
func (t *table) predecessors(side int, c *Commit, old, new map[string]row) map[string]string {
	mayMove := t.hasNoKey() || c.IsCopy && t.numberSlot() == 0
	if mayMove && c.Moves != nil && len(new) > 0 {
		return t.recordedPredecessors(side, c, old, new)
	}

	from, isTaken := map[string]string{}, map[string]bool{}
	if mayMove {
		waiting := map[string][]string{}
		for _, end := range slices.Sorted(maps.Keys(old)) {
			id := t.ownValues(old[end])
			waiting[id] = append(waiting[id], end)
		}
		for _, end := range slices.Sorted(maps.Keys(new)) {
			if id := t.ownValues(new[end]); len(waiting[id]) > 0 {
				from[end], waiting[id] = waiting[id][0], waiting[id][1:]
				isTaken[from[end]] = true
			}
		}
	}

	for end, r := range new {
		isFree := from[end] == "" && old[end] != nil && !isTaken[end]
		if isFree && (!mayMove || t.resemblance(old[end], r) > 0) {
			from[end], isTaken[end] = end, true
		}
	}
	if t.hasNoKey() {
		t.addMovedAndEdited(from, isTaken, old, new)
	}
	return from
}

// recordedPredecessors is predecessors for a commit whose signer has recorded the moves.
func (t *table) recordedPredecessors(side int, c *Commit, old, new map[string]row) map[string]string {
	prefix := t.formIn(side, c.After).Prefix
	from := map[string]string{}
	for end := range old {
		newKey, hasLeft := c.Moves[string(prefix)+end]
		switch {
		case newKey != nil:
			from[string(bytes.TrimPrefix(newKey, prefix))] = end
		case !hasLeft && new[end] != nil:
			from[end] = end
		}
	}
	return from
}

// addMovedAndEdited adds the predecessors of the rows that one commit has both edited and moved to a lower rowid, as with a VACUUM.
func (t *table) addMovedAndEdited(from map[string]string, isTaken map[string]bool, old, new map[string]row) {
	removed := filter(slices.Sorted(maps.Keys(old)), func(end string) bool { return !isTaken[end] })
	added := filter(slices.Sorted(maps.Keys(new)), func(end string) bool { return from[end] == "" })
	if len(removed)*len(added) > maxComparisons {
		return
	}

	for _, end := range added {
		i := slices.IndexFunc(removed, func(was string) bool { return was > end && t.resemblance(old[was], new[end]) > 0 })
		if i >= 0 {
			from[end] = removed[i]
			removed = slices.Delete(removed, i, i+1)
		}
	}
}

// rowsChangedBy returns the rows that a commit has changed, before and after it, by the ends of their state keys.
func (t *table) rowsChangedBy(side int, c *Commit) (old, new map[string]row, err error) {
	old, new = map[string]row{}, map[string]row{}
	was, is := t.formIn(side, c.Before), t.formIn(side, c.After)
	isComparable := was.Table != nil && is.Table != nil && bytes.Equal(was.Prefix, is.Prefix) && is.Layout.Extends(was.Layout)
	if !isComparable {
		if err := t.eachRowIn(was, func(end string, r row) { old[end] = r }); err != nil {
			return nil, nil, err
		}
		return old, new, t.eachRowIn(is, func(end string, r row) { new[end] = r })
	}

	add := func(rows map[string]row, f form, key, value []byte) error {
		end := key[len(f.Prefix):]
		r, err := t.decode(f, end, value)
		if r != nil {
			rows[string(end)] = r
		}
		return err
	}
	err = prolly.Diff(was.rows, is.rows, is.Prefix, wire.KeyPrefixEnd(is.Prefix), func(key, before, after []byte) error {
		if err := add(old, was, key, before); err != nil {
			return err
		}
		return add(new, is, key, after)
	})
	return old, new, err
}

// formIn finds the table and its columns in another version of a side, by the names that they have on that side or in the base.
func (t *table) formIn(side int, version plaindb.Version) form {
	known := []form{t.in[side], t.in[base]}
	f := form{rows: version.Rows}
	for _, k := range known {
		if f.Table == nil && k.Table != nil {
			f.Table = version.Table(k.Name)
		}
	}
	for _, name := range t.passingNames[side] {
		if f.Table == nil {
			f.Table = version.Table(name)
		}
	}
	if f.Table == nil {
		return form{}
	}

	for _, at := range slices.Concat(f.Key, f.Values) {
		slot := noSlot
		for _, k := range known {
			if slot == noSlot {
				slot = k.slotOf(f.Columns[at].Name)
			}
		}
		f.slots = append(f.slots, slot)
	}
	if !f.hasKeyOf(t) {
		return form{}
	}
	return f
}
