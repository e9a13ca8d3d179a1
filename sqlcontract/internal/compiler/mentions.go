package compiler

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// mentions collects the names of tables and columns in a source of dialect 2 that has compiled.
type mentions struct {
	*sqltext.Editor
	tables map[string]*ir.Table // by name in small letters
	list   []ir.Mention
}

// mentions returns what the binder has resolved, and the names in the declarations that it does not see.
func (c *compiler) mentions() []ir.Mention {
	m := &mentions{Editor: &sqltext.Editor{Source: c.Source}, tables: tablesByName(c.contract)}
	for _, u := range c.uses {
		t := m.tables[aergosql.Fold(u.Table.Name)]
		if t == nil || u.Star || u.End > len(c.Text) || aergosql.NameOf(c.Text[u.Start:u.End]) != aergosql.Fold(cmp.Or(u.Column, t.Name)) {
			continue // a view, or SQL that the compiler has added
		}
		m.list = append(m.list, ir.Mention{Start: u.Start, End: u.End, Table: t, Column: ir.FindColumn(t, u.Column), Result: u.Result})
	}
	for _, d := range m.Declarations() {
		switch d.Kind {
		case "table":
			m.declaredTable(d)
		case "rule", sqltext.ReadRule: // ON table (columns)
			m.columns(m.table(d.At+1), d.At+2)
		case "invariant":
			m.invariant(d)
		}
	}
	return m.sorted()
}

// tablesByName returns the tables of a contract by their names in small letters.
func tablesByName(c *ir.Contract) map[string]*ir.Table {
	tables := make(map[string]*ir.Table, len(c.Tables))
	for _, t := range c.Tables {
		tables[aergosql.Fold(t.Name)] = t
	}
	return tables
}

// sorted returns the list in the order of the source, with the first mention of each place.
func (m *mentions) sorted() []ir.Mention {
	slices.SortStableFunc(m.list, func(a, b ir.Mention) int { return cmp.Compare(a.Start, b.Start) })
	return slices.CompactFunc(m.list, func(a, b ir.Mention) bool { return a.Start == b.Start })
}

// parent records the table and the columns after the word REFERENCES at token i.
func (m *mentions) parent(i int) { m.columns(m.table(i+1), i+2) }

// table records token i if it names a table, and returns that.
func (m *mentions) table(i int) *ir.Table {
	t := m.tables[aergosql.NameOf(m.Val(i))]
	if t != nil {
		m.list = append(m.list, ir.Mention{Start: m.Tokens[i].Start, End: m.Tokens[i].End, Table: t})
	}
	return t
}

// column records token i if it names a column of t.
func (m *mentions) column(t *ir.Table, i int) {
	if t == nil {
		return
	}
	if column := ir.FindColumn(t, aergosql.NameOf(m.Val(i))); column != nil {
		m.list = append(m.list, ir.Mention{Start: m.Tokens[i].Start, End: m.Tokens[i].End, Table: t, Column: column})
	}
}

// columns records the first name of each item in the parentheses that open at token i, if there are any.
func (m *mentions) columns(t *ir.Table, i int) {
	if !m.Op(i, "(") {
		return
	}
	for end := sqltext.Closing(m.Source, i); i < end; i++ {
		if m.Op(i, "(") || m.Op(i, ",") {
			m.column(t, i+1)
		}
	}
}

func (m *mentions) declaredTable(table sqltext.Declaration) {
	t := m.table(table.At)
	for _, d := range sqltext.Definitions(m.Source, table.From, table.To) {
		if !d.Constraint {
			m.column(t, d.From)
		}
		for _, c := range sqltext.Clauses(m.Source, d) {
			if c.Kind == sqltext.Unique && d.Constraint {
				m.columns(t, c.Body+1)
			} else if (c.Kind == sqltext.PrimaryKey || c.Kind == sqltext.ForeignKey) && d.Constraint {
				m.columns(t, c.Body+2)
			}
			for i := c.Body; i < c.To && c.Kind == sqltext.ForeignKey; i++ {
				if m.Has(i, "REFERENCES") {
					m.parent(i)
				}
			}
		}
	}
}

// invariant reads FOR EACH table, or ON table TOTAL sum(column) BY columns CHECK (total = table.column).
func (m *mentions) invariant(d sqltext.Declaration) {
	if m.Has(d.At+1, "FOR") {
		m.table(d.At + 3)
		return
	}
	t := m.table(d.At + 2)
	m.column(t, d.At+6)
	i := d.At + 8
	if m.Has(i, "BY") {
		if m.Op(i+1, "(") {
			i++
		}
		for m.column(t, i+1); m.Op(i+2, ","); m.column(t, i+1) {
			i += 2
		}
	}
	if dot := d.To - 4; m.Op(dot, ".") {
		m.column(m.table(dot-1), dot+1)
	}
}
