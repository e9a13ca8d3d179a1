package plainmerge

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/infer"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
)

// Triggers do not run in a merge, because each side has signed what they wrote there. But their text shows which cells depend on others.

type trigger = infer.Trigger

// checkUnknownTriggers notes a problem if a trigger that the parser cannot read may have fired on a side. It may keep a counter, or have
// copied the number of a row.
func (m *merger) checkUnknownTriggers() {
	for _, x := range m.triggers {
		t := m.tableNamed(x.Table) // nil for a view
		mayHaveFired := t == nil || t.changed[ours] || t.changed[theirs]
		if x.IsUnknown && mayHaveFired {
			m.addProblem("the merge cannot read the trigger %s, so it cannot tell which cells depend on the rows of %s", x.Name, x.Table)
		}
	}
}

// findCounters sets the counters of a table.
func (m *merger) findCounters(t *table) {
	writers := filter(m.triggers, func(x trigger) bool { return x.Mentions(t.Name) })
	for _, s := range t.slots[:t.width()] {
		t.counters = append(t.counters, filter(writers, func(x trigger) bool { return x.AddsTo(t.Name, s.Name) }))
	}
}

// numberSourceOf returns the table whose triggers insert the number of their row into a column, or nil. place is that of the column in an
// INSERT without names. A column that also gets other values has no such table.
func (m *merger) numberSourceOf(target, name string, place int) *table {
	return m.sourceOf(target, name, place, (*table).ifNumberedBy)
}

// referenceSourceOf is numberSourceOf, but the triggers may also insert a foreign key of their row. It then returns the parent table.
func (m *merger) referenceSourceOf(target, name string, place int) *table {
	return m.sourceOf(target, name, place, func(t *table, column string) *table {
		return cmp.Or(t.ifNumberedBy(column), m.numberedParent(t, column))
	})
}

// sourceOf returns the table that numbered gives for all the cells of their rows that triggers insert into a column, or nil.
func (m *merger) sourceOf(target, name string, place int, numbered func(t *table, column string) *table) (source *table) {
	for _, x := range m.triggers {
		for _, cell := range x.InsertedCells(target, name, place) {
			t := m.tableNamed(x.Table)
			if t == nil || cell == "" {
				return nil
			}
			found := numbered(t, cell)
			if found == nil || source != nil && source != found {
				return nil
			}
			source = found
		}
	}
	return source
}

// ifNumberedBy returns the table if a column has its rowid, and otherwise nil.
func (t *table) ifNumberedBy(column string) *table {
	if slices.Contains(rowidNames, column) || t.KeyIsRowid() && sameName(column, t.slots[0].Name) {
		return t
	}
	return nil
}

var rowidNames = []string{"rowid", "_rowid_", "oid"}

// triggersUseRowidOf tells whether a trigger of a table writes its rowid anywhere but into a full-text index that is rebuilt from the table.
func (m *merger) triggersUseRowidOf(t *table) bool {
	usesRowid := func(statement *sqltype.Usage) bool {
		isRebuilt := func(v *plaindb.Virtual) bool { return v.External && v.Root != nil && statement.Mentions(v.Name) }
		return slices.ContainsFunc(rowidNames, statement.Mentions) && !slices.ContainsFunc(m.Virtual, isRebuilt)
	}
	return slices.ContainsFunc(m.triggers, func(x trigger) bool {
		return sameName(x.Table, t.Name) && slices.ContainsFunc(x.Statements, usesRowid)
	})
}

// feedersOf returns the tables from whose rows a virtual table is filled.
func (m *merger) feedersOf(v *plaindb.Virtual) (list []*table) {
	for _, x := range m.triggers {
		if t := m.tableNamed(x.Table); t != nil && x.Mentions(v.Name) && !slices.Contains(list, t) {
			list = append(list, t)
		}
	}
	if t := m.contentOf(v); t != nil && !slices.Contains(list, t) {
		list = append(list, t)
	}
	return list
}

// contentOf returns the table that a full-text index with external content names, or nil.
func (m *merger) contentOf(v *plaindb.Virtual) *table {
	if !v.External {
		return nil
	}
	return m.tableNamed(v.Content)
}
