package sqltype

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// statement binds a statement, and returns its result or nil. outer has the rows of a trigger.
func (b *binder) statement(s *statement, outer *scope) *relation {
	in := b.with(s.with, outer)
	defer b.unused(s.with, in)
	switch {
	case s.target == nil:
		return b.query(s.query, in, demand{order: true})
	case s.target.called:
		return b.call(s, in)
	}
	target := b.table(s.target)
	body := &scope{outer: in, tables: []*rangeTable{target}}
	if s.insert {
		b.insert(s, target, in)
		body.tables = append(body.tables, b.rowOf(target, "excluded"))
		b.keys(s.conflicts, body)
	} else {
		b.scans = true
	}
	b.scanning++
	b.from(s.body.from, body)
	b.clauses(&s.body, body)
	if s.body.from == nil {
		b.scanning-- // the rows are written in the order of their keys
	}
	for _, set := range s.set {
		b.set(set, target, body)
	}
	if s.body.from != nil {
		b.scanning--
	}
	if b.Replayed && !s.insert {
		b.orderWrite(s, body)
	}
	if s.returning == nil {
		return nil
	}
	returned := *target
	returned.name, returned.source = s.target.name.text, &source{} // RETURNING does not know the alias
	return b.items(s.returning, &scope{outer: in, tables: []*rangeTable{&returned}}, true)
}

// rowOf returns one row of a table under a name, such as NEW in a trigger.
func (b *binder) rowOf(t *rangeTable, name string) *rangeTable {
	return &rangeTable{relation: t.relation, name: name, table: t.table, source: &source{aliased: true}, qualified: true}
}

// written returns the named columns of a statement's target, or without names those that an INSERT fills. An unknown name gives
// a column without a type.
func (b *binder) written(t *rangeTable, names []name) (list []*Column) {
	var all []Column
	if t.table != nil {
		all = t.table.Columns
	}
	if all == nil { // a view
		for _, f := range t.fields {
			all = append(all, Column{Name: f.name, Type: f.typ})
		}
	}
	for _, n := range names {
		c := &Column{}
		for i := 0; i < len(all) && b.spend(1); i++ {
			if unicode15.EqualFold(all[i].Name, n.text) {
				c = &all[i]
				if t.table != nil && !b.describing {
					b.uses = append(b.uses, Use{Start: n.start, End: n.end, Table: t.table, Column: c.Name, Written: true})
				}
				break
			}
		}
		list = append(list, c)
	}
	for i := 0; names == nil && i < len(all); i++ {
		if !all[i].Generated {
			list = append(list, &all[i])
		}
	}
	return list
}

// insert binds the rows of an INSERT.
func (b *binder) insert(s *statement, target *rangeTable, in *scope) {
	names, defaults := b.supplied(s, target.table)
	if s.query == nil {
		if names != "" {
			b.replace(s.defaults, "("+names[2:]+") VALUES ("+defaults[2:]+")")
		}
		return
	}
	into := b.written(target, s.columns)
	if names != "" {
		b.surround(s.columns[len(s.columns)-1].span, "", names)
	}
	if b.outlining && s.columns == nil && target.table != nil && target.table.View == "" {
		b.fills = append(b.fills, Fill{s.columnsAt, slicesx.Map(into, func(c *Column) string { return quoted(c.Name) })})
	}
	overrides := s.overriding != span{}
	if overrides {
		b.replace(s.overriding, "")
	}
	values := s.query.order == nil && !s.query.distinct
	for _, a := range s.query.arms {
		values = values && a.values
	}
	if values {
		with := b.with(s.query.with, in)
		for _, a := range s.query.arms {
			for i, x := range a.items {
				if i < len(into) {
					b.put(x.expr, with, target.table, into[i], overrides)
				} else {
					b.expr(x.expr, with)
				}
			}
			if names != "" {
				b.surround(a.items[len(a.items)-1].expr.span, "", defaults)
			}
		}
		b.unused(s.query.with, with)
		return
	}
	b.insertQuery(s.query, in, target.table, into, overrides, defaults)
}

// supplied returns the Supplied columns that an INSERT leaves out, and their defaults. Each comes after a comma.
func (b *binder) supplied(s *statement, t *Table) (names, defaults string) {
	if t == nil || b.describing || s.columns == nil && s.query != nil {
		return "", ""
	}
	for _, c := range t.Columns {
		if c.Supplied && b.spend(len(s.columns)) && !slices.ContainsFunc(s.columns, func(n name) bool { return unicode15.EqualFold(n.text, c.Name) }) {
			names, defaults = names+", "+aergosql.Name(c.Name), defaults+", "+cmp.Or(c.Default, "NULL")
		}
	}
	return names, defaults
}

