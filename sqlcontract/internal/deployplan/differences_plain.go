package deployplan

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// renamedOrReplaced describes a new name in a plain database. SQLite keeps no record of a rename, so a schema cannot tell it from
// a drop and an addition. Only the rows show whether the values have stayed.
func renamedOrReplaced(what, name string) string {
	return what + ", renamed to " + name + " or replaced by it"
}

// plainComparison collects the differences between two schemas of a plain database.
type plainComparison struct {
	old, new *plaindb.Schema
	tableOf  map[string]string // of an index or a trigger, by its SQL
	list     []SchemaChange
}

func (c *plainComparison) add(table, sign, what string) {
	c.list = append(c.list, SchemaChange{Contract: c.new.Name, Table: table, Sign: sign, What: what})
}

// plainDifferences lists the tables with their columns first, and then the other objects and the settings.
func plainDifferences(old, new *plaindb.Schema) []SchemaChange {
	c := plainComparison{old: old, new: new, tableOf: map[string]string{}}
	for _, o := range slices.Concat(old.Objects, new.Objects) {
		c.tableOf[o.SQL] = o.Table
	}

	var dropped, added []*plaindb.Table
	var others []plaindb.SchemaChange
	for _, change := range new.ChangesSince(old) {
		name, isTable := strings.CutPrefix(change.Name, "table ")
		was, is := old.Table(name), new.Table(name)
		switch {
		case !isTable || was == nil && is == nil: // a virtual table is no Table
			others = append(others, change)
		case was == nil:
			added = append(added, is)
		case is == nil:
			dropped = append(dropped, was)
		default:
			c.table(was, is, change)
		}
	}

	c.replacedTables(dropped, added)
	for _, change := range others {
		c.object(change)
	}
	return c.list
}

// replacedTables lists the tables that only one side has. A dropped and an added table with the same columns make one entry.
func (c *plainComparison) replacedTables(dropped, added []*plaindb.Table) {
	byColumns := map[string][]*plaindb.Table{}
	for _, t := range added {
		columns := columnsText(t)
		byColumns[columns] = append(byColumns[columns], t)
	}
	successors := map[*plaindb.Table]bool{}
	for _, t := range dropped {
		columns := columnsText(t)
		if len(byColumns[columns]) == 0 {
			c.add(t.Name, "-", "table "+t.Name)
			continue
		}
		successor := byColumns[columns][0]
		byColumns[columns] = byColumns[columns][1:]
		successors[successor] = true
		c.add(t.Name, "~", renamedOrReplaced("table "+t.Name, successor.Name))
	}
	for _, t := range added {
		if !successors[t] {
			c.add(t.Name, "+", "table "+t.Name)
		}
	}
}

func columnsText(t *plaindb.Table) string {
	var text strings.Builder
	for _, column := range t.Columns {
		text.WriteString(aergosql.Fold(column.Name+" "+column.Declared) + "\x00")
	}
	return text.String()
}

// table compares two versions of a table whose SQL differs.
func (c *plainComparison) table(old, new *plaindb.Table, change plaindb.SchemaChange) {
	first := len(c.list)
	was, is := declaredColumns(old), declaredColumns(new)
	successors := map[int]bool{} // places in is
	for i, column := range was {
		what := "column " + new.Name + "." + column.Name
		if at := placeOfColumn(is, column.Name); at >= 0 {
			c.column(new, column, is[at])
			continue
		}
		hasSuccessor := i < len(is) && placeOfColumn(was, is[i].Name) < 0 && unicode15.EqualFold(column.Declared, is[i].Declared)
		if !hasSuccessor {
			c.add(new.Name, "-", what)
			continue
		}
		successors[i] = true
		c.add(new.Name, "~", renamedOrReplaced(what, is[i].Name))
		c.column(new, column, is[i])
	}
	for i, column := range is {
		if placeOfColumn(was, column.Name) < 0 && !successors[i] {
			c.add(new.Name, "+", "column "+new.Name+"."+column.Name)
		}
	}

	samePlaces := slices.Equal(keyPlaces(old, was), keyPlaces(new, is)) // as after a rename
	if !samePlaces && !slices.Equal(keyNames(old), keyNames(new)) {
		c.add(new.Name, "~", "primary key of "+new.Name)
	}
	if !slices.Equal(constraintWords(change.Old), constraintWords(change.New)) {
		c.add(new.Name, "~", "constraints of "+new.Name)
	}
	if len(c.list) == first {
		c.add(new.Name, "~", "table "+new.Name)
	}
}

// column compares two versions of a column of table t.
func (c *plainComparison) column(t *plaindb.Table, old, new plaindb.Column) {
	what := "column " + t.Name + "." + new.Name
	if !unicode15.EqualFold(old.Declared, new.Declared) {
		c.add(t.Name, "~", what+", "+cmp.Or(old.Declared, "no type")+" becomes "+cmp.Or(new.Declared, "no type"))
	}
	if !ir.SameCell(old.Default, new.Default) {
		c.add(t.Name, "~", what+", with another DEFAULT")
	}
	if new.NotNull && !old.NotNull {
		c.add(t.Name, "~", what+", now NOT NULL")
	}
	if old.NotNull && !new.NotNull {
		c.add(t.Name, "~", what+", which may be NULL now")
	}
}

// object adds the change of an index, a view, a trigger, a virtual table or a setting.
func (c *plainComparison) object(change plaindb.SchemaChange) {
	table := c.tableOf[cmp.Or(change.New, change.Old)]
	switch {
	case strings.HasPrefix(change.New, "PRAGMA "):
		c.add(table, "~", change.New)
	case change.Old == "":
		c.add(table, "+", change.Name)
	case change.New == "":
		c.add(table, "-", change.Name)
	default:
		c.add(table, "~", change.Name)
	}
}

// declaredColumns leaves out a rowid that no column names.
func declaredColumns(t *plaindb.Table) []plaindb.Column {
	return slices.DeleteFunc(slices.Clone(t.Columns), func(c plaindb.Column) bool { return c.Hidden })
}

func placeOfColumn(columns []plaindb.Column, name string) int {
	return slices.IndexFunc(columns, func(c plaindb.Column) bool { return unicode15.EqualFold(c.Name, name) })
}

// keyPlaces returns the places of the key's columns among the declared ones.
func keyPlaces(t *plaindb.Table, declared []plaindb.Column) []int {
	return slices.DeleteFunc(slices.Clone(t.Key), func(place int) bool { return place >= len(declared) })
}

func keyNames(t *plaindb.Table) []string {
	var names []string
	for _, place := range t.Key {
		names = append(names, aergosql.Fold(t.Columns[place].Name))
	}
	return names
}

// constraintWords returns the sorted words of a CREATE TABLE that begin a constraint. It shows that a constraint was added or
// removed together with a change of the columns.
func constraintWords(sql string) []string {
	var words []string
	for _, token := range aergosql.Split(sql) {
		switch word := aergosql.Fold(sql[token.Start:token.End]); word {
		case "check", "unique", "references":
			words = append(words, word)
		}
	}
	slices.Sort(words)
	return words
}
