package pgcatalog

import (
	"slices"
	"strings"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// function computes a cell.
type function func(*model, arguments) (any, error)

// arguments are cells. The methods return zero for one that is missing or has another type.
type arguments []any

func argument[T any](a arguments, i int) (v T) {
	if i < len(a) {
		v, _ = a[i].(T)
	}
	return v
}

func (a arguments) text(i int) string  { return argument[string](a, i) }
func (a arguments) number(i int) int64 { return argument[int64](a, i) }
func (a arguments) flag(i int) bool    { return argument[bool](a, i) }

type overload struct {
	pgvalue.Func
	run function // nil if it has Call
}

// library has overloads by their names.
type library map[string][]overload

var functions = sync.OnceValue(func() library {
	l := library{}
	l.addSession()
	l.addNames()
	l.addDefinitions()
	l.addSizes()
	l.addAbsent()
	l.addHelpers()
	l.addPrivileges()
	return l
})

// define adds the overloads of a signature such as "f|g(oid|text bool?) text". A bar separates choices, and a call may end before a parameter with
// a question mark. A result in the form of columnsOf is a set.
func (l library) define(signature string, run function) {
	names, rest, _ := strings.Cut(signature, "(")
	params, result, _ := strings.Cut(rest, ") ")
	f := pgvalue.Func{Result: pgvalue.Named(result)}
	if f.Result == nil {
		f.Columns = slicesx.Map(columnsOf(strings.Fields(result)...), func(c pgsql.Column) pgvalue.Field { return pgvalue.Field{Name: c.Name, Type: c.Type.Type} })
		f.Form, f.Result = pgvalue.Set, pgvalue.Record
	}
	for f.Name = range strings.SplitSeq(names, "|") {
		l.expand(overload{f, run}, strings.Fields(params))
	}
}

func (l library) expand(f overload, params []string) {
	if len(params) == 0 || strings.HasSuffix(params[0], "?") {
		l[f.Name] = append(l[f.Name], f)
	}
	if before := slices.Clip(f.Params); len(params) > 0 {
		for name := range strings.SplitSeq(strings.TrimSuffix(params[0], "?"), "|") {
			f.Params = append(before, pgvalue.Named(name))
			l.expand(f, params[1:])
		}
	}
}

// Functions returns the overloads of a function on the catalog, or of version, current_user and the like. They can also run inside a statement on the ledger.
func (c *Catalog) Functions(name string) (list []*pgvalue.Func) {
	for _, f := range functions()[name] {
		if list = append(list, &f.Func); f.run == nil {
			continue
		}
		f.Call = func(_ []pgvalue.Sized, args []any) (any, error) {
			m, err := c.current()
			if err != nil {
				return nil, err
			}
			return f.run(m, args)
		}
	}
	return list
}

func always(cell any) function { return func(*model, arguments) (any, error) { return cell, nil } }

// about returns a function whose first argument is the OID of a T. It gives NULL for any other.
func about[T any](fn func(*model, T, arguments) any) function {
	return func(m *model, a arguments) (any, error) {
		if x, is := m.objects[a.number(0)].(T); is {
			return fn(m, x, a), nil
		}
		return nil, nil
	}
}

// eachElement returns the set of the rows that the elements of an array give.
func eachElement(t *pgvalue.Type, array string, rowsOf func(i int, cell any) [][]any) (any, error) {
	const maxRows = 100_000
	cells, err := t.Elements(array)
	if err != nil {
		return nil, err
	}
	var rows [][]any
	for i, cell := range cells {
		if rows = append(rows, rowsOf(i, cell)...); len(rows) > maxRows {
			return nil, errMemory
		}
	}
	return pgvalue.Rows(rows)
}
