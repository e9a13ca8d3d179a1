package sqltype

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// conversion says how a value gets another type. The zero value is a conversion that an operator asks for.
type conversion struct {
	explicit bool   // a cast asks for it
	operand  bool   // an overload takes the value, and nothing compares it
	target   string // the column that stores the value
}

// sqlName returns the name of a type in AERGOSQL.
func sqlName(t Type) string {
	switch t {
	case Null:
		return "NULL"
	case Unknown, extracted:
		return "a value of unknown type"
	}
	return t.Kind().String()
}

// anyExtended tells whether one of the values has an extended type.
func anyExtended(values []value) bool {
	return slices.ContainsFunc(values, func(v value) bool { return v.typ.Extended() })
}

// mayFail notes that the statement has an expression whose evaluation can fail.
func (b *binder) mayFail() { b.speculative = b.speculative || b.scanning > 0 }

// collate gives an expression the order of its type, unless SQLite knows it.
func (b *binder) collate(v value) value {
	if name := v.typ.Kind().Collation(); name != "" && !v.collated && v.at != nil {
		b.wrap(v.at, "((", ") COLLATE "+name+")")
		b.collations++
		v.collated = true
	}
	return v
}

// convert gives a value an extended type, or gives an extended value a basic type.
func (b *binder) convert(v value, t Type) value {
	return b.convertTo(v, sqlvalue.Type{Kind: t.Kind()}, conversion{})
}

// convertTo is convert for a type with a size.
func (b *binder) convertTo(v value, to sqlvalue.Type, how conversion) value {
	out := value{typ: OfKind(to.Kind), at: v.at, collated: how.operand || how.target != ""}
	if to.Limited {
		out.declared = to.String()
	}
	if to.Kind == sqlvalue.Decimal {
		b.makeExact(v)
	}
	switch {
	case to.Kind == sqlvalue.Any, v.typ == out.typ && (!to.Limited || v.declared == out.declared):
		return v
	case v.row != nil:
		b.refuse(v.at, Mismatch, "several values stand where one "+to.String()+" is expected", "")
	case v.typ == Null:
	case v.at == nil && v.arms != nil:
		for _, arm := range v.arms {
			b.convertTo(arm, to, how)
		}
	case v.open != nil && b.spend(len(v.open)):
		for _, e := range v.open {
			b.convertOpen(e, to, how)
		}
	case v.at != nil && v.at.kind == constantExpr && v.typ != Blob && v.constant != nil:
		out.constant = b.fold(v.at, v.constant, to, how)
	default:
		b.callConversion(v, to, how)
	}
	return b.collate(out)
}

// makeExact notes that the numbers with a fraction that a value comes from are exact.
func (b *binder) makeExact(v value) {
	if v.typ != Real || !b.spend(len(v.inexact)) {
		return
	}
	for _, e := range v.inexact {
		if b.exact.exact == nil {
			b.exact.exact = map[int]bool{}
		}
		b.exact.exact[e.start], b.exact.grown = true, true
	}
}

// convertOpen converts a quoted literal, or a parameter whose value is a text.
func (b *binder) convertOpen(e *expr, to sqlvalue.Type, how conversion) {
	t := OfKind(to.Kind)
	if e.typ.Extended() && e.typ != t {
		b.refuse(e, Mismatch, fmt.Sprintf("%s is used both as %s and as %s", b.excerpt(e), sqlName(e.typ), sqlName(t)), "Cast it.")
	}
	switch e.typ = t; {
	case e.kind == literalExpr:
		if b.spend(len(e.text)) {
			b.fold(e, e.text, to, how)
		}
	case b.describing:
		if p := &b.params[e.number-1]; p.typ == Unknown {
			p.typ = t
		}
	default:
		b.settled = withType(b.settled, e.number, t)
		b.callConversion(value{at: e}, to, how)
	}
}

// withType records the type of a parameter.
func withType(types map[int]Type, number int, t Type) map[int]Type {
	if types == nil {
		types = map[int]Type{}
	}
	types[number] = t
	return types
}

