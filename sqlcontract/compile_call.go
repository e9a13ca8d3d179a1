package sqlcontract

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// accountStart begins the text of every account. No contract name may begin with it, so a @caller is
// either clearly an account or clearly a contract.
const accountStart = "ag1"

// eachCall calls fn for the CALLs of an action in source order.
func (a *Action) eachCall(fn func(*Call)) {
	for st := range a.Statements() {
		if st.Call != nil {
			fn(st.Call)
		}
	}
}

// ownCalls checks CALLs of the contract's own actions. The deploy checks CALLs of other contracts,
// since it knows the contracts in force.
func (c *compiler) ownCalls() error {
	for _, a := range c.contract.Actions {
		if err := c.callsOf(a); err != nil {
			return err
		}
	}
	for _, r := range c.contract.Rules {
		if r.By == "ACTION" && callsOthers(c.contract, r.Action, map[string]bool{}) {
			return c.Fail(codeSchema, c.places[c.contract.Action(r.Action)], "compute the value from :base, :ours and :theirs", "the action %s belongs to a merge rule, so it cannot call another contract", r.Action)
		}
	}
	return nil
}

// callsOf checks the CALLs of one action.
func (c *compiler) callsOf(a *Action) (err error) {
	a.eachCall(func(k *Call) {
		if k.Use != nil || err != nil {
			return
		}
		to := c.contract.Action(k.Action)
		if to == nil {
			err = c.Fail(codeUnknown, k.Offset, "to call another contract write USE contract AS c; and CALL c."+k.Action+"(…)", "there is no action %s%s", k.Action, aergosql.DidYouMean(k.Action, actionNames(c.contract)))
		} else if what := misfit(k, a, to); what != "" {
			err = c.Fail(codeSchema, k.Offset, "", "CALL %s: %s", k.Action, what)
		}
	})
	return err
}

// callsOthers tells whether an action calls another contract, directly or through the contract's own
// actions.
func callsOthers(c *Contract, action string, seen map[string]bool) (yes bool) {
	if a := c.Action(action); a != nil && !seen[action] {
		seen[action] = true
		a.eachCall(func(k *Call) { yes = yes || k.Use != nil || callsOthers(c, k.Action, seen) })
	}
	return yes
}

// misfit says why a CALL cannot work, or gives "". It ignores what is known only at run time:
// values and roles.
func misfit(k *Call, from, to *Action) string {
	switch {
	case to.Constructor:
		return "it is a CONSTRUCTOR, which runs only at the first deploy"
	case k.Use != nil && (to.Visibility == Owner || to.Visibility == Private):
		return "it is " + strings.ToUpper(to.Visibility.String()) + ", so other contracts cannot call it"
	case from.ReadOnly && !to.ReadOnly:
		return "the READONLY action " + from.Name + " can call only READONLY actions"
	case k.Into != "" && len(to.Returns) != 1:
		return fmt.Sprintf("it returns %d columns, but LET takes only one", len(to.Returns))
	}
	args, err := k.match(to)
	if err != nil {
		return err.Error()
	}
	for i, p := range to.Params {
		if x := args[i]; x >= 0 && k.Args[x].Constant && !p.takes(k.Args[x].Value) {
			return ":" + p.Name + " is " + p.Type + ", not " + typeOf(k.Args[x].Value)
		}
	}
	return ""
}

// argumentError says which argument of a CALL is wrong, and why.
type argumentError struct{ name, why string }

func (e *argumentError) Error() string { return e.why }

// match gives for each parameter the index of its argument, or -1 for the default.
func (k *Call) match(to *Action) ([]int, error) {
	args := slices.Repeat([]int{-1}, len(to.Params))
	for x, arg := range k.Args {
		i := x
		if arg.Name != "" {
			i = slices.IndexFunc(to.Params, func(p Param) bool { return p.Name == arg.Name })
		}
		switch {
		case i < 0:
			return nil, &argumentError{arg.Name, "it has no parameter :" + arg.Name}
		case i >= len(to.Params):
			return nil, &argumentError{fmt.Sprint(x + 1), fmt.Sprintf("it takes %s, not %d", aergosql.Plural(len(to.Params), "argument"), len(k.Args))}
		case args[i] >= 0:
			return nil, &argumentError{arg.Name, ":" + arg.Name + " is given twice"}
		}
		args[i] = x
	}
	for i, p := range to.Params {
		if args[i] < 0 && !p.HasDefault {
			return nil, &argumentError{p.Name, ":" + p.Name + " is missing"}
		}
	}
	return args, nil
}

