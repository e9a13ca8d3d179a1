package sqltype

import (
	"slices"
	"strconv"
)

// demand is what the context of a query asks of it.
type demand struct {
	order     bool // the order of its rows matters
	recursive bool // it defines a recursive table

	// each can change the columns of an arm before they are unified with those of the others. It may be nil.
	each func(arm int, r *relation)
}

// query binds a query.
func (b *binder) query(q *query, outer *scope, d demand) *relation {
	defer b.leave()
	if !b.enter() {
		return &relation{opaque: true}
	}
	with := b.with(q.with, outer)
	defer b.unused(q.with, with)
	arms, scopes := make([]*relation, len(q.arms)), make([]*scope, len(q.arms))
	for i, a := range q.arms {
		scopes[i] = &scope{outer: with}
		if i == 0 {
			arms[i] = b.arm(a, scopes[i], q.order, len(q.arms) > 1)
		} else {
			arms[i] = b.arm(a, scopes[i], nil, true)
		}
		if d.each != nil {
			d.each(i, arms[i])
		}
	}
	for _, e := range q.limits {
		b.basic(b.settle(b.expr(e, with), Integer), Integer) // SQLite refuses a value that it cannot convert exactly
	}
	b.survey.noteQuery(q, scopes, arms)
	result := arms[0]
	if len(arms) > 1 {
		result = b.compound(arms)
		for i := 0; q.distinct && i < len(result.fields); i++ {
			b.checkMerged(result.fields[i].arms...)
		}
	}
	if b.Replayed && !result.opaque {
		result.ordered = b.orderRows(q, scopes, arms, d)
	}
	return result
}

// compound returns the columns of several arms together.
func (b *binder) compound(arms []*relation) *relation {
	for _, r := range arms {
		if r.opaque || len(r.fields) != len(arms[0].fields) {
			return &relation{opaque: true}
		}
	}
	result := &relation{}
	for i, f := range arms[0].fields {
		values := make([]value, len(arms))
		var inexact []*expr
		for j, r := range arms {
			values[j], inexact = r.fields[i].value, append(inexact, r.fields[i].inexact...)
		}
		v := b.unify(values)
		v.arms, v.inexact = values, inexact
		result.fields = append(result.fields, field{name: f.name, value: v})
	}
	return result
}

// arm binds one SELECT with the ORDER BY that sees its names.
func (b *binder) arm(a *arm, in *scope, order []*expr, compound bool) *relation {
	if a.from != nil {
		b.scans = true
		b.scanning++
		defer func() { b.scanning-- }()
	}
	b.from(a.from, in)
	r := b.items(a.items, in, !a.values)
	b.clauses(a, in)
	for _, e := range order {
		_, alias := b.find(in.aliases, e.text)
		if e.kind != columnExpr || e.table.text != "" || !alias && !compound { // otherwise it names a result column
			b.keys([]*expr{e}, in)
		}
		if !compound { // the terms of a compound are always result columns
			b.preventOrdinal(e)
		}
	}
	for i := 0; a.distinct && i < len(r.fields); i++ {
		b.checkMerged(r.fields[i].value)
	}
	for _, e := range a.groups {
		if n, err := strconv.Atoi(e.text); err == nil && e.kind == constantExpr && n >= 1 && n <= len(r.fields) {
			b.checkMerged(r.fields[n-1].value)
		}
	}
	if b.Replayed {
		b.orderCalls(a, in)
		b.checkGroups(a, in, r, order)
		r.single = b.atMostOneRow(a, in)
	}
	return r
}

// clauses binds the clauses of an arm that give no columns.
func (b *binder) clauses(a *arm, in *scope) {
	for _, e := range a.conditions {
		b.condition(e, in)
	}
	if a.having != nil {
		b.condition(a.having, in)
	}
	for _, e := range a.groups {
		b.checkMerged(b.keys([]*expr{e}, in))
		b.preventOrdinal(e)
	}
	for _, w := range a.windows {
		b.window(w, in)
	}
}

