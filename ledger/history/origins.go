package history

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// origins has the changes of one table from which a merge may have taken values.
type origins struct {
	byKey  map[string][]*write // by the row's state key in the newest layout; the latest first
	chosen map[choice]bool     // what the merger chose in a merge by cell

	// byValue is set for restated transactions, whose rows may have other keys here. It has a write for each stored value.
	byValue map[string]*write
	// byOwnValues has their new rows by ownValues, because their parents may have other keys too.
	byOwnValues map[string][]*write
}

// A choice names a cell, or without a column a row.
type choice struct{ key, column string }

// findOrigins returns the changes whose values a transaction carries, or nil. A restricted reader gets none: whether a merge took
// a value as it was depends on transactions and cells that may be hidden.
func (w *writer) findOrigins(ctx context.Context) (*origins, error) {
	if w.searched || w.block.filter != nil {
		return w.origins, nil
	}
	header, err := w.block.signed(w.position)
	if err != nil {
		return nil, err
	}
	if original, restates := header.Restates(); restates {
		w.origins, err = w.restatedChanges(ctx, original)
	} else if header.OfMerge() && len(w.block.Parents) == 2 {
		w.origins, err = w.mergedChanges(ctx)
	}
	w.searched = err == nil
	return w.origins, err
}

// mergedChanges returns, for the patch of a merge by cell, the changes of the source that the target did not have.
func (w *writer) mergedChanges(ctx context.Context) (*origins, error) {
	r := w.block.r
	target, source := w.block.Parents[0], w.block.Parents[1]
	if whole, err := r.History().Whole(source); !whole {
		return nil, err
	}
	chosen, err := w.choices()
	if err != nil {
		return nil, err
	}
	p, err := pastOf(r, source, nil)
	if err != nil {
		return nil, err
	}
	if p.floor, err = p.firstUnknownTo(target); err != nil {
		return nil, err
	}

	found := &origins{byKey: map[string][]*write{}, chosen: chosen}
	rows := w.rows.onOtherBranch()
	err = p.blocks(ctx, nil, func(b branch.Block) (bool, error) {
		if shallow, err := r.History().Shallow(b.ID); shallow || err != nil {
			return false, err
		}
		return true, found.addBlock(p, b, rows, nil)
	})
	return found, err
}

// choices returns the cells and rows that the patch of a merge settles by a choice.
func (w *writer) choices() (map[choice]bool, error) {
	body, err := w.block.body(w.position)
	if err != nil {
		return nil, err
	}
	list, err := merge.ChoicesOf(body.Args)
	if err != nil {
		return nil, err
	}
	chosen := map[choice]bool{}
	for _, c := range list {
		chosen[choice{string(c.Key), c.Column}] = true
	}
	return chosen, nil
}

// A restatement is a picked block that records transactions as restated.
type restatement struct {
	block     *bodies
	adoptions merge.Adoptions
	byAccount map[objectstore.Account]*origins
}

// restatedChanges returns the changes of the transaction that w claims to restate, and of the other parts of its unit. It returns
// nil unless the history of w's block records that transaction as restated, with the claimed account.
func (w *writer) restatedChanges(ctx context.Context, original sqlcontract.Original) (*origins, error) {
	r := w.block.r
	places, err := r.Appearances(original.Transaction)
	if err != nil {
		return nil, err
	}
	for _, at := range places {
		inHistory, err := r.History().IsAncestor(at.Block, w.block.ID)
		if err != nil {
			return nil, err
		}
		if !inHistory || at.Block == w.block.ID {
			continue
		}
		picked, err := w.rows.restatementAt(at.Block)
		if err != nil {
			return nil, err
		}
		recorded, err := picked.records(at.Position, original.Account)
		if err != nil {
			return nil, err
		}
		if recorded {
			return picked.changesOf(ctx, original.Account, w.rows)
		}
	}
	return nil, nil
}

// restatementAt reads a block. It keeps the last one, because the transactions that restate its parts are neighbours.
func (t *tableRows) restatementAt(id objectstore.Hash) (*restatement, error) {
	if t.restatement != nil && t.restatement.block.ID == id {
		return t.restatement, nil
	}
	b, err := t.r.History().Read(id)
	if err != nil {
		return nil, err
	}
	adoptions, err := merge.AdoptionsIn(t.r.Store(), b)
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) { // a shallow block records nothing
		return nil, err
	}
	t.restatement = &restatement{block: &bodies{r: t.r, Block: b}, adoptions: adoptions, byAccount: map[objectstore.Account]*origins{}}
	return t.restatement, nil
}

