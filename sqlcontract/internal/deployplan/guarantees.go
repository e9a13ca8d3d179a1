package deployplan

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/personal"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// breaksGuarantee forbids a change that the active version has permanently ruled out.
func (p *Plan) breaksGuarantee(what, why string) {
	p.Entries = append(p.Entries, PlanEntry{Class: PlanForbidden, Sign: "~", What: what, Why: why, guaranteed: true})
}

// owner compares the rights of the owner in two versions. A later version can take rights away, but
// cannot add any.
func (p *Plan) owner(old, new *ir.Contract) {
	if !old.OwnerMay(ir.RightDeploy) {
		p.breaksGuarantee("contract "+p.Contract, "OWNER MAY NOT (DEPLOY)")
	}
	if !old.OwnerMay(ir.RightWrite) && p.Migration != nil {
		p.breaksGuarantee("rows", "the contract says OWNER MAY NOT (WRITE), and a MIGRATION writes rows")
	}
	for _, right := range new.OwnerMayNot {
		if old.OwnerMay(right) && !p.New {
			p.add(PlanSafe, "+", "OWNER MAY NOT ("+right+")", "")
		}
	}
	for _, right := range old.OwnerMayNot {
		if new.OwnerMay(right) {
			p.breaksGuarantee("OWNER MAY NOT ("+right+")", "it cannot be removed")
		}
	}
	for _, role := range new.Writers {
		if !slices.Contains(old.Writers, role) && !p.New {
			p.add(PlanSafe, "+", "ROLE ("+role+") MAY WRITE", "")
		}
	}
	for _, role := range old.Writers {
		if !slices.Contains(new.Writers, role) {
			p.add(PlanSafe, "-", "ROLE ("+role+") MAY WRITE", "")
		}
	}
	p.Owner = describeOwnerRights(new)
}

// appendOnly forbids changes to the rows of an APPEND ONLY table, and a version that removes APPEND
// ONLY.
func (p *Plan) appendOnly(old, new *ir.Contract) {
	isAppendOnly := func(t *ir.Table) bool { return t.AppendOnly }
	if !slices.ContainsFunc(old.Tables, isAppendOnly) && !slices.ContainsFunc(new.Tables, isAppendOnly) {
		return
	}
	for _, t := range old.Tables {
		next := new.TableStoredAs(t.StoredAs())
		switch {
		case !t.AppendOnly && next != nil && next.AppendOnly:
			p.add(PlanSafe, "~", "table "+t.Name+", now APPEND ONLY", "")
		case !t.AppendOnly:
		case next == nil && p.Migration == nil: // only an empty table can be dropped
		case next == nil || p.replaced[t.Name]:
			p.breaksGuarantee("rows of "+t.Name, "the table is APPEND ONLY")
		case !next.AppendOnly:
			p.breaksGuarantee("table "+t.Name, "APPEND ONLY cannot be removed")
		}
	}
}

// describeOwnerRights returns a sentence about the rights of the owner besides calling actions.
func describeOwnerRights(c *ir.Contract) string {
	var may, not []string
	if c.OwnerMay(ir.RightDeploy) {
		may = append(may, "deploy new versions")
	}
	for _, right := range c.OwnerMayNot {
		if role, ok := strings.CutPrefix(right, ir.RightGrant); ok {
			not = append(not, role)
		}
	}
	if roles := "have and grant every role"; len(not) > 0 {
		may = append(may, roles+" but "+strings.Join(not, ", "))
	} else {
		may = append(may, roles)
	}
	if c.OwnerMay(ir.RightWrite) {
		may = append(may, "write rows with SQL", "revert what others wrote")
	}

	last := len(may) - 1
	sentence := "The owner may " + may[last] + "."
	if last > 0 {
		sentence = "The owner may " + strings.Join(may[:last], ", ") + " and " + may[last] + "."
	}
	if personal.Is(c.Name) {
		sentence += " Unless the owner is a writer of the ledger, they can only deploy and call."
	}
	return sentence
}
