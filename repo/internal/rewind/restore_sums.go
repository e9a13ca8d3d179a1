package rewind

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// In a column with MERGE RULE DELTA, a later revert or merge would subtract a change once more that a restore has undone. So a
// restore names the transactions that have changed its tables with such columns, as a revert does.

// maxTakenBack is the number of ids from which a restore looks at no older block. They take 3 MB of its patch.
const maxTakenBack = 100_000

// findTakenBack sets TakesBack to the newest block with such a transaction, and then the transactions in ascending order.
func (r *restorer) findTakenBack(ctx context.Context, b branch.Block) error {
	var newest objectstore.Hash
	var ids []objectstore.Hash
	for r.SetsSums && b.ID != r.to.ID {
		if len(ids) >= maxTakenBack {
			r.note("Do not revert the calls of blocks #%d to #%d afterwards: their changes of sums would be subtracted twice.", r.to.Number+1, b.Number)
			break
		}
		more, err := r.writersOfSums(b)
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		} else if len(ids) == 0 {
			newest = b.ID
		}
		ids = append(ids, more...)
		if b, err = r.l.History().Read(b.Parents[0]); err != nil {
			return err
		}
	}
	if len(ids) > 0 {
		slices.SortFunc(ids, func(a, b objectstore.Hash) int { return bytes.Compare(a[:], b[:]) })
		r.TakesBack = append([]objectstore.Hash{newest}, slices.Compact(ids)...)
	}
	return nil
}

// writersOfSums returns those transactions of a block. A merge by cell stands for all that it has brought.
func (r *restorer) writersOfSums(b branch.Block) (ids []objectstore.Hash, err error) {
	groups, err1 := r.l.Changes(b)
	txs, _, err2 := r.l.Bodies(b)
	if err := cmp.Or(err1, err2); err != nil {
		return nil, err
	}
	for position, rows := range groups {
		more := []objectstore.Hash{txs[position].Id}
		undone, err := r.undoesSum(rows)
		if undone && txs[position].Header.OfMerge() {
			more, err = merge.TakesBack(r.l.History(), b, position)
		}
		if err != nil {
			return nil, err
		} else if undone {
			ids = append(ids, more...)
		}
	}
	return ids, nil
}

// undoesSum reports whether one of the rows has a sum, and gets its earlier value.
func (r *restorer) undoesSum(rows []sqlcontract.RowChange) (bool, error) {
	for _, c := range rows {
		contract, name, _, err := sqlcontract.RowKey(c.Key)
		undone := slices.ContainsFunc(r.tables, func(t *table) bool {
			return t.contract.Name == contract && t.StoredAs() == name && slices.Contains(t.sums, true)
		})
		if undone && r.Deleted {
			var stays bool
			_, stays, err = r.head.Hash(c.Key)
			undone = !stays
		}
		if undone || err != nil {
			return err == nil, err
		}
	}
	return false, nil
}
