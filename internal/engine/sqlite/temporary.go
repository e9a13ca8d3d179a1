package sqlite

import (
	"math/bits"
	"unsafe"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
)

// Temporary gives the size of a running statement's temporary data in bytes: records in sorters,
// and pages of temporary tables and indexes, in memory or in a file. Call it in the function of
// SetProgress; it is zero before the statement runs and after the end.
func (s *Stmt) Temporary() uint64 {
	if s.h == 0 {
		return 0
	}
	vm := deref[sqlite3.TVdbe](s.h)
	sum := temporary(vm.FapCsr, vm.FnCursor)
	for at := vm.FpFrame; at != 0; { // a trigger runs: frames keep the cursors of the programs that wait for it
		frame := deref[sqlite3.TVdbeFrame](at)
		sum += temporary(frame.FapCsr, frame.FnCursor)
		at = frame.FpParent
	}
	return sum
}

// temporary adds up the temporary data of n cursors.
func temporary(cursors uintptr, n int32) (sum uint64) {
	for i := range uintptr(n) {
		at := *deref[uintptr](cursors + i*unsafe.Sizeof(cursors))
		if at == 0 {
			continue
		}
		c := deref[sqlite3.TVdbeCursor](at)
		open := c.Fuc.FpCursor // a union: for a sorter, FpCursor is the sorter
		if open == 0 {
			continue
		}
		switch c.FeCurType {
		case sqlite3.CURTYPE_SORTER:
			sum += uint64(taken(deref[sqlite3.TVdbeSorter](open)))
		case sqlite3.CURTYPE_BTREE:
			tree := deref[sqlite3.TBtCursor](open).FpBtree
			if tree == 0 || tree != c.Fub.FpBtx {
				continue // a table of the database, not a temporary one
			}
			shared := deref[sqlite3.TBtShared](deref[sqlite3.TBtree](tree).FpBt)
			if shared.FpCursor == open { // several cursors can share a temporary table: count it at the last one
				sum += uint64(shared.FnPage) * uint64(shared.FpageSize)
			}
		}
	}
	return sum
}

// taken gives the bytes of records in a sorter, in memory or in its file. The moment at which SQLite writes a run of records to
// the file depends on the pointer size, so taken does not count the length field before each run.
//
// Invariant: that length has 4 bytes, except before the last run. This holds for runs of 2 to 256
// MiB, which result from a page cache of 32 to 256 MiB.
func taken(s *sqlite3.TVdbeSorter) int64 {
	task := (*sqlite3.TSortSubtask)(unsafe.Add(unsafe.Pointer(s), unsafe.Sizeof(*s))) // one subtask, since SQLite may not use threads
	sum := task.Ffile.FiEof - 4*int64(task.FnPMA)
	if s.FbUsePMA == 0 || s.Flist.FpList != 0 {
		return sum + s.Flist.FszPMA // records still in memory
	}
	last := (bits.Len64(uint64(s.Flist.FszPMA)) + 6) / 7
	return sum + 4 - int64(last)
}

// SetFrames calls fn each time a running statement makes a frame: the memory in which the
// program of a trigger or foreign-key action runs. SQLite allocates the frame when the program
// first runs at its place in the statement, and keeps it until the statement ends. registers is
// the frame's size in registers, the same on every machine; a register mostly has 56 bytes. If fn
// returns true, the statement fails with CodeInterrupt. Call SetFrames once, before the first
// statement runs.
func (c *Conn) SetFrames(fn func(registers int) (stop bool)) {
	if c.closed {
		return
	}
	c.frame, c.frames = fn, map[uintptr]bool{}
	sqlite3.Xsqlite3_trace_v2(c.tls, c.db, sqlite3.SQLITE_TRACE_STMT, cFunc(traceCallback), address(c))
}

// traceCallback is called when a program begins, that of a statement or that of a frame.
func traceCallback(_ *libc.TLS, _ uint32, user, stmt, _ uintptr) int32 {
	c := deref[Conn](user)
	vm := deref[sqlite3.TVdbe](stmt)
	switch {
	case vm.FpFrame == 0:
		clear(c.frames)
	case !c.frames[vm.FpFrame]:
		defer c.caught("frame hook", nil, 0)
		c.frames[vm.FpFrame] = true
		if c.frame(int(vm.FnMem)) {
			sqlite3.Xsqlite3_interrupt(c.tls, c.db)
		}
	}
	return 0
}
