package sqlcontract

import (
	"errors"
	"fmt"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/txfail"
)

// Engine 2 divides the cost of a transaction in two. Gas is the part that no query plan and no version of SQLite changes; only gas
// is in the receipt. Work is the rest: VM steps, prepared instructions, frames, temporary bytes, compiling, and abandoned runs. The
// gas limit of the transaction bounds their sum.
//
// Another node may measure other work. So a transaction that exceeds its limit is undecided: it gets no receipt and no verdict. The
// same holds for every other failure that depends on the plan. A producer does not admit such a transaction, a merge stops, and a
// verifier neither accepts nor blames the block. docs/decisions/contracts.md has the reasons.

// ErrUndecided is in the chain of the error for a transaction whose result this node cannot decide. In a new ordinary block
// NotAdmitted is true for that error. In a merge, and with Block.Margin, the session can only be rolled back.
var ErrUndecided = errors.New("the result of the transaction is undecided")

// MaxMargin bounds Block.Margin.
const MaxMargin = 100_000

const (
	// On a branch with a price, a transaction may work for DefaultGas, and for workPerGas more with each gas that it pays for.
	workPerGas = 16

	// mergeWork is how many times the budget of a block a merge may spend. It runs some transactions twice, they may need more work
	// on the target, and one block of the source cannot be split.
	mergeWork = 4

	// In the last tier of engine 2 a step takes between nanoseconds and a second, so no price fits. There a step has the price of
	// tier 0, and the time of the statements is bounded, too: by freeTime, and timePerGas for each unit of the gas limit.
	freeTime   = 2 * time.Second
	timePerGas = 8 * time.Microsecond
	timedSteps = 16 // between two looks at the clock

	// maxValueMemory bounds the long values that a statement of the last tier holds at once, in bytes.
	maxValueMemory = 1 << 30
)

// hashesWork tells whether the block has engine 1, where work counts as gas.
func (b *Block) hashesWork() bool { return b.Engine < 2 }

// newMeter returns a meter by the rules of the block.
func (b *Block) newMeter(limit uint64) meter {
	if b.hashesWork() {
		return newMeter(limit)
	}
	margin := min(max(b.Margin, 1), MaxMargin)
	m := newMeter(limit * margin)
	m.declared, m.maxTime = limit, time.Duration(margin)*(freeTime+time.Duration(limit)*timePerGas)
	return m
}

// longestRow returns the length in bytes of the longest value or row that the engine of the block allows.
func (b *Block) longestRow() int {
	if b.hashesWork() {
		return sqlfunc.MaxValue
	}
	return maxLongRow
}

// hashesWork is Block.hashesWork for the block of the meter.
func (m *meter) hashesWork() bool { return m.declared == 0 }

// addWork charges for something that depends on the plan or on the version of SQLite.
func (m *meter) addWork(cost uint64) {
	m.add(cost)
	m.work += cost
}

// hashed returns the gas so far, without the work, in 1/64 units.
func (m *meter) hashed() uint64 { return m.used - min(m.work, m.used) }

// usage is an amount of gas and of work, in 1/64 units.
type usage struct{ gas, work uint64 }

func (u *usage) add(v usage) { u.gas, u.work = u.gas+v.gas, u.work+v.work }

// minus returns the difference, or zero for a part in which v is larger.
func (u usage) minus(v usage) usage {
	return usage{u.gas - min(u.gas, v.gas), u.work - min(u.work, v.work)}
}

// usage returns what was used so far. On engine 1 all of it is gas.
func (m *meter) usage() usage {
	if m.hashesWork() {
		return usage{gas: m.used}
	}
	return usage{m.hashed(), m.used - m.hashed()}
}

// keepHashed turns into work all gas that was charged since hashed returned the given amount.
func (m *meter) keepHashed(hashed uint64) { m.work = m.used - min(hashed, m.used) }

// exceeded tells whether a transaction of engine 2 has used more than it may. The margin of a verifier is for work only.
func (m *meter) exceeded() bool { return m.used > m.limit || m.hashed() > m.declared*gasUnit }

// timed tells whether the time of statements counts.
func (m *meter) timed() bool { return !m.hashesWork() && m.tier == sqlfunc.Tiers-1 }

// clock adds the time since the last call, or since the start of the statement.
func (m *meter) clock() {
	if !m.timed() {
		return
	}
	now := time.Now()
	if m.elapsed, m.began = m.elapsed+now.Sub(m.began), now; m.elapsed > m.maxTime && m.used <= m.limit {
		m.addWork(m.limit - m.used + 1)
		m.grace = 0
	}
}

// effort returns the gas and the work in whole units, for the budget of a block.
func (m *meter) effort() uint64 {
	return min(m.used, m.limit)/gasUnit + uint64(m.elapsed/timePerGas)
}

