package sqlite

import (
	"errors"
	"strings"
	"sync"
	"syscall"
	"unsafe"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
)

// forkVFS is a copy of SQLite's VFS in which a fork has the content of a database file. Locks and the write-ahead log work as for any file.
type forkVFS struct {
	sqlite3.Tsqlite3_vfs
	base uintptr // watchingExclusive, so that the pages of other attached files are checked
}

// forkFile follows SQLite's structure of an open database file, whose method table points to it.
type forkFile struct {
	sqlite3.Tsqlite3_io_methods
	base uintptr // SQLite's methods
	fork uintptr // the *fork, which forks keeps alive while the file is open
}

// registeredForkVFS returns the address of the forkVFS, which lives as long as the process.
var registeredForkVFS = sync.OnceValues(func() (uintptr, error) {
	m, err := newMemory()
	if err != nil {
		return 0, err
	}
	defer m.close()

	if err := registerVFS(); err != nil {
		return 0, err
	}
	name, err := m.newString("aergo-fork")
	if err != nil {
		return 0, err
	}
	p := m.malloc(int(unsafe.Sizeof(forkVFS{})))
	if p == 0 {
		return 0, errNoMemory
	}

	base := address(&watchingExclusive)
	v := deref[forkVFS](p)
	*v = forkVFS{Tsqlite3_vfs: *deref[sqlite3.Tsqlite3_vfs](base), base: base}
	v.FzName, v.FpNext, v.FxOpen = name, 0, cFunc(forkOpen)
	v.FszOsFile = int32(afterFile(base) + unsafe.Sizeof(forkFile{}))
	if sqlite3.Xsqlite3_vfs_register(m.tls, p, 0) != sqlite3.SQLITE_OK {
		return 0, errors.New("sqlite: the VFS for forks cannot be registered")
	}
	return p, nil
})

// Attach attaches a database file or a fork as a schema.
func (c *Conn) Attach(path, schema string) error {
	if c.closed {
		return errClosed()
	}

	if findFork(path) != nil {
		vfs, err := registeredForkVFS()
		if err != nil {
			return err
		}
		db := deref[sqlite3.Tsqlite3](c.db) // ATTACH uses the VFS of the connection
		defer func(own uintptr) { db.FpVfs = own }(db.FpVfs)
		db.FpVfs = vfs
	}
	return c.Exec("ATTACH '" + strings.ReplaceAll(path, "'", "''") + `' AS "` + strings.ReplaceAll(schema, `"`, `""`) + `"`)
}

func forkOpen(tls *libc.TLS, vfs, name, file uintptr, flags int32, outFlags uintptr) int32 {
	base := deref[forkVFS](vfs).base
	open := goFunc[func(*libc.TLS, uintptr, uintptr, uintptr, int32, uintptr) int32](deref[sqlite3.Tsqlite3_vfs](base).FxOpen)
	if flags&sqlite3.SQLITE_OPEN_MAIN_DB == 0 {
		return open(tls, base, name, file, flags, outFlags)
	}

	f := useFork(cString(name))
	if f == nil { // another database of the same connection
		return open(tls, base, name, file, flags, outFlags)
	}
	if rc := open(tls, base, name, file, flags, outFlags); rc != sqlite3.SQLITE_OK {
		f.release()
		return rc
	}

	opened, at := deref[sqlite3.Tsqlite3_file](file), file+afterFile(base)
	methods := deref[forkFile](at)
	*methods = forkFile{Tsqlite3_io_methods: *deref[sqlite3.Tsqlite3_io_methods](opened.FpMethods), base: opened.FpMethods, fork: address(f)}
	methods.FiVersion = 2 // without memory mapping
	methods.FxRead, methods.FxWrite, methods.FxClose = cFunc(forkRead), cFunc(forkWrite), cFunc(forkClose)
	methods.FxTruncate, methods.FxFileSize = cFunc(forkTruncate), cFunc(forkSize)
	opened.FpMethods = at
	return sqlite3.SQLITE_OK
}

func forkFileAt(file uintptr) *forkFile {
	return deref[forkFile](deref[sqlite3.Tsqlite3_file](file).FpMethods)
}

func forkAt(file uintptr) *fork { return deref[fork](forkFileAt(file).fork) }

func forkRead(_ *libc.TLS, file, data uintptr, n int32, offset int64) int32 {
	short, err := forkAt(file).read(cView(data, int(n)), offset)
	switch {
	case err != nil:
		return codeOfFileError(err, sqlite3.SQLITE_IOERR_READ)
	case short:
		return sqlite3.SQLITE_IOERR_SHORT_READ
	}
	return sqlite3.SQLITE_OK
}

func forkWrite(_ *libc.TLS, file, data uintptr, n int32, offset int64) int32 {
	if err := forkAt(file).write(cView(data, int(n)), offset); err != nil {
		return codeOfFileError(err, sqlite3.SQLITE_IOERR_WRITE)
	}
	return sqlite3.SQLITE_OK
}

// codeOfFileError returns the code with which SQLite's own VFS would report an error.
func codeOfFileError(err error, otherwise int32) int32 {
	if errors.Is(err, syscall.ENOSPC) {
		return sqlite3.SQLITE_FULL
	}
	if e, isOfOrigin := errors.AsType[*Error](err); isOfOrigin && e.Code == CodeDamagedPage {
		return int32(CodeDamagedPage)
	}
	return otherwise
}

func forkTruncate(_ *libc.TLS, file uintptr, size int64) int32 {
	forkAt(file).truncate(size)
	return sqlite3.SQLITE_OK
}

func forkSize(_ *libc.TLS, file, out uintptr) int32 {
	*deref[int64](out) = forkAt(file).length()
	return sqlite3.SQLITE_OK
}

func forkClose(tls *libc.TLS, file uintptr) int32 {
	f, base := forkAt(file), deref[sqlite3.Tsqlite3_io_methods](forkFileAt(file).base)
	rc := goFunc[func(*libc.TLS, uintptr) int32](base.FxClose)(tls, file)
	f.release()
	return rc
}
