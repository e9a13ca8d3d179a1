package plainmerge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/infer"
)

// An entry is one row in all three versions, whatever keys it has there.
type entry struct {
	rows     [3]row
	baseFrom int // the version whose numbers the references of its base have; a side if the row comes from a shared commit
	keyFrom  int // the side that has changed its key, or base; see joinChangedKeys

	merged         row // nil until it is written
	stays          bool
	isEditedLater  bool  // one side has deleted it, and the other one has written it apart from a migration
	isUnmatched    bool  // one side lacks it, although it has the commit that has inserted it
	mayHaveMoved   bool  // it has no key, and its rowid may mean another row on one side
	isChosen       bool  // a conflict was about it
	mayBeDeleted   bool  // the conflict about its deletion is open
	followsParent  bool  // it stays because the row does with which a side has deleted it
	isDisputed     bool  // one side lacks it, and a conflict was about whether it stays
	hasTwoKeys     bool  // each side has given it another key
	ownEdits       []int // the slots that a side has last written with a commit that the other one lacks
	isMoveRecorded bool  // the signer has recorded the change of its key, so that is no guess
	isJoined       bool  // a choice has made one row of two with one UNIQUE value, in this merge or in an earlier one
	awaitsKey      bool  // the conflict about these keys is open
	awaitsCounters bool  // its other cells are merged three-way, see mergeCounters
	isRecounted    bool  // one of its counters has a value that no side's triggers have seen
	number         int64 // in the result, if its table has numbers

	doubts
}

// isInsertedBy tells whether only one side has ever had the row.
func (e *entry) isInsertedBy(side int) bool {
	return e.rows[base] == nil && e.rows[opposite(side)] == nil
}

// isDeletedBy tells whether a side lacks a row of the base.
func (e *entry) isDeletedBy(side int) bool { return e.rows[base] != nil && e.rows[side] == nil }

// numbering returns the version whose numbers one of its rows has.
func (e *entry) numbering(version int) int {
	if version == base {
		return e.baseFrom
	}
	return version
}

// numberSlot returns the slot with the rowid of a row, or -1. A key that refers to the number of another row is not the table's own.
func (t *table) numberSlot() int {
	switch {
	case t.HasRowidValue():
		return len(t.Key)
	case t.KeyIsRowid() && !t.isReference(0):
		return 0
	}
	return -1
}

// hasNoKey tells whether the rows have only their content to tell them apart.
func (t *table) hasNoKey() bool { return t.slots[0].Hidden }

// content returns the cells of a row that say what it is: all but its own number, and the columns that only one side has.
func (t *table) content(r row) (cells []any) {
	number := t.numberSlot()
	for i, cell := range r[:t.width()] {
		if i != number && !t.slots[i].isNew {
			cells = append(cells, cell)
		}
	}
	return cells
}

// identifyRows groups the rows of the three versions into entries.
func (m *merger) identifyRows(t *table) error {
	if err := t.includeReferrers(); err != nil {
		return err
	}
	if t.numberSlot() != 0 {
		t.identifyByKey()
	} else if err := m.identifyNumbered(t); err != nil {
		return err
	}
	if err := m.joinSharedRows(t); err != nil {
		return err
	}
	if err := m.findEarlierJoins(t); err != nil {
		return err
	}
	if err := m.questionDeletedCopies(t); err != nil {
		return err
	}
	if err := m.joinChangedKeys(t); err != nil {
		return err
	}
	m.redirectChildren(t)

	if i := t.numberSlot(); i >= 0 {
		for _, v := range versions {
			t.numbers[v] = map[int64]*entry{}
			for _, e := range t.entries {
				if n, ok := numberIn(e.rows[v], i); ok && e.numbering(v) == v {
					t.numbers[v][n] = e
				}
			}
		}
	}
	return nil
}

func numberIn(r row, slot int) (n int64, ok bool) {
	if r != nil {
		n, ok = r[slot].(int64)
	}
	return n, ok
}

// identifyByKey groups the rows of a table whose keys people choose, or which consist of the numbers of other rows.
func (t *table) identifyByKey() {
	byKey := map[any]*entry{}
	for _, all := range t.storedInOrder() {
		for v, r := range all {
			if r == nil {
				continue
			}
			id := t.keyIdentity(v, r)
			if byKey[id] == nil || byKey[id].rows[v] != nil { // an orphan may have the new key of a parent
				byKey[id] = &entry{}
				t.entries = append(t.entries, byKey[id])
			}
			byKey[id].rows[v] = r
		}
	}
}

// keyIdentity returns what the keys of one row have in common in all versions. The key of a row whose parent is gone matches no other version.
func (t *table) keyIdentity(version int, r row) any {
	type identity struct {
		key  string
		lost *entry
	}
	return identity{fingerprint(t.translated(version, r)[:len(t.Key)]), t.lostKeyParent(version, r)}
}

// lostKeyParent returns a row that does not stay, and whose number is in the key of a row of a version. It returns nil if there is none.
func (t *table) lostKeyParent(version int, r row) *entry {
	for _, ref := range t.references {
		if parent := ref.target(version, r); ref.slot < len(t.Key) && parent != nil && !parent.stays {
			return parent
		}
	}
	return nil
}

