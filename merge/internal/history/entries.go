package history

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A merge begins with the list of transactions that the source has and the target lacks. This file makes that list, starting at NewEntries.
// The difficulty is that the source may have merged other branches, so that one transaction appears in several of its blocks, perhaps with
// different results.

// An Entry is a transaction of a block, with what its header and its receipt say.
type Entry struct {
	Transaction sqlcontract.Transaction
	// Block and Position name the last execution on the source's line. Only Candidates sets them.
	Block    objectstore.Hash
	Position int

	Status   sqlcontract.Status // its last verdict on the source's line
	Changed  uint64             // the number of rows that it has changed there
	Kind     sqlcontract.TransactionKind
	Account  objectstore.Account
	Once     sqlcontract.Once
	by       objectstore.Account // sqlcontract.Header.By
	Contract string
	OfMerge  bool // it is the patch of a merge
	Edits    bool // see verdict.MayBeEdit
	Keyed    bool // its salt was made from an idempotency key
	Stale    bool // it reverts something that is not in the target's state

	// Contracts is a state with the contracts of Block: the newest one of the source's line, because an older one may
	// have to be computed again. Zero for blocks of other lines.
	Contracts objectstore.Hash
}

// OK tells whether the last execution on the source's line succeeded.
func (c Entry) OK() bool { return c.Status == sqlcontract.StatusOK }

// NewEntries gives, in the order of replay, the transactions of blocks that can be reached from source but not from target, if
// their last status on the source's line is ok. The target may have seen some of them already: only its state shows that.
func NewEntries(history *branch.History, source, target objectstore.Hash) ([]Entry, error) {
	blocks, err := ReadLine(history, source, target)
	if err != nil {
		return nil, err
	}
	return Candidates(history, blocks)
}

// Candidates is NewEntries for blocks that ReadLine has read.
func Candidates(history *branch.History, blocks []LineBlock) ([]Entry, error) {
	line := Chain(blocks)
	all, err := lastExecutions(history, blocks, line)
	if err != nil {
		return nil, err
	}
	contracts := contractStates(blocks, line)

	succeeded := all[:0]
	for _, entry := range all {
		entry.Contracts = contracts[entry.Block]
		if entry.OK() {
			succeeded = append(succeeded, entry)
		}
	}
	return succeeded, nil
}

// AllEntries is NewEntries with the transactions whose last execution has not succeeded. It does not set Entry.Contracts.
func AllEntries(history *branch.History, source, target objectstore.Hash) ([]Entry, error) {
	blocks, err := ReadLine(history, source, target)
	if err != nil {
		return nil, err
	}
	return lastExecutions(history, blocks, Chain(blocks))
}

// lastExecutions lists each transaction once, where it first appears, but with the block and the result of its last execution. The
// last execution on the line counts. If only other lines have run the transaction, the one in the latest block counts.
func lastExecutions(history *branch.History, blocks []LineBlock, line map[objectstore.Hash]bool) ([]Entry, error) {
	var all []Entry
	indexOf := map[objectstore.Hash]int{} // in all, by transaction
	for _, b := range blocks {
		for position, entry := range b.Entries {
			id := entry.Transaction.ID()
			if at, isListed := indexOf[id]; isListed {
				listed := &all[at]
				isLater := line[b.ID]
				if !isLater && !line[listed.Block] {
					var err error
					if isLater, err = history.IsAncestor(listed.Block, b.ID); err != nil {
						return nil, err
					}
				}
				if isLater {
					listed.Block, listed.Position = b.ID, position
					listed.Status, listed.Changed = entry.Status, entry.Changed
				}
				continue
			}

			if len(b.Parents) == 2 && !entry.OfMerge {
				continue // excluded there, or the target has the block that executed the transaction first
			}
			indexOf[id] = len(all)
			entry.Block, entry.Position = b.ID, position
			all = append(all, entry)
		}
	}
	return all, nil
}

// contractStates returns Entry.Contracts for each block of the line.
func contractStates(blocks []LineBlock, line map[objectstore.Hash]bool) map[objectstore.Hash]objectstore.Hash {
	states := map[objectstore.Hash]objectstore.Hash{}
	var newest objectstore.Hash
	for _, b := range slices.Backward(blocks) {
		if !line[b.ID] {
			continue
		}
		if newest.IsZero() {
			newest = b.State
		}
		states[b.ID] = newest

		mayDeploy := slices.ContainsFunc(b.Entries, func(e Entry) bool { return e.Kind != sqlcontract.KindCall })
		if mayDeploy { // earlier blocks may have other contracts
			newest = objectstore.Hash{}
		}
	}
	return states
}

// Chain returns the blocks that are on the first-parent chain of the head, which is the last block.
func Chain(blocks []LineBlock) map[objectstore.Hash]bool {
	line := map[objectstore.Hash]bool{}
	for next, i := (objectstore.Hash{}), len(blocks)-1; i >= 0; i-- {
		if b := blocks[i]; next.IsZero() || b.ID == next {
			line[b.ID] = true
			if len(b.Parents) == 0 {
				break
			}
			next = b.Parents[0]
		}
	}
	return line
}

// LineBlock is a block with its transactions and their results.
type LineBlock struct {
	branch.Block
	Entries []Entry
}

// ReadLine reads the blocks that can be reached from head but not from other, in the order
// of replay.
func ReadLine(history *branch.History, head, other objectstore.Hash) ([]LineBlock, error) {
	ids, err := history.Only(head, other)
	if err != nil {
		return nil, fmt.Errorf("listing the blocks of %s that %s lacks: %w", head.Short(), other.Short(), err)
	}
	blocks := make([]LineBlock, len(ids))
	for i, id := range ids {
		if blocks[i].Block, err = history.Read(id); err != nil {
			return nil, err
		}
		if blocks[i].Entries, err = ReadBlock(history, blocks[i].Block); err != nil {
			return nil, fmt.Errorf("block %s: %w", id.Short(), err)
		}
	}
	return blocks, nil
}

// ReadBlock gives a block's transactions with the statuses of their receipts.
func ReadBlock(history *branch.History, b branch.Block) ([]Entry, error) {
	txs, err := history.Leaves(b, objectstore.KindTransactionList)
	if err != nil {
		return nil, err
	}
	receipts, err := history.Leaves(b, objectstore.KindReceiptList)
	if err != nil {
		return nil, err
	}
	if len(receipts) != len(txs) {
		return nil, fmt.Errorf("the block has %d transactions but %d receipts", len(txs), len(receipts))
	}
	entries := make([]Entry, len(txs))
	for i := range txs {
		t, err := sqlcontract.FromLeaf(txs[i])
		if err != nil {
			return nil, err
		}
		r, err := sqlcontract.DecodeReceipt(receipts[i])
		if err != nil {
			return nil, err
		}
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil {
			return nil, err
		}
		entries[i] = Entry{
			Transaction: t, Status: r.Status, Changed: r.Changed,
			Kind: h.Kind, Account: h.Account, by: h.By, Once: h.Once(), Contract: h.Contract,
			OfMerge: h.OfMerge(), Keyed: h.Keyed, Edits: verdict.MayBeEdit(h),
		}
	}
	return entries, nil
}
