package sqlite

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"unsafe"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
)

// PageSize is the size of the pages of a watched file, in bytes. It is SQLite's default.
const PageSize = sqlite3.SQLITE_DEFAULT_PAGE_SIZE

// LogHeaderSize is the size of the header of a write-ahead log, in bytes.
const LogHeaderSize = 32

// fileHeaderSize is how much of the first page SQLite reads before it knows the page size. It reads the whole page afterwards.
const fileHeaderSize = 100

// A Watcher sees the pages that the connections of this process read from a database file and write to it, also through ATTACH. Pages
// count from 0. Its methods may be called concurrently, and must not keep their slices.
type Watcher interface {
	// IsIntact decides whether SQLite may use a page that it has read. Otherwise the statement fails with CodeDamagedPage.
	IsIntact(number int64, page []byte) bool
	Written(number int64, page []byte)
	Truncated(pages int64)
	// BeginLog is called before a write-ahead log gets a new header. At that moment, the file alone has all committed transactions.
	BeginLog(header []byte) error
}

// watchers has the Watcher of each file, by SQLite's spelling of its path.
var watchers sync.Map

// Watch shows a file to a watcher in all connections that open it before stop is called. The file need not exist yet.
func Watch(path string, w Watcher) (stop func(), err error) {
	m, err := newMemory()
	if err != nil {
		return nil, err
	}
	defer m.close()

	name, err := m.fullPath(path)
	if err != nil {
		return nil, err
	}
	watchers.Store(name, w)
	return func() { watchers.CompareAndDelete(name, w) }, nil
}

// fullPath returns the name under which SQLite opens a file.
func (m *memory) fullPath(path string) (string, error) {
	relative, err := m.newString(path)
	if err != nil {
		return "", err
	}
	defer m.free(relative)

	base := sqlite3.Xsqlite3_vfs_find(m.tls, 0)
	vfs := deref[sqlite3.Tsqlite3_vfs](base)
	full := m.malloc(int(vfs.FmxPathname) + 1)
	if full == 0 {
		return "", errNoMemory
	}
	defer m.free(full)

	resolve := goFunc[func(*libc.TLS, uintptr, uintptr, int32, uintptr) int32](vfs.FxFullPathname)
	if code := Code(resolve(m.tls, base, relative, vfs.FmxPathname+1, full)); code.Primary() != CodeOK {
		return "", (&Error{Code: code, Message: "cannot resolve the path " + path, Offset: -1}).marked()
	}
	return cString(full), nil
}

// watchingVFS is a copy of one of SQLite's VFS that shows files to their watchers. All connections use one, and ATTACH inherits it.
type watchingVFS struct {
	sqlite3.Tsqlite3_vfs
	base uintptr // SQLite's VFS
}

// The VFS for Options.Exclusive, and that for all other connections.
var watchingExclusive, watchingShared watchingVFS

var registerVFS = sync.OnceValue(func() error {
	m, err := newMemory()
	if err != nil {
		return err
	}
	defer m.close()

	var exclusive uintptr // the default
	if runtime.GOOS != "windows" {
		exclusive = stringAddress("unix-excl\x00")
	}
	if err := watchingExclusive.register(m.tls, "aergo-exclusive\x00", exclusive); err != nil {
		return err
	}
	return watchingShared.register(m.tls, "aergo\x00", 0)
})

// register makes v known under a name, which is a constant that ends with NUL.
func (v *watchingVFS) register(tls *libc.TLS, name string, baseName uintptr) error {
	if v.base = sqlite3.Xsqlite3_vfs_find(tls, baseName); v.base == 0 {
		return bug(errors.New("SQLite has no VFS for this system"))
	}
	v.Tsqlite3_vfs = *deref[sqlite3.Tsqlite3_vfs](v.base)
	v.FzName, v.FpNext, v.FxOpen = stringAddress(name), 0, cFunc(watchedOpen)
	v.FszOsFile = int32(afterFile(v.base) + unsafe.Sizeof(watchedMethods{}))
	if rc := sqlite3.Xsqlite3_vfs_register(tls, address(v), 0); rc != sqlite3.SQLITE_OK {
		return bug(fmt.Errorf("SQLite refuses a VFS with the code %d", rc))
	}
	return nil
}

// vfsName returns the name of the VFS for a connection, as a C string.
func (c *Conn) vfsName(o Options) (uintptr, error) {
	if c.fork != nil {
		registered, err := registeredForkVFS()
		if err != nil {
			return 0, err
		}
		return deref[forkVFS](registered).FzName, nil
	}
	if err := registerVFS(); err != nil {
		return 0, err
	}
	if o.Exclusive {
		return watchingExclusive.FzName, nil
	}
	return watchingShared.FzName, nil
}

// watchedMethods is the method table of a watchedFile, and follows SQLite's structure of the open file. It has to be in C memory, because
// the race detector stops a program in which SQLite reads from Go's heap.
type watchedMethods struct {
	sqlite3.Tsqlite3_io_methods
	file uintptr // the watchedFile
}

// watchedFile is an open database file or log that has a watcher.
type watchedFile struct {
	base    *sqlite3.Tsqlite3_io_methods
	watcher Watcher
}

