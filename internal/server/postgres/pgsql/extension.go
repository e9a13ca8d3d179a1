package pgsql

import (
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
)

// This file has what a ledger adds to PostgreSQL: actions, the functions on its history, system values, and the functions of SQLite and of contracts.

// systemValue translates a value such as @caller, which PostgreSQL reads as the absolute value of a column. It returns nil if there is such a column.
func (t *translator) systemValue(op string, operand *ast.Node, in *scope) *expr {
	names := Names(operand.GetColumnRef().GetFields())
	if op != "@" || len(names) != 1 || in.find(names[0]) != nil {
		return nil
	} else if r := t.catalog.Routine("", op+names[0]); r != nil {
		t.ledger = true
		return t.node(ColumnOf(r.Results[0]).Type, op+names[0])
	}
	return nil
}

// routines gives the binder of dialect 2 the functions of a catalog.
type routines struct{ Catalog }

func (routines) Table(_, _, _ string) *sqltype.Table { return nil }

// extension returns a function that PostgreSQL lacks, or nil. The binder of dialect 2 knows its types.
func (t *translator) extension(name string, args []*expr) (*pgvalue.Func, []*expr) {
	if !sqltype.IsSQLite(name) && (t.catalog.Routine("", name) == nil || !plainName().MatchString(name)) {
		return nil, nil
	}
	declared := slicesx.Map(args, func(e *expr) sqltype.Type {
		if scalar(e).Type == pgvalue.Unknown && e.cell == nil {
			return sqltype.Unknown
		}
		return sqltype.OfKind(e.Kind)
	})
	operands := numbered("?", len(args))
	for i, e := range args {
		operands[i] = typed(operands[i], e.Type)
	}
	d, err := sqltype.Describe("SELECT "+name+"("+commas(operands)+")", declared, routines{t.catalog})
	if err != nil || len(d.Columns) != 1 {
		panic(errorf("42883", "%s does not exist", signature(name, args)))
	}
	for i, e := range args {
		args[i] = t.asParameter(e, sqltype.Column{Type: d.Params[i]})
	}
	result := ColumnOf(d.Columns[0])
	f := &pgvalue.Func{Name: name, Params: typesOf(args), Result: result.Type.Type, SQL: result.read(name + "$($*)")}
	t.Extension = true
	if t.ledger = t.ledger || len(t.Reads) == 0; sqltype.IsAggregate(name) {
		f.Form = pgvalue.Aggregate
	}
	return f, args
}

// read returns the SQL for the value of a column.
func (c *Column) read(sql string) string {
	if c.Loose {
		return "CAST(" + sql + " AS TEXT)"
	}
	return padded(sql, c.Type)
}

// asParameter gives an argument without a type that of a routine's parameter. The routine checks the others.
func (t *translator) asParameter(e *expr, p sqltype.Column) *expr {
	if e.Type == pgvalue.Unknown {
		return t.settle(e, ColumnOf(p).Type.Type)
	}
	return scalar(e)
}

// action translates CALL.
func (t *translator) action(n *ast.FuncCall) string {
	schema, name := Qualified(n.Funcname)
	r := t.catalog.Routine(schema, name)
	if r == nil || schema == "" {
		panic(errorf("42883", "procedure %s does not exist", builtIn(n.Funcname)))
	}
	args, names := t.callArguments(n, &scope{clause: "CALL arguments"})
	list := make([]string, len(args))
	for i, e := range args {
		var param sqltype.Column
		if named := i - (len(args) - len(names)); named >= 0 {
			list[i], param = names[named]+" => ", slicesx.Find(r.Params, func(p sqltype.Column) bool { return p.Name == names[named] })
			if param.Name == "" {
				panic(errorf("42883", "procedure %s.%s has no parameter %q", schema, name, names[named]))
			}
		} else if i < len(r.Params) {
			param = r.Params[i]
		}
		list[i] += t.asParameter(e, param).sql
	}
	if t.Verb, t.ledger = "CALL", true; len(r.Results) > 0 {
		t.Columns = slicesx.Map(r.Results, ColumnOf)
	}
	return "CALL " + schema + "." + name + "(" + commas(list) + ")"
}

// tableFunction translates a function of the ledger in FROM, such as txs(). ok is false for any other function.
func (t *translator) tableFunction(n *ast.RangeFunction, call *ast.FuncCall, in *scope) (s source, ok bool) {
	name := builtIn(call.Funcname)
	r := t.catalog.Routine("", name)
	if r == nil || len(r.Results) < 2 {
		return s, false
	}
	args, names := t.callArguments(call, in)
	refuseIf(names != nil || n.Ordinality, "a named argument or WITH ORDINALITY for "+name)
	params := slicesx.Map(r.Params, ColumnOf)
	if r.Keyed && len(args) > 0 {
		params = append(params[:1], t.keyOf(args[0])...)
	}
	for i, e := range args {
		if i < len(params) && e.Type == pgvalue.Unknown {
			e = t.settle(e, params[i].Type.Type)
		}
		args[i] = t.known(e)
	}
	t.ledger = true
	s = t.rangeOf(&Relation{Name: name, Columns: slicesx.Map(r.Results, ColumnOf)}, n.Alias, in)
	s.sql = name + "(" + commas(sqlOf(args)) + ") AS " + s.sql
	return s, true
}

// keyOf returns the key columns of the table that a constant names, or nil.
func (t *translator) keyOf(table *expr) []Column {
	name, _ := table.cell.(string)
	dot := strings.LastIndex(name, ".")
	if r, _ := t.catalog.Relation(name[:max(dot, 0)], name[dot+1:], ""); r != nil { // the function reports what is wrong
		return slicesx.Map(r.Key, func(name string) Column { return *r.Column(name) })
	}
	return nil
}
