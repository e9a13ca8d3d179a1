package compiler

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Without triggers, SQLite's program for a write to a table can involve only that table, the tables that refer to it directly or
// through others, and the parents of all these. If none of them has changed, nor any of their indexes, checkDML has the same
// result and takes the same work as before.

// checkedDML says that the statements of tableDML have compiled for a table.
type checkedDML struct {
	involved []uint64 // the ids of the parts
	work     uint64
}

// relatedTable is a table of one version, with its indexes and the tables on both sides of its foreign keys.
type relatedTable struct {
	*part
	ids               []uint64 // of itself and its indexes
	parents, children []*relatedTable

	involved []uint64 // for checkedDML, if its statements have to be prepared
	isNeeded bool     // the scratch database has to have it

	reachedFrom, listedFor *relatedTable // the marks of appendInvolved
}

// relatedTables returns the tables in the order of the schema, and by their names in small letters.
func (a *assembly) relatedTables() ([]relatedTable, map[string]*relatedTable) {
	list, byName := make([]relatedTable, len(a.tables)), make(map[string]*relatedTable, len(a.tables))
	for i, p := range a.ordered {
		if p.table != nil {
			list[i].part = p
			byName[p.tableName] = &list[i]
		}
		t := byName[p.tableName]
		t.ids = append(t.ids, p.id)
	}

	for i := range list {
		t := &list[i]
		for _, k := range ir.ForeignKeys(t.table) {
			parent := byName[k.Parent]
			t.parents = append(t.parents, parent)
			parent.children = append(parent.children, t)
		}
	}
	return list, byName
}

// appendInvolved appends the tables that a write to the table first involves if it reaches t.
func (t *relatedTable) appendInvolved(list []*relatedTable, first *relatedTable) []*relatedTable {
	add := func(x *relatedTable) {
		if x.listedFor != first {
			x.listedFor = first
			list = append(list, x)
		}
	}
	t.reachedFrom = first
	add(t)
	for _, parent := range t.parents {
		add(parent)
	}
	for _, child := range t.children {
		if child.reachedFrom != first {
			list = child.appendInvolved(list, first)
		}
	}
	return list
}

// checkSchema has the steps of compile from boundSchema to checkDML.
func (a *assembly) checkSchema() error {
	hasTriggers := slices.ContainsFunc(a.objects, func(o *object) bool { return o.Type == "trigger" })
	tables, byName := a.relatedTables()
	knownWork := a.chooseDML(tables, hasTriggers)

	if err := a.declareNeeded(byName); err != nil {
		return err
	}
	if err := run(a.createObjects, a.checkStoredTables, a.checkForeignKeyTypes); err != nil {
		return err
	}

	a.steps += knownWork
	for _, t := range a.prepared {
		work, err := a.prepareDML(t.table.Name)
		if err != nil {
			return err
		}
		if !hasTriggers {
			t.checked.Store(&checkedDML{t.involved, work})
		}
	}
	return a.checkDML() // of the views and triggers
}

// chooseDML lists the tables whose statements have to be prepared in a.prepared, and returns the work of the others.
func (a *assembly) chooseDML(tables []relatedTable, hasTriggers bool) (knownWork uint64) {
	var involved []*relatedTable
	var ids []uint64
	for i := range tables {
		t := &tables[i]
		involved, ids = t.appendInvolved(involved[:0], t), ids[:0]
		for _, x := range involved {
			ids = append(ids, x.ids...)
		}
		if known := t.checked.Load(); !hasTriggers && known != nil && slices.Equal(known.involved, ids) {
			knownWork += known.work
			continue
		}

		t.involved = slices.Clone(ids)
		a.prepared = append(a.prepared, t)
		for _, x := range involved {
			x.isNeeded = true
		}
	}
	return knownWork
}

// declareNeeded opens the scratch database. It gets all tables if the contract has other SQL.
func (a *assembly) declareNeeded(tables map[string]*relatedTable) error {
	hasOtherSQL := len(a.objects) > 0 || a.hasCode()
	var rows []sqlite.SchemaRow
	for _, p := range a.ordered {
		if hasOtherSQL || tables[p.tableName].isNeeded {
			rows = append(rows, p.schemaRows()...)
		}
	}

	if err := a.open(); err != nil {
		return err
	}
	return a.conn.Declare(rows)
}

// prepareDML prepares the statements of tableDML, and returns their work.
func (c *compiler) prepareDML(table string) (work uint64, err error) {
	before := c.work()
	for _, sql := range c.tableDML(table) {
		st, err := c.prepare(sql)
		if err != nil {
			return 0, err
		}
		if err := st.Finalize(); err != nil {
			return 0, err
		}
	}
	return c.work() - before, nil
}
