package sqltype

import "cmp"

// Description is what is known about a statement before it runs.
type Description struct {
	SQL     string   // the statement to run
	Params  []Type   // of ?1, ?2, …
	Unused  []bool   // for each parameter: it is only returned or tested for NULL, so any type fits
	Columns []Column // nil if the statement returns no rows, or if the number of its columns is not known
}

// Describe infers the types of a SELECT, VALUES, INSERT, UPDATE, DELETE or CALL for a client of PostgreSQL. declared has the types
// that the client has chosen for the first parameters, with Unknown for those that it leaves open. The statement that it returns
// is for [Bind]: it differs only where the basic types behave differently in SQLite and in PostgreSQL.
//
// The error is an [*Error]. With an error, the description has what could be inferred and rewritten.
func Describe(sql string, declared []Type, schema Schema) (Description, error) {
	var b *binder
	var result *relation
	untilExact(func(exact *fractions) {
		p := newParser(sql)
		b = newBinder(p, Env{Schema: schema}, exact)
		b.describing, b.params = true, make([]parameter, p.parameters())
		for i := range min(len(declared), len(b.params)) {
			b.params[i] = parameter{typ: declared[i], declared: declared[i] != Unknown}
		}
		s := p.statement()
		if p.end(); !p.failed {
			result = b.statement(s, nil)
		} else if p.failure.Cause != Syntax {
			b.err = p.failure
		}
	})
	d := Description{SQL: sql}
	if result != nil {
		for _, f := range result.fields {
			b.ignore(f.value)
		}
	}
	for i := range b.params {
		x := &b.params[i]
		unused := x.typ == Unknown && x.uses > 0 && x.ignored == x.uses && !x.needed
		if unused {
			x.typ = Text
		}
		d.Params, d.Unused = append(d.Params, x.typ), append(d.Unused, unused)
	}
	d.Columns = b.resultColumns(result)
	if !b.exhausted {
		d.SQL, _ = b.edited(span{0, len(sql)})
	}
	return d, b.failure()
}

// resultColumns returns the columns of a statement's result, or nil if it has none or they are not known.
func (b *binder) resultColumns(r *relation) (columns []Column) {
	if r == nil || r.opaque {
		return nil
	}
	for _, f := range r.fields {
		columns = append(columns, Column{Name: f.name, Type: b.resultType(f.value), Declared: f.declared})
	}
	return columns
}

// resultType returns the type of a result column after all parameters have theirs.
func (b *binder) resultType(v value) Type {
	t := v.typ
	if v.open != nil {
		t = Null
		for _, e := range v.open {
			if e.kind == paramExpr && b.describing {
				t = common(t, b.params[e.number-1].typ)
			} else {
				t = common(t, cmp.Or(e.typ, Text))
			}
		}
	}
	if !t.definite() && !t.Extended() && (t != Null || b.describing) {
		return Unknown
	}
	return t
}
