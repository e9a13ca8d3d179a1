package pgsql

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
)

// Deparse writes an expression of a table as pg_get_expr does: each constant has its type, and each conversion is a cast. into is the column that
// gets its value, or nil. It fails for the rarer forms.
func Deparse(c Catalog, n *ast.Node, row *Relation, into *Column, pretty bool) (sql string, err error) {
	err = run(Stored(c), func(t *translator) {
		d := deparser{t, &scope{clause: "definitions", bare: true}, pretty}
		t.stored, t.budget = d.in.clause, maxDeparsed
		d.in.add(t.rangeOf(row, nil, d.in))
		sql = d.assigned(n, into)
	})
	return sql, err
}

// maxDeparsed is the budget of Deparse, which translates each part once for every part around it.
const maxDeparsed = 256 << 10

type deparser struct {
	t      *translator
	in     *scope
	pretty bool
}

// phrase is an expression with its text.
type phrase struct {
	*expr
	text string
	binds
}

// binds says how tightly the parts of a phrase hold together.
type binds int

const (
	bindsOr binds = iota
	bindsAnd
	bindsNot
	bindsOperator
	bindsSum
	bindsProduct
	bindsAtom
)

func texts(list []phrase) []string { return slicesx.Map(list, func(p phrase) string { return p.text }) }

func valuesOf(list []phrase) []*expr {
	return slicesx.Map(list, func(p phrase) *expr { return p.expr })
}

func atom(text string) phrase { return phrase{text: text, binds: bindsAtom} }

// inside returns the text for a place that needs at least some binding.
func (p phrase) inside(least binds) string {
	if p.binds < least {
		return "(" + p.text + ")"
	}
	return p.text
}

func (d deparser) compound(b binds, text string) phrase {
	if d.pretty {
		return phrase{text: text, binds: b}
	}
	return atom("(" + text + ")")
}

// assigned leaves out a cast between numbers that the column would apply anyway.
func (d deparser) assigned(n *ast.Node, into *Column) string {
	p := d.phrase(n)
	switch cast := n.GetTypeCast(); {
	case into == nil:
	case p.Type == pgvalue.Unknown:
		p = d.as(p, into.Type.Type)
	case cast != nil && (p.Sized == into.Type || p.Sized == into.Type.Plain()) && p.Category == pgvalue.Numbers:
		if arg := d.operand(cast, p.Type); arg.Category == pgvalue.Numbers {
			return arg.inside(bindsAtom)
		}
	}
	return p.text
}

// operand returns what a cast converts. A contract has each constant in its final type, so a quoted number is taken for the plain one that was most likely written.
func (d deparser) operand(cast *ast.TypeCast, to *pgvalue.Type) phrase {
	if text := cast.Arg.GetAConst().GetSval().GetSval(); to.Category == pgvalue.Numbers && plainNumber().MatchString(text) {
		return d.constant(literal(&ast.A_Const{Val: &ast.A_Const_Fval{Fval: &ast.Float{Fval: text}}}))
	}
	return d.phrase(cast.Arg)
}

var plainNumber = lazyregexp.New(`^-?\d+(\.\d+)?$`)

func (d deparser) phrases(list []*ast.Node) []phrase { return slicesx.Map(list, d.phrase) }

func (d deparser) phrase(n *ast.Node) phrase {
	e := d.t.expr(n, d.in)
	p := d.write(n, e)
	p.expr = e
	return p
}

