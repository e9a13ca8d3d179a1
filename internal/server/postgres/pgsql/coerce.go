package pgsql

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

func converts(from, to *pgvalue.Type, place sqlvalue.Conversion) bool {
	return from == pgvalue.Unknown || from.Is(to) || pgvalue.Converts(from, to) >= place
}

// known gives an expression the type text if it has none yet.
func (t *translator) known(e *expr) *expr {
	if e.Type == pgvalue.Unknown {
		return t.settle(e, pgvalue.Text)
	}
	return scalar(e)
}

// settle gives a type to a quoted literal, a NULL or a parameter.
func (t *translator) settle(e *expr, to *pgvalue.Type) *expr {
	switch {
	case e.param > 0:
		if before := t.Params[e.param-1]; before != nil && !before.Is(to) {
			panic(errorf("42P08", "inconsistent types deduced for parameter $%d", e.param))
		}
		t.Params[e.param-1] = to
		return t.parameter(e.param)
	case e.hole != nil:
		return t.convertHole(e.hole, to.Plain(), false)
	case e.cell == nil:
		return constant(nil, to.Plain())
	}
	return constant(must(Input(t.catalog, to.Plain(), e.cell.(string))), to.Plain())
}

// coerce converts an expression to a type that it converts to.
func (t *translator) coerce(e *expr, to *pgvalue.Type) *expr { return t.convert(e, to.Plain(), false) }

func (t *translator) convert(e *expr, to pgvalue.Sized, explicit bool) *expr {
	if scalar(e).Type == pgvalue.Unknown {
		e = t.settle(e, to.Type)
	}
	zoned := t.catalog.Zone() != "" && hasZone(e.Type) != hasZone(to.Type)
	switch {
	case e.Is(to.Type) && (!to.Limited || e.Sized == to):
		return e
	case e.hole != nil:
		return t.convertHole(e.hole, to, explicit)
	case e.constant && e.cell != nil && e.Type == pgvalue.Int4 && to.Type == pgvalue.Int8: // the most frequent conversion needs no function
		return &expr{Sized: to, sql: e.sql, constant: true, cell: e.cell}
	}
	if styled := t.convertInStyle(e, to, explicit); styled != nil {
		return styled
	}
	switch {
	case (cmp.Or(e.Elem, e.Type).IsAlias() || zoned) && to.Category == pgvalue.Strings:
		return t.convert(t.inSession(pgvalue.Text, e, func(v any) (any, error) { return Output(t.catalog, e.Sized, v) }), to, explicit)
	case (cmp.Or(to.Elem, to.Type).IsAlias() || zoned) && e.Category == pgvalue.Strings:
		return t.inSession(to.Type, e, func(v any) (any, error) { return Input(t.catalog, to, v.(string)) })
	case zoned:
		return t.convert(t.changeZone(e), to, explicit)
	}
	f := pgvalue.Cast(e.Sized, to, explicit)
	refuseIf(f == nil || !f.IsImplemented(), "a cast from "+e.SQL+" to "+to.SQL)
	return t.apply(f, to, []*expr{e})
}

// inSession returns the call of a function of one argument that the session runs.
func (t *translator) inSession(result *pgvalue.Type, arg *expr, fn func(any) (any, error)) *expr {
	f := &pgvalue.Func{Result: result, Call: func(_ []pgvalue.Sized, args []any) (any, error) { return fn(args[0]) }}
	return t.apply(f, result.Plain(), []*expr{arg})
}

func (t *translator) cast(e *expr, to pgvalue.Sized) *expr {
	if !converts(scalar(e).Type, to.Type, sqlvalue.Explicit) {
		panic(errorf("42846", "cannot cast type %s to %s", e.SQL, to.SQL))
	}
	result := t.convert(e, to, true)
	if form := widenings[to.Type]; t.stored != "" && form != "" && result.sql == e.sql && e.Type != to.Type && !e.constant {
		return t.node(to, fmt.Sprintf(form, e.sql), e)
	}
	return result
}

// widenings has casts that change no value. A contract keeps them, because the operator around one depends on it when the definition is read back.
var widenings = map[*pgvalue.Type]string{pgvalue.Int4: "pg_int4(%s)", pgvalue.Int8: "pg_int8(%s)", pgvalue.Float8: "%s::FLOAT8"}

// intervalUnits has the fields that can follow a whole number, as in INTERVAL '3' DAY, by their modifiers.
var intervalUnits = map[int32]string{1 << 1: "months", 1 << 2: "years", 1 << 3: "days", 1 << 10: "hours", 1 << 11: "minutes", 1 << 12: "seconds"}

