package sqlcontract

import (
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/txformat"
)

// The budget bounds the gas and bytes of all transactions of a block. It is part of engine 1, so a
// verifier refuses a block over the budget. Gas and bytes follow from transactions, receipts and
// change lists alone, so executing a block and rebuilding its state give the same sums. docs/decisions/contracts.md
// has the reasons.
//
// The first transaction of a block always fits: a transaction may use up to MaxGas if it has the
// block for itself. So a transaction that does not fit this block fits the next one.
const (
	// BlockGas is about 20 seconds of one core, at worst 60.
	BlockGas = 20_000_000
	// BlockBytes bounds the memory for a block and the amount of data that a peer sends at once.
	BlockBytes = 64 << 20

	// MaxTransactions is the largest number of transactions in a block. Besides its content each
	// counts transactionFrame bytes, for its signatures, its row in aergo_seen, its verdict and its
	// index entry.
	MaxTransactions  = BlockBytes / transactionFrame
	transactionFrame = 1 << 10

	// rowFrame is the overhead of a changed row in the change list, besides its key and values.
	rowFrame = 80

	// maxChanges bounds the changes of one transaction, in bytes. With the largest header and receipt
	// it still fits an empty block.
	maxChanges = BlockBytes - maxTransaction - txformat.MaxReceipt - transactionFrame
	// wideChanges is the limit for a deploy, whose MIGRATION may change every row of its contract,
	// and for a merge by cell, which cannot be split. Their change list can fill an object.
	wideChanges = objectstore.MaxObject - 1<<20
)

// The largest list of a full block, with signatures, fits an object.
const _ = uint(objectstore.MaxObject - 4*BlockBytes)

// ErrFull is the error of Run for a transaction that does not fit the rest of the block. Run records
// nothing; run the transaction in the next block.
var ErrFull = errors.New("the block is full: the transaction waits for the next one")

// Error codes about the budget.
const (
	tooLargeCode = fault.ChangesTooLarge // the changes of one transaction do not fit any block
	// FullCode excludes a transaction from a merge because it does not fit the merge block, and the
	// merge cannot be split.
	FullCode = fault.MergeBlockFull
)

// full is the failure that undoes a transaction before Run gives ErrFull.
var full = fail(FullCode, "")

// late is the failure of a transaction that took longer than Session.SetTimeout allows.
var late = fail(fault.ExecutionTimeout, "")

// SetBudget makes blocks smaller than BlockGas and BlockBytes allow, to test work that needs several
// blocks. Other nodes accept these blocks.
func (e *Engine) SetBudget(gas, bytes uint64) { e.gas, e.bytes = gas, bytes }

// cost is the share of one transaction in the budget of its block.
type cost struct {
	gas, bytes    uint64
	rows, changes uint64 // number of changed rows, and their share of bytes
	stopped       bool   // SQLite stopped a statement and rolled back the block
}

// changeSize gives the size of a changed row for the budget. An erased value counts 0, so erasing never
// makes a block exceed its budget.
func changeSize(key, old, new []byte) int {
	size := len(key) + rowFrame
	for _, v := range [][]byte{old, new} {
		if _, erased := wire.ErasedHash(v); !erased {
			size += len(v)
		}
	}
	return size
}

// costOf gives the cost of a transaction; answer is the leaf of its receipt. Signatures do not count:
// they are not hashed, and two copies of a block may have different ones.
func costOf(tx Transaction, answer objectstore.Leaf, receipt Receipt, rows []RowChange) cost {
	return cost{}.with(rows).of(tx, answer, receipt)
}

// with adds changed rows.
func (c cost) with(rows []RowChange) cost {
	for _, r := range rows {
		c.rows, c.changes = c.rows+1, c.changes+uint64(changeSize(r.Key, r.Old, r.New))
	}
	return c
}

// of is costOf for the transaction whose rows c has.
func (c cost) of(tx Transaction, answer objectstore.Leaf, receipt Receipt) cost {
	if receipt.Status == StatusExcluded && receipt.Code == FullCode {
		return cost{} // must be free, or a full block could not exclude a transaction
	}
	c.gas, c.stopped = receipt.Gas, receipt.Code == fault.OutOfGas || receipt.Code == tooLargeCode
	c.bytes = transactionFrame + uint64(len(tx.Data)+len(tx.Arguments)+len(answer.Data)+len(answer.Beside)) + c.changes
	return c
}

// changesBound gives the limit for the changes of a transaction, in bytes.
func changesBound(h Header) int {
	switch {
	case h.Kind == KindDeploy || h.OfMerge():
		return wideChanges
	case h.IsRevert(), h.HasRowChanges():
		return maxChanges - MaxPatch
	}
	return maxChanges
}

// tally adds up the costs of a block's transactions in order.
type tally struct {
	gas, bytes uint64 // limits
	cells      bool   // of a merge by cell, which is limited by the size of an object only
	n          int
	used       cost
}

func (e *Engine) tally(cells bool) tally { return tally{gas: e.gas, bytes: e.bytes, cells: cells} }

// add adds the cost of a transaction if it fits the budget, and tells whether it did.
func (t *tally) add(c cost) bool {
	if c.stopped {
		// SQLite has rolled back the whole block with the statement. Charge for writing the rows of
		// the earlier transactions again (Session.restore).
		c.gas += (t.used.rows*gasRowBuilt + t.used.changes*gasByteWritten) / gasUnit
	}
	sum := cost{gas: t.used.gas + c.gas, bytes: t.used.bytes + c.bytes, rows: t.used.rows + c.rows, changes: t.used.changes + c.changes}
	if t.cells && sum.changes > wideChanges || !t.cells && t.n > 0 && (sum.gas > t.gas || sum.bytes > t.bytes) {
		return false
	}
	t.used = sum
	t.n++
	return true
}

// Room adds up the costs of transactions from several blocks, to estimate whether they fit one block
// elsewhere.
type Room struct{ tally tally }

// Room gives an empty Room; cells is true for a merge by cell.
func (e *Engine) Room(cells bool) *Room { return &Room{e.tally(cells)} }

// Take adds the transactions of a block, given its lists, and tells whether all fit. Excluded
// transactions are free.
func (r *Room) Take(txs, receipts, changes []objectstore.Leaf) (bool, error) {
	rows := map[uint64]cost{}
	for _, l := range changes {
		g, err := DecodeChanges(l)
		if err != nil {
			return false, err
		}
		rows[g.Transaction] = rows[g.Transaction].with(g.Rows)
	}
	for i := range min(len(txs), len(receipts)) {
		tx, err := FromLeaf(txs[i])
		if err != nil {
			return false, err
		}
		receipt, err := DecodeReceipt(receipts[i])
		if err != nil {
			return false, err
		}
		if receipt.Status == StatusOK && !r.tally.add(rows[uint64(i)].of(tx, receipts[i], receipt)) {
			return false, nil
		}
	}
	return true, nil
}
