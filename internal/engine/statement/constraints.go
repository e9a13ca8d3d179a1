package statement

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// Constraints says what a CREATE TABLE may demand of a column, beyond its type and NOT NULL.
type Constraints struct {
	Checks bool // the definition of the column has a CHECK
	Ties   bool // a constraint or a generated column may relate it to other cells
}

// ConstraintsOn reads the constraints on one of the columns of a table. Any word that is spelt like a column counts as that column.
func ConstraintsOn(createTable, column string, columns []string) Constraints {
	column = aergosql.Fold(column)
	definitions := 0
	var found Constraints
	for _, names := range tableElements(createTable) {
		if !slices.Contains(names, column) {
			continue
		}
		definitions++
		has := func(name string) bool { return slices.Contains(names[1:], aergosql.Fold(name)) }
		hasOther := func(name string) bool { return aergosql.Fold(name) != column && has(name) }
		found.Checks = has("check")
		checksOthers := found.Checks && slices.ContainsFunc(columns, hasOther)
		found.Ties = names[0] != column || checksOthers || slices.ContainsFunc([]string{"unique", "primary", "references"}, has)
	}
	found.Ties = found.Ties || definitions != 1
	return found
}

// tableElements returns the words of each column definition and table constraint.
func tableElements(createTable string) [][]string {
	var elements [][]string
	var current []string
	for _, w := range wordsOf(createTable) {
		switch {
		case w.depth == 1 && w.text == "," && !w.quoted:
			elements = append(elements, current)
			current = nil
		case w.depth > 0:
			current = append(current, w.text)
		}
	}
	return append(elements, current)
}

// HasWord tells whether a name appears anywhere in a declaration.
func HasWord(sql, name string) bool {
	name = aergosql.Fold(name)
	return slices.ContainsFunc(wordsOf(sql), func(w word) bool { return w.text == name })
}
