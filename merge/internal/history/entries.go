package history

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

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
	Edits    bool // see MayBeEdit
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

// Candidates selects the candidates from blocks, which are in the order of replay with the head
// last.
func Candidates(history *branch.History, blocks []LineBlock) ([]Entry, error) {
	line := Chain(blocks)
	var all []Entry
	place := map[objectstore.Hash]int{} // transaction id -> index in all
	for _, b := range blocks {
		for i, e := range b.Entries {
			txid := e.Transaction.ID()
			if at, known := place[txid]; known {
				// A merge or cherry-pick executed the transaction again. The last execution on this
				// line counts. If only other lines executed it, the one in the latest block counts.
				later := line[b.ID]
				if !later && !line[all[at].Block] {
					var err error
					if later, err = history.IsAncestor(all[at].Block, b.ID); err != nil {
						return nil, err
					}
				}
				if later {
					all[at].Block, all[at].Position, all[at].Status = b.ID, i, e.Status
					all[at].Changed = e.Changed
				}
				continue
			}
			if len(b.Parents) == 2 && !e.OfMerge {
				continue // excluded there, or the target has the block that executed the transaction first
			}
			place[txid] = len(all)
			e.Block, e.Position = b.ID, i
			all = append(all, e)
		}
	}
	contracts, state := map[objectstore.Hash]objectstore.Hash{}, objectstore.Hash{}
	for _, b := range slices.Backward(blocks) {
		if !line[b.ID] {
			continue
		}
		if state.IsZero() {
			state = b.State
		}
		contracts[b.ID] = state
		if slices.ContainsFunc(b.Entries, func(e Entry) bool { return e.Kind != sqlcontract.KindCall }) {
			state = objectstore.Hash{} // the block may contain a deploy
		}
	}
	offered := all[:0]
	for _, c := range all {
		if c.Contracts = contracts[c.Block]; c.Status == sqlcontract.StatusOK {
			offered = append(offered, c)
		}
	}
	return offered, nil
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
