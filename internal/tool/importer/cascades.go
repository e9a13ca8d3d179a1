package importer

import (
	"slices"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// noteCascades names the tables whose rows change through foreign keys when the import deletes rows of a table. The plan does not list these rows.
func (f *File) noteCascades(c *sqlcontract.Contract, t *Table) {
	if len(t.Plan.Removed) == 0 {
		return
	}
	losingRows := []*sqlcontract.Table{c.Table(t.Name)}
	for i := 0; i < len(losingRows); i++ {
		parent := losingRows[i]
		for _, child := range c.Tables {
			for _, key := range sqlcontract.ForeignKeys(child) {
				if c.Table(key.Parent) != parent {
					continue
				}
				f.noteCascade(child, parent, key)
				if key.OnDelete == "CASCADE" && !slices.Contains(losingRows, child) {
					losingRows = append(losingRows, child)
				}
			}
		}
	}
	t.deployed.cascadesTo = losingRows[1:]
}

func (f *File) noteCascade(child, parent *sqlcontract.Table, key sqlcontract.ForeignKey) {
	switch key.OnDelete {
	case "CASCADE":
		f.Draft.noteOnce(child.Name, "loses the rows that refer to deleted rows of %s (ON DELETE CASCADE); the plan does not list them", parent.Name)
	case "SET NULL", "SET DEFAULT":
		f.Draft.noteOnce(child.Name, "changes in the rows that refer to deleted rows of %s (ON DELETE %s); the plan does not list them", parent.Name, key.OnDelete)
	}
}
