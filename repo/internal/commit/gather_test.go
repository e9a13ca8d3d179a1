package commit

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestGathererWaitsOnlyWhileThatPays counts the blocks that wait, on a simulated clock.
func TestGathererWaitsOnlyWhileThatPays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const blocks = 1000
		var g gatherer
		run := func(callers int64, returning bool) (complete, timeouts int) {
			began, arrived := time.Now(), make(chan struct{})
			if returning {
				close(arrived)
			}
			for range blocks {
				g.callers.Store(callers)
				g.expectCallers()
				for g.callers.Store(1); g.wait(arrived); {
					g.callers.Add(1)
				}
				if g.endBlock(); g.callers.Load() == callers {
					complete++
				}
			}
			return complete, int(time.Since(began) / gatherTime)
		}
		if _, timeouts := run(1, false); timeouts > 0 {
			t.Errorf("a single caller has waited %d times", timeouts)
		}
		if _, timeouts := run(8, false); timeouts > blocks/50 {
			t.Errorf("%d blocks have waited for callers who never return", timeouts)
		}
		if complete, timeouts := run(8, true); complete < blocks-maxGatherBackoff || timeouts > 0 {
			t.Errorf("%d blocks have all callers, after %d timeouts", complete, timeouts)
		}
	})
}

func TestGathererDoesNotWaitForCallersWhoWaitForARow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stalled, more := 0, make(chan struct{})
		g := gatherer{stalled: func() (int, <-chan struct{}) { return stalled, more }}
		g.expected.Store(2)
		g.callers.Store(1)

		began := time.Now()
		close(more)
		looksAgain := g.wait(nil)
		stalled = 1
		if !looksAgain || g.wait(nil) || time.Since(began) > 0 {
			t.Errorf("the block has waited for %v; it has looked again: %t", time.Since(began), looksAgain)
		}
	})
}