// watchedFiles keeps each watchedFile alive until its file is closed, because the garbage collector does not see SQLite's pointer.
var watchedFiles sync.Map

func watched(file uintptr) *watchedFile {
	methods := deref[watchedMethods](deref[sqlite3.Tsqlite3_file](file).FpMethods)
	return deref[watchedFile](methods.file)
}

func watchedOpen(tls *libc.TLS, vfs, name, file uintptr, flags int32, outFlags uintptr) int32 {
	base := deref[watchingVFS](vfs).base
	open := goFunc[func(*libc.TLS, uintptr, uintptr, uintptr, int32, uintptr) int32](deref[sqlite3.Tsqlite3_vfs](base).FxOpen)
	rc := open(tls, base, name, file, flags, outFlags)
	isLog := flags&sqlite3.SQLITE_OPEN_WAL != 0
	if rc != sqlite3.SQLITE_OK || !isLog && flags&sqlite3.SQLITE_OPEN_MAIN_DB == 0 {
		return rc
	}

	path := cString(name)
	if isLog {
		path = strings.TrimSuffix(path, "-wal")
	}
	watcher, found := watchers.Load(path)
	if !found {
		return sqlite3.SQLITE_OK
	}

	opened := deref[sqlite3.Tsqlite3_file](file)
	f := &watchedFile{base: deref[sqlite3.Tsqlite3_io_methods](opened.FpMethods), watcher: watcher.(Watcher)}
	watchedFiles.Store(f, true)

	at := file + afterFile(base)
	methods := deref[watchedMethods](at)
	*methods = watchedMethods{Tsqlite3_io_methods: *f.base, file: address(f)}
	methods.FiVersion = min(methods.FiVersion, 2) // without memory mapping, every page passes through readPage
	methods.FxClose = cFunc(closeWatched)
	if isLog {
		methods.FxWrite = cFunc(writeLog)
	} else {
		methods.FxRead, methods.FxWrite, methods.FxTruncate = cFunc(readPage), cFunc(writePage), cFunc(truncatePages)
		methods.FxDeviceCharacteristics = cFunc(wholePagesOnly)
	}
	opened.FpMethods = at
	return sqlite3.SQLITE_OK
}

// readOrWrite is the type of the methods that read and write a file.
type readOrWrite = func(tls *libc.TLS, file, data uintptr, n int32, offset int64) int32

func isPage(n int32, offset int64) bool { return n == PageSize && offset%PageSize == 0 }

func readPage(tls *libc.TLS, file, data uintptr, n int32, offset int64) int32 {
	f := watched(file)
	rc := goFunc[readOrWrite](f.base.FxRead)(tls, file, data, n, offset)
	failed := rc != sqlite3.SQLITE_OK && rc != sqlite3.SQLITE_IOERR_SHORT_READ // after a short read, SQLite uses zeros
	if failed || offset+int64(n) <= fileHeaderSize {
		return rc
	}

	// If damage has changed the page size, the watcher gets a page of another length.
	if !f.watcher.IsIntact(offset/PageSize, cView(data, int(n))) || !isPage(n, offset) {
		return int32(CodeDamagedPage)
	}
	return rc
}

func writePage(tls *libc.TLS, file, data uintptr, n int32, offset int64) int32 {
	if !isPage(n, offset) {
		return sqlite3.SQLITE_IOERR_WRITE
	}
	f := watched(file)
	rc := goFunc[readOrWrite](f.base.FxWrite)(tls, file, data, n, offset)
	if rc == sqlite3.SQLITE_OK {
		f.watcher.Written(offset/PageSize, cView(data, int(n)))
	}
	return rc
}

func truncatePages(tls *libc.TLS, file uintptr, size int64) int32 {
	f := watched(file)
	rc := goFunc[func(*libc.TLS, uintptr, int64) int32](f.base.FxTruncate)(tls, file, size)
	if rc == sqlite3.SQLITE_OK {
		f.watcher.Truncated(size / PageSize)
	}
	return rc
}

// wholePagesOnly keeps SQLite from reading parts of the pages of a long value.
func wholePagesOnly(tls *libc.TLS, file uintptr) int32 {
	characteristics := goFunc[func(*libc.TLS, uintptr) int32](watched(file).base.FxDeviceCharacteristics)
	return characteristics(tls, file) &^ sqlite3.SQLITE_IOCAP_SUBPAGE_READ
}

func writeLog(tls *libc.TLS, file, data uintptr, n int32, offset int64) int32 {
	f := watched(file)
	if offset == 0 {
		if err := f.watcher.BeginLog(cView(data, int(n))); err != nil {
			return sqlite3.SQLITE_IOERR_WRITE
		}
	}
	return goFunc[readOrWrite](f.base.FxWrite)(tls, file, data, n, offset)
}

func closeWatched(tls *libc.TLS, file uintptr) int32 {
	f := watched(file)
	defer watchedFiles.Delete(f)
	return goFunc[func(*libc.TLS, uintptr) int32](f.base.FxClose)(tls, file)
}

// KeepLog makes Close leave the write-ahead log as it is, instead of copying it into the database file.
func (c *Conn) KeepLog() error { return c.config(sqlite3.SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1) }
