package analysis

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// tableUse says how some statements use a table. Its sets have the storage names of columns.
type tableUse struct {
	*ir.Table
	contract   string
	columns    map[string]bool // read or written
	defaults   map[string]bool // left out by an INSERT
	positional bool            // values may be matched to columns by their order
}

// useOf finds out how statements use a table. named is the result of w.names.
func useOf(c *ir.Contract, t *ir.Table, w words, named map[string]bool) *tableUse {
	use := &tableUse{Table: t, contract: c.Name, columns: map[string]bool{}, defaults: map[string]bool{}, positional: named["*"] && named["into"]}
	for i, word := range w {
		if word != "into" || w.at(i+1) != aergosql.Fold(t.Name) {
			continue
		}
		if w.at(i+2) == "as" {
			i += 2
		}
		listed, _ := w.list(i + 2)
		if listed == nil && w.at(i+2) != "default" {
			use.positional = true
			continue
		}
		for _, column := range t.Columns {
			if !slices.Contains(listed, aergosql.Fold(column.Name)) {
				use.defaults[column.StoredAs()] = true
			}
		}
	}
	for _, column := range t.Columns {
		if named[aergosql.Fold(column.Name)] || named["*"] || use.positional {
			use.columns[column.StoredAs()] = true
		}
	}
	return use
}

// AddColumns adds some columns of a table, which a transaction uses without SQL.
func (d *Dependencies) AddColumns(c *ir.Contract, t *ir.Table, names []string) {
	d.tables = append(d.tables, useOf(c, t, nil, slicesx.Set(slicesx.Map(names, aergosql.Fold))))
}

// ColumnDifference names the first table or column of the call that differs in other versions of the contracts, or returns "".
func (d *Dependencies) ColumnDifference(now *Dependencies) string {
	for _, use := range d.tables {
		if c := contractNamed(now.contracts, use.contract); c != nil {
			if change := use.change(c.TableStoredAs(use.StoredAs()), c); change != "" {
				return change
			}
		}
	}
	return d.unitDifference(now)
}

// unitDifference names an INTEGER column of the call to which the comments of two versions give different units, or returns "".
func (d *Dependencies) unitDifference(now *Dependencies) string {
	for _, c := range d.contracts {
		other := contractNamed(now.contracts, c.Name)
		if other == nil || other.Code == c.Code || !strings.Contains(c.Source, aergosql.Unit(1)) {
			continue
		}
		before, after := aergosql.UnitsOf(c.Source), aergosql.UnitsOf(other.Source)
		for _, use := range d.tables {
			for _, column := range use.Columns {
				was, is := before.Scale(use.Name, column.Name), after.Scale(use.Name, column.Name)
				if use.contract == c.Name && use.columns[column.StoredAs()] && was > 0 && is > 0 && was != is {
					return fmt.Sprintf("column %s.%s.%s is %s here, not %s", c.Name, use.Name, column.Name, aergosql.Unit(is), aergosql.Unit(was))
				}
			}
		}
	}
	return ""
}

// change names the first difference that matters to the statements in another version of the table, or returns "". now is
// nil if the contract c lacks the table.
func (use *tableUse) change(now *ir.Table, c *ir.Contract) string {
	name := use.contract + "." + use.Name
	switch {
	case now == nil && c.Table(use.Name) != nil:
		return "the name " + name + " belongs to another table here"
	case now == nil:
		return "table " + name + " does not exist here"
	case now.Name != use.Name:
		return "table " + name + " has the name " + now.Name + " here"
	case !slices.Equal(use.StoredNames(use.Key), now.StoredNames(now.Key)):
		return "table " + name + " has another primary key here"
	}
	for i, was := range use.Columns {
		column, used := "column "+name+"."+was.Name, use.columns[was.StoredAs()]
		at := storedAt(now, was)
		if at < 0 {
			if used && ir.FindColumn(now, was.Name) != nil {
				return column + " was dropped, and its name belongs to another column here"
			} else if used {
				return column + " does not exist here"
			}
			continue
		}
		switch is := now.Columns[at]; {
		case used && is.Name != was.Name:
			return column + " has the name " + is.Name + " here"
		case used && retyped(was, is):
			return fmt.Sprintf("%s has the type %s here, not %s", column, is.Type, was.Type)
		case used && is.Generated != was.Generated:
			return column + " is generated in only one of the versions"
		case use.positional && at != i:
			return column + " has another position here"
		case use.defaults[was.StoredAs()] && (!ir.SameCell(is.Default, was.Default) || computedDefault(is) != computedDefault(was)):
			return column + " has another DEFAULT here"
		}
	}
	return ""
}

// storedAt returns the position of a column in another version of its table, or -1.
func storedAt(t *ir.Table, column ir.Column) int {
	name := column.StoredAs()
	return slices.IndexFunc(t.Columns, func(c ir.Column) bool { return c.StoredAs() == name })
}

// retyped tells whether the types of two versions of a column differ in more than the length of their values.
func retyped(a, b ir.Column) bool { return !ir.Widens(a.Type, b.Type) && !ir.Widens(b.Type, a.Type) }

func computedDefault(c ir.Column) string { return sqltext.Canonical(ir.FillingOf(&c).Computed) }

// A Text is a piece of a source with the tables and columns that it names.
type Text struct {
	tables []*tableUse
	index  bool // a plain index or a merge rule: it has no values whose unit could matter
}

// TextIn finds the tables and columns of a contract that a piece of its source names.
func TextIn(c *ir.Contract, sql string) Text {
	w := wordsOf(sql)
	named := w.names()
	x := Text{index: w.at(0) == "merge" && !named["action"] || w.at(0) == "create" && (w.at(1) == "index" || w.at(1) == "unique") && !named["where"]}
	for _, t := range c.Tables {
		if named[aergosql.Fold(t.Name)] {
			x.tables = append(x.tables, useOf(c, t, w, named))
		}
	}
	return x
}

// Misread names a table or column that the text would find under its name in another version, with another meaning. It ignores
// the names that this version lacks, because the compiler finds them.
func (x Text) Misread(c *ir.Contract) string {
	for _, use := range x.tables {
		now := c.Table(use.Name)
		if now == nil {
			continue
		}
		if now.StoredAs() != use.StoredAs() {
			return "the name " + use.Name + " belongs to another table"
		}
		for i, was := range use.Columns {
			at := ir.ColumnIndex(now, was.Name)
			switch column := "column " + use.Name + "." + was.Name; {
			case at < 0 || !use.columns[was.StoredAs()]:
			case now.Columns[at].StoredAs() != was.StoredAs():
				return "the name of " + column + " belongs to another column"
			case retyped(was, now.Columns[at]) && !x.index:
				return fmt.Sprintf("%s has the type %s, not %s", column, now.Columns[at].Type, was.Type)
			case use.positional && at != i:
				return column + " has another position"
			}
		}
	}
	return ""
}
