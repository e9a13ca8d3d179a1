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

// write is a translated INSERT, UPDATE or DELETE in its clauses.
type write struct {
	target
	verb string

	columns   []*Column  // that get the values of rows or source
	rows      [][]string // of VALUES, or the one of SET
	source    string     // what an INSERT without rows has in their place
	overrides bool
	upsert    string
	assigned  []*Column // that it changes in stored rows

	from  []string
	where string

	returned  []string
	lateReads []*Relation // those of ON CONFLICT and RETURNING
}

// statement returns the SQL of the write.
func (w write) statement() string {
	returning := clause("RETURNING", w.returned...)
	switch w.verb {
	case "INSERT":
		return w.with + "INSERT INTO " + w.sql() + " " + w.newRows() + w.upsert + returning
	case "UPDATE":
		return w.with + "UPDATE " + w.sql() + setClause(w.columns, w.rows[0]) + clause("FROM", w.from...) + w.where + returning
	}
	return w.with + "DELETE FROM " + w.sql() + w.where + returning
}

// newRows returns what follows the table of an INSERT.
func (w write) newRows() string {
	sql := w.source
	if w.rows != nil {
		sql = "VALUES " + commas(slicesx.Map(w.rows, func(row []string) string { return "(" + commas(row) + ")" }))
	}
	if w.overrides {
		sql = "OVERRIDING SYSTEM VALUE " + sql
	}
	if len(w.columns) > 0 {
		sql = "(" + commas(slicesx.Map(w.columns, (*Column).sql)) + ") " + sql
	}
	return sql
}

func setClause(columns []*Column, values []string) string {
	list := make([]string, len(columns))
	for i, c := range columns {
		list[i] = c.sql() + " = " + values[i]
	}
	return clause("SET", list...)
}

// write translates an INSERT, UPDATE or DELETE. It returns nil for any other statement.
func (t *translator) write(n *ast.Node) *write {
	switch n := n.Node.(type) {
	case *ast.Node_InsertStmt:
		return t.insert(n.InsertStmt)
	case *ast.Node_UpdateStmt:
		return t.update(n.UpdateStmt)
	case *ast.Node_DeleteStmt:
		return t.delete(n.DeleteStmt)
	}
	return nil
}

