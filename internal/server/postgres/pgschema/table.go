package pgschema

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant"
	"github.com/sqlc-dev/oliphant/ast"
	"google.golang.org/protobuf/proto"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// newColumn is a column that a statement declares.
type newColumn struct {
	pgsql.Column
	declaration
	value       *ast.Node // its default, or the expression that generates it
	sequence    *Sequence
	constraints []*ast.Constraint // in the form of a table's
}

var serials = map[string]*pgvalue.Type{
	"smallserial": pgvalue.Int2, "serial2": pgvalue.Int2, "serial": pgvalue.Int4, "serial4": pgvalue.Int4, "bigserial": pgvalue.Int8, "serial8": pgvalue.Int8,
}

func (s *Schema) newColumn(t *Table, name string, typ pgvalue.Sized) *newColumn {
	c := &newColumn{declaration: t.declareColumn(name)}
	c.Column = pgsql.Column{Name: name, Stored: c.stored, Type: typ}
	c.body, c.notes[sqltext.TypeNote] = s.columnType(typ)
	return c
}

func (d *ddl) readColumn(s *Schema, t *Table, n *ast.ColumnDef) (c *newColumn) {
	fillings, nullable := 0, false
	if schema, name := pgsql.Qualified(n.TypeName.Names); serials[name] != nil && schema == "" {
		refuseIf(n.TypeName.ArrayBounds != nil || n.TypeName.Typmods != nil, "an array or a length of serial")
		c = s.newColumn(t, n.Colname, serials[name].Plain())
		c.sequence, c.NotNull, fillings = s.sequenceFor(t, &c.Column), true, 1
	} else {
		c = s.newColumn(t, n.Colname, must(pgsql.TypeOf(d, n.TypeName)))
	}
	c.collate(must(pgsql.CollationOf(n.CollClause.GetCollname(), c.Type.Type)))
	last := &ast.Constraint{}
	for _, item := range n.Constraints {
		k := proto.CloneOf(item.GetConstraint())
		switch k.Contype {
		case ast.ConstrType_CONSTR_NULL:
			nullable = true
		case ast.ConstrType_CONSTR_NOTNULL:
			c.NotNull = true
		case ast.ConstrType_CONSTR_DEFAULT:
			c.value, fillings = k.RawExpr, fillings+1
		case ast.ConstrType_CONSTR_GENERATED:
			refuseIf(k.GeneratedKind != "s", "a virtual generated column")
			c.value, c.Generated, fillings = k.RawExpr, true, fillings+1
		case ast.ConstrType_CONSTR_IDENTITY:
			c.sequence, c.NotNull, fillings = d.identityFor(s, t, &c.Column, k), true, fillings+1
		case ast.ConstrType_CONSTR_ATTR_DEFERRABLE, ast.ConstrType_CONSTR_ATTR_DEFERRED, ast.ConstrType_CONSTR_ATTR_NOT_DEFERRABLE, ast.ConstrType_CONSTR_ATTR_IMMEDIATE:
			if last.Keys == nil || last.Contype == ast.ConstrType_CONSTR_CHECK {
				panic(errorf("42601", "misplaced DEFERRABLE or INITIALLY clause"))
			}
			last.Initdeferred = last.Initdeferred || k.Contype == ast.ConstrType_CONSTR_ATTR_DEFERRED
			last.Deferrable = last.Deferrable || last.Initdeferred || k.Contype == ast.ConstrType_CONSTR_ATTR_DEFERRABLE
			continue
		default:
			k.Keys = []*ast.Node{oliphant.MakeStrNode(c.Name)}
			k.FkAttrs, c.constraints = k.Keys, append(c.constraints, k)
		}
		last = k
	}
	if fillings > 1 || nullable && c.NotNull {
		panic(errorf("42601", "conflicting defaults or NULL declarations for column %q of table %q", c.Name, t.Name))
	}
	return c
}

// define completes the declaration of a column. It reports whether the port has to supply its values.
func (d *ddl) define(t *Table, c *newColumn) (supplied bool) {
	switch q := c.sequence; {
	case q != nil && q.countsKeys(&c.Column):
		c.body, c.notes[q.ownerNote()] = c.body+" "+q.identityClause(), q.Name
	case q != nil:
		if c.notes[q.ownerNote()] = q.Name; !q.Identity {
			c.notes[sqltext.ValueNote] = q.nextval()
		} else if q.always {
			c.notes[sqltext.ValueNote] = always
		}
		return true
	case c.Generated:
		c.body += " " + generatedClause(d, t, &c.Column, c.value)
	case c.value != nil:
		sql, note := d.defaultOf(c.value, &c.Column)
		if c.notes[sqltext.ValueNote] = note; sql == "" {
			return note != ""
		}
		c.body += " DEFAULT " + sql
	}
	return false
}

// generatedClause translates the expression that generates a column.
func generatedClause(c pgsql.Catalog, t *Table, column *pgsql.Column, n *ast.Node) string {
	x := immutable(c, n, "column generation expressions", t, column)
	if slices.ContainsFunc(x.Columns, func(name string) bool { return t.column(name).Generated }) {
		panic(errorf("42P17", "cannot use a generated column in a column generation expression"))
	}
	return "GENERATED ALWAYS AS (" + x.SQL + ") STORED"
}

// storageOption matches the parameters of tables and indexes that change no result.
var storageOption = lazyregexp.New(`^(fillfactor|(log_)?autovacuum_\w+|vacuum_\w+|parallel_workers|toast_tuple_target|deduplicate_items|fastupdate|gin_pending_list_limit|pages_per_range|autosummarize)$`)

