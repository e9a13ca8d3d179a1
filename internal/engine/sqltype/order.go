package sqltype

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// The functions of this file make replayed SQL independent of SQLite's plan. Where a result depends on the order of rows, they
// add the order of the keys, or refuse.

// orderRows completes the order of a query's rows where it matters, and tells whether they have a fixed order then.
func (b *binder) orderRows(q *query, scopes []*scope, arms []*relation, d demand) bool {
	first := q.arms[0]
	switch {
	case d.recursive:
		return !slices.ContainsFunc(scopes, func(in *scope) bool { return len(in.tables) > 1 || !inherentOrder(in) && in != scopes[len(scopes)-1] })
	case len(arms) == 1 && arms[0].single:
		return true
	case q.order == nil && !q.distinct && (len(arms) > 1 || !first.distinct && first.groups == nil && inherentOrder(scopes[0])):
		ordered := true
		for i, a := range q.arms {
			switch {
			case arms[i].single, !a.distinct && a.groups == nil && inherentOrder(scopes[i]):
			case d.order || q.limits != nil:
				b.surround(a.span, " SELECT * FROM (", " ORDER BY "+strings.Join(b.rowKeys(a, scopes[i], arms[i]), ", ")+")")
			default:
				ordered = false
			}
		}
		return ordered
	case !d.order && q.order == nil && q.limits == nil:
		return false
	case q.arms[len(q.arms)-1].values: // SQLite takes no ORDER BY here, and sorts the rows of such a compound anyway
		return true
	}
	keys := ordinals(arms[0])
	if len(arms) == 1 {
		keys = b.rowKeys(first, scopes[0], arms[0])
	}
	b.extendOrder(span{q.start, q.orderEnd}, q.order != nil, keys)
	return true
}

// extendOrder appends keys to the ORDER BY with which a part ends, or appends an ORDER BY.
func (b *binder) extendOrder(part span, sorted bool, keys []string) {
	if len(keys) == 0 {
		return
	}
	lead := " ORDER BY "
	if sorted {
		lead = ", "
	}
	b.surround(part, "", lead+strings.Join(keys, ", ")+" ")
}

// inherentOrder tells whether a scope reads no table, or a single one whose rows have a fixed order.
func inherentOrder(in *scope) bool {
	return len(in.tables) == 0 || len(in.tables) == 1 && in.tables[0].ordered
}

// ordinals returns the numbers of all columns.
func ordinals(r *relation) (list []string) {
	for i := range r.fields {
		list = append(list, strconv.Itoa(i+1))
	}
	return list
}

// rowKeys returns terms for an ORDER BY under which no two different rows of an arm are equal.
func (b *binder) rowKeys(a *arm, in *scope, r *relation) []string {
	switch {
	case a.distinct, in.aggregated && a.groups == nil:
		return ordinals(r)
	case a.groups != nil:
		return b.groupKeys(a, nil)
	}
	return b.tableKeys(in)
}

// groupKeys returns the terms of a GROUP BY. With items, it writes the number of a column as its expression.
func (b *binder) groupKeys(a *arm, items []*item) (list []string) {
	for _, e := range a.groups {
		sql, _ := b.edited(groupTerm(e, items).span)
		list = append(list, sql)
	}
	return list
}

// groupTerm returns the expression that a term of GROUP BY stands for.
func groupTerm(e *expr, items []*item) *expr {
	for i, x := range items {
		if x.expr == nil {
			break
		}
		if e.kind == constantExpr && e.text == strconv.Itoa(i+1) || e.kind == columnExpr && e.table.text == "" && e.text == aergosql.Fold(x.alias) && slices.Equal(e.reads, x.expr.reads) {
			return x.expr
		}
	}
	return e
}

// tableKeys returns the primary keys of the tables of a scope, and all columns of those that have none.
func (b *binder) tableKeys(in *scope) (list []string) {
	for _, t := range in.tables {
		if t.name == "" && !t.single {
			t.name = fmt.Sprint("aergo_", t.source.start)
			b.surround(t.source.span, "", " AS "+t.name)
		}
		for _, column := range keyOf(t) {
			if b.spend(fieldSteps) {
				list = append(list, quoted(t.name)+"."+quoted(column))
			}
		}
	}
	return list
}

// keyOf returns columns in which any two rows of a table differ, unless they are equal in all.
func keyOf(t *rangeTable) (columns []string) {
	switch {
	case t.single:
	case t.table != nil && t.table.View == "":
		for _, c := range t.table.Key {
			columns = append(columns, c.Name)
		}
	case t.source.called && tableFunctions[t.source.name.text] != nil:
		columns = []string{"id"} // it grows with the place in the document
	default:
		for _, f := range t.fields {
			columns = append(columns, f.name)
		}
	}
	return columns
}

