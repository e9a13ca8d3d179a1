package hook

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"time"
)

// retry says when a failed event is tried again.
type retry struct {
	number int
	at     time.Time
}

// loadFailed queues the stored events, and deletes those that the user has skipped.
func (f *follower) loadFailed() error {
	waiting, skipped, err := f.failed.numbers()
	if err != nil {
		return err
	}
	if len(waiting) > 0 {
		f.newest = waiting[len(waiting)-1]
	}
	for _, n := range skipped {
		var x Failed
		if read(f.failed.file(n), &x) != nil || x.Error != "" && !x.Failing.After(f.hook.Set) {
			_ = os.Remove(f.failed.file(n)) // a file that stays is ignored
			continue
		}
		f.newest++ // the event was still running, and the user has skipped only failures
		if err := os.Rename(f.failed.file(n), f.failed.file(f.newest)); err != nil {
			f.noteSaved(err)
			return err
		}
		waiting = append(waiting, f.newest)
	}
	for _, n := range waiting {
		f.queue(n, time.Now())
	}
	return nil
}

func (f *follower) queue(number int, at time.Time) {
	if f.retries = append(f.retries, retry{number, at}); len(f.retries) == 1 || at.Before(f.due) {
		f.due = at
	}
}

// retry delivers the failed events that are due, the longest due first. It returns when to retry the next ones, or zero. It
// stops after one retrySlice or maxRetries failures, and leaves three quarters of the attempts to new messages.
func (f *follower) retry(ctx context.Context) (due time.Time) {
	byTime := func(a, b retry) int { return a.at.Compare(b.at) }
	if now := time.Now(); len(f.retries) > 0 && !now.Before(f.due) {
		slices.SortStableFunc(f.retries, byTime)
		for failures, n := 0, len(f.retries); n > 0 && failures < maxRetries && !f.retries[0].at.After(now) && time.Since(now) < retrySlice && ctx.Err() == nil; n-- {
			if f.state.Hold.active() || !f.mayRetry() {
				break
			}
			number := f.retries[0].number
			if f.retries = f.retries[1:]; f.retryOne(ctx, number) != nil {
				failures++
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

func (f *follower) mayRetry() bool {
	retrying := 0
	for _, o := range f.overtaken {
		if o.event.Error != "" {
			retrying++
		}
	}
	return retrying < f.maxAttempts()/4 && len(f.overtaken) < f.maxAttempts()
}

// retryOne delivers a stored event. Its message is made anew, because the hook may have lost its rights.
func (f *follower) retryOne(ctx context.Context, number int) error {
	var x Failed
	if err := read(f.failed.file(number), &x); err != nil {
		if !errors.Is(err, fs.ErrNotExist) { // otherwise the hook is gone
			f.queue(number, time.Now().Add(maxBackoff)) // Failing reports it
		}
		return err
	}
	if x.begin(f.hook); x.Resting {
		return nil
	}
	var slow *attempt
	m, err := f.source.Find(ctx, f.hook, x.After, x.Message)
	if err == nil && m.Text == nil {
		f.noteGap(x.Message + " was undone, erased or too old before it could be delivered")
	} else if err == nil {
		slow, err = f.deliver(ctx, m, &x.Trial, func() { f.keep(number, x) })
	}
	if slow != nil {
		f.overtaken = append(f.overtaken, overtaken{slow, number, x})
		return nil
	}
	f.settle(ctx, number, x, err)
	return err
}

// settle records the result of delivering a stored event.
func (f *follower) settle(ctx context.Context, number int, x Failed, err error) {
	if err == nil {
		f.state.Ran = time.Now().UTC()
		_ = os.Remove(f.failed.file(number)) // otherwise the event comes twice
	} else if ctx.Err() == nil {
		x.Next = x.fail(f.hook, err)
		if f.keep(number, x); !x.Resting {
			f.queue(number, x.Next)
		}
	}
}

// keep updates a stored event.
func (f *follower) keep(number int, x Failed) {
	if err := f.failed.put(number, x); err != nil && !errors.Is(err, fs.ErrNotExist) {
		f.log.Error("a failed event could not be stored", "error", err)
	}
}
