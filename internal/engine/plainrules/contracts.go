package plainrules

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// SuspectsIn is Suspects for a contract, whose tables may come from an import without foreign keys. It has only those with a known parent.
func SuspectsIn(c *sqlcontract.Contract) []Suspect {
	schema := &plaindb.Schema{Name: c.Name}
	for _, t := range c.Tables {
		schema.Tables = append(schema.Tables, outlineOf(t))
	}
	return slices.DeleteFunc(Suspects(schema, nil), func(s Suspect) bool { return !s.HasParent() })
}

// outlineOf returns as much of a contract's table as Suspects reads.
func outlineOf(t *sqlcontract.Table) *plaindb.Table {
	outline := &plaindb.Table{Name: t.Name, Key: t.Key, Values: t.Values}
	for _, c := range t.Columns {
		outline.Columns = append(outline.Columns, plaindb.Column{Name: c.Name, Declared: c.Type, Type: affinity.Of(c.Type), Generated: c.Generated})
	}
	for _, key := range sqlcontract.ForeignKeys(t) {
		var from []int
		for _, name := range key.From {
			from = append(from, placeOf(outline, name))
		}
		outline.Parents = append(outline.Parents, plaindb.Parent{From: from})
	}
	return outline
}
