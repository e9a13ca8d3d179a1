package sqlcontract

import (
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// use reads USE contract[@version] AS alias;
func (p *parser) use() error {
	u := Use{Line: p.Line(p.i)}
	p.i++
	at := p.off()
	var err error
	if u.Contract, err = p.ownName("the contract"); err != nil {
		return err
	}
	switch {
	case u.Contract == p.contract.Name:
		return p.Fail(codeSchema, at, "write CALL action(…) without USE", "a contract does not need USE for its own actions")
	case IsSystem(u.Contract):
		return p.Fail(codeSchema, at, "call it from outside: aergo grant, aergo revoke", "a contract cannot call a system contract")
	case strings.HasPrefix(u.Contract, accountStart):
		return p.Fail(codeSchema, at, "", "the name of a contract cannot begin with %s, because accounts begin with these letters", accountStart)
	}
	if p.i < len(p.Tokens) && p.Tokens[p.i].Kind == aergosql.Variable && p.Val(p.i)[0] == '@' {
		digits := p.Val(p.i)[1:]
		n, err := strconv.Atoi(digits)
		if err != nil || n < 1 || n > maxVersion || digits[0] == '0' || digits[0] == '+' {
			return p.Fail(codeSyntax, p.off(), "", "write the number of a version after @")
		}
		u.Version = n
		p.i++
	}
	if !p.take("AS") {
		return p.unexpected("expected AS and an alias, as in USE bank AS b;")
	}
	at = p.off()
	if u.Alias, err = p.ownName("the alias"); err != nil {
		return err
	}
	if old := p.contract.use(u.Alias); old != nil {
		return p.Fail(codeSchema, at, "choose another alias", "%s is the alias of contract %s already, in line %d", u.Alias, old.Contract, old.Line)
	}
	if len(p.contract.Uses) >= maxUses {
		return p.Fail(codeLimit, at, "split the contract", "more than %d USEs", maxUses)
	}
	if p.contract.Uses == nil {
		p.contract.Uses = make([]Use, 0, maxUses) // capacity for all: calls point into the slice
	}
	p.contract.Uses = append(p.contract.Uses, u)
	return p.expect(";")
}

// call parses CALL [alias.]action(expr, …, name => expr, …). into is the variable of a LET, or "".
func (p *parser) call(into string) (*Call, error) {
	k := &Call{Into: into, Offset: p.off()}
	p.places[k] = p.i
	p.i++
	at := p.off()
	name, err := p.ownName("the action")
	if err != nil {
		return nil, err
	}
	if p.takeOp(".") {
		if k.Use = p.contract.use(name); k.Use == nil {
			aliases := slicesx.Map(p.contract.Uses, func(u Use) string { return u.Alias })
			return nil, p.Fail(codeUnknown, at, "write this before the action: USE contract AS "+name+";", "there is no USE … AS %s%s", name, aergosql.DidYouMean(name, aliases))
		}
		if name, err = p.ownName("the action"); err != nil {
			return nil, err
		}
	}
	k.Action = name
	return k, p.callArgs(k)
}

// callArgs parses (expr, …, name => expr, …);
func (p *parser) callArgs(k *Call) (err error) {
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

func (p *parser) callArg(k *Call) (cut [2]int, err error) {
	at := p.off()
	x := CallArg{}
	p.i++
	named := p.arrow()
	p.i--
	if named {
		if x.Name, err = p.ownName("a parameter, as in CALL b.pay(n => 3)"); err != nil {
			return cut, err
		}
		p.i += 2
	}
	switch {
	case named && slices.ContainsFunc(k.Args, func(y CallArg) bool { return y.Name == x.Name }):
		return cut, p.Fail(codeSchema, at, "remove one of them", "the name %s is used twice", x.Name)
	case !named && len(k.Args) > 0 && k.Args[len(k.Args)-1].Name != "":
		return cut, p.Fail(codeSyntax, at, "write parameter => value here, too", "a value without a name cannot follow a value with a name")
	case len(k.Args) >= maxParams:
		return cut, p.Fail(codeLimit, at, "pass one JSON text instead", "more than %d arguments", maxParams)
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
		v, ok := literal(p.Val(i), p.Tokens[i].Kind, p.Op(cut[0], "-"))
		if ok && (!signed || isInteger(v)) {
			x.Constant, x.Value = true, v
		}
	}
	k.Args = append(k.Args, x)
	return cut, nil
}
