package importer

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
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

// action is the text of a CREATE ACTION up to its first END, and its tokens with names in small letters.
type action struct {
	text  string
	words []string
}

// actionsIn returns the actions of a source by their names.
func actionsIn(source string) map[string]action {
	tokens := aergosql.Split(source)
	words := slicesx.Map(tokens, func(t aergosql.Token) string { return aergosql.NameOf(source[t.Start:t.End]) })
	actions, from := map[string]action{}, -1
	for i := 0; i+2 < len(words); i++ {
		if words[i] == "create" && words[i+1] == "action" {
			from = i
		} else if from >= 0 && words[i] == ";" && words[i+1] == "end" {
			actions[words[from+2]], from = action{source[tokens[from].Start:tokens[i+1].End], words[from:i]}, -1
		}
	}
	return actions
}

// inserts returns the columns that the action lists when it inserts into a table, or nil.
func (a action) inserts(table string) []string {
	for i := 0; i+3 < len(a.words); i++ {
		if rest := a.words[i+3:]; slices.Equal(a.words[i:i+3], []string{"into", aergosql.Fold(table), "("}) {
			return slices.DeleteFunc(slices.Clone(rest[:max(slices.Index(rest, ")"), 0)]), func(w string) bool { return w == "," })
		}
	}
	return nil
}

// withActions returns a source whose actions load all columns of the table, and with removes also delete a row. actions are those of
// the source. A contract with actions of its own gets no new ones, which would bypass its rules.
func (t *Table) withActions(source string, actions map[string]action, c *sqlcontract.Contract, removes bool) (string, error) {
	load, fresh := t.action("load"), actionsIn(t.actions(true))
	needed := []string{load}
	if removes {
		needed = append(needed, t.action("remove"))
	}
	for _, name := range needed {
		if c.Action(name) != nil {
			continue
		}
		if len(c.OwnerMayNot) > 0 || slices.ContainsFunc(c.Actions, func(a *sqlcontract.Action) bool {
			return !draftedName().MatchString(a.Name) || a.Visibility != sqlcontract.Owner
		}) {
			return "", mismatch(c, "it has no action %s", strings.Replace(name, load, load+"(:rows TEXT)", 1))
		}
		source += "\n" + fresh[name].text + ";\n"
	}
	listed, old := actions[load].inserts(t.Name), *t
	if c.Action(load) == nil || slices.Equal(listed, fresh[load].inserts(t.Name)) {
		return source, nil
	}
	old.Columns = slicesx.Map(listed, func(name string) Column {
		return slicesx.Find(t.Columns, func(c Column) bool { return aergosql.Fold(c.Name) == name })
	})
	drafted := actionsIn(old.actions(true))
	if !slices.Equal(actions[load].words, drafted[load].words) {
		if i := slices.IndexFunc(t.Columns, func(c Column) bool {
			return c.added || listed != nil && !slices.Contains(listed, aergosql.Fold(c.Name))
		}); i >= 0 {
			return "", mismatch(c, "its action %s was edited, and does not store the column %s", load, t.Columns[i].Name)
		}
		return source, nil
	}
	for name, a := range fresh {
		if was, ok := actions[name]; ok && slices.Equal(was.words, drafted[name].words) {
			source = strings.Replace(source, was.text, a.text, 1)
		}
	}
	return source, nil
}
