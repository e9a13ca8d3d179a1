package sqlcontract

import (
	"context"

	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
)

// longStatement is the length of a statement in bytes from which its compiling is charged, and can be cancelled.
const longStatement = 4 << 10

// clientMemory is what a session or a read-only call holds for a client of a server. The zero value has no limit.
type clientMemory struct {
	ctx      context.Context // nil: there is no client
	hold     membudget.Hold
	recorded int   // bytes of the rows that the client's earlier transactions have changed
	refusal  error // of the budget
}

// ChargeTo counts the memory of the following transactions against the budget of the server's client that ctx belongs to, if there is one. A
// transaction that exceeds the budget has no receipt: it ends with an error of this machine. So charge the transactions of an existing block only
// if the server may turn that block away.
func (s *Session) ChargeTo(ctx context.Context) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.memory.release()
	s.memory.chargeUntilDone(ctx)
}

// chargeUntilDone is charge for work that the end of ctx does not stop.
func (m *clientMemory) chargeUntilDone(ctx context.Context) {
	if ctx != nil && membudget.From(ctx) != nil {
		m.charge(context.WithoutCancel(ctx))
	}
}

func (m *clientMemory) charge(ctx context.Context) {
	*m = clientMemory{ctx: ctx, hold: membudget.HoldFor(ctx)}
}

func (m *clientMemory) release() {
	m.hold.Release()
	*m = clientMemory{}
}

// fits reports whether the budget has room for the bytes of the running transaction.
func (m *clientMemory) fits(bytes int) bool {
	if m.refusal == nil {
		m.refusal = m.hold.Resize((m.recorded + bytes) * membudget.PerByte)
	}
	return m.refusal == nil
}

// checkCompiles fails if the budget has no room to compile a source.
func (m *clientMemory) checkCompiles(source string) error {
	if m.fits(len(source) * membudget.PerCompiledByte / membudget.PerByte) {
		return nil
	}
	return m.refusal
}

// sizeOf returns the bytes of changed rows, or zero if nobody is charged for them.
func (m *clientMemory) sizeOf(rows []RowChange) (bytes int) {
	if m.hold.Account() == nil {
		return 0
	}
	for _, row := range rows {
		bytes += rowset.Change(row).Size()
	}
	return bytes
}

// memory returns what the run holds for a client.
func (r *run) memory() *clientMemory {
	if r.s != nil {
		return &r.s.memory
	}
	return &r.readMemory
}

// overBudget reports whether the rows that a run has changed, read and returned exceed the budget of its client. The run may be nil.
func (r *run) overBudget() bool {
	if r == nil {
		return false
	}
	bytes := r.looped + r.body
	if r.s != nil {
		bytes += r.s.capture.size
	}
	return !r.memory().fits(bytes)
}

// chargesSQLite reports whether SQLite may need enough memory or time for a statement to ask the client's budget.
func (r *run) chargesSQLite(q *Query) bool {
	return r.memory().ctx != nil && (r.meter.timed() || len(q.SQL) > longStatement)
}
