package pgschema

import (
	"cmp"
	"slices"

	"github.com/sqlc-dev/oliphant"
	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// Destination is a PostgreSQL database into which an export writes schemas. It is the catalog for their definitions, so a definition that uses
// something which the export lacks is not portable.
type Destination struct {
	pgsql.NoSession

	schemas   []*Schema
	qualified bool // names have their schemas; otherwise the objects go to the search path of whoever loads them
	relations map[[2]string]*pgsql.Relation
}

// NewDestination returns a database with the enums and sequences of some schemas, and no relations yet.
func NewDestination(schemas []*Schema) *Destination {
	hidesEnum := func(s *Schema) bool { // a built-in type wins against the search path
		return slices.ContainsFunc(s.Enums, func(e *pgvalue.Type) bool { return pgvalue.HasType(e.Name) })
	}
	qualified := len(schemas) > 1 || slices.ContainsFunc(schemas, hidesEnum)
	return &Destination{schemas: schemas, qualified: qualified, relations: map[[2]string]*pgsql.Relation{}}
}

// HasSchemas reports whether the names of objects have their schemas.
func (d *Destination) HasSchemas() bool { return d.qualified }

// Add lets later definitions use a table or view, with the columns that it lists.
func (d *Destination) Add(r *pgsql.Relation) { d.relations[[2]string{r.Schema, r.Name}] = r }

// Name writes the name of an object.
func (d *Destination) Name(schema, name string) string {
	if !d.qualified {
		return pgvalue.QuoteIdentifier(name)
	}
	return pgvalue.QuoteIdentifier(schema) + "." + pgvalue.QuoteIdentifier(name)
}

// TypeName writes a type with its modifier.
func (d *Destination) TypeName(t pgvalue.Sized) string {
	switch {
	case t.Schema == "":
		return t.String()
	case t.Elem != nil:
		return d.Name(t.Schema, t.Elem.Name) + "[]"
	}
	return d.Name(t.Schema, t.Name)
}

// Relation implements [pgsql.Catalog].
func (d *Destination) Relation(schema, name, _ string) (*pgsql.Relation, error) {
	return d.relations[[2]string{d.resolve(schema), name}], nil
}

// resolve returns the schema in which a name is looked for.
func (d *Destination) resolve(schema string) string {
	if schema == "" && !d.qualified {
		return d.schemas[0].Name
	}
	return schema
}

// Enum implements [pgsql.Catalog].
func (d *Destination) Enum(schema, name string) *pgvalue.Type {
	for _, s := range d.schemas {
		if s.Name == d.resolve(schema) {
			return s.Enum(name)
		}
	}
	return nil
}

// Functions implements [pgsql.Catalog]. Of the functions of a session, a definition can have only nextval. Nothing runs it here.
func (d *Destination) Functions(name string) []*pgvalue.Func {
	if name != "nextval" {
		return nil
	}
	return new(Sequences).Functions(name)
}

// Lookup implements [pgsql.Catalog] for sequences.
func (d *Destination) Lookup(alias *pgvalue.Type, name string) (int64, error) {
	q := d.findSequence(func(q *Sequence) bool { return d.Name(q.schema, q.Name) == name })
	if q == nil || alias != pgvalue.Regclass {
		return d.NoSession.Lookup(alias, name)
	}
	return q.oid(), nil
}

// NameOf implements [pgsql.Catalog] for sequences and enums.
func (d *Destination) NameOf(alias *pgvalue.Type, oid int64) (string, error) {
	if q := d.findSequence(func(q *Sequence) bool { return q.oid() == oid }); q != nil {
		return d.Name(q.schema, q.Name), nil
	}
	for _, s := range d.schemas {
		for _, e := range s.Enums {
			switch uint32(oid) {
			case e.OID:
				return d.TypeName(e.Plain()), nil
			case e.Array.OID:
				return d.TypeName(e.Array.Plain()), nil
			}
		}
	}
	return d.NoSession.NameOf(alias, oid)
}

func (d *Destination) findSequence(matches func(*Sequence) bool) *Sequence {
	for _, s := range d.schemas {
		if q := slicesx.Find(s.Sequences, matches); q != nil {
			return q
		}
	}
	return nil
}

// Wording returns that for the definitions of a table.
func (d *Destination) Wording(table *pgsql.Relation) Wording {
	qualify := func(sql string) string {
		if relocated, err := d.relocatedExpression(table.Schema, sql); err == nil {
			return relocated
		}
		return sql // IsPortable refuses it
	}
	return Wording{Catalog: d, Row: table, Qualify: qualify}
}

func (d *Destination) relocatedExpression(schema, sql string) (_ string, err error) {
	defer catch(&err)
	n := must(parseExpression(sql))
	d.relocate(schema, n)
	return expressionText(n), nil
}

// relocate gives the objects in a definition of a schema the names that they have here.
func (d *Destination) relocate(schema string, tree *ast.Node) {
	common := map[string]bool{}
	each(tree, func(n *ast.CommonTableExpr) { common[n.Ctename] = true })
	each(tree, func(n *ast.RangeVar) {
		switch {
		case d.qualified && n.Schemaname == "" && !common[n.Relname]:
			n.Schemaname = schema
		case !d.qualified && n.Schemaname == schema:
			n.Schemaname = ""
		}
	})
	each(tree, func(n *ast.FuncCall) {
		if pgsql.FunctionName(n) != "nextval" || len(n.Args) != 1 {
			return
		}
		name := cmp.Or(n.Args[0].GetTypeCast().GetArg(), n.Args[0]).GetAConst().GetSval()
		if q := d.findSequence(func(q *Sequence) bool { return q.path() == name.GetSval() }); q != nil {
			name.Sval = d.Name(q.schema, q.Name)
		}
	})
	if d.qualified {
		return
	}

	each(tree, func(n *ast.TypeName) {
		if of, name := pgsql.Qualified(n.Names); of == schema {
			n.Names = []*ast.Node{oliphant.MakeStrNode(name)}
		}
	})
	each(tree, func(n *ast.ColumnRef) {
		if len(n.Fields) == 3 && pgsql.Names(n.Fields)[0] == schema {
			n.Fields = n.Fields[1:]
		}
	})
}

// View returns the statement that creates a view. It fails if PostgreSQL would not take the query, or if that needs a relation which is not here yet.
func (d *Destination) View(v *Table) (sql string, err error) {
	defer catch(&err)
	query := must(parseQuery(v.Query))
	d.relocate(v.Schema, query.Node)
	st := must(pgsql.Translate(d, query, nil))
	refuseIf(st.Extension || st.UsesSession(), "a function of the ledger in an exported view")
	if !d.qualified { // without its schema, the name of a table could find a common table
		original := must(pgsql.Translate(d, must(parseQuery(v.Query)), nil))
		refuseIf(original.SQL != st.SQL, "a common table that hides a table")
	}

	nameOf := func(c pgsql.Column) string { return c.Name }
	names := slicesx.Map(v.Columns, nameOf)
	refuseIf(len(names) != len(st.Columns), "a view on a column that is not exported")
	refuseIf(len(names) != len(slicesx.Set(names)), "a view with two columns of one name")

	sql = "CREATE VIEW " + d.Name(v.Schema, v.Name)
	if !slices.Equal(names, slicesx.Map(st.Columns, nameOf)) {
		sql += " " + columnList(names)
	}
	d.Add(viewRelation(v, st.Columns))
	return sql + " AS " + statementText(query.Node), nil
}

// viewRelation returns a view with the types that PostgreSQL gives the results of its query.
func viewRelation(v *Table, results []pgsql.Column) *pgsql.Relation {
	r := &pgsql.Relation{Schema: v.Schema, Name: v.Name, View: true}
	for i, c := range v.Columns {
		r.Columns = append(r.Columns, pgsql.Column{Name: c.Name, Type: results[i].Type})
	}
	return r
}
