package pgsql

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
)

func (t *translator) operation(n *ast.A_Expr, in *scope) *expr {
	op := builtIn(n.Name)
	if n.Lexpr == nil {
		if e := t.systemValue(op, n.Rexpr, in); e != nil {
			return e
		}
		return t.call(op, t.expr(n.Rexpr, in))
	}
	left := t.expr(n.Lexpr, in)
	if list := n.Rexpr.GetList(); n.Kind == ast.A_Expr_Kind_AEXPR_IN {
		return t.negatedIf(op == "<>", t.in(left, t.exprs(list.Items, in)))
	} else if list != nil {
		return t.between(op, left, t.exprs(list.Items, in))
	}
	if left.Type == pgvalue.Record && n.Kind == ast.A_Expr_Kind_AEXPR_OP {
		return t.operator(op, left, t.rowOperand(n.Rexpr, in))
	}
	if function := t.functionOID(n.Rexpr); function != nil && n.Kind == ast.A_Expr_Kind_AEXPR_OP && isComparison(op) {
		return t.compare(op, left, function)
	}
	switch right := t.expr(n.Rexpr, in); n.Kind {
	case ast.A_Expr_Kind_AEXPR_OP_ANY, ast.A_Expr_Kind_AEXPR_OP_ALL:
		return t.overArray(op, n.Kind == ast.A_Expr_Kind_AEXPR_OP_ALL, left, right)
	case ast.A_Expr_Kind_AEXPR_DISTINCT:
		return t.compare("IS DISTINCT FROM", left, right)
	case ast.A_Expr_Kind_AEXPR_NOT_DISTINCT:
		return t.compare("IS NOT DISTINCT FROM", left, right)
	case ast.A_Expr_Kind_AEXPR_NULLIF:
		return t.nullIf(left, right)
	default:
		return t.operator(op, left, right)
	}
}

// Regprocedure stands for that type in [Catalog.Lookup]. No value has it, but a query can compare an OID with one of its constants.
var Regprocedure = &pgvalue.Type{Name: "regprocedure", SQL: "regprocedure"}

// functionOID translates a constant of the type regprocedure as an oid. It returns nil for any other expression.
func (t *translator) functionOID(n *ast.Node) *expr {
	cast := n.GetTypeCast()
	signature := cast.GetArg().GetAConst().GetSval()
	if signature == nil || builtIn(cast.TypeName.Names) != Regprocedure.Name || cast.TypeName.ArrayBounds != nil {
		return nil
	}
	return constant(must(t.catalog.Lookup(Regprocedure, signature.Sval)), pgvalue.OID.Plain())
}

// builtIn returns the name of an operator or function without the schema that has them.
func builtIn(list []*ast.Node) string {
	schema, name := Qualified(list)
	if schema == "" || schema == "pg_catalog" || schema == "information_schema" {
		return name
	}
	return schema + "." + name
}

func (t *translator) negatedIf(negated bool, e *expr) *expr {
	if negated {
		return t.logical("NOT", e)
	}
	return e
}

func isOrdering(op string) bool { return op == "<" || op == "<=" || op == ">" || op == ">=" }

func isComparison(op string) bool { return op == "=" || op == "<>" || isOrdering(op) }

func (t *translator) operator(op string, left, right *expr) *expr {
	if isComparison(op) {
		return t.compare(op, left, right)
	} else if e := t.glob(op, left, right); e != nil {
		return e
	}
	return t.call(op, left, right)
}

// maxGlob is the length of the longest pattern for GLOB in a signed statement.
const maxGlob = 256

// glob writes LIKE with a simple constant pattern as GLOB, which can use an index, and which dialect 1 has. It returns nil for anything else.
func (t *translator) glob(op string, left, right *expr) *expr {
	pattern, is := right.cell.(string)
	if op != "~~" && op != "!~~" || !is || right.Type != pgvalue.Unknown || left.Type != pgvalue.Text && left.Type != pgvalue.Varchar ||
		t.stored != "" || len(pattern) > maxGlob || strings.ContainsAny(pattern, "\\*?[\ufffd\ufffe\uffff") {
		return nil
	}
	return t.negatedIf(op == "!~~", t.test("%s GLOB %s", left, text(strings.NewReplacer("%", "*", "_", "?").Replace(pattern))))
}

