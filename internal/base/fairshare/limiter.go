package fairshare

import (
	"context"
	"sync"
)

// Limiter limits the concurrent operations of each client; further operations wait. It is safe for concurrent use.
type Limiter struct {
	most    int
	mu      sync.Mutex
	clients map[string]*clientSlots
}

type clientSlots struct {
	taken chan struct{}
	users int // operations that have a slot or wait for one
}

// NewLimiter allows each client up to most concurrent operations.
func NewLimiter(most int) *Limiter { return &Limiter{most: most, clients: map[string]*clientSlots{}} }

// Acquire waits for one of a client's slots. After it, call done.
func (t *Limiter) Acquire(ctx context.Context, client string) (done func(), err error) {
	t.mu.Lock()
	c := t.clients[client]
	if c == nil {
		c = &clientSlots{taken: make(chan struct{}, t.most)}
		t.clients[client] = c
	}
	c.users++
	t.mu.Unlock()
	leave := func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if c.users--; c.users == 0 {
			delete(t.clients, client)
		}
	}
	select {
	case c.taken <- struct{}{}:
		return func() { <-c.taken; leave() }, nil
	case <-ctx.Done():
		leave()
		return nil, ctx.Err()
	}
}
