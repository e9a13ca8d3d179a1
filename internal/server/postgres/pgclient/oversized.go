package pgclient

import (
	"context"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// A client whose work the memory budget has refused will probably try it again. On a host, such clients of one owner run their statements one at a
// time. Together they would only take the memory from each other, and the processors from other owners.
const (
	// probation is the number of statements for which that lasts after a refusal.
	probation = 32
	// maxTurnWait bounds the wait for another client's statement, which may be slow to read its rows.
	maxTurnWait = 10 * time.Second
)

// Oversized queues the statements of such clients. All clients of a server share one.
type Oversized struct{ turns *fairshare.Limiter }

// NewOversized returns an empty queue.
func NewOversized() Oversized { return Oversized{fairshare.NewLimiter(1)} }

// turn is the place of one client in that queue.
type turn struct {
	left    int    // statements of its probation
	release func() // nil unless it has its owner's turn
}

// InTurn runs fn, and first waits for its turn if the budget has recently refused the client's work. Call it within Watch.
func (c *Client) InTurn(fn func() error) error {
	if c.turn.left > 0 {
		c.turn.left--
		c.takeTurn(c.Context())
		defer c.endTurn()
	}
	err := fn()
	if fault.IsOverBudget(err) && c.Gate.Tenant != "" {
		c.turn.left = probation
	}
	return err
}

func (c *Client) takeTurn(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, maxTurnWait)
	defer cancel()
	if release, err := c.Oversized.turns.Acquire(ctx, c.Gate.Tenant); err == nil { // otherwise it goes on without a turn, or finds that it is cancelled
		c.turn.release = release
	}
}

func (c *Client) endTurn() {
	if c.turn.release != nil {
		c.turn.release()
		c.turn.release = nil
	}
}

// yield frees the client's slot and turn while its statement only waits.
func (c *Client) yield(ctx context.Context) (resume func()) {
	resumeSlot := c.Gate.Slot.Yield(ctx)
	if c.turn.release == nil {
		return resumeSlot
	}
	c.endTurn()
	return func() {
		c.takeTurn(ctx)
		resumeSlot()
	}
}