// comparedAs returns the type in which two types are compared, or nil.
func comparedAs(a, b *pgvalue.Type) *pgvalue.Type {
	either := func(t *pgvalue.Type) bool { return a == t || b == t }
	common, other := commonType([]*pgvalue.Type{a, b})
	switch {
	case either(pgvalue.Time) && either(pgvalue.Interval):
		return pgvalue.Interval
	case a.Category == pgvalue.Strings && b.Category == pgvalue.Strings && a != b:
		if either(pgvalue.Bpchar) && either(pgvalue.Varchar) {
			return pgvalue.Bpchar
		}
		return pgvalue.Text
	case a.IsAlias() && b.IsAlias(), other == nil && common.IsAlias():
		return pgvalue.OID
	case other != nil, !hasEquality(common), a.Elem != nil && b.Elem != nil && !a.Is(b):
		return nil
	case common == pgvalue.Varchar:
		return pgvalue.Text
	case common == pgvalue.Float4 && a != b && !either(pgvalue.Unknown):
		return pgvalue.Float8
	}
	return common
}

func hasEquality(t *pgvalue.Type) bool { return cmp.Or(t.Elem, t) != pgvalue.JSON && t != pgvalue.Void }

// hasForms reports whether equal values of a type can have different texts that SQLite does not know to be equal.
func hasForms(t *pgvalue.Type) bool { return t.Elem != nil && t.Elem.Kind.Collation() != "" }

// comparable returns a value by which rows are sorted or grouped.
func (t *translator) comparable(e *expr) *expr {
	if e = t.known(e); !hasEquality(e.Type) {
		panic(errorf("42883", "could not identify an equality operator for type %s", e.SQL))
	}
	refuseIf(hasForms(e.Type), "grouping or sorting by the type "+e.SQL)
	return e
}

// sortKey returns a value that SQLite sorts as PostgreSQL sorts e.
func (t *translator) sortKey(e *expr) *expr {
	if e.HasOwnOrder() {
		return t.call("ORDER", e)
	}
	return e
}

// operands converts two values so that SQLite can compare them.
func (t *translator) operands(op string, a, b *expr) (_, _ *expr) {
	as := comparedAs(scalar(a).Type, scalar(b).Type)
	if as == nil {
		panic(errorf("42883", "operator does not exist: %s %s %s", a.SQL, op, b.SQL))
	}
	if a, b = unpadded(t.coerce(a, as)), unpadded(t.coerce(b, as)); isOrdering(op) || hasForms(as) {
		return t.sortKey(a), t.sortKey(b)
	}
	return a, b
}

func (t *translator) compare(op string, a, b *expr) *expr {
	if a.Type != pgvalue.Record || b.Type != pgvalue.Record {
		a, b = t.operands(op, a, b)
		return t.test("%s "+op+" %s", a, b)
	}
	refuseIf(a.table != nil || b.table != nil || len(a.args) == 0, "a comparison of whole rows")
	if len(a.args) != len(b.args) {
		panic(errorf("42601", "unequal number of entries in row expressions"))
	}
	left, right := slices.Clone(a.args), slices.Clone(b.args)
	for i := range left {
		left[i], right[i] = t.operands(op, left[i], right[i])
	}
	return t.test("%s "+op+" %s", t.row(nil, left), t.row(nil, right))
}

func (t *translator) nullIf(a, b *expr) *expr {
	x, y := t.operands("=", a, b)
	typ := x.Sized
	if a.Type != pgvalue.Unknown && a.Kind == x.Kind && a.Category == pgvalue.Numbers { // PostgreSQL has an operator for the two types
		typ = a.Sized
	}
	refuseIf(hasForms(a.Type) || (a.Category == pgvalue.Moments || x.Type == pgvalue.Bpchar) && a.Type != x.Type, "NULLIF of "+a.SQL+" and "+b.SQL)
	return t.node(typ, padded("nullif("+x.sql+", "+y.sql+")", typ), x, y)
}

