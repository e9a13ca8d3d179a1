package sqltype

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// value is what is known about an expression.
type value struct {
	typ      Type
	open     []*expr // if it has no type yet: the parameters and quoted literals that will take the type of its context
	row      []value // if it is a row: its members
	at       *expr   // nil if it has no single place in the statement
	param    int     // if it is a parameter with a type: its number
	affinity bool    // it is a column or a cast, so SQLite converts what it is compared with
	float    bool    // SQLite never represents it as an integer
	mixed    bool    // it can be a quoted literal or a value of another type, as coalesce(qty, 'none') can

	declared string  // its type with size and scale, if it has the stored form of that type
	column   string  // if it is a column: its name
	constant any     // if it is a number: its cell
	latent   Type    // if it is a Text that stands for a date or the like: the type that it has in arithmetic and beside extended types
	collated bool    // SQLite compares it in the order of its type
	logical  bool    // it is a condition about extended values: a Bool that is a Boolean where it meets a text
	inexact  []*expr // if it is a Real: the numbers with a fraction that it may come from
	arms     []value // if it is a column of a compound query: that column of each arm
}

func (v value) members() []value {
	if v.row != nil {
		return v.row
	}
	return []value{v}
}

// asBoolean returns a condition about extended values as a Boolean, and any other value unchanged.
func (v value) asBoolean() value {
	if v.typ == Bool && v.logical {
		v.typ = Boolean
	}
	return v
}

// isLogical tells whether a condition about these values is about extended ones.
func isLogical(values []value) bool {
	return slices.ContainsFunc(values, func(v value) bool { return v.typ.Extended() || v.logical || isLogical(v.row) })
}

// meetLiterals makes Booleans of the conditions about extended values if they meet a quoted literal, such as 'yes'.
func meetLiterals(values []value) {
	if slices.ContainsFunc(values, func(v value) bool { return len(v.open) > 0 && v.open[0].kind == literalExpr }) {
		for i, v := range values {
			values[i] = v.asBoolean()
		}
	}
}

// common returns the type that holds the values of two types.
func common(a, b Type) Type {
	switch {
	case a == b, b == Null:
		return a
	case a == Null:
		return b
	case a.numeric() && b.numeric():
		return max(a, b)
	case min(a, b) == Text && max(a, b) == extracted:
		return extracted
	}
	return Unknown
}

// clash tells whether SQLite sorts all values of one type before all values of the other.
func clash(a, b Type) bool { return a.definite() && b.definite() && common(a, b) == Unknown }

// ignore notes that the type of v cannot change the result.
func (b *binder) ignore(v value) {
	for _, member := range v.members() {
		if !b.describing || !b.spend(len(member.open)) {
			return
		}
		for _, e := range member.open {
			if e.kind == paramExpr && !e.ignored {
				e.ignored = true
				b.params[e.number-1].ignored++
			}
		}
	}
}

// settle gives v the type t if v has no type yet.
func (b *binder) settle(v value, t Type) value {
	if v.open != nil && t.Extended() {
		return b.convert(v, t)
	}
	if v.open == nil || !t.definite() || !b.spend(len(v.open)) {
		return v
	}
	result := value{typ: t, at: v.at}
	if !b.describing { // SQLite converts it, or leaves it a text
		return result
	}
	for _, e := range v.open {
		if e.kind == literalExpr {
			b.rewrite(e, t)
			continue
		}
		p := &b.params[e.number-1]
		if p.typ == Unknown {
			p.typ = t
		} else if clash(p.typ, t) { // another use has given it a type in the meantime
			b.wrongParameter(e.number, t)
		}
		result.typ = common(result.typ, p.typ)
	}
	return result
}

// require settles v as the type t, and refuses a parameter that SQLite could not convert to t without loss.
func (b *binder) require(v value, t Type) value {
	v = b.basic(v, t)
	lossy := clash(v.typ, t) || v.typ == Real && t.numeric() && t != Real
	if v.param > 0 && lossy {
		b.wrongParameter(v.param, t)
	}
	return b.settle(v, t)
}

func (b *binder) requireAll(values []value, t Type) {
	for _, v := range values {
		b.require(v, t)
	}
}

