package hook

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/robustio"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// follower serves one hook. It continues if its state cannot be written; then a message may be delivered twice.
type follower struct {
	*Runner
	hook   Hook
	follow func(ctx context.Context, h Hook, after string, send func(Message) error) error // see Ledger.Follow
	log    *slog.Logger
	state  State
	saved  time.Time

	failed  failedEvents
	retries []retry   // of the failed events that are not suspended
	due     time.Time // of the next round of retries
	newest  int       // number of the last failed event
}

// retry says when a failed event is tried again.
type retry struct {
	number int
	at     time.Time
}

// newFollower resumes from the hook's stored state. Failed messages are retried at once, because either the user has asked for
// that or the server has restarted.
func newFollower(s *Runner, h Hook) *follower {
	f := &follower{Runner: s, hook: h, follow: s.Ledger.Follow, log: s.Log.With("hook", h.Name), state: stored(s.Dir, h), saved: time.Now(), failed: failedOf(s.Dir, h), newest: h.Dropped}
	if t, err := ParseSchedule(h.On); err == nil {
		f.follow = t.follow
	}
	f.state.begin(h)
	return f
}

// loadFailed queues the stored failed events, and deletes those that the user has skipped.
func (f *follower) loadFailed() error {
	waiting, skipped, err := f.failed.numbers()
	for _, n := range skipped {
		_ = os.Remove(f.failed.file(n)) // a file that stays is ignored
	}
	for _, n := range waiting {
		f.retries, f.newest = append(f.retries, retry{n, time.Now()}), n
	}
	return err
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
	t.Error, t.Resting = fmt.Sprintf("%.*s", maxLogTail, fmt.Sprint(err)), lasts >= retryPeriod
	if f := fault.Of(err); f != nil && f.Next != "" {
		t.Error += ". Next: " + strings.ReplaceAll(f.Next, "\n", " · ")
	}
	pause := min(max(lasts, minBackoff), maxBackoff)
	pause += rand.N(pause / 10)
	if no, ok := errors.AsType[*rejection](err); ok {
		pause, t.Resting = max(pause, no.hold.Until.Sub(now)), t.Resting || no.hold.Gone
	}
	return now.Add(pause)
}

// save does not wait for the disk: if a power cut takes the state, messages come again.
func (f *follower) save() {
	f.saved, f.state.Hook = time.Now(), f.hook.ID
	path := stateOf(f.Dir, f.hook)
	data, err := json.Marshal(f.state)
	if err = errors.Join(err, os.WriteFile(path+".new", data, 0o600)); err == nil {
		err = robustio.Rename(path+".new", path) // on Windows it waits for readers
	}
	if errors.Is(err, fs.ErrNotExist) { // the hook is gone
		err = nil
	}
	f.noteSaved(err)
}

func (f *follower) run(ctx context.Context) {
	defer f.save()
	for f.loadFailed() != nil { // a new failure could overwrite a stored one; Failing reports the error
		if !sleep(ctx, minBackoff) {
			return
		}
	}
	f.noteChange()
	var pause time.Time // until then the hook gets no new messages
	for ctx.Err() == nil && !f.state.Hold.Gone {
		due := f.retry(ctx)
		if f.state.Hold.active() {
			sleep(ctx, time.Until(f.state.Hold.Until))
			continue
		}
		if wait := time.Until(pause); wait > 0 {
			if !due.IsZero() {
				wait = min(wait, time.Until(due))
			}
			sleep(ctx, wait)
			continue
		}
		err := f.deliverNew(ctx, due)
		if err == nil || ctx.Err() != nil {
			continue
		}
		pause = f.state.fail(f.hook, err)
		f.save()
		if f.state.Resting {
			return
		}
	}
}

// errDeferred stops following after a failed message was queued for a retry.
var errDeferred = errors.New("a delivery failed and will be retried")

// deliverNew delivers new messages until one fails. It returns nil when a retry is due.
func (f *follower) deliverNew(ctx context.Context, due time.Time) error {
	// If reading the ledger has failed, a round without an error shows that it works again, even if no message comes.
	recovering := f.state.Error != "" && f.state.Message == ""
	if recovering {
		due = time.Now().Add(retrySlice)
	}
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
		failed = f.deliverNext(ctx, m)
		return failed
	})
	switch {
	case failed == errDeferred:
		return nil
	case failed != nil:
		return failed
	case until.Err() != nil:
		if recovering && ctx.Err() == nil {
			f.state.Trial = Trial{Said: f.state.Said}
			f.save()
		}
		return nil
	}
	return err
}

