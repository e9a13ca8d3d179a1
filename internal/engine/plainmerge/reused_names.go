package plainmerge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
)

// The columns of the three versions are matched by their names. That is wrong if a side has renamed a column and has given its old name to
// another one, as with RENAME mass TO mass_g and ADD mass. Then the rows of the other side cannot be merged.

// findReusedNames notes such renames of a table. Where both sides have made one, the column of the base follows it.
func (m *merger) findReusedNames(t *table) (err error) {
	if slices.ContainsFunc(t.in[:], func(f form) bool { return f.Table == nil }) {
		return nil
	}
	was := t.in[base]
	for _, side := range sides {
		t.reused[side], err = reusedNames(tablePair{m.Base, m.versions[side], was.Table, t.in[side].Table})
		if err != nil {
			return err
		}
	}

	slots := slices.Clone(was.slots)
	for _, r := range t.reused[ours] {
		if slices.Contains(t.reused[theirs], r) {
			m.FollowsRows = true
			slots[slices.Index(was.slots, was.slotOf(r.Column))] = t.in[ours].slotOf(r.To)
		}
	}
	if areDistinct := len(slicesx.Set(slots)) == len(slots); areDistinct {
		t.in[base].slots = slots
	}
	return nil
}

// checkReusedNames notes an obstacle if the name of a column means another column on each side, and rows have been written under the old meaning.
func (m *merger) checkReusedNames(t *table) {
	for _, side := range sides {
		for _, r := range t.reused[side] {
			if other := opposite(side); t.changed[other] && !slices.Contains(t.reused[other], r) {
				m.FollowsRows = true
				m.addObstacle("one side has renamed %s.%s to %s, and has given the old name to another column; "+
					"first do the same on the other branch, or give up the writes that wait in a clone and make them again", t.Name, r.Column, r.To)
			}
		}
	}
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
