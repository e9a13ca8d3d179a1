package sync

import (
	"cmp"
	"context"
	"math/rand/v2"
	"sync"
	"time"
)

// Pair is a copy of a ledger on this machine and another copy, which a [Link] keeps in sync.
type Pair interface {
	// Watch calls tell with the other copy's heads, at once and after each change, until the connection or ctx ends.
	Watch(ctx context.Context, tell func(News)) error
	// Moved returns a channel that is closed when the copy on this machine has changed.
	Moved() <-chan struct{}
	// Settle exchanges the missing blocks and requests. there describes the other copy, and Settle
	// updates it after sending. Items that fail are reported in the error, and not tried again until anew
	// is set. With anew, Settle also fetches if nothing seems to be missing, as after a new connection.
	Settle(ctx context.Context, there *News, anew bool) error
}

const (
	// shortPause and longPause bound the delay before a retry after a lost connection or a failed
	// Settle. The delay doubles each time.
	shortPause = time.Second
	longPause  = 5 * time.Minute
)

// Link keeps two copies of a ledger in sync while Run runs. Only this machine opens connections, so a
// firewall or a changing address does not matter.
type Link struct {
	Pair
	// Random returns numbers from 0 to 1, which spread the tries of many machines. nil: math/rand.
	Random func() float64
	// MaxPause is the longest time between two tries. Zero means five minutes.
	MaxPause time.Duration

	mu    sync.Mutex
	state LinkState
	woken chan struct{} // see wakeUps
}

// LinkState is the status of a link.
type LinkState struct {
	Connected bool
	Since     time.Time // when the connection began or was lost; zero: there was none yet
	Problem   error     // why the connection or the last Settle failed, or nil
	Again     time.Time // time of the next retry; zero if none is due
	There     News      // the announced state of the other copy
}

// State returns the present status of the link.
func (l *Link) State() LinkState {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.state
}

func (l *Link) set(change func(s *LinkState)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change(&l.state)
}

// Wake makes the link exchange although neither copy has changed.
func (l *Link) Wake() {
	select {
	case l.wakeUps() <- struct{}{}:
	default:
	}
}

func (l *Link) wakeUps() chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.woken == nil {
		l.woken = make(chan struct{}, 1)
	}
	return l.woken
}

// closablePair is a Pair whose copy on this machine can be closed.
type closablePair interface {
	// UntilClosed returns a context that also ends when that happens.
	UntilClosed(context.Context) (context.Context, context.CancelFunc)
}

// Run connects, and connects again after each loss, until ctx ends or the repository is closed.
func (l *Link) Run(ctx context.Context) {
	if pair, ok := l.Pair.(closablePair); ok {
		var release context.CancelFunc
		ctx, release = pair.UntilClosed(ctx)
		defer release()
	}

	for pause := shortPause; ; pause = l.longer(pause) {
		worked, err := l.connected(ctx)
		if ctx.Err() != nil {
			return
		}
		if worked {
			pause = shortPause
		}
		wait := l.spread(pause)
		l.set(func(s *LinkState) {
			if s.Connected || s.Since.IsZero() {
				s.Since = time.Now()
			}
			s.Connected, s.Problem, s.Again = false, err, time.Now().Add(wait)
		})
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return
		}
	}
}

// longer returns the pause that follows another.
func (l *Link) longer(pause time.Duration) time.Duration {
	return min(2*pause, cmp.Or(l.MaxPause, longPause))
}

// spread returns a time between half a pause and a whole one.
func (l *Link) spread(pause time.Duration) time.Duration {
	random := l.Random
	if random == nil {
		random = rand.Float64
	}
	return pause/2 + time.Duration(random()*float64(pause)/2)
}

// connected keeps the copies in sync until the connection ends. worked tells that the other copy has answered.
func (l *Link) connected(ctx context.Context) (worked bool, err error) {
	ctx, end := context.WithCancel(ctx)
	news, over := make(chan News), make(chan error, 1)
	go func() {
		over <- l.Watch(ctx, func(n News) {
			select {
			case news <- n:
			case <-ctx.Done():
			}
		})
	}()
	ended := false
	defer func() {
		if end(); !ended {
			<-over
		}
	}()
	var there News
	var settled, retry time.Time // time of the last Settle, and of the next retry of failed items
	var problem error
	anew := true
	for pause := shortPause; ; {
		if worked { // many changes are settled together
			time.Sleep(time.Until(settled.Add(beat)))
			settled = time.Now()
		}
		moved := l.Moved() // before settling, otherwise a change could be missed
		var again <-chan time.Time
		if worked {
			err := l.Settle(ctx, &there, anew)
			if err == nil && !anew && !retry.IsZero() {
				err = problem // keep the earlier error: the failed items were not tried again
			}
			if problem = err; err == nil {
				pause, retry = shortPause, time.Time{}
			} else if anew || retry.IsZero() {
				retry = time.Now().Add(l.spread(pause))
				pause = l.longer(pause)
			}
			if anew = false; err != nil {
				again = time.After(time.Until(retry))
			}
			l.set(func(s *LinkState) {
				if !s.Connected {
					s.Connected, s.Since = true, time.Now()
				}
				s.Problem, s.Again, s.There = err, retry, there
			})
		}
		select {
		case n := <-news:
			there.Add(n)
			worked = true
		case <-moved:
		case <-l.wakeUps():
		case <-again:
			anew = true
		case err = <-over:
			ended = true
			return worked, err
		}
	}
}
