package plainmerge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
)

// The columns of the three versions are matched by their names. That is wrong if a side has renamed a column and has given its old name to
// another one, as with RENAME mass TO mass_g and ADD mass. Then the rows of the other side cannot be merged. The same holds for tables.

// checkReusedNames notes an obstacle if the name of a column means another column on each side, and rows have been written under the old meaning.
func (m *merger) checkReusedNames(t *table) error {
	var reused [3][]plaindb.Renaming
	for _, side := range sides {
		if t.in[base].Table == nil || t.in[side].Table == nil {
			return nil
		}
		var err error
		if reused[side], err = reusedNames(tablePair{m.Base, m.versions[side], t.in[base].Table, t.in[side].Table}); err != nil {
			return err
		}
	}

	for _, side := range sides {
		for _, r := range reused[side] {
			if other := opposite(side); t.changed[other] && !slices.Contains(reused[other], r) {
				m.FollowsRows = true
				m.addObstacle("one side has renamed %s.%s to %s, and has given the old name to another column; "+
					"first do the same on the other branch, or give up the writes that wait in a clone and make them again", t.Name, r.Column, r.To)
			}
		}
	}
	return nil
}

// reusedNames returns the renames of the columns whose old names other columns have now. A renamed column keeps its place and its values.
func reusedNames(p tablePair) (found []plaindb.Renaming, err error) {
	for from, to := range p.places() {
		if to < 0 || to == from || from >= len(p.is.Values) {
			continue
		}
		staysInPlace, err := hasValuesOf(p, from, from)
		if err != nil {
			return nil, err
		}
		if !staysInPlace {
			continue
		}
		hasMoved, err := hasValuesOf(p, from, to)
		if err != nil {
			return nil, err
		}
		if !hasMoved {
			found = append(found, plaindb.Renaming{Column: p.was.Columns[p.was.Values[from]].Name, To: p.is.Columns[p.is.Values[from]].Name})
		}
	}
	return found, nil
}

// checkReusedTable notes a problem if a side has moved the rows of a table to a new one and still has a table with the old name, while the
// other side has changed or deleted such a row. That edit would miss its row.
func (m *merger) checkReusedTable(t *table) error {
	was := t.in[base].Table
	for _, side := range sides {
		other := opposite(side)
		if was == nil || was.Internal || !t.changed[side] || !t.changed[other] || t.in[other].Table == nil {
			continue
		}
		archive, err := m.archiveOf(was, side)
		if err != nil {
			return err
		}
		if archive == nil || m.versions[other].Table(archive.Name) != nil {
			continue
		}

		all, kept, err := tablePair{m.Base, m.versions[other], was, t.in[other].Table}.countRows(isUnchanged)
		if err != nil {
			return err
		}
		if kept < all {
			m.FollowsRows = true
			m.addProblem("one side has moved the rows of %s to %s, which would miss the other side's changes of them", was.Name, archive.Name)
		}
	}
	return nil
}

// archiveOf returns the new table of a side that has the rows of an old one, if the table with the old name has lost most of them.
func (m *merger) archiveOf(was *plaindb.Table, side int) (*plaindb.Table, error) {
	version := m.versions[side]
	namesake := version.Table(was.Name)
	if namesake == nil {
		return nil, nil
	}
	archive, err := successorOf(m.Base, version, was)
	if archive == nil {
		return nil, err
	}

	all, kept, err := tablePair{m.Base, version, was, namesake}.countRows(isKept)
	if err != nil || 2*kept >= all {
		return nil, err
	}
	return archive, nil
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
