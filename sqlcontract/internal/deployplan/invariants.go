package deployplan

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

func (p *Plan) invariants(old, new *ir.Contract, same func(was, is *ir.Invariant) bool) {
	find := func(c *ir.Contract, name string) *ir.Invariant {
		return slicesx.Find(c.Invariants, func(v *ir.Invariant) bool { return v.Name == name })
	}
	for _, v := range new.Invariants {
		was := find(old, v.Name)
		class := PlanChecked
		if p.New || old.TableStoredAs(new.Table(v.Table).StoredAs()) == nil {
			class = PlanSafe // there are no rows yet
		}
		switch {
		case was == nil:
			p.add(class, "+", "invariant "+v.Name, "")
		case !same(was, v):
			p.add(class, "~", "invariant "+v.Name, "")
		}
	}
	for _, v := range old.Invariants {
		if find(new, v.Name) == nil {
			p.add(PlanSafe, "-", "invariant "+v.Name, "")
		}
	}
}

// Codes of a failed deploy if Block.Invariants is set.
const (
	codeKept     = fault.InvariantProtected // the deploy drops or changes an active INVARIANT (text: its name)
	codeDeclared = fault.InvariantRequired  // a new contract has tables but no INVARIANT (text: the contract's name)
)

// KeepInvariants adapts a plan to a branch that keeps its INVARIANTs. It forbids dropping or
// changing one, and a new contract that has tables but no INVARIANT.
func (p *Plan) KeepInvariants() {
	tables, declared := 0, false
	for i := range p.Entries {
		e := &p.Entries[i]
		switch noun, name, _ := strings.Cut(e.What, " "); {
		case noun == "table" && e.Sign == "+":
			tables++
		case noun == "invariant" && e.Sign == "+":
			declared = true
		case noun == "invariant":
			e.Class, e.Why, e.protected = PlanForbidden, "this branch protects its INVARIANTs", &protection{code: codeKept, text: name}
		}
	}
	if p.New && tables > 0 && !declared {
		p.Entries = append(p.Entries, PlanEntry{Class: PlanForbidden, Sign: "+", What: "contract " + p.Contract,
			Why: "it has no INVARIANT, but this branch requires one", protected: &protection{code: codeDeclared, text: p.Contract}})
	}
}

// protection is a change that KeepInvariants forbids, as the code and text of a receipt.
type protection struct{ code, text string }

// ProtectionFailure returns the code and text of the receipt for the first change that KeepInvariants has forbidden. The code is
// empty if there is none.
func ProtectionFailure(p Plan) (code, text string) {
	for _, e := range p.Entries {
		if e.protected != nil {
			return e.protected.code, e.protected.text
		}
	}
	return "", ""
}

// protectionError returns the error for a change that KeepInvariants forbids, or nil.
func (p Plan) protectionError() error {
	code, text := ProtectionFailure(p)
	switch {
	case code == "":
		return nil
	case code == codeKept:
		return fault.New(code, "Keep the INVARIANT, or ask an admin to change the protection: aergo branch protect",
			"the deploy of %s would remove or change the INVARIANT %s, which this branch protects", p.Contract, text)
	}
	return fault.New(code, "Declare a rule that its rows must always keep, for example: INVARIANT positive FOR EACH account CHECK (balance >= 0);",
		"contract %s has tables but no INVARIANT, and this branch requires one", p.Contract)
}
