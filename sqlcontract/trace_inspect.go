package sqlcontract

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/probe"
)

// inspector reads rows for the explanation of a failure: on the same connection, in the same
// transaction, with the same authorizer and variables, but without gas. If a query fails, inspector gives
// no rows.
type inspector struct {
	run      *run
	contract *Contract
}

// ask runs a SELECT in the contract's dialect under the authorizer, for at most inspectRows rows.
func (l inspector) ask(sql string) (columns []string, rows [][]any, more, ok bool) {
	if l.contract.Dialect < 2 {
		return l.askSQLite(sql)
	}
	bound, err := sqltype.Bind(sql, sqltype.Env{Schema: compiler.SchemaOf(l.contract), Replayed: true, Param: l.typeOf})
	if err != nil {
		return nil, nil, false, false
	}
	columns, rows, more, ok = l.askSQLite(bound.SQL)
	for _, row := range rows {
		for i, c := range bound.Columns {
			if i < len(row) && c.Type.Extended() {
				row[i] = c.Type.Kind().Result(row[i])
			}
		}
	}
	return columns, rows, more, ok
}

// typeOf returns the type of a parameter or variable of the running action.
func (l inspector) typeOf(name string, _ int) sqltype.Type {
	if a := l.run.running; a != nil {
		if i := slices.IndexFunc(a.Params, func(p Param) bool { return ":"+p.Name == name }); i >= 0 && a.Params[i].Type != "" {
			return sqltype.Named(a.Params[i].Type)
		}
	}
	switch v := l.run.value(name); v.(type) {
	case string: // it may be a date or a text
		return sqltype.Open
	case nil:
		return sqltype.Null
	default:
		return sqltype.Named(ir.TypeOf(v))
	}
}

// askSQLite is ask for SQL that SQLite runs as it is.
func (l inspector) askSQLite(sql string) (columns []string, rows [][]any, more, ok bool) {
	db := l.run.db
	db.auth.Reset()
	db.authorizing = true
	st, tail, err := db.conn.Prepare(sql)
	db.authorizing = false
	if err != nil || st == nil {
		return nil, nil, false, false
	}
	defer st.Finalize()
	if strings.TrimSpace(tail) != "" || !st.ReadOnly() {
		return nil, nil, false, false
	}
	for i := range st.ParamCount() {
		name := st.ParamName(i + 1)
		if len(name) < 2 || st.Bind(i+1, l.run.value(name)) != nil {
			return nil, nil, false, false
		}
	}
	return l.read(st)
}

// read gives the rows of a prepared statement.
func (l inspector) read(st *sqlite.Stmt) (columns []string, rows [][]any, more, ok bool) {
	m := newMeter(inspectSteps / gasUnit)
	m.tier = sqlfunc.Tiers - 1 // allows long values, too
	m.start(ir.EngineQuery(sqlfunc.Weight{1, 1, 1}), 0)
	l.run.db.watch(&m, st)
	defer l.run.db.watch(nil, nil)
	columns = st.ColumnNames()
	for {
		row, err := st.Step()
		switch {
		case err != nil:
			return nil, nil, false, false
		case !row:
			return columns, rows, false, true
		case len(rows) == inspectRows:
			return columns, rows, true, true
		}
		rows = append(rows, st.Row())
	}
}

// found gives the rows of a SELECT, or nothing if there are none.
func (l inspector) found(title, sql string) []Looked {
	if sql == "" {
		return nil
	}
	columns, rows, more, ok := l.ask(sql)
	if !ok || len(rows) == 0 {
		return nil
	}
	return []Looked{{title, columns, rows, more}}
}

// values gives the parameters and variables of a query, without duplicates.
func (l inspector) values(q *Query) []NamedValue {
	var list []NamedValue
	for _, p := range q.Params {
		if len(p) < 2 {
			continue
		}
		name := strings.ReplaceAll(strings.Replace(p, "$$", ".@", 1), "$", ".")
		if !slices.ContainsFunc(list, func(v NamedValue) bool { return v.Name == name }) {
			list = append(list, NamedValue{name, l.run.value(p)})
		}
	}
	return list
}

// subqueries gives the rows that the subqueries of a condition read, with all columns, and the
// results of computed subqueries such as sum(n).
func (l inspector) subqueries(sql string) (all []Looked, values []NamedValue) {
	for _, q := range probe.Subqueries(sql) {
		if columns, rows, more, ok := l.ask(q.Rows); ok {
			all = append(all, Looked{q.From, columns, rows, more})
		}
		if q.Value == "" {
			continue
		}
		if _, rows, more, ok := l.ask(q.Value); ok && len(rows) == 1 && len(rows[0]) == 1 && !more {
			values = append(values, NamedValue{q.Columns, rows[0][0]})
		}
	}
	return all, values
}

