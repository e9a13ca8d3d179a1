package sqltype

// expr binds an expression.
func (b *binder) expr(e *expr, in *scope) value {
	defer b.leave()
	if !b.enter() {
		return value{}
	}
	v := b.form(e, in)
	v.at = e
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
		return value{typ: e.typ, float: e.typ == Real}
	case literalExpr:
		if b.verbatim {
			return value{typ: Text}
		}
		return value{open: []*expr{e}}
	case paramExpr:
		p := &b.params[e.number-1]
		if p.uses++; p.typ == Unknown {
			return value{open: []*expr{e}}
		}
		return value{typ: p.typ, param: e.number}
	case columnExpr:
		return b.column(e, in)
	case callExpr:
		return b.function(e, in)
	case castExpr:
		b.settle(b.expr(e.args[0], in), e.typ)
		return value{typ: e.typ, affinity: true, float: e.typ == Real}
	case operatorExpr:
		return b.operator(e, in)
	case caseExpr:
		return b.cases(e, in)
	case rowExpr:
		return value{row: b.exprs(e.args, in)}
	case queryExpr:
		return b.subquery(e.query, in)
	case inQueryExpr:
		b.compare(b.expr(e.args[0], in), b.subquery(e.query, in), false)
	case existsExpr:
		for _, f := range b.query(e.query, in, nil).fields {
			b.ignore(f.value)
		}
	}
	return value{typ: Bool}
}

// subquery binds a query that stands for one value or one row.
func (b *binder) subquery(q *query, in *scope) (v value) {
	r := b.query(q, in, nil)
	if r.opaque {
		return v
	}
	for _, f := range r.fields {
		v.row = append(v.row, f.value)
	}
	if len(v.row) == 1 {
		return v.row[0]
	}
	return v
}

func (b *binder) operator(e *expr, in *scope) value {
	args := b.exprs(e.args, in)
	switch e.text {
	case "COLLATE":
		return args[0]
	case "+", "-", "*", "/", "%":
		return b.arithmetic(e.text, args)
	case "&", "|", "<<", ">>", "~":
		b.requireAll(args, Integer)
		return value{typ: Integer}
	case "||":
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
		return value{typ: map[string]Type{"->": Text, "->>": extracted}[e.text]}
	case "AND", "OR", "NOT":
		b.requireAll(args, Bool)
	case "ISNULL":
		b.ignore(args[0])
	case "LIKE":
		for _, v := range args {
			b.settle(v, Text)
		}
	case "<", "<=", ">", ">=", "BETWEEN":
		b.compareAll(args, true)
	default: // =, <>, IS and IN
		b.compareAll(args, false)
	}
	return value{typ: Bool}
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
		case v.open != nil, v.typ == null:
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
		unit = key.typ
	}
	b.requireAll(b.exprs(w.bounds, in), unit)
}