// A pairing says which rows of the base a side still has.
type pairing struct {
	removed, added []row           // what the side has under other keys or with other cells than the base, in the order of the keys
	from           map[int64]int64 // for a number of the side, the number of that row in the base
	to             map[int64]bool  // the numbers of the base that have a partner
}

func (p *pairing) pair(old, new row) {
	p.from[numberOf(new)], p.to[numberOf(old)] = numberOf(old), true
}

func (p *pairing) hasPartner(old, new row) bool {
	_, isPaired := p.from[numberOf(new)]
	return isPaired || p.to[numberOf(old)]
}

func numberOf(r row) int64 {
	n, _ := numberIn(r, 0) // a rowid is always an integer
	return n
}

// identifyNumbered groups the rows of a table whose key is its rowid.
func (m *merger) identifyNumbered(t *table) error {
	if err := m.findTwins(t); err != nil {
		return err
	}
	stored := t.storedInOrder()
	inBase := map[int64]*entry{}
	for _, all := range stored {
		if all[base] != nil {
			e := &entry{rows: [3]row{base: all[base]}}
			inBase[numberOf(all[base])], t.entries = e, append(t.entries, e)
		}
	}

	for _, side := range sides {
		p, err := m.pairRows(t, side, stored)
		if err != nil {
			return err
		}
		if t.hasNoKey() {
			t.markMovedRows(p, side, inBase)
		}
		for _, all := range stored {
			r := all[side]
			if r == nil {
				continue
			}
			if old, isPaired := p.from[numberOf(r)]; isPaired {
				inBase[old].rows[side] = r
				continue
			}
			e := &entry{}
			e.rows[side], t.entries = r, append(t.entries, e)
		}
	}
	return nil
}

// pairRows finds the rows of the base among those of a side.
func (m *merger) pairRows(t *table, side int, stored [][3]row) (*pairing, error) {
	p := &pairing{from: map[int64]int64{}, to: map[int64]bool{}}
	var updates [][3]row
	for _, all := range stored {
		old, new := all[base], all[side]
		isEqual := old != nil && new != nil && sameCells(t.content(old), t.content(new))
		if isEqual && t.hasNoKey() && len(t.references) > 0 { // one number may mean two parents
			isEqual = t.contentID(base, old) == t.contentID(side, new)
		}
		if isEqual && !t.twins[side][numberOf(old)] {
			p.pair(old, new)
			continue
		}
		if old != nil {
			p.removed = append(p.removed, old)
		}
		if new != nil {
			p.added = append(p.added, new)
		}
		if old != nil && new != nil {
			updates = append(updates, all)
		}
	}

	// Where the other side has nothing to do with the table, an update and a replacement give the same rows. Only later
	// merges tell them apart, so it is enough to ask the history about rows that have little in common.
	matters := m.isTouchedBy(t, opposite(side)) || t.refersToContestedNumber(side)
	if matters && t.hasNoKey() {
		hasMoved, err := m.pairByCommits(t, p, side)
		if err != nil {
			return nil, err
		}
		if t.pairByContent(p, updates, side, hasMoved) {
			m.FollowsRows = true
			return p, nil
		}
	}

	isKept := map[int64]bool{} // the numbers under which the side seems to have the row of the base
	hasOldChild := m.parentsOfOldChildren(t, side)
	mayMoveOurs := m.mayMoveOurs(t, side)
	for _, all := range updates {
		if all[opposite(side)] == nil && hasOldChild[numberOf(all[base])] && !t.areUnrelated(all[base], all[side]) {
			isKept[numberOf(all[base])] = true
			continue
		}
		isReplaced, err := m.isReplaced(t, side, all, matters || mayMoveOurs)
		if err != nil {
			return nil, err
		}
		isKept[numberOf(all[base])] = !isReplaced
		m.FollowsRows = m.FollowsRows || matters && isReplaced
	}

	isChangedDescendant := func(other *table) bool { return other.changed[opposite(side)] && other.dependsOn(t, map[*table]bool{}) }
	if matters || mayMoveOurs || slices.ContainsFunc(m.tables, isChangedDescendant) { // a renumbered row is found by its parents
		if err := m.pairRenumbered(t, side, p, isKept); err != nil {
			return nil, err
		}
	}
	for _, all := range updates {
		if isKept[numberOf(all[base])] {
			p.pair(all[base], all[side])
		}
	}
	return p, nil
}

// parentsOfOldChildren returns the numbers to which unchanged rows of a side refer that the other side has deleted. If the side has inserted
// such a parent again, a choice or a revert has brought it back with its children.
func (m *merger) parentsOfOldChildren(t *table, side int) map[int64]bool {
	numbers := map[int64]bool{}
	for _, child := range m.tables {
		for _, ref := range child.references {
			if ref.parent != t {
				continue
			}
			for _, all := range child.stored {
				n, refers := numberIn(all[base], ref.slot)
				if refers && all[opposite(side)] == nil && child.sameCells(all[base], all[side]) {
					numbers[n] = true
				}
			}
		}
	}
	return numbers
}

