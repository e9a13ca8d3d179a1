package pgsql

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
)

// Every part must see the tables as they were before the statement. If an earlier step may have changed what a write reads, the write becomes two
// steps. A query at the snapshot selects the keys and the values, and the write then applies just these.

// selectedAlias names the rows that such a query has selected.
const selectedAlias = "pg_selected"

// rowsOf and selectionOf number the lists of rows that a run keeps for a part: those that it returns, and those that were selected for it.
func rowsOf(p *part) int      { return 2*p.number + 1 }
func selectionOf(p *part) int { return 2*p.number + 2 }

func (b *planner) planQuery(p *part) {
	step := b.addStep(p, "SELECT", p.SQL, p.Columns)
	step.keeps, step.isMain = rowsOf(p), p.alias == ""
	if b.isChanged(p.Reads) {
		step.readSnapshot()
	} else if !step.isMain {
		step.AtSnapshot = true // or a merge might replay the later steps with values that are out of date
	}
}

func (b *planner) planWrite(p *part) {
	w := p.write
	refuseIf(len(w.keyColumns()) == 0, "writing a view in a statement with writes in WITH")
	b.Written = append(b.Written, w.Schema)
	if w.verb == "DELETE" {
		b.planDelete(p)
		return
	}

	refuseIf(b.isChanged(w.lateReads), "a subquery in RETURNING or ON CONFLICT on a table that another part of the statement writes")
	refuseIf(b.hasOther(w, func(other *write) bool { return b.cascadesTo(w, other.Relation, map[string]bool{}) }),
		"updating a key that cascades to a table which another part of the statement writes")
	refuseIf(slices.ContainsFunc(b.postponed, func(d *part) bool { return d.write.is(w.Relation) }),
		"deleting from a table and then writing it, in a statement that also writes a table which refers to it,")
	switch {
	case w.verb == "UPDATE" && b.isChanged(p.Reads):
		b.planSelectedUpdate(p)
	case w.verb == "INSERT" && b.isChanged(p.Reads[1:]):
		b.planSelectedInsert(p)
	default:
		b.addWrite(p, *w, nil)
	}
}

func (b *planner) planDelete(p *part) {
	w := p.write
	isReferred := b.isStillReferred(w)
	if !isReferred && !b.isChanged(p.Reads) {
		b.addWrite(p, *w, nil)
		return
	}

	step := b.selectKeys(p, w.returned, p.Columns)
	step.keeps, step.isMain = rowsOf(p), p.alias == ""
	if isReferred {
		b.postponed = append(b.postponed, p)
	} else {
		b.deleteSelected(p)
	}
}

// deleteSelected adds the step that deletes the rows which planDelete has selected.
func (b *planner) deleteSelected(p *part) {
	w, key := *p.write, p.write.keyColumns()
	selected := b.keptQuery(rowsOf(p), len(p.Columns), valuesOfColumns(key))
	w.with, w.returned = "", nil
	w.where = " WHERE (" + commas(slicesx.Map(key, (*Column).sql)) + ") IN (" + selected + ")"

	step := b.addStep(p, w.verb, w.statement(), nil)
	step.expects = rowsOf(p)
	b.noteApplied(step, p.write)
}

func (b *planner) planSelectedUpdate(p *part) {
	w := *p.write
	values, columns := w.takeValues(func(value string) bool { return value != "DEFAULT" }, selectedAlias+".pg_%d")
	b.selectKeys(p, values, columns).keeps = selectionOf(p)

	var equations []string
	for _, c := range w.keyColumns() {
		columns = append(columns, *c)
		equations = append(equations, fmt.Sprintf("%s.%s = %s.pg_%d", w.own.sql, c.sql(), selectedAlias, len(columns)))
	}
	w.from, w.where = []string{selectedAlias}, " WHERE "+strings.Join(equations, " AND ")
	b.addWrite(p, w, columns).expects = selectionOf(p)
}

func (b *planner) planSelectedInsert(p *part) {
	w := *p.write
	query, columns := w.source, valuesOfColumns(w.columns)
	if w.rows == nil {
		w.source = "SELECT " + commas(numbered("pg_", len(columns))) + " FROM " + selectedAlias + " WHERE TRUE"
	} else {
		var values []string
		values, columns = w.takeValues(func(value string) bool { return strings.Contains(value, "SELECT ") }, "(SELECT pg_%d FROM "+selectedAlias+")")
		query = "SELECT " + commas(values)
	}
	if len(columns) == 0 { // nothing uses the subqueries
		b.addWrite(p, *p.write, nil)
		return
	}

	step := b.addStep(p, "SELECT", joinWith(w.with, query), columns)
	step.keeps = selectionOf(p)
	step.readSnapshot()
	b.addWrite(p, w, columns)
}

// takeValues removes some values from the rows of a write, and returns them with their columns. A format, which gets the number of such
// a value, takes its place.
func (w *write) takeValues(matches func(value string) bool, format string) (values []string, columns []Column) {
	w.rows = slicesx.Map(w.rows, slices.Clone)
	for _, row := range w.rows {
		for i, value := range row {
			if matches(value) {
				values, columns = append(values, value), append(columns, *w.columns[i])
				row[i] = fmt.Sprintf(format, len(values))
			}
		}
	}
	return values, columns
}