// fold replaces a literal by its value in another type, and returns that value.
func (b *binder) fold(e *expr, cell any, to sqlvalue.Type, how conversion) any {
	convert := sqlvalue.Assign
	if how.explicit {
		convert = sqlvalue.Cast
	}
	cell, err := convert(cell, sqlvalue.Any, to)
	if wrong, is := errors.AsType[*sqlvalue.Error](err); is && how.target != "" {
		wrong.Target = how.target
	}
	if err != nil {
		if b.refuse(e, InvalidLiteral, err.Error(), ""); b.err.Offset == e.start {
			b.err.Err = err
		}
		return nil
	}
	if text := Literal(cell); how.explicit && to.Kind.Storage() == "INTEGER" { // ORDER BY would read a bare integer as a position
		b.replace(e.span, "("+text+"+0)")
	} else {
		b.replace(e.span, text)
	}
	return cell
}

// Literal returns the SQL for the form in which SQLite holds a cell.
func Literal(cell any) string {
	switch v := cell.(type) {
	case int64:
		return "(" + strconv.FormatInt(v, 10) + ")"
	case bool:
		if v {
			return "(1)"
		}
		return "(0)"
	case float64: // the digits that SQLite reads depend on its version
		return "aergo_cast('" + strconv.FormatFloat(v, 'g', -1, 64) + "', 'ANY', 'REAL')"
	case decimal.Decimal:
		return textLiteral(v.String())
	case string:
		return textLiteral(v)
	case []byte:
		return fmt.Sprintf("x'%x'", v)
	}
	return "NULL"
}

// callConversion makes SQLite convert a value when the statement runs.
func (b *binder) callConversion(v value, to sqlvalue.Type, how conversion) {
	from, least := v.typ.Kind(), sqlvalue.Assignment
	if how.explicit {
		least = sqlvalue.Explicit
	}
	if from != sqlvalue.Any && from != to.Kind && sqlvalue.Converts(from, to.Kind) < least {
		b.mismatch(v, to, how)
	}
	if !v.typ.Extended() && v.typ != Integer { // a basic value shows its type, except that an integer becomes a float when it overflows
		from = sqlvalue.Any
	}
	if e := v.at; v.typ == extracted && e != nil && e.kind == operatorExpr && e.text == "->>" { // ->> would read a number as a float
		if b.replace(e.head, "->"); e.typ == JSONB { // SQLite removes the blanks
			b.wrap(e, "aergo_cast(", ", 'ANY', 'JSONB')")
		}
		b.wrap(e, "aergo_unquote(", ")")
	}
	b.mayFail()
	if types := ", '" + from.String() + "', '" + to.String() + "'"; how.explicit {
		b.wrap(v.at, "aergo_cast(", types+")")
	} else {
		b.wrap(v.at, "aergo_assign(", types+", "+textLiteral(how.target)+")")
	}
	if v.at != nil {
		v.at.cast = true
	}
}

func (b *binder) mismatch(v value, to sqlvalue.Type, how conversion) {
	what, advice := fmt.Sprintf("%s cannot be converted to %s: %s", sqlName(v.typ), to, b.excerpt(v.at)), ""
	if how.target != "" {
		what = fmt.Sprintf("%s is %s, but the value is %s: %s", how.target, to, sqlName(v.typ), b.excerpt(v.at))
	}
	switch t := OfKind(to.Kind); {
	case v.typ == Integer && t >= Date && t <= TimestampTZ:
		advice = "now() gives the time of the transaction, and to_timestamp(n) the time n seconds after 1970."
	case sqlvalue.Converts(v.typ.Kind(), to.Kind) == sqlvalue.Explicit:
		advice = "Cast it: CAST(… AS " + to.String() + ")."
	}
	b.refuse(v.at, Mismatch, what, advice)
}

// excerpt returns the beginning of an expression.
func (b *binder) excerpt(e *expr) string {
	if e == nil {
		return "…"
	}
	return fmt.Sprintf("%.60s", b.sql[e.start:e.end])
}