// assign binds a value that is stored in a column or passed to an action. The ledger refuses a value that it cannot convert.
func (b *binder) assign(v value, t Type) value {
	if (v.typ == Bool || v.typ == Real) && t == Text { // SQLite would store 1 for true, and 12 for 12.00
		b.require(v, t)
	}
	v = b.settle(v, t)
	return value{typ: v.typ, at: v.at, inexact: v.inexact}
}

func (b *binder) wrongParameter(n int, want Type) {
	b.differs(Mismatch, fmt.Sprintf("parameter $%d has the type %s, but is used as %s", n, b.params[n-1].typ, want),
		fmt.Sprintf("Cast it where it is used: CAST($%d AS %s).", n, castName(want)))
}

// castName returns the type to write in a cast to t. There is no cast to boolean.
func castName(t Type) Type { return max(t, Integer) }

// unify returns the type of an expression that is one of several values, such as CASE or a column of a UNION. SQLite lets
// them have different types, and then the result is Unknown.
func (b *binder) unify(values []value) value {
	if meetLiterals(values); anyExtended(values) {
		return b.unifyExtended(values)
	}
	result := value{typ: Null, float: true}
	for _, v := range values {
		if v.open == nil {
			result.typ = common(result.typ, v.typ)
		} else if b.spend(len(v.open) * fieldSteps) {
			result.open = append(result.open, v.open...)
		}
		result.mixed = result.mixed || v.mixed
		result.float = result.float && (v.float || v.typ == Null)
	}
	if result.typ == Null {
		if result.open != nil {
			return value{open: result.open}
		}
		return value{typ: Null}
	}
	for _, v := range values {
		for i := 0; v.param > 0 && result.typ == Unknown && i < len(values) && b.spend(1); i++ {
			if clash(v.typ, values[i].typ) {
				b.wrongParameter(v.param, values[i].typ)
			}
		}
	}
	target := result.typ
	if target == extracted {
		target = Text
	}
	for _, e := range result.open {
		if !b.spend(len(e.text)) {
			break
		}
		_, fits := constant(e.text, target)
		if e.kind == literalExpr && (target == Unknown || !fits && !isNumber(e.text)) {
			return value{mixed: true}
		}
	}
	if result.open != nil && target != Unknown {
		result.typ = common(result.typ, b.settle(value{open: result.open}, target).typ)
	}
	return value{typ: result.typ, float: result.float, mixed: result.mixed, logical: result.typ == Bool && isLogical(values)}
}

// compareAll binds the comparison of the first value with each of the others.
func (b *binder) compareAll(values []value, ordered bool) {
	if len(values) == 1 { // x IN ()
		b.ignore(values[0])
	}
	if b.compareExtended(values) {
		return
	}
	others := Null
	for _, v := range values[1:] {
		if v.open == nil {
			others = common(others, v.typ)
		}
	}
	first := b.settle(values[0], others)
	for _, v := range values[1:] {
		b.compare(first, v, ordered)
	}
}

// compareExtended converts values that are compared with each other to one type, if one of them has an extended type. For rows
// it does so for each member. It tells whether nothing is left to bind.
func (b *binder) compareExtended(values []value) bool {
	for i := range values[0].row {
		var members []value
		for _, v := range values {
			if i < len(v.row) {
				members = append(members, v.row[i])
			}
		}
		if b.compareExtended(members) && len(members) == len(values) {
			for j, v := range values {
				v.row[i] = members[j]
			}
		}
	}
	if meetLiterals(values); !anyExtended(values) {
		return false
	}
	b.meet(values)
	return true
}