// insertQuery binds INSERT … SELECT. It converts the values after the query, because converting them inside could change what is
// sorted or distinct. defaults are further values for each row.
func (b *binder) insertQuery(q *query, in *scope, t *Table, into []*Column, overrides bool, defaults string) {
	late := map[int]string{} // the values that are generated after the query has sorted its rows
	for i, x := range q.arms[0].items {
		if e := x.expr; b.Replayed && len(q.arms) == 1 && !q.arms[0].distinct && e != nil && e.kind == callExpr && e.text == "gen_random_uuid" && e.args == nil {
			late[i] = b.newUUID()
			b.replace(e.span, "NULL")
			*e = expr{kind: constantExpr, span: e.span, typ: Null}
		} else if e == nil {
			break
		}
	}
	rows := b.query(q, in, demand{order: true, each: func(_ int, row *relation) {
		for i := range min(len(row.fields), len(into)) {
			if into[i].NotNull {
				b.noteNotNull(row.fields[i].at)
			}
			if f := &row.fields[i]; f.open != nil || !f.typ.Extended() && !into[i].Type.Extended() {
				f.value = b.assign(f.value, into[i].Type)
			}
		}
	}})
	if rows.opaque || len(rows.fields) != len(into) {
		if rows.opaque && t != nil && t.Dialect > 1 {
			b.refuse(&expr{span: q.span}, Ambiguous, "the types of the inserted columns are not known", "List the columns of the query.")
		}
		return
	}
	names, list, converted := make([]string, len(into)), make([]string, len(into)), len(late) > 0 || defaults != ""
	for i, f := range rows.fields {
		names[i] = fmt.Sprint("c", i+1)
		e := &expr{kind: starExpr, span: q.span, text: names[i]}
		if sql, generated := late[i]; generated {
			e.text, f.typ = sql, UUID
		}
		b.checkChosen(e, into[i], overrides)
		b.store(value{typ: f.typ, declared: f.declared, at: e}, t, into[i])
		list[i], converted = e.text, converted || e.cast
	}
	if converted && !b.describing {
		b.surround(q.span, " WITH aergo_rows("+strings.Join(names, ", ")+") AS (", ") SELECT "+strings.Join(list, ", ")+defaults+" FROM aergo_rows WHERE 1 ")
	}
}

// set binds one assignment of an UPDATE.
func (b *binder) set(set assignment, target *rangeTable, in *scope) {
	into := b.written(target, set.columns)
	switch {
	case len(into) == 1:
		b.put(set.value, in, target.table, into[0], false)
	case set.value.kind == rowExpr:
		for i := range min(len(set.value.args), len(into)) {
			b.put(set.value.args[i], in, target.table, into[i], false)
		}
	default:
		values := b.expr(set.value, in).members()
		for i := range min(len(values), len(into)) {
			b.checkChosen(set.value, into[i], false)
			b.store(values[i], target.table, into[i])
		}
	}
}

// put binds an expression whose value a statement writes to a column.
func (b *binder) put(e *expr, in *scope, t *Table, c *Column, overrides bool) {
	var v value
	if e.kind != defaultExpr {
		v = b.expr(e, in)
	}
	if c.NotNull {
		b.noteNotNull(e)
	}
	switch {
	case e.kind == defaultExpr:
		b.replace(e.span, cmp.Or(c.Default, "NULL"))
	case c.Identity && v.typ == Null:
		b.wrap(e, "coalesce(", ", "+c.Default+")")
	default:
		b.checkChosen(e, c, overrides)
		b.store(v, t, c)
	}
}

// checkChosen refuses a value for a column that always generates its own.
func (b *binder) checkChosen(e *expr, c *Column, overrides bool) {
	if c.Always && !overrides && !b.Migrates {
		b.refuse(e, Mismatch, "column "+c.Name+" is GENERATED ALWAYS, so a statement cannot choose its value", "Leave the column out, or write OVERRIDING SYSTEM VALUE before VALUES.")
	}
}

// store converts a value to the stored form of a table's column.
func (b *binder) store(v value, t *Table, c *Column) {
	if c.Name == "" || v.typ == Null {
		return
	}
	to := sqlvalue.Type{Kind: c.Type.Kind()}
	if c.Declared != "" {
		to = sqlvalue.Of(c.Declared)
	}
	if !c.Type.Extended() && !to.Limited && !v.typ.Extended() {
		b.assign(v, c.Type)
		return
	}
	target := c.Name
	if t != nil {
		target = t.Name + "." + c.Name
	}
	b.convertTo(v, to, conversion{target: target})
}

// call binds the arguments of an action.
func (b *binder) call(s *statement, in *scope) *relation {
	action := b.Schema.Routine(s.target.schema.text, s.target.name.text)
	if action == nil {
		return nil
	}
	params := fieldsOf(action.Params)
	for i, arg := range s.target.args {
		param, _ := b.find(params, s.columns[i].text)
		if s.columns[i].text == "" && i < len(params) {
			param = params[i]
		}
		b.assign(b.expr(arg, in), param.typ)
	}
	return &relation{fields: fieldsOf(action.Results)}
}

// index binds a CREATE INDEX.
func (b *binder) index(x *index) *relation {
	b.Fixed = true
	in := &scope{tables: []*rangeTable{b.table(x.table)}}
	if b.keys(x.keys, in); x.where != nil {
		b.condition(x.where, in)
	}
	return nil
}

// trigger binds a CREATE TRIGGER.
func (b *binder) trigger(t *trigger) *relation {
	table := b.table(t.table)
	if t.columns != nil {
		b.written(table, t.columns)
	}
	in := &scope{tables: []*rangeTable{b.rowOf(table, "new"), b.rowOf(table, "old")}}
	if t.when != nil {
		b.condition(t.when, in)
	}
	for _, s := range t.body {
		b.statement(s, in)
	}
	return nil
}
