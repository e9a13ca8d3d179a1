package pgschema

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant"
	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func (d *ddl) createView(n *ast.ViewStmt) {
	checkViewOptions(n)
	s, name := d.schema(n.View.Schemaname), n.View.Relname
	if !n.Replace || !s.hasRelation(name) || n.View.Relpersistence == "t" {
		d.creating(n.View, false)
		d.addView(s.Name, d.newView(s, s.declare(name), n.Query, n.Aliases).declaration)
		return
	}
	s.expect(name, ast.ObjectType_OBJECT_VIEW)
	old := s.Table(name)
	v := d.newView(s, old.declaration, n.Query, n.Aliases)
	for i, c := range old.Columns {
		if i >= len(v.Columns) || c.Name != v.Columns[i].Name || s.typeNote(c.Type) != s.typeNote(v.Columns[i].Type) {
			panic(errorf("42P16", "cannot drop view column %q, or change its name or data type", c.Name))
		}
	}
	d.replaceView(old, v.declaration)
}

func checkViewOptions(n *ast.ViewStmt) {
	refuseIf(n.Options != nil || n.WithCheckOption > ast.ViewCheckOption_NO_CHECK_OPTION, "an option of a view")
}

// translateQuery translates the query of a view.
func translateQuery(c pgsql.Catalog, query *ast.Node) (st *pgsql.Statement, zoneMatters bool) {
	st, zoneMatters = forEveryZone(c, func(c pgsql.Catalog) (*pgsql.Statement, error) {
		return pgsql.Translate(c, pgsql.Parsed{Node: query}, nil)
	}, func(st *pgsql.Statement) string { return st.SQL })
	refuseIf(st.Plan != nil, "a write in the WITH of a view")
	refuseIf(st.UsesSession(), "a function that depends on the session or the machine in a view")
	return st, zoneMatters
}

func (d *ddl) newView(s *Schema, as declaration, query *ast.Node, aliases []*ast.Node) *Table {
	st, zoneMatters := translateQuery(d, query)
	refuseIf(slices.ContainsFunc(st.Reads, func(r *pgsql.Relation) bool { return r.Schema != s.Name || r.Local }), "a view on another schema")
	v := s.newTable(as)
	v.View = true
	var names, noted, collations []string
	for _, c := range s.resultColumns(v, st, aliases) {
		names, noted = append(names, c.Name), append(noted, quote(c.Name)+" "+s.typeNote(c.Type))
		collations = append(collations, c.Collation)
	}
	v.body = v.list(names) + " AS " + withoutSchemas(withoutInnerLocks(st.SQL))
	v.notes = v.notes.With(sqltext.ColumnsNote, commas(noted)).With(sqltext.QueryNote, d.queryText(query, st.Columns, names))
	v.notes[sqltext.ZoneNote] = zoneNote(zoneMatters)
	v.notes[collationNote] = listNote(collations)
	return v
}

// withoutSchemas removes the names of schemas from a query, since a contract names only its own tables.
func withoutSchemas(sql string) string {
	outline, _ := sqltype.OutlineOf(sql, nil) // the compiler reports what is wrong
	ed := sqltext.NewEditor("", sql)
	for i, token := range ed.Tokens {
		if outline.Qualified[token.Start] {
			ed.Replace(i, i+2, "")
		}
	}
	return ed.Edited()
}

// queryText writes the query of a view so that it gives the view's columns, even after its tables have got more.
func (d *ddl) queryText(query *ast.Node, results []pgsql.Column, names []string) string {
	query = d.qualify(query)
	each(query, d.expandStars)
	if slices.EqualFunc(results, names, func(c pgsql.Column, name string) bool { return c.Name == name }) {
		return statementText(query)
	}
	list := commas(slicesx.Map(names, quote))
	return "SELECT " + list + " FROM (" + statementText(query) + ") q(" + list + ")"
}

