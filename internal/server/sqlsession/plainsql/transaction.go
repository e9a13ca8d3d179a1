package plainsql

import (
	"cmp"
	"errors"
	"runtime"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
)

// transaction is the state of a connection between its statements.
type transaction struct {
	owner   *txlock.Owner
	open    bool // the client has begun it; a write outside one is a transaction of its own
	reading bool
	aborted error // why it was rolled back before the client has ended it

	savepoints  []string
	bySavepoint bool // the first of them has begun it, so its RELEASE commits

	lock    txlock.Key
	base    objectstore.Hash // the state at its first write
	written *plaindb.Written // nil until then

	rowMemory   membudget.Hold // for the changed rows, which the commit reads into memory
	refusedRows error          // why rowMemory could not grow
}

// InTransaction reports whether the client has begun a transaction and not ended it.
func (c *Conn) InTransaction() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.open
}

func (c *Conn) changed(ch *sqlite.Change) {
	if c.written != nil && ch.DB != "temp" {
		c.written.Row(ch)
		c.chargeRow(ch)
	}
}

func (c *Conn) chargeRow(ch *sqlite.Change) {
	if c.rowMemory.Account() != nil && c.refusedRows == nil {
		c.refusedRows = c.rowMemory.Grow(ch.Size() * membudget.PerByte)
	}
}

func (c *Conn) noteSchema(tables ...string) {
	c.written.Schema()
	for _, name := range tables {
		c.written.Table(name)
	}
}

// follow brings the file to the head of the branch. An idle writer that a merge has overtaken is rolled back, because it cannot commit any more, and would
// keep the new rows from all readers.
func (c *Conn) follow() error {
	f := c.file
	f.mu.Lock()
	defer f.mu.Unlock()
	if w := f.writer; w != nil {
		head, err := c.db.PresentHead()
		if err != nil || head.State == f.version.Rows.Root() || !w.mu.TryLock() {
			return err
		}
		version := f.version
		f.mu.Unlock()
		if err := c.db.Check(version, head.State); fault.Is(err, fault.SerializationFailure) {
			w.abort(err)
		}
		w.mu.Unlock()
		f.mu.Lock()
	}
	return f.follow(c.db)
}

// beginRead waits for the turn of a transaction that may write later.
func (c *Conn) beginRead(t Target) error {
	if c.reading = true; t.Unwritable != nil {
		return nil
	}
	key, _ := c.db.Lock()
	return cmp.Or(c.owner.Lock(c.ctx, key, txlock.Read), c.follow())
}

var errAbandoned = fault.New(fault.SerializationFailure, "Roll back, and run the transaction again.",
	"the transaction was rolled back, because it was idle for more than %s while another one waited", txlock.Idle)

// beginWrite makes the connection the writer of its file.
func (c *Conn) beginWrite(t Target) error {
	if t.Unwritable != nil {
		return t.Unwritable
	} else if c.written != nil {
		return c.checkLock()
	}
	c.lock, _ = c.db.Lock()
	if err := c.owner.Lock(c.ctx, c.lock, txlock.Write); err != nil {
		return err
	}
	f := c.file
	f.mu.Lock()
	defer f.mu.Unlock()
	if other := f.writer; other != nil { // it has lost its lock
		other.abortIfWriting(f)
	}
	err := f.follow(c.db)
	// SQLite refuses its write lock to a connection that reads an older version, whose rows a commit would take for changes.
	if err == nil && c.open {
		err = upgrade(c.conn)
	} else if err == nil {
		err = c.conn.Exec("BEGIN IMMEDIATE")
	}
	if err == nil {
		f.writer, c.base, c.written = c, f.version.Rows.Root(), plaindb.NewWritten(f.version.Schema)
		c.rowMemory = membudget.HoldFor(c.ctx)
	}
	return err
}

// upgrade takes SQLite's write lock in a transaction that has read. SQLite does not wait for the lock then. No other connection is
// writing, but a reader that has met a half-written WAL header holds the lock while it reads the header again.
func upgrade(conn *sqlite.Conn) error {
	// The reader needs microseconds, and all other connections wait for the caller's mutex meanwhile. So the first tries only yield.
	const yields = 10_000
	pause := time.Millisecond
	for try := 0; ; try++ {
		err := conn.Exec("PRAGMA main.incremental_vacuum(1)") // it takes the lock, and changes no row
		if e, is := errors.AsType[*sqlite.Error](err); !is || e.Code != sqlite.CodeBusy || pause > time.Second {
			return err
		}
		if try < yields {
			runtime.Gosched()
			continue
		}
		time.Sleep(pause)
		pause *= 2
	}
}

func (c *Conn) checkLock() error {
	if !c.owner.Holds(c.lock) {
		c.abort(errAbandoned)
	}
	return c.aborted
}

