package sqlite

import (
	"sync"
	"unsafe"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
)

// Before a statement or a savepoint changes a page, SQLite copies the page to the statement journal. Unless all temporary data is in memory,
// that journal moves to a file at 64 KiB, and each page then costs two system calls. An INSERT of many rows copies a page for each row and index.
// The VFS of this file keeps the beginning of a statement journal in memory, and only the rest in a file.
//
// SQLITE_CONFIG_STMTJRNL_SPILL would do the same with an allocation that counts for BoundMemory, and so could change the result of a call.

// journalMemory is how many bytes of a statement journal stay in memory. It holds about 1,000 pages.
const journalMemory = 4<<20 - 4<<10

// journalVFS is a copy of another VFS that opens statement journals itself.
type journalVFS struct {
	sqlite3.Tsqlite3_vfs
	base uintptr // the other VFS
}

// journalFile is an open statement journal. SQLite's structure for the file with the rest follows it, at restOffset.
type journalFile struct {
	sqlite3.Tsqlite3_file
	base  uintptr // the other VFS
	head  uintptr // the first journalMemory bytes
	size  int64
	flags int32 // for opening the rest
}

const restOffset = (unsafe.Sizeof(journalFile{}) + 7) &^ 7

// journalMethods is the method table of a journalFile. SQLite calls no other methods for a statement journal.
var journalMethods = sqlite3.Tsqlite3_io_methods{
	FiVersion:  1,
	FxClose:    cFunc(journalClose),
	FxRead:     cFunc(journalRead),
	FxWrite:    cFunc(journalWrite),
	FxTruncate: cFunc(journalTruncate),
	FxSync:     cFunc(journalSync),
	FxFileSize: cFunc(journalSize),
}

// journalVFSs has the registered journalVFSs by their bases. They are in C memory, and live as long as the process.
var journalVFSs struct {
	sync.Mutex
	byBase map[uintptr]*journalVFS
}

// journalVFSOver returns the name of the journalVFS over another VFS. Both names are C strings, and 0 stands for the default VFS. No journalVFS
// becomes the default, so other users of SQLite in the process do not get one.
func (m *memory) journalVFSOver(baseName uintptr) (name uintptr, err error) {
	base := sqlite3.Xsqlite3_vfs_find(m.tls, baseName)
	if base == 0 {
		return 0, misuse("SQLite has no VFS %q", cString(baseName))
	}
	journalVFSs.Lock()
	defer journalVFSs.Unlock()
	if v := journalVFSs.byBase[base]; v != nil {
		return v.FzName, nil
	}

	original := deref[sqlite3.Tsqlite3_vfs](base)
	if name, err = m.newString("aergo-journal-" + cString(original.FzName)); err != nil {
		return 0, err
	}
	at := m.malloc(int(unsafe.Sizeof(journalVFS{})))
	if at == 0 {
		m.free(name)
		return 0, errNoMemory
	}
	v := deref[journalVFS](at)
	*v = journalVFS{Tsqlite3_vfs: *original, base: base}
	v.FzName = name
	v.FszOsFile += int32(restOffset)
	v.FxOpen = cFunc(journalOpen)
	if rc := sqlite3.Xsqlite3_vfs_register(m.tls, at, 0); rc != sqlite3.SQLITE_OK {
		return 0, misuse("SQLite refuses a VFS with the code %d", rc)
	}

	if journalVFSs.byBase == nil {
		journalVFSs.byBase = map[uintptr]*journalVFS{}
	}
	journalVFSs.byBase[base] = v
	return name, nil
}

// openWith calls the xOpen of a VFS.
func openWith(tls *libc.TLS, vfs, name, file uintptr, flags int32, outFlags uintptr) int32 {
	open := goFunc[func(*libc.TLS, uintptr, uintptr, uintptr, int32, uintptr) int32](deref[sqlite3.Tsqlite3_vfs](vfs).FxOpen)
	return open(tls, vfs, name, file, flags, outFlags)
}