// readForeignKeys says which FOREIGN KEY a statement violates. It shows new rows that refer to a
// missing row, or rows that refer to a deleted row.
func (f *Refusal) foreignKeys(l inspector, w probe.Write) {
	if w.Verb != "DELETE" {
		for _, ref := range ir.ForeignKeys(w.Table) {
			if ref.Parent == w.Table.Name {
				continue // the row may be its own parent
			}
			f.Looked = append(f.Looked, l.found(ref.Parent+" has no row for this "+w.Table.Name, probe.OrphansQuery(ref, "("+w.Made("")+")"))...)
		}
		return
	}
	for _, t := range l.contract.Tables {
		for _, ref := range ir.ForeignKeys(t) {
			if ref.Parent != w.Table.Name || ref.OnDelete != "NO ACTION" && ref.OnDelete != "RESTRICT" {
				continue
			}
			f.Looked = append(f.Looked, l.found("still referred to by "+t.Name,
				"SELECT c.* FROM "+aergosql.Name(t.Name)+" AS c WHERE EXISTS (SELECT 1 FROM (SELECT * FROM "+aergosql.Name(w.Table.Name)+w.Where+") AS d WHERE "+probe.JoinCondition(ref, "c", "d")+")")...)
		}
	}
}

// dangling names the deferred FOREIGN KEYs that do not hold at the end, and shows the rows.
func (f *Refusal) dangling(l inspector) {
	st, err := l.run.db.prepareOwn("PRAGMA foreign_key_check")
	if err != nil {
		return
	}
	defer st.Finalize()
	_, rows, _, _ := l.read(st)
	for _, row := range rows {
		note := fmt.Sprintf("a row of %v refers to a row of %v that does not exist", row[0], row[2])
		if slices.Contains(f.Notes, note) {
			continue
		}
		f.Notes = append(f.Notes, note)
		for _, t := range l.contract.Tables {
			for _, ref := range ir.ForeignKeys(t) {
				if t.Name == row[0] && ref.Parent == row[2] {
					f.Looked = append(f.Looked, l.found(t.Name+" has", probe.OrphansQuery(ref, aergosql.Name(t.Name)))...)
				}
			}
		}
	}
}

// stored shows which stored rows break a new version of their contract.
func (f *Refusal) stored(l inspector) {
	b := l.run.trace.broken
	if b.v != nil {
		f.invariant(l)
		return
	}
	if b.row == nil {
		f.dangling(l)
		return
	}
	for i, at := range b.l.Stored() {
		b.row[i] = sqlvalue.Of(b.l.Columns[at].Type).Kind.Result(b.row[i])
	}
	in := Looked{Title: b.l.Name + " has", Columns: b.l.Names(b.l.Stored()), Rows: [][]any{b.row}}
	if _, unique := probe.KeyNames(f.Text); unique != nil { // also show the earlier rows with the same key
		var where []string
		for _, name := range unique {
			if i := slices.Index(in.Columns, name); i >= 0 {
				where = append(where, aergosql.Name(name)+" = "+sqlvalue.Literal(b.row[i]))
			}
		}
		if _, rows, _, ok := l.ask("SELECT " + aergosql.Names(in.Columns...) + " FROM " + aergosql.Name(b.l.Name) + " WHERE " + strings.Join(where, " AND ")); ok {
			in.Rows = append(rows, b.row)
		}
	}
	f.Looked = []Looked{in}
}

// invariant says which row or total breaks an INVARIANT.
func (f *Refusal) invariant(l inspector) {
	b := l.run.trace.broken
	if b.v == nil {
		return
	}
	v := b.v
	if off, ok := probe.FindInvariant(l.contract, v.Name); ok {
		f.place(l.contract, off)
	}
	if v.Check != nil {
		f.Looked = l.broken(v, b)
		return
	}
	what := v.Name
	if keys, err := wire.DecodeKey(b.key); err == nil && len(keys) == len(v.By) {
		for i, k := range keys {
			what += " " + v.By[i] + "=" + ir.ShowValue(k)
		}
	}
	f.Notes = append(f.Notes, fmt.Sprintf("%s: the total was %v and would become %v, it must be %s %v",
		what, l.totalBefore(v, b), b.have, v.Compare.Op, b.want))
}

// broken is the row of a FOR EACH.
func (l inspector) broken(v *Invariant, b broken) []Looked {
	cells, err := wire.DecodeKey(b.key[len(b.l.Prefix):])
	if err != nil || len(cells) != len(b.l.Key) {
		return nil
	}
	var where []string
	for i, k := range b.l.Key {
		where = append(where, aergosql.Name(b.l.Columns[k].Name)+" = "+sqlvalue.Literal(cells[i]))
	}
	return l.found(v.Table+" would have", "SELECT * FROM "+aergosql.Name(v.Table)+" WHERE "+strings.Join(where, " AND "))
}

// totalBefore is a total as it was before the transaction.
func (l inspector) totalBefore(v *Invariant, b broken) any {
	s := l.run.s
	key, err := totalKey(l.contract.Name, v.Name, string(b.key))
	if err != nil {
		return b.have
	}
	i := s.capture.find(key)
	if i < 0 {
		return b.have
	}
	if s.capture.rows[i].Old == nil {
		return 0
	}
	cells, err := wire.DecodeRow(s.capture.rows[i].Old)
	if err != nil || len(cells) != 2 {
		return b.have
	}
	if v.Count {
		return cells[0]
	}
	return cells[1]
}
