package importactions

import (
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// Drafted is an action whose body is still as an import has generated it. Its table or its columns may have been renamed since.
type Drafted struct {
	Name string

	action Action
	verb   string
	table  Table // has the columns that the action lists, with its parameters
}

func (d Drafted) text() string { return d.action.Text }

// Drafted returns the unedited actions of a table, in the order of their names.
func (actions Actions) Drafted(t Table) (list []Drafted) {
	for _, name := range slices.Sorted(maps.Keys(actions)) {
		var verb string
		verb, t.Suffix, _ = strings.Cut(name, "_")
		if d, isDrafted := actions.drafted(t, verb); isDrafted {
			list = append(list, d)
		}
	}
	return list
}

// Suffix returns what follows the verb in the names of a table's actions. That is the name of the table, unless the table was renamed, or
// has taken the former name of another one.
func (actions Actions) Suffix(table string) string {
	own := aergosql.Fold(table)
	if actions["load_"+own].Inserts(table) != nil {
		return own
	}
	_, isOfAnother := actions.Generated("load_" + own)
	if _, exists := actions["load_"+own]; exists && !isOfAnother {
		return own
	}

	for _, name := range slices.Sorted(maps.Keys(actions)) {
		suffix, loads := strings.CutPrefix(name, "load_")
		written, isGenerated := actions.Generated(name)
		if loads && isGenerated && written == own {
			return suffix
		}
	}
	return freeName(own, func(suffix string) bool { return actions["load_"+suffix].Text != "" })
}

// Parameters returns the names under which an action of the table takes the values of some columns.
func (actions Actions) Parameters(t Table, verb string, columns []string) []string {
	d, _ := actions.drafted(t, verb)
	return slicesx.Map(columns, func(name string) string {
		c, isListed := d.table.column(aergosql.Fold(name))
		if !isListed {
			c = Column{Name: name}
		}
		return c.declared().name
	})
}

var anyCell = lazyregexp.New(cell)

// drafted returns an action of the table if it is unedited. It reads the columns and parameters from the action, generates the action for
// these, and compares the two.
func (actions Actions) drafted(t Table, verb string) (_ Drafted, ok bool) {
	a := actions[t.ActionName(verb)]
	isImported := slices.Contains(actions[t.ActionName("load")].words, "json_each") // people write actions like add_T too
	if byVerb[verb] == "" || !isImported || !slices.Contains(a.words, aergosql.Fold(t.Name)) {
		return Drafted{}, false
	}
	listed, ok := a.listedColumns(t, verb)
	if !ok {
		return Drafted{}, false
	}

	// The casts of load_T follow the types, which the owner may have changed in the source.
	withoutCasts := func(a Action) string {
		return anyCell().ReplaceAllStringFunc(strings.Join(a.words, " "), func(cell string) string {
			_, rest, _ := strings.Cut(cell, "->> ")
			position, _, _ := strings.Cut(rest, " ")
			return position
		})
	}
	if withoutCasts(a) != withoutCasts(listed.action(verb)) {
		return Drafted{}, false
	}
	return Drafted{Name: t.ActionName(verb), action: a, verb: verb, table: listed}, true
}

// listedColumns returns the table with the columns that an action uses. ok is false unless the table has them, and its key is among them.
func (a Action) listedColumns(t Table, verb string) (listed Table, ok bool) {
	names, parameters := a.Inserts(t.Name), a.parameters()
	switch verb {
	case "load":
		parameters = make([]parameter, len(names))
	case "change", "remove":
		names = slicesx.Map(parameters, a.columnOf)
	}
	if len(names) != len(parameters) {
		return Table{}, false
	}

	listed = Table{Name: t.Name, Suffix: t.Suffix}
	for i, name := range names {
		c, exists := t.column(name)
		if !exists {
			return Table{}, false
		}
		c.parameter = parameters[i]
		listed.Columns = append(listed.Columns, c)
	}
	keys, _ := t.split()
	listedKeys, _ := listed.split()
	return listed, len(listedKeys) == len(keys)
}

// parameters returns the parameters of an action, or nil if one has more than a type and a DEFAULT.
func (a Action) parameters() (list []parameter) {
	end := slices.Index(a.words, "begin") - len([]string{")", "owner", "as"})
	start := len([]string{"create", "action", "NAME", "("})
	if end <= start {
		return nil
	}
	for declaration := range strings.SplitSeq(strings.TrimPrefix(strings.Join(a.words[start:end], " "), ":"), " , :") {
		name, typ, _ := strings.Cut(declaration, " ")
		typ, fallback, isOptional := strings.Cut(typ, " default ")
		if !plainType().MatchString(typ) {
			return nil
		}
		typ = strings.NewReplacer(" ( ", "(", " , ", ",", " )", ")").Replace(unicode15.ToUpper(typ))
		list = append(list, parameter{name: name, typ: typ, isOptional: isOptional, hasDefault: isOptional && fallback != "null"})
	}
	return list
}

var plainType = lazyregexp.New(`^[a-z0-9 ]+(\( \d+ (, \d+ )?\))?$`)

// columnOf returns the column that change_T or remove_T compares with a parameter or sets to it, or "".
func (a Action) columnOf(p parameter) string {
	for i := 2; i < len(a.words); i++ {
		switch {
		case a.words[i] != ":"+p.name:
		case a.words[i-1] == "=":
			return a.words[i-2]
		case a.words[i-2] == "coalesce" && i+2 < len(a.words):
			return a.words[i+2]
		}
	}
	return ""
}

// column finds a column by its name in small letters.
func (t Table) column(name string) (_ Column, exists bool) {
	i := slices.IndexFunc(t.Columns, func(c Column) bool { return aergosql.Fold(c.Name) == name })
	if i < 0 {
		return Column{}, false
	}
	return t.Columns[i], true
}

// hasColumns tells whether the table has columns with all of these names, which are in small letters.
func (t Table) hasColumns(names []string) bool {
	has := slicesx.Set(t.columnNames())
	return !slices.ContainsFunc(names, func(name string) bool { return !has[name] })
}

// columnNames returns the names of the columns in small letters.
func (t Table) columnNames() []string {
	return slicesx.Map(t.Columns, func(c Column) string { return aergosql.Fold(c.Name) })
}