// basic converts an extended value to a basic type that SQLite expects.
func (b *binder) basic(v value, t Type) value {
	switch {
	case !v.typ.Extended(), !t.definite():
		return v
	case v.typ == Boolean && t.numeric():
		v.typ = Bool
		return v
	case t == Bool:
		b.refuse(v.at, Mismatch, "a condition is expected, but "+b.excerpt(v.at)+" is "+sqlName(v.typ), "Compare it with a value.")
		return value{typ: Bool, at: v.at}
	case t == Real && v.typ == Double:
		return v
	case t == Text && v.typ.Kind().Storage() == "TEXT" && v.typ.Kind().Collation() == "":
		v.typ = Text
		return v
	}
	return b.convert(v, t)
}

// reveal gives values their latent types.
func (b *binder) reveal(values []value) {
	for i, v := range values {
		if v.latent == Unknown {
			continue
		}
		if b.describing && v.at != nil { // Bind sees only the value of a parameter
			b.surround(v.at.span, " (", "::"+v.latent.Kind().String()+")")
		}
		values[i] = b.convert(v, v.latent)
	}
}

// meet converts values, of which one has an extended type, to the type that they have in common, and returns it.
func (b *binder) meet(values []value) Type {
	b.reveal(values)
	t := Null
	for _, v := range values {
		if v.typ.Extended() {
			t = b.wider(t, v)
		}
	}
	for _, v := range values {
		switch {
		case v.typ.Extended(), v.open != nil:
		case t == Boolean && (v.typ == Integer || v.typ == Real): // released SQL has 1 and 0 for true and false
			t = v.typ
		case t == Decimal && v.typ == Real:
			b.makeExact(v)
			t = Double
		}
	}
	for i, v := range values {
		switch {
		case !t.Extended():
			values[i] = b.settle(b.basic(v, t), t)
		case t == Boolean && v.typ == Bool, t == Double && v.typ == Real:
			values[i].typ = t
		default:
			values[i] = b.convert(v, t)
		}
	}
	return t
}

// wider returns the extended type to which both a type and that of a value convert.
func (b *binder) wider(t Type, v value) Type {
	switch {
	case t == Null, t == v.typ, t == JSON && v.typ == JSONB, sqlvalue.Converts(t.Kind(), v.typ.Kind()) == sqlvalue.Implicit:
		return v.typ
	case t == JSONB && v.typ == JSON, sqlvalue.Converts(v.typ.Kind(), t.Kind()) == sqlvalue.Implicit:
	default:
		b.refuse(v.at, Mismatch, fmt.Sprintf("%s and %s do not go together: %s", sqlName(t), sqlName(v.typ), b.excerpt(v.at)), "Cast one to the type of the other.")
	}
	return t
}

// unifyExtended is unify for values of which one has an extended type.
func (b *binder) unifyExtended(values []value) value {
	if b.mixesText(values) { // as in coalesce(due, 'never')
		for i, v := range values {
			values[i] = b.settle(b.basic(v, Text), Text)
		}
		return value{typ: Text}
	}
	result := value{typ: b.meet(values), declared: values[0].declared}
	for _, v := range values {
		if v.declared != result.declared {
			result.declared = ""
		}
	}
	return result
}

// mixesText tells whether one of the values is a quoted literal without digits that does not have the type of the others. A
// released table holds dates, times and the like as text, where such a mixture has a meaning.
func (b *binder) mixesText(values []value) bool {
	typed := values[slices.IndexFunc(values, func(v value) bool { return v.typ.Extended() })].typ
	return typed >= Date && typed != Interval && slices.ContainsFunc(values, func(v value) bool {
		return slices.ContainsFunc(v.open, func(e *expr) bool {
			if e.kind != literalExpr || !b.spend(len(e.text)) || strings.ContainsAny(e.text, "0123456789") {
				return false
			}
			_, err := sqlvalue.Assign(e.text, sqlvalue.Any, sqlvalue.Type{Kind: typed.Kind()})
			return err != nil
		})
	})
}

