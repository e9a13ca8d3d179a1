// Package gcpace fits the command's garbage collector and caches to the memory of the machine.
//
// The process has an allowance: a quarter of the available memory, or GOMEMLIMIT. A small heap is collected rarely ([Delay]). Work on
// very many rows ([Bulk]) has full caches while they fit the allowance, and small ones otherwise ([IsShort]). Work that only reads
// the rows once ([Scan]) gains nothing from memory, and gets the least allowance on any machine.
//
// Nothing of this happens in a program that embeds the library, or if GOGC is set.
package gcpace

import (
	"os"
	"runtime"
	"runtime/debug"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/memlimit"
)

const (
	// leastAllowance is enough for a million rows with small caches.
	leastAllowance = 240 << 20

	// The heap may grow by usualPercent to mostPercent between two collections. The latter makes the first heap goal 16 MB.
	usualPercent = 100
	mostPercent  = 400
	// mostGarbage is the garbage for which the collector waits longer than usual, at most.
	mostGarbage = 128 << 20
)

// allowance returns the bytes that the process aims to stay below.
var allowance = sync.OnceValue(func() int64 { return allowanceOf(memlimit.Available(), OperatorLimit()) })

func allowanceOf(available, operatorLimit int64) int64 {
	switch {
	case operatorLimit != memlimit.None:
		return min(operatorLimit, available/5*4)
	case available == memlimit.None:
		return leastAllowance
	}
	return min(max(available/4, leastAllowance), available/5*4)
}

// Delay delays the collections of a small heap and enables Bulk and Scan, unless GOGC is set. Only an init function may call it.
func Delay() {
	if os.Getenv("GOGC") != "" {
		return
	}
	bulk.paced = true
	ceiling = OperatorLimit()
	debug.SetGCPercent(mostPercent)
	followHeap(mostPercent)
}

// followHeap fits the collector's percentage to the live heap after each collection. percent is the present one.
func followHeap(percent int) {
	runtime.AddCleanup(new(*byte), func(percent int) { // the next collection frees it
		next := percentFor(memlimit.Live(), allowance())
		if next != percent { // a change stops all goroutines for a moment
			debug.SetGCPercent(next)
		}
		followHeap(next)
	}, percent)
}

// percentFor returns by how much a live heap may grow until the next collection, in steps of usualPercent.
func percentFor(live, allowance int64) int {
	garbage := min(allowance/8, mostGarbage)
	times := min(garbage/max(live, 1), mostPercent/usualPercent)
	return max(int(times), 1) * usualPercent
}
