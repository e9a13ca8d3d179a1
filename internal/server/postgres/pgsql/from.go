package pgsql

import (
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// from translates the entries of a FROM clause, and adds them to the scope.
func (t *translator) from(list []*ast.Node, in *scope) (entries []string) {
	if len(list) > maxChain { // each is compared with all before it, and SQLite joins far fewer
		check(errTooComplex)
	}
	for i, n := range list {
		s := t.source(n, in)
		if in.add(s); i > 0 && keepsRight(n.GetJoinExpr()) { // in SQLite a comma is a join like the others
			s.sql = "(" + s.sql + ")"
		}
		entries = append(entries, s.sql)
	}
	return entries
}

// keepsRight reports whether a chain of joins has a RIGHT or FULL one.
func keepsRight(j *ast.JoinExpr) bool {
	return j != nil && (j.Jointype == ast.JoinType_JOIN_RIGHT || j.Jointype == ast.JoinType_JOIN_FULL || keepsRight(j.Larg.GetJoinExpr()))
}

func (t *translator) source(node *ast.Node, in *scope) source {
	defer t.enter()()
	switch n := node.Node.(type) {
	case *ast.Node_RangeVar:
		return t.table(n.RangeVar, in)
	case *ast.Node_RangeSubselect:
		return t.subselect(n.RangeSubselect, in)
	case *ast.Node_RangeFunction:
		return t.rangeFunction(n.RangeFunction, in)
	case *ast.Node_JoinExpr:
		return t.join(n.JoinExpr, in)
	}
	panic(unsupported("%s", Feature(node)))
}

func (t *translator) relation(n *ast.RangeVar) *Relation {
	refuseIf(n.Catalogname != "", "a name with a database")
	r := must(t.catalog.Relation(n.Schemaname, n.Relname, t.revisions[n.Location]))
	if r == nil {
		panic(errorf("42P01", "relation %q does not exist", strings.TrimPrefix(n.Schemaname+"."+n.Relname, ".")))
	}
	refuseIf(r.View && r.OnlyUTC && t.catalog.Zone() != "", "a view that depends on the time zone, outside of UTC,")
	t.Reads, t.ledger = append(t.Reads, r), t.ledger || !r.Local
	return r
}

func (t *translator) table(n *ast.RangeVar, in *scope) source {
	revision, past := t.revisions[n.Location]
	if c := in.commonTable(n.Relname); c != nil && n.Schemaname == "" && !past {
		if c.part != nil {
			t.readPart(c)
		}
		s := t.rangeOf(c.read(), n.Alias, in)
		s.sql = c.alias + " AS " + s.sql
		return s
	}
	r := t.relation(n)
	s := t.rangeOf(r, n.Alias, in)
	if past {
		t.pasts++
		s.sql = "OF " + Literal(revision) + " AS " + s.sql
	}
	s.sql = r.sql() + " AS " + s.sql
	return s
}

// derived returns a query as a table.
func (t *translator) derived(q *query, as *ast.Alias, in *scope) source {
	s := t.rangeOf(&Relation{Name: "pg_query", Columns: q.columns()}, as, in)
	sql := q.sql()
	if slices.ContainsFunc(q.exprs, func(e *expr) bool { return e.volatile }) && !q.limited { // keeps SQLite from copying the calls into the outer query
		sql += " LIMIT -1 OFFSET 0"
	}
	s.sql = "(" + sql + ") AS " + s.sql
	return s
}

// reads reports whether a column that was named since some point belongs to one of these tables.
func (t *translator) reads(since int, tables []*rangeVar) bool {
	return (&expr{args: t.refs[since:]}).has(func(e *expr) bool { return e.table != nil && slices.Contains(tables, e.table) })
}

func (t *translator) subselect(n *ast.RangeSubselect, in *scope) source {
	if n.Alias == nil {
		panic(errorf("42601", "subquery in FROM must have an alias"))
	} else if !n.Lateral {
		return t.derivedWithRows(t.query(n.Subquery.GetSelectStmt(), in.outer), n.Alias, in)
	}
	// In SQLite only the arguments of a function can see the tables to their left.
	q := t.closed(t.query(n.Subquery.GetSelectStmt(), in))
	lists := slicesx.Map(numbered("pg_", max(1, len(q.exprs))), func(name string) string { return "pg_collect(" + name + ")" })
	return t.setTable([]set{{"(SELECT pg_rows(" + commas(lists) + ") FROM (" + q.sql() + "))", q.columns()}}, "", false, n.Alias, in)
}

var joinWords = map[ast.JoinType]string{ast.JoinType_JOIN_INNER: " JOIN ", ast.JoinType_JOIN_LEFT: " LEFT JOIN ", ast.JoinType_JOIN_RIGHT: " RIGHT JOIN ", ast.JoinType_JOIN_FULL: " FULL JOIN "}

func (t *translator) join(n *ast.JoinExpr, in *scope) source {
	refuseIf(n.JoinUsingAlias != nil, "an alias for USING")
	defer func(before namespace) { in.namespace = before }(in.namespace)
	left := t.source(n.Larg, in)
	in.add(left)
	refs := len(t.refs)
	right := t.source(n.Rarg, in)
	full := n.Jointype == ast.JoinType_JOIN_FULL
	if full || n.Jointype == ast.JoinType_JOIN_RIGHT {
		if left.makeOptional(); t.reads(refs, left.tables) {
			panic(errorf("42P10", "the combining JOIN type must be INNER or LEFT for a LATERAL reference"))
		}
	}
	if full || n.Jointype == ast.JoinType_JOIN_LEFT {
		right.makeOptional()
	}
	if right.joined {
		right.sql = "(" + right.sql + ")"
	}
	s := source{left.namespace, left.sql + joinWords[n.Jointype] + right.sql, true}
	s.add(right)
	var on *expr
	if in.namespace = s.namespace; n.Quals != nil {
		on = t.condition(n.Quals, in, "JOIN conditions")
	} else {
		on, s.fields = t.using(n, left.fields, right.fields)
	}
	if s.sql += " ON " + on.sql; n.Alias != nil {
		s.namespace = (&rangeVar{scope: in, fields: shown(s.fields)}).renamed(n.Alias)
	}
	return s
}

func (s source) makeOptional() {
	for _, v := range s.tables {
		v.optional = true
		for _, f := range v.fields { // those of a join with an alias have other tables
			if f.table != nil {
				f.table.optional = true
			}
		}
	}
}

// using returns the condition and the columns of a join without ON.
func (t *translator) using(n *ast.JoinExpr, left, right []field) (on *expr, fields []field) {
	names := Names(n.UsingClause)
	for _, f := range shown(left) {
		if n.IsNatural && fieldNamed(shown(right), f.name) != nil {
			names = append(names, f.name)
		}
	}
	var equations []*expr
	for i, name := range names {
		a, b := fieldNamed(left, name), fieldNamed(right, name)
		if a == nil || b == nil {
			panic(errorf("42703", "column %q specified in USING clause does not exist in both tables", name))
		} else if slices.Contains(names[:i], name) {
			panic(errorf("42701", "column name %q appears more than once in USING clause", name))
		}
		sides, _ := t.unify("JOIN/USING", []*expr{a, b})
		merged := sides[0]
		if n.Jointype == ast.JoinType_JOIN_FULL {
			merged = t.coalesce(sides...)
		} else if n.Jointype == ast.JoinType_JOIN_RIGHT || n.Jointype == ast.JoinType_JOIN_INNER && merged != a {
			merged = sides[1]
		}
		equations, fields = append(equations, t.compare("=", a, b)), append(fields, field{name, merged})
	}
	rest := slices.DeleteFunc(slices.Concat(left, right), func(f field) bool { return slices.Contains(names, f.name) })
	return t.logical("AND", equations...), append(fields, rest...)
}
