package daemon

import (
	"os"
	"runtime"
)

// fewestThreads is how many goroutines a host runs at once, also on a smaller machine.
const fewestThreads = 8

// addThreads keeps the short calls of one owner from waiting for the long statements of another. Go lets a goroutine run for 10 ms before it
// gives its thread to the next one, while the system runs a thread that has just woken at once. Under a quota of CPU time, more threads would
// only use that up sooner, so then nothing changes.
func addThreads() {
	threads := runtime.GOMAXPROCS(0)
	isLimited := os.Getenv("GOMAXPROCS") != "" || threads < runtime.NumCPU()
	if !isLimited && threads < fewestThreads {
		runtime.GOMAXPROCS(fewestThreads)
	}
}
