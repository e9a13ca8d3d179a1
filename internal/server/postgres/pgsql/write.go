package pgsql

import (
	"slices"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
)

// target is the table that a statement writes.
type target struct {
	*Relation
	own  source
	in   *scope // has the table
	with string
}

// target begins a write. The table keeps its own name in the translation, because SQLite's RETURNING knows no alias.
func (t *translator) target(verb string, n *ast.RangeVar, with *ast.WithClause) target {
	w := target{Relation: t.relation(n), in: &scope{}}
	refuseIf(w.Local, "writing a system catalog")
	refuseIf(w.OnlyUTC && verb != "DELETE" && t.catalog.Zone() != "", "a check that depends on the time zone, outside of UTC,")
	t.Verb, w.own = verb, t.rangeOf(w.Relation, n.Alias, w.in)
	w.with, w.in.outer = t.with(with, nil)
	w.in.add(w.own)
	return w
}

// column returns the column that an entry of SET or of an INSERT's list names.
func (w target) column(n *ast.Node) *Column {
	refuseIf(n.GetResTarget().Indirection != nil, "writing a part of a column")
	return w.named(n.GetResTarget().Name)
}

func (w target) named(name string) *Column {
	if c := w.Column(name); c != nil && !c.Hidden {
		return c
	}
	panic(errorf("42703", "column %q of relation %q does not exist", name, w.Name))
}

// readSince reports whether a subquery may have read the table after some point.
func (t *translator) readSince(since int, w target) bool {
	return slices.ContainsFunc(t.Reads[since:], func(r *Relation) bool { return r.View || r.sql() == w.sql() })
}

// value translates what a column gets. overrides allows a value for a column that is GENERATED ALWAYS AS IDENTITY.
func (t *translator) value(n *ast.Node, c *Column, in *scope, overrides bool) string {
	if n != nil && n.GetSetToDefault() == nil {
		return t.store(t.expr(n, in), c, overrides).sql
	} else if c.Default != nil {
		return t.assign(t.expr(c.Default, &scope{clause: "DEFAULT expressions"}), c).sql
	}
	return "DEFAULT"
}

func (t *translator) store(e *expr, c *Column, overrides bool) *expr {
	if c.Generated || c.Always && !overrides {
		panic(errorf("428C9", "column %q is generated, and can only be set to DEFAULT", c.Name))
	}
	if c.Identity { // the ledger would generate a key in place of NULL
		t.ChoosesKeys = true
		missing := errorf("23502", "null value in column %q violates not-null constraint", c.Name)
		if t.required[e.param-1] = missing.error; e.isNull() {
			panic(missing)
		}
	}
	return t.assign(e, c)
}

func (t *translator) insert(n *ast.InsertStmt) string {
	w, rows := t.target("INSERT", n.Relation, n.WithClause), n.SelectStmt.GetSelectStmt()
	refuseIf(n.Override == ast.OverridingKind_OVERRIDING_USER_VALUE, "OVERRIDING USER VALUE")
	overrides := n.Override == ast.OverridingKind_OVERRIDING_SYSTEM_VALUE
	var columns []*Column
	var sql string
	if rows == nil || rows.ValuesLists != nil && rows.SortClause == nil && rows.LimitCount == nil && rows.LimitOffset == nil && rows.WithClause == nil {
		columns, sql = t.insertValues(w, n, overrides)
	} else {
		columns, sql = t.insertQuery(w, n, overrides)
	}
	if overrides {
		sql = "OVERRIDING SYSTEM VALUE " + sql
	}
	if len(columns) > 0 {
		sql = "(" + commas(slicesx.Map(columns, (*Column).sql)) + ") " + sql
	}
	upsert, identity := t.onConflict(n.OnConflictClause, w)
	if rows == nil || len(rows.ValuesLists) == 1 {
		identity = nil
	}
	return w.with + "INSERT INTO " + w.sql() + " " + sql + upsert + t.returning(n.ReturningClause, w, identity...)
}

