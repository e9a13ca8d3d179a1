package pgschema

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

func (d *ddl) drop(n *ast.DropStmt) {
	switch d.cascade = n.Behavior == ast.DropBehavior_DROP_CASCADE; n.RemoveType {
	case ast.ObjectType_OBJECT_TABLE, ast.ObjectType_OBJECT_VIEW, ast.ObjectType_OBJECT_INDEX, ast.ObjectType_OBJECT_SEQUENCE, ast.ObjectType_OBJECT_MATVIEW:
		d.dropRelations(n)
	case ast.ObjectType_OBJECT_TYPE:
		for _, item := range n.Objects {
			if e := d.enum(item.GetTypeName().Names, n.MissingOk); e != nil {
				d.dropEnum(e)
			}
		}
	case ast.ObjectType_OBJECT_SCHEMA:
		for _, name := range pgsql.Names(n.Objects) {
			refuseIf(d.deployed(name) != nil || name == "public", "DROP SCHEMA")
			d.skip(n.MissingOk, errorf("3F000", "schema %q does not exist", name))
		}
	case ast.ObjectType_OBJECT_EXTENSION:
		for _, name := range pgsql.Names(n.Objects) {
			refuseIf(extensionComments[name] != "", "dropping the built-in extension "+name)
			d.skip(n.MissingOk, errorf("42704", "extension %q does not exist", name))
		}
	case ast.ObjectType_OBJECT_TRIGGER:
		d.dropTrigger(n.Objects[0].GetList().Items, n.MissingOk)
	case ast.ObjectType_OBJECT_FUNCTION:
		for _, item := range n.Objects {
			d.dropFunction(item.GetObjectWithArgs().Objname, n.MissingOk)
		}
	default:
		panic(unsupported("DROP " + keyword(n.RemoveType)))
	}
}

// dropTrigger drops nothing, but lets a migration make sure that a trigger is absent. names are those of the table and of the trigger.
func (d *ddl) dropTrigger(names []*ast.Node, conditional bool) {
	table, name := rangeVar(names[:len(names)-1]), names[len(names)-1].GetString_().Sval
	s := d.existing(table, conditional)
	if s == nil {
		return
	}
	for _, o := range s.Contract.Schema {
		refuseIf(o.Type == "trigger" && strings.EqualFold(o.Name, name), "DROP TRIGGER")
	}
	d.skip(conditional, errorf("42704", "trigger %q for table %q does not exist", name, table.Relname))
}

// dropFunction is the same for a function.
func (d *ddl) dropFunction(names []*ast.Node, conditional bool) {
	schema, name := pgsql.Qualified(names)
	_, isBuiltIn := pgvalue.Functions(name)
	refuseIf(isBuiltIn || d.Routine("", name) != nil, "DROP FUNCTION")
	for _, s := range d.searched(schema) {
		refuseIf(s.Contract.Action(name) != nil, "DROP FUNCTION")
		for _, f := range s.Contract.Functions {
			refuseIf(strings.EqualFold(f.Name, name), "DROP FUNCTION")
		}
	}
	d.skip(conditional, errorf("42883", "function %s does not exist", name))
}

func (d *ddl) dropRelations(n *ast.DropStmt) {
	var tables []*Table
	for _, item := range n.Objects {
		name := rangeVar(item.GetList().Items)
		s := d.find(name)
		if s == nil {
			state := "42P01"
			if name.Schemaname != "" && name.Schemaname != "public" && d.deployed(name.Schemaname) == nil {
				state = "3F000"
			} else if n.RemoveType == ast.ObjectType_OBJECT_INDEX {
				state = "42704"
			}
			d.skip(n.MissingOk, errorf(state, "%s %q does not exist", strings.ToLower(keyword(n.RemoveType)), name.Relname))
			continue
		}
		switch s.expect(name.Relname, n.RemoveType); n.RemoveType {
		case ast.ObjectType_OBJECT_INDEX:
			t, x := s.index(name.Relname)
			if x.stored == "" {
				panic(errorf("2BP01", "cannot drop index %s because constraint %[1]s on table %s requires it", x.Name, t.Name))
			}
			d.dropReferencesOn(t, x.Name)
			d.removeIndex(t, *x)
		case ast.ObjectType_OBJECT_SEQUENCE:
			q := s.Sequence(name.Relname)
			if q.Identity {
				panic(errorf("2BP01", "cannot drop sequence %s because column %s of table %s requires it", q.Name, q.Column, q.Table))
			}
			d.dropSequence(q)
		default:
			tables = append(tables, s.Table(name.Relname))
		}
	}
	for _, t := range tables {
		d.dropTable(t, tables)
	}
}