// takes tells whether a parameter accepts a value: it has the type, or it is NULL and so is the
// default. A parameter of typed statements has no type, and accepts every value.
func (p Param) takes(v any) bool {
	if p.Type == "" {
		return v == nil || fits(v, typeOf(v))
	}
	return fits(v, p.Type) || v == nil && p.HasDefault && p.Default == nil
}

// brokenCall is a USE or CALL that does not match the contracts in force.
type brokenCall struct {
	use  *Use
	from *Action // nil: the USE itself is broken
	call *Call
	what string // message for people; the receipt gets which() only
}

// which names the broken USE or CALL in a receipt: "bank@2", or "sell -> bank.pay".
func (b brokenCall) which() string {
	if b.from != nil {
		return b.from.Name + " -> " + b.use.Contract + "." + b.call.Action
	}
	if b.use.Version > 0 {
		return fmt.Sprintf("%s@%d", b.use.Contract, b.use.Version)
	}
	return b.use.Contract
}

// brokenCalls compares the USEs and CALLs of a contract with the contracts in force. find gives the
// contract in force under a name, or nil. The result is in source order.
func brokenCalls(c *Contract, find func(name string) (*deployed, error)) ([]brokenCall, error) {
	var list []brokenCall
	for i := range c.Uses {
		u := &c.Uses[i]
		d, err := find(u.Contract)
		if err != nil {
			return nil, err
		}
		if d == nil {
			list = append(list, brokenCall{use: u, what: "there is no contract " + u.Contract + " on this branch"})
			continue
		}
		if u.Version > 0 && d.version != int64(u.Version) {
			list = append(list, brokenCall{use: u, what: fmt.Sprintf("%s@%d is not in force, but %s@%d", u.Contract, u.Version, u.Contract, d.version)})
			continue
		}
		for _, a := range c.Actions {
			a.eachCall(func(k *Call) {
				if k.Use != u {
					return
				}
				what := "there is no such action" + aergosql.DidYouMean(k.Action, actionNames(d.contract))
				if to := d.contract.Action(k.Action); to != nil {
					what = misfit(k, a, to)
				}
				if what != "" {
					list = append(list, brokenCall{u, a, k, what})
				}
			})
		}
	}
	return list, nil
}

func actionNames(c *Contract) []string {
	return slicesx.Map(c.Actions, func(a *Action) string { return a.Name })
}

// fault gives an error that points at the broken USE or CALL in the source of c.
func (b brokenCall) fault(c *Contract) error {
	s := aergosql.PlainText(c.Name, c.Source)
	if b.from == nil {
		return s.Fail(codeCalls, s.LineStart(b.use.Line), "deploy "+b.use.Contract+" first, or change the USE", "%s", b.what)
	}
	return s.Fail(codeCalls, b.call.Offset, "To list its actions: aergo call "+b.use.Contract, "%s.%s cannot be called like this: %s", b.use.Contract, b.call.Action, b.what)
}

// codeCalls refuses a deploy whose USEs or CALLs do not match the contracts in force.
const codeCalls = fault.DeployCallMismatch

// callers adds the calls by other contracts in force that work now and would fail after the deploy of
// next.
func (p *Plan) callers(t *Tree, find func(string) (*deployed, error), next *deployed) error {
	list, err := contractsOf(t.state)
	if err != nil {
		return err
	}
	for _, info := range list {
		d, err := find(info.Name)
		if err != nil {
			return err
		}
		if d == nil || !slices.ContainsFunc(d.contract.Uses, func(u Use) bool { return u.Contract == next.contract.Name }) {
			continue
		}
		before, err := brokenCalls(d.contract, find)
		if err != nil {
			return err
		}
		after, err := brokenCalls(d.contract, func(name string) (*deployed, error) {
			if name == next.contract.Name {
				return next, nil
			}
			return find(name)
		})
		if err != nil {
			return err
		}
		for _, b := range after {
			if slices.ContainsFunc(before, func(o brokenCall) bool { return o.which() == b.which() }) {
				continue
			}
			what := "contract " + d.contract.Name + ", which uses " + b.which()
			if b.from != nil {
				what = "contract " + d.contract.Name + ", where " + b.from.Name + " calls " + b.use.Contract + "." + b.call.Action
			}
			p.add(PlanBreaks, "~", what, "%s", b.what)
		}
	}
	return nil
}
