package plainmerge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// The rowids of a table without a key change in a VACUUM, a rebuild or a merge. This file finds such rows again by their content.

// maxComparisons bounds the search for rows that were both moved and edited.
const maxComparisons = 1_000_000

// pairByCommits follows the rows without a key that the other side has changed through the commits of a side. So it finds a row
// however much it was edited since. It reports whether one of them has moved.
func (m *merger) pairByCommits(t *table, p *pairing, side int) (hasMoved bool, err error) {
	disputed := map[string]row{}
	for _, old := range p.removed {
		if t.isChangedBy(opposite(side), t.storedUnder(numberOf(old))) {
			disputed[fingerprint(t.content(old))] = old
		}
	}
	if len(disputed) == 0 || len(p.added) == 0 {
		return false, nil
	}
	commits, err := m.histories[side].Commits()
	if err != nil {
		return false, err
	}
	lives, err := t.livesIn(side, commits)
	if err != nil {
		return false, err
	}

	for _, l := range lives {
		old, new := t.earlierRowOf(l, disputed), t.stored[l.end][side]
		if old == nil || new == nil || p.hasPartner(old, new) {
			continue
		}
		p.pair(old, new)
		hasMoved = hasMoved || numberOf(new) != numberOf(old)
	}
	return hasMoved, nil
}

// earlierRowOf returns the one among some rows, given by their content, that a life has once been. It returns nil for an inserted row.
func (t *table) earlierRowOf(l *life, rows map[string]row) row {
	if l.before == nil {
		return nil
	}
	for _, v := range slices.Backward(l.values) {
		if r := rows[fingerprint(t.content(v.row))]; r != nil {
			return r
		}
	}
	if r := rows[fingerprint(t.content(l.before))]; r != nil {
		return r
	}

	// The base may have an edit of the row that a choice has rejected on this side.
	inPlace := t.storedUnder(numberOf(l.before))[base]
	if inPlace == nil || t.resemblance(inPlace, l.before) == 0 {
		return nil
	}
	return rows[fingerprint(t.content(inPlace))]
}

// pairByContent pairs the rows of a table without a key if some of them have moved, as in a VACUUM. It reports whether they have, or
// were known to.
func (t *table) pairByContent(p *pairing, updates [][3]row, side int, hasMoved bool) bool {
	waiting := map[string][]row{}
	for _, old := range p.removed {
		if id := t.contentID(base, old); !p.to[numberOf(old)] {
			waiting[id] = append(waiting[id], old)
		}
	}
	for _, new := range p.added {
		id := t.contentID(side, new)
		if len(waiting[id]) == 0 || p.hasPartner(nil, new) {
			continue
		}
		old := waiting[id][0]
		waiting[id] = waiting[id][1:]
		p.pair(old, new)
		onlyFollowsParent := numberOf(old) == numberOf(new) && !sameCells(t.content(old), t.content(new))
		hasMoved = hasMoved || !onlyFollowsParent
	}

	removed := slices.DeleteFunc(slices.Clone(p.removed), func(old row) bool { return p.to[numberOf(old)] })
	added := slices.DeleteFunc(slices.Clone(p.added), func(new row) bool { return p.hasPartner(nil, new) })
	if len(removed)*len(added) > maxComparisons {
		return hasMoved
	}
	isFromElsewhere := func(all [3]row) bool {
		inPlace := t.resemblance(all[base], all[side])
		return slices.ContainsFunc(removed, func(old row) bool { return t.resemblance(old, all[side]) > inPlace })
	}
	isMovedDown := func(new row) bool { // a new row would come after all others
		return slices.ContainsFunc(removed, func(old row) bool { return numberOf(new) < numberOf(old) && t.resemblance(old, new) > 0 })
	}
	isInGap := func(new row) bool { return t.storedUnder(numberOf(new))[base] == nil && isMovedDown(new) }
	isDisputed := func(old row) bool { return t.isDisputedElsewhere(old, added, side) }

	hasMoved = hasMoved || slices.ContainsFunc(updates, isFromElsewhere)
	hasMoved = hasMoved || slices.ContainsFunc(added, isInGap)
	hasMoved = hasMoved || slices.ContainsFunc(removed, isDisputed)
	if hasMoved {
		t.pairSimilar(p, removed, added)
		t.pairByNextRow(p, added)
	}
	return hasMoved
}

