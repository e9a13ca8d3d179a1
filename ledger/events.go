package ledger

import (
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// blockEvents collects the events of a block.
type blockEvents struct {
	block   objectstore.Hash
	events  []EmittedEvent
	missing []string
}

func (x *blockEvents) add(h sqlcontract.Header, receipt sqlcontract.Receipt) {
	if receipt.Status == sqlcontract.StatusOK && receipt.Erased() {
		x.missing = append(x.missing, fmt.Sprintf("the result of transaction %s is erased", receipt.Transaction.Short()))
	}
	for i, e := range receipt.Events {
		x.events = append(x.events, EmittedEvent{e, receipt.Transaction, h.Account, x.block, i, h.Message()})
	}
}

func (r *Ledger) eventsOf(b branch.Block) (*blockEvents, error) {
	txs, receipts, err := r.unfiltered().Bodies(b)
	if err != nil {
		return nil, err
	}
	filter, err := r.Filter()
	if err != nil {
		return nil, err
	}
	positions, err := filter.Positions(b)
	if err != nil {
		return nil, err
	}
	found := &blockEvents{block: b.ID}
	for _, i := range positions {
		found.add(txs[i].Header, receipts[i])
	}
	return found, r.addBrought(found, b)
}

// MissingEvents returns the reasons why this replica may not know all events of a block: the result of a call is erased, or the
// source of a merge by cell is not here.
func (r *Ledger) MissingEvents(b branch.Block) ([]string, error) {
	found, err := r.eventsOf(b)
	if err != nil {
		return nil, err
	}
	return found.missing, nil
}

// BroughtEvents returns the events of the calls that a merge by cell brings, in the order of the calls. Its block does not list these
// calls, so their events come from the blocks of the source. For any other block the result is empty, and so it is if this replica has
// only the headers of the source.
func (r *Ledger) BroughtEvents(b branch.Block) ([]EmittedEvent, error) {
	found := &blockEvents{block: b.ID}
	err := r.addBrought(found, b)
	return found.events, err
}

func (r *Ledger) addBrought(found *blockEvents, b branch.Block) error {
	if len(b.Parents) < 2 {
		return nil
	}
	record, err := branch.ReadMergeRecord(r.db, b.MergeRecord)
	if err != nil || record.Kind != branch.Consistent {
		return err
	}
	if whole, err := r.history.Whole(record.Source); err != nil {
		return err
	} else if !whole {
		found.missing = append(found.missing, fmt.Sprintf("this replica lacks the source of merge %s", b.ID.Short()))
		return nil
	}
	candidates, err := merge.Candidates(r.history, record.Source, b.Parents[0])
	if err != nil {
		return err
	}
	filter, err := r.Filter()
	if err != nil {
		return err
	}
	before, after, receipts := r.PastOf(b.Parents[0]), r.PastOf(b.ID), receiptReader{r: r.unfiltered()}
	for _, c := range candidates {
		if emitted, err := receipts.at(c.Block, c.Position); err != nil {
			return err
		} else if len(emitted.Events) == 0 && !emitted.Erased() {
			continue
		}
		had, err1 := before.Counts(c.Transaction.ID())
		block, position, err2 := after.Execution(c.Transaction.ID())
		if err := errors.Join(err1, err2); err != nil {
			return err
		}
		if had || block.IsZero() || block == b.ID { // the block lists what it has replayed
			continue
		}
		if shown, err := filter.showsPlace(block, position); err != nil {
			return err
		} else if !shown {
			continue
		}
		receipt, err := receipts.at(block, position)
		if err != nil {
			return err
		}
		h, err := sqlcontract.DecodeHeader(c.Transaction.Data)
		if err != nil {
			return err
		}
		found.add(h, receipt)
	}
	return nil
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
