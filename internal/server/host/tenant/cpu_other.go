//go:build !linux

package tenant

import "time"

var began = time.Now()

// threadTime returns the elapsed time instead of CPU time: other systems have no simple clock for a thread.
func threadTime() time.Duration { return time.Since(began) }

// threadID returns 0, so nothing pauses: elapsed time would count against idle clients.
func threadID() int64 { return 0 }
