package sqlcontract

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// maxCalls is the largest depth of nested calls, with the transaction's own action. It belongs to
// engine 1.
const maxCalls = 16

type activation struct {
	place
	caller  string         // @caller: an account, or the calling contract
	running *Action        // nil before the action begins
	vars    map[string]any // parameters, LET variables ("x") and FOR rows ("row$x")
	first   []any          // first returned row, for the calling action
}

// place is a contract with its database.
type place struct {
	contract *deployed
	db       *database
}

// find gives the active contract, or nil.
func (r *run) find(name string) (*deployed, error) {
	if r.s != nil {
		return r.s.find(name)
	}
	return r.tree.find(r.tree.state.Get, name)
}

// enter opens a contract's database for this transaction.
func (r *run) enter(d *deployed) (place, error) {
	name := d.contract.Name
	if i := slices.IndexFunc(r.touched, func(p place) bool { return p.contract.contract.Name == name }); i >= 0 {
		return r.touched[i], nil
	}
	at := place{contract: d}
	var err error
	if r.s != nil {
		at.db, err = r.s.touch(name)
	} else {
		at.db, err = r.tree.reader(name)
	}
	if err != nil {
		return place{}, err
	}
	r.touched = append(r.touched, at)
	return at, nil
}

// nest runs an action that the running action calls.
func (r *run) nest(k *Call) error {
	r.meter.add(gasCall)
	values, err := r.callValues(k)
	if err != nil {
		return err
	}
	first, err := r.invoke(k, values)
	if err == nil && k.Into != "" {
		if r.vars[k.Into] = nil; first != nil {
			r.vars[k.Into], err = assign(first[0], sqlvalue.Any, ir.ModeOf(k).Into, ":"+k.Into)
		}
	}
	return err
}

// invoke runs the action of a CALL with the values of its arguments, and gives its first row.
func (r *run) invoke(k *Call, values []any) (first []any, err error) {
	inner, err := r.target(k)
	if err != nil {
		return nil, err
	}
	r.outer = append(r.outer, r.activation)
	r.activation = inner
	defer func() {
		last := len(r.outer) - 1
		r.activation, r.outer = r.outer[last], r.outer[:last]
	}()
	if own := k.Use == nil && inner.running.Visibility == Private; !own || inner.running.Constructor {
		if err := r.permit(inner.running); err != nil {
			return nil, err
		}
	}
	if err := r.take(k, values); err != nil {
		return nil, err
	}
	if err := r.prove(inner.running); err != nil {
		return nil, err
	}
	_, err = r.statements(inner.running, inner.running.Body)
	return r.first, err
}

// callValues evaluates the arguments of a CALL.
func (r *run) callValues(k *Call) ([]any, error) {
	values := make([]any, len(k.Args))
	if k.Values == nil {
		return values, nil
	}
	err := r.query(k.Values, func(st *statement) (err error) {
		values, err = r.readRow(st)
		return err
	})
	return values, err
}

// target finds the action of a CALL in the active contracts now, which may have changed since the
// deploy checked the CALL.
func (r *run) target(k *Call) (activation, error) {
	inner := activation{place: r.place, caller: r.caller}
	if len(r.outer)+2 > maxCalls {
		return inner, fail(fault.CallsTooDeep, r.contract.contract.Name+"."+k.Action)
	}
	if u := k.Use; u != nil {
		if r.forFees {
			return inner, fail(fault.CallerNotAllowed, "the coin calls no other contract for fees")
		}
		for _, f := range r.outer {
			if f.contract.contract.Name == u.Contract {
				return inner, fail(fault.ReentrantCall, u.Contract)
			}
		}
		d, err := r.find(u.Contract)
		if err != nil {
			return inner, err
		}
		if err := r.checkMayUse(r.contract.contract.Name, u.Contract, d); err != nil {
			return inner, err
		}
		if d == nil {
			return inner, fail(fault.NotDeployed, u.Contract)
		}
		if u.Version != 0 && d.version != int64(u.Version) {
			return inner, fail(fault.PinnedVersion, fmt.Sprintf("%s@%d", u.Contract, u.Version))
		}
		inner.caller = r.contract.contract.Name
		if inner.place, err = r.enter(d); err != nil {
			return inner, err
		}
	}
	name := inner.contract.contract.Name + "." + k.Action
	inner.running = inner.contract.contract.Action(k.Action)
	switch a := inner.running; {
	case a == nil:
		return inner, fail(fault.NotDeployed, name)
	case (r.running.ReadOnly || ir.ModeOf(k).ReadOnly) && !a.ReadOnly:
		return inner, fail(fault.CallerNotAllowed, "readonly")
	case k.Into != "" && len(a.Returns) != 1:
		return inner, fail(fault.ArgumentMismatch, name+" RETURNS")
	case k.Into != "" && r.contract.contract.Dialect > 1 && ir.ModeOf(k).Into.Kind == sqlvalue.Any && sqltype.Named(a.Returns[0].Type).Extended():
		return inner, fail(fault.ArgumentMismatch, name+" returns "+a.Returns[0].Type+", so LET needs this type after :"+k.Into)
	}
	return inner, nil
}

// take converts the values of a CALL to parameters. Their number and types must match.
func (f *activation) take(k *Call, values []any) error {
	args, err := ir.MatchArguments(k, f.running)
	if wrong, ok := errors.AsType[*ir.ArgumentError](err); ok {
		return fail(fault.ArgumentMismatch, wrong.Name)
	}
	f.vars = map[string]any{}
	for i, p := range f.running.Params {
		f.vars[p.Name] = p.Default
		if x := args[i]; x >= 0 {
			if ir.ModeOf(k).FromEVM {
				values[x] = ir.NarrowDigits(p, values[x])
			}
			if k.Values != nil {
				if values[x], err = assignTo(values[x], k.Values, x, p); err != nil {
					return err
				}
			}
			if f.vars[p.Name], err = ir.Take(p, values[x]); err != nil {
				return fail(fault.ArgumentMismatch, p.Name)
			}
		}
	}
	return nil
}
