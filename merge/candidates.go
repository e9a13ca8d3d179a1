package merge

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Candidate is a transaction of the source's line that may be new to the target.
type Candidate struct {
	Transaction sqlcontract.Transaction
	// Block and Position name the last execution on the source's line. A merge compares the rows
	// that were changed there, see Unlike.
	Block    objectstore.Hash
	Position int

	status   sqlcontract.Status // its last verdict on the source's line
	changed  uint64             // the number of rows that it has changed there
	kind     sqlcontract.TransactionKind
	account  objectstore.Account
	once     sqlcontract.Once
	by       objectstore.Account // sqlcontract.Header.By
	contract string
	ofMerge  bool // it is the patch of a merge
	edits    bool // see MayBeEdit
	keyed    bool // its salt was made from an idempotency key
	stale    bool // it reverts something that is not in the target's state

	// contracts is a state with the contracts of Block: the newest one of the source's line, because an older one may
	// have to be computed again. Zero for blocks of other lines.
	contracts objectstore.Hash
}

// OK tells whether the last execution on the source's line succeeded.
func (c Candidate) OK() bool { return c.status == sqlcontract.StatusOK }

// OfMerge tells whether the transaction is the patch of a merge.
func (c Candidate) OfMerge() bool { return c.ofMerge }

// Contract and Account name the called contract and the signer.
func (c Candidate) Contract() string             { return c.contract }
func (c Candidate) Account() objectstore.Account { return c.account }

// Candidates gives, in the order of replay, the transactions of blocks that can be reached from source but not from target, if
// their last status on the source's line is ok. The target may have seen some of them already: only its state shows that.
func Candidates(history *branch.History, source, target objectstore.Hash) ([]Candidate, error) {
	blocks, err := readLine(history, source, target)
	if err != nil {
		return nil, err
	}
	return candidates(history, blocks)
}

// HasEdits tells whether a block that the source has and the target lacks may have a deploy, ad-hoc SQL, row changes or the call of an
// import. A plan has findings only about these.
func HasEdits(history *branch.History, source, target objectstore.Hash) (bool, error) {
	ids, err := history.Only(source, target)
	if err != nil {
		return false, err
	}
	for _, id := range ids {
		b, err := history.Read(id)
		if err != nil {
			return false, err
		}
		entries, err := readBlock(history, b)
		if err != nil {
			return false, err
		}
		if slices.ContainsFunc(entries, func(c Candidate) bool { return c.edits }) {
			return true, nil
		}
	}
	return false, nil
}

// candidates selects the candidates from blocks, which are in the order of replay with the head
// last.
func candidates(history *branch.History, blocks []lineBlock) ([]Candidate, error) {
	line := chain(blocks)
	var all []Candidate
	place := map[objectstore.Hash]int{} // transaction id -> index in all
	for _, b := range blocks {
		for i, e := range b.entries {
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
					all[at].Block, all[at].Position, all[at].status = b.ID, i, e.status
					all[at].changed = e.changed
				}
				continue
			}
			if len(b.Parents) == 2 && !e.ofMerge {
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
		if slices.ContainsFunc(b.entries, func(e Candidate) bool { return e.kind != sqlcontract.KindCall }) {
			state = objectstore.Hash{} // the block may contain a deploy
		}
	}
	offered := all[:0]
	for _, c := range all {
		if c.contracts = contracts[c.Block]; c.status == sqlcontract.StatusOK {
			offered = append(offered, c)
		}
	}
	return offered, nil
}

// chain returns the blocks that are on the first-parent chain of the head, which is the last block.
func chain(blocks []lineBlock) map[objectstore.Hash]bool {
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

// lineBlock is a block with its transactions and their results.
type lineBlock struct {
	branch.Block
	entries []Candidate
}

// readLine reads the blocks that can be reached from head but not from other, in the order
// of replay.
func readLine(history *branch.History, head, other objectstore.Hash) ([]lineBlock, error) {
	ids, err := history.Only(head, other)
	if err != nil {
		return nil, fmt.Errorf("listing the blocks of %s that %s lacks: %w", head.Short(), other.Short(), err)
	}
	blocks := make([]lineBlock, len(ids))
	for i, id := range ids {
		if blocks[i].Block, err = history.Read(id); err != nil {
			return nil, err
		}
		if blocks[i].entries, err = readBlock(history, blocks[i].Block); err != nil {
			return nil, fmt.Errorf("block %s: %w", id.Short(), err)
		}
	}
	return blocks, nil
}

// readBlock gives a block's transactions with the statuses of their receipts.
func readBlock(history *branch.History, b branch.Block) ([]Candidate, error) {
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
	entries := make([]Candidate, len(txs))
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
		entries[i] = Candidate{
			Transaction: t, status: r.Status, changed: r.Changed,
			kind: h.Kind, account: h.Account, by: h.By, once: h.Once(), contract: h.Contract,
			ofMerge: h.OfMerge(), keyed: h.Keyed, edits: MayBeEdit(h),
		}
	}
	return entries, nil
}
