package merge

import (
	"hash/crc32"
	"maps"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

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

// noteFirstChanges records for each row that is inserted or deleted for the first time whether it was missing before.
func noteFirstChanges(missing map[string]bool, changes []sqlcontract.RowChange) {
	for _, c := range changes {
		if _, known := missing[string(c.Key)]; !known && (len(c.Old) == 0 || len(c.New) == 0) && !c.Derived() {
			missing[string(c.Key)] = len(c.Old) == 0
		}
	}
}

// numbered tells whether a key may be the result of counting: it has an integer, or a text that ends with a digit, such as INV-7.
func numbered(key []any) bool {
	return slices.ContainsFunc(key, func(cell any) bool {
		text, _ := cell.(string)
		_, number := cell.(int64)
		return number || text != "" && '0' <= text[len(text)-1] && text[len(text)-1] <= '9'
	})
}

// newRows gives the rows whose keys a call generates, and the rows to which it refers and which it inserts itself or for which find
// returns an insertion.
func (g *Guard) newRows(versions []sqlcontract.ContractVersion, h sqlcontract.Header, reserved sqlcontract.Reservation, args map[string]any, written []sqlcontract.RowChange, find func(key string) (insertion, bool, error)) (list []sqlcontract.NewRow, err error) {
	refers, err := g.refs.Of(versions, h, args, written)
	if err != nil {
		return nil, err
	}
	own, err := insertedRows(written)
	if err == nil {
		list, err = generatedRows(versions, reserved, args, written)
	}
	if err != nil {
		return nil, err
	}
	for _, row := range own {
		if _, refersToIt := refers[string(row.Key)]; refersToIt && namedBy(args, row.Key) {
			list = append(list, row)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(refers)) {
		if !refers[key] {
			continue
		}
		in, ok, err := find(key)
		if err == nil && ok {
			in.row.Generated, err = drewKey(versions, in)
		}
		if err == nil && ok && !in.row.Generated && namedBy(args, in.row.Key) {
			in.row.Generated, err = generatedNumber(versions, in, args)
		}
		if err != nil {
			return nil, err
		}
		if ok {
			list = append(list, in.row)
		}
	}
	return list, nil
}

// namedBy tells whether an argument equals a cell of a state key.
func namedBy(args map[string]any, key []byte) bool {
	_, cells, err := tablerow.SplitKey(key)
	return err == nil && slices.ContainsFunc(cells, func(cell any) bool { return hasValue(args, cell) })
}

// generatedNumber tells whether an insertion has computed a number of its key that is among the arguments of a later call.
func generatedNumber(versions []sqlcontract.ContractVersion, in insertion, args map[string]any) (bool, error) {
	by, given, err := in.call.Read()
	if err != nil || by.Kind != sqlcontract.KindCall || given == nil { // a patch copies keys, and erased arguments tell nothing
		return false, err
	}
	numbers, err := sqlcontract.GeneratedIn(versions, in.row.Key, by, given)
	return slices.ContainsFunc(numbers, func(n int64) bool { return hasValue(args, n) }), err
}

// BasisFor gives the basis for a new call that will wait behind the transactions of a session. q must have been completed by
// Engine.Complete.
func (g *Guard) BasisFor(s *sqlcontract.Session, q sqlcontract.Request) (b sqlcontract.Basis, err error) {
	return g.basisFor(s, q, trialOf(s, q))
}

// A trial gives the rows that a new call writes.
type trial func() ([]sqlcontract.RowChange, error)

// trialOf returns a trial that runs the call at most once.
func trialOf(s *sqlcontract.Session, q sqlcontract.Request) trial {
	return sync.OnceValues(func() ([]sqlcontract.RowChange, error) { return s.Written(q) })
}

func (g *Guard) basisFor(s *sqlcontract.Session, q sqlcontract.Request, try trial) (b sqlcontract.Basis, err error) {
	if b.Versions, err = s.Versions(q.Contract); err != nil {
		return b, err
	}
	if b.Seen, err = g.Seen(); err != nil {
		return b, err
	}
	if err := g.index(s); err != nil || !g.hasWaitingInsertions() && !sqlcontract.IsTyped(q.Action) && q.Reservation.Seed.IsZero() {
		return b, err
	}
	written, err := try()
	if err != nil {
		return b, err
	}
	b.Rows, err = g.newRows(b.Versions, sqlcontract.Header{Contract: q.Contract, Action: q.Action}, q.Reservation, q.Args, written, g.waitingInsertion)
	b.Rows = Signable(b.Rows)
	return b, err
}

// maxBasisRows limits the rows in the header of a call to about 70 KB. A call names fewer rows in its arguments, and the rows
// of a bulk change usually move together.
const maxBasisRows = 64

// Signable selects the rows of a basis that fit a header, first those whose generated keys the call has as arguments.
func Signable(rows []sqlcontract.NewRow) []sqlcontract.NewRow {
	if len(rows) <= maxBasisRows {
		return rows
	}
	list := slices.DeleteFunc(slices.Clone(rows), func(r sqlcontract.NewRow) bool { return !r.Generated })
	for i := range maxBasisRows { // evenly from the first row to the last
		if r := rows[i*(len(rows)-1)/(maxBasisRows-1)]; !r.Generated {
			list = append(list, r)
		}
	}
	return list[:maxBasisRows]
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

// BasisIn gives the basis of the call at a position of a block, and a state that has the versions of the basis. The basis has
// the rows that were inserted since the first-parent histories of the block and of the target have diverged.
func (g *Guard) BasisIn(block objectstore.Hash, position int, h sqlcontract.Header, args map[string]any) (b sqlcontract.Basis, state objectstore.Hash, err error) {
	if b.Versions, state, err = g.blocks.VersionsIn(block, position, h.Contract); err != nil {
		return b, state, err
	}
	o, err := g.origin(block)
	if err != nil {
		return b, state, err
	}
	written, err := g.blocks.Changes(block, position)
	if err != nil {
		return b, state, err
	}
	var reserved sqlcontract.Reservation
	if sqlcontract.MayGenerateKeys(b.Versions) {
		if reserved, err = h.Reservation(); err != nil {
			return b, state, err
		}
	}
	b.Rows, err = g.newRows(b.Versions, h, reserved, args, written, func(key string) (insertion, bool, error) {
		list, err := g.insertionsUpTo(block, key)
		i := slices.IndexFunc(list, func(in insertion) bool {
			return in.number < o.number || in.number == o.number && in.position < position
		})
		if i < 0 {
			return insertion{}, false, err
		}
		return list[i], true, err
	})
	return b, state, err
}

// origin is what a Guard keeps of a block of the source.
type origin struct {
	number   branch.Number
	inserted map[string][]insertion // by state key, newest first
	missing  map[string]bool        // tells of a row that the block changed whether it was missing before
}

func (g *Guard) origin(block objectstore.Hash) (*origin, error) {
	if o := g.origins[block]; o != nil {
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
	o := &origin{number: b.Number, inserted: map[string][]insertion{}, missing: map[string]bool{}}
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
	if g.origins[block] = o; g.NoInserts != nil {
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
		o, err := g.origin(b.ID)
		if err != nil {
			return false, err
		}
		found.list = append(found.list, o.inserted[key]...)
		return true, nil
	})
	g.insertions[key] = found
	return found.list, err
}
