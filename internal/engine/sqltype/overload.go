package sqltype

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// never is the cost of a conversion that does not exist.
const never = 1 << 20

// cost rates the conversion of an argument to the kind of a parameter. other is the type of the other operand of an operator.
// The order of the costs gives PostgreSQL's choice: https://www.postgresql.org/docs/15/typeconv-oper.html
func cost(v value, to sqlvalue.Kind, other Type) int {
	from := v.typ.Kind()
	switch {
	case v.open != nil, v.typ == Null, v.typ == Text && to != sqlvalue.Text:
		switch {
		case to == sqlvalue.Text:
			return 0
		case other != Unknown && to == other.Kind():
			return 1
		case to == sqlvalue.Decimal, to == sqlvalue.TimestampTZ:
			return 8
		}
		return 9
	case from == to:
		return 0
	case from == sqlvalue.Any:
		return 9
	case v.typ == Boolean && to == sqlvalue.Integer, v.typ == Bool && to == sqlvalue.Boolean:
		return 1
	case sqlvalue.Converts(from, to) != sqlvalue.Implicit:
		return never
	case to == sqlvalue.Real:
		return 3
	}
	return 2
}

// choose returns the overload of an operator or function that fits the arguments best. tied tells that another fits as well.
func (b *binder) choose(name string, args []value, operator bool) (best sqlvalue.Overload, found, tied bool) {
	least := never
	for _, o := range sqlvalue.Overloads(name) {
		if len(o.Params) != len(args) || o.Local && b.Replayed && !b.Once {
			continue
		}
		sum := 0
		for i, v := range args {
			other := Unknown
			if operator && len(args) == 2 {
				other = args[1-i].typ
			}
			sum += cost(v, o.Params[i], other)
		}
		switch {
		case sum < least, sum == least && o.Local:
			best, least, tied = o, sum, false
		case sum == least && !slices.Equal(o.Params, best.Params):
			tied = tied || !prefers(best, o)
			if prefers(o, best) {
				best, tied = o, false
			}
		}
	}
	return best, least < never, tied
}

// prefers breaks the tie between two overloads that differ only in whether a date becomes a timestamp with or without zone.
// All times are in UTC, so only the type of the result differs. PostgreSQL takes the zone for a function.
func prefers(a, b sqlvalue.Overload) bool {
	return slices.Contains(a.Params, sqlvalue.TimestampTZ) && slices.Contains(b.Params, sqlvalue.Timestamp)
}

// overloaded binds an operator or function of the extended types. It returns false if none fits the arguments.
func (b *binder) overloaded(e *expr, name string, args []value) (value, bool) {
	b.reveal(args)
	if slices.ContainsFunc(args, func(v value) bool { return v.typ == Decimal }) {
		for _, v := range args {
			b.makeExact(v)
		}
	}
	o, found, tied := b.choose(name, args, e.kind == operatorExpr)
	if !found {
		return value{}, false
	}
	if tied {
		b.refuse(e, Ambiguous, "it is not clear which types are meant in "+b.excerpt(e), "Cast the operands, as in CAST(x AS DATE), or write their type: INTERVAL '1 day'.")
	}
	for i, v := range args {
		switch t := OfKind(o.Params[i]); {
		case t.Extended() && (t != Boolean || v.typ != Bool):
			b.convertTo(v, sqlvalue.Type{Kind: o.Params[i]}, conversion{operand: true})
		case v.open != nil && t != Text:
			b.convert(v, t)
		default:
			b.settle(b.basic(v, t), t)
		}
	}
	b.mayFail()
	switch {
	case e.kind == callExpr:
		b.replace(e.head, o.SQL)
	case len(args) == 1:
		b.replace(e.head, "")
		b.wrap(e, o.SQL+"(", ")")
	default:
		b.replace(e.head, ",")
		b.wrap(e, o.SQL+"(", ")")
	}
	return value{typ: OfKind(o.Result)}, true
}

// noOverload refuses an operator or function for the types of its arguments.
func (b *binder) noOverload(e *expr, name string, args []value) value {
	names := slicesx.Map(args, func(v value) string {
		if v.open != nil {
			return "a text"
		}
		return sqlName(v.typ)
	})
	b.refuse(e, Mismatch, name+" is not defined for "+strings.Join(names, " and ")+": "+b.excerpt(e), "docs/reference/types.md lists the operators and functions of each type.")
	return value{}
}

