package pgsql

import (
	"slices"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
)

// subquery translates a query inside an expression. outer stands for the columns of enclosing queries that it names.
func (t *translator) subquery(n *ast.SubLink, in *scope) (q *query, outer *expr) {
	refuseIf(t.stored != "", "a subquery in "+t.stored)
	refs, effects := len(t.refs), t.effects
	if q = t.closed(t.query(n.Subselect.GetSelectStmt(), in)); len(q.names) > 0 {
		t.subqueries[n] = q.names[0]
	}
	outer = t.node(pgvalue.Void.Plain(), "", slices.DeleteFunc(slices.Clone(t.refs[refs:]), func(e *expr) bool { return e.table != nil && !in.within(e.table.scope) })...)
	outer.volatile = t.effects > effects
	return q, outer
}

func (t *translator) subLink(n *ast.SubLink, in *scope) *expr {
	folding := t.folding
	q, outer := t.subquery(n, in)
	switch kind := n.SubLinkType; {
	case kind == ast.SubLinkType_EXISTS_SUBLINK:
		t.folding = folding // its columns are not computed
		return t.node(pgvalue.Bool.Plain(), "(EXISTS ("+q.sql()+"))", outer)
	case n.Testexpr != nil && n.OperName == nil:
		return t.overQuery("=", false, t.expr(n.Testexpr, in), q, outer)
	case n.Testexpr != nil:
		return t.overQuery(builtIn(n.OperName), kind == ast.SubLinkType_ALL_SUBLINK, t.expr(n.Testexpr, in), q, outer)
	case len(q.exprs) != 1:
		panic(errorf("42601", "subquery must return only one column"))
	case kind == ast.SubLinkType_ARRAY_SUBLINK:
		f, args, result := t.resolve("array_agg", []*expr{t.node(q.exprs[0].Sized, "pg_collect(pg_1)")}, nil)
		return t.node(result, "(SELECT coalesce("+t.apply(f, result, args).sql+", '{}') FROM ("+q.sql()+"))", outer)
	}
	return t.onlyRow(q, outer)[0]
}

// onlyRow returns the values of a query that must not have several rows. SQLite would take the first one.
func (t *translator) onlyRow(q *query, outer *expr) (values []*expr) {
	if len(q.exprs) == 1 && q.single {
		value := t.node(q.exprs[0].Sized, "("+q.sql()+")", outer)
		value.collation.name = q.exprs[0].collation.name
		return []*expr{value}
	} else if len(q.exprs) > 1 {
		repeatable(outer)
	}
	for _, c := range q.columns() {
		value := t.node(c.Type, "(SELECT CASE WHEN pg_one_row(count(*)) THEN min("+c.Stored+") END FROM ("+q.sql()+"))", outer)
		value.collation.name = c.Collation
		values = append(values, value)
	}
	return values
}

// rowOperand translates the right side of an operator. Beside a row, a subquery may have several columns.
func (t *translator) rowOperand(n *ast.Node, in *scope) *expr {
	if link := n.GetSubLink(); link.GetSubLinkType() == ast.SubLinkType_EXPR_SUBLINK {
		return t.row(nil, t.onlyRow(t.subquery(link, in)))
	}
	return t.expr(n, in)
}

// overQuery translates an operator with ANY or ALL of a query's rows.
func (t *translator) overQuery(op string, all bool, e *expr, q *query, outer *expr) *expr {
	left := slices.Clone(e.members())
	refuseIf(e.Type == pgvalue.Record && e.table != nil, "a comparison of whole rows")
	if len(left) != len(q.exprs) {
		panic(errorf("42601", "subquery has %d columns, where %d are compared", len(q.exprs), len(left)))
	}
	if op == "=" && !all || op == "<>" && all {
		q = t.converted(q, func(i int, right *expr) *expr {
			left[i], right = t.operands("=", left[i], right)
			return right
		})
		return t.negatedIf(all, t.test("%s IN (%s)", t.row(nil, left), t.node(outer.Sized, q.sql(), outer)))
	}
	refuseIf(e.has(func(e *expr) bool { return e.aggregate || e.Type == pgvalue.Void && e.sql != "" }), "an aggregate or window function before "+op+" ANY or ALL")
	rows := selectAll(t.derived(q, nil, nil))
	right := rows.exprs[0]
	if e.Type == pgvalue.Record {
		right = t.row(nil, rows.exprs)
	}
	// TRUE IN (…) has the three values of ANY, and FALSE NOT IN (…) those of ALL.
	test := t.boolean(t.operator(op, repeatable(e), right), "ANY")
	return t.test(map[bool]string{false: "TRUE IN", true: "FALSE NOT IN"}[all]+" (SELECT %s%s)", test, t.node(outer.Sized, rows.tail, outer))
}
