package gcpace

import (
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/memlimit"
)

const (
	// bulkTime is how long bulk work lasts after its last sign.
	bulkTime = time.Minute
	// During bulk work the runtime may use the allowance, or the live heap and a sixteenth of it and bulkRoom if that is more.
	bulkRoom = 24 << 20
	// roomyAllowance is the allowance from which bulk work begins with full caches. They take about 400 MB.
	roomyAllowance = 1 << 30
	// lookEvery is how often the limit follows the live heap.
	lookEvery = 20 * time.Millisecond
)

var bulk struct {
	paced   bool // assigned only while the program is initialized
	running atomic.Bool
	short   atomic.Bool // see IsShort

	mu       sync.Mutex // guards the following fields, and changes of running and short
	until    time.Time
	scans    int  // calls of Scan that have not ended
	outgrown bool // full caches do not fit; it lasts as long as the bulk work, because the small ones shrink the heap
}

// Bulk tells that the process is passing over very many rows or blocks. Call it now and then. The collector's usual room, as much again
// as the live heap, then ends at the allowance.
func Bulk() {
	if !bulk.paced {
		return
	}
	bulk.mu.Lock()
	defer bulk.mu.Unlock()

	bulk.until = time.Now().Add(bulkTime)
	if bulk.running.Swap(true) {
		return
	}
	limitMemory()
	go func() {
		time.Sleep(lookEvery)
		for followBulk() {
			time.Sleep(lookEvery)
		}
	}()
}

// Scan is Bulk for work that reads very many rows once and keeps none. Until the caller calls end, the process has the least allowance.
func Scan() (end func()) {
	count := func(n int) {
		bulk.mu.Lock()
		defer bulk.mu.Unlock()
		bulk.scans += n
	}
	count(1)
	Bulk()
	return func() { count(-1) }
}

// InBulk reports whether the process has to watch its memory, see Bulk and SetCeiling.
func InBulk() bool { return bulk.running.Load() || smallCaches.Load() }

// IsShort reports whether caches should be small.
func IsShort() bool { return bulk.short.Load() || smallCaches.Load() }

// Affords reports whether bulk work may keep so many bytes outside the Go heap, where the collector's limit does not count them.
func Affords(bytes int64) bool { return !IsShort() && bytes <= allowance()/8 }

// followBulk keeps the limit up to date, and reports whether the bulk work goes on.
func followBulk() bool {
	bulk.mu.Lock()
	defer bulk.mu.Unlock()

	if bulk.scans > 0 || time.Now().Before(bulk.until) {
		limitMemory()
		return true
	}
	debug.SetMemoryLimit(ceiling)
	bulk.outgrown = false
	bulk.short.Store(false)
	bulk.running.Store(false)
	return false
}

// limitMemory sets the runtime's soft limit and the size of the caches. The caller holds bulk.mu.
func limitMemory() {
	live, allowed := memlimit.Live(), allowance()
	bulk.outgrown = bulk.outgrown || !fitsFullCaches(live, allowed)
	bulk.short.Store(bulk.outgrown || bulk.scans > 0)

	if bulk.scans > 0 {
		allowed = min(allowed, leastAllowance)
	}
	debug.SetMemoryLimit(min(softLimit(live, allowed), ceiling))
}

// fitsFullCaches reports whether an allowance leaves the collector its usual room beside a live heap with full caches.
func fitsFullCaches(live, allowance int64) bool {
	return allowance >= roomyAllowance && live <= allowance/2
}

// softLimit returns the runtime's limit during bulk work. A quarter of a roomy allowance is left for SQLite and the program itself.
// A fixed limit would make the collector run all the time once the live heap reaches it.
func softLimit(live, allowance int64) int64 {
	aim := max(allowance/4*3, min(allowance, leastAllowance))
	return max(aim, live+live/16+bulkRoom)
}
