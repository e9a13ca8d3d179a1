package repo

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// An outbox coordinates those who send the waiting work of an open repository: pushes, links and commands that await an answer.
type outbox struct {
	// turn is full from the plan of waiting work until that is sent. Otherwise one sender could restate an edit that another is sending.
	turn chan struct{}
	// writersTurn is full from the trial of a change that will wait until that is stored.
	writersTurn chan struct{}
	// linkWaiters counts the running calls of AwaitForwarded.
	linkWaiters atomic.Int32

	mu      sync.Mutex                     // guards the following fields; it is taken after the turn
	awaited map[objectstore.Hash]bool      // the requests whose authors wait for the producer's answer now
	held    map[objectstore.Hash]bool      // the requests that the last plan of a link has kept here
	heads   map[branch.ID]objectstore.Hash // of their branches, when that plan began
}

func newOutbox() outbox {
	return outbox{turn: make(chan struct{}, 1), writersTurn: make(chan struct{}, 1)}
}

// takeTurn waits until nobody else plans or sends waiting work.
func (o *outbox) takeTurn(ctx context.Context) (release func(), err error) {
	return takeTurn(ctx, o.turn)
}

// takeTurn fills a channel that has room for one value, until release is called.
func takeTurn(ctx context.Context, turn chan struct{}) (release func(), err error) {
	select {
	case turn <- struct{}{}:
		return func() { <-turn }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// await notes that the author of some requests waits for their answers, until end is called.
func (o *outbox) await(list []request.Request) (end func()) {
	ids := make([]objectstore.Hash, len(list))
	for i, q := range list {
		ids[i] = q.ID()
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	if o.awaited == nil {
		o.awaited = map[objectstore.Hash]bool{}
	}
	for _, id := range ids {
		o.awaited[id] = true
	}
	return func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		for _, id := range ids {
			delete(o.awaited, id)
		}
	}
}

func (o *outbox) isAwaited(id objectstore.Hash) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.awaited[id]
}

// hasWaiters reports whether anybody waits for the answer of a producer now.
func (o *outbox) hasWaiters() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.awaited) > 0 || o.linkWaiters.Load() > 0
}

// hold replaces the held requests, and the heads on which they were planned.
func (o *outbox) hold(list []request.Status, heads map[branch.ID]objectstore.Hash) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.heads = heads
	o.held = map[objectstore.Hash]bool{}
	for _, st := range list {
		o.held[st.ID] = true
	}
}

// stopHolding takes some requests out of the held ones.
func (o *outbox) stopHolding(list []request.Status) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, st := range list {
		delete(o.held, st.ID)
	}
}

func (o *outbox) isHeld(id objectstore.Hash) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.held[id]
}

// plannedHead returns the head of a branch before the last plan of a link, or zero.
func (o *outbox) plannedHead(id branch.ID) objectstore.Hash {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.heads[id]
}

// holdsExactly reports whether a list has the held requests and no others.
func (o *outbox) holdsExactly(list []request.Status) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, st := range list {
		if !o.held[st.ID] {
			return false
		}
	}
	return len(list) == len(o.held)
}
