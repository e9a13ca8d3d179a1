package pgsql

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// aggregate translates the call of an aggregate or window function. before has the scope's counts from before the arguments.
func (t *translator) aggregate(n *ast.FuncCall, f *pgvalue.Func, result pgvalue.Sized, args []*expr, in *scope, before counts) *expr {
	checkClauses(n, f)
	t.inZone(f, args)
	var distinct, order, after string
	keys := slicesx.Map(n.AggOrder, func(n *ast.Node) sortKey { return t.sortBy(n.GetSortBy(), t.expr(n.GetSortBy().Node, in)) })
	if n.AggDistinct {
		distinct, keys = "DISTINCT ", t.distinctOrder(f, args, keys)
	}
	parts := append(slices.Clone(args), slicesx.Map(keys, func(k sortKey) *expr { return k.expr })...)
	if order = t.orderBy(keys, nil); n.AggFilter != nil {
		filter := t.condition(n.AggFilter, in, "FILTER")
		parts, after = append(parts, filter), " FILTER (WHERE "+filter.sql+")"
	}
	if n.Over != nil {
		window := t.window(n.Over, in)
		parts, after = append(parts, window), after+" OVER "+window.sql
	}
	in.countCall(n.Over != nil, before, &expr{args: parts})
	clauses := func(list string) string { return "(" + distinct + list + order + ")" + after }
	if sql := integerSums[f.Name]; sql != "" && result.Type == pgvalue.Numeric && args[0].Kind == sqlvalue.Integer && !n.AggDistinct && !t.node(result, "", parts...).volatile {
		f = &pgvalue.Func{Form: f.Form, Result: f.Result, SQL: sql}
	}
	args = slices.Clone(args)
	for i, e := range args {
		if f.Form == pgvalue.Collecting || f.Form == pgvalue.OrderedSet && i == len(args)-1 {
			args[i] = t.node(e.Sized, "pg_collect"+clauses(e.sql))
		} else if f.Form == pgvalue.OrderedSet {
			refuseIf(e.varies(), "a column as a direct argument of "+f.Name)
		}
	}
	e := t.node(result, "("+t.expand(f, result, args, clauses)+")", parts...)
	e.aggregate = n.Over == nil
	return e
}

// sumOfHalves adds the upper and the lower bits of integers separately, so that SQLite's own sum does not overflow. That is much faster than adding decimals.
const sumOfHalves = "((sum$($1 >> 32))::DECIMAL * 4294967296 + (sum$($1 & 4294967295)))"

var integerSums = map[string]string{"sum": sumOfHalves, "avg": sumOfHalves + " / (count$($1))"}

func checkClauses(n *ast.FuncCall, f *pgvalue.Func) {
	switch {
	case f.Form == pgvalue.Window && n.Over == nil:
		panic(errorf("42809", "window function %s requires an OVER clause", f.Name))
	case (f.Form == pgvalue.OrderedSet) != n.AggWithinGroup:
		panic(errorf("42809", "WITHIN GROUP is required for an ordered-set aggregate, and only for that"))
	case f.Form != pgvalue.Window && len(f.Params) == 0 && !n.AggStar:
		panic(errorf("42809", "%s(*) must be used to call a parameterless aggregate function", f.Name))
	}
	refuseIf(n.Over != nil && (n.AggDistinct || n.AggOrder != nil), "DISTINCT or ORDER BY in a window function")
	refuseIf(f.Form == pgvalue.Window && n.AggFilter != nil, "FILTER for a window function that is no aggregate")
}

// distinctOrder returns the order in which an aggregate with DISTINCT gets its values. PostgreSQL sorts them.
func (t *translator) distinctOrder(f *pgvalue.Func, args []*expr, keys []sortKey) []sortKey {
	first := t.comparable(args[0])
	refuseIf(slices.ContainsFunc(args[1:], func(e *expr) bool { return !e.constant && e.param == 0 }), "DISTINCT over several arguments")
	if slices.ContainsFunc(keys, func(k sortKey) bool { return !slices.Contains(sqlOf(args), k.sql) }) {
		panic(errorf("42P10", "in an aggregate with DISTINCT, ORDER BY expressions must appear in argument list"))
	} else if len(keys) == 0 && (f.Form == pgvalue.Collecting || f.Result.Kind == sqlvalue.Real) {
		return []sortKey{{expr: first}}
	}
	return keys
}

// countCall notes the call of an aggregate or window function, and checks that it may stand here.
func (in *scope) countCall(window bool, before counts, parts *expr) {
	refuseIf(in.counts.sets > before.sets, "a set-returning function inside an aggregate")
	if window {
		if in.clause != "" || in.counts.windows > before.windows {
			panic(errorf("42P20", "window functions are not allowed in %s", cmp.Or(in.clause, "window functions")))
		}
		in.counts.windows++
		return
	}
	own := parts.has(func(e *expr) bool { return e.table != nil && e.table.scope == in })
	refuseIf(!own && parts.has(func(e *expr) bool { return e.table != nil && in.within(e.table.scope) }), "an aggregate over only the columns of an outer query")
	if in.clause != "" && in.clause != "HAVING" || in.counts != before {
		panic(errorf("42803", "aggregate functions are not allowed in %s", cmp.Or(in.clause, "aggregate functions")))
	}
	in.counts.aggregates++
}

