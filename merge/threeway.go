package merge

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/blockrows"
	"github.com/aergo-git/aergo-git/merge/internal/rules"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file is the loop of a merge by cell. threeWay.each visits every row that a side has changed since the merge base, decodes its three
// versions, merges them (threeway_cells.go), and applies the choices. Ours is the target, and theirs is the source.

// threeWay is the input of a consistent merge. The result depends on nothing else.
type threeWay struct {
	Bases        []objectstore.Hash // merge bases, ascending by id
	Ours, Theirs *prolly.Map

	Erased   func(id objectstore.Hash) (bool, error) // see Past.Erased
	State    func(block objectstore.Hash) (*prolly.Map, error)
	BasesOf  func(a, b objectstore.Hash) ([]objectstore.Hash, error)
	Contract func(name string) (*sqlcontract.Contract, error)         // as deployed on the target; AG0401 if there is none
	Rules    func(contract, table, column string) (Rule, bool, error) // by the names that ours has
	// TableIn gives a table of a state by its storage name, or nil. If TableIn is nil, all states have the tables of Contract, or
	// their first columns.
	TableIn func(state objectstore.Hash, contract, table string) (*sqlcontract.Table, error)
	// Action runs the action of a USING ACTION rule. ok is false if the action fails.
	Action func(contract, action string, base, ours, theirs any) (v any, ok bool, err error)

	// Twice has the cells of transactions that both sides have run, excluded or reverted, Denied the cells whose
	// writer may not write on the target: see mark.
	Twice, Denied Cells

	// Listed has the rows that each side has changed since the first merge base, except in aergo_seen. If it is nil, the states are compared.
	Listed *blockrows.Sides

	Choices []Choice               // for conflicts
	Plain   map[string]*plainMerge // by name

	layouts map[string]*layout // cache of table
	fees    [][]byte           // keys of the fees that a side has changed, set by each
}

// Cells is a set of cells by state key and column. The column is an index into the value cells,
// or WholeRow for an inserted or deleted row.
type Cells = model.Cells

// each computes the merge and calls fn for each touched row, in key order. It skips system
// contracts, since their transactions are replayed, and fees, which stay on their line. It gives the choices that match no
// conflict.
func (m *threeWay) each(ctx context.Context, fn func(Row) error) (unused []Choice, err error) {
	joined, err := (&joiner{erased: m.Erased, state: m.State, bases: m.BasesOf, table: m.table}).join(m.Bases)
	if err != nil {
		return nil, err
	}
	chosen := indexChoices(m.Choices)
	chosen.forces = m.TableIn != nil
	emit := func(key, base, ours, theirs []byte) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		l, err := m.table(key)
		if l == nil || err != nil {
			if sqlcontract.IsFeeRow(key) {
				m.fees = append(m.fees, bytes.Clone(key))
			}
			return err
		}
		r, err := m.row(l, joined, key, base, ours, theirs)
		if err != nil {
			return err
		}
		if err := chosen.settle(&r, l); err != nil {
			return err
		}
		return fn(r)
	}
	// The walk misses rows of the join that neither side changed since the first merge base,
	// and special rows that neither side changed. Insert them in key order.
	over := slices.AppendSeq(slices.Collect(maps.Keys(joined.over)), maps.Keys(m.Twice))
	over = slices.AppendSeq(over, maps.Keys(m.Denied))
	slices.Sort(over)
	over = slices.Compact(over)
	emitUnchanged := func(until []byte) error {
		for len(over) > 0 && (until == nil || over[0] < string(until)) {
			key := []byte(over[0])
			over = over[1:]
			base, err := joined.stored(key)
			if err != nil {
				return err
			}
			if err := emit(key, base, base, base); err != nil {
				return err
			}
		}
		if len(over) > 0 && until != nil && over[0] == string(until) {
			over = over[1:]
		}
		return nil
	}

	err = m.walk(joined.Map, func(key, base, ours, theirs []byte) error {
		if err := emitUnchanged(key); err != nil {
			return err
		}
		if erased, err := joined.isErased(key, base); err != nil {
			return err
		} else if erased && sqlcontract.SameValue(theirs, base) && m.special(key) == nil && !joined.has(key) {
			return nil // only ours changed the row, so ours stays
		}
		return emit(key, base, ours, theirs)
	})
	if err == nil {
		err = emitUnchanged(nil)
	}
	return chosen.unused(m.Choices), err
}