// target begins a write. The table keeps its own name in the translation, because SQLite's RETURNING knows no alias.
func (t *translator) target(verb string, n *ast.RangeVar, with *ast.WithClause) target {
	w := target{Relation: t.relation(n), in: &scope{}}
	refuseIf(w.Local, "writing a system catalog")
	refuseIf(w.OnlyUTC && verb != "DELETE" && t.catalog.Zone() != "", "a check that depends on the time zone, outside of UTC,")
	t.Verb, w.own = verb, t.rangeOf(w.Relation, n.Alias, w.in)
	w.with, w.in.outer = t.with(with, t.top.scope)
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

func (t *translator) insert(n *ast.InsertStmt) *write {
	w, rows := &write{target: t.target("INSERT", n.Relation, n.WithClause), verb: "INSERT"}, n.SelectStmt.GetSelectStmt()
	refuseIf(n.Override == ast.OverridingKind_OVERRIDING_USER_VALUE, "OVERRIDING USER VALUE")
	w.overrides = n.Override == ast.OverridingKind_OVERRIDING_SYSTEM_VALUE
	if rows == nil || rows.ValuesLists != nil && rows.SortClause == nil && rows.LimitCount == nil && rows.LimitOffset == nil && rows.WithClause == nil {
		t.insertValues(w, n)
	} else {
		w.columns, w.source = t.insertQuery(w.target, n, w.overrides)
	}

	t.onConflict(n.OnConflictClause, w)
	t.returning(n.ReturningClause, w)
	isOneRow := rows == nil || len(rows.ValuesLists) == 1
	if w.assigned != nil && !isOneRow {
		key := w.keyColumns()
		w.returned, t.Distinct = append(w.returned, slicesx.Map(key, (*Column).sql)...), len(key)
	}
	return w
}

// keyColumns returns the columns that identify a row.
func (w target) keyColumns() (key []*Column) {
	for i, c := range w.Columns {
		if slices.Contains(w.Key, c.Name) || len(w.Key) == 0 && c.Hidden {
			key = append(key, &w.Columns[i])
		}
	}
	return key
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

func (t *translator) insertValues(w *write, n *ast.InsertStmt) {
	rows := slicesx.Map(n.SelectStmt.GetSelectStmt().GetValuesLists(), func(n *ast.Node) []*ast.Node { return n.GetList().Items })
	if len(rows) == 0 {
		rows = append(rows, nil)
	}
	columns, in := w.inserted(n.Cols, len(rows[0])), &scope{outer: w.in.outer, clause: "VALUES"}
	if len(columns) == 0 {
		w.source = "DEFAULT VALUES"
		return
	}
	w.rows = slicesx.Map(rows, func(row []*ast.Node) []string {
		if len(row) != len(rows[0]) {
			panic(errValuesLength)
		}
		var values []string
		for i, n := range slices.Concat(row, make([]*ast.Node, len(columns)-len(row))) {
			if value := t.value(n, columns[i], in, w.overrides); !columns[i].Generated {
				values = append(values, value)
			}
		}
		return values
	})
	w.columns = slices.DeleteFunc(columns, func(c *Column) bool { return c.Generated })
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

// onConflict translates the clause, which may be nil.
func (t *translator) onConflict(n *ast.OnConflictClause, w *write) {
	if n == nil {
		return
	} else if w.upsert = " ON CONFLICT"; n.Infer != nil {
		w.upsert += t.conflictTarget(n.Infer, w.target)
	}
	if n.Action == ast.OnConflictAction_ONCONFLICT_NOTHING {
		w.upsert += " DO NOTHING"
		return
	} else if n.Infer == nil {
		panic(errorf("42601", "ON CONFLICT DO UPDATE requires inference specification or constraint name"))
	}

	in, reads := &scope{outer: w.in.outer, namespace: w.own.namespace}, len(t.Reads)
	in.add(t.rangeWith(w.Relation, &ast.Alias{Aliasname: "excluded"}, in, "", func(_ int, c *Column) string { return padded("excluded."+c.sql(), c.Type) }))
	columns, values := t.assignments(n.TargetList, w.target, in)
	w.upsert += " DO UPDATE" + setClause(columns, values) + t.where(n.WhereClause, in)
	refuseIf(t.readSince(reads, w.target), "a subquery on the written table in ON CONFLICT")
	w.assigned, w.lateReads = columns, slices.Clone(t.Reads[reads:])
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
func (t *translator) assignments(list []*ast.Node, w target, in *scope) (columns []*Column, values []string) {
	defer in.during("UPDATE")()
	seen := map[*Column]bool{}
	var row []*expr // of a subquery for several columns
	values = slicesx.Map(list, func(n *ast.Node) string {
		c, value := w.column(n), n.GetResTarget().Val
		if seen[c] {
			panic(errorf("42601", "multiple assignments to same column %q", c.Name))
		}
		seen[c], columns = true, append(columns, c)
		several := value.GetMultiAssignRef()
		if several == nil {
			return t.value(value, c, in, false)
		} else if values := several.Source.GetRowExpr().GetArgs(); len(values) == int(several.Ncolumns) {
			return t.value(values[several.Colno-1], c, in, false)
		} else if several.Colno == 1 {
			refuseIf(several.Source.GetRowExpr() == nil && several.Source.GetSubLink() == nil, "this source for several columns")
			row = t.rowOperand(several.Source, in).members()
		}
		if len(row) != int(several.Ncolumns) {
			panic(errorf("42601", "number of columns does not match number of values"))
		}
		return t.store(row[several.Colno-1], c, false).sql
	})
	return columns, values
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

func (t *translator) update(n *ast.UpdateStmt) *write {
	w := &write{target: t.target("UPDATE", n.Relation, n.WithClause), verb: "UPDATE"}
	w.from = t.others(n.FromClause, w.target)
	w.where = t.where(n.WhereClause, w.in)
	t.returning(n.ReturningClause, w)

	reads := len(t.Reads)
	if n.WithClause != nil {
		reads = 1
	}
	columns, values := t.assignments(n.TargetList, w.target, w.in)
	w.columns, w.assigned, w.rows = columns, columns, [][]string{values}
	if len(w.from) == 0 && t.readSince(reads, w.target) { // only with FROM does SQLite compute all values before it writes any
		w.from = []string{"(SELECT 1 AS pg_0) AS " + t.alias("pg_query")}
	}
	return w
}

func (t *translator) delete(n *ast.DeleteStmt) *write {
	w := &write{target: t.target("DELETE", n.Relation, n.WithClause), verb: "DELETE"}
	using := t.others(n.UsingClause, w.target)
	w.where = t.where(n.WhereClause, w.in)
	if len(using) > 0 {
		w.where = " WHERE EXISTS (SELECT 1" + clause("FROM", using...) + w.where + ")"
	}
	t.returning(n.ReturningClause, w)
	return w
}

// returning translates the clause, which may be nil.
func (t *translator) returning(n *ast.ReturningClause, w *write) {
	if n == nil {
		return
	}
	defer w.in.during("RETURNING")()
	refs, reads := len(t.refs), len(t.Reads)
	q := t.closed(t.targets(n.Exprs, w.in))
	refuseIf(n.Options != nil, "RETURNING WITH")
	refuseIf(t.reads(refs, w.in.tables[1:]), "a column of another table in RETURNING")
	refuseIf(t.readSince(reads, w.target), "a subquery on the written table in RETURNING")
	t.Columns = q.columns()
	w.returned, w.lateReads = sqlOf(q.exprs), append(w.lateReads, t.Reads[reads:]...)
}