func (t *translator) typeCast(c *ast.TypeCast, in *scope) *expr {
	if _, name := Qualified(c.TypeName.Names); name == "interval" && len(c.TypeName.Typmods) == 1 && c.TypeName.ArrayBounds == nil {
		unit := intervalUnits[c.TypeName.Typmods[0].GetAConst().GetIval().GetIval()]
		if n, err := strconv.Atoi(c.Arg.GetAConst().GetSval().GetSval()); err == nil && unit != "" {
			return t.settle(text(fmt.Sprint(n, " ", unit)), pgvalue.Interval)
		}
	}
	to, list := must(TypeOf(t.catalog, c.TypeName)), c.Arg.GetAArrayExpr()
	switch {
	case list == nil || to.Elem == nil:
		return t.cast(t.expr(c.Arg, in), to)
	case to.Type == pgvalue.OIDVector, to.Type == pgvalue.Int2Vector:
		return t.vector(t.exprs(list.Elements, in), to)
	case len(list.Elements) == 0:
		return constant("{}", to)
	}
	return t.cast(t.array(slicesx.Map(t.exprs(list.Elements, in), func(e *expr) *expr {
		refuseIf(e.Elem != nil, "an array of several dimensions")
		return t.cast(e, to.Elem.Plain())
	})), to)
}

// vector translates ARRAY[…] with a cast to a type such as oidvector, whose cell has blanks between the numbers.
func (t *translator) vector(elements []*expr, to pgvalue.Sized) *expr {
	if len(elements) == 0 {
		panic(errorf("42804", "array is not a valid %s", to.SQL))
	}
	numbers := t.array(slicesx.Map(elements, func(e *expr) *expr { return t.cast(e, to.Elem.Plain()) }))
	joined := t.call("array_to_string", numbers, text(" "))
	return t.node(to, joined.sql, joined)
}

// require converts the argument of a construct that takes one type.
func (t *translator) require(e *expr, to *pgvalue.Type, construct string) *expr {
	if !converts(e.Type, to, sqlvalue.Assignment) {
		panic(errorf("42804", "argument of %s must be type %s, not type %s", construct, to.SQL, e.SQL))
	}
	return t.coerce(e, to)
}

func (t *translator) boolean(e *expr, construct string) *expr {
	return t.require(e, pgvalue.Bool, construct)
}

// assign converts a value that a column stores.
func (t *translator) assign(e *expr, c *Column) *expr {
	to := c.Type
	switch {
	case !converts(scalar(e).Type, to.Type, sqlvalue.Assignment):
		panic(errorf("42804", "column %q is of type %s but expression is of type %s", c.Name, to.SQL, e.SQL))
	case IsWide(to):
		return t.compacted(t.convert(e, to, false))
	case t.stored != "" || e.constant || e.hole != nil:
	case to.Type == pgvalue.Int8 && strings.HasPrefix(e.sql, "pg_int8(") && len(e.args) == 2: // the column refuses an overflow, also in dialect 1
		return t.node(to, strings.TrimPrefix(e.sql, "pg_int8"), e.args...)
	case to.Stored().Limited && to.Type != pgvalue.Bpchar: // the column applies the modifier
		to = to.Plain()
	}
	return t.convert(e, to, false)
}

// commonType returns the type of a construct that gives one of several values. If there is none, it returns two types that differ.
func commonType(types []*pgvalue.Type) (common, other *pgvalue.Type) {
	for _, t := range types {
		switch {
		case t == pgvalue.Unknown:
		case common == nil:
			common = t
		case t.Category != common.Category:
			return common, t
		case !common.IsPreferred() && converts(common, t, sqlvalue.Implicit) && !converts(t, common, sqlvalue.Implicit):
			common = t
		}
	}
	common = cmp.Or(common, pgvalue.Text)
	return common, slicesx.Find(types, func(t *pgvalue.Type) bool { return !converts(t, common, sqlvalue.Implicit) })
}

func typesOf(list []*expr) []*pgvalue.Type {
	return slicesx.Map(list, func(e *expr) *pgvalue.Type { return e.Type })
}

// unify converts values to their common type. That keeps a modifier which all of them have.
func (t *translator) unify(construct string, list []*expr) ([]*expr, pgvalue.Sized) {
	common, other := commonType(typesOf(list))
	if other != nil && other.Category == common.Category {
		panic(errorf("42846", "%s could not convert type %s to %s", construct, other.SQL, common.SQL))
	} else if other != nil {
		panic(errorf("42804", "%s types %s and %s cannot be matched", construct, common.SQL, other.SQL))
	}
	list = slicesx.Map(list, func(e *expr) *expr { return t.coerce(e, common) })
	values := slices.DeleteFunc(slices.Clone(list), (*expr).isNull)
	if len(values) == 0 || slices.ContainsFunc(values, func(e *expr) bool { return e.Sized != values[0].Sized }) {
		refuseIf(common == pgvalue.Bpchar && len(values) > 0, construct+" over character values of different lengths")
		return list, common.Plain()
	}
	return list, values[0].Sized
}
