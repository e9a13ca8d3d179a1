package compiler

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// ownCalls checks CALLs of the contract's own actions. The deploy checks CALLs of other contracts,
// since it knows the active contracts.
func (c *compiler) ownCalls() error {
	for _, a := range c.contract.Actions {
		if err := c.callsOf(a); err != nil {
			return err
		}
	}
	for _, r := range c.contract.Rules {
		if r.By == "ACTION" && callsOthers(c.contract, r.Action, map[string]bool{}) {
			return c.Fail(fault.InvalidSchema, c.offsets[c.contract.Action(r.Action)], "compute the value from :base, :ours and :theirs", "the action %s belongs to a merge rule, so it cannot call another contract", r.Action)
		}
	}
	return nil
}

// callsOf checks the CALLs of one action.
func (c *compiler) callsOf(a *ir.Action) (err error) {
	ir.EachCall(a, func(k *ir.Call) {
		if k.Use != nil || err != nil {
			return
		}
		to := c.contract.Action(k.Action)
		if to == nil {
			err = c.Fail(fault.UnknownName, k.Offset, "to call another contract write USE contract AS c; and CALL c."+k.Action+"(…)", "there is no action %s%s", k.Action, aergosql.DidYouMean(k.Action, ir.ActionNames(c.contract)))
		} else if what := ir.CallMismatch(k, a, to); what != "" {
			err = c.Fail(fault.InvalidSchema, k.Offset, "", "CALL %s: %s", k.Action, what)
		}
	})
	return err
}

// callsOthers tells whether an action calls another contract, directly or through the contract's own
// actions.
func callsOthers(c *ir.Contract, action string, seen map[string]bool) (yes bool) {
	if a := c.Action(action); a != nil && !seen[action] {
		seen[action] = true
		ir.EachCall(a, func(k *ir.Call) { yes = yes || k.Use != nil || callsOthers(c, k.Action, seen) })
	}
	return yes
}
