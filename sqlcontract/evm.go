package sqlcontract

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/internal/engine/wasm"
)

// The step EVM runs a Solidity contract. The engine knows neither Solidity's types nor the table of its storage: the module gets
// SQL values, and reads, writes and emits by calling actions. docs/formats/evm.md has the questions that the module may ask.

// EVM is the statement LANGUAGE EVM of a contract.
type EVM struct {
	Module       string // SHA-256 of the module, in hexadecimal digits
	Declarations string // for the module; the engine does not read them
}

// languageEVM reads LANGUAGE EVM 'hash' AS 'declarations';
func (p *parser) languageEVM() error {
	if p.contract.EVM != nil {
		return p.Fail(codeSchema, p.off(), "remove one of them", "there are two LANGUAGE EVM statements")
	}
	p.i += 2
	text := func() (string, bool) {
		if p.i >= len(p.Tokens) || p.Tokens[p.i].Kind != aergosql.String {
			return "", false
		}
		v, _ := literal(p.Val(p.i), aergosql.String, false)
		p.i++
		return v.(string), true
	}
	at, e, ok := p.off(), &EVM{}, false
	if e.Module, _ = text(); p.take("AS") {
		e.Declarations, ok = text()
	}
	if !ok {
		return p.Fail(codeSyntax, at, "aergo deploy Token.json writes this statement", "expected the hash of the module as a text, then AS and a text")
	}
	if !slices.Contains(evm.Known, e.Module) { // else nobody could verify a block that calls it
		return p.Fail(codeSyntax, at, "aergo deploy Token.json writes this statement", "this program knows no EVM module with this hash")
	}
	p.contract.EVM = e
	return p.expect(";")
}

// evmStep reads EVM (expr, …);
func (p *parser) evmStep() (*Call, error) {
	switch {
	case p.contract.EVM == nil:
		return nil, p.Fail(codeSchema, p.off(), "aergo deploy Token.json writes such a contract", "the step EVM needs a LANGUAGE EVM statement before it")
	case p.migrating || IsTyped(p.current.Name):
		return nil, p.Fail(codeSchema, p.off(), "CALL an action", "the step EVM is allowed only in an action")
	}
	k := &Call{Offset: p.off()}
	p.i++
	return k, p.callArgs(k)
}

// loadEVM returns the module of a contract. A deploy loads it, too: if a producer lacked the module of a contract in force,
// anybody could make him work for free, with calls that are refused at their last step.
func (r *run) loadEVM(c *Contract) (*evm.Module, error) {
	began := time.Now()
	module, err := evm.Load(c.EVM.Module)
	if err != nil && r.block.Merge { // a merge would exclude a transaction that is refused
		return nil, evm.Stopped(err)
	}
	if m := &r.meter; !m.until.IsZero() { // compiling the module is not the transaction's work
		m.until = m.until.Add(time.Since(began))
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
		if m.look() {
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
	if slices.ContainsFunc(args, func(v any) bool { return !goodCell(v) }) {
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
		return append([]any{c.Name, uses, c.EVM.Declarations, r.caller, string(r.account), r.ledger[:], r.value("@height"), r.block.Time, truthOf(r.running.ReadOnly)}, values...), nil
	case what == "knows":
		r.meter.add(gasCall)
		if _, _, err := sign.ParseAccount(text(0)); err == nil {
			return []any{truthOf(true)}, nil
		}
		if checkContractName(text(0), false) != nil {
			return []any{truthOf(false)}, nil
		}
		d, err := r.find(text(0))
		return []any{truthOf(d != nil)}, err
	case what == "call" && len(args) >= 3:
		k := &Call{Action: text(1), Args: make([]CallArg, len(args)-3), ofEVM: true, onlyReads: args[2] != truthOf(false)}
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

func truthOf(yes bool) any {
	if yes {
		return int64(1)
	}
	return int64(0)
}

// narrowed gives a text of digits as an INTEGER, if the parameter is one. The module passes a uint256 as a text.
func (p Param) narrowed(v any) any {
	if digits, ok := v.(string); ok && p.Type == "INTEGER" {
		if n, err := strconv.ParseInt(digits, 10, 64); err == nil {
			return n
		}
	}
	return v
}

// evm forbids a version that would show another Solidity contract than the one that runs.
func (p *Plan) evm(old, new *Contract) {
	constructor := func(c *Contract) (text string) {
		if i := slices.IndexFunc(c.Actions, func(a *Action) bool { return a.Constructor }); i >= 0 {
			text = c.Actions[i].text()
		}
		return text
	}
	switch {
	case p.New && new.EVM != nil:
		p.add(PlanSafe, "+", "EVM module "+new.EVM.Module, "")
	case p.New, old.EVM == nil && new.EVM == nil:
	case old.EVM == nil || new.EVM == nil: // a merge by cell asks for it
		p.promised("LANGUAGE EVM", "a contract has it in all its versions, or in none")
	case constructor(old) != constructor(new):
		p.promised("the bytecode, or the arguments of its constructor", "they stay as they were at the first deploy")
	case old.EVM.Module != new.EVM.Module:
		p.add(PlanBreaks, "~", "EVM module", "every machine that runs calls needs %.7s", new.EVM.Module)
	case old.EVM.Declarations != new.EVM.Declarations:
		p.add(PlanSafe, "~", "declarations of LANGUAGE EVM", "")
	}
}