func (d deparser) write(node *ast.Node, e *expr) phrase {
	switch n := node.Node.(type) {
	case *ast.Node_AConst:
		return d.constant(e)
	case *ast.Node_ColumnRef:
		return atom(pgvalue.QuoteIdentifier(scalar(e).column.Name))
	case *ast.Node_TypeCast:
		if list := n.TypeCast.Arg.GetAArrayExpr(); list != nil && len(list.Elements) == 0 {
			return atom("ARRAY[]::" + d.typeName(e.Sized))
		} else if arg := d.operand(n.TypeCast, e.Type); arg.Type != pgvalue.Unknown {
			return d.cast(arg, e.Sized)
		}
		return d.constant(e)
	case *ast.Node_AExpr:
		return d.operation(n.AExpr)
	case *ast.Node_BoolExpr:
		return d.logical(strings.TrimSuffix(n.BoolExpr.Boolop.String(), "_EXPR"), d.phrases(n.BoolExpr.Args)...)
	case *ast.Node_NullTest:
		return d.compound(bindsOperator, d.phrase(n.NullTest.Arg).inside(bindsAtom)+" "+words(n.NullTest.Nulltesttype))
	case *ast.Node_BooleanTest:
		return d.compound(bindsOperator, d.phrase(n.BooleanTest.Arg).inside(bindsAtom)+" "+words(n.BooleanTest.Booltesttype))
	case *ast.Node_FuncCall:
		if name := builtIn(n.FuncCall.Funcname); n.FuncCall.Funcformat != ast.CoercionForm_COERCE_SQL_SYNTAX {
			return atom(pgvalue.QuoteIdentifier(name) + "(" + commas(texts(d.arguments(name, d.phrases(n.FuncCall.Args)...))) + ")")
		}
		return d.standardCall(n.FuncCall)
	case *ast.Node_CoalesceExpr:
		return atom("COALESCE(" + d.list(d.phrases(n.CoalesceExpr.Args), e.Type) + ")")
	case *ast.Node_MinMaxExpr:
		return atom(strings.TrimPrefix(n.MinMaxExpr.Op.String(), "IS_") + "(" + d.list(d.phrases(n.MinMaxExpr.Args), e.Type) + ")")
	case *ast.Node_AArrayExpr:
		return atom("ARRAY[" + d.list(d.phrases(n.AArrayExpr.Elements), e.Elem) + "]")
	case *ast.Node_SqlvalueFunction:
		name := strings.ToUpper(keywordName(n.SqlvalueFunction))
		if digits := n.SqlvalueFunction.Typmod; digits >= 0 {
			name += "(" + integer(int64(digits)).sql + ")"
		}
		return atom(name)
	}
	panic(unsupported("the wording of %s", Feature(node)))
}

var trimSides = map[string]string{"btrim": "BOTH ", "ltrim": "LEADING ", "rtrim": "TRAILING "}

// standardCall writes a function for which SQL has a syntax of its own.
func (d deparser) standardCall(n *ast.FuncCall) phrase {
	name, given := builtIn(n.Funcname), d.phrases(n.Args)
	switch args := d.arguments(name, given...); {
	case name == "timezone":
		return atom("(" + args[1].inside(bindsAtom) + " AT TIME ZONE " + args[0].inside(bindsAtom) + ")")
	case trimSides[name] != "" && len(args) == 1:
		return atom("TRIM(" + trimSides[name] + "FROM " + given[0].text + ")")
	}
	panic(unsupported("the wording of %s", name))
}

func (d deparser) typeName(t pgvalue.Sized) string {
	if t.Schema != "" {
		return must(d.t.catalog.NameOf(pgvalue.Regtype, int64(t.OID)))
	}
	return t.String()
}

func (d deparser) constant(e *expr) phrase {
	refuseIf(!e.constant, "the wording of this constant")
	text, label := "NULL", "::"+d.typeName(e.Sized)
	if e.Type == pgvalue.Unknown || e.Type == pgvalue.Bool && e.cell != nil {
		if text, label = e.sql, ""; e.Type == pgvalue.Bool {
			text = strings.ToLower(text)
		}
	} else if e.cell != nil {
		text = must(Output(d.t.catalog, e.Sized, e.cell))
		if isNumber := e.Type == pgvalue.Int4 || e.Type == pgvalue.Numeric && strings.Contains(text, "."); !isNumber || text[0] == '-' {
			text = Literal(text)
		} else if !e.Limited {
			label = ""
		}
	}
	return phrase{e, text + label, bindsAtom}
}

func (d deparser) cast(p phrase, to pgvalue.Sized) phrase {
	if p.Sized == to {
		return p
	} else if !d.pretty {
		p.text = "(" + p.text + ")"
	}
	return phrase{&expr{Sized: to}, p.inside(bindsAtom) + "::" + d.typeName(to), bindsAtom}
}

// as writes an implicit conversion.
func (d deparser) as(p phrase, to *pgvalue.Type) phrase {
	if p.Is(to) {
		return p
	} else if p.Type == pgvalue.Unknown {
		return d.constant(d.t.settle(p.expr, to))
	}
	return d.cast(p, to.Plain())
}

func (d deparser) list(list []phrase, to *pgvalue.Type) string {
	return commas(slicesx.Map(list, func(p phrase) string { return d.as(p, to).text }))
}

// families has the types that PostgreSQL compares with each other without a conversion.
var families = [][]*pgvalue.Type{{pgvalue.Int2, pgvalue.Int4, pgvalue.Int8}, {pgvalue.Float4, pgvalue.Float8}, {pgvalue.Date, pgvalue.Timestamp, pgvalue.TimestampTZ}}

