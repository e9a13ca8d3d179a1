package compiler

import (
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// use reads USE contract[@version] AS alias;
func (p *parser) use() error {
	u := ir.Use{Line: p.Line(p.i)}
	p.i++
	at := p.off()
	var err error
	if u.Contract, err = p.identifier("the contract"); err != nil {
		return err
	}
	switch {
	case u.Contract == p.contract.Name:
		return p.Fail(fault.InvalidSchema, at, "write CALL action(…) without USE", "a contract does not need USE for its own actions")
	case ir.IsSystem(u.Contract):
		return p.Fail(fault.InvalidSchema, at, "call it from outside: aergo grant, aergo revoke", "a contract cannot call a system contract")
	case strings.HasPrefix(u.Contract, ir.AccountPrefix):
		return p.Fail(fault.InvalidSchema, at, "", "the name of a contract cannot begin with %s, because accounts begin with these letters", ir.AccountPrefix)
	}
	if p.i < len(p.Tokens) && p.Tokens[p.i].Kind == aergosql.Variable && p.Val(p.i)[0] == '@' {
		digits := p.Val(p.i)[1:]
		n, err := strconv.Atoi(digits)
		if err != nil || n < 1 || n > maxVersion || digits[0] == '0' || digits[0] == '+' {
			return p.Fail(fault.ContractSyntax, p.off(), "", "write the number of a version after @")
		}
		u.Version = n
		p.i++
	}
	if !p.take("AS") {
		return p.unexpected("expected AS and an alias, as in USE bank AS b;")
	}
	at = p.off()
	if u.Alias, err = p.identifier("the alias"); err != nil {
		return err
	}
	if old := ir.FindUse(p.contract, u.Alias); old != nil {
		return p.Fail(fault.InvalidSchema, at, "choose another alias", "%s is the alias of contract %s already, in line %d", u.Alias, old.Contract, old.Line)
	}
	if len(p.contract.Uses) >= maxUses {
		return p.Fail(fault.ContractTooLarge, at, "split the contract", "more than %d USEs", maxUses)
	}
	if p.contract.Uses == nil {
		p.contract.Uses = make([]ir.Use, 0, maxUses) // capacity for all: calls point into the slice
	}
	p.contract.Uses = append(p.contract.Uses, u)
	return p.expect(";")
}

// call parses CALL [alias.]action(expr, …, name => expr, …). into is the variable of a LET, or "".
func (p *parser) call(into string) (*ir.Call, error) {
	k := &ir.Call{Into: into, Offset: p.off()}
	p.offsets[k] = p.i
	p.i++
	at := p.off()
	name, err := p.identifier("the action")
	if err != nil {
		return nil, err
	}
	if p.takeOp(".") {
		if k.Use = ir.FindUse(p.contract, name); k.Use == nil {
			aliases := slicesx.Map(p.contract.Uses, func(u ir.Use) string { return u.Alias })
			return nil, p.Fail(fault.UnknownName, at, "write this before the action: USE contract AS "+name+";", "there is no USE … AS %s%s", name, aergosql.DidYouMean(name, aliases))
		}
		if name, err = p.identifier("the action"); err != nil {
			return nil, err
		}
	}
	k.Action = name
	return k, p.callArgs(k)
}

// callArgs parses (expr, …, name => expr, …);
func (p *parser) callArgs(k *ir.Call) (err error) {
	if err := p.expect("("); err != nil {
		return err
	}
	if p.takeOp(")") {
		return p.expect(";")
	}
	var cuts [][2]int
	for {
		cut, err := p.callArg(k)
		if err != nil {
			return err
		}
		cuts = append(cuts, cut)
		if p.takeOp(")") {
			break
		}
		if err := p.expect(","); err != nil {
			return err
		}
	}
	if k.Values, err = p.addQuery(useExpression, cuts); err != nil {
		return err
	}
	return p.expect(";")
}

func (p *parser) callArg(k *ir.Call) (cut [2]int, err error) {
	at := p.off()
	x := ir.CallArg{}
	p.i++
	named := p.arrow()
	p.i--
	if named {
		if x.Name, err = p.identifier("a parameter, as in CALL b.pay(n => 3)"); err != nil {
			return cut, err
		}
		p.i += 2
	}
	switch {
	case named && slices.ContainsFunc(k.Args, func(y ir.CallArg) bool { return y.Name == x.Name }):
		return cut, p.Fail(fault.InvalidSchema, at, "remove one of them", "the name %s is used twice", x.Name)
	case !named && len(k.Args) > 0 && k.Args[len(k.Args)-1].Name != "":
		return cut, p.Fail(fault.ContractSyntax, at, "write parameter => value here, too", "a value without a name cannot follow a value with a name")
	case len(k.Args) >= maxParams:
		return cut, p.Fail(fault.ContractTooLarge, at, "pass one JSON text instead", "more than %d arguments", maxParams)
	}
	if cut, err = p.expression(func(i int) bool { return p.Op(i, ",") || p.Op(i, ")") }); err != nil {
		return cut, err
	}
	i := cut[0]
	signed := cut[1]-i == 2 && (p.Op(i, "-") || p.Op(i, "+"))
	if signed {
		i++
	}
	if cut[1]-i == 1 {
		v, ok := sqltext.Literal(p.Val(i), p.Tokens[i].Kind, p.Op(cut[0], "-"))
		if ok && (!signed || isInteger(v)) {
			x.Constant, x.Value = true, v
		}
	}
	k.Args = append(k.Args, x)
	return cut, nil
}
