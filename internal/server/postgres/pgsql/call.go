package pgsql

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// call returns the call of an operator or function.
func (t *translator) call(name string, args ...*expr) *expr {
	f, args, result := t.resolve(name, args, nil)
	return t.scalarCall(f, result, args)
}

func (t *translator) scalarCall(f *pgvalue.Func, result pgvalue.Sized, args []*expr) *expr {
	if e := t.inZone(f, args); e != nil {
		return e
	}
	if e := t.inASCII(f.Name, args); e != nil {
		return e
	}
	return t.apply(f, result, args)
}

var volatile = lazyregexp.New(`^(random|gen_random_uuid|clock_timestamp|nextval|setval|set_config|pg_sleep|pg_(cancel|terminate)_backend|pg_\w*advisory\w+)$`)

// IsVolatile reports whether a call has an effect, or gives another value each time.
func IsVolatile(n *ast.FuncCall) bool { return volatile().MatchString(FunctionName(n)) }

// maxFolded is the length up to which a computed constant takes the place of a shorter call.
const maxFolded = 256

// apply writes the call of a function whose arguments have their types.
func (t *translator) apply(f *pgvalue.Func, result pgvalue.Sized, args []*expr) *expr {
	e := t.node(result, t.expand(f, result, args, func(list string) string { return "(" + list + ")" }), args...)
	if volatile().MatchString(f.Name) {
		e.volatile = true
		t.effects++
	}
	if !f.Lax && f.Form == pgvalue.Scalar && t.stored == "" && slices.ContainsFunc(args, (*expr).isNull) && !e.has(func(e *expr) bool { return e.aggregate }) {
		e = constant(nil, result) // PostgreSQL does not compute the other arguments
		e.args = args
		return e
	}
	if e.volatile || f.Form != pgvalue.Scalar || f.SQL == "" || len(args) == 0 || slices.ContainsFunc(args, func(e *expr) bool { return !e.constant }) {
		return e
	}
	switch cells := slicesx.Map(args, func(e *expr) any { return e.cell }); {
	case f.SQL == "$1":
		return e.foldedTo(cells[0])
	case f.Call == nil, f.Name == "ORDER" && t.stored != "": // a definition keeps the label of an enum
	case !f.Lax && slices.ContainsFunc(cells, func(v any) bool { return v == nil }):
		return constant(nil, result)
	default:
		if cell, err := f.Call(sizesOf(args), cells); err != nil {
			t.folding = cmp.Or(t.folding, err)
		} else if folded := e.foldedTo(cell); len(folded.sql) <= max(len(e.sql), maxFolded) {
			return folded
		} else if t.budget -= len(folded.sql); t.budget < 0 {
			check(errTooComplex)
		}
	}
	return e
}

// foldedTo returns the constant that takes the place of a call.
func (e *expr) foldedTo(cell any) *expr {
	folded := constant(cell, e.Sized)
	folded.collation = e.collation
	return folded
}

// guardedBy returns a function that takes the conditions of a construct such as CASE. If one of them is constant, PostgreSQL may never reach the
// constants that were folded since, so their errors wait until they are evaluated.
func (t *translator) guardedBy() func(conditions ...*expr) {
	before := t.folding
	return func(conditions ...*expr) {
		if t.folding != before && slices.ContainsFunc(conditions, func(e *expr) bool { return !e.varies() || e.has((*expr).isNull) }) {
			t.folding = before
		}
	}
}

func sizesOf(args []*expr) []pgvalue.Sized {
	return slicesx.Map(args, func(e *expr) pgvalue.Sized { return e.Sized })
}

// expand fills in pgvalue.Func.SQL. clauses completes the arguments of an aggregate.
func (t *translator) expand(f *pgvalue.Func, result pgvalue.Sized, args []*expr, clauses func(string) string) string {
	var fill func(template string) string
	fill = func(template string) string {
		before, rest, found := strings.Cut(template, "$")
		switch {
		case !found:
			return template
		case rest[0] == '*':
			before += commas(sqlOf(args))
		case rest[0] == 'T':
			before += Literal(pgvalue.Signature(sizesOf(args)))
		case rest[0] == '(':
			end := closing(rest)
			before, rest = before+clauses(fill(rest[1:end])), rest[end:]
		default:
			before += args[rest[0]-'1'].sql
		}
		return before + fill(rest[1:])
	}
	sql := fill(f.SQL)
	if f.SQL == "" {
		sql = pgvalue.SessionFunction + "(" + commas(append([]string{strconv.Itoa(t.register(f, sizesOf(args)))}, sqlOf(args)...)) + ")"
	}
	if f.Form != pgvalue.Set && (f.SQL == "" || f.Result.IsPolymorphic()) {
		return typed(sql, result.Type)
	}
	return sql
}

// register returns the number of a call that the session runs. Equal calls share it, so that GROUP BY finds them.
func (t *translator) register(f *pgvalue.Func, types []pgvalue.Sized) int {
	if i := slices.IndexFunc(t.calls, func(c sessionCall) bool {
		return c.Name == f.Name && c.Result == f.Result && slices.Equal(c.types, types) && (f.Name != "" || f.Result == pgvalue.Text)
	}); i >= 0 {
		return i
	}
	t.calls = append(t.calls, sessionCall{f, types})
	return len(t.calls) - 1
}

