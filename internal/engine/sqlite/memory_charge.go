package sqlite

import (
	"context"
	"math"
	"math/bits"
	"sync"
	"sync/atomic"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"

	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
)

// SQLite allocates outside the Go heap. This file counts that memory for the process, and charges what a connection allocates for a client to the
// client's budget. A failed allocation is also the only way to stop SQLite's code generator, which asks no progress handler.

var (
	heapInUse atomic.Int64 // bytes

	charges      sync.Map     // maps the thread context of a charged connection to its *charge
	chargedConns atomic.Int64 // the length of charges
)

// HeapInUse returns the bytes that SQLite has allocated in this process, without those from before wrapAllocator.
func HeapInUse() int64 { return max(0, heapInUse.Load()) }

// TrimCaches frees about so many bytes of the cached pages that no statement is using, of any connection.
func TrimCaches(bytes int64) {
	tls := libc.NewTLS()
	defer tls.Close()
	sqlite3.Xsqlite3_release_memory(tls, int32(min(bytes/2, math.MaxInt32))) // a page takes twice its size, see footprint
}

// footprint returns the memory that an allocation takes. The allocator rounds small sizes up to a power of two.
func footprint(size int32) int {
	const largestSlot = 16 << 10
	if size <= 0 || size > largestSlot {
		return max(int(size), 0)
	}
	return 1 << bits.Len32(uint32(size-1))
}

// charge is what a connection holds for a client.
type charge struct {
	conn       *Conn
	ctx        context.Context
	hold       membudget.Hold
	onlyValues bool // see ChargeValues

	allocated int   // bytes in SQLite and in aggregates
	row       int   // bytes for the copies that the caller makes of the current row
	stopped   error // the first reason for which a call was stopped
}

// Charge counts the connection's memory against the budget of ctx, from now until Discharge. A statement that exceeds the budget fails with its
// refusal. The end of ctx stops the compiling of statements, and long ones pause for other clients, see [fairshare.Pause]. Calling Charge
// again for the same client keeps the count. Exec is for the caller's own statements, and is never stopped.
func (c *Conn) Charge(ctx context.Context) { c.startCharge(ctx, false) }

// ChargeValues is Charge for a connection whose cache serves other clients, too. Only large allocations count, and statements do not pause.
func (c *Conn) ChargeValues(ctx context.Context) { c.startCharge(ctx, true) }

func (c *Conn) startCharge(ctx context.Context, onlyValues bool) {
	account := membudget.From(ctx)
	if c.charge != nil && c.charge.hold.Account() == account {
		c.charge.ctx, c.charge.onlyValues, c.charge.stopped = ctx, onlyValues, nil
		return
	}

	c.Discharge()
	if c.closed || account == nil && ctx.Done() == nil {
		return
	}
	c.addCharge(ctx, onlyValues)
}

func (c *Conn) addCharge(ctx context.Context, onlyValues bool) {
	c.charge = &charge{conn: c, ctx: ctx, hold: membudget.HoldFor(ctx), onlyValues: onlyValues}
	charges.Store(c.tls, c.charge)
	chargedConns.Add(1)
}

// Discharge ends Charge, and gives the memory back to the budget. Close does that, too.
func (c *Conn) Discharge() {
	if c.charge == nil {
		return
	}
	c.charge.hold.Release()
	c.charge = nil
	charges.Delete(c.tls)
	chargedConns.Add(-1)
}

// Stopped returns the refusal of the budget or the error of the context, if one of them has stopped a call since Charge.
func (c *Conn) Stopped() error {
	if c.charge == nil {
		return nil
	}
	return c.charge.stopped
}

// chargeAllocation counts that an allocation changes its size, and tells whether it may.
func chargeAllocation(tls *libc.TLS, from, to int32) bool {
	if chargedConns.Load() == 0 {
		return true
	}
	found, ok := charges.Load(tls)
	return !ok || found.(*charge).resize(from, to)
}

func (h *charge) resize(from, to int32) bool {
	c := h.conn
	if c.longQuery {
		c.stopFactoring()
	}

	undoing := c.failure != nil && to <= largeAllocation // SQLite needs some memory to roll a failed statement back
	canReport := c.preparing || c.stepping && !undoing
	mayFail := to > from && canReport && !c.inExec
	if mayFail && c.preparing && h.ctx.Err() != nil {
		h.stop(h.ctx.Err())
		return false
	}

	allocated := max(0, h.allocated+h.cost(to)-h.cost(from)) // it may free what it had before Charge
	err := h.hold.Resize(allocated + h.row)
	if err != nil && allocated > h.allocated && mayFail {
		h.stop(err)
		return false
	}
	h.allocated = allocated
	return true
}

func (h *charge) cost(size int32) int {
	if h.onlyValues && size <= largeAllocation {
		return 0
	}
	return footprint(size)
}

// stop makes the running call fail.
func (h *charge) stop(why error) {
	if h.stopped == nil {
		h.stopped = why
	}
	h.conn.setFailure(spaceError{why})
}

// noteAggregate counts how the state of an aggregate has changed since it had a size.
func (h *charge) noteAggregate(state sizedAggregate, before int, ended bool) {
	more := -before
	if !ended {
		more += state.Size()
	}
	h.allocated = max(0, h.allocated+more)
	if err := h.hold.Resize(h.allocated + h.row); err != nil && more > 0 {
		h.stop(err)
	}
}

// noteStep counts the row at which a statement has arrived, if it has one.
func (h *charge) noteStep(s *Stmt, hasRow bool) {
	if h.hold.Account() == nil || h.onlyValues {
		return
	}
	bytes := 0
	if hasRow {
		bytes = s.rowBytes() * membudget.PerByte
	}
	more := bytes - h.row
	h.row = bytes
	if err := h.hold.Resize(h.allocated + h.row); err != nil && more > 0 {
		h.stop(err)
	}
}

// rowBytes returns the length of the texts and BLOBs in the current row.
func (s *Stmt) rowBytes() (bytes int) {
	tls := s.c.tls
	for i := range sqlite3.Xsqlite3_column_count(tls, s.h) {
		if kind := sqlite3.Xsqlite3_column_type(tls, s.h, i); kind == sqlite3.SQLITE_TEXT || kind == sqlite3.SQLITE_BLOB {
			bytes += int(sqlite3.Xsqlite3_column_bytes(tls, s.h, i))
		}
	}
	return bytes
}

// progress is called while a statement runs, and reports whether it has to stop.
func (h *charge) progress() (stop bool) {
	if h.stopped != nil && h.conn.failure != nil { // SQLite goes on after some failed allocations
		return true
	}
	if !h.onlyValues {
		fairshare.Pause(h.ctx)
	}
	return false
}