// written charges for the bytes of a written row. Bytes beyond the longest row of engine 1 cost a quarter, as they take less time.
func (m *meter) written(bytes int) {
	if long := bytes - sqlfunc.MaxValue; long > 0 && !m.hashesWork() {
		bytes = sqlfunc.MaxValue + long/4
	}
	m.add(uint64(bytes) * gasByteWritten)
}

// declaredGas returns the least gas that a transaction pays for on a branch with a price: its share of the work that it declares.
// A deploy and a revert declare nothing, since their limit is always the highest.
func declaredGas(h *Header) uint64 {
	if h.Kind != KindCall || h.GasLimit <= DefaultGas {
		return 0
	}
	return (h.GasLimit - DefaultGas + workPerGas - 1) / workPerGas
}

// statementFailed notes the failure of a statement. What the statement has read and written until then depends on the plan.
func (m *meter) statementFailed(q *Query, f *failure) {
	m.keepHashed(m.beforeStatement)
	if f == txfail.TooLong && m.last() || f == txfail.TooMuchMemory || f.OfData() && ir.ProgramOf(q).Speculative {
		m.undecidable = f
	}
}

// undecided returns the failure of a run that has ended with err, if another node may come to another end. Otherwise it returns nil.
func (m *meter) undecided(err error) *failure {
	f, failed := errors.AsType[*failure](err)
	switch {
	case m.hashesWork() || m.late || fault.IsLocalFailure(err) || err != nil && !failed:
		return nil
	case failed && f.Code == tooLargeCode:
		return f
	case m.exceeded():
		return fail(fault.OutOfGas, "")
	case m.undecidable == txfail.TooLong, f == txfail.TooLong && m.last():
		return txfail.ValueTooLong
	}
	return m.undecidable
}

// undecided is meter.undecided for a transaction. On a branch with a price, the producer also refuses work that nobody pays for.
func (r *run) undecided(err error) *failure {
	m := &r.meter
	f := m.undecided(err)
	if paid := DefaultGas + workPerGas*m.gas(); f == nil && err == nil && !m.hashesWork() && r.s.payer != "" && r.block.Margin == 0 && m.used > paid*gasUnit {
		m.limit, m.declared = paid*gasUnit, paid
		f = fail(fault.OutOfGas, "")
	}
	return f
}

// undecidedError returns the error for an undecided run. subject names it, and gas is its limit.
func (b *Block) undecidedError(subject string, f *failure, gas uint64) error {
	receipt := Receipt{Code: f.Code, Gas: gas, Said: Output{Text: f.Text}}
	receipt.local().Cause = f.Cause
	what := Explain(receipt)
	switch {
	case b.Margin > 0:
		return fault.Mark(undecidedError{fmt.Errorf("the block was not checked, because %s does not finish here with %d times the work that it may need: %s", subject, b.Margin, what)},
			fault.Undecided, "Nobody is to blame: this machine may run the statements by another plan. To allow more work, set AERGO_WORK_MARGIN to a higher number.")
	case b.Merge:
		return fault.Mark(undecidedError{fmt.Errorf("the merge has stopped, because %s does not finish on this branch, which is no reason to exclude it: %s", subject, what)},
			fault.Undecided, "Nothing was merged. Merge the rows instead of running the calls again: aergo merge BRANCH --consistent")
	}
	refusal := &fault.Error{ID: f.Code, What: what, Err: errors.Join(ErrUndecided, f.Cause)}
	if f.Code == fault.OutOfGas {
		refusal.Next = fmt.Sprintf("Do less at a time, or give a call up to %d gas: aergo call CONTRACT.ACTION --gas N", MaxGas)
	}
	return refusal
}

// undecidedError adds ErrUndecided to the chain of an error.
type undecidedError struct{ error }

func (undecidedError) Unwrap() error { return ErrUndecided }

// exhausted tells whether the block has used up its budget of work, so that no further transaction may begin.
func (s *Session) exhausted() bool {
	b := &s.block
	if b.hashesWork() || b.Cells || len(s.done) == 0 {
		return false
	}
	spent := s.effort / max(b.Margin, 1)
	if b.Merge {
		spent /= mergeWork
	}
	return spent > s.tally.gas
}

// exhaustedError returns the error for a transaction that an exhausted block must have, and cannot exclude.
func (s *Session) exhaustedError(tx VerifiedTransaction) error {
	s.broken = s.block.undecidedError("transaction "+tx.id.Short(), txfail.BlockExhausted, 0)
	return s.broken
}

// Effort returns the gas and the work that the transactions of the block have taken on this machine, also those that were refused.
// A unit is about a microsecond. It decides no result.
func (s *Session) Effort() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.effort
}

// DependsOnPlan tells whether another version of SQLite may give other results for the transactions so far: the block has engine 1,
// it has used a contract of dialect 1, or its coin has failed in Ranking.
func (s *Session) DependsOnPlan() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.block.hashesWork() || s.planned
}