// records reports whether the transaction at a position is restated, and was signed by an account.
func (s *restatement) records(position int, account objectstore.Account) (bool, error) {
	if shallow, err := s.block.r.History().Shallow(s.block.ID); shallow || err != nil {
		return false, err
	}
	receipt, err := s.block.answer(position)
	if err != nil || !merge.Restated(s.adoptions.Explain(*receipt)) {
		return false, err
	}
	header, err := s.block.signed(position)
	if err != nil {
		return false, err
	}
	return header.Account == account, nil
}

// changesOf returns what the restated transactions of an account changed in a table on their own branch.
func (s *restatement) changesOf(ctx context.Context, account objectstore.Account, table *tableRows) (*origins, error) {
	if found := s.byAccount[account]; found != nil {
		return found, nil
	}
	blocks, positions, err := s.executions(account)
	if err != nil {
		return nil, err
	}

	r := s.block.r
	found := &origins{byKey: map[string][]*write{}, byValue: map[string]*write{}, byOwnValues: map[string][]*write{}}
	for _, id := range blocks {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		readable, err := hasChanges(r, id)
		if err != nil {
			return nil, err
		}
		if !readable {
			continue
		}
		p, err := pastOf(r, id, nil)
		if err != nil {
			return nil, err
		}
		if err := found.addBlock(p, p.head, table.allOnOtherBranch(), positions[id]); err != nil {
			return nil, err
		}
	}
	s.byAccount[account] = found
	return found, nil
}

// executions returns where the restated transactions of an account ran: their blocks, the latest first, and their positions there.
// It leaves out the blocks that the reader may not read.
func (s *restatement) executions(account objectstore.Account) (blocks []objectstore.Hash, positions map[objectstore.Hash]map[int]bool, err error) {
	r := s.block.r
	record, err := branch.ReadMergeRecord(r.Store(), s.block.MergeRecord)
	if err != nil {
		return nil, nil, err
	}
	positions = map[objectstore.Hash]map[int]bool{}
	for i, verdict := range slices.Backward(record.Verdicts) {
		recorded, err := s.records(i, account)
		if err != nil {
			return nil, nil, err
		}
		if !recorded {
			continue
		}
		places, err := r.Appearances(verdict.Transaction)
		if err != nil {
			return nil, nil, err
		}
		at := slices.IndexFunc(places, func(p branch.Place) bool { return p.Block == verdict.Block })
		if at < 0 {
			continue
		}
		if positions[verdict.Block] == nil {
			positions[verdict.Block] = map[int]bool{}
			blocks = append(blocks, verdict.Block)
		}
		positions[verdict.Block][places[at].Position] = true
	}
	return blocks, positions, nil
}

// hasChanges reports whether this replica has the change list of a block, and the history that gives its layouts.
func hasChanges(r *ledger.Ledger, block objectstore.Hash) (bool, error) {
	if whole, err := r.History().Whole(block); !whole {
		return false, err
	}
	shallow, err := r.History().Shallow(block)
	return !shallow, err
}

// addBlock adds the changes of a block that is older than all blocks added before. Unless positions is nil, it adds only the
// changes of these transactions.
func (o *origins) addBlock(p past, b branch.Block, rows *tableRows, positions map[int]bool) error {
	var failed error
	_, err := p.changesIn(b, rows, func(list *bodies, position int, c ledger.Change) bool {
		if positions == nil || positions[position] {
			failed = o.add(&write{by: list.writer(position, rows), change: c})
		}
		return failed == nil
	})
	return errors.Join(failed, err)
}

func (o *origins) add(w *write) error {
	key, err := w.newestKey()
	if err != nil || key == nil {
		return err
	}
	o.byKey[string(key)] = append(o.byKey[string(key)], w)
	if value := string(w.change.New); o.byValue != nil && value != "" && o.byValue[value] == nil {
		o.byValue[value] = w
	}
	if o.byOwnValues == nil {
		return nil
	}
	values, err := w.ownValues()
	if values != "" {
		o.byOwnValues[values] = append(o.byOwnValues[values], w)
	}
	return err
}

