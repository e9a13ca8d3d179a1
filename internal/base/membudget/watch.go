package membudget

import (
	"context"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/gcpace"
	"github.com/aergo-git/aergo-git/internal/base/memlimit"
)

const (
	watchEvery = 200 * time.Millisecond
	// smallLimit is the limit below which the caches of the process stay small. Full ones take about 400 MB.
	smallLimit = 2 << 30
)

// Native is memory that the process allocates outside the Go heap.
type Native struct {
	InUse func() int64
	// Trim frees up to so many bytes of caches.
	Trim func(bytes int64)
}

// Watch adapts the budget, the Go runtime and the caches to the limits of the process and to its real use of memory, until ctx ends.
func (b *Budget) Watch(ctx context.Context, native Native) {
	defer gcpace.SetCeiling(unlimited, false)
	ticker := time.NewTicker(watchEvery)
	defer ticker.Stop()
	for {
		b.adapt(native)
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

func (b *Budget) adapt(native Native) {
	limits := readLimits(native.InUse())
	if excess := native.InUse() - b.Usage().Held - limits.forWork()/8; excess > 0 {
		native.Trim(excess)
	}

	outside := native.InUse()
	inUse := outside + memlimit.Live()
	smallCaches := limits.forWork() < smallLimit || inUse > limits.forWork()/2
	// The collector would run without a pause below a quarter. The last fifth is for what it frees too late, and for the program itself.
	gcpace.SetCeiling(max(limits.hard/5*4-outside, limits.hard/4), smallCaches)

	b.mu.Lock()
	defer b.mu.Unlock()
	b.limit, b.scarce = limits.forWork(), inUse > limits.hard/10*7
}