// closing returns the offset of the parenthesis that closes the first one.
func closing(template string) int {
	for i, depth := 0, 0; ; i++ {
		if depth += map[byte]int{'(': 1, ')': -1}[template[i]]; depth == 0 {
			return i
		}
	}
}

// callArguments translates the arguments of a call. names has those of the last ones.
func (t *translator) callArguments(n *ast.FuncCall, in *scope) (args []*expr, names []string) {
	refuseIf(n.FuncVariadic, "VARIADIC")
	for _, arg := range n.Args {
		if named := arg.GetNamedArgExpr(); named != nil {
			arg, names = named.Arg, append(names, named.Name)
		} else if names != nil {
			panic(errorf("42601", "positional argument cannot follow named argument"))
		}
		args = append(args, t.expr(arg, in))
	}
	return args, names
}

// jsonBuilders matches the functions that write a row as an object.
var jsonBuilders = lazyregexp.New(`^(row_to_json|to_jsonb?|jsonb?_(agg|object_agg|build_object|build_array))$`)

func (t *translator) rowAsJSON(e *expr) *expr {
	if e.Type != pgvalue.Record {
		return e
	}
	var pairs []*expr
	for i, v := range e.args {
		pairs = append(pairs, text(e.names[i]), t.rowAsJSON(v))
	}
	object := t.call("ROW", pairs...)
	if e.table == nil || !e.table.optional {
		return object
	}
	present := slicesx.Find(e.args, func(v *expr) bool { return v.column != nil && v.column.NotNull })
	refuseIf(present == nil, "the whole row of an outer join's table without a NOT NULL column")
	return t.node(object.Sized, "(CASE WHEN "+present.sql+" IS NOT NULL THEN "+object.sql+" END)", object)
}

// FunctionName returns the name of the function that a call runs.
func FunctionName(n *ast.FuncCall) string {
	name := builtIn(n.Funcname)
	if strings.TrimPrefix(name, "public.") == "uuid_generate_v4" { // of the extension uuid-ossp
		return "gen_random_uuid"
	}
	return name
}

func (t *translator) funcCall(n *ast.FuncCall, in *scope) *expr {
	name, before := FunctionName(n), in.counts
	args, names := t.callArguments(n, in)
	ofRow := len(args) > 0 && args[0].Type == pgvalue.Record
	if ofRow && name == "row_to_json" {
		refuseIf(len(args) > 1, "row_to_json with line breaks")
		name = "to_json"
	}
	if jsonBuilders().MatchString(name) {
		args = slicesx.Map(args, t.rowAsJSON)
	}
	decorated := n.AggStar || n.AggDistinct || n.AggOrder != nil || n.AggFilter != nil || n.Over != nil
	if e := t.special(name, args); e != nil && !decorated {
		return e
	}
	if n.AggWithinGroup {
		args = append(args, slicesx.Map(n.AggOrder, func(n *ast.Node) *expr { return t.expr(n.GetSortBy().Node, in) })...)
	}
	f, args, result := t.function(name, args, names)
	if ofRow && name == "json_agg" { // it gives each row a line
		args[0] = t.node(pgvalue.Record.Plain(), args[0].sql, args[0])
	}
	switch {
	case f.Form > pgvalue.Set:
		return t.aggregate(n, f, result, args, in, before)
	case decorated:
		panic(errorf("42809", "%s is not an aggregate or window function", name))
	case f.Form == pgvalue.Set:
		refuseIf(in.counts.sets > before.sets, "a set-returning function inside another one")
		return t.selectSet(t.setOf(f, result, args), in)
	}
	return t.scalarCall(f, result, args)
}

// function is resolve with the functions that package pgvalue leaves to the translator.
func (t *translator) function(name string, args []*expr, names []string) (*pgvalue.Func, []*expr, pgvalue.Sized) {
	if _, exists := t.overloads(name); !exists && names == nil {
		if f, args := t.extension(name, args); f != nil {
			return f, args, f.Result.Plain()
		}
	}
	if (name == "min" || name == "max") && len(args) == 1 {
		refuseIf(args[0].HasOwnOrder(), name+" of the type "+args[0].SQL)
	}
	return t.resolve(name, args, names)
}

// special translates the calls that are about the type of their argument. It returns nil for any other.
func (t *translator) special(name string, args []*expr) *expr {
	switch to := pgvalue.Named(name); {
	case len(args) != 1:
	case name == "pg_typeof":
		return t.node(pgvalue.Regtype.Plain(), fmt.Sprintf("(CASE WHEN %s IS NULL THEN %d ELSE %[2]d END)", scalar(args[0]).sql, args[0].OID), args...)
	case to != nil && to.Category != pgvalue.Pseudo && converts(scalar(args[0]).Type, to, sqlvalue.Explicit):
		return t.cast(args[0], to.Plain())
	}
	return nil
}
