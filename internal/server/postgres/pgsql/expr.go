package pgsql

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// expr is a translated expression. It is never modified after its maker has returned.
type expr struct {
	pgvalue.Sized
	sql  string
	args []*expr // of a row: its values; of a subquery: the columns that it names

	constant bool
	cell     any   // of a constant; a quoted literal has the type Unknown until its context gives it one
	param    int   // its number, if it is a parameter
	volatile bool  // each evaluation gives another value, or has an effect
	hole     *hole // if it is a literal of a Template, which is not constant

	aggregate bool     // it is the call of one
	names     []string // of the values of a row
	list      bool     // it is ARRAY[args]
	collation collation

	// If it is a column of a table or subquery:
	column *Column
	table  *rangeVar
	origin Origin
}

func sqlOf(list []*expr) []string { return slicesx.Map(list, func(e *expr) string { return e.sql }) }

func commas(list []string) string { return strings.Join(list, ", ") }

// node returns an expression that is made of others.
func (t *translator) node(typ pgvalue.Sized, sql string, args ...*expr) *expr {
	if t.budget -= len(sql) + len(args); t.budget < 0 {
		check(errTooComplex)
	}
	t.charge(len(sql) + membudget.PerParsedToken)
	e := &expr{Sized: typ, sql: sql, args: args, volatile: slices.ContainsFunc(args, func(e *expr) bool { return e.volatile })}
	if isCollatable(typ.Type) {
		e.collation = commonCollation(args)
	}
	return e
}

// test returns a condition. The format has a %s for each operand.
func (t *translator) test(format string, args ...*expr) *expr {
	return t.node(pgvalue.Bool.Plain(), "("+fmt.Sprintf(format, slicesx.Map(args, func(e *expr) any { return e.sql })...)+")", args...)
}

// has reports whether the expression or a part of it matches.
func (e *expr) has(match func(*expr) bool) bool {
	return match(e) || slices.ContainsFunc(e.args, func(arg *expr) bool { return arg.has(match) })
}

// varies reports whether the expression names a column.
func (e *expr) varies() bool { return e.has(func(e *expr) bool { return e.table != nil }) }

func (e *expr) isNull() bool { return e.constant && e.cell == nil }

// repeatable returns an expression that the translation writes several times.
func repeatable(e *expr) *expr {
	refuseIf(e.volatile, "a volatile function in this place")
	return e
}

// typed tells the binder of dialect 2 the type of a value.
func typed(sql string, t *pgvalue.Type) string {
	switch t.Kind {
	case sqlvalue.Integer, sqlvalue.Text, sqlvalue.Blob, sqlvalue.Boolean:
		return sql
	case sqlvalue.Real:
		return sql + "::FLOAT8"
	}
	return sql + "::" + t.Kind.String()
}

func constant(cell any, t pgvalue.Sized) *expr {
	e := &expr{Sized: t, constant: true, cell: t.Kind.Result(cell)}
	switch v := e.cell.(type) {
	case nil:
		e.sql = typed("NULL", t.Type)
	case bool:
		e.sql = strings.ToUpper(strconv.FormatBool(v))
	case []byte:
		e.sql = sqltype.Literal(v)
	case int64:
		if e.sql = strconv.FormatInt(v, 10); v < 0 {
			e.sql = "(" + e.sql + ")"
		}
	default:
		if e.sql = typed(Literal(sqlvalue.CellText(v)), t.Type); sqlvalue.IsNegativeZero(v) {
			e.sql = "(- " + e.sql + ")"
		}
	}
	return e
}

func text(s string) *expr { return constant(s, pgvalue.Text.Plain()) }

func integer(n int64) *expr {
	if n != int64(int32(n)) {
		return constant(n, pgvalue.Int8.Plain())
	}
	return constant(n, pgvalue.Int4.Plain())
}

func null() *expr { return constant(nil, pgvalue.Unknown.Plain()) }

func (t *translator) exprs(list []*ast.Node, in *scope) []*expr {
	return slicesx.Map(list, func(n *ast.Node) *expr { return t.expr(n, in) })
}

