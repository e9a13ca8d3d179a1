package hook

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
)

// Failing joins the problems of the hooks in a folder .aergo, one for each hook with a message that could not be delivered. It
// returns nil if there are none.
func Failing(dir string) error {
	list, err := List(dir)
	if err != nil {
		return health.Failure("reading the hooks", err)
	}
	var errs []error
	for _, h := range list {
		s := StateOf(dir, h)
		if s.Error == "" && s.Failures == 0 {
			continue
		}
		oldest := s.Trial
		if s.Error == "" && len(s.Failed) > 0 {
			oldest = s.Failed[0].Trial
		}
		what := cmp.Or(oldest.Error, "a failed event cannot be read")
		if s.Hold.Gone {
			what = "the receiver answered 410 Gone, so it gets no messages until the hook is set again"
		} else if oldest.Resting && oldest.Stopped.IsZero() {
			what += "; it is not tried again until the hook is set again or the server restarts"
		}
		p := health.Failure("hook "+h.Name, fault.New(fault.HookFailed, "To see the details: aergo on", "%s", what))
		p.Since = oldest.Failing
		errs = append(errs, p)
	}
	return errors.Join(errs...)
}

// watch keeps the problems of the hooks on the health board until ctx ends. It reads their files only after a change.
func (s *Runner) watch(ctx context.Context) {
	board := cmp.Or(s.Health, &health.Board{Log: s.Log})
	failures := board.Mirror(func() error { return health.In(s.Place, errors.Join(Failing(s.Dir), s.unsaved.Err())) })
	failures.WatchOn(ctx, s.changed)
}

// noteChange tells watch that the files of a hook have changed.
func (s *Runner) noteChange() {
	select {
	case s.changed <- struct{}{}:
	default: // a notification is already pending
	}
}

// noteSaved records the result of storing the state of a hook.
func (f *follower) noteSaved(err error) {
	if err != nil {
		err = fmt.Errorf("messages may be delivered twice: %w", err)
	}
	f.unsaved.Report("storing the state of hook "+f.hook.Name, err)
	f.noteChange()
}
