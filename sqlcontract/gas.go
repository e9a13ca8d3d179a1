package sqlcontract

import (
	"cmp"
	"errors"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// The gas table of engine 1. One unit is about one microsecond of one core, including a
// transaction's signature check and updating the state. Changing a price here makes a new engine.
// docs/decisions/contracts.md has the reasons; TestGasFit measures the prices.
//
// Costs are counted in 1/64 units and rounded up once at the end of the transaction: gas =
// ceil(sum/64). SQLite counts VM steps for each statement (sqlite3_stmt_status), with triggers and
// cascades. Each step costs as much as the statement's dearest instruction (package sqlfunc). Steps
// alone do not measure time, so rows and bytes cost gas as well.
const (
	gasUnit = 64 // all costs below are multiples of a whole unit

	gasTransaction = 60 * gasUnit // signature, seen row, lists
	gasArgument    = 1            // a byte of encoded arguments
	gasCall        = 10 * gasUnit // a CALL, besides its arguments and the called action
	gasStatement   = 1 * gasUnit  // one execution of a statement or expression
	gasRowRead     = 1 * gasUnit  // a row that a statement gives: returned, emitted, FOR, LET
	gasByteRead    = 1            // a byte of texts and blobs in such a row
	gasRowWritten  = 20 * gasUnit // each change of a row, also an undone one
	gasByteWritten = 2            // a byte of key and value, old and new
	gasSource      = 16           // a byte of a deployed source
	gasModule      = 4            // a byte of a deployed module, besides the work of compiling it
	gasObject      = 20 * gasUnit // a table, index, view or trigger of the contract for which ad-hoc statements are compiled
	gasRowBuilt    = 5 * gasUnit  // a stored row that an upgrade copies, besides its bytes and the steps for writing it

	gasByteOfHead = 1 * gasUnit  // a byte of the proof of another ledger's block: most are signatures and keys
	gasProvenRow  = 20 * gasUnit // an argument ROW OF or NO ROW OF
	gasByteOfPath = 2            // a byte of such an argument

	gasPrepared   = 20     // an instruction of a statement, when it first runs in a transaction
	manyRegisters = 10_000 // the price of a register rises by its base price per this many registers

	gasByteKept = 2        // a byte in a sorter or temporary table of a running statement
	manyKept    = 32 << 20 // the price of a temporary byte rises by its base price per this many bytes
)

// maxSteps is, by tier, the largest number of VM steps between two calls of the progress handler;
// there are fewer if the gas left pays for fewer. Temporary bytes are counted at multiples of
// maxSteps only, so that gas does not depend on the gas limit. Temporary data of shorter life is
// free, at most 1 MiB.
//
// Invariant: powers of two.
var maxSteps = [sqlfunc.Tiers]uint64{1024, 256, 64}

// gasRegister is the base price of a register in a trigger's frame. It is a variable because
// TestGasSearch sets it to zero and must notice.
var gasRegister uint64 = 1

// A transaction first runs at tier 0, where SQLite refuses values, rows and index entries longer
// than lengths[0]. If SQLite refuses one, the transaction is undone and runs again at the next
// tier, where steps cost more. So prices need to be right only for the values of a tier, and
// transactions with short values pay the price of short ones. The gas of the abandoned run stays
// spent.
//
// Invariant: the tier in which a transaction ends depends only on its values, hence on the state
// and its arguments. (SQLite does not check the length of a value on the first page of its row.
// Such values have at most 1002 bytes, so no tier may be shorter.)
var lengths = [sqlfunc.Tiers]int{1 << 10, 8 << 10, sqlfunc.MaxValue}

// tierOf gives the lowest tier that allows a value of n bytes.
func tierOf(n int) int {
	t := 0
	for t < sqlfunc.Tiers-1 && n > lengths[t] {
		t++
	}
	return t
}

// tooLong is the failure of a value that is too long for the tier.
var tooLong = fail(fault.TransactionLimit, "")

// meter counts one transaction's gas in 1/64 units.
//
// If a writing statement is stopped, SQLite rolls back the whole block, and Session.restore must
// write the rows of the block again. So the meter lets a statement without gas run on for about as
// long as restoring would take: the statement often ends in that time.
//
// Invariant: exact counts alone decide whether a transaction runs out of gas. The progress handler
// stops a statement only when the steps already made exceed the limit, so it saves time and never
// changes the result.
type meter struct {
	limit uint64 // 1/64 units
	used  uint64
	tier  int

	trusted uint64 // whole units for the receipt instead of used, unless it is zero; see Session.TrustGas

	// About the running statement:
	price uint64 // of one step
	every uint64 // steps between two calls of the progress handler
	steps uint64 // lower bound of the steps made
	grace uint64 // steps that it may make without gas
	held  uint64 // registers in the frames of its triggers
	kept  uint64 // largest number of temporary bytes so far

	deadline time.Time // the producer's deadline; zero for no limit
	late     bool      // the deadline has passed, so the transaction stops and is refused

	libraries libraries
}

func newMeter(limit uint64) meter { return meter{limit: limit * gasUnit} }

// newLongMeter gives a meter for work outside transactions. Values may have any length from the start.
func newLongMeter(limit uint64) meter {
	m := newMeter(limit)
	m.tier = sqlfunc.Tiers - 1
	return m
}

func (m *meter) add(cost uint64) {
	m.used += cost
	if m.used < cost {
		m.used = ^uint64(0)
	}
}

// longest gives the length in bytes of the longest value that the tier allows.
func (m *meter) longest() int { return lengths[m.tier] }

// last tells whether a value that is too long now fails the transaction: there is no next tier, or
// no gas for it.
func (m *meter) last() bool { return m.tier == sqlfunc.Tiers-1 || m.used > m.limit }

// raise goes to the next tier, if there is one.
func (m *meter) raise() bool {
	if m.last() {
		return false
	}
	m.tier++
	return true
}

func (m *meter) over() bool { return m.used > m.limit || m.checkDeadline() }

// checkDeadline checks whether the producer's deadline has passed.
func (m *meter) checkDeadline() bool {
	if !m.deadline.IsZero() && !m.late {
		m.late = time.Now().After(m.deadline)
	}
	return m.late
}

// spent tells whether a statement that ended with err has used up the gas. That takes precedence
// over any other failure, but not over an error of this machine, since the statement may succeed
// elsewhere. An interrupt is no error of this machine, because the meter itself causes it.
func (m *meter) spent(err error) bool { return m.over() && !fromOutside(err) }

// fromOutside tells whether an error of this machine ended a statement, and not the meter's
// progress handler.
func fromOutside(err error) bool {
	return fault.IsLocalFailure(err) && sqlite.ErrorCode(err).Primary() != sqlite.CodeInterrupt
}

// gas gives the gas for the receipt, which is never over the limit.
func (m *meter) gas() uint64 { return cmp.Or(m.trusted, (min(m.used, m.limit)+gasUnit-1)/gasUnit) }

// prepare charges for compiling a statement when it first runs in a transaction. The connection may
// have the statement prepared already, but not after an interrupted write, and gas must not depend
// on that.
func (m *meter) prepare(q *Query) { m.add(uint64(ir.ProgramOf(q).Instructions) * gasPrepared) }

// start prepares the meter for one statement. changed is the number of rows that restore would
// write again after a stop.
func (m *meter) start(q *Query, changed int) {
	m.checkDeadline()
	m.add(gasStatement)
	m.price, m.steps, m.grace, m.held, m.kept = ir.ProgramOf(q).Weight[m.tier], 0, 0, 0, 0
	for m.every = maxSteps[m.tier]; m.every > 1+(m.limit-min(m.used, m.limit))/m.price; {
		m.every /= 2
	}
	if !q.ReadOnly {
		m.grace = min(uint64(changed)*stepsPerRow, mostGrace)
	}
}

const (
	stepsPerRow = 50      // VM steps that take as long as restoring a row
	mostGrace   = 100_000 // about 10 ms
)

// tick is the progress handler of the running statement.
func (m *meter) tick(st *sqlite.Stmt) (stop bool) {
	m.steps += m.every
	if m.steps%maxSteps[m.tier] == 0 {
		m.keep(st.Temporary())
	}
	if m.checkDeadline() {
		return true
	}
	if m.used+m.steps*m.price <= m.limit {
		return false
	}
	if m.grace < m.every {
		return true
	}
	m.grace -= m.every
	return false
}

// frame charges for a new frame of the running statement. SQLite allocates and clears a frame of
// any size in one step and keeps it until the statement ends. So the price of a register rises with
// their number, to bound the memory.
func (m *meter) frame(registers int) (stop bool) {
	m.held += uint64(registers)
	m.add(uint64(registers) * (1 + m.held/manyRegisters) * gasRegister)
	return m.over()
}

// keep charges for temporary bytes of the running statement, as far as they exceed the largest
// number so far. The price of a byte rises with their number, to limit the disk space. A statement
// that cannot pay for them stops at once.
func (m *meter) keep(bytes uint64) {
	if bytes <= m.kept {
		return
	}
	m.add((bytes - m.kept) * (1 + bytes/manyKept) * gasByteKept)
	m.kept = bytes
	if m.over() {
		m.grace = 0
	}
}

// stop adds the exact steps of the statement.
func (m *meter) stop(steps int64) {
	m.add(uint64(steps) * m.price)
	m.steps = 0
}

// read charges for a row that a statement gives, and for its cells.
func (m *meter) read(cells ...any) {
	m.add(gasRowRead)
	for _, v := range cells {
		m.add(uint64(length(v)) * gasByteRead)
	}
}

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
	maxChanges = BlockBytes - maxTransaction - maxReceipt - transactionFrame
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
	if receipt.Status == StatusExcluded && receipt.Code == FullCode {
		return cost{} // must be free, or a full block could not exclude a transaction
	}
	c := cost{gas: receipt.Gas, rows: uint64(len(rows)), stopped: receipt.Code == fault.OutOfGas || receipt.Code == tooLargeCode}
	for _, r := range rows {
		c.changes += uint64(changeSize(r.Key, r.Old, r.New))
	}
	c.bytes = transactionFrame + uint64(len(tx.Data)+len(tx.Arguments)+len(answer.Data)+len(answer.Beside)) + c.changes
	return c
}

// changesBound gives the limit for the changes of a transaction, in bytes.
func changesBound(h Header) int {
	switch {
	case h.Kind == KindDeploy || h.OfMerge():
		return wideChanges
	case h.IsRevert():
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
	rows := map[uint64][]RowChange{}
	for _, l := range changes {
		g, err := DecodeChanges(l)
		if err != nil {
			return false, err
		}
		rows[g.Transaction] = append(rows[g.Transaction], g.Rows...)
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
		if receipt.Status == StatusOK && !r.tally.add(costOf(tx, receipts[i], receipt, rows[uint64(i)])) {
			return false, nil
		}
	}
	return true, nil
}