// abortIfWriting is called by another connection, which holds the mutex of the file. This one may have begun to wait for that meanwhile, so it does not wait for this one's mutex.
func (c *Conn) abortIfWriting(f *file) {
	for f.writer == c {
		f.mu.Unlock()
		if !c.mu.TryLock() {
			time.Sleep(time.Millisecond)
		} else {
			if c.written != nil {
				c.abort(errAbandoned)
			}
			c.mu.Unlock()
		}
		f.mu.Lock()
	}
}

// abort rolls back a transaction that stays open for its client.
func (c *Conn) abort(why error) {
	err := c.end()
	c.open, c.aborted = true, cmp.Or(err, why)
}

// end rolls back what is not committed, and lets the next transaction go on.
func (c *Conn) end() error {
	err := c.conn.Rollback()
	if c.written != nil {
		c.file.mu.Lock()
		c.file.writer = nil
		c.file.mu.Unlock()
	}
	c.owner.Release()
	c.rowMemory.Release()
	c.transaction = transaction{owner: c.owner}
	return err
}

// endAlone is end for a statement outside a transaction.
func (c *Conn) endAlone() error {
	if c.open {
		return nil
	}
	return c.end()
}

// control runs a statement that controls the transaction.
func (c *Conn) control(t Target, s *statement) (res Result, err error) {
	at := len(c.savepoints) - 1
	for at >= 0 && c.savepoints[at] != s.savepoint {
		at--
	}
	switch {
	case c.open && s.control == "ROLLBACK":
		return res, c.end()
	case c.open && s.control == "COMMIT", s.control == "SAVEPOINT RELEASE" && at == 0 && c.bySavepoint:
		if err = c.aborted; c.written != nil {
			res.Submitted, err = c.commit(t)
		}
		return res, cmp.Or(err, c.end())
	case c.aborted != nil:
		return res, c.aborted
	case !c.open && (s.control == "BEGIN" || s.control == "SAVEPOINT BEGIN"):
		c.open, c.bySavepoint, err = true, s.control != "BEGIN", c.conn.Exec("BEGIN")
		if err == nil && s.writes { // IMMEDIATE or EXCLUSIVE
			err = c.beginWrite(t)
		}
		if err != nil {
			return res, errors.Join(err, c.end())
		} else if !c.bySavepoint {
			return res, nil
		}
	case s.control == "BEGIN":
		return res, c.conn.Exec("BEGIN") // it fails
	}
	if err := s.Run(); err != nil {
		return res, err
	}
	switch s.control {
	case "SAVEPOINT BEGIN":
		c.savepoints = append(c.savepoints, s.savepoint)
	case "SAVEPOINT RELEASE":
		c.savepoints = c.savepoints[:at]
	case "SAVEPOINT ROLLBACK":
		c.savepoints = c.savepoints[:at+1]
		if c.written != nil {
			c.written.Undone()
		}
	}
	return res, nil
}

// compare finds what the open write transaction has changed.
func (c *Conn) compare() (*plaindb.Comparison, error) {
	base, err := c.db.engine.Plain(c.base, c.Name)
	// A virtual table writes what it has in memory at a savepoint.
	if err := cmp.Or(err, c.conn.Exec("SAVEPOINT flush; RELEASE flush")); err != nil {
		return nil, err
	}
	changes, err := plaindb.Compare(c.conn, base, c.written, c.db.engine.CompilePlain)
	if err != nil {
		return nil, err
	}
	changes.Lookups = &c.lookups
	return changes, nil
}

// Source returns the source of the database as the open transaction sees it, or "" if that has not written.
func (c *Conn) Source() (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.written == nil {
		return "", nil
	}
	changes, err := c.compare()
	if err != nil {
		return "", err
	}
	return changes.New.Source, nil
}

// commit commits the write transaction to the ledger, and then to the file. The caller ends it.
func (c *Conn) commit(t Target) (submitted bool, err error) {
	if err := c.checkLock(); err != nil {
		return false, err
	} else if c.conn.DeferredFKs() {
		return false, &sqlite.Error{Code: sqlite.CodeConstraintForeignKey, Message: "FOREIGN KEY constraint failed", Offset: -1}
	}
	changes, err1 := c.compare()
	head, err2 := c.db.PresentHead()
	if err := cmp.Or(err1, err2); err != nil {
		return false, err
	}
	call, some, err := c.db.Call(changes, c.owner, nil)
	if err != nil {
		return false, err
	} else if !some || changes.Old.Source == "" && changes.New.Source == plaindb.Empty {
		return false, c.conn.Exec("COMMIT")
	} else if err := c.db.Check(changes.Old, head.State); err != nil {
		return false, err
	}
	res, err := t.Submit(call)
	if err != nil {
		return false, err
	}
	// The ledger has the transaction. If the file fails to take it now, it follows the ledger later, and reports the error then.
	if next, _, err := c.db.After(changes.Old, call.Args, res.Block); err == nil && c.conn.Exec("COMMIT") == nil {
		c.file.mu.Lock()
		c.file.setVersion(c.db, next)
		c.file.hasMigrated = c.file.hasMigrated || next.Source != changes.Old.Source
		c.file.mu.Unlock()
	}
	return true, nil
}