// extendedArithmetic binds a sign or an arithmetic operator of which an operand has an extended type.
func (b *binder) extendedArithmetic(e *expr, args []value) value {
	if len(args) == 1 && e.text == "+" {
		return value{typ: args[0].typ}
	}
	if v, found := b.overloaded(e, e.text, args); found {
		return v
	}
	if len(args) == 1 && args[0].typ == Double {
		return value{typ: Double}
	}
	return b.noOverload(e, e.text, args)
}

// atTimeZone binds x AT TIME ZONE zone, which is timezone(zone, x).
func (b *binder) atTimeZone(e *expr, args []value) value {
	o, found, _ := b.choose("timezone", []value{args[1], args[0]}, false)
	if !found {
		return b.noOverload(e, "AT TIME ZONE", args)
	}
	b.convert(args[0], OfKind(o.Params[1]))
	b.settle(args[1], Text)
	b.mayFail()
	if !b.describing { // the arguments change places
		zone, _ := b.edited(e.args[1].span)
		b.edits = slices.DeleteFunc(b.edits, func(x edit) bool { return x.start >= e.head.start && x.end <= e.end })
		b.indexEdits()
		b.replace(span{e.head.start, e.end}, "")
		b.wrap(e, o.SQL+"("+zone+", ", ")")
	}
	return value{typ: OfKind(o.Result)}
}

// extendedFunction binds the call of a function that SQLite lacks, or that gets an extended type. It returns false if the
// function is SQLite's for these arguments.
func (b *binder) extendedFunction(e *expr, args []value) (value, bool) {
	switch {
	case e.text == "now" && len(args) == 0:
		b.replace(e.span, b.now(e))
		return value{typ: TimestampTZ}, true
	case e.text == "gen_random_uuid" && len(args) == 0:
		if b.now(e); b.Replayed && b.scanning > 0 {
			b.refuse(e, Unordered, "it is not defined which row gets which UUID here", "Make gen_random_uuid() the DEFAULT of the column.")
		}
		b.replace(e.span, b.newUUID())
		return value{typ: UUID}, true
	case e.text == "date" && len(args) == 1 && (args[0].typ.Extended() || b.Replayed):
		b.replace(e.head, "")
		b.convertTo(args[0], sqlvalue.Type{Kind: sqlvalue.Date}, conversion{explicit: true})
		return value{typ: Date}, true
	case len(sqlvalue.Overloads(e.text)) == 0:
		return value{}, false
	}
	released := IsSQLite(e.text)
	if released && !anyExtended(args) && !(b.Replayed && slices.Contains(inexactFunctions, e.text)) {
		return value{}, false
	}
	if e.syntax != nil { // EXTRACT(field FROM x)
		b.replace(e.args[0].span, textLiteral(e.args[0].text))
		b.replace(e.syntax[0], ",")
	}
	v, found := b.overloaded(e, e.text, args)
	if !found && !released {
		return b.noOverload(e, e.text, args), true
	}
	return v, found
}

// inexactFunctions give a Real in SQLite. In replayed SQL they compute with decimals.
var inexactFunctions = []string{"avg", "round", "ceil", "ceiling", "floor", "trunc", "mod"}

// forSQLite converts the extended arguments of one of SQLite's functions to what that function expects.
func (b *binder) forSQLite(e *expr, args []value) {
	for i, v := range args {
		switch {
		case !v.typ.Extended():
		case slices.Contains(jsonBuilders, e.text) && (v.typ == Boolean || v.typ == Decimal || v.typ == Double || v.typ == JSONB && i > 0):
			args[i] = b.convert(v, Text)
			b.wrap(v.at, "json(", ")")
		case v.typ == TimestampTZ && slices.Contains(dateFunctions, e.text): // they do not read the offset +00
			args[i] = b.convert(v, Timestamp)
		case v.typ == Double && b.Replayed && e.text == "sum":
			b.refuse(e, Unordered, "a sum of REAL values depends on their order", "Cast them: sum(CAST(x AS DECIMAL)).")
		}
	}
}

var (
	jsonBuilders  = []string{"json_object", "json_array", "json_set", "json_insert", "json_replace", "json_group_array", "json_group_object", "json_quote"}
	dateFunctions = []string{"date", "time", "datetime", "strftime", "julianday", "unixepoch", "timediff"}
	aggregates    = []string{"count", "sum", "avg", "total", "bool_and", "bool_or", "every", "median", "percentile", "percentile_cont", "percentile_disc"}
)

// isAggregate tells whether a call makes one value of a group of rows.
func isAggregate(e *expr) bool {
	return e.kind == callExpr && e.window == nil &&
		(slices.Contains(aggregates, e.text) || slices.Contains(collecting, e.text) || (e.text == "min" || e.text == "max") && len(e.args) == 1)
}
