package compiler

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// languageEVM reads LANGUAGE EVM 'hash' AS 'declarations';
func (p *parser) languageEVM() error {
	if p.contract.EVM != nil {
		return p.Fail(fault.InvalidSchema, p.off(), "remove one of them", "there are two LANGUAGE EVM statements")
	}
	p.i += 2
	text := func() (string, bool) {
		if p.i >= len(p.Tokens) || p.Tokens[p.i].Kind != aergosql.String {
			return "", false
		}
		v, _ := sqltext.Literal(p.Val(p.i), aergosql.String, false)
		p.i++
		return v.(string), true
	}
	at, e, ok := p.off(), &ir.EVM{}, false
	if e.Module, _ = text(); p.take("AS") {
		e.Declarations, ok = text()
	}
	if !ok {
		return p.Fail(fault.ContractSyntax, at, "aergo deploy Token.json writes this statement", "expected the hash of the module as a text, then AS and a text")
	}
	if !slices.Contains(evm.Known, e.Module) || p.engine1 && e.Module == evm.Module2 { // else nobody could verify a block that calls it
		return p.Fail(fault.ContractSyntax, at, "aergo deploy Token.json writes this statement", "this program knows no EVM module with this hash")
	}
	p.contract.EVM = e
	return p.expect(";")
}

// evmStep reads EVM (expr, …);
func (p *parser) evmStep() (*ir.Call, error) {
	switch {
	case p.contract.EVM == nil:
		return nil, p.Fail(fault.InvalidSchema, p.off(), "aergo deploy Token.json writes such a contract", "the step EVM needs a LANGUAGE EVM statement before it")
	case p.migrating || ir.IsAdhoc(p.current.Name):
		return nil, p.Fail(fault.InvalidSchema, p.off(), "CALL an action", "the step EVM is allowed only in an action")
	}
	k := &ir.Call{Offset: p.off()}
	p.i++
	return k, p.callArgs(k)
}
