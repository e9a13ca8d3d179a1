package adhoc

import (
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// tablesRead returns Typed.Reads. In doubt it returns more tables, or nil.
func tablesRead(c *ir.Contract, o sqltype.Outline) []string {
	if !o.IsOneWrite || len(c.Invariants) > 0 {
		return nil
	}
	read := map[*ir.Table]bool{}
	for _, name := range o.Tables {
		t := c.Table(name.Name)
		if t == nil { // a view
			return nil
		}
		read[t] = true
	}

	target := c.Table(o.Tables[0].Name)
	if o.InsertsValues && !hasObjectWith(c, target, "UNIQUE", "CONFLICT") {
		read = parentsOf(c, target)
	} else {
		related := relatedTables(c, target)
		for t := range related {
			if hasObjectWith(c, t) {
				return nil
			}
		}
		maps.Copy(read, related)
	}

	names := []string{}
	for t := range read {
		names = append(names, t.StoredAs())
	}
	slices.Sort(names)
	return names
}

// hasObjectWith reports whether a table has a trigger, or its SQL or that of an index has one of some upper-case words.
func hasObjectWith(c *ir.Contract, t *ir.Table, words ...string) bool {
	return slices.ContainsFunc(c.Schema, func(x ir.Object) bool {
		if aergosql.Fold(x.Table) != aergosql.Fold(t.Name) {
			return false
		}
		hasWord := func(word string) bool { return strings.Contains(unicode15.ToUpper(x.SQL), word) }
		return x.Type == "trigger" || slices.ContainsFunc(words, hasWord)
	})
}

// parentsOf returns the tables to which the foreign keys of a table refer.
func parentsOf(c *ir.Contract, t *ir.Table) map[*ir.Table]bool {
	parents := map[*ir.Table]bool{}
	for _, k := range ir.ForeignKeys(t) {
		parents[c.Table(k.Parent)] = true
	}
	return parents
}

// relatedTables returns a table, and all that foreign keys connect with it in either direction.
func relatedTables(c *ir.Contract, first *ir.Table) map[*ir.Table]bool {
	neighbours := map[*ir.Table][]*ir.Table{}
	for _, child := range c.Tables {
		for parent := range parentsOf(c, child) {
			neighbours[child] = append(neighbours[child], parent)
			neighbours[parent] = append(neighbours[parent], child)
		}
	}

	related := map[*ir.Table]bool{}
	for todo := []*ir.Table{first}; len(todo) > 0; todo = todo[1:] {
		if t := todo[0]; !related[t] {
			related[t] = true
			todo = append(todo, neighbours[t]...)
		}
	}
	return related
}

// sweptTable returns the stored name of the table of which a statement writes every row, or "". Read rules may hide rows from its signer.
func sweptTable(c *ir.Contract, o sqltype.Outline) string {
	if !o.WritesAllRows || len(c.ReadRules) > 0 {
		return ""
	}
	t := c.Table(o.Tables[0].Name)
	if t == nil {
		return ""
	}
	return t.StoredAs()
}
