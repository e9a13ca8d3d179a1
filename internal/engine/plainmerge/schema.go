package plainmerge

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/infer"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
)

// mergeSchemas sets the schema of the result.
func (m *merger) mergeSchemas() (err error) {
	for _, side := range sides {
		if m.links[side], err = m.renamesOf(side); err != nil {
			return err
		}
	}
	if m.Theirs.Source == m.Base.Source {
		m.Schema = m.Ours.Schema
		return nil
	}

	if err := m.checkPickedRenames(); err != nil || len(m.Obstacles) > 0 {
		return err
	}

	source, err := m.mergedSource()
	if err == nil && len(m.Obstacles) == 0 {
		m.Schema, err = m.Compile(m.Ours.Name, source)
	}
	if fault.Is(err, fault.UnsupportedDatabase) {
		m.addObstacle("the two schemas do not fit together: %s", fault.Of(err).What)
		return nil
	}
	return err
}

// checkPickedRenames notes an obstacle if a picked commit renames a column that ours has never had. That would otherwise count as a drop.
func (m *merger) checkPickedRenames() error {
	if !m.IsPick {
		return nil
	}
	lost := lostNames(m.Base, m.Ours.Version, m.links[ours])
	for _, r := range m.links[theirs] {
		name := columnName{r.Table, r.Column}
		if r.Column == "" || !slices.Contains(lost, name) {
			continue
		}

		commits, err := m.Ours.Commits()
		if err != nil {
			return err
		}
		hasNewName := columnName{m.links[ours].tableAfter(r.Table), r.To}.isIn(m.Ours.Version)
		hasDropped := slices.ContainsFunc(commits, func(c Commit) bool { return name.isIn(c.Before) })
		if !hasNewName && !hasDropped {
			m.FollowsRows = true
			m.addObstacle("it renames the column %s.%s, which an earlier commit has added; pick that one first", r.Table, r.Column)
		}
	}
	return nil
}

// mergedSource gives all three versions the names of both sides, and then merges their declarations.
func (m *merger) mergedSource() (string, error) {
	if m.Ours.Source == m.Base.Source {
		return m.Theirs.Source, nil
	}
	for _, r := range m.links[ours] {
		other := m.links[theirs].columnAfter(r.Table, r.Column)
		if old := cmp.Or(r.Column, r.Table); !sameName(other, old) && !sameName(other, r.To) {
			m.FollowsRows = true
			m.addObstacle("one side has renamed %s to %s, and the other one to %s", old, r.To, other)
			return "", nil
		}
	}

	var sources [3]string
	for _, v := range versions {
		renamed, err := m.versions[v].Renamed(m.missingRenames(v))
		if err != nil {
			return "", err
		}
		sources[v] = cmp.Or(renamed, plaindb.Empty)
	}
	source, conflicts, err := plaindb.MergeByColumn(sources[base], sources[ours], sources[theirs])
	if len(conflicts) > 0 {
		m.addObstacle("both sides have changed %s in different ways", strings.Join(conflicts, ", "))
	}
	return source, err
}

// missingRenames returns the renames of the sides that a version lacks, with its own names of the tables.
func (m *merger) missingRenames(version int) (missing []plaindb.Renaming) {
	own := m.links[version]
	for _, r := range slices.Concat(m.links[ours], m.links[theirs]) {
		isDone := slices.Contains(own, r)
		r.Table = own.tableAfter(r.Table)
		if !isDone && !slices.Contains(missing, r) {
			missing = append(missing, r)
		}
	}
	return missing
}

// finalName returns the name that a column of the base, or with an empty column a table, has in the result.
func (m *merger) finalName(table, column string) string {
	if name := m.links[ours].columnAfter(table, column); !sameName(name, cmp.Or(column, table)) {
		return name
	}
	return m.links[theirs].columnAfter(table, column)
}

// matchTables finds each merged table in the three versions, and removes the rows of the tables that the result lacks.
func (m *merger) matchTables() error {
	m.triggers = infer.TriggersOf(m.Schema)
	origins := map[string]*plaindb.Table{}
	for _, was := range m.Base.Tables {
		name := m.finalName(was.Name, "")
		origins[aergosql.Fold(name)] = was
		if m.Table(name) != nil || was.Derived {
			continue
		}
		if err := m.checkDropped(was); err != nil {
			return err
		}
	}

	var all []*table
	for _, merged := range m.Tables {
		if merged.Derived {
			continue
		}
		t, err := m.newTable(merged, origins[aergosql.Fold(merged.Name)])
		if err != nil {
			return err
		}
		all, m.byName[aergosql.Fold(merged.Name)] = append(all, t), t
	}
	for _, t := range all {
		m.findReferences(t)
		m.findForeignKeys(t)
		m.findCounters(t)
	}
	m.tables = all
	m.placeRules()
	m.findSuspects()
	m.tables = parentsFirst(all)

	for _, t := range m.Ours.Tables {
		if now := m.Table(t.Name); now != nil && now.Layout.Extends(t.Layout) {
			continue
		}
		if err := m.removeRows(t); err != nil {
			return err
		}
	}
	return nil
}

// checkDropped notes a problem if a side has inserted or changed rows of a table that the other one has dropped. If that has a new
// table, the rows may be there now, so a deletion counts too.
func (m *merger) checkDropped(was *plaindb.Table) error {
	for _, side := range sides {
		if name := m.links[side].tableAfter(was.Name); name != was.Name {
			m.addProblem("one side has dropped the table %s, and the other one has renamed it to %s", was.Name, name)
		}
		is := m.versions[side].Table(was.Name)
		if is == nil {
			continue
		}
		mayBeRenamed := m.hasNewTable(opposite(side))
		err := prolly.Diff(m.Base.Rows, m.versions[side].Rows, is.Prefix, wire.KeyPrefixEnd(is.Prefix), func(_, _, new []byte) error {
			if new == nil && !mayBeRenamed {
				return nil
			}
			m.addProblem("one side has dropped the table %s, and the other one has written to it", was.Name)
			return fault.ErrEnough
		})
		if err := fault.Enough(err); err != nil {
			return err
		}
	}
	return nil
}

// hasNewTable tells whether a side has a table that is none of the base.
func (m *merger) hasNewTable(side int) bool {
	return slices.ContainsFunc(m.versions[side].Tables, func(t *plaindb.Table) bool {
		isRenamed := slices.ContainsFunc(m.links[side], func(r plaindb.Renaming) bool { return r.Column == "" && r.To == t.Name })
		return !t.Derived && !t.Internal && m.Base.Table(t.Name) == nil && !isRenamed
	})
}

// removeRows deletes all rows that a table has in ours.
func (m *merger) removeRows(t *plaindb.Table) error {
	return m.Ours.Rows.Scan(t.Prefix, wire.KeyPrefixEnd(t.Prefix), func(key, _ []byte) error {
		m.edits[string(key)] = nil
		return nil
	})
}

// parentsFirst orders tables so that each comes after those to which it refers, as far as there is no cycle.
func parentsFirst(all []*table) (ordered []*table) {
	visited := map[*table]bool{}
	var visit func(*table)
	visit = func(t *table) {
		if visited[t] {
			return
		}
		visited[t] = true
		for _, r := range t.references {
			visit(r.parent)
		}
		for _, key := range t.foreignKeys { // in a cycle, the order of the references is the one that matters
			if !key.parent.dependsOn(t, map[*table]bool{}) {
				visit(key.parent)
			}
		}
		ordered = append(ordered, t)
	}
	for _, t := range all {
		visit(t)
	}
	return ordered
}
