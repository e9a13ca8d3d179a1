package txlock

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// pause begins a step of a new task, on the branch of the keys a, b and c.
func (s story) pause() (ctx context.Context, endStep func()) {
	s.Helper()
	ctx, _ = BeginTask(s.Context())
	endStep, err := s.Pause(ctx, a.Branch)
	if err != nil {
		s.Error(err)
	}
	return ctx, endStep
}

func TestAPauseWaitsForAnIdleWriter(t *testing.T) {
	play(t, func(s story) {
		writer := s.lock(a, Write)
		ctx, _ := BeginTask(s.Context())
		if _, err := s.Pause(ctx, a.Branch); !fault.Is(err, fault.LockTimeout) || !writer.Holds(a) {
			s.Errorf("the pause ends with %v", err)
		}

		time.AfterFunc(2*Idle, writer.Release)
		s.takes(2*Idle, func() { s.pause() })
	})
}

func TestAWriterOutlastsALongStep(t *testing.T) {
	play(t, func(s story) {
		ctx, endStep := s.pause()
		release, err := s.Share(ctx, [32]byte{}, a) // the task itself can write
		if err != nil {
			s.Fatal(err)
		}
		release()
		s.takes(0, func() { s.lock(Key{Branch: [32]byte{1}, Contract: "a"}, Write) })

		time.AfterFunc(2*Timeout, endStep)
		s.takes(2*Timeout+Idle, func() { s.lock(a, Write) })
	})
}

func TestWritersGoBetweenTwoPauses(t *testing.T) {
	play(t, func(s story) {
		_, endStep := s.pause()
		order := make(chan string, 2)
		go func() {
			s.pause()
			order <- "task"
		}()
		synctest.Wait()
		go func() {
			writer := s.lock(a, Write)
			order <- "writer"
			writer.Release()
		}()

		endStep()
		if first, second := <-order, <-order; first != "writer" {
			s.Errorf("the %s goes before the %s", first, second)
		}
	})
}

func TestAWaitingPauseLetsAProgramFinishItsTransactions(t *testing.T) {
	play(t, func(s story) {
		outer := s.lock(a, Write)
		go s.pause()
		synctest.Wait()

		s.takes(0, func() {
			if err := outer.Lock(s.Context(), b, Write); err != nil {
				s.Error(err)
			}
		})
		s.takes(Brief, func() { s.lock(c, Write).Release() })
		outer.Release()
		synctest.Wait()
	})
}
