package pgclient

import (
	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
)

// pauseEvery is the number of calls of Spend between two pauses for other clients.
const pauseEvery = 1024

// memory is what a client holds of the server's budget, besides its transaction and its open queries.
type memory struct {
	work     membudget.Hold // see Spend
	prepared membudget.Hold
	spends   int
}

// Spend counts bytes that are needed until the client's message is answered, such as those of a syntax tree. It fails if they exceed the budget, or
// the statement was cancelled. So long work calls it often.
func (c *Client) Spend(bytes int) error {
	ctx, m := c.Context(), &c.memory
	if m.spends++; m.spends%pauseEvery == 0 {
		fairshare.Pause(ctx)
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	if m.work.Size() < bytes { // the work is only beginning, so it does not keep others waiting for its own memory
		return m.work.Await(ctx, m.work.Size()+bytes)
	}
	return m.work.Grow(bytes)
}

// ReleaseWork frees what Spend has counted.
func (c *Client) ReleaseWork() { c.memory.work.Release() }