// number binds a constant.
func (b *binder) number(e *expr) value {
	v := value{typ: e.typ, float: e.typ == Real}
	switch digits, negative := strings.CutPrefix(e.text, "-"); {
	case e.typ == Integer:
		if n, err := aergosql.ParseInteger(digits); err == nil && negative {
			v.constant = -n
		} else if err == nil {
			v.constant = n
		}
	case e.typ != Real:
	case !b.isExact(e):
		b.inexact = append(b.inexact, e)
	default:
		v = value{typ: Decimal, constant: b.fold(e, strings.ReplaceAll(e.text, "_", ""), sqlvalue.Type{Kind: sqlvalue.Decimal}, conversion{explicit: true})}
	}
	return v
}

// isExact tells whether a number with a fraction is a Decimal.
func (b *binder) isExact(e *expr) bool { return b.Replayed || b.exact.all || b.exact.exact[e.start] }

// castValue binds a cast.
func (b *binder) castValue(e *expr, in *scope) value {
	v := b.expr(e.args[0], in).asBoolean()
	t := OfKind(e.to.Kind)
	basic := !t.Extended() && !e.to.Limited || t == Double && !b.Replayed
	switch {
	case b.describing && t != Unknown && (!t.Extended() || t == Double) && !v.typ.Extended():
		return b.basicCast(e, v)
	case t == Unknown && (b.describing || b.Replayed || v.typ.Extended()):
		b.refuse(e, UnknownType, "the cast has an unknown type: "+b.excerpt(e), typeAdvice)
		return value{}
	case e.standard && basic && !v.typ.Extended():
		if t == Double {
			t = Real
		}
		if b.Replayed { // SQLite goes by the letters of the name: to it, STRING is a number
			b.substitute(e.syntax[1], "AS "+t.Kind().String())
		}
		b.settle(v, t)
		return value{typ: t, affinity: true, float: t == Real}
	}
	for _, s := range e.syntax {
		b.replace(s, "")
	}
	if v.typ == Bool && t == Text {
		v.typ = Boolean
	}
	if !t.Extended() && v.typ == t && !e.to.Limited { // the type of a basic value is only a forecast
		v.typ = Unknown
	}
	out := b.convertTo(v, e.to, conversion{explicit: true})
	return value{typ: t, declared: out.declared, collated: t.Kind().Collation() != ""}
}

// basicCast writes a cast between basic types as SQLite's, which dialect 1 has too.
func (b *binder) basicCast(e *expr, v value) value {
	t, name := OfKind(e.to.Kind), e.to.Kind.String()
	if t == Double {
		t = Real
	}
	b.settle(v, t)
	if e.standard {
		b.substitute(e.syntax[1], "AS "+name)
	} else {
		b.substitute(e.syntax[0], "")
		b.surround(e.span, " CAST(", " AS "+name+")")
	}
	if e.to.Limited {
		b.surround(e.span, " substr(", fmt.Sprintf(", 1, %d)", e.to.Size))
	}
	return value{typ: t, affinity: true, float: t == Real}
}

// clock binds current_date and the like. In a query they are SQLite's texts.
func (b *binder) clock(e *expr) value {
	t := map[string]Type{"current_date": Date, "current_time": Time, "current_timestamp": TimestampTZ}[e.text]
	if !b.Replayed {
		return value{typ: Text, latent: t}
	}
	b.replace(e.span, "aergo_cast("+b.now(e)+", 'TIMESTAMPTZ', '"+t.Kind().String()+"')")
	return value{typ: t}
}

// now returns the SQL for the time of the transaction or the query.
func (b *binder) now(e *expr) string {
	if b.Fixed {
		b.refuse(e, Unordered, b.excerpt(e)+" differs from one transaction to the next, so it cannot be used here", "Check it in an action, or store it in a column.")
	}
	return NowFunction + "()"
}

// The functions that the caller of Bind defines in SQLite, besides those of package sqlvalue.
const (
	NowFunction  = "aergo_now"  // () gives a TIMESTAMPTZ
	UUIDFunction = "aergo_uuid" // (site) gives a new UUID
)

// newUUID returns the SQL that generates a UUID.
func (b *binder) newUUID() string {
	site := b.site
	if b.uuids++; site == "" {
		site = fmt.Sprint(b.Site, "#", b.uuids)
	}
	return UUIDFunction + "(" + textLiteral(site) + ")"
}
