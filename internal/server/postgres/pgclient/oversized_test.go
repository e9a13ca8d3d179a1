package pgclient

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
)

func TestRefusedClientsOfOneOwnerTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		queue := NewOversized()
		clientOf := func(owner string, outcome error) *Client {
			c := &Client{Oversized: queue}
			c.Gate, c.watch.ctx = &gateway.Session{Ledger: gateway.Ledger{Tenant: owner}}, t.Context()
			_ = c.InTurn(func() error { return outcome })
			return c
		}
		waitOf := func(c *Client) time.Duration {
			began := time.Now()
			_ = c.InTurn(func() error { return nil })
			return time.Since(began)
		}
		refusal := fault.Mark(errors.New("too large"), fault.OverMemoryBudget, "")
		slow, next := clientOf("ann", refusal), clientOf("ann", refusal)
		modest, other := clientOf("ann", nil), clientOf("bob", refusal)

		go slow.InTurn(func() error {
			time.Sleep(maxTurnWait + time.Second)
			return nil
		})
		synctest.Wait()
		if waited := waitOf(modest) + waitOf(other); waited != 0 {
			t.Errorf("a client without a refusal, and one of another owner, have waited %v", waited)
		}
		if first, second := waitOf(next), waitOf(next); first != maxTurnWait || second != time.Second {
			t.Errorf("the statements of a refused client have waited %v and %v", first, second)
		}
	})
}