// compare binds a comparison of basic values. ordered tells that it asks which value is less.
func (b *binder) compare(x, y value, ordered bool) {
	if x.row != nil || y.row != nil {
		for i := range min(len(x.row), len(y.row)) {
			b.compare(x.row[i], y.row[i], ordered)
		}
		return
	}
	if x.typ.Extended() {
		return
	}
	if x.open != nil && y.open != nil {
		x = b.settle(x, Text)
	}
	x, y = b.asText(x, y), b.asText(y, x)
	x, y = b.against(x, y), b.against(y, x)
	if x.mixed && y.typ.numeric() || y.mixed && x.typ.numeric() {
		b.differs(Ambiguous, "a number is compared with an expression that can be a quoted text"+b.near(x, y), "Cast the expression: CAST(… AS bigint).")
	}
	if !clash(x.typ, y.typ) {
		return
	}
	b.require(x, y.typ)
	b.require(y, x.typ)
	// A test for equality with a column is meaningful, because SQLite converts between numbers and texts for it.
	if ordered || !x.affinity && !y.affinity || x.typ == Blob || y.typ == Blob {
		b.differs(Mismatch, fmt.Sprintf("%s cannot be compared with %s%s", x.typ, y.typ, b.near(x, y)),
			fmt.Sprintf("Cast one side to the type of the other: CAST(… AS %s).", castName(x.typ)))
	}
}

// asText casts the result of ->> to text if it is compared with a text, as it is in PostgreSQL.
func (b *binder) asText(v, other value) value {
	if v.typ == extracted && (other.typ == Text || other.open != nil) && b.cast(v.at, "TEXT") {
		v.typ = Text
	}
	return v
}

// against gives v the type of the value that it is compared with.
func (b *binder) against(v, other value) value {
	if other.typ == Null {
		b.ignore(v)
		return v
	}
	if other.typ.definite() || !b.spend(len(v.open)*fieldSteps) {
		return b.settle(v, other.typ)
	}
	for _, e := range v.open {
		if e.kind == paramExpr {
			if b.describing {
				b.params[e.number-1].needed = true
			}
		} else if b.spend(len(e.text)) && isNumber(e.text) {
			b.differs(Ambiguous, fmt.Sprintf("'%.40s' can be a number or a text, because the type of what it is compared with is not known%s", e.text, b.near(v, other)),
				"Cast the other side: CAST(… AS bigint), or CAST(… AS text).")
		}
	}
	return v
}

func isNumber(literal string) bool {
	_, is := Parse(literal, Real)
	return is
}

// near quotes the part of the statement that has two operands.
func (b *binder) near(x, y value) string {
	if b.verbatim || x.at == nil || y.at == nil {
		return ""
	}
	return fmt.Sprintf(": %.80s", b.sql[min(x.at.start, y.at.start):max(x.at.end, y.at.end)])
}

// cast wraps an expression in a CAST, and tells whether that was possible.
func (b *binder) cast(e *expr, typ string) bool {
	if e == nil || e.kind == starExpr || b.verbatim || !b.describing {
		return false
	}
	if !e.cast {
		e.cast = true
		b.surround(e.span, " CAST(", " AS "+typ+")")
	}
	return true
}

// rewrite writes a quoted literal as a constant of a basic type.
func (b *binder) rewrite(e *expr, t Type) {
	if e.typ == t || !b.spend(len(e.text)) {
		return
	}
	text, fits := constant(e.text, t)
	switch {
	case !fits:
		b.differs(InvalidLiteral, fmt.Sprintf("'%.40s' is not a value of the type %s", e.text, t), "")
	case e.typ != Unknown && clash(e.typ, t):
		b.differs(Mismatch, fmt.Sprintf("'%.40s' is used both as %s and as %s", e.text, e.typ, t), "Write each comparison by itself.")
	case e.typ == Unknown && t != Text:
		b.substitute(e.span, text)
	}
	e.typ = t
}

// constant returns the SQL for the value that a quoted literal has in a type. For Text and Unknown it returns no SQL.
func constant(literal string, t Type) (sql string, fits bool) {
	if t == Text || !t.definite() {
		return "", true
	}
	v, fits := Parse(literal, t)
	switch v := v.(type) {
	case int64:
		sql = strconv.FormatInt(v, 10)
	case float64:
		sql = strings.Replace(strconv.FormatFloat(v, 'e', -1, 64), "Inf", "9e999", 1)
	case []byte:
		return " x'" + hex.EncodeToString(v) + "'", fits
	}
	return "(" + sql + ")", fits // so that 1-'-1' does not become a comment
}
