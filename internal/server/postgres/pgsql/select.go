package pgsql

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
)

// query is a translated SELECT whose columns can still get their types.
type query struct {
	names []string
	exprs []*expr

	with, tail string // what precedes SELECT, and what follows its list
	distinct   bool
	sorted     bool
	limited    bool
	single     bool // it has at most one row
}

func (q *query) sql() string {
	list := numbered(" AS pg_", len(q.exprs))
	for i, e := range q.exprs {
		list[i] = e.sql + list[i]
	}
	return q.with + "SELECT " + map[bool]string{true: "DISTINCT "}[q.distinct] + cmp.Or(commas(list), "NULL AS pg_1") + q.tail
}

func (q *query) columns() []Column {
	columns := []Column{}
	for i, stored := range numbered("pg_", len(q.exprs)) {
		e := q.exprs[i]
		columns = append(columns, Column{Name: q.names[i], Stored: stored, Type: e.Sized, NotNull: e.neverNull(), Collation: e.collation.name, Origin: e.origin})
	}
	return columns
}

// closed gives the columns that still have no type the type text.
func (t *translator) closed(q *query) *query {
	q.exprs = slicesx.Map(q.exprs, t.known)
	return q
}

// selectAll returns the query of all columns of a source.
func selectAll(s source) *query {
	return &query{names: slicesx.Map(s.fields, func(f field) string { return f.name }), exprs: slicesx.Map(s.fields, func(f field) *expr { return f.expr }), tail: " FROM " + s.sql}
}

// converted applies a conversion to each column of a query, after that has sorted its rows and removed duplicates.
func (t *translator) converted(q *query, convert func(i int, e *expr) *expr) *query {
	if q.distinct || q.sorted {
		for i, e := range q.exprs {
			if e.Type == pgvalue.Unknown {
				q.exprs[i] = convert(i, e)
			}
		}
		q = selectAll(t.derived(q, nil, nil))
	}
	for i, e := range q.exprs {
		q.exprs[i] = convert(i, e)
	}
	return q
}

// clause writes a clause, unless its list is empty.
func clause(keyword string, list ...string) string {
	if len(list) == 0 {
		return ""
	}
	return " " + keyword + " " + commas(list)
}

func (t *translator) query(n *ast.SelectStmt, outer *scope) (q *query) {
	defer t.enter()()
	refuseIf(n.IntoClause != nil, "SELECT INTO")
	with, outer := t.with(n.WithClause, outer)
	in := &scope{outer: outer}
	if n.ValuesLists == nil && n.Larg == nil {
		q = t.simpleSelect(n, in)
	} else {
		s := t.compound(n, in)
		in.add(s)
		q = selectAll(s)
		keys := t.sortKeys(n.SortClause, q, in)
		refuseIf(in.counts != counts{} || n.Larg != nil && slices.ContainsFunc(keys, func(k sortKey) bool { return k.column == nil }), "this ORDER BY of a UNION or VALUES")
		q.tail, q.sorted = q.tail+t.orderBy(keys, nil), len(keys) > 0
	}
	t.limit(n, q, in)
	t.lock(n, q, in)
	q.with = with
	t.node(pgvalue.Void.Plain(), q.tail) // counts against the budget
	return q
}

// maxColumns is PostgreSQL's limit for a select list.
const maxColumns = 1664

func (t *translator) targets(list []*ast.Node, in *scope) *query {
	q := &query{}
	for _, n := range list {
		target := n.GetResTarget()
		fields, is := t.star(target.Val, in)
		if !is {
			e := t.expr(target.Val, in)
			fields = []field{{cmp.Or(target.Name, t.columnName(target.Val)), e}}
		}
		for _, f := range fields {
			q.names, q.exprs = append(q.names, f.name), append(q.exprs, f.expr)
		}
		if len(q.exprs) > maxColumns {
			panic(errorf("54011", "target lists can have at most %d entries", maxColumns))
		}
	}
	return q
}

func (t *translator) simpleSelect(n *ast.SelectStmt, in *scope) *query {
	from := t.from(n.FromClause, in)
	in.defineWindows(n.WindowClause)
	q := t.targets(n.TargetList, in)
	q.tail = t.where(n.WhereClause, in)
	var having []*expr
	if n.HavingClause != nil {
		having = append(having, t.condition(n.HavingClause, in, "HAVING"))
	}
	keys, groups := t.sortKeys(n.SortClause, q, in), t.groups(n.GroupClause, q, in)
	on := t.distinct(n.DistinctClause, q, keys, in)
	grouped := len(groups)+len(having)+in.counts.aggregates > 0
	if grouped {
		all := slices.Concat(q.exprs, having, on, slicesx.Map(keys, func(k sortKey) *expr { return k.expr }))
		in.checkGrouped(&expr{args: all}, slicesx.Set(sqlOf(groups)))
	}
	if in.sets != nil {
		refuseIf(grouped || in.counts.windows > 0 || on != nil, "a set-returning function beside aggregates, window functions or DISTINCT ON")
		from = append(from, eachRow(in.sets, in.setTable))
	}
	q.tail = clause("FROM", from...) + q.tail + clause("GROUP BY", slicesx.Map(groups, term)...) + clause("HAVING", sqlOf(having)...)
	q.single = len(from) == 0 || grouped && len(groups) == 0
	if on != nil {
		q, keys = t.firstOfEach(q, on, keys)
	}
	q.tail, q.sorted = q.tail+t.orderBy(keys, q), len(keys) > 0
	return q
}

