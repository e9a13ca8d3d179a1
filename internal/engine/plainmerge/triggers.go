package plainmerge

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
)

// Triggers do not run in a merge, because each side has signed what they wrote there. But their text shows which cells depend on others.

// A trigger has the words of a CREATE TRIGGER, in small letters.
type trigger struct {
	table      string
	head, body []string
}

func triggersOf(s *plaindb.Schema) (list []trigger) {
	for _, o := range s.Objects {
		if o.Type != "trigger" {
			continue
		}
		words := plaindb.Words(o.SQL)
		begin := max(slices.Index(words, "begin"), 0)
		list = append(list, trigger{aergosql.Fold(o.Table), words[:begin], words[begin:]})
	}
	return list
}

// statements returns the statements of the body.
func (x trigger) statements() (list [][]string) {
	for rest := x.body[1:]; len(rest) > 0; {
		end := slices.Index(rest, ";")
		if end < 0 {
			break
		}
		list, rest = append(list, rest[:end]), rest[end+1:]
	}
	return list
}

func (x trigger) mentions(name string) bool { return slices.Contains(x.body, aergosql.Fold(name)) }

// findCounters sets the counters of a table.
func (m *merger) findCounters(t *table) {
	writers := filter(m.triggers, func(x trigger) bool { return x.mentions(t.Name) })
	for _, s := range t.slots[:t.width()] {
		adds := func(statement []string) bool { return addsTo(statement, aergosql.Fold(t.Name), aergosql.Fold(s.Name)) }
		t.counters = append(t.counters, filter(writers, func(x trigger) bool { return slices.ContainsFunc(x.statements(), adds) }))
	}
}

// addsTo tells whether a statement is UPDATE table SET column = column + …, or the same with a minus.
func addsTo(statement []string, table, column string) bool {
	if len(statement) < 2 || statement[0] != "update" || statement[1] != table {
		return false
	}
	for i := 3; i+3 < len(statement); i++ {
		isAssigned := statement[i] == column && statement[i+1] == "=" && (statement[i-1] == "set" || statement[i-1] == ",")
		if isAssigned && statement[i+2] == column && (statement[i+3] == "+" || statement[i+3] == "-") {
			return true
		}
	}
	return false
}

// numberSourceOf returns the table whose triggers insert the number of their row into a column, or nil. place is that of the column in an
// INSERT without names. A column that also gets other values has no such table.
func (m *merger) numberSourceOf(target, name string, place int) *table {
	return m.sourceOf(target, name, place, (*table).ifNumberedBy)
}

// referenceSourceOf is numberSourceOf, but the triggers may also insert a foreign key of their row. It then returns the parent table.
func (m *merger) referenceSourceOf(target, name string, place int) *table {
	return m.sourceOf(target, name, place, func(t *table, column string) *table {
		return cmp.Or(t.ifNumberedBy(column), m.numberedParent(t, column))
	})
}

// sourceOf returns the table that numbered gives for all the cells of their rows that triggers insert into a column, or nil.
func (m *merger) sourceOf(target, name string, place int, numbered func(t *table, column string) *table) (source *table) {
	for _, x := range m.triggers {
		for _, statement := range x.statements() {
			value, inserts := insertedValue(statement, aergosql.Fold(target), aergosql.Fold(name), place)
			if !inserts || slices.Equal(value, []string{"null"}) {
				continue
			}
			t := m.tableNamed(x.table)
			isCellOfRow := len(value) == 3 && (value[0] == "new" || value[0] == "old") && value[1] == "."
			if t == nil || !isCellOfRow {
				return nil
			}
			found := numbered(t, value[2])
			if found == nil || source != nil && source != found {
				return nil
			}
			source = found
		}
	}
	return source
}

// ifNumberedBy returns the table if a column has its rowid, and otherwise nil.
func (t *table) ifNumberedBy(column string) *table {
	if isRowidName(column) || t.KeyIsRowid() && sameName(column, t.slots[0].Name) {
		return t
	}
	return nil
}

func isRowidName(word string) bool { return word == "rowid" || word == "_rowid_" || word == "oid" }

// insertedValue returns the expression that INSERT INTO table [(columns)] has for a column, after VALUES or SELECT. inserts is false for any
// other statement.
func insertedValue(statement []string, table, column string, place int) (value []string, inserts bool) {
	into := slices.Index(statement, "into")
	values := slices.IndexFunc(statement, func(word string) bool { return word == "values" || word == "select" })
	if into < 0 || values < into+2 || statement[into+1] != table {
		return nil, false
	}
	if names := listAt(statement[into+2 : values]); len(names) > 0 {
		place = slices.IndexFunc(names, func(name []string) bool { return len(name) == 1 && name[0] == column })
	}
	list := listAt(statement[values+1:])
	if statement[values] == "select" {
		list = selectedBy(statement[values+1:])
	}
	if place < 0 || place >= len(list) {
		return nil, false
	}
	return list[place], true
}

// selectedBy returns the expressions of a SELECT without FROM, given the words after that keyword.
func selectedBy(words []string) [][]string {
	if end := slices.Index(words, "where"); end >= 0 {
		words = words[:end]
	}
	if slices.Contains(words, "from") {
		return nil
	}
	return listAt(slices.Concat([]string{"("}, words, []string{")"}))
}

// listAt returns the items of the list in parentheses with which some words begin.
func listAt(words []string) (items [][]string) {
	depth, first := 0, 1
	for i, word := range words {
		switch {
		case word == "(":
			depth++
		case depth == 0:
			return nil
		case depth == 1 && word == ")":
			return append(items, words[first:i])
		case depth == 1 && word == ",":
			items, first = append(items, words[first:i]), i+1
		case word == ")":
			depth--
		}
	}
	return nil
}

// triggersUseRowidOf tells whether a trigger of a table writes its rowid anywhere but into a full-text index that is rebuilt from the table.
func (m *merger) triggersUseRowidOf(t *table) bool {
	for _, x := range m.triggers {
		for _, statement := range x.statements() {
			isRebuilt := func(v *plaindb.Virtual) bool {
				return v.External && v.Root != nil && slices.Contains(statement, aergosql.Fold(v.Name))
			}
			if sameName(x.table, t.Name) && slices.ContainsFunc(statement, isRowidName) && !slices.ContainsFunc(m.Virtual, isRebuilt) {
				return true
			}
		}
	}
	return false
}

// feedersOf returns the tables from whose rows a virtual table is filled.
func (m *merger) feedersOf(v *plaindb.Virtual) (list []*table) {
	for _, x := range m.triggers {
		if t := m.tableNamed(x.table); t != nil && x.mentions(v.Name) && !slices.Contains(list, t) {
			list = append(list, t)
		}
	}
	if t := m.contentOf(v); t != nil && !slices.Contains(list, t) {
		list = append(list, t)
	}
	return list
}

// contentOf returns the table that a full-text index with external content names, or nil.
func (m *merger) contentOf(v *plaindb.Virtual) *table {
	for _, o := range m.Objects {
		if o.Type != "table" || o.Name != v.Name || !v.External {
			continue
		}
		words := plaindb.Words(o.SQL)
		for i := 2; i < len(words); i++ {
			if words[i-2] == "content" && words[i-1] == "=" {
				return m.tableNamed(words[i])
			}
		}
	}
	return nil
}
