package pgclient

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
)

// maxWait is the limit of Client.Wait.
const maxWait = time.Hour

// Timeouts are the limits that a client has set. Zero means none.
type Timeouts struct{ Statement, Lock, IdleInTransaction, Idle time.Duration }

var (
	errCancelled = NewError("57014", "the statement was cancelled", "")
	errTimeout   = NewError("57014", "canceling statement due to statement timeout", "")
)

// LimitSilence sets how long a statement may take for its next rows, whatever the client's own timeouts are. Call it before Watch.
func (c *Client) LimitSilence(d time.Duration) { c.watch.maxSilence = d }

func (w *watch) silenceError() error {
	return NewError("57014", "the query produced no row for "+w.maxSilence.String(),
		"Select fewer rows, or filter by a key or an indexed column. The operator can raise serve.request-timeout.")
}

// watch ends the running statement. Each has a context of its own, so that the open rows of others stay readable.
type watch struct {
	session context.Context // has the values of all statements, and never ends
	ctx     context.Context
	cancel  context.CancelCauseFunc
	unlink  []func() bool // see Client.Use
	earlier error         // why a result that the statement uses had been cancelled already

	maxSilence time.Duration // see Client.LimitSilence

	mu        sync.Mutex              // guards the following fields
	interrupt context.CancelCauseFunc // nil between statements
	due       time.Time               // when the running statement has been silent for too long
	silence   *time.Timer             // nil, or calls checkSilence within maxSilence; setting it for each statement would wake a thread
}

// Watch runs fn within the time limits. Interrupt and the end of ctx, which is the same in each call, cancel it. Rows that fn opens can be read later.
func (c *Client) Watch(ctx context.Context, fn func() error) error {
	w := &c.watch
	if w.session == nil {
		w.session = txlock.WithYield(context.WithoutCancel(ctx), c.yield)
		context.AfterFunc(ctx, func() { w.end(ctx.Err()) })
	}
	own, cancel := context.WithCancelCause(w.session)
	w.ctx, w.cancel, w.unlink = txlock.WithTimeout(own, c.Timeouts.Lock), cancel, w.unlink[:0]
	w.earlier = nil
	c.Progress()
	if c.Timeouts.Statement > 0 {
		w.unlink = append(w.unlink, time.AfterFunc(c.Timeouts.Statement, func() { cancel(errTimeout) }).Stop)
	}
	if w.onInterrupt(cancel); ctx.Err() != nil {
		cancel(ctx.Err())
	}
	err := fn()
	w.onInterrupt(nil)
	for _, stop := range w.unlink {
		stop()
	}
	if err != nil && own.Err() != nil && !fault.Is(err, fault.OutcomeUnknown) {
		return context.Cause(own)
	}
	if w.earlier != nil && errors.Is(err, context.Canceled) {
		return w.earlier
	}
	return err
}

func (w *watch) onInterrupt(cancel context.CancelCauseFunc) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.interrupt = cancel; cancel != nil && w.silence == nil {
		w.silence = time.AfterFunc(w.maxSilence, w.checkSilence)
	}
}

// allowSilence gives the running statement more time, at least maxSilence.
func (w *watch) allowSilence(d time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.due = time.Now().Add(d)
}

func (w *watch) checkSilence() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.silence = nil; w.interrupt == nil {
		return
	} else if left := time.Until(w.due); left > 0 {
		w.silence = time.AfterFunc(min(left, w.maxSilence), w.checkSilence)
	} else {
		w.interrupt(w.silenceError())
	}
}

// close stops the timer, which would keep the session in memory.
func (w *watch) close() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.silence != nil {
		w.silence.Stop()
	}
}

// Interrupt ends the running statement, if there is one.
func (c *Client) Interrupt() { c.watch.end(errCancelled) }

func (w *watch) end(cause error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.interrupt != nil {
		w.interrupt(cause)
	}
}

// Context returns the context of the running statement.
func (c *Client) Context() context.Context { return c.watch.ctx }

// Use ties a result that outlives its statement to the running one: what ends the statement also ends the result. The statement that opens it calls Use first.
func (c *Client) Use(a *Result) {
	if w, ctx := &c.watch, c.watch.ctx; a.cancel == nil {
		a.opened, a.cancel = ctx, w.cancel
	} else {
		w.earlier = context.Cause(a.opened)
		w.unlink = append(w.unlink, context.AfterFunc(ctx, func() { a.cancel(context.Cause(ctx)) }))
	}
}

// Progress notes that the running statement has produced rows.
func (c *Client) Progress() { c.watch.allowSilence(c.watch.maxSilence) }

// Wait runs fn, which only waits, and holds nothing of the ledger. Meanwhile the statement needs no slot and no progress.
func (c *Client) Wait(fn func() error) error {
	c.watch.allowSilence(max(maxWait, c.watch.maxSilence))
	defer c.Progress()
	defer c.yield(c.Context())()
	return fn()
}
