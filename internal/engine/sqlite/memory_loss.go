package sqlite

import (
	"strings"
	"sync"
	"sync/atomic"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
)

// This file notices when the machine has no memory for SQLite. Such a failure must never look like a fault of a statement.

// lostMemory is set when an allocation of SQLite has failed in this process.
var lostMemory atomic.Bool

// failedAllocations counts these failures.
var failedAllocations atomic.Uint64

// watchMemory makes SQLite report failed allocations. Call it before opening the first connection.
var watchMemory = sync.OnceFunc(func() {
	tls := libc.NewTLS()
	defer tls.Close()
	const size = 2 * 8
	if list := libc.Xmalloc(tls, size); list != 0 {
		defer libc.Xfree(tls, list)
		sqlite3.Xsqlite3_config(tls, sqlite3.SQLITE_CONFIG_LOG, libc.VaList(list, cFunc(logCallback), uintptr(0)))
	}
})

func logCallback(_ *libc.TLS, _ uintptr, code int32, text uintptr) {
	if Code(code).Primary() == CodeNoMem && strings.HasPrefix(cString(text), "failed ") {
		noteFailedAllocation()
	}
}

func noteFailedAllocation() {
	lostMemory.Store(true)
	failedAllocations.Add(1)
}

// An AllocationWatch covers work whose result must be the same on every machine. The errors of that work do not suffice: its code may take
// a failed statement for an answer, and SQLite goes on without some memory, by other steps that count as other work.
// The zero value watches since the start of the process.
type AllocationWatch struct{ before uint64 }

// WatchAllocations starts a watch.
func WatchAllocations() AllocationWatch { return AllocationWatch{failedAllocations.Load()} }

// Err returns a local failure if an allocation of any connection has failed since the watch began.
func (w AllocationWatch) Err() error {
	if failedAllocations.Load() != w.before {
		return errNoMemory
	}
	return nil
}

// refusesAllocation is the function that FailAllocations has set.
var refusesAllocation atomic.Pointer[func() bool]

// FailAllocations lets tests take memory away. fn is called before each allocation of SQLite in this process, which fails if fn returns
// true. nil removes fn.
func FailAllocations(fn func() bool) {
	if fn == nil {
		refusesAllocation.Store(nil)
		return
	}
	refusesAllocation.Store(&fn)
}

// isRefused reports whether FailAllocations makes the next allocation fail.
func isRefused() bool {
	fn := refusesAllocation.Load()
	if fn == nil || !(*fn)() {
		return false
	}
	noteFailedAllocation()
	return true
}
