package importactions

import (
	"regexp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// UsualCall is the size of the rows, in bytes of JSON, at which an import begins another call of load_T.
const UsualCall = 8<<10 - 200

// NoSuchRow is the text with which change_T and remove_T fail if their row is missing.
const NoSuchRow = "there is no such row"

// RowNumber begins the name of the key that an import gives to a table without one.
const RowNumber = "row_number"

// Action is a CREATE ACTION up to its first END.
type Action struct {
	Text     string
	words    []string // its tokens, with names in small letters, as they were before Share
	isShared bool
}

// Actions has the actions of a source by their names.
type Actions map[string]Action

// In returns the actions of a source.
func In(source string) Actions {
	tokens := aergosql.Split(source)
	words := slicesx.Map(tokens, func(t aergosql.Token) string { return aergosql.NameOf(source[t.Start:t.End]) })
	actions, from := Actions{}, -1
	for i := 0; i+2 < len(words); i++ {
		if words[i] == "create" && words[i+1] == "action" {
			from = i
		} else if from >= 0 && words[i] == ";" && words[i+1] == "end" {
			a := Action{Text: source[tokens[from].Start:tokens[i+1].End]}
			a.words, a.isShared = asOwners(words[from:i])
			actions[words[from+2]], from = a, -1
		}
	}
	return actions
}

// Inserts returns the columns that the action lists when it inserts into a table, or nil.
func (a Action) Inserts(table string) []string {
	for i := 0; i+3 < len(a.words); i++ {
		if rest := a.words[i+3:]; slices.Equal(a.words[i:i+3], []string{"into", aergosql.Fold(table), "("}) {
			return slices.DeleteFunc(slices.Clone(rest[:max(slices.Index(rest, ")"), 0)]), func(w string) bool { return w == "," })
		}
	}
	return nil
}

// Refresh returns a source whose generated actions list all columns of a table, because load_T takes values by their position. actions
// are those of the source. It changes only actions that are still as they were generated. edited tells that load_T is not.
func (actions Actions) Refresh(source string, t Table) (_ string, edited bool) {
	listed := actions[t.ActionName("load")].Inserts(t.Name)
	if slices.Equal(listed, t.columnNames()) {
		return source, false
	}
	if _, isDrafted := actions.drafted(t, "load"); !isDrafted {
		return source, true
	}

	for _, verb := range []string{"add", "change", "load"} {
		d, isDrafted := actions.drafted(t, verb)
		omitsColumn := !d.table.hasColumns(listed) // its owner has removed one
		isComplete := verb != "load" && d.table.hasColumns(t.columnNames())
		if !isDrafted || omitsColumn || isComplete {
			continue
		}
		wide := d.table
		wide.Columns = nil
		for _, c := range t.Columns {
			if known, isKnown := d.table.column(aergosql.Fold(c.Name)); isKnown {
				c.parameter = known.parameter
			} else {
				c.parameter = newParameter(c, slices.Concat(d.table.Columns, wide.Columns))
			}
			wide.Columns = append(wide.Columns, c)
		}
		source = strings.Replace(source, d.text(), d.textFor(wide), 1)
	}
	return source, false
}

// The parts of the generated actions, as their words with a space between them. They also match after a rename of a table or column.
const (
	head     = `^create action \S+ \( [^;]* \) owner as begin `
	table    = `([^;(]+?)`
	names    = `\( [^;()]+ \)`
	cell     = `(?:value ->> \d+|unhex \( value ->> \d+ \)|cast \( value ->> \d+ as [a-z ]+ \))`
	replaced = `[^;=(]+ = excluded \. [^;,=(|*/+-]+`
	sameKey  = `[^;=(]+ = :\S+(?: and [^;=(]+ = :\S+)*`
)

// forms has the generated actions that an import calls, by their verbs.
var forms = map[string]func() *regexp.Regexp{
	"load": lazyregexp.New(head + `insert into ` + table + ` ` + names + ` select ` + cell + `(?: , ` + cell + `)* from json_each \( :rows \) where true ` +
		`on conflict ` + names + ` do (?:nothing|update set ` + replaced + `(?: , ` + replaced + `)* where :update)$`),
	"add": lazyregexp.New(head + `insert into ` + table + ` ` + names + ` values \( :\S+(?: , :\S+)* \)$`),
	"remove": lazyregexp.New(head + `require exists \( select 1 from ` + table + ` where ` + sameKey + ` \) else '` + NoSuchRow + `' ; ` +
		`delete from [^;(]+ where ` + sameKey + `$`),
}

// Generated tells whether an action is load_T, add_T or remove_T with the body that an import generates, and returns the table that it writes.
func (actions Actions) Generated(name string) (table string, ok bool) {
	verb, suffix, _ := strings.Cut(name, "_")
	form := forms[verb]
	if form == nil {
		return "", false
	}
	if verb != "load" {
		if _, imported := actions.Generated("load_" + suffix); !imported {
			return "", false
		}
	}
	match := form().FindStringSubmatch(strings.Join(actions[name].words, " "))
	if match == nil {
		return "", false
	}
	return match[1], true
}
