package compiler

import (
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// queries prepares every query of the actions and invariants in source order, so that a FOR comes
// before its body, which may use the columns of its rows.
func (c *compiler) queries() error {
	for _, v := range c.contract.Invariants {
		if err := c.invariantTable(v); err != nil {
			return err
		}
	}
	return c.prepareAll(c.pending, nil)
}

// prepareAll binds and prepares queries. given has the types of the parameters of ad-hoc statements.
func (c *compiler) prepareAll(list []*pending, given variables) error {
	c.bindAll(list, given)
	for _, p := range list {
		if err := c.query(p); err != nil {
			return err
		}
	}
	return nil
}

// site names query n of an action within its contract.
func (p *pending) site(n int) string {
	if p.action == nil || ir.IsAdhoc(p.action.Name) {
		return strconv.Itoa(n)
	}
	return p.action.Name + " " + strconv.Itoa(n)
}

// place maps an offset in the query's SQL to the source.
func (p *pending) place(off int) int { return p.written(p.bound.Origin(off)) }

// written is place for the SQL before the binder has rewritten it.
func (p *pending) written(off int) int {
	at := p.q.Offset
	for _, s := range p.segments {
		if off >= s.sql {
			at = s.src + min(off-s.sql, s.n)
		}
	}
	return at
}

func (c *compiler) query(p *pending) error {
	for _, r := range p.refs {
		if !slices.Contains(r.row.columns, r.column) {
			return c.Fail(fault.UnknownName, r.off, "the row has "+strings.Join(r.row.columns, ", "), "the row %s has no column %s%s", r.row.name, r.column, aergosql.DidYouMean(r.column, r.row.columns))
		}
	}
	from, to := c.tokens(p)
	if c.Dialect < 2 && !c.auth.Once || strings.Contains(unicode15.ToUpper(p.q.SQL), "WITH") {
		c.steps += uint64(len(p.q.SQL)) * uint64(len(p.q.SQL)) / workLength
	}
	c.auth.noOwnFunctions = p.use == useCheck // a new version could change a function behind a protected INVARIANT
	st, err := c.prepare(p.q.SQL)
	if err == nil {
		defer st.Finalize()
	}
	if refusal := c.finishBinding(p, err); refusal != nil {
		return refusal
	}
	if err != nil {
		return c.explain(err, p.place, from, to)
	}
	p.q.ReadOnly = st.ReadOnly()
	if program, triggers := ir.ProgramOf(p.q), ir.CompilationOf(c.contract); c.Dialect < 2 {
		program.Scans = c.mayScan(from, to)
	} else {
		program.Scans = p.bound.Scans || !p.q.ReadOnly && triggers.TriggersScan
		program.Speculative = p.bound.Speculative || !p.q.ReadOnly && triggers.TriggersSpeculate
	}
	p.q.Literal = max(p.q.Literal, c.longest)
	if err := c.weigh(p.q); err != nil {
		return c.explain(err, p.place, from, to)
	}
	for i := len(p.q.Params); i < st.ParamCount(); i++ { // the binder has named those that it has numbered
		p.q.Params = append(p.q.Params, st.ParamName(i+1))
	}
	columns := st.ColumnCount()
	if !p.q.ReadOnly && p.use != useStatement {
		return c.Fail(fault.ContractSyntax, p.q.Offset, "write it as a statement of its own", "only a SELECT is allowed here")
	}
	if p.use == useCheck {
		return c.checkNoScan(p)
	}
	if a := p.action; a.ReadOnly && !p.q.ReadOnly {
		return c.Fail(fault.InvalidSchema, p.q.Offset, "leave READONLY out of the action", "the action %s is READONLY, but this statement writes", a.Name)
	}
	switch {
	case p.use == useRows:
		p.rows.columns = make([]string, 0, columns)
		for i := range columns {
			name := st.ColumnName(i)
			if c.Dialect > 1 {
				name = aergosql.Fold(name)
			}
			if aergosql.Fold(name) != name {
				if _, ok := aergosql.PlainName(name); ok {
					return c.Fail(fault.InvalidSchema, p.q.Offset, "write AS "+aergosql.Fold(name), "the column %s of the rows is not in lower case", name)
				}
			}
			if slices.Contains(p.rows.columns, name) {
				return c.Fail(fault.InvalidSchema, p.q.Offset, "give one of them another name with AS", "two columns of the rows are named %s", name)
			}
			p.rows.columns = append(p.rows.columns, name)
		}
	case ir.IsAdhoc(p.action.Name): // ad-hoc statements may return any columns
	case p.use == useReturn || p.use == useStatement && columns > 0:
		if n := len(p.action.Returns); c.old != nil {
			return c.Fail(fault.InvalidSchema, p.q.Offset, "use LET for a value, FOR for rows, or EMIT an event", "a MIGRATION has no caller who could get rows")
		} else if n == 0 {
			return c.Fail(fault.InvalidSchema, p.q.Offset, "declare RETURNS (name TYPE, …) before AS, or use LET", "this returns rows, but the action %s declares no RETURNS", p.action.Name)
		} else if n != columns {
			return c.Fail(fault.InvalidSchema, p.q.Offset, "", "this returns %s, but the RETURNS of %s declares %d", aergosql.Plural(columns, "column"), p.action.Name, n)
		}
	}
	return nil
}

// tokens gives the range of a query's tokens.
func (c *compiler) tokens(p *pending) (from, to int) {
	last := p.segments[len(p.segments)-1]
	from, _ = slices.BinarySearchFunc(c.Tokens, p.q.Offset, func(t aergosql.Token, off int) int { return t.Start - off })
	to, _ = slices.BinarySearchFunc(c.Tokens, last.src+last.n, func(t aergosql.Token, off int) int { return t.Start - off })
	return from, to
}

// weigh sets a query's weight from SQLite's program, which includes views, triggers, cascades and
// CHECKs.
func (c *compiler) weigh(q *ir.Query) error {
	program, err := c.rows("EXPLAIN "+q.SQL, 1, 5)
	if err != nil {
		return err
	}
	ir.ProgramOf(q).Instructions = len(program)
	c.steps += uint64(ir.ProgramOf(q).Instructions)
	ir.ProgramOf(q).Weight, err = sqlfunc.WeightOf(program)
	return err
}