// term writes an entry of GROUP BY or ORDER BY. SQLite would take an integer for the number of a column.
func term(e *expr) string {
	if e.constant {
		return "NULL"
	}
	return e.sql
}

// output translates an entry of a clause that can name a result column, or give its number.
func (t *translator) output(n *ast.Node, q *query, in *scope, clause string) *expr {
	at := -1
	if c := n.GetAConst(); c != nil && c.GetIval() == nil {
		panic(errorf("42601", "non-integer constant in %s", clause))
	} else if c != nil {
		if at = int(c.GetIval().Ival) - 1; at < 0 || at >= len(q.exprs) {
			panic(errorf("42P10", "%s position %d is not in select list", clause, at+1))
		}
	}
	if names := Names(n.GetColumnRef().GetFields()); len(names) == 1 && (clause != "GROUP BY" || fieldNamed(in.fields, names[0]) == nil) {
		for i, name := range q.names {
			if name == names[0] && at >= 0 && q.exprs[at].sql != q.exprs[i].sql {
				panic(errorf("42702", "%s %q is ambiguous", clause, name))
			} else if name == names[0] {
				at = i
			}
		}
	}
	if at < 0 {
		return t.comparable(t.expr(n, in))
	}
	q.exprs[at] = t.comparable(q.exprs[at])
	return q.exprs[at]
}

func (t *translator) groups(list []*ast.Node, q *query, in *scope) (groups []*expr) {
	defer in.during("GROUP BY")()
	for _, n := range list {
		if row := n.GetRowExpr(); row != nil && row.RowFormat == ast.CoercionForm_COERCE_IMPLICIT_CAST {
			groups = append(groups, t.groups(row.Args, q, in)...)
			continue
		}
		e := t.output(n, q, in, "GROUP BY")
		if e.has(func(e *expr) bool { return e.aggregate }) {
			panic(errorf("42803", "aggregate functions are not allowed in GROUP BY"))
		}
		refuseIf(e.volatile && slices.Contains(sqlOf(q.exprs), e.sql), "a volatile function in both GROUP BY and the select list")
		groups = append(groups, e)
	}
	return groups
}

// sortKey is an entry of ORDER BY.
type sortKey struct {
	*expr
	descending, nullsFirst bool
}

func (t *translator) sortBy(n *ast.SortBy, e *expr) sortKey {
	descending := n.SortbyDir == ast.SortByDir_SORTBY_DESC
	if n.UseOp != nil {
		descending = builtIn(n.UseOp) == ">"
		refuseIf(!descending && builtIn(n.UseOp) != "<", "ORDER BY USING "+builtIn(n.UseOp))
	}
	return sortKey{t.comparable(e), descending, n.SortbyNulls == ast.SortByNulls_SORTBY_NULLS_FIRST || descending && n.SortbyNulls != ast.SortByNulls_SORTBY_NULLS_LAST}
}

func (t *translator) sortKeys(list []*ast.Node, q *query, in *scope) []sortKey {
	return slicesx.Map(list, func(n *ast.Node) sortKey {
		return t.sortBy(n.GetSortBy(), t.output(n.GetSortBy().Node, q, in, "ORDER BY"))
	})
}

// orderBy writes the clause. It gives the columns of q, which may be nil, by their numbers. NULLS is left out where it can be, because it keeps SQLite from using an index.
func (t *translator) orderBy(keys []sortKey, q *query) string {
	return clause("ORDER BY", slicesx.Map(keys, func(k sortKey) string {
		sql := term(t.sortKey(unpadded(k.expr)))
		if at := slices.Index(sqlOf(cmp.Or(q, &query{}).exprs), sql); at >= 0 {
			sql = strconv.Itoa(at + 1)
		}
		if k.descending {
			sql += " DESC"
		}
		if k.nullsFirst != k.descending || k.neverNull() {
			return sql
		}
		return sql + map[bool]string{true: " NULLS FIRST", false: " NULLS LAST"}[k.nullsFirst]
	})...)
}