// inserted returns the columns that get so many values, and after them the others whose default the statement must supply.
func (w target) inserted(list []*ast.Node, values int) (columns []*Column) {
	for _, n := range list {
		c := w.column(n)
		if slices.Contains(columns, c) {
			panic(errorf("42701", "column %q specified more than once", c.Name))
		}
		columns = append(columns, c)
	}
	for i := 0; list == nil && i < len(w.Columns) && len(columns) < values; i++ {
		if !w.Columns[i].Hidden {
			columns = append(columns, &w.Columns[i])
		}
	}
	if len(columns) != values {
		panic(errorf("42601", "INSERT has %d expressions for %d target columns", values, len(columns)))
	}
	for i := range w.Columns {
		if c := &w.Columns[i]; c.Default != nil && !slices.Contains(columns, c) {
			columns = append(columns, c)
		}
	}
	return columns
}

func (t *translator) insertValues(w target, n *ast.InsertStmt, overrides bool) (columns []*Column, sql string) {
	rows := slicesx.Map(n.SelectStmt.GetSelectStmt().GetValuesLists(), func(n *ast.Node) []*ast.Node { return n.GetList().Items })
	if len(rows) == 0 {
		rows = append(rows, nil)
	}
	columns, in := w.inserted(n.Cols, len(rows[0])), &scope{outer: w.in.outer, clause: "VALUES"}
	if len(columns) == 0 {
		return nil, "DEFAULT VALUES"
	}
	lists := slicesx.Map(rows, func(row []*ast.Node) string {
		if len(row) != len(rows[0]) {
			panic(errValuesLength)
		}
		var values []string
		for i, n := range slices.Concat(row, make([]*ast.Node, len(columns)-len(row))) {
			if value := t.value(n, columns[i], in, overrides); !columns[i].Generated {
				values = append(values, value)
			}
		}
		return "(" + commas(values) + ")"
	})
	return slices.DeleteFunc(columns, func(c *Column) bool { return c.Generated }), "VALUES " + commas(lists)
}

func (t *translator) insertQuery(w target, n *ast.InsertStmt, overrides bool) (columns []*Column, sql string) {
	q := t.query(n.SelectStmt.GetSelectStmt(), w.in.outer)
	columns = w.inserted(n.Cols, len(q.exprs))
	q = t.converted(q, func(i int, e *expr) *expr { return t.store(e, columns[i], overrides) })
	for _, c := range columns[len(q.exprs):] {
		q.names, q.exprs = append(q.names, c.Name), append(q.exprs, t.node(c.Type, t.value(nil, c, nil, true)))
	}
	if n.OnConflictClause != nil { // SQLite would take its ON for that of a join
		return columns, selectAll(t.derived(q, nil, nil)).sql() + " WHERE TRUE"
	}
	return columns, q.sql()
}

// onConflict translates the clause, which may be nil. For DO UPDATE it also returns what identifies a written row.
func (t *translator) onConflict(n *ast.OnConflictClause, w target) (sql string, identity []string) {
	if n == nil {
		return "", nil
	} else if sql = " ON CONFLICT"; n.Infer != nil {
		sql += t.conflictTarget(n.Infer, w)
	}
	if n.Action == ast.OnConflictAction_ONCONFLICT_NOTHING {
		return sql + " DO NOTHING", nil
	} else if n.Infer == nil {
		panic(errorf("42601", "ON CONFLICT DO UPDATE requires inference specification or constraint name"))
	}
	in, reads := &scope{outer: w.in.outer, namespace: w.own.namespace}, len(t.Reads)
	in.add(t.rangeWith(w.Relation, &ast.Alias{Aliasname: "excluded"}, in, "", func(_ int, c *Column) string { return "excluded." + c.sql() }))
	sql += " DO UPDATE" + t.assignments(n.TargetList, w, in) + t.where(n.WhereClause, in)
	refuseIf(t.readSince(reads, w), "a subquery on the written table in ON CONFLICT")
	for _, c := range w.Columns {
		if slices.Contains(w.Key, c.Name) || len(w.Key) == 0 && c.Hidden {
			identity = append(identity, c.sql())
		}
	}
	return sql, identity
}