func (t *translator) expr(node *ast.Node, in *scope) *expr {
	defer t.enter()()
	switch n := node.Node.(type) {
	case *ast.Node_AConst:
		if i, open := t.open[n.AConst]; open {
			return t.newHole(i, literal(n.AConst).Sized, nil)
		}
		return literal(n.AConst)
	case *ast.Node_ParamRef:
		return t.parameter(int(n.ParamRef.Number))
	case *ast.Node_ColumnRef:
		return t.columnRef(n.ColumnRef, in)
	case *ast.Node_TypeCast:
		return t.typeCast(n.TypeCast, in)
	case *ast.Node_AExpr:
		return t.operation(n.AExpr, in)
	case *ast.Node_BoolExpr:
		op, guarded := strings.TrimSuffix(n.BoolExpr.Boolop.String(), "_EXPR"), t.guardedBy()
		args := slicesx.Map(n.BoolExpr.Args, func(n *ast.Node) *expr { return t.boolean(t.expr(n, in), op) })
		guarded(args[:len(args)-1]...)
		return t.logical(op, args...)
	case *ast.Node_NullTest:
		form := "%s " + words(n.NullTest.Nulltesttype)
		return t.logical("AND", slicesx.Map(t.expr(n.NullTest.Arg, in).members(), func(e *expr) *expr { return t.test(form, scalar(e)) })...)
	case *ast.Node_BooleanTest:
		form := words(n.BooleanTest.Booltesttype)
		return t.test("%s "+strings.Replace(form, "UNKNOWN", "NULL", 1), t.boolean(t.expr(n.BooleanTest.Arg, in), form))
	case *ast.Node_FuncCall:
		return t.funcCall(n.FuncCall, in)
	case *ast.Node_SubLink:
		return t.subLink(n.SubLink, in)
	case *ast.Node_CaseExpr:
		return t.cases(n.CaseExpr, in)
	case *ast.Node_CoalesceExpr:
		defer in.withoutSets("COALESCE")()
		guarded, args := t.guardedBy(), t.exprs(n.CoalesceExpr.Args, in)
		defer guarded(args[:len(args)-1]...)
		return t.coalesce(args...)
	case *ast.Node_MinMaxExpr:
		name := strings.TrimPrefix(n.MinMaxExpr.Op.String(), "IS_")
		args, _ := t.unify(name, t.exprs(n.MinMaxExpr.Args, in))
		return t.call(name, slicesx.Map(args, t.comparable)...)
	case *ast.Node_AArrayExpr:
		return t.array(t.exprs(n.AArrayExpr.Elements, in))
	case *ast.Node_AIndirection:
		return t.indirection(n.AIndirection, in)
	case *ast.Node_RowExpr:
		values := t.items(n.RowExpr.Args, in)
		return t.row(numbered("f", len(values)), values)
	case *ast.Node_SqlvalueFunction:
		return t.keyword(n.SqlvalueFunction)
	case *ast.Node_CollateClause:
		return t.collate(n.CollateClause, in)
	case *ast.Node_SetToDefault:
		panic(errorf("42601", "DEFAULT is not allowed in this context"))
	}
	panic(unsupported("%s", Feature(node)))
}

// words returns the SQL for a constant of the syntax tree, such as IS_NOT_NULL.
func words(constant fmt.Stringer) string { return strings.ReplaceAll(constant.String(), "_", " ") }

func numbered(prefix string, n int) (names []string) {
	for i := range n {
		names = append(names, prefix+strconv.Itoa(i+1))
	}
	return names
}

func literal(c *ast.A_Const) *expr {
	switch v := c.Val.(type) {
	case nil:
		return null()
	case *ast.A_Const_Ival:
		return integer(int64(v.Ival.Ival))
	case *ast.A_Const_Fval:
		return numeral(v.Fval.Fval)
	case *ast.A_Const_Boolval:
		return constant(v.Boolval.Boolval, pgvalue.Bool.Plain())
	case *ast.A_Const_Sval:
		return constant(v.Sval.Sval, pgvalue.Unknown.Plain())
	}
	panic(unsupported("the type bit"))
}

func numeral(digits string) *expr {
	if n, err := strconv.ParseInt(digits, 10, 64); err == nil {
		return integer(n)
	}
	return constant(must(pgvalue.Numeric.Plain().Input(digits, "")), pgvalue.Numeric.Plain())
}

func (t *translator) parameter(n int) *expr {
	if n < 1 || n > maxParams {
		panic(errorf("42P02", "there is no parameter $%d", n))
	}
	t.Params = append(t.Params, make([]*pgvalue.Type, max(0, n-len(t.Params)))...)
	typ := cmp.Or(t.Params[n-1], pgvalue.Unknown)
	return &expr{Sized: typ.Plain(), sql: typed("?"+strconv.Itoa(n), typ), param: n}
}

// maxFlat is the number of operands from which AND and OR are nested as a balanced tree, because SQLite limits the depth of expressions.
const maxFlat = 16

func (t *translator) logical(op string, args ...*expr) *expr {
	switch half := len(args) / 2; {
	case op == "NOT":
		return t.test("NOT %s", args...)
	case len(args) == 0:
		return constant(op == "AND", pgvalue.Bool.Plain())
	case len(args) == 1:
		return args[0]
	case len(args) > maxFlat:
		return t.logical(op, t.logical(op, args[:half]...), t.logical(op, args[half:]...))
	}
	return t.test("%s"+strings.Repeat(" "+op+" %s", len(args)-1), args...)
}

