package access

import (
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Main returns the state of main from which the rules and roles come. It is zero for a nil Access.
func (a *Access) Main() objectstore.Hash {
	if a == nil {
		return objectstore.Hash{}
	}
	return a.main.Root()
}

// Rules returns the rules that hold for the reader on a table of main's version, if a restricts its contract.
func (a *Access) Rules(contract string, t *ir.Table) []ir.ReadRule {
	if a == nil || a.policy.restricted[contract] == nil {
		return nil
	}
	var rules []ir.ReadRule
	x := a.policy.restricted[contract]
	for _, i := range x.applying {
		if x.ReadRules[i].Table == t.Name {
			rules = append(rules, x.ReadRules[i])
		}
	}
	return rules
}
