package compiler

import (
	"errors"
	"maps"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// contractSchema shows a contract to the binder, and the previous version to a MIGRATION.
type contractSchema struct{ now, old *ir.Contract }

// SchemaOf returns a contract as the binder sees it.
func SchemaOf(c *ir.Contract) sqltype.Schema { return contractSchema{now: c} }

// Table implements [sqltype.Schema].
func (s contractSchema) Table(schema, name, _ string) *sqltype.Table {
	if schema == "" || schema == s.now.Name {
		if t := ir.Relation(s.now, name); t != nil {
			return t
		}
	}
	if s.old == nil || schema != "" && schema != ir.OldSchema || s.old.Table(name) == nil {
		return nil
	}
	t := ir.Relation(s.old, name)
	t.Schema = ir.OldSchema
	return t
}

// Routine implements [sqltype.Schema].
func (s contractSchema) Routine(_, name string) *sqltype.Routine {
	f := s.now.Function(name)
	if f == nil {
		return nil
	}
	return &sqltype.Routine{Params: ir.TypedColumns(f.Params), Results: []sqltype.Column{{Type: sqltype.Named(f.Returns)}}}
}

// env returns the conditions under which the contract's SQL is bound.
func (c *compiler) env(site string) sqltype.Env {
	return sqltype.Env{Schema: contractSchema{c.contract, c.old}, Replayed: true, Once: c.auth.Once, Migrates: c.old != nil, Site: site, Cancelled: c.cancelled}
}

// noteUses moves the places of names into the source, and adds them to the contract's list.
func (c *compiler) noteUses(uses []sqltype.Use, place func(int) int) {
	for i, u := range uses {
		uses[i].Start = place(u.Start)
		uses[i].End = uses[i].Start + u.End - u.Start
	}
	c.uses = append(c.uses, uses...)
}

// bindingCodes are the error codes for the causes of the binder.
var bindingCodes = map[sqltype.Cause]string{
	sqltype.InvalidLiteral: fault.InvalidSchema, sqltype.Ambiguous: fault.InvalidSchema, sqltype.Mismatch: fault.InvalidSchema, sqltype.UnknownType: fault.InvalidSchema,
	sqltype.TooComplex: fault.ContractTooLarge, sqltype.Syntax: fault.ContractSyntax, sqltype.Unordered: fault.NotDeterministic,
}

// explainBinding turns an error of the binder into one for people. place maps an offset in the bound text to the source.
func (c *compiler) explainBinding(err error, place func(int) int) error {
	e, is := errors.AsType[*sqltype.Error](err)
	if !is {
		return err
	}
	if e.Cause == sqltype.Syntax {
		return c.explainMessage(e.What, lastName(e.What), place(e.Offset))
	}
	return c.Fail(bindingCodes[e.Cause], place(e.Offset), e.Advice, "%w", e)
}

// message returns the text of an error without SQLite's code.
func message(err error) string {
	if e, is := errors.AsType[*sqlite.Error](err); is {
		return e.Message
	}
	return err.Error()
}

// variables has the types of the parameters and variables of an action, by the names that SQLite sees.
type variables map[string]sqltype.Type

// maxTypePasses bounds how often an action is bound while the types of its variables grow.
const maxTypePasses = 6

// bindAll binds queries of dialect 2, which are in source order. given has the types of the parameters of ad-hoc statements.
func (c *compiler) bindAll(list []*pending, given variables) {
	for len(list) > 0 && c.Dialect > 1 {
		n := 1
		for n < len(list) && list[n].action == list[0].action {
			n++
		}
		c.bindAction(list[:n], given)
		list = list[n:]
	}
}

// bindAction binds the queries of one action. A variable has one type that holds all values that the action gives it, so the action is
// bound again if a later LET widens a type.
func (c *compiler) bindAction(list []*pending, given variables) {
	fixed, a := c.declaredTypes(list[0].action), list[0].action
	maps.Copy(fixed, given)
	vars := maps.Clone(fixed)
	for pass, changed := 1, true; changed && !c.overWorkLimit(); pass++ {
		changed = false
		for n, p := range list {
			c.bind(p, vars, n)
			if p.rows != nil {
				for _, column := range p.bound.Columns {
					vars[":"+p.rows.name+"$"+aergosql.Fold(column.Name)] = column.Type
				}
			}
			if p.let == "" || len(p.bound.Columns) != 1 {
				continue
			}
			name, t := ":"+p.let, p.bound.Columns[0].Type
			was, known := vars[name]
			if _, declared := fixed[name]; declared && (was.Extended() || t.Extended()) {
				continue
			}
			if vars[name] = t; known {
				vars[name] = holding(was, t)
				changed = changed || vars[name] != was
			}
		}
		if changed && pass == maxTypePasses {
			list[0].err = &sqltype.Error{Cause: sqltype.Ambiguous, What: "the types of the variables of " + a.Name + " depend on each other", Advice: "Declare them, as in LET :x DECIMAL = 0."}
			return
		}
	}
	for _, p := range list {
		if t := vars[":"+p.let]; p.let != "" && len(p.bound.Columns) == 1 && (t.Extended() || p.bound.Columns[0].Type.Extended()) {
			ir.TypingOf(p.q).Into = sqlvalue.Type{Kind: t.Kind()}
		}
		if typ := c.lets[a][p.let]; typ != "" {
			ir.TypingOf(p.q).Into = sqlvalue.Of(typ)
		}
	}
}

// declaredTypes returns the types that no expression decides: those of parameters, of variables that are declared with a type, and
// of the results of CALLs. It tells each CALL the type of its variable.
func (c *compiler) declaredTypes(a *ir.Action) variables {
	vars := variables{}
	if a == nil {
		return vars
	}
	for _, p := range a.Params {
		vars[":"+p.Name] = sqltype.Named(p.Type)
	}
	for name, typ := range c.lets[a] {
		vars[":"+name] = sqltype.Named(typ)
	}
	ir.EachCall(a, func(k *ir.Call) {
		if k.Into == "" {
			return
		}
		t, declared := vars[":"+k.Into]
		if to := c.contract.Action(k.Action); !declared && k.Use == nil && to != nil && len(to.Returns) == 1 {
			t = sqltype.Named(to.Returns[0].Type)
		}
		vars[":"+k.Into] = t
		if ir.ModeOf(k).Into = sqlvalue.Of(c.lets[a][k.Into]); t.Extended() && c.lets[a][k.Into] == "" {
			ir.ModeOf(k).Into.Kind = t.Kind()
		}
	})
	return vars
}

// holding returns the type of a variable that gets values of two types.
func holding(a, b sqltype.Type) sqltype.Type {
	switch {
	case a == b, b == sqltype.Null:
		return a
	case a == sqltype.Null:
		return b
	case !a.Extended() && !b.Extended() && a.Kind() == b.Kind():
		return max(a, b)
	case !a.Extended() && !b.Extended():
		return sqltype.Unknown
	case !a.Extended(), b.Extended() && sqlvalue.Converts(a.Kind(), b.Kind()) == sqlvalue.Implicit:
		return b
	}
	return a
}

// bind binds query n of an action. An error waits in p until the query is prepared, because a misspelled name is its likelier cause.
func (c *compiler) bind(p *pending, vars variables, n int) {
	typing := ir.TypingOf(p.q)
	if typing.Written == "" {
		typing.Written = p.q.SQL
	}
	c.steps += uint64(len(typing.Written)) / workBytes
	open := map[int]string{}
	env := c.env(p.site(n))
	env.Fixed, typing.Takes = p.use == useCheck, map[string]bool{}
	env.Adhoc = p.action != nil && ir.IsAdhoc(p.action.Name)
	env.Numbered = env.Adhoc && len(vars) > MaxArguments
	p.q.Params = nil
	env.Param = func(name string, number int) sqltype.Type {
		if env.Numbered {
			p.q.Params = append(p.q.Params, make([]string, max(0, number-len(p.q.Params)))...)
			p.q.Params[number-1] = name
		}
		t, known := vars[name]
		switch {
		case name[0] == '@':
			return ir.ContextType(name)
		case name[0] == '?': // the key of the row that an INVARIANT checks
			return sqltype.Unknown
		case !known && strings.Contains(name, "$$"): // :row.@time
			return ir.ContextType("@" + name[strings.LastIndexByte(name, '$')+1:])
		case !known && strings.Contains(name, "$"): // a column of another ledger
			t = sqltype.Open
		case !known: // nothing has set it yet
			t = sqltype.Null
		}
		if typing.Takes[name] = t.Extended() || t == sqltype.Real; t == sqltype.Open {
			open[number] = name
		}
		return t
	}
	p.bound, p.err = sqltype.Bind(typing.Written, env)
	p.q.SQL, typing.Results = p.bound.SQL, p.bound.Columns
	for number, t := range p.bound.Params {
		if open[number] == "" {
			continue
		}
		typing.Takes[open[number]] = true
		if p.settled == nil {
			p.settled = variables{}
		}
		p.settled[open[number]] = t
	}
}

// finishBinding completes a query that SQLite has prepared, or has failed to prepare with err.
func (c *compiler) finishBinding(p *pending, err error) error {
	if p.err != nil && (err == nil || !strings.Contains(message(err), "no such ") || strings.Contains(message(err), "no such function")) {
		return c.explainBinding(p.err, p.written)
	}
	if err != nil || c.Dialect < 2 {
		return nil
	}
	if r := p.bound.Columns; p.condition && len(r) == 1 && r[0].Type.Extended() && r[0].Type != sqltype.Boolean {
		return c.Fail(fault.InvalidSchema, p.q.Offset, "compare it with a value", "a condition is expected, but this is %s", r[0].Type.Kind())
	}
	c.noteUses(p.bound.Uses, p.written)
	ir.TypingOf(p.q).Uses = p.bound.Uses
	return nil
}
