package retry

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

const (
	// slowest is the lowest speed for which a request waits, in bytes per second: four transfers that share 1 Mbit/s.
	slowest = 32 << 10
	// maxBuffered is the longest that sent bytes may stay in the buffers of sockets and proxies: 15 MB at 1 Mbit/s.
	maxBuffered = 2 * time.Minute
)

func timeFor(bytes int64) time.Duration { return time.Duration(bytes) * (time.Second / slowest) }

var errStalled = errors.New("no progress")

// watchdog ends an attempt that makes no progress.
type watchdog struct {
	silence time.Duration
	timer   *time.Timer

	mu       sync.Mutex    // guards the following fields
	allowed  time.Duration // the silence that the timer now waits for
	buffered time.Time     // until then, sent bytes may be on their way
}

type watchdogKey struct{}

func watchdogOf(ctx context.Context) *watchdog {
	w, _ := ctx.Value(watchdogKey{}).(*watchdog)
	return w
}

// attempt runs a request for at most whole. Once the driver reports progress, only a pause longer than silence ends it.
// stalled is the limit that has ended the request, or zero.
func attempt(ctx context.Context, whole, silence time.Duration, request func(context.Context) error) (stalled time.Duration, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	w := &watchdog{silence: silence, allowed: whole, timer: time.AfterFunc(whole, func() { cancel(errStalled) })}
	defer w.timer.Stop()
	if err = request(context.WithValue(ctx, watchdogKey{}, w)); err == nil || context.Cause(ctx) != errStalled {
		return 0, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.allowed, fmt.Errorf("%w for %v", errStalled, w.allowed.Round(time.Millisecond))
}

// Sent reports bytes that were handed to the network. Buffers take megabytes at once, so each byte gives time for its way.
func Sent(ctx context.Context, bytes int) {
	if w := watchdogOf(ctx); w != nil {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.restart(min(max(time.Until(w.buffered), 0)+timeFor(int64(bytes)), maxBuffered))
	}
}

// Progress reports that an exchange with the server begins, or that bytes have come from it.
func Progress(ctx context.Context) {
	if w := watchdogOf(ctx); w != nil {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.restart(0)
	}
}

// restart sets the timer. The caller holds mu.
func (w *watchdog) restart(buffered time.Duration) {
	w.allowed, w.buffered = w.silence, time.Now().Add(buffered)
	w.timer.Reset(buffered + w.silence)
}
