package plainmerge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
)

// The columns of the three versions are matched by their names. That is wrong if a side has renamed a column and has given its old name to
// another one, as with RENAME mass TO mass_g and ADD mass. It is also wrong after DROP a and RENAME b TO a.
// Then the rows of the other side cannot be merged.

// findReusedNames notes such renames of a table. Where both sides have made one, the column of the base follows it.
func (m *merger) findReusedNames(t *table) (err error) {
	if slices.ContainsFunc(t.in[:], func(f form) bool { return f.Table == nil }) {
		return nil
	}
	was := t.in[base]
	for _, side := range sides {
		t.reused[side], err = m.reusedNamesOn(side, t)
		if err != nil {
			return err
		}
	}

	slots := slices.Clone(was.slots)
	for _, r := range t.reused[ours] {
		if !slices.Contains(t.reused[theirs], r) {
			continue
		}
		m.FollowsRows = true
		from, to := was.slotOf(r.Column), t.in[ours].slotOf(r.To)
		slots[slices.Index(was.slots, from)] = to
		if replaced := slices.Index(was.slots, to); replaced >= 0 && t.slots[from].isDropped {
			slots[replaced] = from
		}
	}
	if areDistinct := len(slicesx.Set(slots)) == len(slots); !areDistinct {
		m.addObstacle("both sides have given names of columns in %s to other columns, and their values do not show which is which", t.Name)
		return nil
	}
	t.in[base].slots = slots
	return nil
}

// reusedNamesOn returns the renames of a side after which a name means another column.
//
// A side that has added the column b, and has then got the column a from a merge, has b where the base has a. That looks like RENAME a TO b
// and ADD a. Its commits show that it had b first, so only what it has done since it got a counts.
func (m *merger) reusedNamesOn(side int, t *table) (confirmed []plaindb.Renaming, err error) {
	version, is := m.versions[side], t.in[side].Table
	found, err := reusedNames(tablePair{m.Base, version, t.in[base].Table, is})
	if err != nil || len(found) == 0 {
		return nil, err
	}
	commits, err := m.histories[side].Commits()
	if err != nil {
		return nil, err
	}

	for _, r := range found {
		arrival := columnName{is.Name, r.Column}.arrivalIn(commits)
		if arrival == nil || !(columnName{is.Name, r.To}).isIn(arrival.Before) {
			confirmed = append(confirmed, r)
			continue
		}
		since, err := renamesLike(r, tablePair{arrival.After, version, arrival.After.Table(is.Name), is})
		if err != nil {
			return nil, err
		}
		confirmed = append(confirmed, since...)
	}
	return confirmed, nil
}

// renamesLike returns what a pair of tables shows of a suspected rename: the rename itself if the values have moved, or else another one
// after which the name means another column.
func renamesLike(r plaindb.Renaming, p tablePair) ([]plaindb.Renaming, error) {
	from, to := valueIndex(p.was, r.Column), valueIndex(p.is, r.To)
	if from < 0 || to < 0 {
		return []plaindb.Renaming{r}, nil // a change of the key hides the values
	}
	hasMoved, err := hasValuesOf(p, from, to)
	if err != nil {
		return nil, err
	}
	if hasMoved {
		return []plaindb.Renaming{r}, nil
	}

	others, err := reusedNames(p)
	return slices.DeleteFunc(others, func(other plaindb.Renaming) bool { return !sameName(other.Column, r.Column) }), err
}

// valueIndex returns the index of a column among the values of a table, or -1.
func valueIndex(t *plaindb.Table, name string) int {
	return slices.IndexFunc(t.Values, func(at int) bool { return sameName(t.Columns[at].Name, name) })
}

// checkReusedNames notes an obstacle if the name of a column means another column on each side, and rows have been written under the old meaning.
func (m *merger) checkReusedNames(t *table) {
	for _, side := range sides {
		for _, r := range t.reused[side] {
			if other := opposite(side); t.changed[other] && !slices.Contains(t.reused[other], r) {
				m.FollowsRows = true
				m.addObstacle("one side has renamed %s.%s to %s, and one of these names means another column on each side; "+
					"first do the same on the other branch, or give up the writes that wait in a clone and make them again", t.Name, r.Column, r.To)
			}
		}
	}
}

// reusedNames returns the renames after which a name means another column.
func reusedNames(p tablePair) ([]plaindb.Renaming, error) {
	given, err := namesGivenAway(p)
	if err != nil {
		return nil, err
	}
	taken, err := namesTakenOver(p)
	return slices.Concat(given, taken), err
}

// namesTakenOver returns the renames of the columns that have got the name of another one, and whose own names are gone.
func namesTakenOver(p tablePair) (found []plaindb.Renaming, err error) {
	for from, at := range p.was.Values {
		gone := p.was.Columns[at]
		if gone.Hidden || !lacksColumn(p.is, gone.Name) {
			continue
		}
		name, err := nameTakenBy(p, from)
		if err != nil {
			return nil, err
		}
		if name != "" {
			found = append(found, plaindb.Renaming{Column: gone.Name, To: name})
		}
	}
	return found, nil
}

// nameTakenBy returns a name of both versions under which the new one has the values of another old column, and never its own. It returns
// "" if there is none.
func nameTakenBy(p tablePair, from int) (string, error) {
	places := p.places()
	counts := make([]struct{ taken, own, edited int }, len(places))
	err := p.eachRow(func(old, new []any) {
		for namesake, to := range places {
			switch {
			case to < 0, to >= len(new), sameCell(old[from], old[namesake]):
			case sameCell(new[to], old[from]):
				counts[namesake].taken++
			case sameCell(new[to], old[namesake]):
				counts[namesake].own++
			default:
				counts[namesake].edited++
			}
		}
	})
	if err != nil {
		return "", err
	}

	for namesake, n := range counts {
		name := p.was.Columns[p.was.Values[namesake]].Name
		if n.own == 0 && n.taken > 0 && n.taken >= n.edited && !lacksColumn(p.is, name) {
			return name, nil
		}
	}
	return "", nil
}

// namesGivenAway returns the renames of the columns whose old names other columns have now. A renamed column keeps its place and its values.
func namesGivenAway(p tablePair) (found []plaindb.Renaming, err error) {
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
