package query

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// TableFunction is a function that a query can read like a table:
//
//	SELECT number, block FROM log('main') WHERE producer = ?1
//
// The caller of a query supplies its functions, because a state knows no history. Actions cannot
// use them. name(…) in a query is the function even if a contract has a table of that name; if the
// query also reads that contract, write main.log() for the function.
type TableFunction struct {
	// Schema makes the function a table schema.name, which queries read without parentheses and
	// arguments. No contract may have the schema's name: see [ir.QuerySchema].
	Schema string
	Name   string
	// Params are the parameters in order. A parameter with HasDefault is optional.
	Params []ir.Param
	// Columns are the columns of the rows.
	Columns []ir.Param
	// Hidden are columns that a query gets only by name, and not by *. For Rows, they follow Columns.
	Hidden []ir.Param
	// Lookups are columns for which Rows can use a value to read less, if the query gives one
	// (column = value, or a join). SQLite checks the condition again, so Rows may ignore it.
	Lookups []string
	// Rows calls yield for each row, until there are no more or yield returns false. args has the
	// given arguments and look-ups by name, never nil, since NULL matches no rows. A row is a
	// function that gives the value of column i (nil, int64, float64, string or []byte). It is
	// called only for columns that the query reads, and not after the next yield.
	Rows func(ctx context.Context, args map[string]any, yield func(column func(i int) (any, error)) bool) error
}

// register registers the functions that sql calls on the connection, and tells whether there are any.
func register(ctx context.Context, conn *sqlite.Conn, functions []TableFunction, sql string) (called bool, err error) {
	if len(functions) == 0 {
		return false, nil
	}
	toks := aergosql.Split(sql)
	for i := 0; i+1 < len(toks); i++ {
		if next := toks[i+1]; sql[next.Start:next.End] != "(" {
			continue
		}
		name := nameOf(sql, toks[i])
		for f := range functions {
			if functions[f].Name == name && functions[f].Schema == "" {
				if err := conn.CreateModule(name, &functionTable{ctx, &functions[f]}); err != nil {
					return false, fmt.Errorf("opening %s() for a query: %w", name, err)
				}
				called = true
			}
		}
	}
	return called, nil
}

// attachTables attaches a schema with its functions as tables. It gives false if the schema has none.
func attachTables(ctx context.Context, conn *sqlite.Conn, functions []TableFunction, schema string) (bool, error) {
	found := false
	for i := range functions {
		f := &functions[i]
		if f.Schema != schema {
			continue
		}
		if !found {
			if err := conn.Exec("ATTACH ':memory:' AS " + aergosql.Name(schema)); err != nil {
				return false, err
			}
			found = true
		}
		module := "aergo_" + schema + "_" + f.Name
		if err := conn.CreateModule(module, &functionTable{ctx, f}); err != nil {
			return false, err
		}
		if err := conn.Exec("CREATE VIRTUAL TABLE " + aergosql.Name(schema) + "." + aergosql.Name(f.Name) + " USING " + module); err != nil {
			return false, err
		}
	}
	return found, nil
}

// functionTable is a function on one connection. Its parameters are hidden columns after the
// others, as SQLite requires for table-valued functions. The columns of Hidden come last.
type functionTable struct {
	ctx context.Context
	*TableFunction
}

func (f *functionTable) Connect(string, []string) (string, sqlite.Table, error) {
	columns := slicesx.Map(f.Columns, func(c ir.Param) string { return aergosql.Name(c.Name) + " " + c.Type })
	for _, p := range f.Params {
		columns = append(columns, aergosql.Name(p.Name)+" HIDDEN")
	}
	for _, c := range f.Hidden {
		columns = append(columns, aergosql.Name(c.Name)+" "+c.Type+" HIDDEN")
	}
	return "CREATE TABLE x(" + strings.Join(columns, ",") + ")", f, nil
}

// name gives the name of a column or a parameter.
func (f *functionTable) name(column int) string {
	if column < len(f.Columns) {
		return f.Columns[column].Name
	}
	return f.Params[column-len(f.Columns)].Name
}

// impossible is the cost of a plan without a required argument. Another plan has the argument: it
// comes from a table that must be read first.
const impossible = 1e18

// BestIndex implements sqlite.Table. The plan is a text with one character for each argument of
// Filter: the column that must equal the argument, counted from 'A'.
func (f *functionTable) BestIndex(info *sqlite.IndexInfo) error {
	cost := 1e6
	var plan []rune
	for i := range info.Constraints {
		k := &info.Constraints[i]
		if k.Column >= len(f.Columns)+len(f.Params) { // one of Hidden
			continue
		}
		argument := k.Column >= len(f.Columns) // its collation does not matter, and a DECIMAL brings one
		if k.Op != sqlite.EQ || k.Column < 0 || !argument && k.Collation != "" && k.Collation != "BINARY" {
			continue
		}
		if !argument && !slices.Contains(f.Lookups, f.Columns[k.Column].Name) || slices.Contains(plan, rune('A'+k.Column)) {
			continue
		}
		if !k.Usable {
			if argument {
				cost = impossible
			}
			continue
		}
		plan = append(plan, rune('A'+k.Column))
		k.ArgIndex, k.Omit = len(plan), argument
		if !argument && cost < impossible {
			cost = min(cost, 100)
		}
	}
	info.IdxStr = string(plan)
	info.EstimatedCost, info.EstimatedRows = cost, int64(min(cost, 1e6))
	return nil
}

func (f *functionTable) Open() (sqlite.Cursor, error) {
	return &functionCursor{f: f, stop: func() {}}, nil
}

// functionCursor reads the rows of one call. The function pushes rows and SQLite pulls them;
// iter.Pull2 converts between the two.
type functionCursor struct {
	f      *functionTable
	args   map[string]any
	next   func() (func(int) (any, error), error, bool)
	stop   func()
	column func(int) (any, error) // nil at the end
	n      int64
}

func (c *functionCursor) Filter(plan string, args []any) error {
	c.stop()
	c.stop, c.column, c.n, c.args = func() {}, nil, 0, map[string]any{}
	for i, at := range []rune(plan) {
		if args[i] == nil {
			return nil // NULL equals nothing
		}
		c.args[c.f.name(int(at-'A'))] = args[i]
	}
	for _, p := range c.f.Params {
		if _, ok := c.args[p.Name]; !ok && !p.HasDefault {
			return fault.New(fault.InvalidQuery, "", "%s() needs an argument: %s", c.f.Name, p.Name)
		}
	}
	c.next, c.stop = iter.Pull2(func(yield func(func(int) (any, error), error) bool) {
		more := true
		err := c.f.Rows(c.f.ctx, c.args, func(column func(int) (any, error)) bool {
			more = yield(column, nil)
			return more
		})
		if err != nil && more {
			yield(nil, err)
		}
	})
	return c.Next()
}

func (c *functionCursor) Next() (err error) {
	c.n++
	c.column, err, _ = c.next()
	return err
}

func (c *functionCursor) EOF() bool { return c.column == nil }

func (c *functionCursor) Column(r *sqlite.Result, i int) error {
	if i >= len(c.f.Columns)+len(c.f.Params) {
		i -= len(c.f.Params)
	} else if i >= len(c.f.Columns) {
		return r.Set(c.args[c.f.name(i)])
	}
	v, err := c.column(i)
	if err != nil {
		return err
	}
	return r.Set(v)
}

// Rowid implements sqlite.Cursor: the number of the row in this call.
func (c *functionCursor) Rowid() (int64, error) { return c.n, nil }

func (c *functionCursor) Close() error {
	c.stop()
	return nil
}
