package commit

import (
	"sync/atomic"
	"time"
)

// A gatherer lets a block wait briefly for the callers of the block before it. Busy clients send their next call as soon as they have a
// response, and a block costs as much as several calls. Without the wait, they would split into groups that take turns with small blocks.
//
// Transactions that queue for a lock commit one after another, so the block waits for each of them in turn. It does not wait for those
// that wait for a row, because that stays locked until a block is durable.
//
// A single caller never waits. If the callers do not return in time, more and more blocks are made without waiting.
type gatherer struct {
	callers     atomic.Int64                  // submissions without a response
	expected    atomic.Int64                  // callers when the last block became durable
	approaching func() bool                   // see Config.Approaching
	stalled     func() (int, <-chan struct{}) // see Config.Stalled

	// Only the worker uses the following fields.
	timeout *time.Timer // nil unless the open block has waited
	backoff int         // how many blocks do not wait after a timeout
	skip    int         // how many of them are left
}

// expectCallers notes the present callers, before they get their responses.
func (g *gatherer) expectCallers() { g.expected.Store(min(g.callers.Load(), maxGathered)) }

// concurrent reports whether the queue has several callers, or just had.
func (g *gatherer) concurrent() bool { return max(g.expected.Load(), g.callers.Load()) > 1 }

// wait waits for a signal on arrived if the open block lacks callers. It reports whether to look for entries again.
func (g *gatherer) wait(arrived <-chan struct{}) bool {
	callers := g.callers.Load()
	inTurns := callers < maxGathered && g.approaching != nil && g.approaching()
	if g.skip > 0 || callers >= g.expected.Load() && !inTurns {
		return false
	}

	var moreStalled <-chan struct{}
	if g.stalled != nil && !inTurns {
		var stalled int
		if stalled, moreStalled = g.stalled(); callers+int64(stalled) >= g.expected.Load() {
			return false
		}
	}

	if g.timeout == nil {
		g.timeout = time.NewTimer(gatherTime)
	} else if inTurns { // transactions come one after another
		g.timeout.Reset(gatherTime)
	}
	select {
	case <-arrived:
		return true
	case <-moreStalled:
		return true
	case <-g.timeout.C:
		g.backoff = min(2*g.backoff+1, maxGatherBackoff)
		g.timeout, g.skip = nil, g.backoff
		return false
	}
}

// endBlock is called when the open block takes no more entries.
func (g *gatherer) endBlock() {
	g.skip = max(g.skip-1, 0)
	if g.timeout != nil {
		g.timeout.Stop()
		g.timeout, g.backoff = nil, g.backoff/2
	}
}
