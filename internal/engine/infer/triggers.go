package infer

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
)

// A Trigger has the words of a CREATE TRIGGER, in small letters.
type Trigger struct {
	Name, Table string
	Head, Body  []string
}

// TriggersOf returns the triggers of a schema.
func TriggersOf(s *plaindb.Schema) (list []Trigger) {
	for _, o := range s.Objects {
		if o.Type != "trigger" {
			continue
		}
		words := plaindb.Words(o.SQL)
		begin := max(slices.Index(words, "begin"), 0)
		list = append(list, Trigger{o.Name, aergosql.Fold(o.Table), words[:begin], words[begin:]})
	}
	return list
}

// Statements returns the statements of the body.
func (x Trigger) Statements() (list [][]string) {
	for rest := x.Body[1:]; len(rest) > 0; {
		end := slices.Index(rest, ";")
		if end < 0 {
			break
		}
		list, rest = append(list, rest[:end]), rest[end+1:]
	}
	return list
}

// Mentions tells whether the body has a word.
func (x Trigger) Mentions(name string) bool { return slices.Contains(x.Body, aergosql.Fold(name)) }

// AddsTo tells whether the trigger keeps a counter in a column.
func (x Trigger) AddsTo(table, column string) bool {
	adds := func(statement []string) bool { return addsTo(statement, aergosql.Fold(table), aergosql.Fold(column)) }
	return slices.ContainsFunc(x.Statements(), adds)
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

// InsertedValue returns the expression that INSERT INTO table [(columns)] has for a column, after VALUES or SELECT. inserts is false for any
// other statement.
func InsertedValue(statement []string, table, column string, place int) (value []string, inserts bool) {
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