// Functions whose result depends on the order of the rows.
var (
	collecting = []string{"group_concat", "string_agg", "json_group_array", "json_group_object", pgvalue.CollectFunction}
	counting   = []string{"row_number", "ntile", "lag", "lead", "first_value"} // rows that sort as equal do not matter to them
	picking    = []string{"last_value", "nth_value"}
)

// needsOrder tells whether the result of a call depends on the order of rows that sort as equal.
func needsOrder(e *expr) bool {
	return slices.Contains(collecting, e.text) || e.window != nil && (e.window.countedRows || slices.Contains(counting, e.text) || slices.Contains(picking, e.text))
}

// orderCalls completes the order in which the aggregate and window functions of an arm see its rows.
func (b *binder) orderCalls(a *arm, in *scope) {
	for _, w := range a.windows {
		if w.countedRows {
			b.extendOrder(span{w.start, w.keysEnd}, w.sorted, b.windowKeys(a, in))
		}
	}
	for _, e := range in.calls {
		switch w := e.window; {
		case w == nil && len(e.args) == 0:
		case w == nil && e.distinct:
			sql, _ := b.edited(e.args[0].span)
			b.extendOrder(span{e.start, e.close}, e.order != nil, []string{sql})
		case w == nil:
			if e.order != nil || !inherentOrder(in) {
				b.extendOrder(span{e.start, e.close}, e.order != nil, b.tableKeys(in))
			}
		case w.named:
			b.refuse(e, Unordered, "the result of "+e.text+" depends on the order of rows that its window sorts as equal", "Write the window in parentheses after OVER, where the keys of the rows can be added to its order.")
		case !w.countedRows && (!slices.Contains(counting, e.text) || w.bounds != nil):
			b.refuse(e, Unordered, "the result of "+e.text+" depends on the order of rows that its window sorts as equal", "Give the window a frame of ROWS.")
		case w.keys != nil || a.groups != nil || !inherentOrder(in):
			b.extendOrder(span{w.start, w.keysEnd}, w.sorted, b.windowKeys(a, in))
		}
	}
}

// windowKeys is rowKeys for a window, which sees the rows before DISTINCT.
func (b *binder) windowKeys(a *arm, in *scope) []string {
	if a.groups != nil || in.aggregated {
		return b.groupKeys(a, a.items)
	}
	return b.tableKeys(in)
}

// orderWrite makes an UPDATE or DELETE visit its rows in the order of their keys.
func (b *binder) orderWrite(s *statement, in *scope) {
	target := in.tables[0]
	if target.table == nil || target.table.View != "" {
		return
	}
	if s.body.from != nil {
		known := b.determined(&s.body, in, nil, target)
		for _, t := range in.tables[1:] {
			if t.table != nil && t.table.View == "" && !known.rows[t] {
				b.refuse(&expr{span: t.source.span}, Unordered, "several rows of "+t.table.Name+" could match one updated row, and it is not defined which of them counts",
					"Join by the whole primary key, or set the column to a subquery.")
			}
		}
		return
	}
	if s.body.where == nil || s.target.indexed || b.determined(&s.body, in, nil, nil).rows[target] {
		return
	}
	key := aergosql.Names(keyOf(target)...)
	b.surround(s.body.where.span, " ("+key+") IN (SELECT "+key+" FROM "+quoted(target.table.Name)+" AS "+quoted(target.name)+" WHERE ", ")")
}

// atMostOneRow tells whether an arm cannot give two rows.
func (b *binder) atMostOneRow(a *arm, in *scope) bool {
	if a.groups == nil && in.aggregated {
		return true
	}
	known := b.determined(a, in, nil, nil)
	return !slices.ContainsFunc(in.tables, func(t *rangeTable) bool { return !known.rows[t] })
}

// dependence has the columns and the whole rows of an arm's tables that have one value.
type dependence struct {
	in      *scope
	columns map[columnRead]bool
	rows    map[*rangeTable]bool
}

// has tells whether the columns all have one value. Those of other scopes do.
func (d dependence) has(reads []columnRead) bool {
	return !slices.ContainsFunc(reads, func(r columnRead) bool {
		return !d.rows[r.table] && !d.columns[r] && slices.Contains(d.in.tables, r.table)
	})
}

