package sqlcontract

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/internal/engine/wasm"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// The step EVM runs a Solidity contract. The engine knows neither Solidity's types nor the table of its storage: the module gets
// SQL values, and reads, writes and emits by calling actions. docs/formats/evm.md has the questions that the module may ask.

// loadEVM returns the module of a contract. A deploy loads it, too: if a producer lacked the module of an active contract,
// anybody could make it work for free, with calls that are refused at their last step.
func (r *run) loadEVM(c *Contract) (*evm.Module, error) {
	began := time.Now()
	module, err := evm.Load(c.EVM.Module)
	if err != nil && r.block.Merge { // a merge would exclude a transaction that is refused
		return nil, evm.Stopped(err)
	}
	if m := &r.meter; !m.deadline.IsZero() { // compiling the module is not the transaction's work
		m.deadline = m.deadline.Add(time.Since(began))
	}
	return module, err
}

// evm runs a step EVM. The module and the actions that it calls draw on the same gas.
func (r *run) evm(k *Call) error {
	if r.forFees {
		return fail(fault.CallerNotAllowed, "the coin runs no EVM for fees")
	}
	values, err := r.callValues(k)
	if err != nil {
		return err
	}
	module, err := r.loadEVM(r.contract.contract)
	if err != nil {
		return err
	}
	m := &r.meter
	base, budget := m.used, (m.limit-min(m.used, m.limit))*stepsPerCost
	count := func(steps uint64) { m.used = max(m.used, base+(steps+stepsPerCost-1)/stepsPerCost) }
	steps, err := module.Run("run", wasm.Budget{Steps: budget, Stop: func() error {
		if m.checkDeadline() {
			return fail(fault.OutOfGas, "")
		}
		return nil
	}}, func(c *wasm.Call, question []any) ([]any, error) {
		count(budget - c.Left())
		before := m.used
		answer, err := r.answerEVM(question, values)
		if err == nil {
			err = c.Charge((m.used - before) * stepsPerCost)
		}
		return answer, err
	})
	count(steps)
	var stopped *wasm.Verdict
	switch {
	case !errors.As(err, &stopped):
		return err
	case stopped.Kind == wasm.OutOfGas:
		m.used = max(m.used, m.limit+1)
		return fail(fault.OutOfGas, "")
	}
	return fail(fault.RequireFailed, "the EVM stopped: "+stopped.Reason)
}

// answerEVM answers a question of the module. values are those of the step.
func (r *run) answerEVM(question, values []any) ([]any, error) {
	c, args := r.contract.contract, question[1:]
	if slices.ContainsFunc(args, func(v any) bool { return checkCell(v) != nil }) {
		return nil, fail(fault.UnstorableValue, "")
	}
	text := func(i int) (s string) {
		if i < len(args) {
			s, _ = args[i].(string)
		}
		return s
	}
	switch what, _ := question[0].(string); {
	case what == "request":
		uses := strings.Join(slicesx.Map(c.Uses, func(u Use) string { return u.Contract }), " ")
		return append([]any{c.Name, uses, c.EVM.Declarations, r.caller, string(r.account), r.ledger[:], r.value("@height"), r.value("@time"), truthOf(r.running.ReadOnly)}, values...), nil
	case what == "knows":
		r.meter.add(gasCall)
		if _, _, err := sign.ParseAccount(text(0)); err == nil {
			return []any{truthOf(true)}, nil
		}
		if ir.CheckContractName(text(0), false) != nil {
			return []any{truthOf(false)}, nil
		}
		d, err := r.find(text(0))
		return []any{truthOf(d != nil)}, err
	case what == "occupant" && len(args) == 2:
		if address, _ := args[0].([]byte); len(address) == len(evm.Address{}) {
			return r.occupant(evm.Address(address), text(1))
		}
	case what == "call" && len(args) >= 3:
		k := &Call{Action: text(1), Args: make([]CallArg, len(args)-3)}
		*ir.ModeOf(k) = ir.CallMode{FromEVM: true, ReadOnly: args[2] != truthOf(false)}
		if i := slices.IndexFunc(c.Uses, func(u Use) bool { return u.Contract == text(0) }); i >= 0 {
			k.Use = &c.Uses[i]
		} else if args[0] != "" {
			break
		}
		r.meter.add(gasCall)
		r.meter.read(args[3:]...)
		return r.invoke(k, args[3:])
	case what == "return" && len(args) == len(r.running.Returns) && len(args) > 0:
		return nil, r.give(r.running, args)
	case what == "return" && len(r.running.Returns) == 0:
		return nil, nil
	case what == "return":
		return nil, fail(fault.ArgumentMismatch, c.Name+"."+r.running.Name+" RETURNS")
	case what == "fail":
		return nil, fail(fault.RequireFailed, text(0))
	}
	return nil, evm.Confused
}

// occupant answers which contract has an address, or has created a contract there. name is what the module knows of the address.
func (r *run) occupant(address evm.Address, name string) ([]any, error) {
	r.meter.add(gasCall)
	if _, _, err := sign.ParseAccount(name); err == nil {
		return nil, nil
	}
	if r.s != nil && r.s.forked { // the answer depends on contracts outside the footprint
		return nil, full
	}
	contracts, err := r.contractNames()
	if err != nil {
		return nil, err
	}
	r.meter.add(uint64(len(contracts)) * gasCall)
	occupant, err := address.Occupant(contracts, func(contract, key string) (found bool, err error) {
		row, err := wire.AppendKey(statetable.TablePrefix(contract, "storage"), key)
		if err == nil {
			_, found, err = r.rowsOf()(row)
		}
		return found, err
	})
	if occupant == "" {
		return nil, err
	}
	return []any{occupant}, err
}

// contractNames returns the names of the contracts that are deployed now, in order.
func (r *run) contractNames() (names []string, err error) {
	if r.s == nil {
		return catalog{r.tree.engine, r.tree.state}.Names()
	}
	rows, err := r.s.scan(statetable.TablePrefix(systemContract, "current"))
	for _, row := range rows {
		_, _, key, err := RowKey(row.key)
		if err != nil {
			return nil, err
		}
		names = append(names, key[0].(string))
	}
	return names, err
}

func truthOf(yes bool) any {
	if yes {
		return int64(1)
	}
	return int64(0)
}