// keys binds expressions by which rows are sorted or grouped, and returns the last one.
func (b *binder) keys(list []*expr, in *scope) (last value) {
	for _, e := range list {
		last = b.expr(e, in)
		b.ignore(last)
	}
	return last
}

// preventOrdinal keeps SQLite from taking a condition in ORDER BY or GROUP BY for the number of a column. Replayed SQL stays as it
// is, because its results and its gas are released.
func (b *binder) preventOrdinal(term *expr) {
	if !b.Replayed && !b.describing && mayFoldToInteger(term) {
		b.surround(term.span, " (0+(", "))")
	}
}

// mayFoldToInteger tells whether SQLite's parser may replace a bound expression by 0 or 1. It does that with a test of a literal for
// NULL, and with a conjunction that has a false operand.
func mayFoldToInteger(e *expr) bool {
	isConstant := func(operand *expr) bool { return len(operand.reads) == 0 || mayFoldToInteger(operand) }
	switch {
	case e.isOperator("COLLATE", "+", "-") && len(e.args) == 1:
		return mayFoldToInteger(e.args[0])
	case e.isOperator("IS", "ISNULL"):
		return isConstant(e.args[0])
	case e.isOperator("IN"):
		return len(e.args) == 1 // nothing is in an empty list
	case e.isOperator("AND"):
		return slices.ContainsFunc(e.args, isConstant)
	}
	return false
}

// items binds a select list, and adds its aliases to the scope. named tells that the items can have aliases.
func (b *binder) items(items []*item, in *scope, named bool) *relation {
	r := &relation{}
	var aliases []field
	for _, x := range items {
		first := len(r.fields)
		if x.expr == nil {
			padded := b.star(x, in, r)
			b.results = append(b.results, result{x, slices.Clone(r.fields[first:]), padded})
			continue
		}
		f := field{name: x.alias, value: b.expr(x.expr, in)}
		switch {
		case x.alias != "":
			aliases = append(aliases, f)
		case x.expr.kind != columnExpr:
			f.name = b.sql[x.start:x.end]
		case f.column == "":
			f.name = x.expr.text
		default:
			f.name = f.column
			if last := len(b.uses) - 1; last >= 0 && b.uses[last].Start == x.expr.head.start {
				b.uses[last].Result = true
			}
		}
		if r.fields = append(r.fields, f); named {
			b.results = append(b.results, result{item: x, fields: []field{f}})
		}
	}
	in.aliases = aliases
	return r
}

// star adds the columns of one table, or of all tables, to r. It tells whether SQLite's star would give more.
func (b *binder) star(x *item, in *scope, r *relation) (padded bool) {
	if b.outlining {
		b.outlineStar(x, in)
	}
	for _, t := range in.tables {
		if !b.spend(1) || x.table.text != "" && t.name != x.table.text {
			continue
		}
		r.opaque = r.opaque || t.opaque || len(r.fields) > maxColumns
		if r.opaque || !b.spend(len(t.fields)*fieldSteps) {
			return false
		}
		if x.table.text != "" && !t.source.aliased {
			b.use(x.table.span, t.table, "")
		}
		padded = padded || t.table != nil && t.table.Padded
		for _, f := range t.fields {
			if f.hidden || x.table.text == "" && f.merged {
				continue
			}
			e := &expr{kind: starExpr, span: x.span, text: quoted(f.name), reads: []columnRead{{t, f.name}}}
			if len(in.tables) > 1 && t.name != "" {
				e.text = quoted(t.name) + "." + e.text
			}
			if t.table != nil && !b.describing {
				b.uses = append(b.uses, Use{Start: x.start, End: x.end, Table: t.table, Column: f.name, Star: true})
			}
			v := b.read(t, f)
			v.at, v.arms = e, nil
			r.fields = append(r.fields, field{name: f.name, value: v})
		}
	}
	return padded
}
