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
	spare   *clientSlots // of the last client that has left, or nil
}

type clientSlots struct {
	client string
	taken  chan struct{}
	done   func()
	users  int // operations that have a slot or wait for one
}

// NewLimiter allows each client up to most concurrent operations.
func NewLimiter(most int) *Limiter { return &Limiter{most: most, clients: map[string]*clientSlots{}} }

// Acquire waits for one of a client's slots. After it, call done.
func (t *Limiter) Acquire(ctx context.Context, client string) (done func(), err error) {
	c := t.enter(client)
	select {
	case c.taken <- struct{}{}: // without ctx.Done, which allocates
		return c.done, nil
	default:
	}
	select {
	case c.taken <- struct{}{}:
		return c.done, nil
	case <-ctx.Done():
		t.leave(c)
		return nil, ctx.Err()
	}
}

func (t *Limiter) enter(client string) *clientSlots {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.clients[client]
	if c == nil {
		if c, t.spare = t.spare, nil; c == nil {
			c = t.newSlots()
		}
		c.client, t.clients[client] = client, c
	}
	c.users++
	return c
}

func (t *Limiter) newSlots() *clientSlots {
	c := &clientSlots{taken: make(chan struct{}, t.most)}
	c.done = func() { <-c.taken; t.leave(c) }
	return c
}

func (t *Limiter) leave(c *clientSlots) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if c.users--; c.users == 0 {
		delete(t.clients, c.client)
		t.spare = c
	}
}
