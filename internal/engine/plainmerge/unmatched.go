package plainmerge

import (
	"slices"
)

// The commits of a side do not show all that has happened to its rows. A merge may have brought the insertion and the deletion of a row
// together, and a choice may have brought a row with a later edit of it. So a row can look new although the other side has had it. To take it
// for new would undo a deletion, or double it. This file makes such a row a conflict.

// questionUnmatched looks at the new rows for which joinSharedRows has found no partner.
func (m *merger) questionUnmatched(t *table, lives [3][]*life) error {
	present, err := t.entriesByKey()
	if err != nil {
		return err
	}

	absorbed := map[*entry]bool{}
	for _, side := range sides {
		isNew := func(l *life) bool { return present[side][l.end] != nil && present[side][l.end].isInsertedBy(side) }
		unmatched, err := t.unmatchedAmong(side, filter(lives[side], isNew))
		if err != nil {
			return err
		}
		others := filter(t.entries, func(e *entry) bool { return e.isInsertedBy(opposite(side)) && !absorbed[e] })
		if len(unmatched)*len(others) > maxComparisons {
			others = nil
		}

		for _, l := range unmatched {
			e := present[side][l.end]
			if absorbed[e] {
				continue
			}
			twin := t.twinOf(l, others, opposite(side), absorbed)
			switch {
			case twin != nil && t.hasNoKey():
				e.rows[opposite(side)], absorbed[twin] = twin.rows[opposite(side)], true
				m.FollowsRows = true
			case twin == nil && l.values[0].by.IsShared:
				e.rows[base], e.baseFrom, e.isUnmatched = e.rows[side], side, true
				m.FollowsRows = true
			}
		}
	}
	t.entries = slices.DeleteFunc(t.entries, func(e *entry) bool { return absorbed[e] })
	return nil
}

func filter[T any](list []T, keeps func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), func(item T) bool { return !keeps(item) })
}

// unmatchedAmong returns the lives without a partner that the other side has probably had: it has the commit that has inserted the row, or that
// commit is the copy of one that has only edited it.
func (t *table) unmatchedAmong(side int, lives []*life) (unmatched []*life, err error) {
	edits := t.editsOf(side)
	for _, l := range lives {
		if l.isMatched || l.before != nil {
			continue
		}
		first := l.values[0]
		before, err := edits.rowBefore(first)
		if err != nil {
			return nil, err
		}

		isBroughtBack := before != nil
		if isBroughtBack && t.hasNoKey() || !isBroughtBack && first.by.IsShared {
			unmatched = append(unmatched, l)
		}
	}
	return unmatched, nil
}

// twinOf returns the entry whose row on a side is most similar to a value of a life, or nil. It leaves out those that are taken.
func (t *table) twinOf(l *life, entries []*entry, side int, isTaken map[*entry]bool) (twin *entry) {
	best := 0
	for _, e := range entries {
		for _, v := range l.values {
			if resemblance := t.resemblance(v.row, e.rows[side]); resemblance > best && !isTaken[e] {
				twin, best = e, resemblance
			}
		}
	}
	return twin
}
