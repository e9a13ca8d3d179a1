package pgschema

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// ddl runs one statement. Its methods panic with a failure, which Apply recovers.
type ddl struct {
	Host
	cascade bool // the statement, or its current action, drops what depends on an object
	locked  []string
	retyped []string // the columns whose types the statement has changed

	actions  []*ast.AlterTableCmd // those of an ALTER TABLE that have not run yet
	detached []func()             // see detachExpressions
}

type failure struct{ error }

// catch is deferred. It recovers a failure, and stores its error.
func catch(err *error) {
	switch p := recover().(type) {
	case nil:
	case failure:
		*err = p.error
	default:
		panic(p)
	}
}

func check(err error) {
	if err != nil {
		panic(failure{err})
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func errorf(state, format string, args ...any) failure {
	return failure{pgvalue.Errorf(state, format, args...)}
}

func unsupported(feature string) failure { return failure{pgvalue.Unsupported("%s", feature)} }

func refuseIf(used bool, feature string) {
	if used {
		panic(unsupported(feature))
	}
}

// Handles reports whether a statement is one for Apply: DDL, COMMENT, TRUNCATE, CREATE TABLE AS or SET CONSTRAINTS.
func Handles(p pgsql.Parsed) bool { return new(ddl).handler(p) != nil }

// Apply runs such a statement, and returns its command tag. The caller has a transaction open, and undoes it after an error.
func Apply(h Host, p pgsql.Parsed) (tag string, err error) {
	defer catch(&err)
	return (&ddl{Host: h}).handler(p)(), nil
}

// handler returns the function that runs a statement and gives its tag, or nil.
func (d *ddl) handler(p pgsql.Parsed) func() string {
	switch n := p.GetNode().(type) {
	case *ast.Node_CreateStmt:
		return tagged("CREATE TABLE", d.createTable, n.CreateStmt)
	case *ast.Node_CreateTableAsStmt:
		return func() string { return d.createTableAs(n.CreateTableAsStmt) }
	case *ast.Node_AlterTableStmt:
		return tagged("ALTER "+keyword(n.AlterTableStmt.Objtype), d.alterRelation, n.AlterTableStmt)
	case *ast.Node_IndexStmt:
		return tagged("CREATE INDEX", d.createIndex, n.IndexStmt)
	case *ast.Node_ViewStmt:
		return tagged("CREATE VIEW", d.createView, n.ViewStmt)
	case *ast.Node_CreateEnumStmt:
		return tagged("CREATE TYPE", d.createEnum, n.CreateEnumStmt)
	case *ast.Node_AlterEnumStmt:
		return tagged("ALTER TYPE", d.alterEnum, n.AlterEnumStmt)
	case *ast.Node_CreateSeqStmt:
		return tagged("CREATE SEQUENCE", d.createSequence, n.CreateSeqStmt)
	case *ast.Node_AlterSeqStmt:
		return tagged("ALTER SEQUENCE", d.alterSequence, n.AlterSeqStmt)
	case *ast.Node_CreateSchemaStmt:
		return tagged("CREATE SCHEMA", d.createSchema, n.CreateSchemaStmt)
	case *ast.Node_AlterOwnerStmt:
		return tagged("ALTER "+keyword(n.AlterOwnerStmt.ObjectType), d.alterOwner, n.AlterOwnerStmt)
	case *ast.Node_RenameStmt:
		return tagged("ALTER "+keyword(renamedKind(n.RenameStmt)), d.rename, n.RenameStmt)
	case *ast.Node_DropStmt:
		return tagged("DROP "+keyword(n.DropStmt.RemoveType), d.drop, n.DropStmt)
	case *ast.Node_CommentStmt:
		return tagged("COMMENT", d.comment, n.CommentStmt)
	case *ast.Node_TruncateStmt:
		return tagged("TRUNCATE TABLE", d.truncate, n.TruncateStmt)
	case *ast.Node_ConstraintsSetStmt:
		return tagged("SET CONSTRAINTS", d.setConstraints, n.ConstraintsSetStmt)
	}
	return nil
}

func tagged[T any](tag string, run func(T), n T) func() string {
	return func() string {
		run(n)
		return tag
	}
}

// keyword returns the SQL for a kind of object.
func keyword(kind ast.ObjectType) string {
	return strings.NewReplacer("OBJECT_", "", "MATVIEW", "MATERIALIZED VIEW", "_", " ").Replace(kind.String())
}

// alter runs a statement of dialect 2. PostgreSQL would have taken it, so what the compiler refuses is a missing feature.
func (d *ddl) alter(schema, sql string) {
	err := d.Alter(schema, sql)
	if e, is := errors.AsType[*sqlvalue.Error](err); is {
		check(e)
	}
	if f := fault.Of(err); f != nil && slices.Contains([]string{fault.ContractSyntax, fault.NotDeterministic, fault.InvalidSchema, fault.UnknownName}, f.ID) {
		what := f.What
		if place, is := errors.AsType[*aergosql.Place](err); is && strings.HasPrefix(what, schema+":") {
			what = place.What
		}
		panic(errorf("0A000", "this definition is not supported: %s", what))
	}
	check(err)
}

// alterTable runs actions of dialect 2 as one ALTER TABLE.
func (d *ddl) alterTable(t *Table, actions ...string) {
	d.alter(t.Schema, "ALTER TABLE "+t.path()+" "+commas(actions))
}

// alterColumn is alterTable for actions on one column.
func (d *ddl) alterColumn(t *Table, c *pgsql.Column, actions ...string) {
	d.alterTable(t, slicesx.Map(actions, func(action string) string { return "ALTER COLUMN " + columnSQL(c) + " " + action })...)
}

func setNote(key, text string) string { return "SET " + sqltext.NoteClause(key, text) }

// validate checks the stored rows now, and fails with broken if one does not fit.
func (d *ddl) validate(broken failure) {
	d.validateWith(func() failure { return broken })
}

// validateWith is validate for an error that needs a search.
func (d *ddl) validateWith(broken func() failure) {
	err := d.Validate()
	if _, ofValue := errors.AsType[*sqlvalue.Error](err); !ofValue && fault.Is(err, fault.DeployBreaksConstraint) {
		panic(broken())
	}
	check(err)
}

// run runs a query or write of dialect 2.
func (d *ddl) run(sql string, args ...any) [][]any {
	rows, _, err := d.Run(sql, args...)
	return must(rows, err)
}

// exec runs a query or write of PostgreSQL.
func (d *ddl) exec(sql string) (rows [][]any, written int) {
	rows, written, err := d.Exec(must(pgsql.Parse(sql))[0])
	return must(rows, err), written
}

// skip fails, or only gives notice if the statement has IF EXISTS or IF NOT EXISTS.
func (d *ddl) skip(conditional bool, why failure) {
	if !conditional {
		panic(why)
	}
	d.Notice(why.Error() + ", skipping")
}

// deployed returns a schema as it is now, or nil.
func (d *ddl) deployed(name string) *Schema {
	return slicesx.Find(must(d.Schemas()), func(s *Schema) bool { return s.Name == name })
}

// lock keeps other transactions from changing a schema, so that the statement is checked against the version that it changes. It reports whether it had to.
func (d *ddl) lock(schema string) bool {
	if slices.Contains(d.locked, schema) || d.MayWrite(schema) != nil {
		return false
	}
	check(d.Lock(schema))
	d.locked = append(d.locked, schema)
	return true
}

// schema returns a schema, or for "" the one in which CREATE works.
func (d *ddl) schema(name string) *Schema {
	first := cmp.Or(d.Path()...)
	d.lock(cmp.Or(name, first))
	switch s := d.deployed(cmp.Or(name, first)); {
	case s != nil:
		refuseIf(s.Contract.Plain() != nil, "changing the schema of a plain database")
		return s
	case name == "" && first == "":
		panic(errorf("3F000", "no schema has been selected to create in"))
	case name != "" && name != first && name != "public":
		refuseIf(name == "pg_temp", "a temporary relation")
		panic(errorf("3F000", "schema %q does not exist", name))
	}
	return &Schema{Name: cmp.Or(name, first), Contract: &sqlcontract.Contract{Dialect: 2}}
}

// fresh returns a table as it is now.
func (d *ddl) fresh(t *Table) *Table { return d.schema(t.Schema).Table(t.Name) }

// creating returns the schema for a new relation, or nil if IF NOT EXISTS skips it.
func (d *ddl) creating(n *ast.RangeVar, conditional bool) *Schema {
	refuseIf(n.Catalogname != "", "a name with a database")
	refuseIf(n.Relpersistence == "t", "a temporary relation")
	s := d.schema(n.Schemaname)
	if s.hasRelation(n.Relname) {
		d.skip(conditional, errorf("42P07", "relation %q already exists", n.Relname))
		return nil
	}
	s.claimType(n.Relname)
	return s
}

// find returns the schema that has a relation, or nil.
func (d *ddl) find(n *ast.RangeVar) *Schema {
	refuseIf(n.Catalogname != "", "a name with a database")
	for _, s := range d.searched(n.Schemaname) {
		if has := s.hasRelation(n.Relname); has && d.lock(s.Name) {
			return d.find(n)
		} else if has {
			return s
		}
	}
	r, _ := d.Relation(n.Schemaname, n.Relname, "") // an error also means that there is none
	if r == nil {
		return nil
	} else if s := d.deployed(r.Schema); s != nil && s.hasRelation(n.Relname) {
		return s
	}
	panic(errorf("42501", "permission denied: %q is a system catalog", n.Relname))
}

// searched returns one schema, or for "" those on the search path.
func (d *ddl) searched(schema string) []*Schema {
	path := []string{schema}
	if schema == "" {
		path = d.Path()
	}
	return slices.DeleteFunc(slicesx.Map(path, d.deployed), func(s *Schema) bool { return s == nil })
}

// existing is find for a relation that must exist, unless the statement has IF EXISTS.
func (d *ddl) existing(n *ast.RangeVar, conditional bool) *Schema {
	s := d.find(n)
	if s == nil {
		if n.Schemaname != "" && !conditional {
			d.schema(n.Schemaname)
		}
		d.skip(conditional, errorf("42P01", "relation %q does not exist", n.Relname))
	}
	return s
}

func (d *ddl) relation(n *ast.RangeVar) *Schema { return d.existing(n, false) }

// expect fails unless a relation is of a kind.
func (s *Schema) expect(name string, kind ast.ObjectType) {
	if want := strings.ToLower(keyword(kind)); s.kindOf(name) != want {
		panic(errorf("42809", "%q is not a %s", name, want))
	}
}

func (d *ddl) table(n *ast.RangeVar) *Table {
	s := d.relation(n)
	s.expect(n.Relname, ast.ObjectType_OBJECT_TABLE)
	return s.Table(n.Relname)
}

func rangeVar(names []*ast.Node) *ast.RangeVar {
	schema, name := pgsql.Qualified(names)
	return &ast.RangeVar{Schemaname: schema, Relname: name}
}

func (t *Table) noColumn(name string) failure {
	return errorf("42703", "column %q of relation %q does not exist", name, t.Name)
}

func (t *Table) column(name string) *pgsql.Column {
	if c := t.Column(name); c != nil {
		return c
	}
	panic(t.noColumn(name))
}

func (d *ddl) createSchema(n *ast.CreateSchemaStmt) {
	refuseIf(n.SchemaElts != nil || n.Schemaname == "", "this form of CREATE SCHEMA")
	if n.Authrole != nil {
		d.checkOwner(n.Authrole)
	}
	switch name := n.Schemaname; {
	case strings.HasPrefix(name, "pg_"):
		panic(errorf("42939", "unacceptable schema name %q", name))
	case d.deployed(name) != nil || name == "information_schema":
		d.skip(n.IfNotExists, errorf("42P06", "schema %q already exists", name))
	default: // a contract begins with its first object, and outlives its last one
		plain, ok := aergosql.PlainName(name)
		refuseIf(!ok || plain != name, "a schema name with other characters than a-z, 0-9 and _")
		d.alter(name, "CREATE VIEW "+qualified(name, "v")+" AS SELECT 1")
		d.alter(name, "DROP VIEW "+qualified(name, "v"))
	}
}

func (d *ddl) alterOwner(n *ast.AlterOwnerStmt) {
	switch n.ObjectType {
	case ast.ObjectType_OBJECT_SCHEMA:
		d.schema(n.Object.GetString_().Sval)
	case ast.ObjectType_OBJECT_TYPE:
		d.enum(n.Object.GetList().Items, false)
	default:
		panic(unsupported("ALTER " + keyword(n.ObjectType)))
	}
	d.checkOwner(n.Newowner)
}

// checkOwner takes the owner that the catalog shows for every object.
func (d *ddl) checkOwner(role *ast.RoleSpec) {
	if role.Rolename != "" && role.Rolename != "pg_database_owner" || role.Roletype == ast.RoleSpecType_ROLESPEC_PUBLIC {
		rows, _ := d.exec("SELECT current_user")
		refuseIf(rows[0][0] != role.Rolename, "an owner other than the current user")
	}
}
