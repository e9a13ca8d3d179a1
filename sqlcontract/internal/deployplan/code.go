package deployplan

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// functions compares the functions of two versions.
func (p *Plan) functions(old, new *ir.Contract) {
	for _, f := range new.Functions {
		switch was := old.Function(f.Name); {
		case was == nil:
			p.add(PlanSafe, "+", "function "+f.Name, "")
		case was.Module != f.Module || was.Script != f.Script || was.Returns != f.Returns || !slices.Equal(ir.LinkageOf(was).Signature.Params, ir.LinkageOf(f).Signature.Params):
			p.add(PlanSafe, "~", "function "+f.Name, "")
		}
	}
	for _, f := range old.Functions {
		if new.Function(f.Name) == nil {
			p.add(PlanSafe, "-", "function "+f.Name, "")
		}
	}
}

func (p *Plan) actions(old, new *ir.Contract) {
	for _, a := range new.Actions {
		was := old.Action(a.Name)
		what := "action " + a.Name
		switch {
		case was == nil:
			p.add(PlanSafe, "+", what, "")
		case breaks(was, a) != "":
			p.add(PlanBreaks, "~", what, "%s", breaks(was, a))
		case ir.ActionText(was) != ir.ActionText(a):
			p.add(PlanSafe, "~", what, "")
		}
	}
	for _, a := range old.Actions {
		if new.Action(a.Name) != nil {
			continue
		}
		class := PlanBreaks
		if a.Visibility == ir.Private {
			class = PlanSafe // only the contract itself and its merge rules can use it
		}
		p.add(class, "-", "action "+a.Name, "")
	}
}

// breaks says why callers of the old action cannot call the new one, or gives "".
func breaks(old, new *ir.Action) string {
	if old.Visibility == ir.Private {
		return "" // a PRIVATE action has no outside callers
	}
	for i, x := range old.Params {
		if i >= len(new.Params) || new.Params[i].Name != x.Name {
			return "parameter :" + x.Name + " was removed or moved"
		}
		n := new.Params[i]
		if n.Declared() != x.Declared() && !takesAll(n.Type, x.Type) {
			return "parameter :" + x.Name + " is " + n.Declared()
		}
		if x.HasDefault && !n.HasDefault {
			return "parameter :" + x.Name + " no longer has a default"
		}
	}
	for _, n := range new.Params[len(old.Params):] {
		if !n.HasDefault {
			return "new parameter :" + n.Name + " has no default"
		}
	}
	switch {
	case new.Constructor:
		return "a CONSTRUCTOR cannot be called"
	case !wider(old, new):
		return "fewer accounts can call it"
	case old.ReadOnly && !new.ReadOnly:
		return "it is no longer READONLY"
	}
	if !slices.EqualFunc(old.Returns, new.Returns, func(a, b ir.Param) bool { return a.Name == b.Name && a.Type == b.Type }) {
		return "it returns other columns"
	}
	return ""
}

// takesAll tells whether a parameter of a type takes every argument of an earlier type.
func takesAll(typ, earlier string) bool {
	now, was := sqlvalue.Of(typ), sqlvalue.Of(earlier)
	if now.Kind == sqlvalue.Decimal && was.Kind == sqlvalue.Decimal && was.Limited {
		return !now.Limited || now.Scale >= was.Scale && now.Size-now.Scale >= was.Size-was.Scale
	}
	return typ != earlier && ir.Widens(earlier, typ)
}

// wider tells whether everybody who may call old may also call new.
func wider(old, new *ir.Action) bool {
	switch {
	case new.Visibility == ir.Public:
		return true
	case old.Visibility == ir.Public:
		return false
	case new.Visibility == ir.Owner:
		return old.Visibility == ir.Owner
	case new.Visibility == ir.Role: // the owner has every role
		for _, r := range old.Roles {
			if !slices.Contains(new.Roles, r) {
				return false
			}
		}
		return true
	}
	return false
}

// evm forbids a version that would show another Solidity contract than the one that runs.
func (p *Plan) evm(old, new *ir.Contract) {
	constructor := func(c *ir.Contract) (text string) {
		if i := slices.IndexFunc(c.Actions, func(a *ir.Action) bool { return a.Constructor }); i >= 0 {
			text = ir.ActionText(c.Actions[i])
		}
		return text
	}
	switch {
	case p.New && new.EVM != nil:
		p.add(PlanSafe, "+", "EVM module "+new.EVM.Module, "")
	case p.New, old.EVM == nil && new.EVM == nil:
	case old.EVM == nil || new.EVM == nil: // a merge by cell asks for it
		p.breaksGuarantee("LANGUAGE EVM", "a contract has it in all its versions, or in none")
	case constructor(old) != constructor(new):
		p.breaksGuarantee("the bytecode, or the arguments of its constructor", "they stay as they were at the first deploy")
	case old.EVM.Module != new.EVM.Module:
		p.add(PlanBreaks, "~", "EVM module", "every machine that runs calls needs %.7s", new.EVM.Module)
	case old.EVM.Declarations != new.EVM.Declarations:
		p.add(PlanSafe, "~", "declarations of LANGUAGE EVM", "")
	}
}