func journalOpen(tls *libc.TLS, vfs, name, file uintptr, flags int32, outFlags uintptr) int32 {
	base := deref[journalVFS](vfs).base
	if flags&sqlite3.SQLITE_OPEN_SUBJOURNAL == 0 {
		return openWith(tls, base, name, file, flags, outFlags)
	}

	j := deref[journalFile](file)
	*j = journalFile{base: base, flags: flags}
	deref[sqlite3.Tsqlite3_file](file + restOffset).FpMethods = 0
	if j.head = libc.Xmalloc(tls, journalMemory); j.head == 0 {
		return openWith(tls, base, name, file, flags, outFlags) // the whole journal is a file
	}
	heapInUse.Add(journalMemory)
	j.FpMethods = address(&journalMethods)
	if outFlags != 0 {
		*deref[int32](outFlags) = flags
	}
	return sqlite3.SQLITE_OK
}

// restMethods returns the methods of the file that has the rest of a journal, or nil if there is no such file yet.
func restMethods(file uintptr) *sqlite3.Tsqlite3_io_methods {
	return deref[sqlite3.Tsqlite3_io_methods](deref[sqlite3.Tsqlite3_file](file + restOffset).FpMethods)
}

// fileIO is the type of xRead and xWrite.
type fileIO = func(tls *libc.TLS, file, data uintptr, n int32, offset int64) int32

// inHead returns the part of n bytes at an offset that is in memory.
func (j *journalFile) inHead(n int32, offset int64) []byte {
	return cView(j.head, journalMemory)[min(offset, journalMemory):min(offset+int64(n), journalMemory)]
}

func journalWrite(tls *libc.TLS, file, data uintptr, n int32, offset int64) int32 {
	j := deref[journalFile](file)
	done := int32(copy(j.inHead(n, offset), cView(data, int(n))))
	if done < n && restMethods(file) == nil {
		if rc := openWith(tls, j.base, 0, file+restOffset, j.flags, 0); rc != sqlite3.SQLITE_OK {
			return rc
		}
	}
	if done < n {
		write := goFunc[fileIO](restMethods(file).FxWrite)
		if rc := write(tls, file+restOffset, data+uintptr(done), n-done, offset+int64(done)-journalMemory); rc != sqlite3.SQLITE_OK {
			return rc
		}
	}
	j.size = max(j.size, offset+int64(n))
	return sqlite3.SQLITE_OK
}

func journalRead(tls *libc.TLS, file, data uintptr, n int32, offset int64) int32 {
	j := deref[journalFile](file)
	if offset+int64(n) > j.size {
		clear(cView(data, int(n)))
		return sqlite3.SQLITE_IOERR_SHORT_READ
	}
	done := int32(copy(cView(data, int(n)), j.inHead(n, offset)))
	if done == n {
		return sqlite3.SQLITE_OK
	}
	read := goFunc[fileIO](restMethods(file).FxRead)
	return read(tls, file+restOffset, data+uintptr(done), n-done, offset+int64(done)-journalMemory)
}

// journalTruncate frees no space, because the journal ends with its transaction.
func journalTruncate(_ *libc.TLS, file uintptr, size int64) int32 {
	j := deref[journalFile](file)
	j.size = min(j.size, size)
	return sqlite3.SQLITE_OK
}

// journalSync does nothing, because nobody reads a statement journal after a crash.
func journalSync(*libc.TLS, uintptr, int32) int32 { return sqlite3.SQLITE_OK }

func journalSize(_ *libc.TLS, file, size uintptr) int32 {
	*deref[int64](size) = deref[journalFile](file).size
	return sqlite3.SQLITE_OK
}

func journalClose(tls *libc.TLS, file uintptr) int32 {
	libc.Xfree(tls, deref[journalFile](file).head)
	heapInUse.Add(-journalMemory)
	rest := restMethods(file)
	if rest == nil {
		return sqlite3.SQLITE_OK
	}
	return goFunc[func(*libc.TLS, uintptr) int32](rest.FxClose)(tls, file+restOffset)
}
