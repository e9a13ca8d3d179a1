package merge

import (
	"maps"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The basis of a call says what it relied on when it was made: the versions of its contracts, and the newly inserted rows to which it
// refers. An order for customer 7 relies on the earlier call that gave a customer that number. This file computes the basis. basisFor
// serves a new call that will wait for its producer, and carries the basis in its header. BasisIn derives the basis of a replayed call from
// its block.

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

// BasisIn gives the basis of the call at a position of a block, and a state that has the versions of the basis. The basis has
// the rows that were inserted since the first-parent histories of the block and of the target have diverged.
func (g *Guard) BasisIn(block objectstore.Hash, position int, h sqlcontract.Header, args map[string]any) (b sqlcontract.Basis, state objectstore.Hash, err error) {
	if b.Versions, state, err = g.blocks.VersionsIn(block, position, h.Contract); err != nil {
		return b, state, err
	}
	o, err := g.blockInsertions(block)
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

// newRows returns the rows for the basis of a call. These are the rows whose keys it generates, the rows that it inserts itself and also
// names in its arguments, and the rows to which it refers and for which find returns an earlier insertion.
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
			in.row.Generated, err = hasIdentityKey(versions, in)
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