// checkGrouped refuses a column that can have several values in a group.
func (in *scope) checkGrouped(e *expr, groups map[string]bool) {
	switch {
	case e.aggregate || groups[e.sql]:
	case e.column == nil:
		for _, arg := range e.args {
			in.checkGrouped(arg, groups)
		}
	case e.table.scope == in && (e.table.key == nil || slices.ContainsFunc(e.table.key, func(k *expr) bool { return !groups[k.sql] })):
		panic(errorf("42803", `column "%s.%s" must appear in the GROUP BY clause or be used in an aggregate function`, e.table.name, e.column.Name))
	}
}

// The bits of WindowDef.FrameOptions. The bit for the end of a frame follows that for its start.
const (
	frameGiven = 1 << iota
	frameRange
	frameRows
	frameGroups
	_
	unboundedPreceding
	_
	unboundedFollowing
	_
	currentRow
	_
	offsetPreceding
	_
	offsetFollowing
	_
	excludeCurrentRow
	excludeGroup
	excludeTies
)

var frameWords = map[int32]string{
	frameRange: "RANGE", frameRows: "ROWS", frameGroups: "GROUPS", unboundedPreceding: "UNBOUNDED PRECEDING", unboundedFollowing: "UNBOUNDED FOLLOWING",
	currentRow: "CURRENT ROW", offsetPreceding: " PRECEDING", offsetFollowing: " FOLLOWING",
	excludeCurrentRow: " EXCLUDE CURRENT ROW", excludeGroup: " EXCLUDE GROUP", excludeTies: " EXCLUDE TIES",
}

func (in *scope) namedWindow(name string) *ast.WindowDef {
	if in.windows[name] == nil {
		panic(errorf("42704", "window %q does not exist", name))
	}
	return in.windows[name]
}

// completeWindow adds what a definition takes from another one.
func (in *scope) completeWindow(w *ast.WindowDef) *ast.WindowDef {
	if w.Refname == "" {
		return w
	}
	base := in.namedWindow(w.Refname)
	if w.PartitionClause != nil || w.OrderClause != nil && base.OrderClause != nil || base.FrameOptions&frameGiven != 0 {
		panic(errorf("42P20", "cannot override the clauses of window %q", w.Refname))
	}
	return &ast.WindowDef{PartitionClause: base.PartitionClause, OrderClause: slices.Concat(base.OrderClause, w.OrderClause),
		FrameOptions: w.FrameOptions, StartOffset: w.StartOffset, EndOffset: w.EndOffset}
}

func (in *scope) defineWindows(list []*ast.Node) {
	in.windows = map[string]*ast.WindowDef{}
	for _, n := range list {
		w := n.GetWindowDef()
		if in.windows[w.Name] != nil {
			panic(errorf("42P20", "window %q is already defined", w.Name))
		}
		in.windows[w.Name] = in.completeWindow(w)
	}
}

// window translates what follows OVER.
func (t *translator) window(w *ast.WindowDef, in *scope) *expr {
	if w = in.completeWindow(w); w.Name != "" {
		w = in.namedWindow(w.Name)
	}
	parts := slicesx.Map(t.exprs(w.PartitionClause, in), t.comparable)
	keys := slicesx.Map(w.OrderClause, func(n *ast.Node) sortKey { return t.sortBy(n.GetSortBy(), t.expr(n.GetSortBy().Node, in)) })
	sql := clause("PARTITION BY", sqlOf(parts)...) + t.orderBy(keys, nil)
	if options := w.FrameOptions; options&frameGiven != 0 {
		const bounds = unboundedPreceding | unboundedFollowing | currentRow | offsetPreceding | offsetFollowing
		if options&frameGroups != 0 && len(keys) == 0 {
			panic(errorf("42P20", "GROUPS mode requires an ORDER BY clause"))
		}
		sql += " " + frameWords[options&(frameRange|frameRows|frameGroups)] + " BETWEEN " + t.distance(w.StartOffset, options, keys, in) + frameWords[options&bounds] +
			" AND " + t.distance(w.EndOffset, options, keys, in) + frameWords[options>>1&bounds] + frameWords[options&(excludeCurrentRow|excludeGroup|excludeTies)]
	}
	return t.node(pgvalue.Void.Plain(), "("+strings.TrimSpace(sql)+")", append(parts, slicesx.Map(keys, func(k sortKey) *expr { return k.expr })...)...)
}

// distance translates the offset of a frame's bound, which may be nil.
func (t *translator) distance(n *ast.Node, options int32, keys []sortKey, in *scope) string {
	if n == nil {
		return ""
	}
	e := t.expr(n, in)
	if options&frameRange != 0 {
		if len(keys) != 1 {
			panic(errorf("42P20", "RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column"))
		}
		refuseIf(keys[0].Kind != sqlvalue.Integer || e.Kind != sqlvalue.Integer, "RANGE with an offset of the type "+e.SQL+" for the type "+keys[0].SQL)
	}
	e = t.require(e, pgvalue.Int8, "a frame")
	count, is := e.cell.(int64)
	if refuseIf(!is && e.param == 0, "a frame whose offset is no constant"); count < 0 {
		panic(errorf("22013", "frame offset must not be negative"))
	}
	return e.sql
}
