package deployplan

import (
	"cmp"
	"maps"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// An origin is a column of a table with read rules. A value depends on all columns and variables that its SQL names.
type origin struct {
	contract *ir.Contract
	table    *ir.Table
	column   int
}

// argument stands for all that the arguments of an action depend on.
var argument = origin{}

type origins map[origin]bool

// An outlet is a way on which a value leaves an action.
type outlet int

const (
	returned outlet = iota
	emitted
	reported // in the text of a REQUIRE or RAISE
	copied   // to cells that all readers see
	outlets
)

// flow says what the variables and outlets of an action depend on.
type flow struct {
	variables map[string]origins // the row of a FOR is one variable
	outlets   [outlets]origins
}

// tracer finds the flows of actions. It ignores the order of statements, and repeats them until nothing grows.
type tracer struct {
	contracts []*ir.Contract
	old       *ir.Contract // the previous version, while a migration is traced
	flows     map[*ir.Action]*flow
	views     map[*ir.Object]origins
	grown     bool
	err       error
}

// traceFlows finds the flow of each action of some contracts.
func traceFlows(contracts []*ir.Contract) *tracer {
	t := &tracer{contracts: contracts, flows: map[*ir.Action]*flow{}, views: map[*ir.Object]origins{}, grown: true}
	for _, c := range contracts {
		for _, a := range c.Actions {
			t.flows[a] = &flow{variables: map[string]origins{}}
			for _, p := range a.Params {
				t.flows[a].variables[p.Name] = origins{argument: true}
			}
		}
	}
	for t.grown {
		t.grown = false
		for _, c := range contracts {
			for _, a := range c.Actions {
				t.statements(c, t.flows[a], a.Body, nil)
			}
		}
	}
	return t
}

// migration returns the flow of a migration. Only the contract's owner gets its results and errors.
func (t *tracer) migration(old, next *ir.Contract, m *ir.Migration) *flow {
	f := &flow{variables: map[string]origins{}}
	for t.old, t.grown = old, true; t.grown; {
		t.grown = false
		t.statements(next, f, m.Body, nil)
	}
	f.outlets[returned], f.outlets[reported] = nil, nil
	return f
}

// statements traces a body. Whether it runs depends on control.
func (t *tracer) statements(c *ir.Contract, f *flow, body []ir.Statement, control origins) {
	of := func(q *ir.Query) origins { return union(t.query(c, f, q), control) }
	for _, st := range body {
		switch {
		case st.Query != nil:
			if st.Query.ReadOnly {
				t.send(f, returned, of(st.Query))
			} else if len(ir.TypingOf(st.Query).Results) > 0 {
				t.send(f, returned, union(t.returning(c, f, st.Query), control))
			}
			if !st.Query.ReadOnly {
				t.write(c, f, st.Query, control)
			}
		case st.Return != nil && st.Return.Value != nil:
			t.send(f, returned, of(st.Return.Value))
		case st.Emit != nil:
			t.send(f, emitted, of(st.Emit.Values))
		case st.Require != nil:
			t.send(f, reported, t.query(c, f, st.Require.Else))
		case st.Let != nil:
			t.assign(f, st.Let.Name, of(st.Let.Value))
		case st.If != nil:
			t.statements(c, f, st.If.Then, of(st.If.Cond))
			t.statements(c, f, st.If.Else, of(st.If.Cond))
		case st.For != nil:
			t.assign(f, st.For.Row, of(st.For.Rows))
			t.statements(c, f, st.For.Body, of(st.For.Rows))
		case st.Call != nil:
			t.call(c, f, st.Call, of(st.Call.Values))
		}
	}
}

// call adds the flow of a called action. Its result reaches only the variable of the CALL.
func (t *tracer) call(c *ir.Contract, f *flow, k *ir.Call, arguments origins) {
	if k.Use != nil {
		c = slicesx.Find(t.contracts, func(c *ir.Contract) bool { return c.Name == k.Use.Contract })
	}
	if c == nil || c.Action(k.Action) == nil {
		return // a system contract, or a call that fails
	}
	for to, from := range t.flows[c.Action(k.Action)].outlets {
		if from = maps.Clone(from); from[argument] {
			delete(from, argument)
			maps.Copy(from, arguments)
		}
		if outlet(to) == returned {
			t.assign(f, k.Into, from)
		} else {
			t.send(f, outlet(to), from)
		}
	}
}

// query returns what a query, which may be nil, depends on.
func (t *tracer) query(c *ir.Contract, f *flow, q *ir.Query) origins {
	if q == nil {
		return nil
	}
	found := t.columns(c, ir.UsesOf(q))
	for _, param := range q.Params {
		maps.Copy(found, f.parameter(param))
	}
	return found
}

// parameter returns what a parameter of a query depends on.
func (f *flow) parameter(written string) origins {
	name, _, _ := strings.Cut(strings.TrimPrefix(written, ":"), "$")
	return f.variables[name]
}

// columns returns the origins among some names. A view stands for all that it reads, and a table without a column for its key.
func (t *tracer) columns(c *ir.Contract, uses []sqltype.Use) origins {
	found, hasColumn := origins{}, map[origin]bool{} // by the key of a table
	for _, u := range uses {
		version := c
		if t.old != nil && u.Table.Schema == ir.OldSchema {
			version = t.old
		}
		table := version.Table(u.Table.Name)
		if table == nil {
			maps.Copy(found, t.view(c, ir.FindObject(c, "view", u.Table.Name)))
		} else if version.ReadRulesOn(table) != nil {
			key := origin{version, table, table.Key[0]}
			hasColumn[key] = hasColumn[key] || u.Column != ""
			if i := ir.ColumnIndex(table, u.Column); i >= 0 {
				found[origin{version, table, i}] = true
			}
		}
	}
	for key, has := range hasColumn {
		if !has {
			found[key] = true
		}
	}
	return found
}

func (t *tracer) view(c *ir.Contract, view *ir.Object) origins {
	if t.views[view] == nil {
		bound, err := sqltype.Bind(view.Statement(), sqltype.Env{Schema: compiler.SchemaOf(c), Replayed: true})
		t.err = cmp.Or(t.err, err)
		t.views[view] = t.columns(c, bound.Uses)
	}
	return t.views[view]
}

func (t *tracer) send(f *flow, to outlet, from origins) { f.outlets[to] = t.grow(f.outlets[to], from) }

func (t *tracer) assign(f *flow, variable string, from origins) {
	f.variables[variable] = t.grow(f.variables[variable], from)
}

func (t *tracer) grow(set, more origins) origins {
	all := union(set, more)
	t.grown = t.grown || len(all) > len(set)
	return all
}

func union(a, b origins) origins {
	all := origins{}
	maps.Copy(all, a)
	maps.Copy(all, b)
	return all
}
