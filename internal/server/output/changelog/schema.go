package changelog

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// addSchema completes the change of a successful deploy. Generated actions only follow their tables, so it leaves them out.
func (b *blockCalls) addSchema(c *Change, position int) error {
	before, after, err := b.versionsAround(position)
	if err != nil {
		return err
	}
	all, err := sqlcontract.CompareSchemas(before, after)
	if err != nil {
		return err
	}

	var earlier importactions.Actions
	if before != nil {
		earlier = importactions.In(before.Source)
	}
	later := importactions.In(after.Source)
	c.schema = slices.DeleteFunc(all, func(s sqlcontract.SchemaChange) bool {
		name, isAction := strings.CutPrefix(s.What, "action ")
		return isAction && (s.Sign == "+" || earlier.IsOfImport(name)) && (s.Sign == "-" || later.IsOfImport(name))
	})

	c.origin = originOf(c.schema, after.Source)

	// A table with another layout stores each row anew, although no value has changed.
	c.rows.tables = slices.DeleteFunc(slices.Clone(c.rows.tables), func(t ledger.TableCount) bool {
		if before == nil || t.Contract != after.Name {
			return false
		}
		table := after.Table(t.Table)
		if table == nil {
			return false
		}
		old := before.TableStoredAs(table.StoredAs())
		return old != nil && !sqlcontract.SameLayout(old, table)
	})
	return nil
}

// originOf returns the file from which an import has drafted all new tables of a deploy, or "".
func originOf(changes []sqlcontract.SchemaChange, source string) string {
	var origins []string
	for _, s := range changes {
		if s.Sign == "+" && s.What == "table "+s.Table && len(origins) < maxNames {
			origins = append(origins, importactions.OriginOf(source, s.Table))
		}
	}
	if origins = slices.Compact(origins); len(origins) != 1 {
		return ""
	}
	return origins[0]
}

// versionsAround returns the contract of a successful deploy before and after it. before is nil for its first version.
func (b *blockCalls) versionsAround(position int) (before, after *sqlcontract.Contract, err error) {
	name := b.bodies[position].Header.Contract
	version, err := b.contracts.VersionOf(name)
	if err != nil {
		return nil, nil, err
	}
	for i := position + 1; i < len(b.bodies); i++ {
		h := b.bodies[i].Header
		if h.Kind == sqlcontract.KindDeploy && h.Contract == name && b.receipts[i].Status == sqlcontract.StatusOK {
			version--
		}
	}

	after, err = b.contracts.Deployed(name, max(version, 1))
	if err != nil || version <= 1 {
		return nil, after, err
	}
	before, err = b.contracts.Deployed(name, version-1)
	return before, after, err
}

// schemaPhrases returns what a deploy has done, such as "added the column note to item".
func (w Words) schemaPhrases(c Change) (phrases []string) {
	isNew := len(c.schema) > 0 && c.schema[0].Sign == "+" && c.schema[0].Table == "" && isWhole(c.schema[0])
	if isNew && c.contract == ledger.FilesContract {
		return []string{"set up the files"}
	}

	var created []string
	changesRules := false
	for _, s := range c.schema {
		table := w.Table(s.Contract + "." + s.Table)
		switch {
		case s.Table != "" && s.What == "table "+s.Table && s.Sign == "+":
			created = append(created, table)
		case s.Table != "":
			if phrase := tablePhrase(s, table); phrase != "" {
				phrases = append(phrases, phrase)
			} else if !c.describesTable(s.Table) {
				phrases = append(phrases, "altered the table "+table)
			}
		case !isWhole(s) && s.What != "rows" && s.What != "source text":
			changesRules = true
		}
	}

	if len(created) > 0 {
		phrases = slices.Insert(phrases, 0, "created the "+noun(len(created), "table")+" "+list(created, ", "))
	}
	phrases = slices.Compact(phrases)
	switch {
	case changesRules:
		return append(phrases, "changed the rules of "+c.contract)
	case len(phrases) > 0:
		return phrases
	case isNew:
		return []string{"created the contract " + c.contract}
	}
	return []string{"updated the definition of " + c.contract}
}

func isWhole(s sqlcontract.SchemaChange) bool {
	return s.What == "contract" || s.What == "plain database"
}

// describesTable reports whether a change of a table has a phrase of its own. Its constraints and indexes may only have followed that one.
func (c Change) describesTable(name string) bool {
	return slices.ContainsFunc(c.schema, func(s sqlcontract.SchemaChange) bool {
		return s.Table == name && (s.What == "table "+name && s.Sign == "+" || tablePhrase(s, name) != "")
	})
}

// tablePhrase describes a change of a table that exists already. It returns "" for a change of a constraint, an index or a trigger.
func tablePhrase(s sqlcontract.SchemaChange, table string) string {
	what, detail, _ := strings.Cut(s.What, ", ")
	newName, isRenamed := strings.CutPrefix(detail, "renamed to ")
	qualified, isColumn := strings.CutPrefix(what, "column ")
	_, column, _ := strings.Cut(qualified, ".")
	oldName, isTable := strings.CutPrefix(what, "table ")

	switch {
	case isColumn && s.Sign == "+":
		return "added the column " + column + " to " + table
	case isColumn && s.Sign == "-":
		return "dropped the column " + column + " of " + table
	case isColumn && isRenamed:
		return "renamed the column " + column + " of " + table + " to " + newName
	case isColumn:
		return "altered the column " + column + " of " + table
	case isTable && s.Sign == "-":
		return "dropped the table " + table
	case isTable && isRenamed:
		return "renamed the table " + oldName + " to " + newName
	case strings.HasPrefix(what, "primary key "):
		return "changed the key of " + table
	case strings.HasPrefix(what, "read rule "):
		return "changed who may read " + table
	}
	return ""
}
