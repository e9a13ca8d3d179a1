package sqlcontract

import (
	"cmp"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// The gas table. Engine 2 has the same prices, but keeps some costs out of the receipt: see work.go. One unit is about one
// microsecond of one core, including a transaction's signature check and updating the state. Changing a price here makes a new
// engine. docs/decisions/contracts.md has the reasons; TestGasFit measures the prices.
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
// On engine 2 the last tier allows maxLongRow bytes.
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

	// Of engine 2:
	declared         uint64   // the gas limit in whole units, without a verifier's margin; zero on engine 1
	least            uint64   // whole units that the receipt has at least; see declaredGas
	work             uint64   // the part of used that is not hashed
	undecidable      *failure // a failure that another plan may avoid, even if the caller has replaced it by another one
	elapsed, maxTime time.Duration

	// About the running statement:
	price uint64 // of one step
	every uint64 // steps between two calls of the progress handler
	steps uint64 // lower bound of the steps made
	grace uint64 // steps that it may make without gas
	held  uint64 // registers in the frames of its triggers
	kept  uint64 // largest number of temporary bytes so far

	beforeStatement uint64                    // result of hashed when it began
	began           time.Time                 // see clock
	scans           bool                      // see ir.ProgramOf
	calls           map[objectstore.Hash]bool // of functions; see called

	deadline   time.Time // the producer's deadline; zero for no limit
	late       bool      // the deadline has passed or the transaction yields, so it stops and is not recorded
	run        *run      // is asked whether it yields; may be nil
	inFunction uint64    // estimate of what the running function has used

	libraries libraries
}

func newMeter(limit uint64) meter { return meter{limit: limit * gasUnit} }

func (m *meter) add(cost uint64) {
	m.used += cost
	if m.used < cost {
		m.used = ^uint64(0)
	}
}

// longest gives the length in bytes of the longest value that the tier allows.
func (m *meter) longest() int {
	if m.timed() {
		return maxLongRow
	}
	return lengths[m.tier]
}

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

// checkDeadline checks whether the producer's deadline has passed, or the transaction yields.
func (m *meter) checkDeadline() bool {
	if !m.deadline.IsZero() && !m.late {
		m.late = time.Now().After(m.deadline)
	}
	if m.used+m.steps*m.price+m.inFunction > longWork*gasUnit && m.run != nil && !m.late {
		m.late = m.run.yields()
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
func (m *meter) gas() uint64 {
	switch {
	case m.hashesWork():
		return cmp.Or(m.trusted, (min(m.used, m.limit)+gasUnit-1)/gasUnit)
	case m.exceeded():
		return m.declared // no block has such a receipt
	}
	return max(m.least, (m.hashed()+gasUnit-1)/gasUnit)
}

// prepare charges for compiling a statement when it first runs in a transaction. The connection may
// have the statement prepared already, but not after an interrupted write, and gas must not depend
// on that.
func (m *meter) prepare(q *Query) { m.addWork(uint64(ir.ProgramOf(q).Instructions) * gasPrepared) }

// priceOfStep returns what a step of a statement costs at the present tier.
func (m *meter) priceOfStep(q *Query) uint64 {
	if m.timed() {
		return ir.ProgramOf(q).Weight[0]
	}
	return ir.ProgramOf(q).Weight[m.tier]
}

// start prepares the meter for one statement. changed is the number of rows that restore would
// write again after a stop.
func (m *meter) start(q *Query, changed int) {
	m.checkDeadline()
	m.add(gasStatement)
	m.price, m.steps, m.grace, m.held, m.kept = m.priceOfStep(q), 0, 0, 0, 0
	m.every, m.beforeStatement, m.scans, m.calls = maxSteps[m.tier], m.hashed(), ir.ProgramOf(q).Scans, nil
	if m.timed() {
		m.every, m.began = timedSteps, time.Now()
	}
	for m.every > 1+(m.limit-min(m.used, m.limit))/m.price {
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
	if m.clock(); m.steps%maxSteps[m.tier] == 0 || m.timed() {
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
	m.addWork(uint64(registers) * (1 + m.held/manyRegisters) * gasRegister)
	return m.over()
}

// keep charges for temporary bytes of the running statement, as far as they exceed the largest
// number so far. The price of a byte rises with their number, to limit the disk space. A statement
// that cannot pay for them stops at once.
func (m *meter) keep(bytes uint64) {
	if bytes <= m.kept {
		return
	}
	m.addWork((bytes - m.kept) * (1 + bytes/manyKept) * gasByteKept)
	m.kept = bytes
	if m.over() {
		m.grace = 0
	}
}

// stop adds the exact steps of the statement.
func (m *meter) stop(steps int64) {
	m.addWork(uint64(steps) * m.price)
	m.clock()
	m.steps = 0
}

// read charges for a row that a statement gives, and for its cells.
func (m *meter) read(cells ...any) {
	m.add(gasRowRead)
	for _, v := range cells {
		m.add(uint64(length(v)) * gasByteRead)
	}
}
