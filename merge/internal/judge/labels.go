package judge

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file reads the PostgreSQL types of a contract from the notes in its source, and tells whether a value fits one, as 'draft' fits an
// enum with that label. invalid_values.go uses it to check the merged rows.

// labels has the column types of a contract that are narrower than their columns: enums, arrays, inet, and integers of
// 16 or 32 bits. A table of an earlier release has no CHECK for them, so a merge can bring a value that the type lacks.
//
// The keys are the name of a table and that of a column, as the contract declares them.
type labels map[string]map[string]pgvalue.Sized

// labelsOf reads the types from the notes in a contract's source. Like the port, it ignores a note that is invalid.
func labelsOf(c *sqlcontract.Contract) (labels, error) {
	if !strings.Contains(strings.ToUpper(c.Source), sqltext.Note) {
		return nil, nil
	}

	enums := enumsOf(c)
	found := labels{}
	for _, object := range c.Schema {
		if object.Type != "table" {
			continue
		}
		table := c.Table(object.Name)
		if table == nil {
			return nil, fmt.Errorf("reading the types of contract %s: table %s has no layout", c.Name, object.Name)
		}
		found[table.Name] = narrowTypes(table, object.Statement(), enums)
	}
	return found, nil
}

// enumsOf returns the enums of a contract, by the views that have their labels.
func enumsOf(c *sqlcontract.Contract) map[string]*pgvalue.Type {
	enums := map[string]*pgvalue.Type{}
	for _, object := range c.Schema {
		if object.Type != "view" {
			continue
		}
		tail := sqltext.NewEditor("", object.Tail()).Source
		name := sqltext.NotesIn(tail, 0, len(tail.Tokens))[sqltext.TypeNote]
		if name == "" {
			continue
		}
		view := sqltext.NewEditor("", object.Statement()).Source
		enums[object.Name] = pgvalue.NewEnum(0, 0, c.Name, name, sqltext.Labels(view))
	}
	return enums
}

// narrowTypes returns the types that allow fewer values than their columns. statement is the table's CREATE TABLE.
func narrowTypes(table *sqlcontract.Table, statement string, enums map[string]*pgvalue.Type) map[string]pgvalue.Sized {
	source := sqltext.NewEditor("", statement).Source
	definitions := sqltext.Definitions(source, 0, len(source.Tokens))
	enumOf := func(view string) *pgvalue.Type { return enums[view] }

	types := map[string]pgvalue.Sized{}
	for _, column := range table.Columns {
		definition, ok := sqltext.Column(source, definitions, column.Name)
		if !ok {
			continue
		}
		notes := sqltext.NotesIn(source, definition.From, definition.To)
		noted, ok := pgvalue.NotedType(notes[sqltext.TypeNote], enumOf)
		if ok && noted.IsNarrow() && noted.Kind == sqlvalue.Of(column.Type).Kind {
			types[column.Name] = noted
		}
	}
	return types
}

// guards reports whether a table has a column for which refusal can refuse a value.
func (l labels) guards(t *sqlcontract.Table) bool {
	return len(l[t.Name]) > 0
}

// refusal says why a cell is no value of its column's type, or returns "".
func (l labels) refusal(t *sqlcontract.Table, column sqlcontract.Column, cell any) string {
	noted, ok := l[t.Name][column.Name]
	if !ok || noted.CheckStored(cell) == nil {
		return ""
	}

	enum, cells := noted.Type, []any{cell}
	if text, isText := cell.(string); isText && noted.Elem != nil {
		elements, err := pgvalue.Text.Array.Elements(text)
		if err != nil {
			return fmt.Sprintf("%.80q is no array", text)
		}
		enum, cells = noted.Elem, elements
	}
	for _, element := range cells {
		label, isText := element.(string)
		if isText && enum.Category == pgvalue.Enums && !slices.Contains(enum.Labels, label) {
			return fmt.Sprintf("the enum %s has no label %.80q", enum.Name, label)
		}
	}
	return fmt.Sprintf("the type %s has no value %.80s", noted, fmt.Sprint(cell))
}
