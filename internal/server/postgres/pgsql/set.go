package pgsql

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// set is a call that gives rows in the form of pgvalue.Rows. SQLite's json_each makes a table of them.
type set struct {
	sql     string
	columns []Column // one without a name, if the function returns plain values
}

func (t *translator) setOf(f *pgvalue.Func, result pgvalue.Sized, args []*expr) set {
	s := set{t.scalarCall(f, result, args).sql, []Column{{Type: result}}}
	if f.Columns != nil {
		s.columns = slicesx.Map(f.Columns, func(x pgvalue.Field) Column {
			if x.Type.IsPolymorphic() {
				x.Type = cmp.Or(args[0].Elem, args[0].Type)
			}
			return Column{Name: x.Name, Type: x.Type.Plain()}
		})
	}
	return s
}

// fieldOf returns value i of one such row.
func (t *translator) fieldOf(row string, i int, typ pgvalue.Sized) *expr {
	sql := fmt.Sprintf("json_extract(%s, '$[%d]')", row, i)
	if typ.Kind == sqlvalue.Blob {
		sql = "unhex(" + sql + ")"
	}
	return t.node(typ, typed(sql, typ.Type))
}

// eachRow returns the table that has the rows of some sets side by side.
func eachRow(sets []set, alias string) string {
	rows := sets[0].sql
	if len(sets) > 1 {
		rows = "pg_zip(" + commas(slicesx.Map(sets, func(s set) string { return fmt.Sprint(s.sql, ", ", len(s.columns)) })) + ")"
	}
	return "json_each(" + rows + ") AS " + alias
}

// setTable returns some sets as an entry of FROM.
func (t *translator) setTable(sets []set, name string, ordinality bool, as *ast.Alias, in *scope) source {
	r, alias := &Relation{Name: name}, t.alias("pg_set")
	for _, s := range sets {
		r.Columns = append(r.Columns, s.columns...)
	}
	values := len(r.Columns)
	if ordinality {
		r.Columns = append(r.Columns, Column{Name: "ordinality", Type: pgvalue.Int8.Plain(), NotNull: true})
	}
	s := t.rangeWith(r, as, in, eachRow(sets, alias), func(i int, c *Column) string {
		if i == values {
			return "(" + alias + ".key + 1)"
		}
		return t.fieldOf(alias+".value", i, c.Type).sql
	})
	s.tables[0].scalar = name != ""
	return s
}

func (t *translator) rangeFunction(n *ast.RangeFunction, in *scope) source {
	defer in.during("functions in FROM")()
	refuseIf(n.Coldeflist != nil, "a column definition list")
	refuseIf(n.IsRowsfrom, "ROWS FROM")
	node := n.Functions[0].GetList().Items[0]
	call, name := node.GetFuncCall(), t.columnName(node)
	var sets []set
	if call != nil {
		if s, ok := t.tableFunction(n, call, in); ok {
			return s
		}
		sets = t.setsOf(call, in)
	}
	if sets == nil {
		e := t.known(t.expr(node, in))
		sets = []set{{"(SELECT pg_rows(pg_collect(pg_1)) FROM (SELECT " + e.sql + " AS pg_1))", []Column{{Type: e.Sized}}}}
	}
	for _, s := range sets {
		if first := &s.columns[0]; len(sets) == 1 {
			first.Name = cmp.Or(first.Name, n.Alias.GetAliasname(), name)
		} else {
			first.Name = name
		}
	}
	return t.setTable(sets, name, n.Ordinality, n.Alias, in)
}

// setsOf translates a call in FROM, unless its function returns a single value. unnest gives a set for each argument.
func (t *translator) setsOf(n *ast.FuncCall, in *scope) (sets []set) {
	name := builtIn(n.Funcname)
	if all, _ := t.overloads(name); !slices.ContainsFunc(all, func(f *pgvalue.Func) bool { return f.Form == pgvalue.Set }) {
		return nil
	}
	args, names := t.callArguments(n, in)
	calls := [][]*expr{args}
	if name == "unnest" && len(args) > 1 {
		calls = slices.Collect(slices.Chunk(args, 1))
	}
	return slicesx.Map(calls, func(args []*expr) set {
		f, args, result := t.resolve(name, args, names)
		return t.setOf(f, result, args)
	})
}

// selectSet translates a set-returning function in the select list. The query joins its rows to the others.
func (t *translator) selectSet(s set, in *scope) *expr {
	refuseIf(in.clause != "", "a set-returning function in "+in.clause)
	if in.counts.sets++; in.sets == nil {
		in.setTable = t.alias("pg_set")
	}
	at := slices.IndexFunc(in.sets, func(x set) bool { return x.sql == s.sql })
	if at < 0 {
		at, in.sets = len(in.sets), append(in.sets, s)
	}
	var values []*expr
	for i, c := range s.columns {
		values = append(values, t.fieldOf(in.setTable+".value", i+slicesx.Sum(in.sets[:at], func(x set) int { return len(x.columns) }), c.Type))
	}
	if len(values) == 1 {
		return values[0]
	}
	return t.row(slicesx.Map(s.columns, func(c Column) string { return c.Name }), values)
}
