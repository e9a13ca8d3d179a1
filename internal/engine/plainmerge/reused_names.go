package plainmerge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
)

// The columns of the three versions are matched by their names. That is wrong if a side has renamed a column and has given its old name to
// another one, as with RENAME mass TO mass_g and ADD mass. Then the rows of the other side cannot be merged.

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