// deliverNext gives a new message to the hook.
func (f *follower) deliverNext(ctx context.Context, m Message) error {
	s := &f.state
	if m.Text == nil {
		failed := s.Error != ""
		s.Last, s.Trial = m.At, Trial{Said: s.Said}
		if failed || time.Since(f.saved) > checkpointInterval {
			f.save()
		}
		return nil
	}
	err := f.deliver(ctx, m, &s.Trial, f.save)
	if err != nil {
		s.Message = m.ID
		if ctx.Err() != nil || f.hook.On == Block {
			return err
		}
		aside := Failed{After: s.Last, Trial: s.Trial}
		aside.Next = aside.fail(f.hook, err)
		if e := f.failed.put(f.newest+1, aside); e != nil { // the hook waits, or the event would be lost
			return errors.Join(err, e)
		}
		f.newest++
		if f.retries = append(f.retries, retry{f.newest, aside.Next}); len(f.retries) == 1 || aside.Next.Before(f.due) {
			f.due = aside.Next
		}
		err = errDeferred
	} else {
		s.Ran = time.Now().UTC()
	}
	s.Last, s.Trial = m.At, Trial{Said: s.Said}
	f.save()
	return err
}

// retry delivers the failed events that are due, the longest due first. It returns when to retry the next ones, or zero. It
// stops after one retrySlice or maxRetries failures, so that new messages do not wait behind many retries.
func (f *follower) retry(ctx context.Context) (due time.Time) {
	byTime := func(a, b retry) int { return a.at.Compare(b.at) }
	if now := time.Now(); len(f.retries) > 0 && !now.Before(f.due) {
		slices.SortStableFunc(f.retries, byTime)
		for failures, n := 0, len(f.retries); n > 0 && failures < maxRetries && !f.retries[0].at.After(now) && time.Since(now) < retrySlice && ctx.Err() == nil; n-- {
			if f.state.Hold.active() {
				break
			}
			number := f.retries[0].number
			f.retries = f.retries[1:]
			if next := f.retryOne(ctx, number); !next.IsZero() {
				f.retries, failures = append(f.retries, retry{number, next}), failures+1
			}
		}
		if f.due = time.Now().Add(retrySlice); len(f.retries) > 0 {
			if first := slices.MinFunc(f.retries, byTime).at; first.After(f.due) {
				f.due = first
			}
		}
		f.save()
	}
	if len(f.retries) == 0 {
		return time.Time{}
	}
	return f.due
}

// retryOne delivers a failed event. It returns when to try again, or zero if the event is delivered or rests.
func (f *follower) retryOne(ctx context.Context, number int) (next time.Time) {
	var x Failed
	if err := read(f.failed.file(number), &x); err != nil {
		if errors.Is(err, fs.ErrNotExist) { // the hook is gone
			return time.Time{}
		}
		return time.Now().Add(maxBackoff) // Failing reports it
	}
	x.begin(f.hook)
	keep := func() {
		if err := f.failed.put(number, x); err != nil && !errors.Is(err, fs.ErrNotExist) {
			f.log.Error("a failed event could not be stored", "error", err)
		}
	}
	err := f.redeliver(ctx, &x, keep)
	switch {
	case err == nil:
		f.state.Ran = time.Now().UTC()
		_ = os.Remove(f.failed.file(number)) // otherwise the event comes twice
		return time.Time{}
	case ctx.Err() != nil:
		return time.Time{}
	}
	x.Next = x.fail(f.hook, err)
	keep()
	if x.Resting {
		return time.Time{}
	}
	return x.Next
}

// redeliver gives a failed message to the hook. The message is made anew, because the hook may have lost its rights.
func (f *follower) redeliver(ctx context.Context, x *Failed, keep func()) error {
	var m Message
	found := errors.New("found")
	err := f.follow(ctx, f.hook, x.After, func(next Message) error { m = next; return found })
	if err != found {
		return err
	}
	if m.ID != x.Message { // an undo has removed its block, or the scheduled run is older than maxMissed allows
		return nil
	}
	return f.deliver(ctx, m, &x.Trial, keep)
}

// deliver gives a message to the hook, and makes the calls that its program prints. keep stores t.
func (f *follower) deliver(ctx context.Context, m Message, t *Trial, keep func()) error {
	h := f.hook
	if m.ID == h.Skip {
		return nil
	}
	if h.URL != "" {
		err := f.post(ctx, h, m)
		if no, ok := errors.AsType[*rejection](err); ok {
			f.state.Hold = no.hold
		}
		return err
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
		keep()
	}
	refused, err := f.Ledger.Make(ctx, h, m.ID, t.Calls)
	if refused != "" {
		f.log.Warn("a contract refused the call of a hook", "error", refused)
		t.Said = refused
	}
	return err
}
