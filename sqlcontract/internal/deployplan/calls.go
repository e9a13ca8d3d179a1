package deployplan

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// A Finder returns the contract that is deployed under a name and its version number, or nil.
type Finder func(name string) (c *ir.Contract, version int64, err error)

// BrokenCall is a USE or CALL that does not match the active contracts.
type BrokenCall struct {
	use    *ir.Use
	from   *ir.Action // nil: the USE itself is broken
	call   *ir.Call
	reason string // message for people; the receipt gets only ReceiptText
}

// ReceiptText names the broken USE or CALL in a receipt: "bank@2", or "sell -> bank.pay".
func (b BrokenCall) ReceiptText() string {
	if b.from != nil {
		return b.from.Name + " -> " + b.use.Contract + "." + b.call.Action
	}
	if b.use.Version > 0 {
		return fmt.Sprintf("%s@%d", b.use.Contract, b.use.Version)
	}
	return b.use.Contract
}

// BrokenCalls compares the USEs and CALLs of a contract with the deployed contracts. The result is in source order.
func BrokenCalls(c *ir.Contract, find Finder) ([]BrokenCall, error) {
	var list []BrokenCall
	for i := range c.Uses {
		u := &c.Uses[i]
		callee, version, err := find(u.Contract)
		if err != nil {
			return nil, err
		}
		if callee == nil {
			list = append(list, BrokenCall{use: u, reason: "there is no contract " + u.Contract + " on this branch"})
			continue
		}
		if u.Version > 0 && version != int64(u.Version) {
			list = append(list, BrokenCall{use: u, reason: fmt.Sprintf("%s@%d is not the current version, which is %s@%d", u.Contract, u.Version, u.Contract, version)})
			continue
		}
		for _, a := range c.Actions {
			ir.EachCall(a, func(k *ir.Call) {
				if k.Use != u {
					return
				}
				what := "there is no such action" + aergosql.DidYouMean(k.Action, ir.ActionNames(callee))
				if to := callee.Action(k.Action); to != nil {
					what = ir.CallMismatch(k, a, to)
				}
				if what != "" {
					list = append(list, BrokenCall{u, a, k, what})
				}
			})
		}
	}
	return list, nil
}

// fault gives an error that points at the broken USE or CALL in the source of c.
func (b BrokenCall) fault(c *ir.Contract) error {
	s := aergosql.PlainText(c.Name, c.Source)
	if b.from == nil {
		return s.Fail(fault.DeployCallMismatch, s.LineStart(b.use.Line), "deploy "+b.use.Contract+" first, or change the USE", "%s", b.reason)
	}
	return s.Fail(fault.DeployCallMismatch, b.call.Offset, "To list its actions: aergo call "+b.use.Contract, "%s.%s cannot be called like this: %s", b.use.Contract, b.call.Action, b.reason)
}

// callers adds the calls by other active contracts that work now and would fail after the deploy of
// next.
func (p *Plan) callers(state Catalog, next *ir.Contract) error {
	names, err := state.Names()
	if err != nil {
		return err
	}
	for _, name := range names {
		caller, _, err := state.Contract(name)
		if err != nil {
			return err
		}
		if caller == nil || !slices.ContainsFunc(caller.Uses, func(u ir.Use) bool { return u.Contract == next.Name }) {
			continue
		}
		before, err := BrokenCalls(caller, state.Contract)
		if err != nil {
			return err
		}
		after, err := BrokenCalls(caller, func(name string) (*ir.Contract, int64, error) {
			if name == next.Name {
				return next, int64(p.From) + 1, nil
			}
			return state.Contract(name)
		})
		if err != nil {
			return err
		}
		for _, b := range after {
			if slices.ContainsFunc(before, func(o BrokenCall) bool { return o.ReceiptText() == b.ReceiptText() }) {
				continue
			}
			what := "contract " + caller.Name + ", which uses " + b.ReceiptText()
			if b.from != nil {
				what = "contract " + caller.Name + ", where " + b.from.Name + " calls " + b.use.Contract + "." + b.call.Action
			}
			p.add(PlanBreaks, "~", what, "%s", b.reason)
		}
	}
	return nil
}
