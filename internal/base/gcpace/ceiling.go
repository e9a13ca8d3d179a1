package gcpace

import (
	"math"
	"os"
	"runtime/debug"
	"sync"
	"sync/atomic"
)

// ceilingStep is the step in which the ceiling moves, because each change stops all goroutines for a moment.
const ceilingStep = 8 << 20

var (
	ceiling     int64       = math.MaxInt64 // guarded by bulk.mu
	smallCaches atomic.Bool                 // see SetCeiling
)

// OperatorLimit returns the limit that GOMEMLIMIT has set, or math.MaxInt64.
var OperatorLimit = sync.OnceValue(func() int64 {
	if os.Getenv("GOMEMLIMIT") == "" {
		return math.MaxInt64
	}
	return debug.SetMemoryLimit(-1)
})

// SetCeiling sets the highest soft limit of the runtime, in bytes. It does not raise that of GOMEMLIMIT. While short is set, caches are small.
func SetCeiling(bytes int64, short bool) {
	smallCaches.Store(short)
	bytes = min(max(bytes/ceilingStep, 1)*ceilingStep, OperatorLimit())

	bulk.mu.Lock()
	defer bulk.mu.Unlock()
	if bytes == ceiling {
		return
	}
	ceiling = bytes
	if !bulk.running.Load() { // otherwise limitMemory applies it
		debug.SetMemoryLimit(bytes)
	}
}
