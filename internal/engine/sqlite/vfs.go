package sqlite

import (
	"unsafe"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
)

// countingVFS is the VFS of one connection: a copy of its journalVFS, which reserves space before a temporary file grows. It is in
// C memory, and is not registered, so attached databases do not use it.
type countingVFS struct {
	sqlite3.Tsqlite3_vfs
	base uintptr // the journalVFS
	conn uintptr
}

// countedFile follows SQLite's structure of an open temporary file, whose method table points to it.
type countedFile struct {
	sqlite3.Tsqlite3_io_methods
	base uintptr // SQLite's methods
	conn uintptr
	size int64 // the largest size so far, which stays reserved until the file is closed
}

// boundTemporary lets the connection keep temporary data in files, within the limits of reserve.
func (c *Conn) boundTemporary() error {
	if c.vfs = c.malloc(int(unsafe.Sizeof(countingVFS{}))); c.vfs == 0 {
		return errNoMemory
	}
	db := deref[sqlite3.Tsqlite3](c.db)
	v := deref[countingVFS](c.vfs)
	*v = countingVFS{Tsqlite3_vfs: *deref[sqlite3.Tsqlite3_vfs](db.FpVfs), base: db.FpVfs, conn: address(c)}
	v.FszOsFile = int32(afterFile(v.base) + unsafe.Sizeof(countedFile{}))
	v.FxOpen = cFunc(vfsOpen)
	db.FpVfs = c.vfs
	return c.Exec("PRAGMA temp_store=FILE")
}

// afterFile returns the first aligned offset after the structure that a VFS has for an open file.
func afterFile(vfs uintptr) uintptr {
	return (uintptr(deref[sqlite3.Tsqlite3_vfs](vfs).FszOsFile) + 7) &^ 7
}

// goFunc is the inverse of cFunc.
func goFunc[T any](p uintptr) T { return *(*T)(unsafe.Pointer(&p)) }

func vfsOpen(tls *libc.TLS, vfs, name, file uintptr, flags int32, outFlags uintptr) int32 {
	v := deref[countingVFS](vfs)
	if rc := openWith(tls, v.base, name, file, flags, outFlags); rc != sqlite3.SQLITE_OK || name != 0 { // only temporary files have no name
		return rc
	}
	opened, at := deref[sqlite3.Tsqlite3_file](file), file+afterFile(v.base)
	f := deref[countedFile](at)
	*f = countedFile{Tsqlite3_io_methods: *deref[sqlite3.Tsqlite3_io_methods](opened.FpMethods), base: opened.FpMethods, conn: v.conn}
	f.FiVersion = 1 // without memory mapping, a file grows only by writes
	f.FxWrite, f.FxClose = cFunc(fileWrite), cFunc(fileClose)
	opened.FpMethods = at
	return sqlite3.SQLITE_OK
}

func counted(file uintptr) (*countedFile, *sqlite3.Tsqlite3_io_methods) {
	f := deref[countedFile](deref[sqlite3.Tsqlite3_file](file).FpMethods)
	return f, deref[sqlite3.Tsqlite3_io_methods](f.base)
}

func fileWrite(tls *libc.TLS, file, data uintptr, n int32, offset int64) int32 {
	f, base := counted(file)
	if end := offset + int64(n); end > f.size {
		c := deref[Conn](f.conn)
		if err := c.reserve(end - f.size); err != nil {
			c.setFailure(spaceError{err})
			return sqlite3.SQLITE_FULL
		}
		f.size = end
	}
	return goFunc[fileIO](base.FxWrite)(tls, file, data, n, offset)
}

func fileClose(tls *libc.TLS, file uintptr) int32 {
	f, base := counted(file)
	rc := goFunc[func(*libc.TLS, uintptr) int32](base.FxClose)(tls, file)
	_ = deref[Conn](f.conn).reserve(-f.size) // a release cannot fail
	return rc
}
