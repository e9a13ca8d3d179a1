package sqlite

import (
	"sync/atomic"
	"unsafe"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// errAllocator is why SQLite's allocator could not be wrapped. No connection opens then, because the limits on memory decide the results
// of calls.
var errAllocator error

// The allocator belongs to the whole process, so it is wrapped before the program's main function can use it from other goroutines.
func init() { errAllocator = wrapAllocator() }

// globalConfig is the variable that sqlite3_config sets. It is zero if another version of the module has renamed that.
//
//go:linkname globalConfig modernc.org/sqlite/lib._sqlite3Config
var globalConfig sqlite3.TSqlite3Config

// wrapAllocator installs the functions of memory_bound.go. It does not start SQLite, so the program can still configure that.
func wrapAllocator() error {
	tls := libc.NewTLS()
	defer tls.Close()
	const listSize = 8
	const size = listSize + int(unsafe.Sizeof(sqlite3.Tsqlite3_mem_methods{}))
	list := tls.Alloc(size)
	defer tls.Free(size)
	methods := list + listSize

	if sqlite3.Xsqlite3_config(tls, sqlite3.SQLITE_CONFIG_GETMALLOC, libc.VaList(list, methods)) != sqlite3.SQLITE_OK {
		return wrapRunningAllocator()
	}
	wrapMethods(deref[sqlite3.Tsqlite3_mem_methods](methods))
	if sqlite3.Xsqlite3_config(tls, sqlite3.SQLITE_CONFIG_MALLOC, libc.VaList(list, methods)) != sqlite3.SQLITE_OK {
		return wrapRunningAllocator()
	}
	return nil
}

// wrapRunningAllocator is for a program that has started SQLite in an earlier init function. sqlite3_config refuses then, because a new
// allocator could not free the blocks of the old one. The wrappers can, since they pass every block on unchanged.
func wrapRunningAllocator() error {
	if globalConfig.Fm.FxMalloc == 0 {
		return fault.New(fault.WrongSQLite, "Pin modernc.org/sqlite and modernc.org/libc: see docs/how-to/embed.md.",
			"the memory of this version of SQLite cannot be limited after an init function has used it")
	}
	wrapMethods(&globalConfig.Fm)
	return nil
}

// wrapMethods saves the functions of an allocator in heap, and replaces them with their wrappers.
func wrapMethods(m *sqlite3.Tsqlite3_mem_methods) {
	heap.malloc = goFunc[func(*libc.TLS, int32) uintptr](m.FxMalloc)
	heap.realloc = goFunc[func(*libc.TLS, uintptr, int32) uintptr](m.FxRealloc)
	heap.free = goFunc[func(*libc.TLS, uintptr)](m.FxFree)
	heap.size = goFunc[func(*libc.TLS, uintptr) int32](m.FxSize)

	atomic.StoreUintptr(&m.FxMalloc, cFunc(boundedMalloc))
	atomic.StoreUintptr(&m.FxRealloc, cFunc(boundedRealloc))
	atomic.StoreUintptr(&m.FxFree, cFunc(boundedFree))
}
