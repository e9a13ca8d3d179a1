package merge

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/blockrows"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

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

// A Row is a row that a consistent merge touches: a side changed it since the merge base, or
// it is in conflict.
type Row struct {
	Key                        []byte // key in the state map
	Contract                   string
	Table                      *sqlcontract.Table
	Base, Ours, Theirs, Merged []any  // value cells, in the order of Table.Values; nil if the row does not exist
	Unknown                    []bool // cells of Base in which the merge bases differ; all cells if they differ about whether the row exists; nil if none
	Conflicts                  []Conflict
	Renumbered                 bool // Theirs has a new rowid, which is not its key, because ours has taken the old one

	stored      []byte       // Ours in the state map, if encoding Ours gives other bytes
	isPlain     bool         // it is in a plain database
	canKeepBoth bool         // see plainmerge.Conflict
	collided    bool         // it had a conflict of KindKey
	settled     map[int]Side // the choices for its conflicts, by column

	independence tablerow.Independence // see IsIndependent
}

// planned returns the row as the stages of a plan take it.
func (r *Row) planned() tablerow.Row {
	return tablerow.Row{Key: r.Key, Contract: r.Contract, Table: r.Table, Base: r.Base, Ours: r.Ours, Theirs: r.Theirs, Merged: r.Merged, Conflicts: r.Conflicts}
}

// rowOf returns a row of a plan for the callers of this package.
func rowOf(r tablerow.Row) Row {
	return Row{
		Key: r.Key, Contract: r.Contract, Table: r.Table, Base: r.Base, Ours: r.Ours, Theirs: r.Theirs, Merged: r.Merged, Conflicts: r.Conflicts,
		stored: r.Stored, isPlain: r.IsPlain, canKeepBoth: r.CanKeepBoth, independence: r.Independence,
	}
}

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
	slip := func(until []byte) error {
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
		if err := slip(key); err != nil {
			return err
		}
		if erased, err := joined.lacks(key, base); err != nil {
			return err
		} else if erased && sqlcontract.SameValue(theirs, base) && m.special(key) == nil && !joined.has(key) {
			return nil // only ours changed the row, so ours stays
		}
		return emit(key, base, ours, theirs)
	})
	if err == nil {
		err = slip(nil)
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

// Change gives the change of the row on our side. ok is false if the row stays as it is.
func (r Row) Change() (c sqlcontract.RowChange, ok bool, err error) {
	if tablerow.Same(r.Ours, r.Merged) {
		return c, false, nil
	}
	l := tablerow.Layout{Table: r.Table}
	old, err1 := l.Value(r.Ours)
	new, err2 := l.Value(r.Merged)
	if r.stored != nil {
		old = r.stored
	}
	return sqlcontract.RowChange{Key: r.Key, Old: old, New: new}, true, errors.Join(err1, err2)
}

// table gives the layout of a key's table, or nil if the table is not merged by cell.
func (m *threeWay) table(key []byte) (*layout, error) {
	contract, table, _, err := sqlcontract.RowKey(key)
	if err != nil || sqlcontract.IsSystem(contract) || sqlcontract.IsFeeTable(table) {
		return nil, err
	}
	if plain := m.Plain[contract]; plain != nil && !plain.byCell(table) {
		return nil, nil
	}
	name := contract + "." + table
	if l, ok := m.layouts[name]; ok {
		return l, nil
	}
	c, err := m.Contract(contract)
	if f := fault.Of(err); f != nil && f.ID == fault.NotDeployed {
		return nil, fault.New(fault.NotMergeableByCell, "Merge automatically: aergo merge SRC --automatic",
			"the source has rows of contract %s, but the target lacks the contract: its deploy is not permitted here, or was excluded", contract)
	}
	if err != nil {
		return nil, err
	}
	t := c.TableStoredAs(table)
	if t == nil {
		return nil, fault.New(fault.NotMergeableByCell, tablerow.JoinNext,
			"the source has rows in table %[2]s of contract %[1]s, but the target's version has no such table", contract, table)
	}
	l := &layout{Layout: &tablerow.Layout{Contract: contract, Table: t, TableIn: m.TableIn}, plain: m.Plain[contract] != nil}
	l.rules.fits = func(cell int, v any) bool { return t.Columns[t.Values[cell]].Takes(v) }
	ours, err := l.In(m.Ours.Root())
	if err != nil {
		return nil, err
	}
	whole, _, err := m.Rules(contract, ours.Name, "")
	if err != nil {
		return nil, err
	}
	l.rules.whole = whole
	for cell, i := range t.Values {
		rule, ok, err := m.Rules(contract, ours.Name, ours.NameOf(cell, t.Columns[i].Name))
		if err != nil {
			return nil, err
		}
		if !ok {
			rule = whole
		}
		rule.typ = sqlvalue.Of(t.Columns[i].Type)
		l.rules.column = append(l.rules.column, rule)
	}
	if m.layouts == nil {
		m.layouts = map[string]*layout{}
	}
	m.layouts[name] = l
	return l, nil
}

func (m *threeWay) row(l *layout, joined base, key, base, ours, theirs []byte) (Row, error) {
	r := Row{Key: bytes.Clone(key), Contract: l.Contract, Table: l.Table}
	var err, err2 error
	plain := m.Plain[l.Contract]
	if r.Ours, err = l.Row(ours); plain != nil { // the merged table may have other columns than ours
		r.Ours, err = l.RowIn(m.Ours, ours)
		err = cmp.Or(err, l.keepsValues(joined.Map, m.Ours, base, ours))
	}
	r.Theirs, err2 = l.RowIn(m.Theirs, theirs)
	if err := errors.Join(err, err2); err != nil {
		return r, err
	}
	was, err := joined.row(key, base, l)
	if err == nil && m.TableIn != nil {
		err = l.keepsValues(joined.Map, m.Theirs, base, theirs)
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
	run := func(action string, c Cell) (any, bool, error) {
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

// IsIndependent tells whether the planner knows that a choice of this kind for a conflict of the row ends only that conflict, and opens no
// other one. That holds while another conflict of the contract stays open, and only for a value that fits the type of its column.
func (r Row) IsIndependent(take Side) bool {
	if take == Value {
		return r.independence.OfValues
	}
	return r.independence.OfSides && (take == Ours || take == Theirs)
}
