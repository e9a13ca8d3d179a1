package analysis

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Draws describes the keys that an action generates. It decides no result: a signer uses it to choose which keys to reserve.
type Draws struct {
	Columns []*ColumnDraw // of the tables that the action inserts into or deletes from
	Calls   []Callee      // the actions of other contracts that it calls
	UUIDs   bool          // it may generate a UUID
	Trial   bool          // the number of its integer keys depends on the stored rows, so Columns may count too few
	Varies  bool          // the number of its integer keys or of its UUIDs does
}

// ColumnDraw is what an action does with an identity column.
type ColumnDraw struct {
	Table    *ir.Table
	Column   int
	Count    int64 // rows that certainly get a generated key
	Explicit bool  // it stores other values in the column
}

// Callee names an action of another contract.
type Callee struct{ Contract, Action string }

// Counts tells whether the action may generate an integer key.
func (d *Draws) Counts() bool {
	return d.Trial || slices.ContainsFunc(d.Columns, func(c *ColumnDraw) bool { return c.Count > 0 })
}

// drawFinder walks an action, and the actions of its own contract that it calls.
type drawFinder struct {
	Draws
	contract *ir.Contract
	called   []*ir.Action
	writes   bool // a statement writes
	mayEnd   bool // a RETURN may have ended the action before the present statement
}

// DrawsOf finds the keys that an action generates.
func DrawsOf(c *ir.Contract, action string) *Draws {
	f, a := drawFinder{contract: c}, c.Action(action)
	if a == nil {
		return &f.Draws
	}
	f.statements(a.Body, true)
	for _, o := range c.Schema {
		if o.Type == "trigger" && f.writes { // cascades and other triggers can fire it too
			f.sql(wordsOf(o.SQL), false)
		}
	}
	return &f.Draws
}

// statements walks a list of statements. once tells that each call of the action runs the list exactly once.
func (f *drawFinder) statements(list []ir.Statement, once bool) {
	for _, st := range list {
		switch {
		case st.If != nil:
			f.statements(st.If.Then, false)
			f.statements(st.If.Else, false)
		case st.For != nil:
			f.statements(st.For.Body, false)
		case st.Call != nil && st.Call.Use != nil:
			f.Calls = append(f.Calls, Callee{st.Call.Use.Contract, st.Call.Action})
		case st.Call != nil:
			if a := f.contract.Action(st.Call.Action); a != nil && !slices.Contains(f.called, a) {
				f.called = append(f.called, a)
				f.statements(a.Body, false)
			}
		case st.Query != nil && !st.Query.ReadOnly:
			f.writes = true
			f.sql(wordsOf(st.Query.SQL), once && !f.mayEnd)
		case st.Let != nil:
			f.sql(wordsOf(st.Let.Value.SQL), once)
		case st.Return != nil:
			if st.Return.Value != nil {
				f.sql(wordsOf(st.Return.Value.SQL), once && !f.mayEnd)
			}
			f.mayEnd = true
		}
	}
}

// sql reads the words of statements.
func (f *drawFinder) sql(w words, once bool) {
	sets, scans := false, slices.Contains(w, "from")
	for i, word := range w {
		switch {
		case word == "set":
			sets = true
		case word == ir.NextKeyFunction && sets: // UPDATE … SET id = DEFAULT
			f.Trial, f.Varies = true, true
		case word == sqltype.UUIDFunction:
			f.UUIDs, f.Varies = true, f.Varies || !once || scans || sets
		case word == "into":
			f.insert(w, i+1, once)
		case word == "delete" && w.at(i+1) == "from":
			f.identities(f.table(w.at(i + 2)))
		}
	}
}

func (f *drawFinder) table(name string) *ir.Table {
	return slicesx.Find(f.contract.Tables, func(t *ir.Table) bool { return aergosql.Fold(t.Name) == aergosql.Fold(name) })
}

// identities returns the entries of Columns for a table, which may be nil.
func (f *drawFinder) identities(t *ir.Table) (list []*ColumnDraw) {
	for i := 0; t != nil && i < len(t.Columns); i++ {
		if ir.IdentityOf(t, i) == nil {
			continue
		}
		d := slicesx.Find(f.Columns, func(d *ColumnDraw) bool { return d.Table == t && d.Column == i })
		if d == nil {
			d = &ColumnDraw{Table: t, Column: i}
			f.Columns = append(f.Columns, d)
		}
		list = append(list, d)
	}
	return list
}

// insert reads an INSERT whose table is word i.
func (f *drawFinder) insert(w words, i int, once bool) {
	t := f.table(w.at(i))
	if i++; t == nil {
		return
	}
	if w.at(i) == "as" {
		i += 2
	}
	names, i := w.list(i)
	rows, known := valuesAt(w, i)
	if names == nil && w.at(i) != "default" {
		for _, c := range t.Columns {
			if !c.Generated {
				names = append(names, aergosql.Fold(c.Name))
			}
		}
	}
	if slices.ContainsFunc(t.Columns, func(c ir.Column) bool { return c.Type == "UUID" && !slices.Contains(names, aergosql.Fold(c.Name)) }) {
		f.UUIDs, f.Varies = true, f.Varies || !once || !known
	}
	for _, d := range f.identities(t) {
		at := slices.Index(names, aergosql.Fold(t.Columns[d.Column].Name))
		switch {
		case at >= 0 && !slices.Contains(w, ir.NextKeyFunction): // the compiler writes this call for DEFAULT and NULL
			d.Explicit = true
		case !known || !once:
			f.Trial, f.Varies, d.Explicit = true, true, d.Explicit || at >= 0
		default:
			for _, row := range rows {
				if at < 0 || at < len(row) && strings.Contains(row[at], ir.NextKeyFunction) {
					d.Count++
				} else {
					d.Explicit = true
				}
			}
		}
	}
}

// valuesAt reads the rows of a VALUES or DEFAULT VALUES at word i. known is false if the rows come from a query.
func valuesAt(w words, i int) (rows [][]string, known bool) {
	if w.at(i) == "default" {
		return [][]string{nil}, true
	}
	if w.at(i) != "values" {
		return nil, false
	}
	for {
		var row []string
		row, i = w.list(i + 1)
		if rows = append(rows, row); w.at(i) != "," {
			return rows, slices.Contains([]string{"", ";", "on", "returning"}, w.at(i))
		}
	}
}

// InsertTarget returns the table into which a statement inserts, or nil.
func InsertTarget(c *ir.Contract, sql string) *ir.Table {
	w := wordsOf(sql)
	if i := slices.Index(w, "into"); i >= 0 {
		return (&drawFinder{contract: c}).table(w.at(i + 1))
	}
	return nil
}
