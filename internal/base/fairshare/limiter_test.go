package fairshare

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		turns := NewLimiter(3)
		var running, most atomic.Int64
		var all sync.WaitGroup
		for range 30 {
			all.Go(func() {
				done, err := turns.Acquire(t.Context(), "greedy")
				if err != nil {
					t.Error(err)
					return
				}
				defer done()
				most.Store(max(most.Load(), running.Add(1)))
				time.Sleep(time.Minute)
				running.Add(-1)
			})
		}
		synctest.Wait()
		if running.Load() != 3 {
			t.Errorf("%d of one client run, want 3", running.Load())
		}
		done, err := turns.Acquire(t.Context(), "modest") // at once: time does not pass
		if err != nil {
			t.Fatal(err)
		}
		done()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := turns.Acquire(ctx, "greedy"); err == nil {
			t.Error("a fourth one runs")
		}
		all.Wait()
		if most.Load() != 3 || len(turns.clients) != 0 {
			t.Errorf("%d ran at the same time, and %d clients are remembered", most.Load(), len(turns.clients))
		}
	})
}
