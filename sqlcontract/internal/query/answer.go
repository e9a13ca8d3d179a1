package query

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/objectstore"
)

// HashOfRow returns the hash that a row of a result has in Answer.Hash.
func HashOfRow(row []any) (objectstore.Hash, error) {
	b, err := wire.AppendRow(nil, row)
	return objectstore.Sum(objectstore.KindAnswer, b), err
}

// HashOfAnswer returns the Answer.Hash after one more statement, and sorts the hashes of its rows. Their order does not count, because it can
// depend on other rows.
func HashOfAnswer(before objectstore.Hash, rows []objectstore.Hash) objectstore.Hash {
	slices.SortFunc(rows, func(a, b objectstore.Hash) int { return bytes.Compare(a[:], b[:]) })
	all := before[:]
	for _, h := range rows {
		all = append(all, h[:]...)
	}
	return objectstore.Sum(objectstore.KindAnswer, all)
}

// Limits of the result that PeekHash reads ahead.
const (
	maxPeekedRows  = 100
	maxPeekedBytes = 32 << 10
)

// PeekHash reads a small result ahead, and returns the Answer.Hash that it gives after earlier statements. ok is false if the result is
// larger, fails, or has a value that cannot be hashed. Call it before Next, which still gives all rows.
func (r *Rows) PeekHash(before objectstore.Hash) (hash objectstore.Hash, ok bool) {
	held, size := [][]any{nil}, 0
	defer func() {
		if len(r.held) > 1 { // the rest of a result that was in memory already
			held = append(held, r.held[1:]...)
		}
		r.held = held
	}()

	var hashes []objectstore.Hash
	for r.Next() {
		row := r.Values()
		held = append(held, row)
		if size += membudget.OfValues(row); size > maxPeekedBytes || len(hashes) == maxPeekedRows {
			return hash, false
		}
		ofRow, err := HashOfRow(slicesx.Map(row, sqlvalue.Canonical))
		if err != nil {
			return hash, false
		}
		hashes = append(hashes, ofRow)
	}
	return HashOfAnswer(before, hashes), r.err == nil
}