func valuesOfColumns(columns []*Column) []Column {
	return slicesx.Map(columns, func(c *Column) Column { return *c })
}

// selectKeys adds the query for the rows that an UPDATE or DELETE matches. It gives some values of each row, and then its key.
func (b *planner) selectKeys(p *part, values []string, columns []Column) *Step {
	w, key := p.write, p.write.keyColumns()
	list := slices.Concat(values, slicesx.Map(key, func(c *Column) string { return w.own.sql + "." + c.sql() }))
	from := append([]string{w.sql() + " AS " + w.own.sql}, w.from...)
	sql := w.with + "SELECT " + commas(list) + clause("FROM", from...) + w.where

	step := b.addStep(p, "SELECT", sql, slices.Concat(columns, valuesOfColumns(key)))
	step.table, step.keySize = w.sql(), len(key)
	step.readSnapshot()
	b.IsExclusive = true
	return step
}

// addWrite adds the step that writes for a part, and gives its rows. selected has the columns of the rows that a query has selected for it.
func (b *planner) addWrite(p *part, w write, selected []Column) *Step {
	columns, key := p.Columns, w.keyColumns()
	sharesTable := w.verb != "DELETE" && b.hasOther(p.write, func(other *write) bool { return other.is(w.Relation) })
	returnsKeys := sharesTable || p.Distinct > 0
	if returnsKeys {
		w.returned = slices.Concat(w.returned[:len(columns)], slicesx.Map(key, (*Column).sql))
		columns = slices.Concat(columns, valuesOfColumns(key))
	}

	sql := w.statement()
	if selected != nil {
		sql = joinWith("WITH "+definition(selectedAlias, b.keptQuery(selectionOf(p), 0, selected), true)+" ", sql)
	}

	step := b.addStep(p, w.verb, sql, columns)
	step.keeps, step.isMain = rowsOf(p), p.alias == ""
	if returnsKeys {
		step.table, step.keySize = w.sql(), len(key)
	}
	b.noteApplied(step, p.write)
	return step
}

func (b *planner) noteApplied(step *Step, w *write) {
	step.IsEarly = b.hasPending(w, func(other *write) bool { return b.needs(w, other) })
	b.applied = append(b.applied, w)
}

// addStep adds a step for a part. It puts the tables of WITH that the SQL names before it.
func (b *planner) addStep(p *part, verb, sql string, columns []Column) *Step {
	t := b.t
	step := &Step{Statement: Statement{
		Verb: verb, Params: t.Params, Columns: columns, Reads: p.Reads, Local: p.Local, Effects: p.Effects, ChoosesKeys: p.ChoosesKeys,
		required: t.required, calls: t.calls,
	}}
	if p.write == nil && p.alias != "" && t.top.clause.Recursive { // it may name itself
		sql = "WITH RECURSIVE " + definition(p.alias, sql, true) + " SELECT * FROM " + p.alias
	}

	for _, named := range slices.Backward(b.parts[:p.number]) {
		if !strings.Contains(sql, named.alias+" AS ") {
			continue
		}
		keyword, query := "WITH ", named.SQL
		if named.isStep() {
			query = b.keptQuery(rowsOf(named), 0, named.Columns)
		} else if t.top.clause.Recursive {
			keyword = "WITH RECURSIVE "
		}
		step.Effects = step.Effects || named.Effects && !named.isStep()
		sql = joinWith(keyword+definition(named.alias, query, named.isStep() || named.Effects)+" ", sql)
		t.charge(len(sql))
	}

	if step.Local {
		sql = sqltype.LockingOf(sql).SQL
	}
	step.numberArguments(sql)
	b.Steps = append(b.Steps, step)
	return step
}

// joinWith puts a WITH clause, which may be empty, before a statement that may have one itself.
func joinWith(with, sql string) string {
	rest, hasWith := strings.CutPrefix(sql, "WITH ")
	if with == "" || !hasWith {
		return with + sql
	}
	rest, isRecursive := strings.CutPrefix(rest, "RECURSIVE ")
	if isRecursive && !strings.HasPrefix(with, "WITH RECURSIVE ") {
		with = "WITH RECURSIVE " + strings.TrimPrefix(with, "WITH ")
	}
	return strings.TrimSuffix(with, " ") + ", " + rest
}

// keptQuery returns the query for some columns of a list of kept rows, from the one with the index first on.
func (b *planner) keptQuery(list, first int, columns []Column) string {
	q := &query{tail: " FROM (" + rowsMark(list) + ") AS pg_kept"}
	for i, c := range columns {
		q.exprs = append(q.exprs, b.t.fieldOf("pg_kept.pg_row", first+i, c.Type))
	}
	return q.sql()
}

func (s *Step) readSnapshot() {
	refuseIf(len(sqltype.LockingOf(s.SQL).Selects) > 0, "FOR UPDATE in a part that reads a table which another part of the statement has written")
	s.AtSnapshot = true
}
