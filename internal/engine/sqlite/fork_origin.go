package sqlite

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
)

// An origin is a database that can have forks. It has one writer, which makes its checkpoints.
//
// A fork reads the shared pages in a read transaction, which would keep the write-ahead log from being reset. So before a checkpoint, each fork
// copies its version of the pages that the log has, and afterwards it begins a new read transaction. No other page has changed, because SQLite
// neither moves a frame to the database nor overwrites it while an older snapshot is open.
type origin struct {
	path        string
	maxFrames   int32
	checkpoints atomic.Uint64 // closing counts as one

	mu      sync.Mutex // guards the following fields
	forks   []*fork
	salt    uint64 // names the present round of the log
	handled int32  // no fork needs these first frames of the round
	closed  bool
}

// CheckpointAfter makes the connection copy its write-ahead log into the database after each commit that leaves so many frames in it. It
// replaces PRAGMA wal_autocheckpoint, and allows Fork. No other connection may write to the file.
func (c *Conn) CheckpointAfter(frames int) {
	c.origin = &origin{path: cString(sqlite3.Xsqlite3_db_filename(c.tls, c.db, 0)), maxFrames: int32(frames)}
	sqlite3.Xsqlite3_wal_hook(c.tls, c.db, cFunc(walCallback), address(c))
}

// walCallback runs after a commit. As in SQLite's own callback, a checkpoint that fails is tried again after the next commit.
func walCallback(tls *libc.TLS, user, db, schema uintptr, frames int32) int32 {
	o := deref[Conn](user).origin
	if frames < o.maxFrames {
		return sqlite3.SQLITE_OK
	}

	o.checkpoint(frames, func() {
		sqlite3.Xsqlite3_wal_checkpoint_v2(tls, db, schema, sqlite3.SQLITE_CHECKPOINT_PASSIVE, 0, 0)
	})
	return sqlite3.SQLITE_OK
}

// checkpoint calls run while no fork has a read transaction. frames is the length of the log.
func (o *origin) checkpoint(frames int32, run func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.checkpoints.Add(1)
	if len(o.forks) == 0 {
		run()
		return
	}

	pages, err := o.takeLoggedPages(frames)
	if err != nil {
		run() // the forks keep their snapshots, so it copies only the older frames
		return
	}
	for _, f := range o.forks {
		f.mu.Lock()
		for _, page := range pages {
			f.keep(page)
		}
		f.broken = errors.Join(f.broken, f.snapshot.end())
	}

	run()

	for _, f := range o.forks {
		if f.broken == nil {
			f.broken = f.snapshot.begin()
		}
		f.mu.Unlock()
	}
}

// The layout of the write-ahead log: https://sqlite.org/fileformat2.html#walformat
const (
	logHeaderSize   = 32
	logPageSizeAt   = 8
	logSaltAt       = 16
	frameHeaderSize = 24
)

// takeLoggedPages returns the pages of the frames that it has not returned before, counted from zero. The caller holds mu.
func (o *origin) takeLoggedPages(frames int32) ([]int64, error) {
	log, err := os.Open(o.path + "-wal")
	if err != nil {
		return nil, err
	}
	defer log.Close()

	var header [logHeaderSize]byte
	if _, err := log.ReadAt(header[:], 0); err != nil {
		return nil, err
	}
	frameSize := frameHeaderSize + int64(binary.BigEndian.Uint32(header[logPageSizeAt:]))
	if salt := binary.BigEndian.Uint64(header[logSaltAt:]); salt != o.salt {
		o.salt, o.handled = salt, 0
	}

	var pages []int64
	var number [4]byte
	for frame := o.handled; frame < frames; frame++ {
		if _, err := log.ReadAt(number[:], logHeaderSize+int64(frame)*frameSize); err != nil {
			return nil, err
		}
		pages = append(pages, int64(binary.BigEndian.Uint32(number[:]))-1)
	}
	o.handled = frames
	slices.Sort(pages)
	return slices.Compact(pages), nil
}

// add gives a new fork its snapshot.
func (o *origin) add(f *fork) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed {
		return errClosed()
	}

	s, err := openSnapshot(o.path)
	if err != nil {
		return err
	}
	f.shared, f.pageSize, err = s.dimensions()
	if err != nil {
		return errors.Join(err, s.conn.Close())
	}

	f.snapshot, f.size, f.born = s, f.shared*f.pageSize, o.checkpoints.Load()
	o.forks = append(o.forks, f)
	return nil
}

// remove ends the snapshot of a fork that has no users.
func (o *origin) remove(f *fork) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if i := slices.Index(o.forks, f); i >= 0 {
		o.forks = slices.Delete(o.forks, i, i+1)
		_ = f.snapshot.conn.Close() // it has only read
	}
}

// close makes the remaining forks copy all that they share, so that the file can be closed, changed or deleted.
func (o *origin) close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.closed = true
	o.checkpoints.Add(1)
	for _, f := range o.forks {
		f.mu.Lock()
		for page := range f.shared {
			f.keep(page)
		}
		_ = f.snapshot.conn.Close() // it has only read
		f.snapshot, f.shared = nil, 0
		f.mu.Unlock()
	}
	o.forks = nil
}

// A snapshot reads the pages of a database in a read transaction.
type snapshot struct {
	conn *Conn
	page *Stmt
}

// snapshotCacheKiB is small, because the connections of a fork have caches of their own.
const snapshotCacheKiB = 64

func openSnapshot(path string) (*snapshot, error) {
	conn, err := Open(path, Options{ReadOnly: true, WAL: true, Exclusive: true, NoPreupdate: true, CacheKiB: snapshotCacheKiB})
	if err != nil {
		return nil, err
	}

	s := &snapshot{conn: conn}
	if err := s.begin(); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	s.page, _, err = conn.Prepare("SELECT data FROM sqlite_dbpage WHERE pgno = ?1")
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return s, nil
}

func (s *snapshot) begin() error { return s.conn.Exec("BEGIN; SELECT 1 FROM sqlite_schema LIMIT 1") }

func (s *snapshot) end() error { return s.conn.Rollback() }

func (s *snapshot) dimensions() (pages, pageSize int64, err error) {
	count, err := s.conn.Value("PRAGMA page_count")
	if err != nil {
		return 0, 0, err
	}
	size, err := s.conn.Value("PRAGMA page_size")
	if err != nil {
		return 0, 0, err
	}
	return count.(int64), size.(int64), nil
}

// withPage calls fn with a page, counted from zero. fn must not keep the bytes.
func (s *snapshot) withPage(page int64, fn func(data []byte) error) (err error) {
	if !s.conn.InTransaction() { // after some errors, SQLite ends it
		return errors.New("the fork has lost its snapshot")
	}
	if err := s.page.Bind(1, page+1); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.page.Reset()) }()

	found, err := s.page.Step()
	if err != nil {
		return err
	}
	if !found {
		return fmt.Errorf("the origin of the fork has no page %d", page+1)
	}
	return fn(s.page.ColumnView(0))
}
