package plainmerge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
)

// The tables of the three versions are matched by their names. That is wrong if a side has archived a table and has begun another one
// under its name, as with RENAME sale TO sale2026 and CREATE TABLE sale. The other side's edits would then miss their rows.

// checkReusedTable notes a problem if one side has archived a table, and the changes of the other side belong into the archive.
func (m *merger) checkReusedTable(t *table) error {
	for _, v := range versions {
		if t.in[v].Table == nil || t.Internal {
			return nil
		}
	}
	for _, side := range sides {
		if !t.changed[opposite(side)] {
			continue
		}
		for _, archive := range m.versions[side].Tables {
			isMissed, err := m.missesChanges(t, archive, side)
			if err != nil {
				return err
			}
			if isMissed {
				m.FollowsRows = true
				m.addProblem("one side has moved the rows of %s to %s, which would miss the other side's changes", t.Name, archive.Name)
			}
		}
	}
	return nil
}

// missesChanges tells whether a table of a side is a new archive of t, and the other side has edited one of its rows. If foreign keys have
// followed the archive, new rows count too, because their children would look for them there.
func (m *merger) missesChanges(t *table, archive *plaindb.Table, side int) (bool, error) {
	was, other := t.in[base].Table, opposite(side)
	merged := m.tableNamed(archive.Name)
	isNew := merged != nil && merged.in[base].Table == nil && merged.in[other].Table == nil
	if !isNew || !archive.Layout.Extends(was.Layout) {
		return false, nil
	}
	hasFollowed := func(child *table) bool {
		before, after := child.in[base].Table, child.in[side].Table
		return isChildOf(before, was) && isChildOf(after, archive) && !isChildOf(after, t.in[side].Table)
	}
	if slices.ContainsFunc(m.tables, hasFollowed) {
		return true, nil
	}

	moved, err := m.archivedRows(t, archive, side)
	if err != nil || len(moved) == 0 {
		return false, err
	}
	isIntact, err := tablePair{m.Base, m.versions[other], was, t.in[other].Table}.matchRows(isUnchanged)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(moved, func(i int) bool { return !isIntact[i] }), nil
}

// archivedRows returns the positions of the rows of the base that a side has only in another table. It returns none if that is
// rather a backup, because half of its rows have stayed, or the old table still has all its keys.
func (m *merger) archivedRows(t *table, archive *plaindb.Table, side int) (moved []int, err error) {
	was, version := t.in[base].Table, m.versions[side]
	isInArchive, err := tablePair{m.Base, version, was, archive}.matchRows(isKept)
	if err != nil {
		return nil, err
	}
	namesakes := tablePair{m.Base, version, was, t.in[side].Table}
	hasKey, err := namesakes.matchRows(func(_, _ []any, _ []int) bool { return true })
	if err != nil || !slices.Contains(hasKey, false) {
		return nil, err
	}
	hasStayed, err := namesakes.matchRows(isKept)
	if err != nil {
		return nil, err
	}

	copied := 0
	for i, isThere := range isInArchive {
		switch {
		case isThere && hasStayed[i]:
			copied++
		case isThere:
			moved = append(moved, i)
		}
	}
	if copied >= len(moved) {
		return nil, nil
	}
	return moved, nil
}

// isChildOf tells whether a table, which may be nil, has a foreign key to another one.
func isChildOf(child, parent *plaindb.Table) bool {
	if child == nil {
		return false
	}
	for _, key := range child.Parents {
		if sameName(key.Table.Name, parent.Name) {
			return true
		}
	}
	return false
}

// matchRows tells for each old row whether it has a new version that matches it.
func (p tablePair) matchRows(matches func(old, new []any, places []int) bool) (list []bool, err error) {
	places := p.places()
	err = p.eachRow(func(old, new []any) {
		list = append(list, new != nil && matches(old, new, places))
	})
	return list, err
}

// isUnchanged tells whether a new row has all cells of an old one.
func isUnchanged(old, new []any, places []int) bool {
	for from, to := range places {
		if to >= 0 && (to >= len(new) || !sameCell(old[from], new[to])) {
			return false
		}
	}
	return true
}