// ownValues identifies a new row that has a foreign key by its cells outside all keys. For any other write it returns "".
func (w *write) ownValues() (string, error) {
	table := w.layout()
	references := sqlcontract.ForeignKeys(table)
	if len(w.change.Old) > 0 || len(references) == 0 {
		return "", nil
	}
	cells, err := table.DecodeRow(w.change.New)
	if errors.Is(err, wire.ErrErased) {
		return "", nil
	}
	if err != nil {
		return "", err
	}

	var values strings.Builder
	for i, name := range table.Names(table.Values) {
		refersWith := func(k sqlcontract.ForeignKey) bool { return slices.Contains(k.From, name) }
		if !slices.ContainsFunc(references, refersWith) {
			fmt.Fprintf(&values, "%#v,", cells[i])
		}
	}
	return values.String(), nil
}

// newestKey returns the state key of the written row in the layout at the head, or nil if the row lacks a cell of that key.
func (w *write) newestKey() ([]byte, error) {
	layout, newest := w.layout(), w.by.rows.table
	key, err := ledger.Rekey(w.change.NewKey, layout, newest)
	if err != nil || key != nil {
		return key, err
	}

	tuple, err := wire.DecodeKey(w.change.NewKey)
	if err != nil {
		return nil, err
	}
	value := w.change.New
	if len(value) == 0 {
		value = w.change.Old
	}
	cells, err := ledger.Cells(layout, tuple[2:], value)
	if err != nil {
		return nil, err
	}

	names := layout.StoredNames(slices.Concat(layout.Key, layout.Values))
	tuple = slices.Clone(tuple[:2])
	for _, name := range newest.StoredNames(newest.Key) {
		at := slices.Index(names, name)
		if at < 0 || at >= len(cells) || cells[at] == nil { // an erased row has only its key
			return nil, nil
		}
		tuple = append(tuple, cells[at])
	}
	key, _ = wire.AppendKey(nil, tuple...) // no row has a value as its key that is too long for one
	return key, nil
}

// find returns the write from which w has taken a cell, and the cell there. earlier is nil if the merge chose or computed the value.
func (o *origins) find(w *write, c cell) (earlier *write, there cell, err error) {
	for _, column := range []string{"", c.column.Name, c.column.StoredAs()} {
		if o.chosen[choice{string(w.change.NewKey), column}] {
			return nil, cell{}, nil
		}
	}
	candidates, err := o.writesOfRow(w)
	if err != nil {
		return nil, cell{}, err
	}
	for _, candidate := range candidates {
		there, wrote, err := candidate.counterpart(c, w.layout())
		if err != nil {
			return nil, cell{}, err
		}
		if wrote && there.equals(c) {
			return candidate, there, nil
		}
		if wrote && o.byValue == nil { // a merge by cell takes only the last value of its source
			break
		}
	}
	return nil, cell{}, nil
}

// writesOfRow returns the writes of the row that w has changed. A restated row with another key is recognised by its values.
func (o *origins) writesOfRow(w *write) ([]*write, error) {
	key, err := w.newestKey()
	if err != nil {
		return nil, err
	}
	list := o.byKey[string(key)]
	moved := o.byValue[string(w.change.New)]
	sameValues := func(other *write) bool { return bytes.Equal(other.change.New, w.change.New) }
	if moved != nil && !slices.ContainsFunc(list, sameValues) {
		return []*write{moved}, nil
	}
	if len(list) > 0 || len(o.byOwnValues) == 0 {
		return list, nil
	}
	values, err := w.ownValues()
	if alike := o.byOwnValues[values]; len(alike) == 1 {
		return alike, nil
	}
	return nil, err
}

// counterpart returns what w wrote to the column of a cell, which belongs to another version of the table. If w's version lacks
// the column, it may have it under another name, and a row that w inserted has the column's default.
func (w *write) counterpart(c cell, version *sqlcontract.Table) (there cell, wrote bool, err error) {
	cells, err := w.written()
	if err != nil {
		return cell{}, false, err
	}
	known := hasColumn(w.layout(), c.column)
	for _, there := range cells {
		sameColumn := there.column.StoredAs() == c.column.StoredAs()
		renamed := !known && there.equals(c) && !hasColumn(version, there.column)
		if sameColumn || renamed {
			return there, true, nil
		}
	}
	if !known && len(w.change.Old) == 0 {
		return cell{c.column, c.column.StoredDefault()}, true, nil
	}
	return cell{}, false, nil
}
