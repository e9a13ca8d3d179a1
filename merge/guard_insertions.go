package merge

import (
	"hash/crc32"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The guard must know which call has inserted a row, if the row's key may come from counting, as with customer 7 or invoice INV-7. Such a
// row is called numbered, and can get another key when its call runs on other rows. This file collects the insertions of numbered rows from
// the session, from single blocks, and from the history of the source.

// insertion is a numbered row with the call that inserted it.
type insertion struct {
	row      sqlcontract.NewRow
	call     sqlcontract.Transaction
	number   branch.Number // of the block; 0 in a session
	position int
}

// insertionsOf gives the numbered rows that a transaction inserted.
func insertionsOf(t sqlcontract.Transaction, position int, changes []sqlcontract.RowChange) ([]insertion, error) {
	rows, err := insertedRows(changes)
	if len(rows) == 0 {
		return nil, err
	}
	id := t.ID()
	return slicesx.Map(rows, func(row sqlcontract.NewRow) insertion {
		row.By = id
		return insertion{row: row, call: t, position: position}
	}), nil
}

// insertedRows selects the numbered rows that the changes of one transaction insert.
func insertedRows(changes []sqlcontract.RowChange) (list []sqlcontract.NewRow, err error) {
	counts, tables := map[string]int{}, []string(nil)
	for _, r := range changes {
		if len(r.Old) > 0 || len(r.New) == 0 || r.Derived() {
			continue
		}
		table, key, err := tablerow.SplitKey(r.Key)
		if err != nil {
			return nil, err
		}
		if counts[table]++; numbered(key) {
			tables = append(tables, table)
			list = append(list, sqlcontract.NewRow{Key: r.Key, Index: counts[table] - 1, Value: crc32.ChecksumIEEE(r.New)})
		}
	}
	for i, table := range tables {
		list[i].Count = counts[table]
	}
	return list, nil
}

// numbered tells whether a key may be the result of counting: it has an integer, or a text that ends with a digit, such as INV-7.
func numbered(key []any) bool {
	return slices.ContainsFunc(key, func(cell any) bool {
		text, _ := cell.(string)
		_, number := cell.(int64)
		return number || text != "" && '0' <= text[len(text)-1] && text[len(text)-1] <= '9'
	})
}

// noteFirstChanges records for each row that is inserted or deleted for the first time whether it was missing before.
func noteFirstChanges(missing map[string]bool, changes []sqlcontract.RowChange) {
	for _, c := range changes {
		if _, known := missing[string(c.Key)]; !known && (len(c.Old) == 0 || len(c.New) == 0) && !c.Derived() {
			missing[string(c.Key)] = len(c.Old) == 0
		}
	}
}

// index reads the transactions that the session has recorded since the last call.
func (g *Guard) index(s *sqlcontract.Session) error {
	for ; g.indexed < s.Len(); g.indexed++ {
		t := s.Transaction(g.indexed)
		g.positions[t.ID()] = g.indexed
		changes := s.Changes(g.indexed)
		noteFirstChanges(g.missing, changes)
		list, err := insertionsOf(t, g.indexed, changes)
		if err != nil {
			return err
		}
		for _, in := range list {
			g.inserted[string(in.row.Key)] = in
		}
	}
	return nil
}

// A blockInsertions has the numbered rows that one block of either side has inserted.
type blockInsertions struct {
	number   branch.Number
	inserted map[string][]insertion // by state key, newest first
	missing  map[string]bool        // tells of a row that the block changed whether it was missing before
}

// blockInsertions reads the insertions of a block, and keeps them for later questions.
func (g *Guard) blockInsertions(block objectstore.Hash) (*blockInsertions, error) {
	if o := g.insertionsByBlock[block]; o != nil {
		return o, nil
	}
	b, err := g.past.History.Read(block)
	if err != nil {
		return nil, err
	}
	leaves, err := g.past.History.Leaves(b, objectstore.KindTransactionList)
	if err != nil {
		return nil, err
	}
	o := &blockInsertions{number: b.Number, inserted: map[string][]insertion{}, missing: map[string]bool{}}
	for i, leaf := range leaves {
		rows, err := g.blocks.Changes(block, i)
		if err != nil {
			return nil, err
		}
		t, err := sqlcontract.FromLeaf(leaf)
		if err != nil {
			return nil, err
		}
		noteFirstChanges(o.missing, rows)
		list, err := insertionsOf(t, i, rows)
		if err != nil {
			return nil, err
		}
		for _, in := range list {
			in.number = b.Number
			o.inserted[string(in.row.Key)] = slices.Insert(o.inserted[string(in.row.Key)], 0, in)
		}
	}
	if g.insertionsByBlock[block] = o; g.NoInserts != nil {
		g.NoInserts[block] = len(o.inserted) == 0
	}
	return o, nil
}

// expect tells the guard from which block the last call comes, so that it searches the history of each row once. g may be nil.
func (g *Guard) expect(last objectstore.Hash) {
	if g != nil {
		g.last, g.onSource = last, nil
	}
}

// rowHistory has the insertions of a row in the first-parent history of head, newest first.
type rowHistory struct {
	head objectstore.Hash
	list []insertion
}

// insertionsUpTo gives the insertions of a numbered row in the first-parent history of a block, newest first. It leaves out those that
// the target's first-parent history shares. The list may begin with insertions of later blocks.
func (g *Guard) insertionsUpTo(block objectstore.Hash, key string) ([]insertion, error) {
	if may, err := g.sourceMayHave(block, key); !may || err != nil {
		return nil, err
	}
	if _, cells, err := tablerow.SplitKey([]byte(key)); err != nil || !numbered(cells) {
		return nil, err
	}
	history := g.past.History
	if known, ok := g.insertions[key]; ok {
		if on, err := history.OnLine(block, known.head); on || err != nil {
			return known.list, err
		}
	}
	found := rowHistory{head: block}
	if !g.last.IsZero() {
		if on, err := history.OnLine(block, g.last); err != nil {
			return nil, err
		} else if on {
			found.head = g.last
		}
	}
	err := history.Changed(g.blocks.Scan, found.head, []byte(key), false, func(b branch.Block) (bool, error) {
		if shared, err := history.OnLine(b.ID, g.past.Target); shared || err != nil {
			return false, err
		}
		o, err := g.blockInsertions(b.ID)
		if err != nil {
			return false, err
		}
		found.list = append(found.list, o.inserted[key]...)
		return true, nil
	})
	g.insertions[key] = found
	return found.list, err
}
