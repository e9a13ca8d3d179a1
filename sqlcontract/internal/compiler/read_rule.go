package compiler

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// caller is the only parameter that the condition of a read rule may use.
const caller = "@caller"

// readRuleTokens says where a READ RULE is in the source.
type readRuleTokens struct {
	table    int
	from, to int // the condition; both 0 without one
}

// readRule parses READ RULE ON table [(columns)] FOR PUBLIC | ROLE (roles) | OWNER [WHERE condition];
func (p *parser) readRule() (err error) {
	if p.Dialect < 2 {
		return p.Fail(fault.ContractSyntax, p.off(), "begin the contract with DIALECT 2;", "READ RULE needs dialect 2")
	}
	if len(p.contract.ReadRules) >= p.limit(maxRules) {
		return p.Fail(fault.ContractTooLarge, p.off(), "split the contract", "more than %d read rules", p.limit(maxRules))
	}
	r := ir.ReadRule{Line: p.Line(p.i)}
	if err := p.expect("READ", "RULE", "ON"); err != nil {
		return err
	}
	at := readRuleTokens{table: p.i}
	if r.Table, err = p.name("the table"); err != nil {
		return err
	}
	if p.Op(p.i, "(") {
		if r.Columns, err = p.columnList(); err != nil {
			return err
		}
	}
	if err := p.readers(&r); err != nil {
		return err
	}
	if r.For == ir.Owner && (r.Columns != nil || p.is("WHERE")) {
		return p.Fail(fault.InvalidSchema, p.Offset(at.table), "to hide some columns or rows, list the others in a rule FOR PUBLIC", "the owner sees all columns and rows, so a rule FOR OWNER cannot choose any")
	}
	if p.take("WHERE") {
		cut, err := p.expression(nil)
		if err != nil {
			return err
		}
		at.from, at.to = cut[0], cut[1]
		r.Where = p.Text[p.Offset(at.from):p.Tokens[at.to-1].End]
	}
	p.contract.ReadRules, p.readRules = append(p.contract.ReadRules, r), append(p.readRules, at)
	return p.expect(";")
}

// readers parses the FOR of a read rule.
func (p *parser) readers(r *ir.ReadRule) error {
	err := p.expect("FOR")
	switch {
	case err != nil:
	case p.take("PUBLIC"):
		r.For = ir.Public
	case p.take("OWNER"):
		r.For = ir.Owner
	case p.take("ROLE"):
		r.For = ir.Role
		r.Roles, err = p.roles()
	default:
		err = p.unexpected("expected PUBLIC, ROLE (…) or OWNER")
	}
	return err
}

// checkReadRules checks the READ RULEs against the schema, and compiles their conditions.
func (c *compiler) checkReadRules() error {
	count := map[*ir.Table]int{}
	for i, at := range c.readRules {
		r, offset := &c.contract.ReadRules[i], c.Offset(at.table)
		t, err := c.ruledTable(r, offset)
		if err != nil {
			return err
		}
		if count[t]++; count[t] > maxReadRules {
			return c.Fail(fault.ContractTooLarge, offset, "name several roles in one rule, or join conditions with OR", "more than %d read rules for one table", maxReadRules)
		}
		r.Table = t.Name
		spell(t, r.Columns)
		ir.FilterOf(r).CallerColumn = c.callerColumn(t, at)
		if r.Where == "" {
			continue
		}
		if err := c.filter(r, t, at); err != nil {
			return err
		}
	}
	return nil
}

// ruledTable finds the table of a rule, and checks the rule's columns.
func (c *compiler) ruledTable(r *ir.ReadRule, at int) (*ir.Table, error) {
	t := c.contract.Table(r.Table)
	if t == nil && ir.HasRelation(c.contract, r.Table) {
		return nil, c.Fail(fault.InvalidSchema, at, "write rules for its tables; they hold in the view too", "%s is a view", r.Table)
	} else if t == nil {
		return nil, c.Fail(fault.UnknownName, at, "", "the table of the read rule does not exist: %s%s", r.Table, aergosql.DidYouMean(r.Table, c.tableNames()))
	}
	for _, name := range r.Columns {
		if col, err := c.column(t, name, at); err != nil {
			return nil, err
		} else if col.Generated {
			return nil, c.generatedInRule(t, name, at)
		}
	}
	return t, nil
}