// cascadeTo fails unless the statement may drop an object that depends on another one.
func (d *ddl) cascadeTo(dependent, of string) {
	if !d.cascade {
		panic(errorf("2BP01", "cannot drop %s because %s depends on it", of, dependent))
	}
	d.Notice("drop cascades to " + dependent)
}

func (t *Table) is(other *Table) bool { return t.Schema == other.Schema && t.Name == other.Name }

// dropTable drops a table or view, unless it is gone already. named has all that the statement drops.
func (d *ddl) dropTable(t *Table, named []*Table) {
	s := d.schema(t.Schema)
	if t = s.Table(t.Name); t == nil {
		return
	}
	if d.dropViews(s.viewsOn(t, nil), t.Name, named); t.View {
		d.alter(s.Name, "DROP VIEW "+t.path())
		return
	}
	for child, k := range s.references(t.Name) {
		if !slices.ContainsFunc(named, child.is) {
			d.dropReference(child, k, t.Name)
		} else if child != t {
			d.alterTable(child, k.drop())
		}
	}
	d.alter(s.Name, "DROP TABLE "+t.path())
	for _, q := range s.Sequences {
		if q.Table == t.Name {
			d.dropOrphan(q, named)
		}
	}
}

func (d *ddl) dropViews(views []*Table, of string, named []*Table) {
	for _, v := range views {
		if !slices.ContainsFunc(named, v.is) {
			d.cascadeTo("view "+v.Name, of)
		}
		d.dropTable(v, named)
	}
}

func (d *ddl) dropReference(child *Table, k Constraint, of string) {
	d.cascadeTo("constraint "+k.Name+" on table "+child.Name, of)
	d.alterTable(child, k.drop())
}

// dropReferencesOn drops the foreign keys that need an index.
func (d *ddl) dropReferencesOn(t *Table, index string) {
	for child, k := range d.schema(t.Schema).references(t.Name) {
		if slicesx.Find(t.Indexes, k.canUse).Name == index {
			d.dropReference(child, k, index)
		}
	}
}

func (d *ddl) dropColumn(t *Table, name string) {
	c, what := t.column(name), "column "+name+" of table "+t.Name
	for _, generated := range t.generatedFrom(name) {
		d.cascadeTo("column "+generated, what)
		d.dropColumn(d.fresh(t), generated)
	}
	s := d.schema(t.Schema)
	d.dropViews(s.viewsOn(t, c), what, nil)
	for child, k := range s.references(t.Name) {
		if slices.Contains(k.ParentColumns, name) {
			d.dropReference(child, k, what)
		}
	}
	if slices.Contains(t.Key, name) {
		d.alterTable(t, "DROP PRIMARY KEY", "ADD COLUMN "+t.hiddenKeySQL())
		check(d.Validate()) // so the rows stay even if it is their last column
	}
	d.alterTable(t, "DROP COLUMN "+columnSQL(c))
	if q := s.owned(t.Name, name); q != nil {
		d.dropOrphan(q, nil)
	}
}

func (d *ddl) truncate(n *ast.TruncateStmt) {
	named := slicesx.Map(n.Relations, func(n *ast.Node) *Table { return d.table(n.GetRangeVar()) })
	r, _, _ := d.Branch()
	access := must(r.Ledger().Access())
	emptied := map[string]bool{} // false while its children are being emptied
	var empty func(t *Table)
	empty = func(t *Table) {
		if _, seen := emptied[t.path()]; seen {
			return
		} else if !slices.ContainsFunc(named, t.is) {
			if n.Behavior != ast.DropBehavior_DROP_CASCADE {
				panic(errorf("0A000", "cannot truncate a table referenced in a foreign key constraint of table %q", t.Name))
			}
			d.Notice(fmt.Sprintf("truncate cascades to table %q", t.Name))
		}
		s := d.deployed(t.Schema)
		if access.Hides(t.Schema, s.Contract.Table(t.stored)) { // the DELETE would leave the hidden rows
			check(access.Refuse("truncate " + t.Name))
		}
		emptied[t.path()] = false
		for child, k := range s.references(t.Name) {
			if empty(child); !emptied[child.path()] && (k.OnDelete != noAction || !k.Deferred && !child.is(t)) {
				d.breakCycle(child, k)
			}
		}
		d.run("DELETE FROM " + t.path())
		emptied[t.path()] = true
		for _, q := range s.Sequences {
			if n.RestartSeqs && q.Table == t.Name {
				d.restart(q, position{last: q.Start}, false)
			}
		}
	}
	for _, t := range named {
		empty(t)
	}
}

// breakCycle lets the rows of a table that is about to be emptied refer to nothing.
func (d *ddl) breakCycle(t *Table, k Constraint) {
	if name := slicesx.Find(k.Columns, func(name string) bool { return !t.column(name).NotNull }); name != "" {
		d.run("UPDATE " + t.path() + " SET " + columnSQL(t.column(name)) + " = NULL")
	}
}
