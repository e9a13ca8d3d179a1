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
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/robustio"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// follower serves one hook. It continues if its state cannot be written; then a message may be delivered twice.
type follower struct {
	*Runner
	hook      Hook
	source    Source
	scheduled bool // the source is a Schedule
	log       *slog.Logger
	state     State
	saved     time.Time

	failed  failedEvents
	retries []retry   // of the failed events that are not suspended
	due     time.Time // of the next round of retries
	newest  int       // number of the last failed event

	overtaken []overtaken
	wait      time.Duration // for the next attempt, see maxWait
	chains    chainCalls
}

// newFollower resumes from the hook's stored state. Failed messages are retried at once, because either the user has asked for
// that or the server has restarted.
func newFollower(s *Runner, h Hook) *follower {
	f := &follower{Runner: s, hook: h, source: s.Ledger, wait: maxWait, log: s.Log.With("hook", h.Name), state: stored(s.Dir, h), saved: time.Now(), failed: failedOf(s.Dir, h), newest: h.Dropped}
	if t, err := ParseSchedule(h.On); err == nil {
		f.source, f.scheduled = t, true
	}
	f.state.begin(h)
	return f
}

func (t *Trial) begin(h Hook) {
	t.Resting = t.Stopped.After(h.Again)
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
	if errors.Is(err, errStopped) {
		t.Stopped, t.Resting = now, true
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
	ctx, stop := context.WithCancel(ctx)
	var pause time.Time // until then the hook gets no new messages
	for ctx.Err() == nil && !f.state.Hold.Gone && !f.state.Resting {
		if err := f.round(ctx, pause); err != nil && ctx.Err() == nil {
			pause = f.state.fail(f.hook, err)
			f.save()
		}
		f.finishOvertaken(ctx)
	}
	stop()
	f.finishOvertaken(ctx)
}

// round retries the events that are due. Then it delivers new messages, until the next retry is due or an overtaken attempt ends.
func (f *follower) round(ctx context.Context, pause time.Time) error {
	due := f.retry(ctx)
	until, interrupt := context.WithCancel(ctx)
	defer interrupt()
	for _, o := range f.overtaken {
		defer context.AfterFunc(o.ended, interrupt)()
	}
	if f.state.Hold.active() {
		sleep(until, time.Until(f.state.Hold.Until))
		return nil
	}
	if !due.IsZero() {
		defer time.AfterFunc(time.Until(due), interrupt).Stop()
	}
	switch {
	case time.Now().Before(pause):
		sleep(until, time.Until(pause))
	case len(f.overtaken) >= f.maxAttempts():
		<-until.Done()
	default:
		return f.deliverNew(ctx, until)
	}
	return nil
}

// errDeferred ends a round after an event was set aside.
var errDeferred = errors.New("an event was set aside")

// deliverNew delivers new messages until one fails or is slow. It begins none after the end of until.
func (f *follower) deliverNew(ctx, until context.Context) error {
	// If reading the ledger has failed, a round without an error shows that it works again, even if no message comes.
	recovering := f.state.Error != "" && f.state.Message == ""
	if recovering {
		var cancel context.CancelFunc
		until, cancel = context.WithTimeout(until, retrySlice)
		defer cancel()
	}
	var failed error
	err := f.source.Follow(until, f.hook, f.state.Last, func(m Message) error {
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
		for _, text := range m.Missing {
			f.noteGap(text)
		}
		changed := s.Error != "" || len(m.Missing) > 0
		s.Last, s.Trial = m.At, Trial{Said: s.Said}
		if changed || time.Since(f.saved) > checkpointInterval {
			f.save()
		}
		return nil
	}
	slow, err := f.deliver(ctx, m, &s.Trial, f.save)
	if slow != nil {
		err = f.overtake(ctx, slow)
	}
	if err == nil {
		s.Ran = time.Now().UTC()
	} else if err != errDeferred {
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
		f.queue(f.newest, aside.Next)
		err = errDeferred
	}
	s.Last, s.Trial = m.At, Trial{Said: s.Said}
	f.save()
	return err
}

// overtake sets the event of a slow attempt aside, and returns errDeferred. If the event cannot be stored, the hook's position
// must not pass it, so overtake waits for the result.
func (f *follower) overtake(ctx context.Context, slow *attempt) error {
	aside := Failed{After: f.state.Last, Trial: Trial{Message: slow.message.ID}}
	if err := f.failed.put(f.newest+1, aside); err != nil {
		f.log.Warn("later events wait for a slow one", "error", err)
		return f.finish(ctx, slow, &f.state.Trial, f.save)
	}
	f.newest++
	f.overtaken = append(f.overtaken, overtaken{slow, f.newest, aside})
	return errDeferred
}

// noteGap records that the hook may have missed events.
func (f *follower) noteGap(reason string) {
	f.log.Warn("a hook may have missed events", "reason", reason)
	gaps := append(f.state.Gaps, Gap{time.Now().UTC(), reason})
	f.state.Gaps = gaps[max(0, len(gaps)-maxGaps):]
}
