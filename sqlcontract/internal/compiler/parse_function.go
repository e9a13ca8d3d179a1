package compiler

import (
	"io/fs"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/function"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// function parses the rest of a CREATE FUNCTION. start is the token CREATE.
func (p *parser) function(start int) (err error) {
	at := p.off()
	if err := p.needsQuotes(p.i, "the function"); err != nil {
		return err
	}
	f := &ir.Function{Line: p.Line(start)}
	if f.Name, err = p.identifier("the function"); err != nil {
		return err
	}
	if old := p.contract.Function(f.Name); old != nil {
		return p.Fail(fault.InvalidSchema, at, "choose another name", "there is already a function %s, in line %d", f.Name, old.Line)
	}
	if len(p.contract.Functions) >= maxFunctions {
		return p.Fail(fault.ContractTooLarge, at, "split the contract", "more than %d functions", maxFunctions)
	}
	p.offsets[f] = at
	if f.Params, err = p.params(true); err != nil {
		return err
	}
	if len(f.Params) > maxFunctionParams {
		return p.Fail(fault.ContractTooLarge, at, "pass one JSON text instead", "more than %d parameters", maxFunctionParams)
	}
	if slices.ContainsFunc(f.Params, func(x ir.Param) bool { return x.HasDefault || x.Of != nil }) {
		return p.Fail(fault.InvalidSchema, at, "give each parameter only a name and a type", "a function has no DEFAULT and no ROW OF")
	}
	if err := p.expect("RETURNS"); err != nil {
		return err
	}
	if f.Returns, err = p.typeName(); err != nil {
		return err
	}
	ir.LinkageOf(f).Signature = function.Signature{Name: f.Name, Params: slicesx.Map(f.Params, func(x ir.Param) string { return x.Type }), Returns: f.Returns}
	switch {
	case p.take("LANGUAGE", "WASM", "AS"):
		err = p.module(f)
	case p.take("LANGUAGE", "SCRIPT", "AS"):
		if p.i == len(p.Tokens) || p.Tokens[p.i].Kind != aergosql.Script {
			return p.unexpected("expected the script between $$ and $$")
		}
		text := p.Val(p.i)
		f.Script, ir.LinkageOf(f).Offset = text[2:len(text)-2], p.off()+2
		p.i++
	default:
		err = p.unexpected("expected LANGUAGE WASM AS 'file.wasm', or LANGUAGE SCRIPT AS $$ … $$")
	}
	if err != nil {
		return err
	}
	p.contract.Functions = append(p.contract.Functions, f)
	return p.expect(";")
}

// module parses 'path' [SHA256 'hash'].
func (p *parser) module(f *ir.Function) error {
	text := func() string {
		if p.i == len(p.Tokens) || p.Tokens[p.i].Kind != aergosql.String {
			return ""
		}
		v, _ := sqltext.Literal(p.Val(p.i), aergosql.String, false)
		p.i++
		return v.(string)
	}
	ir.LinkageOf(f).Offset = p.off()
	if f.Path = text(); !fs.ValidPath(f.Path) || !strings.HasSuffix(f.Path, ".wasm") || len(f.Path) > maxModulePath || strings.ContainsAny(f.Path, "\\:\n\r\t") {
		return p.Fail(fault.ContractSyntax, ir.LinkageOf(f).Offset, "write 'fare.wasm' or 'build/fare.wasm'", "expected the path of a .wasm file in the folder of the contract, or below it")
	}
	if !p.take("SHA256") {
		return nil
	}
	at := p.off()
	var err error
	if f.Module, err = objectstore.ParseHash(text()); err != nil || f.Module.IsZero() {
		return p.Fail(fault.ContractSyntax, at, "leave SHA256 out: the deploy writes it", "expected the 64 hexadecimal digits of the module's SHA-256")
	}
	return nil
}