// expandStars replaces each star of a select list by its columns, if their names are clear from the FROM clause alone.
func (d *ddl) expandStars(n *ast.SelectStmt) {
	var list []*ast.Node
	for _, target := range n.TargetList {
		path := target.GetResTarget().Val.GetColumnRef().GetFields()
		if list = append(list, target); len(path) == 0 || path[len(path)-1].GetAStar() == nil {
			continue
		}
		alone := &ast.SelectStmt{TargetList: []*ast.Node{target}, FromClause: n.FromClause, WithClause: n.WithClause, Op: n.Op}
		st, err := pgsql.Translate(d, pgsql.Parsed{Node: selectNode(alone)}, nil)
		if err != nil || len(slicesx.Set(slicesx.Map(st.Columns, func(c pgsql.Column) string { return c.Name }))) < len(st.Columns) {
			continue
		}
		list = list[:len(list)-1]
		for _, c := range st.Columns {
			fields := append(slices.Clone(path[:len(path)-1]), oliphant.MakeStrNode(c.Name))
			list = append(list, oliphant.MakeResTargetNodeWithVal(oliphant.MakeColumnRefNode(fields, 0), 0))
		}
	}
	n.TargetList = list
}

func (d *ddl) addView(schema string, v declaration) {
	d.alter(schema, "CREATE VIEW "+quote(schema)+"."+v.sql())
}

// replaceView gives a view another declaration. The source must compile after each step, so the views that use it leave meanwhile.
func (d *ddl) replaceView(old *Table, as declaration) {
	s := d.schema(old.Schema)
	var gone []*Table
	var remove func(v *Table)
	remove = func(v *Table) {
		if slices.Contains(gone, v) {
			return
		}
		refuseIf(slices.ContainsFunc(s.Contract.Schema, func(o sqlcontract.Object) bool { return o.Type == "trigger" && o.Table == v.stored }), "changing a view with a trigger")
		for _, user := range s.viewsOn(v, nil) {
			remove(user)
		}
		d.alter(s.Name, "DROP VIEW "+v.path())
		gone = append(gone, v)
	}
	remove(s.Table(old.Name))
	d.addView(s.Name, as)
	for _, v := range slices.Backward(gone[:len(gone)-1]) {
		d.addView(s.Name, v.declaration)
	}
}

// editQueries changes the text that PostgreSQL's clients see of some views, after a rename.
func (d *ddl) editQueries(views []*Table, edit func(query *ast.Node)) {
	for _, v := range views {
		if v = d.fresh(v); v.notes[sqltext.QueryNote] == "" {
			continue
		}
		query := must(parseQuery(v.Query))
		edit(query.Node)
		_, err := pgsql.Translate(d, query, nil)
		refuseIf(err != nil, "renaming what the view "+v.Name+" uses in this way")
		d.replaceView(v, declaration{v.stored, v.body, v.notes.With(sqltext.QueryNote, statementText(query.Node))})
	}
}

// viewsOn returns the views that name a table or view, or with c one of its columns.
func (s *Schema) viewsOn(t *Table, c *pgsql.Column) (views []*Table) {
	for _, v := range s.Tables {
		if !v.View || v.is(t) || !strings.Contains(aergosql.Fold(v.body), aergosql.Fold(t.stored)) {
			continue
		}
		bound, _ := sqltype.Bind("CREATE VIEW v "+v.body, sqltype.Env{Schema: ownTables{s.Contract}, Replayed: s.Contract.Dialect > 1}) // it has compiled
		if slices.ContainsFunc(bound.Uses, func(u sqltype.Use) bool {
			return strings.EqualFold(u.Table.Name, t.stored) && (c == nil || strings.EqualFold(u.Column, cmp.Or(c.Stored, c.Name)))
		}) {
			views = append(views, v)
		}
	}
	return views
}

// withoutInnerLocks removes the locking clauses of subqueries, since a view locks nothing. One at the end stays, and is refused.
func withoutInnerLocks(query string) string {
	if _, endsWithLock := sqlsession.CutLocking(query); endsWithLock {
		return query
	}
	return sqltype.LockingOf(query).SQL
}