// isDisputedElsewhere tells whether the other side has changed a row of the base, and a side has a similar row under another number. A merge
// can move a row in any direction, and to take the two for one row only leads to a question.
func (t *table) isDisputedElsewhere(old row, added []row, side int) bool {
	all := t.storedUnder(numberOf(old))
	if !t.isChangedBy(opposite(side), all) {
		return false
	}

	inPlace := 0
	if all[side] != nil {
		inPlace = t.resemblance(old, all[side])
	}
	return slices.ContainsFunc(added, func(new row) bool { return t.resemblance(old, new) > inPlace })
}

// isChangedBy tells whether a side has no row, or other cells, under the key of a row of the base.
func (t *table) isChangedBy(side int, all [3]row) bool {
	return !t.sameCells(all[base], all[side])
}

// storedUnder returns the rows that the three versions have under a number.
func (t *table) storedUnder(number int64) [3]row {
	return t.stored[string(wire.AppendKeyInt(nil, number))]
}

// pairSimilar pairs rows that resemble each other, the most similar ones first.
func (t *table) pairSimilar(p *pairing, removed, added []row) {
	type candidate struct {
		old, new    row
		resemblance int
	}
	var candidates []candidate
	for _, old := range removed {
		for _, new := range added {
			if resemblance := t.resemblance(old, new); resemblance > 0 {
				candidates = append(candidates, candidate{old, new, resemblance})
			}
		}
	}

	slices.SortStableFunc(candidates, func(a, b candidate) int { return b.resemblance - a.resemblance })
	for _, c := range candidates {
		if !p.hasPartner(c.old, c.new) {
			p.pair(c.old, c.new)
		}
	}
}

// pairByNextRow pairs much edited rows that come directly before the same row in both versions. A VACUUM keeps the order, and a new row would
// come after all old ones.
func (t *table) pairByNextRow(p *pairing, added []row) {
	for _, new := range slices.Backward(added) {
		next, isOld := p.from[numberOf(new)+1]
		if !isOld {
			continue
		}
		old := t.storedUnder(next - 1)[base]
		if old != nil && !p.hasPartner(old, new) && !t.areUnrelated(old, new) {
			p.pair(old, new)
		}
	}
}

// markMovedRows sets mayHaveMoved for the rows of the base that a side has changed. A row that seems to be edited in its place may also be
// one of the next rows, if these are gone and a VACUUM has closed the gap.
func (t *table) markMovedRows(p *pairing, side int, inBase map[int64]*entry) {
	var gone []row // the next rows that have left their places
	for _, old := range slices.Backward(p.removed) {
		number := numberOf(old)
		if from, isPaired := p.from[number]; !isPaired || from != number {
			inBase[number].mayHaveMoved = true
			gone = append(gone, old)
			continue
		}

		new := t.storedUnder(number)[side]
		inPlace := max(t.resemblance(old, new), 1)
		if slices.ContainsFunc(gone, func(next row) bool { return t.resemblance(next, new) >= inPlace }) {
			inBase[number].mayHaveMoved = true
		}
		gone = nil
	}
}

// areSeparateEdits tells whether the sides have changed different columns of a row without a key, and neither has moved or replaced it.
func (m *merger) areSeparateEdits(t *table, e *entry) (bool, error) {
	if e.mayHaveMoved || e.baseFrom != base {
		return false, nil
	}
	b, o, th := t.placed(e, base), t.placed(e, ours), t.placed(e, theirs)
	for i := len(t.Key); i < t.width(); i++ {
		isChangedByBoth := !sameCell(b[i], o[i]) && !sameCell(b[i], th[i])
		if isChangedByBoth && !sameCell(o[i], th[i]) {
			return false, nil
		}
	}

	for _, side := range sides {
		isReplaced, err := m.hasInserted(t, side, e.rows[base], e.rows[side])
		if err != nil || isReplaced {
			return false, err
		}
	}
	return true, nil
}