// isReplaced tells whether a side has another row than the base under a number, and not an edited one.
func (m *merger) isReplaced(t *table, side int, all [3]row, matters bool) (bool, error) {
	isSimilar := t.resemblance(all[base], all[side]) > 0
	if t.hasNoKey() && t.isChangedBy(opposite(side), all) { // the history cannot tell, because a VACUUM looks like an edit or an insertion
		other := all[opposite(side)]
		if isSimilar {
			return false, nil
		}
		if t.areUnrelated(all[base], all[side]) && other != nil && !t.areUnrelated(all[base], other) {
			return true, nil
		}
	}

	if !matters && (t.hasNoKey() || isSimilar) {
		return false, nil
	}
	if isSimilar && all[opposite(side)] == nil { // a choice may have brought the row back, and to assume that only leads to a question
		hasReceived, err := m.histories[side].HasReceived(t.keyInBase(all[base]))
		if err != nil || hasReceived {
			return false, err
		}
	}
	return m.hasInserted(t, side, all[base], all[side])
}

// isTouchedBy tells whether a side has changed a table, or one that refers or seems to refer to it.
func (m *merger) isTouchedBy(t *table, side int) bool {
	isChangedChild := func(child *table) bool {
		return child.changed[side] && slices.ContainsFunc(child.references, func(r reference) bool { return r.parent == t })
	}
	isChangedSuspect := func(s *suspect) bool { return s.parent == t && s.table.changed[side] }
	return t.changed[side] || slices.ContainsFunc(m.tables, isChangedChild) || slices.ContainsFunc(m.suspects, isChangedSuspect)
}

// refersToContestedNumber tells whether a table refers to one in which a side has given a number to another row, and the other side has
// edited the former one. The children of both rows then have that number.
func (t *table) refersToContestedNumber(side int) bool {
	return slices.ContainsFunc(t.references, func(r reference) bool {
		for number, e := range r.parent.numbers[base] {
			successor := r.parent.numbers[side][number]
			if successor != nil && successor != e && r.parent.isEditedBy(e, opposite(side)) {
				return true
			}
		}
		return false
	})
}

// hasInserted tells whether a side has inserted another row under the key of a row of the base. The history of a key ends at a rename of the
// table, so after one, a row that has little in common with the old one counts as another. A merge may have brought the rename.
func (m *merger) hasInserted(t *table, side int, old, new row) (bool, error) {
	key := t.keyInBase(old)
	if !t.areUnrelated(old, new) {
		return m.histories[side].HasInserted(key)
	}

	if isRenamed := !bytes.Equal(t.in[side].Prefix, t.in[base].Prefix); isRenamed {
		return true, nil
	}
	hasReceived, err := m.histories[side].HasReceived(key)
	if err != nil || hasReceived {
		return hasReceived, err
	}
	return m.histories[side].HasInserted(key)
}

// keyInBase returns the state key of a numbered row of the base.
func (t *table) keyInBase(old row) []byte {
	return wire.AppendKeyInt(slices.Clip(t.in[base].Prefix), numberOf(old))
}

// keyIn returns the state key that a row has in a version.
func (t *table) keyIn(version int, r row) ([]byte, error) {
	return wire.AppendKey(slices.Clip(t.in[version].Prefix), r[:len(t.Key)]...)
}

// areUnrelated tells whether two rows have too little in common to be versions of one row. Without a key, one unusual value is enough.
func (t *table) areUnrelated(a, b row) bool {
	if t.resemblance(a, b) > 0 {
		return false
	}
	if !t.hasNoKey() {
		return true
	}

	others := t.content(b)
	for i, cell := range t.content(a) {
		if !infer.IsUsual(cell) && sameCell(cell, others[i]) {
			return false
		}
	}
	return true
}

// resemblance returns in how many columns two rows agree, or 0 if that is less than half of them. Only columns that all versions have count.
// A wrong guess costs only a conflict, because the cells of a row without a key are merged only if it has stayed in its place.
func (t *table) resemblance(a, b row) int {
	number, all, equal := t.numberSlot(), 0, 0
	for i, s := range t.slots[:t.width()] {
		if i == number || s.isAdded {
			continue
		}
		all++
		if sameCell(a[i], b[i]) {
			equal++
		}
	}
	if 2*equal < all {
		return 0
	}
	return equal
}

// contentID returns a text that is equal for rows of any versions with the same content. References into their own table do not count.
func (t *table) contentID(version int, r row) string {
	r = slices.Clone(t.translated(version, r))
	for _, ref := range t.references {
		if ref.parent == t {
			r[ref.slot] = nil
		}
	}
	return fingerprint(t.content(r))
}

// ownValues returns the fingerprint of a row without the numbers of other rows.
func (t *table) ownValues(r row) string {
	r = slices.Clone(r)
	for _, ref := range t.references {
		r[ref.slot] = nil
	}
	return fingerprint(t.content(r))
}
