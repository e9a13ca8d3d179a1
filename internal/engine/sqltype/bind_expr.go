package sqltype

import (
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// expr binds an expression whose value may be compared or sorted.
func (b *binder) expr(e *expr, in *scope) value { return b.collate(b.operand(e, in)) }

// operand binds an expression whose value only an operator takes.
func (b *binder) operand(e *expr, in *scope) value {
	defer b.leave()
	if !b.enter() {
		return value{}
	}
	reads, inexact, collations := len(b.reads), len(b.inexact), b.collations
	v := b.form(e, in)
	v.at, e.reads, v.inexact = e, slices.Clip(b.reads[reads:]), nil
	b.noteComparison(e)
	if e.kind != constantExpr {
		v.constant = nil
	}
	if e.kind != clockExpr && e.kind != paramExpr {
		v.latent = Unknown
	}
	if e.kind != columnExpr {
		v.column = ""
	}
	b.survey.noteExpr(e, v)
	if v.typ == Real {
		v.inexact = slices.Clip(b.inexact[inexact:])
	}
	// SQLite gives an expression the collation of any expression inside it.
	if b.collations > collations && v.typ.Kind().Collation() == "" && v.row == nil && !v.collated && v.typ.Kind().Storage() != "INTEGER" && v.typ.Kind() != sqlvalue.Real {
		b.wrap(e, "((", ") COLLATE BINARY)")
	}
	return v
}

func (b *binder) exprs(list []*expr, in *scope) []value {
	values := make([]value, len(list))
	for i, e := range list {
		values[i] = b.expr(e, in)
	}
	return values
}

func (b *binder) condition(e *expr, in *scope) { b.require(b.expr(e, in), Bool) }

func (b *binder) form(e *expr, in *scope) value {
	switch e.kind {
	case constantExpr:
		return b.number(e)
	case literalExpr:
		if b.verbatim {
			return value{typ: Text}
		}
		return value{open: []*expr{e}}
	case paramExpr:
		return b.parameter(e)
	case columnExpr:
		return b.column(e, in)
	case callExpr:
		return b.function(e, in)
	case castExpr:
		return b.castValue(e, in)
	case clockExpr:
		return b.clock(e)
	case defaultExpr:
		b.refuse(e, Syntax, "DEFAULT can only be a whole value of an INSERT or an UPDATE", "")
		return value{}
	case operatorExpr:
		return b.operator(e, in)
	case caseExpr:
		return b.cases(e, in)
	case rowExpr:
		return value{row: b.exprs(e.args, in)}
	case queryExpr:
		return b.subquery(e.query, in, demand{order: true})
	case inQueryExpr:
		sides := []value{b.expr(e.args[0], in), b.subquery(e.query, in, demand{})}
		b.compareAll(sides, false)
		return value{typ: Bool, logical: isLogical(sides)}
	case existsExpr:
		for _, f := range b.query(e.query, in, demand{}).fields {
			b.ignore(f.value)
		}
	}
	return value{typ: Bool}
}

// parameter binds a parameter.
func (b *binder) parameter(e *expr) value {
	t := Unknown
	if b.describing {
		p := &b.params[e.number-1]
		if p.uses++; p.typ == Unknown {
			return value{open: []*expr{e}}
		}
		switch {
		case p.typ == Real && b.isExact(e):
			return value{typ: Decimal}
		case p.typ == Real:
			b.inexact = append(b.inexact, e)
		case p.declared && p.typ.Extended(): // dialect 1 holds such values as texts
			return value{typ: Text, param: e.number, latent: p.typ}
		}
		return value{typ: p.typ, param: e.number}
	}
	if b.Numbered {
		b.substitute(e.span, "?"+strconv.Itoa(e.number))
	}
	if b.Param != nil {
		t = b.Param(e.text, e.number)
	}
	switch {
	case t == Open:
		return value{open: []*expr{e}}
	case t == Real && b.isExact(e):
		b.settled = withType(b.settled, e.number, Decimal)
		b.callConversion(value{at: e}, sqlvalue.Type{Kind: sqlvalue.Decimal}, conversion{explicit: true})
		return value{typ: Decimal}
	case t == Real:
		b.inexact = append(b.inexact, e)
	}
	b.extended = b.extended || t.Extended()
	return value{typ: t}
}

// subquery binds a query that stands for one value or one row.
func (b *binder) subquery(q *query, in *scope, d demand) (v value) {
	r := b.query(q, in, d)
	if r.opaque {
		return v
	}
	for _, f := range r.fields {
		v.row = append(v.row, f.value)
	}
	if len(v.row) == 1 {
		v = v.row[0]
		v.collated = v.collated && !d.order // the value of a subquery has no collation
	}
	return v
}

func (b *binder) operator(e *expr, in *scope) value {
	if slices.Contains([]string{"+", "-", "*", "/", "%"}, e.text) {
		args := slicesx.Map(e.args, func(e *expr) value { return b.operand(e, in) })
		if slices.ContainsFunc(args, func(v value) bool { return v.typ.Extended() && v.typ != Boolean || v.latent != Unknown }) {
			return b.extendedArithmetic(e, args)
		}
		return b.arithmetic(e.text, slicesx.Map(args, func(v value) value { return b.basic(v, Integer) }))
	}
	args := b.exprs(e.args, in)
	switch e.text {
	case "COLLATE":
		if args[0].typ.Kind().Collation() != "" {
			b.refuse(e, Mismatch, sqlName(args[0].typ)+" has no collation", "")
		}
		args[0].collated = true
		return args[0]
	case "AT":
		return b.atTimeZone(e, args)
	case "&", "|", "<<", ">>", "~":
		b.requireAll(args, Integer)
		return value{typ: Integer}
	case "||":
		if args[0].typ == JSONB && args[1].typ == JSONB {
			return b.noOverload(e, e.text, args)
		}
		args[0], args[1] = b.basic(args[0].asBoolean(), Text), b.basic(args[1].asBoolean(), Text)
		t := Text
		if args[0].typ == Blob || args[1].typ == Blob {
			t = Blob
		}
		// SQLite joins the bytes of two blobs, but calls the result a text.
		if common(b.settle(args[0], t).typ, b.settle(args[1], t).typ) == Blob && b.cast(e, "BLOB") {
			return value{typ: Blob}
		}
		return value{typ: Text}
	case "->", "->>":
		b.settle(args[0], Text)
		b.settle(args[1], Text)
		if args[0].typ == JSONB {
			e.typ = JSONB
		}
		if b.mayFail(); e.text == "->" && e.typ == JSONB {
			b.callConversion(value{at: e}, sqlvalue.Type{Kind: sqlvalue.JSONB}, conversion{})
			return value{typ: JSONB}
		}
		return value{typ: map[string]Type{"->": Text, "->>": extracted}[e.text]}
	case "AND", "OR", "NOT":
		b.requireAll(args, Bool)
	case "ISNULL":
		b.ignore(args[0])
	case "LIKE":
		for _, v := range args {
			b.settle(b.basic(v, Text), Text)
		}
	case "<", "<=", ">", ">=", "BETWEEN":
		b.compareAll(args, true)
	default: // =, <>, IS and IN
		b.compareAll(args, false)
	}
	return value{typ: Bool, logical: isLogical(args)}
}

// arithmetic binds a sign, or an operator with two numbers.
func (b *binder) arithmetic(op string, args []value) value {
	if len(args) == 1 && op == "+" { // it leaves any value as it is
		args[0].affinity = false
		return args[0]
	}
	result, typed := value{typ: Integer}, false
	for _, v := range args {
		switch {
		case v.open != nil, v.typ == Null:
		case v.typ.numeric():
			result.typ, result.float, typed = common(result.typ, v.typ), result.float || v.float, true
		default:
			b.require(v, Real)
			result.typ = Unknown // SQLite converts it to an integer or a float
		}
	}
	if result.float {
		result.typ = Real
	}
	if !typed || result.typ == Unknown {
		return value{}
	}
	for _, v := range args {
		if op == "%" { // SQLite cuts the fractions off
			b.require(v, Integer)
		} else {
			b.require(v, result.typ)
		}
	}
	if op == "/" && result.typ == Real && !result.float { // SQLite would divide two whole values as integers
		result.float = b.cast(args[1].at, "REAL")
	}
	return result
}

func (b *binder) cases(e *expr, in *scope) value {
	var tests, results []value
	if e.subject != nil {
		tests = append(tests, b.expr(e.subject, in))
	}
	for i, v := range b.exprs(e.args, in) {
		if i%2 == 0 && i+1 < len(e.args) {
			tests = append(tests, v)
		} else {
			results = append(results, v)
		}
	}
	if e.subject != nil {
		b.compareAll(tests, false)
	} else {
		b.requireAll(tests, Bool)
	}
	return b.unify(results)
}

func (b *binder) window(w *window, in *scope) {
	unit := Integer
	if key := b.keys(w.keys, in); w.ranged {
		if unit = key.typ; unit.Extended() && unit != Double && w.bounds != nil {
			b.refuse(w.bounds[0], Mismatch, "a RANGE with a distance is not defined for "+sqlName(unit), "Use ROWS or GROUPS.")
		}
	}
	b.requireAll(b.exprs(w.bounds, in), unit)
}
