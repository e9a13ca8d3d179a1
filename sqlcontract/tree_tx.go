package sqlcontract

import (
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/treefile"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/txfail"
)

// begin opens the block's SQLite transaction.
func (db *database) begin(c *capture) error {
	if err := db.runOwn("BEGIN IMMEDIATE"); err != nil {
		return err
	}
	db.capture, db.marked = c, false
	return nil
}

// mark opens the savepoint of the running transaction, unless it is open.
func (db *database) mark() error {
	if db.marked {
		return nil
	}
	err := db.runOwn("SAVEPOINT tx")
	db.marked = err == nil
	return err
}

// settle ends the savepoint of the running transaction and keeps or undoes its changes.
func (db *database) settle(keep bool) error {
	if !db.marked {
		return nil
	}
	db.marked = false
	if !keep {
		if err := db.runOwn("ROLLBACK TO tx"); err != nil {
			return err
		}
	}
	return db.runOwn("RELEASE tx")
}

func (db *database) commit(state *prolly.Map) error {
	db.capture = nil
	if err := db.writeMeta(state.Root()); err != nil {
		return err
	}
	if err := db.runOwn("COMMIT"); err != nil {
		return err
	}
	db.state, db.previous = state, nil
	return db.detachOld()
}

func (db *database) undo() error {
	db.capture, db.marked = nil, false
	if db.conn.InTransaction() {
		if err := db.conn.Exec("ROLLBACK"); err != nil {
			return err
		}
	}
	return db.detachOld()
}

// discard closes a database and deletes its file. A file that cannot be deleted is harmless: the
// next use updates or rebuilds it.
func (db *database) discard() {
	db.close()
	if db.path != "" {
		treefile.Remove(db.path)
	}
}

// own gives a statement of the engine itself, prepared once.
func (db *database) own(sql string) (*sqlite.Stmt, error) {
	if st := db.owned[sql]; st != nil {
		return st, nil
	}
	st, err := db.prepareOwn(sql)
	if err != nil {
		return nil, err
	}
	if db.owned == nil {
		db.owned = map[string]*sqlite.Stmt{}
	}
	db.owned[sql] = st
	return st, nil
}

// runOwn runs a statement of the engine itself that gives no rows. It prepares the statement once.
func (db *database) runOwn(sql string, args ...any) error {
	st, err := db.own(sql)
	if err == nil {
		err = st.Run(args...)
	}
	return err
}

// limitRows sets the length of the longest value or row for the engine's own statements, in bytes.
func (db *database) limitRows(bytes int) {
	if db.longest = bytes; db.conn != nil {
		db.conn.Limit(sqlite.LimitLength, bytes)
	}
}

// watch makes a meter watch the next statement and sets the limit for its values. nil ends that.
func (db *database) watch(m *meter, st *sqlite.Stmt) {
	if m != nil && m.timed() {
		db.conn.BoundMemory(maxValueMemory, txfail.TooMuchMemory)
	} else if db.meter != nil && db.meter.timed() {
		db.conn.BoundMemory(0, nil)
	}
	db.meter, db.running, db.rows = m, st, nil
	if m == nil {
		db.conn.SetProgress(0, nil)
		db.conn.Limit(sqlite.LimitLength, db.longest)
		return
	}
	db.conn.SetProgress(int(m.every), db.look)
	db.conn.Limit(sqlite.LimitLength, m.longest())
}