// walk calls fn for each row that a side has changed since a state, which is that of the first merge base.
func (m *threeWay) walk(base *prolly.Map, fn func(key, base, ours, theirs []byte) error) error {
	if m.Listed != nil {
		return m.Listed.Walk(fn)
	}
	return prolly.Walk3(base, m.Ours, m.Theirs, fn)
}

func (m *threeWay) row(l *layout, joined base, key, base, ours, theirs []byte) (Row, error) {
	r := Row{Key: bytes.Clone(key), Contract: l.Contract, Table: l.Table}
	var err, err2 error
	plain := m.Plain[l.Contract]
	if r.Ours, err = l.Row(ours); plain != nil { // the merged table may have other columns than ours
		r.Ours, err = l.RowIn(m.Ours, ours)
		err = cmp.Or(err, l.checkValuesFit(joined.Map, m.Ours, base, ours))
	}
	r.Theirs, err2 = l.RowIn(m.Theirs, theirs)
	if err := errors.Join(err, err2); err != nil {
		return r, err
	}
	was, err := joined.row(key, base, l)
	if err == nil && m.TableIn != nil {
		err = l.checkValuesFit(joined.Map, m.Theirs, base, theirs)
		if again, _ := l.Value(r.Ours); !bytes.Equal(again, ours) && plain == nil { // a dropped column has left its value
			r.stored = bytes.Clone(ours)
		}
	}
	if err != nil {
		return r, err
	}
	if !was.sure() && !joined.has(key) { // the value was erased, but a side that did not change it still has it
		if sqlcontract.SameValue(base, ours) {
			was = baseRow{cells: r.Ours}
		} else if sqlcontract.SameValue(base, theirs) {
			was = baseRow{cells: r.Theirs}
		}
	}
	share(r.Ours, was.cells)
	share(r.Theirs, was.cells)
	share(r.Theirs, r.Ours)
	r.Base, r.Unknown = was.cells, was.unknown
	if was.lost {
		r.Unknown = slices.Repeat([]bool{true}, len(l.Values))
	}
	if r.collided = collides(r, m.special(key)); plain != nil {
		if r.collided, err = plain.prepare(&r); err != nil {
			return r, err
		}
		r.collided = r.collided && m.special(key) == nil
	}
	if r.collided {
		r.Merged, r.Conflicts = r.Ours, []Conflict{{Kind: KindKey, Column: WholeRow}}
		return r, nil
	}
	run := func(action string, c rules.Cell) (any, bool, error) {
		return m.Action(l.Contract, action, c.Base, c.Ours, c.Theirs)
	}
	r.Merged, r.Conflicts, err = mergeRow(was, r.Ours, r.Theirs, l.rules, m.special(key), run)
	return r, err
}

// share makes equal cells of two versions of a row use the same memory: a merge keeps every row
// that it touches.
func share(row, like []any) {
	for i := range min(len(row), len(like)) {
		if sqlcontract.SameCell(row[i], like[i]) {
			row[i] = like[i]
		}
	}
}

// special returns the special kinds of a row's cells, or nil if there are none.
func (m *threeWay) special(key []byte) func(column int) Kind {
	twice, denied := m.Twice[string(key)], m.Denied[string(key)]
	if twice == nil && denied == nil {
		return nil
	}
	return func(column int) Kind {
		switch {
		case denied[column]:
			return KindDenied
		case twice[column]:
			return KindTwice
		}
		return ""
	}
}
