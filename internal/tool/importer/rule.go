package importer

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The kinds of rules, as notes call them.
const (
	checkRule     = "CHECK"
	defaultRule   = "DEFAULT"
	generatedRule = "generated column"
	indexRule     = "index"
	viewRule      = "view"
)

// rule is a definition of a PostgreSQL dump in dialect 2. The actions of a draft do not depend on its rules, so a contract without them takes the
// same rows.
type rule struct {
	kind   string
	name   string // for notes: the name in the dump of the rule itself, or of its table or domain
	table  *Table // nil for a view
	column string // of a default
	sql    string // a statement for an index or a view, and otherwise a part of CREATE TABLE
}

// defaultOf returns the DEFAULT clause of a column with a space before it, or "".
func (t *Table) defaultOf(c *Column, rules []rule) string {
	for _, r := range rules {
		if r.table == t && r.column == c.Name {
			return " " + r.sql
		}
	}
	return ""
}

// clauses returns the SQL of the table's rules of one kind.
func (t *Table) clauses(kind string, rules []rule) (list []string) {
	for _, r := range rules {
		if r.table == t && r.kind == kind {
			list = append(list, r.sql)
		}
	}
	return list
}

// ruleStatements returns the SQL of the indexes and views among some rules.
func ruleStatements(rules []rule) string {
	var b strings.Builder
	for _, r := range rules {
		if r.kind == indexRule || r.kind == viewRule {
			b.WriteString("\n" + r.sql + ";\n")
		}
	}
	return b.String()
}

func (d *Draft) withoutRules() *Draft {
	bare := *d
	bare.rules = nil
	return &bare
}

// noteMissingRules lists the rules that a deployed contract does not have in the draft's words. An import adds none of them, because the owner may
// have removed them on purpose.
func (d *Draft) noteMissingRules(c *sqlcontract.Contract) {
	if len(d.rules) == 0 {
		return
	}
	words := func(sql string) string { return strings.Join(sqltext.Significant(sql), " ") }
	source := words(c.Source)
	missing := map[string][]string{}
	for _, r := range d.rules {
		if !strings.Contains(source, words(r.sql)) {
			addName(missing, r.kind, r.name)
		}
	}
	if len(missing) == 0 {
		return
	}

	d.noteOnce("", "not added to the deployed contract: %s. To see their SQL, add --draft", strings.Join(listByKind(missing), ", "))
}

// addName adds a name to the list of its kind, unless that has it or is full.
func addName(byKind map[string][]string, kind, name string) {
	if list := byKind[kind]; !slices.Contains(list, short(name)) && len(list) < maxOmitted {
		byKind[kind] = append(list, short(name))
	}
}