func (c *compiler) generatedInRule(t *ir.Table, column string, at int) error {
	return c.Fail(fault.InvalidSchema, at, "name the columns from which it is computed", "a read rule cannot name the generated column %s.%s", t.Name, column)
}

// callerColumn returns the column if a condition only compares a TEXT column with @caller, and otherwise -1.
func (c *compiler) callerColumn(t *ir.Table, at readRuleTokens) int {
	if at.to-at.from != 3 || !c.Op(at.from+1, "=") {
		return -1
	}
	name, value := at.from, at.from+2
	if c.Tokens[name].Kind == aergosql.Variable {
		name, value = value, name
	}
	if kind := c.Tokens[name].Kind; kind != aergosql.Word && kind != aergosql.Quoted || aergosql.Fold(c.Val(value)) != caller {
		return -1
	}
	if i := ir.ColumnIndex(t, aergosql.NameOf(c.Val(name))); i >= 0 && t.Columns[i].Type == "TEXT" {
		return i
	}
	return -1
}

// filter binds and prepares the condition of a rule.
func (c *compiler) filter(r *ir.ReadRule, t *ir.Table, at readRuleTokens) error {
	start, sql := c.Offset(at.from), []byte(r.Where)
	for i := at.from; i < at.to; i++ {
		switch {
		case c.Has(i, "INDEXED", "BY"):
			return c.Fail(fault.InvalidSchema, c.Offset(i), "leave it out", "a read rule cannot use INDEXED BY")
		case c.Tokens[i].Kind != aergosql.Variable:
		case aergosql.Fold(c.Val(i)) == caller:
			copy(sql[c.Offset(i)-start:], caller)
		default:
			return c.Fail(fault.InvalidSchema, c.Offset(i), "store the value in a table, and read it with a subquery", "a read rule can use @caller, but not %s", c.Val(i))
		}
	}
	place := func(off int) int { return start + off }
	row, env := ir.TableRelation(c.contract, t), c.env(t.Name)
	env.Fixed, env.Param = true, func(string, int) sqltype.Type { return sqltype.Text }
	c.steps += uint64(len(sql))/workBytes + uint64(len(sql))*uint64(len(sql))/workLength
	bound, err := sqltype.BindExpression(string(sql), env, row, row, nil)
	if err != nil {
		return c.explainBinding(err, place)
	}
	f := ir.FilterOf(r)
	f.Offset, f.SQL = start, "("+bound.SQL+")"
	c.auth.noOwnFunctions = true
	st, err := c.prepare("SELECT 1 FROM " + aergosql.Name(t.Name) + " WHERE " + f.SQL)
	if err != nil {
		return c.explain(err, nil, at.from, at.to)
	}
	c.noteUses(bound.Uses, place)
	return cmp.Or(st.Finalize(), c.noteFilterReads(r, row, bound.Uses))
}

// noteFilterReads records the columns of the row and the tables that a condition reads.
func (c *compiler) noteFilterReads(r *ir.ReadRule, row *sqltype.Table, uses []sqltype.Use) error {
	f := ir.FilterOf(r)
	for _, u := range uses {
		t := c.contract.Table(u.Table.Name)
		if t == nil {
			return c.Fail(fault.InvalidSchema, u.Start, "read its tables", "a read rule cannot read the view %s", u.Table.Name)
		}
		switch i := ir.ColumnIndex(t, u.Column); {
		case i >= 0 && t.Columns[i].Generated && !u.Star:
			return c.generatedInRule(t, u.Column, u.Start)
		case u.Table != row:
			f.Tables = append(f.Tables, t.Name)
		case i >= 0:
			f.Columns = append(f.Columns, i)
		}
	}
	slices.Sort(f.Tables)
	slices.Sort(f.Columns)
	f.Tables, f.Columns, f.Subquery = slices.Compact(f.Tables), slices.Compact(f.Columns), len(f.Tables) > 0
	return nil
}
