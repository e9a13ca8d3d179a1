package mergeview

import (
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// SchemaLines prints the changes of schemas, under a heading for each contract.
func (p View) SchemaLines(changes []sqlcontract.SchemaChange) {
	contract := ""
	for _, c := range changes {
		if c.Contract != contract {
			contract = c.Contract
			p.Say("Schema of %s:", human.Clean(contract))
		}
		p.Say("  %s %s", c.Sign, human.Clean(c.What))
	}
}
