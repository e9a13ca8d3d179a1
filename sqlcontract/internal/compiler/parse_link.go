package compiler

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// rowContexts are the values of the proven block, as in :row.@time.
var rowContexts = []string{"@height", "@ledger", "@time"}

// useLedger reads USE LEDGER link;
func (p *parser) useLedger() error {
	p.i += 2
	at := p.off()
	name, err := p.identifier("the link")
	if err != nil {
		return err
	}
	if slices.Contains(p.contract.Links, name) {
		return p.Fail(fault.InvalidSchema, at, "remove one of them", "USE LEDGER %s stands twice", name)
	}
	if p.contract.Links = append(p.contract.Links, name); len(p.contract.Links) > maxUses {
		return p.Fail(fault.ContractTooLarge, at, "write ROW OF *.contract.table, which takes rows of every link", "more than %d USE LEDGERs", maxUses)
	}
	return p.expect(";")
}

// rowOf reads [NO] ROW OF link.contract.table. The link may be *, and the contract @contract.
func (p *parser) rowOf() (o *ir.RowOf, err error) {
	o = &ir.RowOf{Link: ir.AnyLink, Contract: p.contract.Name, Absent: p.take("NO")}
	if err := p.expect("ROW", "OF"); err != nil {
		return nil, err
	}
	if at := p.off(); !p.takeOp(ir.AnyLink) {
		if o.Link, err = p.identifier("the link, as in ROW OF home.coin.sent"); err != nil {
			return nil, err
		}
		if !slices.Contains(p.contract.Links, o.Link) {
			return nil, p.Fail(fault.UnknownName, at, "write this before the action: USE LEDGER "+o.Link+";", "there is no USE LEDGER %s%s", o.Link, aergosql.DidYouMean(o.Link, p.contract.Links))
		}
	}
	if err := p.expect("."); err != nil {
		return nil, err
	}
	if p.i < len(p.Tokens) && aergosql.Fold(p.Val(p.i)) == "@contract" {
		p.i++
	} else if o.Contract, err = p.identifier("the contract, as in ROW OF home.coin.sent"); err != nil {
		return nil, err
	}
	if err := p.expect("."); err != nil {
		return nil, err
	}
	if o.Table, err = p.name("the table, as in ROW OF home.coin.sent"); err != nil {
		return nil, err
	}
	if p.is("DEFAULT") {
		return nil, p.Fail(fault.InvalidSchema, p.off(), "leave DEFAULT out", "a row of another ledger has no default, because it must be proven")
	}
	return o, nil
}

// provenColumn resolves :row.column or :row.@time at token i, like variable. The columns are those of the link, so they are
// checked when the action runs.
func (p *parser) provenColumn(o *ir.RowOf, i int) (name string, end int, err error) {
	x := aergosql.Fold(p.Val(i))
	if p.rowColumn(i) {
		col := aergosql.NameOf(p.Val(i + 2))
		if _, ok := aergosql.PlainName(col); !ok {
			return "", 0, p.Fail(fault.InvalidSchema, p.Tokens[i+2].Start, "use a-z, 0-9 and _, at most 63 characters", "%s is not a valid name", p.Val(i+2))
		}
		ir.AddColumnRead(o, col)
		return x + "$" + col + strings.Repeat(" ", len(p.Val(i+2))-len(col)), p.Tokens[i+2].End, nil
	}
	if i+2 < len(p.Tokens) {
		end = p.Tokens[i+2].End
		if context, ok := strings.CutPrefix(aergosql.Fold(p.Text[p.Tokens[i].End:end]), "."); ok && slices.Contains(rowContexts, context) {
			return x + "$$" + context[1:], end, nil
		}
	}
	return "", 0, p.Fail(fault.ContractSyntax, p.Tokens[i].Start, "write "+x+".column, "+x+".@ledger, "+x+".@height or "+x+".@time without blanks", "%s is a row of another ledger", x)
}
