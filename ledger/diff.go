package ledger

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gcpace"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/blockrows"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/states"
)

// Diff returns the rows that differ between two revisions, table by table, without system tables.
// The cost depends on the number of differences. For a table whose layout a MIGRATION changed, it
// depends on the size of the table.
func (r *Ledger) Diff(ctx context.Context, a, b string, fn func(RowDiff) error) error {
	from, err := r.blockOf(a)
	if err != nil {
		return err
	}
	to, err := r.blockOf(b)
	if err != nil {
		return err
	}
	rows, ok, err := blockrows.Between(r.history, from, to)
	if err != nil {
		return err
	}
	if !ok {
		return r.diff(ctx, from.State, to.State, fn)
	}
	filter, err := r.Filter()
	if err != nil {
		return err
	}
	tree, err := r.ContractStates().Tree(to)
	if err != nil {
		return err
	}
	defer tree.Close()
	tables := Remember(func(contract, table string) (before, after *sqlcontract.Table, err error) {
		after, err = tableIn(tree, contract, table)
		return after, after, err
	})
	for _, c := range rows {
		list, err := filter.diffRow(tables, c.Key, c.Old, c.New)
		for _, d := range list {
			if err = errors.Join(err, ctx.Err()); err == nil {
				err = fn(d)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// DiffWith is Diff between the state of a block and a snapshot that belongs to no block. It stores nothing.
func (r *Ledger) DiffWith(ctx context.Context, b branch.Block, with sqlcontract.Snapshot, fn func(RowDiff) error) error {
	over := states.NewUnstored(r.states)
	to, err := with.Write(over.Add)
	if err != nil {
		return err
	}
	v := *r
	v.engine = r.engine.Over(over)
	v.nodes = prolly.Shared(v.engine)
	return v.diff(ctx, b.State, to, fn)
}

// diff is Diff between two states.
func (r *Ledger) diff(ctx context.Context, from, to objectstore.Hash, fn func(RowDiff) error) error {
	filter, err := r.Filter()
	if err != nil {
		return err
	}
	old, err := r.TreeOf(from)
	if err != nil {
		return err
	}
	defer old.Close()
	new, err := r.TreeOf(to)
	if err != nil {
		return err
	}
	defer new.Close()
	tables := Remember(func(contract, table string) (before, after *sqlcontract.Table, err error) {
		if before, err = tableIn(old, contract, table); err != nil {
			return nil, nil, err
		}
		after, err = tableIn(new, contract, table)
		return before, after, err
	})
	rows, endScan := 0, func() {}
	defer func() { endScan() }()
	give := func(list []RowDiff, err error) error {
		if rows++; rows == prolly.BulkEdits {
			endScan = gcpace.Scan()
		}
		err = errors.Join(ctx.Err(), err)
		for i := 0; i < len(list) && err == nil; i++ {
			err = fn(list[i])
		}
		return err
	}
	between := func(begin, end []byte) error {
		return prolly.Diff(prolly.Load(r.nodes, from), prolly.Load(r.nodes, to), begin, end, func(key, was, is []byte) error {
			return give(filter.diffRow(tables, key, was, is))
		})
	}
	anew, err := r.laidAnew(old, new)
	if err != nil {
		return err
	}
	var done []byte // end of the part that has been compared
	for _, t := range anew {
		if err := between(done, t.prefix); err != nil {
			return err
		}
		if err := r.DiffTable(from, to, t.before, t.after, t.prefix, func(c Change) error { return give(c.Diffs(t.contract)) }); err != nil {
			return err
		}
		done = wire.KeyPrefixEnd(t.prefix)
	}
	return between(done, nil)
}

type newLayout struct {
	contract      string
	before, after *sqlcontract.Table
	prefix        []byte // state key prefix of the table's rows
}

// laidAnew returns the tables that have different layouts in two states, in key order.
func (r *Ledger) laidAnew(old, new *sqlcontract.Tree) ([]newLayout, error) {
	before, err := old.Contracts()
	if err != nil {
		return nil, err
	}
	var list []newLayout
	for _, was := range before {
		isSame, err := r.engine.SameSource(old.Root(), new.Root(), was.Name)
		if err != nil {
			return nil, err
		}
		if isSame {
			continue
		}

		x, _, _, err := old.Contract(was.Name)
		if err != nil {
			return nil, err
		}
		y, _, _, err := new.Contract(was.Name)
		if fault.Is(err, fault.NotDeployed) {
			continue
		}
		if err != nil {
			return nil, err
		}
		for _, t := range x.Tables {
			if !relaid(t, y.TableStoredAs(t.StoredAs())) {
				continue
			}
			prefix, err := wire.AppendKey(nil, was.Name, t.StoredAs())
			if err != nil {
				return nil, err
			}
			list = append(list, newLayout{was.Name, t, y.TableStoredAs(t.StoredAs()), prefix})
		}
	}
	slices.SortFunc(list, func(a, b newLayout) int { return bytes.Compare(a.prefix, b.prefix) })
	return list, nil
}

// MergeBase returns the merge base of two revisions. If there are several (criss-cross), it returns
// the one with the lowest id.
func (r *Ledger) MergeBase(a, b string) (objectstore.Hash, error) {
	x, err := r.Resolve(a)
	if err != nil {
		return objectstore.Hash{}, err
	}
	y, err := r.Resolve(b)
	if err != nil {
		return objectstore.Hash{}, err
	}
	bases, err := r.history.MergeBases(x, y)
	if err == nil && len(bases) == 0 {
		err = fault.New(fault.NoSuchObject, "", "the revisions %s and %s have no common block, so there is no merge base to compare with", a, b)
	}
	if err != nil {
		return objectstore.Hash{}, err
	}
	return bases[0], nil
}

// StateOf is the state root of a revision.
func (r *Ledger) StateOf(rev string) (objectstore.Hash, error) {
	b, err := r.blockOf(rev)
	return b.State, err
}

func (r *Ledger) blockOf(rev string) (branch.Block, error) {
	id, err := r.Resolve(rev)
	if err != nil {
		return branch.Block{}, err
	}
	return r.history.Read(id)
}

// TreeOf opens a temporary tree on a state. Use it to read the contracts of the state.
func (r *Ledger) TreeOf(root objectstore.Hash) (*sqlcontract.Tree, error) {
	return r.TreeIn(r.parts[0], root)
}

// TreeIn opens a temporary tree that executes blocks of a part.
func (r *Ledger) TreeIn(p *Part, root objectstore.Hash) (*sqlcontract.Tree, error) {
	return sqlcontract.OpenTree(sqlcontract.Options{Engine: r.engine, Ledger: p.Ledger, Owner: p.owner, Root: root})
}

// RowDiffs makes the changes of a transaction readable. position is the position of the transaction
// in its block, and decides which versions of the contracts were in force. Rows of system contracts
// are left out.
func (l Layouts) RowDiffs(position int, changes []sqlcontract.RowChange) ([]RowDiff, error) {
	return (*Filter)(nil).rowDiffs(l, position, changes)
}

// RowDiffs is Layouts.RowDiffs without what read rules hide from the reader.
func (r *Ledger) RowDiffs(l Layouts, position int, changes []sqlcontract.RowChange) ([]RowDiff, error) {
	filter, err := r.Filter()
	if err != nil {
		return nil, err
	}
	return filter.rowDiffs(l, position, changes)
}

func (f *Filter) rowDiffs(l Layouts, position int, changes []sqlcontract.RowChange) ([]RowDiff, error) {
	var diffs []RowDiff
	tables := Remember(func(contract, table string) (before, after *sqlcontract.Table, err error) {
		return l.Tables(contract, table, position)
	})
	for len(changes) > 0 {
		contract, table, _, err := sqlcontract.RowKey(changes[0].Key)
		if err != nil {
			return nil, err
		}
		prefix, err := wire.AppendKey(nil, contract, table)
		if err != nil {
			return nil, err
		}
		n := 1
		for n < len(changes) && bytes.HasPrefix(changes[n].Key, prefix) {
			n++
		}
		rows := changes[:n]
		changes = changes[n:]
		if sqlcontract.IsSystem(contract) {
			continue
		}
		before, after, err := tables(contract, table)
		if err != nil {
			return nil, err
		}
		diffs = slices.Grow(diffs, len(rows))
		err = eachChanged(before, after, rows, func(c Change) error {
			more, err := f.diffs(contract, c)
			diffs = AppendLean(diffs, more)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	if f != nil && len(diffs) == 0 {
		return nil, nil // as if no hidden row had changed
	}
	return diffs, nil
}

// DiffRow makes the change of one row readable, by the layouts of both sides. It returns nothing
// for a row of a system contract. If the keys of the two sides have different columns, it returns
// two entries: the deleted row and the new row. It returns nothing for a row that only has another layout.
func DiffRow(tables bothSides, key, old, new []byte) ([]RowDiff, error) {
	return (*Filter)(nil).diffRow(tables, key, old, new)
}

func (f *Filter) diffRow(tables bothSides, key, old, new []byte) ([]RowDiff, error) {
	contract, table, _, err := sqlcontract.RowKey(key)
	if err != nil || sqlcontract.IsSystem(contract) {
		return nil, err
	}
	before, after, err := tables(contract, table)
	if err != nil {
		return nil, err
	}
	diffs, err := f.diffs(contract, Change{Before: before, After: after, OldKey: key, Old: old, NewKey: key, New: new})
	if err != nil {
		return nil, err
	}
	bytesMayDiffer := relaid(before, after) || after != nil && len(after.DroppedSlots()) > 0 // a row keeps a dropped cell until it is written
	if bytesMayDiffer && unchanged(diffs) && !erased(old) && !erased(new) {
		return nil, nil
	}
	return diffs, nil
}

// Cells returns the values of a row in the order of RowDiff.Columns, with the defaults of trailing
// columns. It returns nil if the row does not exist, and only the key if the values were erased.
func Cells(t *sqlcontract.Table, key []any, value []byte) ([]any, error) {
	if len(value) == 0 {
		return nil, nil
	}
	row, err := t.DecodeRow(value)
	if errors.Is(err, wire.ErrErased) {
		return slices.Clone(key), nil
	}
	if err != nil {
		return nil, err
	}
	return slices.Concat(key, row), nil
}
