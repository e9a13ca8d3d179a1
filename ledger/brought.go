package ledger

import (
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// BroughtEvents returns the events of the calls that a merge by cell brings, in the order of the calls. Its block does not list these
// calls, so their events come from the blocks of the source. For any other block the result is empty, and so it is if this replica has
// only the headers of the source.
func (r *Ledger) BroughtEvents(b branch.Block) (list []EmittedEvent, err error) {
	if len(b.Parents) < 2 {
		return nil, nil
	}
	record, err := branch.ReadMergeRecord(r.db, b.MergeRecord)
	if err != nil || record.Kind != branch.Consistent {
		return nil, err
	}
	if whole, err := r.history.Whole(record.Source); !whole || err != nil {
		return nil, err
	}
	candidates, err := merge.Candidates(r.history, record.Source, b.Parents[0])
	if err != nil {
		return nil, err
	}
	before, after, receipts := r.PastOf(b.Parents[0]), r.PastOf(b.ID), receiptReader{r: r}
	for _, c := range candidates {
		if emitted, err := receipts.at(c.Block, c.Position); err != nil {
			return nil, err
		} else if len(emitted.Events) == 0 {
			continue
		}
		had, err1 := before.Counts(c.Transaction.ID())
		block, position, err2 := after.Execution(c.Transaction.ID())
		if err := errors.Join(err1, err2); err != nil {
			return nil, err
		}
		if had || block.IsZero() || block == b.ID { // the block lists what it has replayed
			continue
		}
		receipt, err := receipts.at(block, position)
		if err != nil {
			return nil, err
		}
		for _, e := range receipt.Events {
			list = append(list, EmittedEvent{e, receipt.Transaction, c.Account(), b.ID})
		}
	}
	return list, nil
}

// receiptReader keeps the receipts of the last block that was read.
type receiptReader struct {
	r     *Ledger
	block objectstore.Hash
	list  []sqlcontract.Receipt
}

func (x *receiptReader) at(block objectstore.Hash, position int) (none sqlcontract.Receipt, err error) {
	if block != x.block {
		b, err := x.r.history.Read(block)
		if err == nil {
			_, x.list, err = x.r.Bodies(b)
		}
		if err != nil {
			return none, err
		}
		x.block = block
	}
	return x.list[position], nil
}
