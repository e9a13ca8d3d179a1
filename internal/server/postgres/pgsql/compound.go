package pgsql

import (
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// compound returns a VALUES list, a UNION, an INTERSECT or an EXCEPT as a table.
func (t *translator) compound(n *ast.SelectStmt, in *scope) source {
	var sql string
	r := &Relation{Name: "pg_query"}
	if n.ValuesLists != nil {
		sql, r.Columns = t.values(n.ValuesLists, in)
	} else {
		sql, r.Columns = t.setOperation(n, t.query(n.Larg, in.outer), t.query(n.Rarg, in.outer))
	}
	s := t.rangeOf(r, nil, in)
	s.sql = "(" + sql + ") AS " + s.sql
	return s
}

var errValuesLength = errorf("42601", "VALUES lists must all be the same length")

func (t *translator) values(lists []*ast.Node, in *scope) (sql string, columns []Column) {
	defer in.during("VALUES")()
	rows := slicesx.Map(lists, func(n *ast.Node) []*expr { return t.items(n.GetList().Items, in) })
	if slices.ContainsFunc(rows, func(row []*expr) bool { return len(row) != len(rows[0]) }) {
		panic(errValuesLength)
	}
	for i, name := range numbered("column", len(rows[0])) {
		values, typ := t.unify("VALUES", slicesx.Map(rows, func(row []*expr) *expr { return row[i] }))
		for j, e := range values {
			rows[j][i] = e
		}
		columns = append(columns, Column{Name: name, Type: typ, Collation: commonCollation(values).name})
	}
	return "VALUES " + commas(slicesx.Map(rows, func(row []*expr) string { return "(" + commas(sqlOf(row)) + ")" })), columns
}

func (t *translator) setOperation(n *ast.SelectStmt, left, right *query) (sql string, columns []Column) {
	op := strings.TrimPrefix(n.Op.String(), "SETOP_")
	if len(left.exprs) != len(right.exprs) {
		panic(errorf("42601", "each %s query must have the same number of columns", op))
	}
	columns = left.columns()
	for i := range columns {
		pair, typ := t.unify(op, []*expr{left.exprs[i], right.exprs[i]})
		columns[i].Collation, columns[i].Origin = commonCollation(pair).name, Origin{}
		if columns[i].Type, columns[i].NotNull = typ, false; op != "UNION" || !n.All {
			t.comparable(pair[0])
		}
	}
	arm := func(q *query) string {
		q = t.converted(q, func(i int, e *expr) *expr { return t.coerce(e, columns[i].Type.Type) })
		if n.All && op != "UNION" { // numbering equal rows makes them distinct
			q = t.withNumbers(q, func(all []*expr) string { return clause("PARTITION BY", sqlOf(all)...) })
		} else if q.limited || q.with != "" {
			q = selectAll(t.derived(q, nil, nil))
		}
		return q.sql()
	}
	if n.All && op == "UNION" {
		return arm(left) + " UNION ALL " + arm(right), columns
	}
	return arm(left) + " " + op + " " + arm(right), columns
}

// commonTable is a table that WITH defines.
type commonTable struct {
	*ast.CommonTableExpr
	alias   string
	columns []Column // nil until they are known
	uses    int
	part    *part // nil unless its WITH has writes
}

func (in *scope) commonTable(name string) *commonTable {
	for ; in != nil; in = in.outer {
		if c := in.with[name]; c != nil {
			return c
		}
	}
	return nil
}

func (c *commonTable) read() *Relation {
	refuseIf(c.columns == nil, "this recursive use of "+c.Ctename)
	c.uses++
	return &Relation{Name: c.Ctename, Columns: c.columns}
}

func (c *commonTable) setColumns(columns []Column) {
	if c.columns = columns; len(c.Aliascolnames) > len(columns) {
		panic(errorf("42P10", "WITH query %q has fewer columns than its definition names", c.Ctename))
	}
	for i, name := range Names(c.Aliascolnames) {
		columns[i].Name = name
	}
}

// with translates a WITH clause, which may be nil, and returns the scope that has its tables.
func (t *translator) with(n *ast.WithClause, outer *scope) (string, *scope) {
	if n == nil || n == t.top.clause {
		return "", outer
	}
	refuseIf(hasWrites(n), "a write in a WITH that is not at the top level")
	tables, in := t.commonTables(n, outer)
	keyword := "WITH "
	if n.Recursive {
		keyword = "WITH RECURSIVE "
	}
	return keyword + commas(slicesx.Map(tables, func(c *commonTable) string {
		effects := t.effects
		sql := t.define(c, n.Recursive, in)
		in.with[c.Ctename] = c
		return definition(c.alias, sql, t.effects > effects)
	})) + " ", in
}

// definition writes one table of a WITH.
func definition(alias, query string, once bool) string {
	if once {
		return alias + " AS MATERIALIZED (" + query + ")"
	}
	return alias + " AS (" + query + ")"
}

// commonTables returns the tables of a WITH clause, and the scope for them. That has them already only if the clause is recursive.
func (t *translator) commonTables(n *ast.WithClause, outer *scope) ([]*commonTable, *scope) {
	all := map[string]*commonTable{}
	tables := slicesx.Map(n.Ctes, func(n *ast.Node) *commonTable {
		c := &commonTable{CommonTableExpr: n.GetCommonTableExpr(), alias: t.alias("pg_with")}
		refuseIf(c.SearchClause != nil || c.CycleClause != nil, "SEARCH or CYCLE")
		if all[c.Ctename] != nil {
			panic(errorf("42712", "WITH query name %q specified more than once", c.Ctename))
		}
		all[c.Ctename] = c
		return c
	})
	if n.Recursive {
		return tables, &scope{outer: outer, with: all}
	}
	return tables, &scope{outer: outer, with: map[string]*commonTable{}}
}

// define translates the query of a common table.
func (t *translator) define(c *commonTable, recursive bool, in *scope) string {
	n := c.Ctequery.GetSelectStmt()
	if !recursive || n.Op != ast.SetOperation_SETOP_UNION || n.WithClause != nil || n.SortClause != nil || n.LimitCount != nil || n.LimitOffset != nil || n.LockingClause != nil {
		q := t.closed(t.query(n, in))
		c.setColumns(q.columns())
		return q.sql()
	}
	first := t.closed(t.query(n.Larg, in))
	c.setColumns(slicesx.Map(first.columns(), func(c Column) Column { c.NotNull = false; return c }))
	sql, columns := t.setOperation(n, first, t.query(n.Rarg, in))
	for i, x := range columns {
		if was := c.columns[i].Type; c.uses > 0 && (!x.Type.Is(was.Type) || x.Type.Limited != was.Limited) {
			panic(errorf("42804", "recursive query %q column %d has type %s in non-recursive term but type %s overall", c.Ctename, i+1, was, x.Type))
		}
	}
	c.setColumns(columns)
	return sql
}
