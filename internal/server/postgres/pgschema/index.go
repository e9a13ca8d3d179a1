package pgschema

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// Every index is a b-tree over its keys. A method, an operator class, INCLUDE and the place of NULLs change only plans.

var indexMethods = []string{"hash", "gin", "brin"}

// operatorClasses has the type that each class takes.
var operatorClasses = map[string]*pgvalue.Type{
	"text_pattern_ops": pgvalue.Text, "varchar_pattern_ops": pgvalue.Text, "bpchar_pattern_ops": pgvalue.Bpchar, "text_ops": pgvalue.Text, "varchar_ops": pgvalue.Text,
	"jsonb_ops": pgvalue.JSONB, "jsonb_path_ops": pgvalue.JSONB, "int4_ops": pgvalue.Int4, "int8_ops": pgvalue.Int8, "uuid_ops": pgvalue.UUID,
}

// maxIndexKeys is PostgreSQL's limit.
const maxIndexKeys = 32

func (d *ddl) createIndex(n *ast.IndexStmt) {
	t := d.table(n.Relation)
	x, naming := newIndex(d, t, n)

	s := d.schema(t.Schema)
	name := cmp.Or(n.Idxname, chooseName(t.Name, naming, "idx", s.hasRelation))
	if s.hasRelation(name) {
		d.skip(n.IfNotExists, errorf("42P07", "relation %q already exists", name))
		return
	}
	x.declaration = x.renamed(s.declare(name))
	d.addIndex(t, x)
}

// newIndex translates an index, which has no name yet. naming has the words from which PostgreSQL would make one.
func newIndex(c pgsql.Catalog, t *Table, n *ast.IndexStmt) (x Index, naming []string) {
	method := unless(n.AccessMethod, "btree")
	refuseIf(n.NullsNotDistinct, "NULLS NOT DISTINCT")
	refuseIf(method != "" && (n.Unique || !slices.Contains(indexMethods, method)), "this index with the method "+method)
	checkStorage(n.Options, n.TableSpace)
	if len(n.IndexParams)+len(n.IndexIncludingParams) > maxIndexKeys {
		panic(errorf("54011", "cannot use more than %d columns in an index", maxIndexKeys))
	}

	var keys, classes, collations []string
	for i, item := range slices.Concat(n.IndexParams, n.IndexIncludingParams) {
		e := item.GetIndexElem()
		sql, typ := indexKey(c, t, e)
		if i < len(n.IndexParams) {
			checkKeyType(typ, n.Unique)
			keys, classes = append(keys, sql), append(classes, operatorClass(e, typ, method))
			collations = append(collations, keyCollation(e, typ))
		}
		base := cmp.Or(e.Name, pgsql.NameOf(e.Expr), "expr")
		name := base
		for n := 1; slices.Contains(naming, name); n++ {
			name = fmt.Sprint(base, n)
		}
		naming = append(naming, name)
	}

	x.Unique = n.Unique
	x.body = indexBody(c, t, keys, n.WhereClause)
	x.notes = sqltext.Notes{sqltext.MethodNote: method, sqltext.ColumnsNote: listNote(classes), keyCollationsNote: listNote(collations)}
	return x, naming
}

func indexKey(c pgsql.Catalog, t *Table, e *ast.IndexElem) (sql string, typ pgvalue.Sized) {
	if e.Expr == nil {
		sql, typ = columnSQL(t.column(e.Name)), t.column(e.Name).Type
	} else {
		x := immutable(c, e.Expr, "index expressions", t, nil)
		sql, typ = x.SQL, x.Type
	}
	if e.Ordering == ast.SortByDir_SORTBY_DESC {
		sql += " DESC"
	}
	return sql, typ
}

// keyCollation returns the value of IndexKey.Collation.
func keyCollation(e *ast.IndexElem, typ pgvalue.Sized) string {
	if e.Collation == nil {
		return ""
	}
	return cmp.Or(must(pgsql.CollationOf(e.Collation, typ.Type)), defaultCollation)
}

func operatorClass(e *ast.IndexElem, typ pgvalue.Sized, method string) string {
	if e.Opclass == nil {
		if method == "gin" && typ.Elem == nil && typ.Type != pgvalue.JSONB {
			panic(errorf("42704", "data type %s has no default operator class for access method %q", typ.SQL, method))
		}
		return ""
	}
	_, class := pgsql.Qualified(e.Opclass)
	takes := operatorClasses[class]
	refuseIf(takes == nil || e.Opclassopts != nil, "the operator class "+class)
	if takes != typ.Type && (takes != pgvalue.Text || typ.Type != pgvalue.Varchar) {
		panic(errorf("42804", "operator class %q does not accept data type %s", class, typ.SQL))
	}
	return class
}

func indexBody(c pgsql.Catalog, t *Table, keys []string, where *ast.Node) string {
	body := "ON " + quote(t.stored) + " (" + commas(keys) + ")"
	if where != nil {
		body += " WHERE " + immutable(c, where, "index predicates", t, condition()).SQL
	}
	return body
}

// create returns the statement that creates the index with a declaration.
func (x Index) create(schema string, as declaration) string {
	if x.Unique {
		return "CREATE UNIQUE INDEX " + quote(schema) + "." + as.sql()
	}
	return "CREATE INDEX " + quote(schema) + "." + as.sql()
}

func (d *ddl) addIndex(t *Table, x Index) {
	if d.alter(t.Schema, x.create(t.Schema, x.declaration)); x.Unique {
		d.validateWith(func() failure { return d.notUnique(t, x.name()) })
	} else {
		check(d.Validate())
	}
}

func (d *ddl) removeIndex(t *Table, x Index) {
	d.alter(t.Schema, "DROP INDEX "+qualified(t.Schema, x.stored))
}

func (x Index) hasExpressions() bool {
	return x.Where != "" || slices.ContainsFunc(x.Keys, func(k IndexKey) bool { return k.Column == "" })
}

// detachExpressions drops the checks and indexes whose translation depends on the type of a column. restore adds them for the types that the table has then.
func (d *ddl) detachExpressions(t *Table, column string) (restore func()) {
	checks := slices.DeleteFunc(slices.Clone(t.Constraints), func(k Constraint) bool { return k.Kind != 'c' || !slices.Contains(k.Columns, column) })
	indexes := slices.DeleteFunc(slices.Clone(t.Indexes), func(x Index) bool { return !x.hasExpressions() || !slices.Contains(x.columns, column) })
	for _, k := range slices.Backward(checks) {
		d.alterTable(t, k.drop())
	}
	for _, x := range indexes {
		d.removeIndex(t, x)
	}
	return func() { d.retranslate(d.fresh(t), checks, indexes) }
}

func (d *ddl) retranslate(t *Table, checks []Constraint, indexes []Index) {
	for _, k := range checks {
		again := newCheck(d, t, must(parseExpression(k.Check)))
		k.body, k.notes = again.body, k.notes.With(sqltext.ZoneNote, again.notes[sqltext.ZoneNote])
		d.alterTable(t, k.add())
		d.validate(d.violation(t, k))
	}
	for _, x := range indexes {
		x.body = indexBody(d, t, slicesx.Map(x.Keys, func(k IndexKey) string {
			e := &ast.IndexElem{Name: k.Column, Expr: optionalExpression(k.Expression)}
			if k.Descending {
				e.Ordering = ast.SortByDir_SORTBY_DESC
			}
			sql, _ := indexKey(d, t, e)
			return sql
		}), optionalExpression(x.Where))
		d.addIndex(t, x)
	}
}

func optionalExpression(text string) *ast.Node {
	if text == "" {
		return nil
	}
	return must(parseExpression(text))
}