// distinct translates DISTINCT, and returns the expressions after its ON.
func (t *translator) distinct(list []*ast.Node, q *query, keys []sortKey, in *scope) []*expr {
	if len(list) == 0 {
		return nil
	} else if list[0].GetNode() == nil {
		q.distinct, q.exprs = true, slicesx.Map(q.exprs, t.comparable)
		if slices.ContainsFunc(keys, func(k sortKey) bool { return !slices.Contains(sqlOf(q.exprs), k.sql) }) {
			panic(errorf("42P10", "for SELECT DISTINCT, ORDER BY expressions must appear in select list"))
		}
		return nil
	}
	on := slicesx.Map(list, func(n *ast.Node) *expr { return t.output(n, q, in, "DISTINCT ON") })
	left := slicesx.Set(sqlOf(on))
	for _, k := range keys {
		if delete(left, k.sql); len(left) > 0 && !slices.Contains(sqlOf(on), k.sql) {
			panic(errorf("42P10", "SELECT DISTINCT ON expressions must match initial ORDER BY expressions"))
		}
	}
	return on
}

// withNumbers returns a query's rows with one more column, their number within a window.
func (t *translator) withNumbers(q *query, window func(columns []*expr) string) *query {
	q = selectAll(t.derived(q, nil, nil))
	q.names, q.exprs = append(q.names, ""), append(q.exprs, t.node(pgvalue.Int8.Plain(), "row_number() OVER ("+window(q.exprs)+")"))
	return q
}

// firstOfEach translates DISTINCT ON. It returns the keys for the new query.
func (t *translator) firstOfEach(q *query, on []*expr, keys []sortKey) (*query, []sortKey) {
	n := len(q.exprs)
	keys = append(keys, slicesx.Map(on, func(e *expr) sortKey { return sortKey{expr: e} })...)
	for _, k := range keys {
		q.names, q.exprs = append(q.names, ""), append(q.exprs, repeatable(k.expr))
	}
	move := func(columns []*expr) []sortKey {
		for i := range keys {
			keys[i].expr = columns[n+i]
		}
		return keys
	}
	q = selectAll(t.derived(t.withNumbers(t.closed(q), func(columns []*expr) string {
		return "PARTITION BY " + commas(sqlOf(columns[len(columns)-len(on):])) + t.orderBy(move(columns), nil)
	}), nil, nil))
	return &query{names: q.names[:n], exprs: q.exprs[:n], tail: q.tail + " WHERE " + q.exprs[len(q.exprs)-1].sql + " = 1"}, move(q.exprs)
}

func (t *translator) limit(n *ast.SelectStmt, q *query, in *scope) {
	if q.limited = n.LimitCount != nil || n.LimitOffset != nil; !q.limited {
		return
	}
	refuseIf(n.LimitOption == ast.LimitOption_LIMIT_OPTION_WITH_TIES, "FETCH … WITH TIES")
	amount := func(n *ast.Node, clause string) string {
		defer in.during(clause)()
		refs := len(t.refs)
		e := t.require(t.expr(n, in), pgvalue.Int8, clause)
		if t.reads(refs, in.tables) {
			panic(errorf("42P10", "argument of %s must not contain variables", clause))
		} else if count, is := e.cell.(int64); is && count >= 0 {
			return e.sql
		}
		return "pg_" + strings.ToLower(clause) + "(" + e.sql + ")"
	}
	count := "-1"
	if n.LimitCount != nil {
		count = amount(n.LimitCount, "LIMIT")
	}
	if q.tail, q.single = q.tail+" LIMIT "+count, q.single || count == "1"; n.LimitOffset != nil {
		q.tail += " OFFSET " + amount(n.LimitOffset, "OFFSET")
	}
}

var (
	lockStrengths = map[ast.LockClauseStrength]string{
		ast.LockClauseStrength_LCS_FORKEYSHARE: " FOR KEY SHARE", ast.LockClauseStrength_LCS_FORSHARE: " FOR SHARE",
		ast.LockClauseStrength_LCS_FORNOKEYUPDATE: " FOR NO KEY UPDATE", ast.LockClauseStrength_LCS_FORUPDATE: " FOR UPDATE",
	}
	lockWaits = map[ast.LockWaitPolicy]string{ast.LockWaitPolicy_LockWaitSkip: " SKIP LOCKED", ast.LockWaitPolicy_LockWaitError: " NOWAIT"}
)

// lock translates FOR UPDATE and the like. The transaction that runs the statement takes them out again, see [sqltype.Locking].
func (t *translator) lock(n *ast.SelectStmt, q *query, in *scope) {
	for _, item := range n.LockingClause {
		c := item.GetLockingClause()
		refuseIf(n.Larg != nil || n.DistinctClause != nil || n.GroupClause != nil || in.counts != counts{}, "FOR UPDATE of rows that a query has computed")
		tables := slicesx.Map(c.LockedRels, func(n *ast.Node) *rangeVar { return in.mustTable([]string{n.GetRangeVar().Relname}) })
		aliases := slicesx.Map(tables, func(v *rangeVar) string { return v.alias })
		if len(tables) == 0 {
			tables = in.tables
		}
		refuseIf(slices.ContainsFunc(tables, func(v *rangeVar) bool { return v.optional }), "FOR UPDATE on the nullable side of an outer join")

		q.tail += lockStrengths[c.Strength] + clause("OF", aliases...) + lockWaits[c.WaitPolicy]
		t.locks = true
	}
}
