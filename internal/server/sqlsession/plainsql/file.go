// Package plainsql runs SQL on a plain database. SQLite runs each statement as it is, on a file that all connections to the database share, and that follows
// the head of its branch. At COMMIT the written rows are compared with the ledger and signed. SQLite commits only after the ledger has.
package plainsql

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// file is the shared copy of a plain database.
type file struct {
	path   string
	closed atomic.Bool
	users  sync.Map // its keys are the *Conn that have the file open

	// mu guards the fields below. It is taken after the mutex of a Conn.
	mu      sync.Mutex
	conn    *sqlite.Conn    // applies what others have committed to the ledger; nil when the repository has closed the file
	version plaindb.Version // what SQLite has committed
	unpin   func()          // of the state of version; it may be nil
	writer  *Conn           // is in a write transaction, or nil

	hasMigrated bool // a transaction has changed the schema, and no one has checked the ranges of keys since
}

// connect opens the file. It is a cache, so it never waits for the disk.
func (f *file) connect(o sqlite.Options) (*sqlite.Conn, error) {
	o.WAL = true
	conn, err := sqlite.Open(f.path, o)
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(conn.AllowLegacySQL(), conn.Exec("PRAGMA synchronous = OFF; PRAGMA temp_store = FILE")); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

// database is a plain database in an open repository.
type database struct {
	repo.Plain
	engine *sqlcontract.Engine
	pin    func(state objectstore.Hash) (unpin func())
	name   string
}

func (d database) head() (plaindb.Version, error) {
	head, err := d.PresentHead()
	if err != nil {
		return plaindb.Version{}, err
	}
	return d.engine.Plain(head.State, d.name)
}

// file returns the shared file, which may be behind the head.
func (d database) file() (*file, error) {
	shared, err := d.Shared(func(path string) (io.Closer, error) {
		head, err := d.head()
		if err != nil {
			return nil, err
		}
		f := &file{path: path}
		if f.version, err = d.Copy(head.Schema, path); err != nil { // update writes all rows then, and meets any error that matters
			f.version, f.path = plaindb.Missing(d.name, head.Rows), path+".new"
		}
		if f.conn, err = f.connect(sqlite.Options{NoPreupdate: true}); err != nil {
			return nil, err
		}
		if err := plaindb.ClearCounters(f.conn, f.version.Schema); err != nil {
			return nil, errors.Join(err, f.Close())
		}
		if err := f.update(d, head); err != nil {
			return nil, errors.Join(err, f.Close())
		}
		return f, nil
	})
	f, _ := shared.(*file)
	return f, err
}

// Close implements io.Closer. A transaction that is open on the file can still end.
func (f *file) Close() error {
	f.closed.Store(true)
	for user := range f.users.Range {
		user.(*Conn).leaveIfIdle(f)
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	conn := f.conn
	f.conn = nil
	if f.unpin != nil {
		f.unpin()
		f.unpin = nil
	}
	return conn.Close()
}

// setVersion notes what SQLite has committed. It keeps that state in memory, because the state of a provisional block cannot be computed again
// after a push. The caller holds mu.
func (f *file) setVersion(d database, v plaindb.Version) {
	unpin := d.pin(v.Rows.Root())
	if f.unpin != nil {
		f.unpin()
	}
	f.version, f.unpin = v, unpin
}

// follow brings the file to the head of its branch, unless a transaction writes it. The caller holds mu.
func (f *file) follow(d database) error {
	block, err := d.PresentHead()
	if err != nil || f.writer != nil || f.conn == nil {
		return err
	}
	if f.hasMigrated {
		if err := f.restoreRanges(d); err != nil {
			return err
		}
		f.hasMigrated = false
	}
	if block.State == f.version.Rows.Root() {
		return nil
	}

	head, err := d.engine.Plain(block.State, d.name)
	if err != nil {
		return err
	}
	same, err := f.version.Equal(head)
	if err != nil {
		return err
	}
	if !same {
		return f.update(d, head)
	}
	f.setVersion(d, head)
	return nil
}

// restoreRanges gives a range of keys to the tables that a migration has created or rebuilt.
func (f *file) restoreRanges(d database) error {
	counters, err := plaindb.RangesOf(f.conn, f.version.Schema)
	if err != nil {
		return err
	}
	areLost, err := d.HasLostRanges(counters)
	if err != nil || !areLost {
		return err
	}
	return f.update(d, f.version)
}

func (f *file) update(d database, to plaindb.Version) error {
	w, err := plaindb.NewWriter(f.conn)
	if err != nil {
		return err
	}
	if err := f.conn.Exec("BEGIN IMMEDIATE"); err != nil {
		return err
	}
	defer w.Release()
	if err = w.UpdateForWriter(f.version, to); err == nil {
		err = d.AssignRanges(f.conn, to)
	}
	if err == nil {
		err = f.conn.Exec("COMMIT")
	}
	if err != nil {
		return errors.Join(fmt.Errorf("reading plain database %s: %w", d.name, err), f.conn.Rollback(), f.conn.ForgetSchema())
	}
	f.setVersion(d, to)
	return nil
}
