package sqlite

import (
	"sync"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
)

// SQLite can bound the length of a value, but not the number of values that a statement holds at once, and its own limit on memory
// holds for the whole process. So this file wraps SQLite's allocator, and counts the large allocations of each bounded connection.

// largeAllocation is the size in bytes above which an allocation counts. A program has too few registers to fill the memory with
// smaller ones.
const largeAllocation = 128 << 10

// heap is SQLite's own allocator. wrapAllocator sets it once, when the program starts.
var heap struct {
	malloc  func(*libc.TLS, int32) uintptr
	realloc func(*libc.TLS, uintptr, int32) uintptr
	free    func(*libc.TLS, uintptr)
	size    func(*libc.TLS, uintptr) int32
}

// memoryBounds maps the thread context of a bounded connection to its *memoryBound.
var memoryBounds sync.Map

type memoryBound struct {
	conn       *Conn
	used, most int64
	exceeded   error
}

// BoundMemory makes a statement fail with the error exceeded if the large allocations of the connection grow by more than the given
// bytes from now on. Zero removes the bound. The result is always true, and exists because released programs can reach this method.
func (c *Conn) BoundMemory(bytes int64, exceeded error) bool {
	if bytes == 0 || c.closed {
		memoryBounds.Delete(c.tls)
		return true
	}
	memoryBounds.Store(c.tls, &memoryBound{conn: c, most: bytes, exceeded: exceeded})
	return true
}

// resize counts that an allocation changes its size, and tells whether it may.
func resize(tls *libc.TLS, from, to int32) bool {
	if from <= largeAllocation && to <= largeAllocation {
		return true
	}
	found, ok := memoryBounds.Load(tls)
	if !ok {
		return true
	}
	b := found.(*memoryBound)
	used := max(0, b.used+int64(to)-int64(from)) // it may free what it had before the bound
	if used > b.most {
		b.conn.setFailure(spaceError{b.exceeded})
		return false
	}
	b.used = used
	return true
}

func boundedMalloc(tls *libc.TLS, n int32) uintptr {
	if isRefused() || !resize(tls, 0, n) || !chargeAllocation(tls, 0, n) {
		return 0
	}
	p := heap.malloc(tls, n)
	if p != 0 {
		heapInUse.Add(int64(footprint(heap.size(tls, p))))
	}
	return p
}

func boundedRealloc(tls *libc.TLS, p uintptr, n int32) uintptr {
	before := heap.size(tls, p)
	if isRefused() || !resize(tls, before, n) || !chargeAllocation(tls, before, n) {
		return 0
	}
	p = heap.realloc(tls, p, n)
	if p != 0 {
		heapInUse.Add(int64(footprint(heap.size(tls, p)) - footprint(before)))
	}
	return p
}

func boundedFree(tls *libc.TLS, p uintptr) {
	size := heap.size(tls, p)
	resize(tls, size, 0)
	chargeAllocation(tls, size, 0)
	heapInUse.Add(-int64(footprint(size)))
	heap.free(tls, p)
}

// Spill writes the changed pages of the open transaction to the file, as a full cache would, so that ReleaseMemory can free them.
func (c *Conn) Spill() error {
	if c.closed {
		return nil
	}
	if rc := sqlite3.Xsqlite3_db_cacheflush(c.tls, c.db); rc != sqlite3.SQLITE_OK && rc != sqlite3.SQLITE_BUSY {
		return c.fail(rc)
	}
	return nil
}

// ReleaseMemory empties the page cache, as far as no transaction needs it.
func (c *Conn) ReleaseMemory() {
	if !c.closed {
		sqlite3.Xsqlite3_db_release_memory(c.tls, c.db)
	}
}