// arguments converts the arguments of an operator or function.
func (d deparser) arguments(name string, args ...phrase) (converted []phrase) {
	if isComparison(name) {
		common := comparedAs(args[0].Type, args[1].Type)
		family := slicesx.Find(families, func(f []*pgvalue.Type) bool { return slices.Contains(f, common) })
		return slicesx.Map(args, func(p phrase) phrase { return d.as(p, cmp.Or(slicesx.Find(family, p.Is), common)) })
	}
	_, values, _ := d.t.resolve(name, valuesOf(args), nil)
	for i, p := range args {
		converted = append(converted, d.as(p, values[i].Type))
	}
	return converted
}

func (d deparser) logical(op string, args ...phrase) phrase {
	b := map[string]binds{"OR": bindsOr, "AND": bindsAnd, "NOT": bindsNot}[op]
	list := slicesx.Map(args, func(p phrase) string { return p.inside(b) })
	if op == "NOT" {
		return d.compound(b, "NOT "+list[0])
	}
	return d.compound(b, strings.Join(list, " "+op+" "))
}

var arithmeticBinds = map[string]binds{"+": bindsSum, "-": bindsSum, "*": bindsProduct, "/": bindsProduct, "%": bindsProduct}

func (d deparser) binary(op string, left, right phrase) phrase {
	args := d.arguments(op, left, right)
	if b, is := arithmeticBinds[op]; is {
		return d.compound(b, args[0].inside(b)+" "+op+" "+args[1].inside(b+1))
	}
	return d.compound(bindsOperator, args[0].inside(bindsAtom)+" "+op+" "+args[1].inside(bindsAtom))
}

func (d deparser) operation(n *ast.A_Expr) phrase {
	op := builtIn(n.Name)
	if n.Lexpr == nil {
		return d.compound(bindsOperator, op+" "+d.arguments(op, d.phrase(n.Rexpr))[0].inside(bindsAtom))
	}
	switch left, list := d.phrase(n.Lexpr), d.phrases(n.Rexpr.GetList().GetItems()); n.Kind {
	case ast.A_Expr_Kind_AEXPR_OP, ast.A_Expr_Kind_AEXPR_LIKE, ast.A_Expr_Kind_AEXPR_ILIKE, ast.A_Expr_Kind_AEXPR_SIMILAR:
		return d.binary(op, left, d.phrase(n.Rexpr))
	case ast.A_Expr_Kind_AEXPR_BETWEEN:
		return d.logical("AND", d.binary(">=", left, list[0]), d.binary("<=", left, list[1]))
	case ast.A_Expr_Kind_AEXPR_NOT_BETWEEN:
		return d.logical("OR", d.binary("<", left, list[0]), d.binary(">", left, list[1]))
	case ast.A_Expr_Kind_AEXPR_IN:
		if len(list) == 1 {
			return d.binary(op, left, list[0])
		} else if common, other := commonType(append([]*pgvalue.Type{left.Type}, typesOf(valuesOf(list))...)); other == nil {
			return d.overArray(op, op == "<>", left, phrase{&expr{Sized: arrayOf(common).Plain()}, "ARRAY[" + d.list(list, common) + "]", bindsAtom})
		}
	case ast.A_Expr_Kind_AEXPR_OP_ANY, ast.A_Expr_Kind_AEXPR_OP_ALL:
		return d.overArray(op, n.Kind == ast.A_Expr_Kind_AEXPR_OP_ALL, left, d.phrase(n.Rexpr))
	case ast.A_Expr_Kind_AEXPR_DISTINCT:
		args := d.arguments(op, left, d.phrase(n.Rexpr))
		return d.compound(bindsOperator, args[0].inside(bindsAtom)+" IS DISTINCT FROM "+args[1].inside(bindsAtom))
	case ast.A_Expr_Kind_AEXPR_NULLIF:
		return atom("NULLIF(" + commas(texts(d.arguments(op, left, d.phrase(n.Rexpr)))) + ")")
	}
	panic(unsupported("the wording of %s", op))
}

func (d deparser) overArray(op string, all bool, left, array phrase) phrase {
	args := d.arguments(op, left, phrase{expr: constant(nil, cmp.Or(array.Elem, pgvalue.Unknown).Plain())})
	return d.compound(bindsOr, args[0].inside(bindsAtom)+" "+op+map[bool]string{false: " ANY (", true: " ALL ("}[all]+d.as(array, arrayOf(args[1].Type)).text+")")
}
