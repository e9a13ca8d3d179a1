package compiler

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// ownerMayNot parses OWNER MAY NOT (DEPLOY, GRANT role, WRITE).
func (p *parser) ownerMayNot() error {
	start := p.off()
	p.i++
	if p.contract.OwnerMayNot != nil {
		return p.Fail(fault.InvalidSchema, start, "write all rights in one list", "there are two OWNER MAY NOT statements")
	}
	if err := p.expect("MAY", "NOT", "("); err != nil {
		return err
	}
	for {
		at, right := p.off(), ""
		switch {
		case p.take("DEPLOY"):
			right = ir.RightDeploy
		case p.take("WRITE"):
			right = ir.RightWrite
		case p.take("GRANT"):
			role, err := p.identifier("a role")
			if err != nil {
				return err
			}
			right = ir.RightGrant + role
		default:
			return p.unexpected("expected DEPLOY, WRITE or GRANT with a role")
		}
		if slices.Contains(p.contract.OwnerMayNot, right) {
			return p.Fail(fault.InvalidSchema, at, "", "%s is listed twice", right)
		}
		p.offsets[right] = at
		p.contract.OwnerMayNot = append(p.contract.OwnerMayNot, right)
		if len(p.contract.OwnerMayNot) > maxRoles {
			return p.Fail(fault.ContractTooLarge, at, "combine several roles into one", "more than %d rights", maxRoles)
		}
		if !p.takeOp(",") {
			break
		}
	}
	slices.Sort(p.contract.OwnerMayNot)
	return p.expect(")", ";")
}

// roleMayWrite parses ROLE (a, b) MAY WRITE.
func (p *parser) roleMayWrite() (err error) {
	start := p.off()
	p.i++
	if p.contract.Writers != nil {
		return p.Fail(fault.InvalidSchema, start, "write all roles in one list", "there are two ROLE … MAY WRITE statements")
	}
	if p.contract.Writers, err = p.roles(); err != nil {
		return err
	}
	return p.expect("MAY", "WRITE", ";")
}