func (t *translator) between(op string, e *expr, bounds []*expr) *expr {
	within := func(low, high *expr) *expr {
		x, low := t.operands(">=", e, low)
		y, high := t.operands("<=", e, high)
		if x.sql == y.sql {
			return t.test("%s BETWEEN %s AND %s", x, low, high)
		}
		return t.test("%s >= %s AND %s <= %s", x, low, y, high)
	}
	test := within(bounds[0], bounds[1])
	if strings.HasSuffix(op, "SYMMETRIC") {
		test = t.logical("OR", test, within(bounds[1], bounds[0]))
	}
	return t.negatedIf(strings.HasPrefix(op, "NOT"), test)
}

// in translates IN with a list. Several values without columns first get their common type.
func (t *translator) in(e *expr, list []*expr) *expr {
	fixed := slices.DeleteFunc(slices.Clone(list), (*expr).varies)
	if common, other := commonType(append([]*pgvalue.Type{e.Type}, typesOf(fixed)...)); len(fixed) > 1 && other == nil && common.Array != nil {
		for i, v := range list {
			if !v.varies() {
				list[i] = t.coerce(v, common)
			}
		}
	}
	return t.anyOf("=", e, list)
}

// anyOf tests whether an operator holds for any value of a list.
func (t *translator) anyOf(op string, e *expr, list []*expr) *expr {
	if op != "=" || len(list) < 2 || e.Type == pgvalue.Record || slices.ContainsFunc(list, func(v *expr) bool { return !v.Is(list[0].Type) }) {
		return t.logical("OR", slicesx.Map(list, func(v *expr) *expr { return t.quantified(op, e, v) })...)
	}
	all := make([]*expr, len(list)+1)
	for i, v := range list {
		all[0], all[i+1] = t.operands(op, e, v)
	}
	return t.test("%s IN (%s"+strings.Repeat(", %s", len(list)-1)+")", all...)
}

// quantified applies the operator of an ANY or ALL to one value.
func (t *translator) quantified(op string, e, value *expr) *expr {
	test := t.operator(op, repeatable(e), value)
	if test.Type != pgvalue.Bool {
		panic(errorf("42809", "op ANY/ALL (array) requires operator to yield boolean"))
	}
	return test
}

// overArray translates an operator with ANY or ALL of an array.
func (t *translator) overArray(op string, all bool, e, array *expr) *expr {
	if op == "<>" && all {
		return t.logical("NOT", t.overArray("=", false, e, array))
	} else if array.Type == pgvalue.Unknown {
		array = t.settle(array, arrayOf(t.rightType(op, e)))
	} else if array.Elem == nil {
		panic(errorf("42809", "op ANY/ALL (array) requires array on right side"))
	}
	list := array.args
	if cell, is := array.cell.(string); is {
		list = slicesx.Map(must(array.Elements(cell)), func(v any) *expr { return constant(v, array.Elem.Plain()) })
	} else if !array.list {
		list = nil
	}
	switch as := comparedAs(e.Type, array.Elem); {
	case len(list) > 0 && !all:
		return t.anyOf(op, e, list)
	case op == "=" && !all && as != nil && array.param == 0 && (t.stored != "" || array.has(func(e *expr) bool { return e.table != nil || e.aggregate })):
		return t.call("= ANY", t.coerce(e, as), t.coerce(array, arrayOf(as)))
	}
	refuseIf(t.stored != "", "this ANY or ALL in "+t.stored)
	rows := t.call("unnest", array)
	q := &query{names: []string{""}, exprs: []*expr{t.fieldOf("value", 0, rows.Sized)}, tail: " FROM json_each(coalesce(" + rows.sql + ", '[[null]]'))"}
	return t.overQuery(op, all, e, q, array)
}

// rightType returns the type that an operator gives to an unknown right operand.
func (t *translator) rightType(op string, left *expr) *pgvalue.Type {
	if isComparison(op) {
		return cmp.Or(comparedAs(scalar(left).Type, pgvalue.Unknown), left.Type)
	}
	_, args, _ := t.resolve(op, []*expr{left, null()}, nil)
	return args[1].Type
}

func arrayOf(t *pgvalue.Type) *pgvalue.Type {
	refuseIf(t.Array == nil, "an array of the type "+t.SQL)
	return t.Array
}
