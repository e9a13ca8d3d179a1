package gcpace

import (
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// bulkTime is how long bulk work lasts after its last sign.
	bulkTime = time.Minute
	// During bulk work the runtime may use bulkMemory, or the live heap and a sixteenth of it and bulkRoom if that is more.
	bulkMemory = 240 << 20
	bulkRoom   = 24 << 20
	// lookEvery is how often the limit follows the live heap.
	lookEvery = 20 * time.Millisecond
)

var bulk struct {
	paced   bool // assigned only while the program is initialized
	running atomic.Bool

	mu    sync.Mutex // guards until, and changes of running
	until time.Time
}

// Bulk tells that the process is passing over very many rows or blocks. Call it now and then. Such work gains nothing from large caches,
// and the collector's usual room, as much again as the live heap, would double its memory. Bulk does nothing without Delay, so not in a
// program that embeds the library, and nothing if GOGC or GOMEMLIMIT is set.
func Bulk() {
	if !bulk.paced {
		return
	}
	bulk.mu.Lock()
	defer bulk.mu.Unlock()
	if bulk.until = time.Now().Add(bulkTime); !bulk.running.Swap(true) {
		go func() {
			for limitMemory() {
				time.Sleep(lookEvery)
			}
		}()
	}
}

// InBulk reports whether caches should be small, see Bulk and SetCeiling.
func InBulk() bool { return bulk.running.Load() || smallCaches.Load() }

// limitMemory sets the runtime's soft limit, and reports whether the bulk work goes on. A fixed limit would make the collector run
// all the time once the live heap reaches it.
func limitMemory() bool {
	bulk.mu.Lock()
	defer bulk.mu.Unlock()
	if time.Now().After(bulk.until) {
		debug.SetMemoryLimit(ceiling)
		bulk.running.Store(false)
		return false
	}
	used := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}}
	metrics.Read(used)
	live := int64(used[0].Value.Uint64() + used[1].Value.Uint64())
	debug.SetMemoryLimit(min(max(bulkMemory, live+live/16+bulkRoom), ceiling))
	return true
}
