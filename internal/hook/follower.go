package hook

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"time"
)

// follower serves one hook. It continues if its state cannot be written; then a message may be delivered twice.
type follower struct {
	*Runner
	hook   Hook
	follow func(ctx context.Context, h Hook, after string, send func(Message) error) error // see Ledger.Follow
	log    *slog.Logger
	state  State
	saved  time.Time
}

// newFollower resumes from the hook's stored state. Failed messages are retried at once, because either the user has asked for
// that or the server has restarted.
func newFollower(s *Runner, h Hook) *follower {
	f := &follower{Runner: s, hook: h, follow: s.Ledger.Follow, log: s.Log.With("hook", h.Name), state: StateOf(s.Dir, h), saved: time.Now()}
	if t, err := ParseTimes(h.On); err == nil {
		f.follow = t.follow
	}
	f.state.begin(h)
	for i := range f.state.Failed {
		f.state.Failed[i].Next = time.Time{}
		f.state.Failed[i].begin(h)
	}
	return f
}

func (t *Trial) begin(h Hook) {
	t.Resting = false
	if t.Printed.Before(h.Set) {
		t.Calls = nil // the program runs again
	}
}

// fail notes an error, and returns when to try again.
func (t *Trial) fail(h Hook, err error) time.Time {
	now := time.Now().UTC()
	if t.Failing.IsZero() {
		t.Failing = now
	}
	since := t.Failing
	if h.Set.After(since) {
		since = h.Set
	}
	lasts := now.Sub(since)
	t.Error, t.Resting = fmt.Sprint(err), lasts >= patience
	return now.Add(min(max(lasts, shortest), longest))
}

func (f *follower) save() {
	f.saved, f.state.Hook = time.Now(), f.hook.ID
	if err := write(stateOf(f.Dir, f.hook), f.state); err != nil && !errors.Is(err, fs.ErrNotExist) { // the hook may be gone
		f.log.Error("the state of a hook is not stored", "error", err)
	}
}

func (f *follower) run(ctx context.Context) {
	defer f.save()
	var pause time.Time // until then the hook gets no new messages
	for ctx.Err() == nil {
		due := f.retry(ctx)
		if wait := time.Until(pause); wait > 0 {
			if !due.IsZero() {
				wait = min(wait, time.Until(due))
			}
			sleep(ctx, wait)
			continue
		}
		err := f.take(ctx, due)
		if err == nil || ctx.Err() != nil {
			continue
		}
		pause = f.state.fail(f.hook, err)
		f.save()
		if f.state.Resting {
			f.log.Error("a hook gets nothing more until somebody runs it again", "failing since", f.state.Failing, "error", err)
			return
		}
		f.log.Warn("a hook failed", "again", pause, "error", err)
	}
}

// errAside stops following after a failed message was queued for a retry.
var errAside = errors.New("a message is tried again later")

// take delivers new messages until one fails. It returns nil when a retry is due.
func (f *follower) take(ctx context.Context, due time.Time) error {
	until, cancel := ctx, context.CancelFunc(func() {})
	if !due.IsZero() {
		until, cancel = context.WithDeadline(ctx, due)
	}
	defer cancel()
	var failed error
	err := f.follow(until, f.hook, f.state.Last, func(m Message) error {
		if until.Err() != nil {
			return until.Err()
		}
		failed = f.next(ctx, m)
		return failed
	})
	switch {
	case failed == errAside:
		return nil
	case failed != nil:
		return failed
	case until.Err() != nil:
		return nil
	}
	return err
}

// next gives a new message to the hook.
func (f *follower) next(ctx context.Context, m Message) error {
	s := &f.state
	if m.Text == nil {
		s.Last, s.Trial = m.At, Trial{Said: s.Said}
		if time.Since(f.saved) > noteEvery {
			f.save()
		}
		return nil
	}
	err := f.give(ctx, m, &s.Trial)
	if err != nil {
		s.Message = m.ID
		if ctx.Err() != nil || f.hook.On == Block || len(s.Failed) == mostFailed {
			return err
		}
		aside := Failed{After: s.Last, Trial: s.Trial}
		aside.Next = aside.fail(f.hook, err)
		s.Failed = append(s.Failed, aside)
		f.log.Warn("an event failed, and later ones go on", "event", m.ID, "again", aside.Next, "error", err)
		err = errAside
	} else {
		s.Ran = time.Now().UTC()
	}
	s.Last, s.Trial = m.At, Trial{Said: s.Said}
	f.save()
	return err
}

// retry delivers the failed messages that are due. It returns when the next one is due, or zero. It stops after one turn, so
// that new messages do not wait behind many hanging retries.
func (f *follower) retry(ctx context.Context) (due time.Time) {
	var left []Failed
	tried, end := false, time.Now().Add(turn)
	for i := range f.state.Failed {
		x := &f.state.Failed[i]
		if !x.Resting && !time.Now().Before(x.Next) && time.Now().Before(end) && ctx.Err() == nil {
			tried = true
			err := f.again(ctx, x)
			if err == nil {
				f.state.Ran = time.Now().UTC()
				continue
			}
			if ctx.Err() == nil {
				x.Next = x.fail(f.hook, err)
				f.log.Warn("an event failed again", "event", x.Message, "again", x.Next, "for good", x.Resting, "error", err)
			}
		}
		left = append(left, *x)
		if !x.Resting && (due.IsZero() || x.Next.Before(due)) {
			due = x.Next
		}
	}
	if f.state.Failed = left; tried {
		f.save()
	}
	if next := time.Now().Add(turn); tried && !due.IsZero() && due.Before(next) {
		return next
	}
	return due
}

// again gives a failed message to the hook. The message is made anew, because the hook may have lost its rights.
func (f *follower) again(ctx context.Context, x *Failed) error {
	var m Message
	found := errors.New("found")
	err := f.follow(ctx, f.hook, x.After, func(next Message) error { m = next; return found })
	if err != found {
		return err
	}
	if m.ID != x.Message { // an undo has removed its block, or the scheduled run is older than mostMissed allows
		return nil
	}
	return f.give(ctx, m, &x.Trial)
}

// give gives a message to the hook, and makes the calls that its program prints.
func (f *follower) give(ctx context.Context, m Message, t *Trial) error {
	h := f.hook
	if slices.Contains(h.Skip, m.ID) {
		return nil
	}
	if h.URL != "" {
		return f.post(ctx, h, m)
	}
	if t.Message != m.ID || t.Calls == nil {
		if h.Signs {
			if done, err := f.Ledger.Done(h, m.ID); done || err != nil {
				return err
			}
		}
		calls, said, err := f.Runner.run(ctx, h, m)
		if t.Said = said; err != nil || len(calls) == 0 {
			return err
		}
		t.Message, t.Calls, t.Printed = m.ID, calls, time.Now().UTC()
		f.save()
	}
	refused, err := f.Ledger.Make(ctx, h, m.ID, t.Calls)
	if refused != "" {
		f.log.Warn("a contract refused the call of a hook", "error", refused)
		t.Said = refused
	}
	return err
}