// conflictTarget names an index, by the SQL with which that was declared.
func (t *translator) conflictTarget(n *ast.InferClause, w target) string {
	t.stored, w.in.bare = "index expressions", true
	defer func() { t.stored, w.in.bare = "", false }()
	defer w.in.during(t.stored)()
	keys := slicesx.Map(w.Unique[n.Conname], func(name string) string { return w.named(name).sql() })
	for _, item := range n.IndexElems {
		x := item.GetIndexElem()
		must(CollationOf(x.Collation, pgvalue.Text)) // all collations find the same texts equal
		if refuseIf(x.Opclass != nil, "an operator class in ON CONFLICT"); x.Expr != nil {
			keys = append(keys, t.known(t.expr(x.Expr, w.in)).sql)
		} else {
			keys = append(keys, w.named(x.Name).sql())
		}
	}
	if len(keys) == 0 {
		panic(errorf("42704", "constraint %q for table %q does not exist", n.Conname, w.Name))
	}
	return " (" + commas(keys) + ")" + t.where(n.WhereClause, w.in)
}

// assignments translates a SET clause.
func (t *translator) assignments(list []*ast.Node, w target, in *scope) string {
	defer in.during("UPDATE")()
	seen := map[*Column]bool{}
	var row []*expr // of a subquery for several columns
	return clause("SET", slicesx.Map(list, func(n *ast.Node) string {
		c, value := w.column(n), n.GetResTarget().Val
		if seen[c] {
			panic(errorf("42601", "multiple assignments to same column %q", c.Name))
		}
		seen[c] = true
		several := value.GetMultiAssignRef()
		if several == nil {
			return c.sql() + " = " + t.value(value, c, in, false)
		} else if values := several.Source.GetRowExpr().GetArgs(); len(values) == int(several.Ncolumns) {
			return c.sql() + " = " + t.value(values[several.Colno-1], c, in, false)
		} else if several.Colno == 1 {
			refuseIf(several.Source.GetRowExpr() == nil && several.Source.GetSubLink() == nil, "this source for several columns")
			row = t.rowOperand(several.Source, in).members()
		}
		if len(row) != int(several.Ncolumns) {
			panic(errorf("42601", "number of columns does not match number of values"))
		}
		return c.sql() + " = " + t.store(row[several.Colno-1], c, false).sql
	})...)
}

// others translates the further tables of an UPDATE or DELETE, which cannot see the written one.
func (t *translator) others(list []*ast.Node, w target) []string {
	refs := len(t.refs)
	from := t.from(list, w.in)
	if w.in.bare = len(from) == 0; t.reads(refs, w.own.tables) {
		panic(errorf("42P10", "invalid reference to FROM-clause entry for table %q", w.Name))
	}
	return from
}

func (t *translator) update(n *ast.UpdateStmt) string {
	w := t.target("UPDATE", n.Relation, n.WithClause)
	from := t.others(n.FromClause, w)
	where, returning := t.where(n.WhereClause, w.in), t.returning(n.ReturningClause, w)
	reads := len(t.Reads)
	if n.WithClause != nil {
		reads = 1
	}
	set := t.assignments(n.TargetList, w, w.in)
	if len(from) == 0 && t.readSince(reads, w) { // only with FROM does SQLite compute all values before it writes any
		from = []string{"(SELECT 1 AS pg_0) AS " + t.alias("pg_query")}
	}
	return w.with + "UPDATE " + w.sql() + set + clause("FROM", from...) + where + returning
}

func (t *translator) delete(n *ast.DeleteStmt) string {
	w := t.target("DELETE", n.Relation, n.WithClause)
	using := t.others(n.UsingClause, w)
	where := t.where(n.WhereClause, w.in)
	if len(using) > 0 {
		where = " WHERE EXISTS (SELECT 1" + clause("FROM", using...) + where + ")"
	}
	return w.with + "DELETE FROM " + w.sql() + where + t.returning(n.ReturningClause, w)
}

// returning translates the clause, which may be nil. identity has the values for Statement.Distinct.
func (t *translator) returning(n *ast.ReturningClause, w target, identity ...string) string {
	if t.Distinct = len(identity); n == nil {
		return clause("RETURNING", identity...)
	}
	defer w.in.during("RETURNING")()
	refs, reads := len(t.refs), len(t.Reads)
	q := t.closed(t.targets(n.Exprs, w.in))
	refuseIf(n.Options != nil, "RETURNING WITH")
	refuseIf(t.reads(refs, w.in.tables[1:]), "a column of another table in RETURNING")
	refuseIf(t.readSince(reads, w), "a subquery on the written table in RETURNING")
	t.Columns = q.columns()
	return clause("RETURNING", append(sqlOf(q.exprs), identity...)...)
}