func checkStorage(options []*ast.Node, tablespace string) {
	refuseIf(tablespace != "" && tablespace != "pg_default", "a tablespace")
	for _, n := range options {
		o := n.GetDefElem()
		withoutOIDs := o.Defname == "oids" && o.Arg.GetString_().GetSval() == "false"
		refuseIf(!withoutOIDs && !storageOption().MatchString(o.Defname), "the storage parameter "+o.Defname)
	}
}

func checkTableStorage(options []*ast.Node, tablespace, method string, onCommit ast.OnCommitAction) {
	checkStorage(options, tablespace)
	refuseIf(method != "" && method != "heap", "a table access method")
	refuseIf(onCommit > ast.OnCommitAction_ONCOMMIT_NOOP, "ON COMMIT")
}

// maxColumns is PostgreSQL's limit. That of a contract is lower.
const maxColumns = 1600

func (d *ddl) createTable(n *ast.CreateStmt) {
	refuseIf(n.Partspec != nil || n.Partbound != nil, "partitioning")
	refuseIf(n.InhRelations != nil, "INHERITS")
	refuseIf(n.OfTypename != nil, "CREATE TABLE OF")
	checkTableStorage(n.Options, n.Tablespacename, n.AccessMethod, n.Oncommit)
	s := d.creating(n.Relation, n.IfNotExists)
	if s == nil {
		return
	}
	t := s.newTable(s.declare(n.Relation.Relname))
	var columns []*newColumn
	var constraints []*ast.Constraint
	add := func(c *newColumn) {
		t.Columns, columns, constraints = append(t.Columns, c.Column), append(columns, c), append(constraints, c.constraints...)
	}
	for _, item := range n.TableElts {
		if like := item.GetTableLikeClause(); like != nil {
			refuseIf(like.Options != 0, "LIKE with INCLUDING")
			for _, from := range d.table(like.Relation).visible() {
				c := s.newColumn(t, from.Name, from.Type)
				c.NotNull = from.NotNull
				c.collate(from.Collation)
				add(c)
			}
		} else if k := item.GetConstraint(); k != nil {
			constraints = append(constraints, k)
		} else {
			add(d.readColumn(s, t, item.GetColumnDef()))
		}
		if max(len(columns), len(constraints)) > maxColumns {
			panic(errorf("54011", "tables can have at most %d columns or constraints", maxColumns))
		}
	}
	d.declareConstraints(s, t, constraints)
	d.create(t, columns)
}

func (t *Table) visible() []pgsql.Column {
	return slices.DeleteFunc(slices.Clone(t.Columns), func(c pgsql.Column) bool { return c.Hidden })
}

// create writes a new table to the source.
func (d *ddl) create(t *Table, columns []*newColumn) {
	var list []string
	for _, c := range columns {
		if c.NotNull {
			c.body += " NOT NULL"
		}
		d.define(t, c)
		list = append(list, c.sql())
	}
	if t.Key == nil {
		list = append(list, t.hiddenKeySQL())
	}
	for _, k := range t.Constraints {
		list = append(list, "CONSTRAINT "+k.sql())
	}
	for _, c := range columns {
		if k, isNeeded := t.newTypeCheck(&c.Column); isNeeded {
			t.typeChecks[c.Name], list = k, append(list, "CONSTRAINT "+k.sql())
		}
	}
	d.alter(t.Schema, "CREATE TABLE "+t.path()+" (\n  "+strings.Join(list, ",\n  ")+"\n)"+t.notes.String())
	for _, c := range columns {
		if c.sequence != nil {
			d.startSequence(c.sequence, position{last: c.sequence.Start})
		}
	}
}

func (t *Table) hiddenKeySQL() string {
	name := declare("_row", reservedColumn(), func(name string) bool { return t.storedColumn(name) != nil }).stored
	return name + " BIGSERIAL CONSTRAINT _row_key PRIMARY KEY " + sqltext.NoteClause(sqltext.HiddenNote, "key")
}

// checkResult fails unless a query can define the columns of a table or view.
func checkResult(query *pgsql.Statement, aliases []*ast.Node) {
	refuseIf(len(query.Params) > 0, "a parameter in a definition")
	if len(aliases) > len(query.Columns) {
		panic(errorf("42601", "too many column names were specified"))
	}
}

// resultColumns gives a new table or view the columns of a query.
func (s *Schema) resultColumns(t *Table, query *pgsql.Statement, aliases []*ast.Node) (columns []*newColumn) {
	checkResult(query, aliases)
	for i, result := range query.Columns {
		if i < len(aliases) {
			result.Name = aliases[i].GetString_().Sval
		}
		c := s.newColumn(t, result.Name, result.Type)
		c.collate(result.Collation)
		t.Columns, columns = append(t.Columns, c.Column), append(columns, c)
	}
	return columns
}

func (d *ddl) createTableAs(n *ast.CreateTableAsStmt) (tag string) {
	refuseIf(n.Objtype != ast.ObjectType_OBJECT_TABLE, "CREATE "+keyword(n.Objtype))
	checkTableStorage(n.Into.Options, n.Into.TableSpaceName, n.Into.AccessMethod, n.Into.OnCommit)
	query := must(pgsql.Translate(d, pgsql.Parsed{Node: n.Query}, nil))
	if s := d.creating(n.Into.Rel, n.IfNotExists); s != nil {
		refuseIf(slices.ContainsFunc(query.Reads, func(r *pgsql.Relation) bool { return r.Schema != s.Name }), "CREATE TABLE AS from another schema")
		t := s.newTable(s.declare(n.Into.Rel.Relname))
		if d.create(t, s.resultColumns(t, query, n.Into.ColNames)); !n.Into.SkipData {
			_, written := d.exec("INSERT INTO " + qualified(s.Name, t.Name) + " " + statementText(n.Query))
			return fmt.Sprint("SELECT ", written)
		}
	}
	return "CREATE TABLE AS"
}
