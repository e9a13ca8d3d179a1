package importer

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A load action takes values by their position, so it must list the columns that the table has now. The import writes an action again
// only if it is still as it was drafted.

var draftedName = lazyregexp.New(`^(add|change|remove|load)_`)

// IsGenerated reports whether an action has the name and form of those that an import generates, with which the owner writes any values.
func IsGenerated(c *sqlcontract.Contract, action string) bool {
	_, table, _ := strings.Cut(action, "_")
	load := c.Action("load_" + table)
	return load != nil && len(load.Params) > 0 && load.Params[0].Name == "rows" && draftedName().MatchString(action)
}

// generated describes the table for the actions that an import generates.
func (t *Table) generated() importactions.Table {
	columns := make([]importactions.Column, len(t.Columns))
	for i, c := range t.Columns {
		columns[i] = importactions.Column{
			Name: c.Name, Type: c.Type, NotNull: c.NotNull, InKey: slices.Contains(t.Key, c.Name), Default: c.deployedDefault,
		}
	}
	return importactions.Table{Name: t.Name, Columns: columns, Suffix: t.deployed.suffix}
}

// editedAction returns an action that the import calls for a deployed table and that a person has written, or "".
func (t *Table) editedAction() string {
	for _, name := range []string{t.action("load"), t.action("remove")} {
		_, isGenerated := t.deployed.actions.Generated(name)
		if t.deployed.actions[name].Text != "" && !isGenerated {
			return name
		}
	}
	return ""
}

// actions gives the actions of the table. Without oneRow it gives only the action for many rows.
func (t *Table) actions(oneRow bool) string { return t.generated().Actions(oneRow) }

// LoadAction returns the name of the action that stores the rows.
func (t *Table) LoadAction() string { return t.action("load") }

// action returns the name of the table's action for a verb.
func (t *Table) action(verb string) string {
	return importactions.Table{Name: t.Name, Suffix: t.deployed.suffix}.ActionName(verb)
}

// parameters returns the names under which an action takes the values of some columns. A renamed column keeps its parameter.
func (t *Table) parameters(verb string, columns []string) []string {
	return t.deployed.actions.Parameters(t.generated(), verb, columns)
}

// withActions returns a source whose actions load all columns of the table, and with removes also delete a row. actions are those of
// the source. A contract with actions of its own gets no new ones, which would bypass its rules.
func (t *Table) withActions(source string, actions importactions.Actions, c *sqlcontract.Contract, removes bool) (string, error) {
	for i, column := range t.Columns {
		if deployed := columnNamed(c.Table(t.Name), column.Name); deployed != nil {
			t.Columns[i].deployedDefault = deployed.Default
		}
	}

	if t.isIdle() {
		return source, nil
	}

	load, fresh := t.action("load"), importactions.In(t.actions(true))
	unchanged, needed := source, []string{load}
	if removes {
		needed = append(needed, t.action("remove"))
	}
	for _, name := range needed {
		if c.Action(name) != nil {
			continue
		}
		if len(c.OwnerMayNot) > 0 || slices.ContainsFunc(c.Actions, func(a *sqlcontract.Action) bool {
			isShared := importactions.IsShared(source) && actions.IsOfImport(a.Name)
			return !draftedName().MatchString(a.Name) || a.Visibility != sqlcontract.Owner && !isShared
		}) {
			return "", mismatch(c, "it has no action %s", strings.Replace(name, load, load+"(:rows TEXT)", 1))
		}
		source += "\n" + fresh[name].Text + ";\n"
	}
	if t.generatesKey() { // no action is called, and none could write a key that is GENERATED ALWAYS
		return unchanged, nil
	}
	if c.Action(load) == nil {
		return source, nil
	}
	source, edited := actions.Refresh(source, t.generated())
	if !edited {
		return source, nil
	}
	if column := t.unloadedColumn(actions); column != "" {
		return "", mismatch(c, "its action %s was edited, and does not store the column %s", load, column)
	}
	return source, nil
}

// unloadedColumn returns the first column that the table's load action among some actions does not store, or "".
func (t *Table) unloadedColumn(actions importactions.Actions) string {
	listed := actions[t.action("load")].Inserts(t.Name)
	for _, c := range t.Columns {
		if c.added || listed != nil && !slices.Contains(listed, aergosql.Fold(c.Name)) {
			return c.Name
		}
	}
	return ""
}

// mayHaveIdleTables tells whether only the plans can show which tables need actions. Some of several files are usually unchanged, and an
// earlier import with computed defaults has needed none.
func (f *File) mayHaveIdleTables() bool {
	return f.isOneOfSeveral || slices.ContainsFunc(f.Draft.Tables, (*Table).lacksComputedDefault)
}

// isIdle tells whether the table gets no actions, because the plan changes none of its rows.
func (t *Table) isIdle() bool { return t.file.mayHaveIdleTables() && !t.isWritten() }
