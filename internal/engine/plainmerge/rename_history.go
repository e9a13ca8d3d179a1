package plainmerge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
)

// Later edits can hide a rename from a comparison of two versions. The commit that has made it still shows it.

// A migration is a commit that changes the schema.
type migration struct {
	Commit
	renames links
}

// renamesOf returns the renames that lead from the base to a side. It reads the commits only if something seems to be dropped,
// or a column to be renamed.
func (m *merger) renamesOf(side int) (links, error) {
	version := m.versions[side]
	found, err := renamesBetween(m.Base, version)
	if err != nil {
		return nil, err
	}
	isOfColumn := func(r plaindb.Renaming) bool { return r.Column != "" }
	if len(lostNames(m.Base, version, found)) == 0 && !slices.ContainsFunc(found, isOfColumn) {
		return found, nil
	}
	migrations, err := migrationsIn(m.histories[side])
	if err != nil {
		return nil, err
	}
	found = slices.DeleteFunc(found, func(r plaindb.Renaming) bool { // a later column has equal values by chance
		return isOfColumn(r) && Renames{migrations}.IsDroppedForGood(m.Base.Table(r.Table), r.Column)
	})

	for _, lost := range lostNames(m.Base, version, found) {
		now, isKept := lost.after(migrations)
		if isKept && lost.column == "" && m.Base.Table(now.table) == nil && now.isIn(version) {
			found = found.with(plaindb.Renaming{Table: lost.table, To: now.table})
		}
	}
	for _, lost := range lostNames(m.Base, version, found) { // it now has the columns of the renamed tables
		now, isKept := lost.after(migrations)
		if !isKept || lost.column == "" || !sameName(now.table, found.tableAfter(lost.table)) {
			continue
		}
		if lacksColumn(m.Base.Table(lost.table), now.column) && now.isIn(version) {
			found = found.with(plaindb.Renaming{Table: lost.table, Column: lost.column, To: now.column})
		}
	}
	return found, nil
}

// with adds a rename, unless another one leads to the same name.
func (l links) with(r plaindb.Renaming) links {
	isTaken := slices.ContainsFunc(l, func(other plaindb.Renaming) bool {
		isSameScope := r.Column == "" && other.Column == "" || r.Column != "" && other.Column != "" && other.Table == r.Table
		return isSameScope && sameName(other.To, r.To)
	})
	if isTaken {
		return l
	}
	return append(l, r)
}

// lostNames returns the tables of a version that a later one lacks after some renames, and the columns that it lacks in the other tables.
func lostNames(old, new plaindb.Version, renames links) (lost []columnName) {
	if old.Source == new.Source {
		return nil
	}
	for _, was := range old.Tables {
		if was.Derived || was.Internal {
			continue
		}
		is := new.Table(renames.tableAfter(was.Name))
		if is == nil {
			lost = append(lost, columnName{table: was.Name})
			continue
		}
		for _, c := range was.Columns {
			if !c.Hidden && lacksColumn(is, renames.columnAfter(was.Name, c.Name)) {
				lost = append(lost, columnName{was.Name, c.Name})
			}
		}
	}
	return lost
}

func migrationsIn(h History) ([]migration, error) {
	commits, err := h.Commits()
	if err != nil {
		return nil, err
	}
	return migrationsOf(commits)
}

func migrationsOf(commits []Commit) (list []migration, err error) {
	for _, c := range commits {
		if c.Before.Source == c.After.Source {
			continue
		}
		renames, err := renamesBetween(c.Before, c.After)
		if err != nil {
			return nil, err
		}
		list = append(list, migration{c, renames})
	}
	return list, nil
}

// notePassingNames notes the names that the commits of a side have given to a renamed table.
func (t *table) notePassingNames(side int, commits []Commit) error {
	was, is := t.in[base].Table, t.in[side].Table
	if was == nil || is == nil || sameName(was.Name, is.Name) || t.passingNames[side] != nil {
		return nil
	}
	migrations, err := migrationsOf(commits)
	if err != nil {
		return err
	}
	name := was.Name
	for _, step := range migrations {
		name = step.renames.tableAfter(name)
		t.passingNames[side] = append(t.passingNames[side], name)
	}
	return nil
}

// A columnName names a column, or with an empty column a table.
type columnName struct{ table, column string }

func (n columnName) isIn(v plaindb.Version) bool {
	t := v.Table(n.table)
	return t != nil && (n.column == "" || !lacksColumn(t, n.column))
}

// arrivalIn returns the commit that has first given a side the column. It is nil if the side had the column before its commits, or never.
func (n columnName) arrivalIn(commits []Commit) *Commit {
	for _, c := range commits {
		if n.isIn(c.Before) {
			return nil
		}
		if n.isIn(c.After) {
			return &c
		}
	}
	return nil
}

// after returns the name after some migrations. isKept is false if one of them drops it.
func (n columnName) after(migrations []migration) (_ columnName, isKept bool) {
	for _, step := range migrations {
		if !n.isIn(step.Before) { // the side has got it later
			continue
		}
		if n.column != "" {
			n.column = step.renames.columnAfter(n.table, n.column)
		}
		n.table = step.renames.tableAfter(n.table)
		if !n.isIn(step.After) {
			return n, false
		}
	}
	return n, true
}

// Renames has the renames that some commits have made. The zero value has none.
type Renames struct{ migrations []migration }

// RenamesIn infers the renames of successive commits, also of columns whose old names other columns get in the same commit.
func RenamesIn(commits []Commit) (Renames, error) {
	migrations, err := migrationsOf(commits)
	if err != nil {
		return Renames{}, err
	}
	for i, step := range migrations {
		for _, was := range step.Before.Tables {
			is := step.After.Table(step.renames.tableAfter(was.Name))
			if is == nil || was.Derived {
				continue
			}
			reused, err := reusedNames(tablePair{step.Before, step.After, was, is})
			if err != nil {
				return Renames{}, err
			}
			for _, r := range reused {
				r.Table = was.Name
				migrations[i].renames = migrations[i].renames.with(r)
			}
		}
	}
	return Renames{migrations}, nil
}

// Table returns the new name of a table, or "" if it was dropped or has kept its name.
func (r Renames) Table(name string) string {
	now, isKept := columnName{table: name}.after(r.migrations)
	if !isKept || now.table == name {
		return ""
	}
	return now.table
}

// Column is Table for a column. table is the name before the commits.
func (r Renames) Column(table, name string) string {
	now, isKept := columnName{table, name}.after(r.migrations)
	if !isKept || now.column == name {
		return ""
	}
	return now.column
}

// IsDroppedForGood tells whether a commit has dropped a column of an earlier table, and has left no new column that could have its values.
func (r Renames) IsDroppedForGood(was *plaindb.Table, name string) bool {
	dropped := columnName{was.Name, name}
	isNew := func(c column) bool { return lacksColumn(was, c.Name) }
	return slices.ContainsFunc(r.migrations, func(step migration) bool {
		is := step.After.Table(was.Name)
		return is != nil && dropped.isIn(step.Before) && lacksColumn(is, name) && !slices.ContainsFunc(is.Columns, isNew)
	})
}
