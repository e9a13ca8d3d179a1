package plainmerge

import (
	"bytes"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/infer"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
)

// A commit shows a rename as a drop and an addition. The two count as a rename only if their content says so. Otherwise they stay a drop,
// which stops a merge in which the other side has written there.

// links has the renames of a side.
type links []plaindb.Renaming

// tableAfter returns the name that a table of the base has after the renames.
func (l links) tableAfter(name string) string { return l.columnAfter(name, "") }

// columnAfter returns the name that a column of the base has after the renames.
func (l links) columnAfter(table, column string) string {
	for _, r := range l {
		if sameName(r.Table, table) && sameName(r.Column, column) {
			return r.To
		}
	}
	if column == "" {
		return table
	}
	return column
}

// columnBefore returns the name that a column of a side had in a table of the base.
func (l links) columnBefore(table, column string) string {
	for _, r := range l {
		if sameName(r.Table, table) && r.Column != "" && sameName(r.To, column) {
			return r.Column
		}
	}
	return column
}

func sameName(a, b string) bool { return aergosql.Fold(a) == aergosql.Fold(b) }

// renamesBetween infers the renames that lead from one version to a later one.
func renamesBetween(old, new plaindb.Version) (links, error) {
	if old.Source == new.Source {
		return nil, nil
	}
	var found links
	for _, was := range old.Tables {
		if was.Derived {
			continue
		}
		is := new.Table(was.Name)
		if is == nil {
			var err error
			if is, err = successorOf(old, new, was); err != nil {
				return nil, err
			}
			if is == nil {
				continue
			}
			found = append(found, plaindb.Renaming{Table: was.Name, To: is.Name})
		}

		columns, err := renamedColumns(tablePair{old, new, was, is})
		if err != nil {
			return nil, err
		}
		found = append(found, columns...)
	}
	return found, nil
}

// A tablePair has a table in two versions.
type tablePair struct {
	old, new plaindb.Version
	was, is  *plaindb.Table
}

// eachRow calls fn with the value cells of each old row, and of its new version. That may be nil.
func (p tablePair) eachRow(fn func(old, new []any)) error {
	moved, err := p.keylessRows()
	if err != nil {
		return err
	}
	return p.old.Rows.Scan(p.was.Prefix, wire.KeyPrefixEnd(p.was.Prefix), func(key, value []byte) error {
		old, err := p.was.Layout.Cells(value)
		if err != nil {
			return err
		}
		later, _, err := p.new.Rows.Get(slices.Concat(p.is.Prefix, key[len(p.was.Prefix):]))
		if err != nil {
			return err
		}
		new, err := p.is.Layout.Cells(later)
		if err != nil {
			return err
		}

		if len(moved) > 0 {
			id := commonCells(p.was, p.is, old)
			isInPlace := new != nil && commonCells(p.is, p.was, new) == id
			if !isInPlace && moved[id] != nil {
				new = moved[id]
			}
		}
		fn(old, new)
		return nil
	})
}

// keylessRows returns the new rows by their commonCells, if the table has no key. A VACUUM may have moved them.
func (p tablePair) keylessRows() (map[string][]any, error) {
	if !p.is.Columns[p.is.Key[0]].Hidden {
		return nil, nil
	}
	rows := map[string][]any{}
	err := p.new.Rows.Scan(p.is.Prefix, wire.KeyPrefixEnd(p.is.Prefix), func(_, value []byte) error {
		cells, err := p.is.Layout.Cells(bytes.Clone(value))
		if err != nil {
			return err
		}
		rows[commonCells(p.is, p.was, cells)] = cells
		return nil
	})
	return rows, err
}

// commonCells returns the fingerprint of those value cells of a row whose columns another table has too, in the order of their names.
func commonCells(t, other *plaindb.Table, cells []any) string {
	byName := map[string]any{}
	for i, at := range t.Values {
		if name := t.Columns[at].Name; !lacksColumn(other, name) {
			byName[aergosql.Fold(name)] = cells[i]
		}
	}
	return fingerprint(slicesx.Map(slices.Sorted(maps.Keys(byName)), func(name string) any { return byName[name] }))
}

// successorOf returns the only new table that has at least half of the rows of a dropped one, or nil. If the names of the columns agree, one
// row is enough, and without rows they must agree.
func successorOf(old, new plaindb.Version, was *plaindb.Table) (successor *plaindb.Table, err error) {
	for _, is := range new.Tables {
		if is.Derived || old.Table(is.Name) != nil || len(is.Key) != len(was.Key) {
			continue
		}
		pair := tablePair{old, new, was, is}
		places := pair.places()
		all, kept := 0, 0
		err := pair.eachRow(func(old, new []any) {
			all++
			if new != nil && isKept(old, new, places) {
				kept++
			}
		})
		if err != nil {
			return nil, err
		}

		hasOnlyKeys := all == 0 || len(was.Values) == 0
		hasColumns := is.Layout.Extends(was.Layout)
		hasRows := 2*kept >= all || kept > 0 && hasColumns
		if !hasRows || hasOnlyKeys && !hasColumns {
			continue
		}
		if successor != nil {
			return nil, nil
		}
		successor = is
	}
	return successor, nil
}

