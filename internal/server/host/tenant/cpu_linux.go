package tenant

import (
	"time"

	"golang.org/x/sys/unix"
)

// threadTime is the CPU time of this thread.
func threadTime() time.Duration {
	var u unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_THREAD, &u) // zero is fine
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// threadID identifies the calling thread.
func threadID() int64 { return int64(unix.Gettid()) }
