package access

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// An Index runs a Search on a working tree or a fork, which has the secondary indexes that the state map lacks. It returns the state that the
// file had, which may be any with this version of the contract, and the number of SQLite's steps.
type Index func(context.Context, Search) (state *prolly.Map, steps int64, err error)

// A Search is a query on all rows of one contract.
type Search struct {
	Contract *ir.Contract
	State    objectstore.Hash // the one whose rows are wanted
	SQL      string           // needs no binder
	Args     []any
	Row      func(values []any) error

	// FromMain lists the tables that SQL reads from the state Main. It writes MainPrefix before their names.
	FromMain []string
	Main     *statetable.Reader
}

// MainPrefix is described at Search.FromMain.
const MainPrefix = "aergo_main_"

var errTooManyCandidates = errors.New("too many rows match")

// askIndex returns sorted keys that include those of all wanted rows: the keys that match in the working tree, and those whose rows
// differ between the tree and the queried state. If ok is false, the scan goes on. It meets any damage itself, and other errors
// may be about hidden rows.
func (c *cursor) askIndex() (keys [][]byte, ok bool) {
	q := c.module.query
	if q.Index == nil || ir.IsSystem(c.Contract) {
		return nil, false
	}
	search, ok := c.indexSearch()
	if !ok {
		return nil, false
	}
	size := 0
	add := func(key []byte) error {
		if keys, size = append(keys, key), size+len(key); size > maxCandidateBytes {
			return errTooManyCandidates
		}
		return nil
	}
	search.Row = func(values []any) error {
		key, err := c.stateKey(values)
		return errors.Join(err, add(key))
	}
	tree, steps, err := q.Index(q.Context, search)
	if c.hash.AddWork(int(steps / stepsPerRow)); err != nil {
		return nil, false
	}
	err = prolly.Diff(tree, c.module.state.Map(), c.key, c.to, func(key, _, _ []byte) error { return add(bytes.Clone(key)) })
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal), err == nil
}

// indexSearch writes the query for the keys of the wanted rows. ok is false if it would
// select all rows. It leaves out the terms on cells that can be hidden, because its duration would tell their values.
func (c *cursor) indexSearch() (s Search, ok bool) {
	f := c.filter
	s = Search{Contract: c.contract, State: c.module.state.Root(), Args: []any{ir.Named{Name: "caller", Value: c.module.query.Access.caller()}}}
	var where []string
	if f.always == nil {
		if f.main.Code != c.contract.Code {
			return s, false
		}
		var conditions []string
		for _, g := range f.grants {
			condition := ir.FilterOf(&f.main.ReadRules[g.rule])
			conditions, s.FromMain = append(conditions, condition.SQL), append(s.FromMain, condition.Tables...)
		}
		slices.Sort(s.FromMain)
		s.FromMain, s.Main = slices.Compact(s.FromMain), c.module.query.Access.mainReader(f.main)
		where = append(where, "("+strings.Join(conditions, " OR ")+")")
	}
	for i, t := range c.terms {
		if !f.hides(t.Column) {
			name := fmt.Sprint("term", i)
			where = append(where, aergosql.Name(c.Columns[t.Column].Name)+" "+t.Operator()+" @"+name)
			s.Args = append(s.Args, ir.Named{Name: name, Value: t.Value})
		}
	}
	// The query selects @caller, so that it has this parameter whatever the conditions are.
	s.SQL = fmt.Sprintf("%sSELECT %s, @caller FROM %s.%s WHERE %s", withMain(s.FromMain), aergosql.Names(c.KeyNames()...),
		aergosql.Name(c.Contract), aergosql.Name(c.Name), strings.Join(where, " AND "))
	return s, len(where) > 0
}

// withMain returns a WITH clause that makes subqueries read main's tables in place of those of the working tree.
func withMain(tables []string) string {
	if len(tables) == 0 {
		return ""
	}
	return "WITH " + strings.Join(slicesx.Map(tables, func(name string) string {
		return aergosql.Name(name) + " AS NOT MATERIALIZED (SELECT * FROM " + aergosql.Name(MainPrefix+name) + ")"
	}), ", ") + " "
}

// stateKey returns the key in the state map for the values that SQLite holds in the key columns.
func (t *table) stateKey(values []any) ([]byte, error) {
	cells := make([]any, len(t.Key))
	for i, column := range t.Key {
		var ok bool
		if cells[i], ok = t.Cell(column, values[i]); !ok {
			return nil, fmt.Errorf("a key of table %s has a wrong type", t.Name)
		}
	}
	return wire.AppendKey(slices.Clip(t.Prefix), cells...)
}