func (t *translator) cases(c *ast.CaseExpr, in *scope) *expr {
	defer in.withoutSets("CASE")()
	var subject *expr
	if c.Arg != nil {
		subject = repeatable(t.known(t.expr(c.Arg, in)))
	}
	guarded := t.guardedBy()
	tests, results := []*expr{}, []*expr{null()} // ELSE counts first for the type
	for _, n := range c.Args {
		test := t.expr(n.GetCaseWhen().Expr, in)
		if subject != nil {
			test = t.operator("=", subject, test)
		}
		tests, results = append(tests, t.boolean(test, "CASE/WHEN")), append(results, t.expr(n.GetCaseWhen().Result, in))
	}
	if c.Defresult != nil {
		results[0] = t.expr(c.Defresult, in)
	}
	results, typ := t.unify("CASE", results)
	guarded(tests...)
	var sql strings.Builder
	for i, test := range tests {
		sql.WriteString(" WHEN " + test.sql + " THEN " + results[i+1].sql)
	}
	return t.node(typ, "(CASE"+sql.String()+" ELSE "+results[0].sql+" END)", append(tests, results...)...)
}

func (t *translator) coalesce(args ...*expr) *expr {
	args, typ := t.unify("COALESCE", args)
	if len(args) == 1 {
		return args[0]
	}
	return t.node(typ, "coalesce("+commas(sqlOf(args))+")", args...)
}

func (t *translator) array(elements []*expr) *expr {
	if len(elements) == 0 {
		panic(errorf("42P18", "cannot determine type of empty array"))
	}
	elements, _ = t.unify("ARRAY", elements)
	e := *t.call("ARRAY", elements...)
	e.list, e.args = true, elements
	return &e
}

func (t *translator) row(names []string, values []*expr) *expr {
	e := t.node(pgvalue.Record.Plain(), "("+commas(sqlOf(values))+")", values...)
	e.names = names
	return e
}

// members returns the values of a row, or else the expression itself.
func (e *expr) members() []*expr {
	if e.Type == pgvalue.Record {
		return e.args
	}
	return []*expr{e}
}

func scalar(e *expr) *expr {
	refuseIf(e.Type == pgvalue.Record, "a row as a value")
	return e
}

// indirection translates subscripts and the selection of fields.
func (t *translator) indirection(n *ast.A_Indirection, in *scope) *expr {
	e := t.expr(n.Arg, in)
	bound := func(n *ast.Node, missing int64) *expr {
		if n == nil {
			return integer(missing)
		}
		return t.require(t.expr(n, in), pgvalue.Int4, "a subscript")
	}
	for _, step := range n.Indirection {
		at, field := step.GetAIndices(), slices.Index(e.names, step.GetString_().GetSval())
		switch {
		case field >= 0:
			e = e.args[field]
		case at == nil:
			panic(unsupported("this selection of a field"))
		case e.Type == pgvalue.JSONB && !at.IsSlice:
			key := t.known(t.expr(at.Uidx, in))
			refuseIf(key.Type != pgvalue.Int4 && key.Type != pgvalue.Text, "a subscript of the type "+key.SQL)
			e = t.call("#>", e, t.array([]*expr{t.cast(key, pgvalue.Text.Plain())}))
		case e.Type == pgvalue.Name && !at.IsSlice && bound(at.Uidx, 0).cell == int64(0): // by this, pg_dump tells arrays
			e = t.cast(t.coerce(e, pgvalue.Text), pgvalue.Char.Plain())
		case e.Type == pgvalue.Name || e.Elem != nil && len(n.Indirection) > 1:
			panic(unsupported("this subscript of the type %s", e.SQL))
		case e.Elem == nil:
			panic(errorf("42804", "cannot subscript type %s because it does not support subscripting", e.SQL))
		case at.IsSlice:
			e = t.call("[:]", e, bound(at.Lidx, math.MinInt32), bound(at.Uidx, math.MaxInt32))
		default:
			e = t.call("[]", e, bound(at.Uidx, 0))
		}
	}
	return e
}

func keywordName(f *ast.SQLValueFunction) string {
	return strings.ToLower(strings.TrimSuffix(strings.TrimPrefix(f.Op.String(), "SVFOP_"), "_N"))
}

var clocks = map[string]*pgvalue.Type{"current_date": pgvalue.Date, "current_timestamp": pgvalue.TimestampTZ, "localtime": pgvalue.Time, "localtimestamp": pgvalue.Timestamp}

// keyword translates current_date and the like.
func (t *translator) keyword(f *ast.SQLValueFunction) *expr {
	switch name := keywordName(f); {
	case clocks[name] != nil && f.Typmod >= 0:
		return t.cast(t.call("now"), must(clocks[name].With(int(f.Typmod))))
	case clocks[name] != nil:
		return t.cast(t.call("now"), clocks[name].Plain())
	case name == "current_time":
		panic(unsupported("the type time with time zone"))
	case name == "current_catalog":
		return t.call("current_database")
	case name == "current_schema":
		return t.call(name)
	}
	return t.call("current_user")
}
