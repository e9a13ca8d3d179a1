package tenant

import (
	"context"
	"runtime"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/notify"
)

// While several owners have clients, the work of one owner gets half of the processors. Otherwise its long statements would keep the short ones
// of the others waiting for a processor.
const (
	// paceSlice is the CPU time that a request or SQL connection uses between two pauses.
	paceSlice = 5 * time.Millisecond
	// activeTime is how long an owner counts as active after a request.
	activeTime = time.Second
	// maxPause keeps a pause below the server's timeouts for statements and locks.
	maxPause = 10 * time.Second
)

// pacer divides the processors among the owners. The zero value is ready, and it is safe for concurrent use.
type pacer struct {
	mu             sync.Mutex
	latest, before lastRequest          // of two different owners
	busyUntil      map[string]time.Time // by owner: when its share of the processors has paid for its work so far
}

type lastRequest struct {
	owner string
	at    time.Time
}

// noteRequest notes that an owner is active.
func (p *pacer) noteRequest(owner string, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if owner != p.latest.owner {
		p.before = p.latest
	}
	p.latest = lastRequest{owner, now}
}

// pauseAfter counts the CPU time that a client of an owner has just used, and returns how long that client has to pause.
func (p *pacer) pauseAfter(owner string, cpu time.Duration, now time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	other := p.latest
	if other.owner == owner {
		other = p.before
	}
	if now.Sub(other.at) > activeTime {
		delete(p.busyUntil, owner)
		return 0
	}

	from := p.busyUntil[owner]
	if began := now.Add(-cpu); from.Before(began) {
		from = began
	}
	processors := min(runtime.GOMAXPROCS(0), runtime.NumCPU())
	share := time.Duration(max(1, processors/2))
	pause := min(from.Add(cpu/share).Sub(now), maxPause)
	if p.busyUntil == nil {
		p.busyUntil = map[string]time.Time{}
	}
	p.busyUntil[owner] = now.Add(pause)
	return max(pause, 0)
}

// pause implements fairshare.Pacer.Wait.
func (l *lease) pause(ctx context.Context) {
	if thread := l.thread.Load(); thread == 0 || thread != threadID() { // only the time of the request's own thread is known
		return
	}
	used := threadTime()
	cpu := used - l.paced
	if cpu < paceSlice {
		return
	}

	l.paced = used
	owner, _, _ := split(l.place)
	if pause := l.h.pacer.pauseAfter(owner, cpu, time.Now()); pause > 0 {
		notify.Sleep(ctx, pause)
	}
}
