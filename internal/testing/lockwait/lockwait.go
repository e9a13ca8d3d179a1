// Package lockwait tells a test that a statement waits for a lock, so that the test need not sleep. It sees the whole process, so such a
// test must not call t.Parallel.
package lockwait

import (
	"bytes"
	"runtime"
)

// Count returns the number of goroutines that sleep in the queue of package txlock. One that has been woken does not count.
func Count() (waiters int) {
	for goroutine := range bytes.SplitSeq(allStacks(), []byte("\n\n")) {
		header, calls, _ := bytes.Cut(goroutine, []byte("\n"))
		isQueued := bytes.Contains(calls, []byte("txlock.(*Table).await(")) || bytes.Contains(calls, []byte("txlock.(*Table).awaitPause("))
		if isQueued && bytes.Contains(header, []byte("[select")) {
			waiters++
		}
	}
	return waiters
}

func allStacks() []byte {
	for size := 1 << 17; ; size *= 2 {
		stacks := make([]byte, size)
		if n := runtime.Stack(stacks, true); n < size {
			return stacks[:n]
		}
	}
}