// places returns for each old value the place of the new one with its name, or else its own place. That is -1 for a hidden rowid.
func (p tablePair) places() (places []int) {
	for from, at := range p.was.Values {
		was := p.was.Columns[at]
		to := valueIndex(p.is, was.Name)
		switch {
		case was.Hidden:
			to = -1
		case to < 0:
			to = from
		}
		places = append(places, to)
	}
	return places
}

// isKept tells whether a new row has all cells of an old one, or at least half of those that are not usual.
func isKept(old, new []any, places []int) bool {
	telling, equal, differing := 0, 0, 0
	for from, to := range places {
		if to < 0 {
			continue
		}
		isEqual := to < len(new) && sameCell(old[from], new[to])
		if !isEqual {
			differing++
		}
		if infer.IsUsual(old[from]) {
			continue
		}
		telling++
		if isEqual {
			equal++
		}
	}
	return differing == 0 || equal > 0 && 2*equal >= telling
}

// renamedColumns returns the renames among the columns of a table.
func renamedColumns(p tablePair) (found links, err error) {
	if len(p.was.Key) != len(p.is.Key) {
		return nil, nil
	}
	for i, at := range p.was.Key {
		was, is := p.was.Columns[at], p.is.Columns[p.is.Key[i]]
		isReplaced := lacksColumn(p.is, was.Name) && lacksColumn(p.was, is.Name)
		if isReplaced && at == p.is.Key[i] && was.Declared == is.Declared && !was.Hidden && !is.Hidden {
			found = append(found, plaindb.Renaming{Table: p.was.Name, Column: was.Name, To: is.Name})
		}
	}

	for from, at := range p.was.Values {
		was := p.was.Columns[at]
		if was.Hidden || !lacksColumn(p.is, was.Name) {
			continue
		}
		to, err := newNameOf(p, from)
		if err != nil {
			return nil, err
		}
		isTaken := slices.ContainsFunc(found, func(r plaindb.Renaming) bool { return r.To == to })
		if to != "" && !isTaken {
			found = append(found, plaindb.Renaming{Table: p.was.Name, Column: was.Name, To: to})
		}
	}
	return found, nil
}

func lacksColumn(t *plaindb.Table, name string) bool {
	return !slices.ContainsFunc(t.Columns, func(c plaindb.Column) bool { return sameName(c.Name, name) })
}

// newNameOf returns the new column that has the values of a dropped one, or "". Of several such columns, only one in its place counts.
func newNameOf(p tablePair, from int) (string, error) {
	oldIDs, err := p.old.ColumnIDs(p.was)
	if err != nil {
		return "", err
	}
	newIDs, err := p.new.ColumnIDs(p.is)
	if err != nil {
		return "", err
	}
	oldID := oldIDs[aergosql.Fold(p.was.Columns[p.was.Values[from]].Name)]

	var names []string
	for to, at := range p.is.Values {
		is := p.is.Columns[at]
		if is.Hidden || !lacksColumn(p.was, is.Name) {
			continue
		}
		if newID := newIDs[aergosql.Fold(is.Name)]; oldID != "" && newID != "" { // a table file has recorded which column it is
			if newID == oldID {
				return is.Name, nil
			}
			continue
		}
		hasValues, err := hasValuesOf(p, from, to)
		switch {
		case err != nil:
			return "", err
		case hasValues && to == from:
			return is.Name, nil
		case hasValues:
			names = append(names, is.Name)
		}
	}
	if len(names) != 1 {
		return "", nil
	}
	return names[0], nil
}

// hasValuesOf tells whether a new column has the values of an old one. Flags and empty cells are equal by chance, so they must all be equal, and
// vary or be in one place. Of other values, half are enough, because rows may have been edited since.
func hasValuesOf(p tablePair, from, to int) (bool, error) {
	fallback := p.is.Columns[p.is.Values[to]].Default
	telling, equal, differing := 0, 0, 0
	usual := map[any]bool{}
	err := p.eachRow(func(old, new []any) {
		if new == nil {
			return
		}
		isEqual := sameCell(old[from], new[to])
		if !isEqual {
			differing++
		}
		if infer.IsUsual(old[from]) {
			usual[old[from]] = true
		} else if !sameCell(old[from], fallback) {
			telling++
			if isEqual {
				equal++
			}
		}
	})
	isTelling := len(usual) > 1 || p.isInMiddlePlace(from, to)
	return equal > 0 && 2*equal >= telling || differing == 0 && isTelling, err
}

// isInMiddlePlace tells whether a new column has the place and the type of an old one, before a column that has stayed. ADD COLUMN cannot do that.
func (p tablePair) isInMiddlePlace(from, to int) bool {
	was, is := p.was.Values[from], p.is.Values[to]
	hasStayed := func(c plaindb.Column) bool { return !c.Hidden && !lacksColumn(p.was, c.Name) }
	return was == is && p.was.Columns[was].Declared == p.is.Columns[is].Declared && slices.ContainsFunc(p.is.Columns[is+1:], hasStayed)
}
