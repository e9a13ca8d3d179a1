package importactions

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A drafted action must not be in the way of a change to its table. So Suspend replaces it with a placeholder that uses no table, the
// source is changed, and Follow writes the action for the result. Actions and parameters keep their names, so that their callers go on
// working after a rename.

// Suspend returns a source with a placeholder instead of the action. All lines keep their numbers.
func (d Drafted) Suspend(source string) string {
	lines := strings.Repeat("\n", strings.Count(d.text(), "\n"))
	return strings.Replace(source, d.text(), "CREATE ACTION "+d.Name+"() OWNER AS BEGIN REQUIRE 1 = 1 ELSE 'suspended';"+lines+" END", 1)
}

// Follow replaces the placeholder of the action with the action for the changed table. before is the table that the action was found for.
// A source without that placeholder stays as it is.
func (d Drafted) Follow(source string, before, after Table) string {
	placeholder := regexp.MustCompile(`CREATE ACTION ` + regexp.QuoteMeta(d.Name) + `\(\) OWNER AS BEGIN REQUIRE 1 = 1 ELSE 'suspended';\s*END`).FindString(source)
	if placeholder == "" {
		return source
	}

	next := Table{Name: after.Name, Suffix: d.table.Suffix, Columns: d.keptColumns(after)}
	for _, c := range after.Columns {
		_, isListed := next.storedAs(c.StoredAs)
		_, existed := before.storedAs(c.StoredAs)
		if !isListed && d.gains(c, !existed) {
			c.parameter = newParameter(c, next.Columns)
			next.Columns = append(next.Columns, c)
		}
	}

	_, others := next.split()
	if d.verb == "change" && len(others) == 0 {
		return strings.Replace(source, placeholder+";", "", 1)
	}
	return strings.Replace(source, placeholder, d.textFor(next), 1)
}

// keptColumns returns the columns of the changed table that the action has listed before.
func (d Drafted) keptColumns(after Table) (kept []Column) {
	for _, was := range d.table.Columns {
		c, remains := after.storedAs(was.StoredAs)
		if !remains || d.verb == "remove" && !c.InKey {
			continue
		}

		p := was.declared()
		if c.Type != was.Type {
			p.typ = c.Type
		}
		if c.InKey != was.InKey || c.NotNull != was.NotNull {
			p.isOptional = !c.InKey && !c.NotNull
		}
		c.parameter = p
		kept = append(kept, c)
	}
	return kept
}

// gains tells whether the action has to take a column that it does not list. An optional column waits for the first import that has it:
// earlier callers of load_T would clear it, and two branches that each add a column would conflict in the actions.
func (d Drafted) gains(c Column, isNew bool) bool {
	isRequired := isNew && c.NotNull && !c.IsFilled
	return c.InKey || isRequired && d.verb != "remove"
}

// textFor returns the action for a table. It keeps its layout if its words stay. Columns beyond the limit of parameters are left out.
func (d Drafted) textFor(t Table) string {
	for i := len(t.Columns) - 1; d.verb != "load" && len(t.Columns) > MaxParams && i >= 0; i-- {
		if !t.Columns[i].InKey {
			t.Columns = slices.Delete(slices.Clone(t.Columns), i, i+1)
		}
	}

	next := t.action(d.verb)
	switch {
	case slices.Equal(next.words, d.action.words):
		return d.text()
	case d.action.isShared:
		return next.forEditors()
	}
	return next.Text
}

// Remove returns a source without the action and its comment.
func (d Drafted) Remove(source string) string {
	const comment = `(?:-- Add(?:, change or remove one row| many rows) of .*\n)?`
	before, after, found := strings.Cut(source, d.text())
	if !found {
		return source
	}
	before = regexp.MustCompile(`\n?`+comment+`\z`).ReplaceAllString(before, "\n")
	after = strings.TrimPrefix(strings.TrimLeft(after, " \t\n"), ";")
	return strings.TrimRight(before, "\n") + "\n" + strings.TrimPrefix(after, "\n")
}

// storedAs finds a column by its identity.
func (t Table) storedAs(identity string) (_ Column, exists bool) {
	i := slices.IndexFunc(t.Columns, func(c Column) bool { return c.StoredAs == identity })
	if i < 0 {
		return Column{}, false
	}
	return t.Columns[i], true
}

// newParameter returns the usual parameter for a column. Its name differs from those of the others, one of which may have had the column's name.
func newParameter(c Column, others []Column) parameter {
	p := c.declared()
	p.hasDefault = !c.InKey // the earlier callers have got the default too
	p.name = freeName(p.name, func(name string) bool {
		return slices.ContainsFunc(others, func(other Column) bool { return other.declared().name == name })
	})
	return p
}

// freeName returns name, or name_2, name_3, … if that is taken.
func freeName(name string, isTaken func(string) bool) string {
	free := name
	for n := 2; isTaken(free); n++ {
		free = fmt.Sprint(name, "_", n)
	}
	return free
}
