package gateway_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aergo-git/aergo-git/internal/server/gateway"
)

// Each read takes a second. One address floods a ledger, and another one still gets the next place in the queue.
func TestStrangersTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, start := gateway.New(gateway.Options{}), time.Now()
		impatient, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		events := make(chan string, 10)
		read := func(ctx context.Context, ledger, address string) {
			go func() {
				done, err := g.StrangersTurn(ctx, ledger, address)
				if errors.Is(err, context.DeadlineExceeded) {
					events <- address + " gives up"
					return
				}
				events <- address + " at " + time.Since(start).String()
				time.Sleep(time.Second)
				done()
			}()
			synctest.Wait()
		}
		for range 3 {
			read(t.Context(), "shop", "flood")
		}
		read(impatient, "shop", "ann")
		read(t.Context(), "shop", "ann")
		read(t.Context(), "bank", "bob")
		time.Sleep(time.Minute)

		var got []string
		for len(events) > 0 {
			got = append(got, <-events)
		}
		want := []string{"flood at 0s", "bob at 0s", "ann gives up", "flood at 4s", "ann at 8s", "flood at 12s"}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