// determined follows the equations and primary keys of an arm, and returns what has one value if the given expressions and the row
// of a table have one. Either may be nil.
func (b *binder) determined(a *arm, in *scope, given []*expr, row *rangeTable) dependence {
	d := dependence{in, map[columnRead]bool{}, map[*rangeTable]bool{row: true}}
	for _, e := range given {
		if e.kind == columnExpr && len(e.reads) == 1 {
			d.columns[e.reads[0]] = true
		}
	}
	var equations []*expr
	for _, e := range a.conditions {
		equations = appendEquations(equations, e)
	}
	for size := -1; size < len(d.columns)+len(d.rows); {
		size = len(d.columns) + len(d.rows)
		for _, e := range equations {
			for i, side := range e.args {
				if other := e.args[1-i]; side.kind == columnExpr && len(side.reads) == 1 && !side.cast && b.spend(len(other.reads)*len(in.tables)+1) && d.has(other.reads) {
					d.columns[side.reads[0]] = true
				}
			}
		}
		for i, t := range in.tables {
			stored := t.table != nil && t.table.View == ""
			if t.single || stored && !slices.ContainsFunc(keyOf(t), func(c string) bool { return !d.columns[columnRead{t, c}] && !b.joinedUsing(d, in.tables[:i], t, c) }) {
				d.rows[t] = true
			}
		}
	}
	return d
}

// joinedUsing tells whether USING equates a table's column with one to its left that has one value.
func (b *binder) joinedUsing(d dependence, left []*rangeTable, t *rangeTable, column string) bool {
	if f, _ := b.find(t.fields, column); !f.merged {
		return false
	}
	for _, l := range left {
		if other, found := b.find(l.fields, column); found {
			return d.has([]columnRead{{l, other.name}})
		}
	}
	return false
}

// appendEquations appends the equations that must hold for a condition to be true.
func appendEquations(list []*expr, e *expr) []*expr {
	switch {
	case e.kind != operatorExpr:
	case e.text == "AND":
		return appendEquations(appendEquations(list, e.args[0]), e.args[1])
	case e.text == "=", e.text == "==":
		return append(list, e)
	}
	return list
}

// checkGroups refuses a column that can have several values in a group. SQLite would take it from any of the group's rows.
func (b *binder) checkGroups(a *arm, in *scope, r *relation, order []*expr) {
	if a.groups == nil && !in.aggregated {
		return
	}
	terms, texts := make([]*expr, len(a.groups)), map[string]bool{}
	for i, e := range a.groups {
		terms[i] = groupTerm(e, a.items)
		texts[b.normalized(terms[i])] = true
	}
	known := b.determined(a, in, terms, nil)
	var check func(e *expr)
	check = func(e *expr) {
		switch {
		case e == nil, !b.spend(len(e.reads) * len(in.tables)), known.has(e.reads), isAggregate(e), texts[b.normalized(e)]:
		case e.kind == columnExpr && e.table.text == "" && slices.ContainsFunc(in.aliases, func(f field) bool {
			return unicode15.EqualFold(f.name, e.text) && f.at != e && slices.Equal(f.at.reads, e.reads)
		}):
		case e.kind == columnExpr, e.kind == starExpr, e.query != nil:
			at := slices.IndexFunc(e.reads, func(r columnRead) bool { return !known.has([]columnRead{r}) })
			b.refuse(e, Unordered, "column "+e.reads[at].column+" can have several values in a group, and it is not defined which of them counts",
				"Add the column to GROUP BY, or use an aggregate such as min().")
		default:
			check(e.subject)
			for _, arg := range e.args {
				check(arg)
			}
		}
	}
	for _, f := range r.fields {
		check(f.at)
	}
	check(a.having)
	for _, e := range order {
		check(e)
	}
}

// normalized returns the text of an expression without blanks, and with words in lower case.
func (b *binder) normalized(e *expr) string {
	var out strings.Builder
	if text := b.sql[e.start:e.end]; e.kind != starExpr && b.spend(len(text)) {
		for _, t := range aergosql.Split(text) {
			if word := text[t.Start:t.End]; t.Kind == aergosql.String {
				out.WriteString(word + " ")
			} else {
				out.WriteString(aergosql.Fold(word) + " ")
			}
		}
	}
	return out.String()
}

// hasForms tells whether equal values of an expression can differ in how they are written, as 1.0 and 1.00 do.
func hasForms(v value) bool {
	return v.typ.Kind().Collation() != "" && !sqlvalue.Of(v.declared).Limited
}

// checkMerged refuses values of which DISTINCT, GROUP BY or UNION would keep whichever form comes first.
func (b *binder) checkMerged(values ...value) {
	for _, v := range values {
		if b.Replayed && hasForms(v) {
			b.refuse(v.at, Unordered, "equal values of the type "+sqlName(v.typ)+" can be written in several ways, and it is not defined which of them is kept here",
				"Cast the value to a type with one form, such as DECIMAL(12,2) or TEXT.")
		}
	}
}

// breakTies makes min or max choose between the forms of equal values by their bytes.
func (b *binder) breakTies(v value) {
	if b.Replayed && hasForms(v) {
		b.wrap(v.at, "((", ") COLLATE "+v.typ.Kind().Collation()+sqlvalue.Bytewise+")")
	}
}
