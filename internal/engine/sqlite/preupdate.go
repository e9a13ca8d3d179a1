package sqlite

import (
	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
)

// Op is the kind of a row change.
type Op int32

// Kinds of row change.
const (
	Insert Op = sqlite3.SQLITE_INSERT
	Update Op = sqlite3.SQLITE_UPDATE
	Delete Op = sqlite3.SQLITE_DELETE
)

// Change is a row that is about to change. It is valid only inside the callback.
type Change struct {
	Op    Op
	DB    string // "main", or the name of an attached database
	Table string
	// OldRowid and NewRowid mean nothing for a table WITHOUT ROWID. They are equal unless an Update changes the rowid.
	OldRowid, NewRowid int64
	c                  *Conn
}

// Old returns column i (from 0) of the row before the change; nil for an Insert.
func (ch *Change) Old(i int) any {
	if ch.Op == Insert {
		return nil
	}
	rc := sqlite3.Xsqlite3_preupdate_old(ch.c.tls, ch.c.db, int32(i), ch.c.out)
	return ch.value(rc)
}

// New returns column i (from 0) of the row after the change; nil for a Delete.
func (ch *Change) New(i int) any {
	if ch.Op == Delete {
		return nil
	}
	rc := sqlite3.Xsqlite3_preupdate_new(ch.c.tls, ch.c.db, int32(i), ch.c.out)
	return ch.value(rc)
}

// Depth is 0 for a change by the statement itself, 1 for a change by a trigger or foreign-key
// action, 2 for a change by a trigger that this one fired, and so on.
func (ch *Change) Depth() int { return int(sqlite3.Xsqlite3_preupdate_depth(ch.c.tls, ch.c.db)) }

// Size estimates the bytes of the old and the new row, without copying them.
func (ch *Change) Size() (bytes int) {
	const perValue = 16
	c := ch.c
	add := func(read func(*libc.TLS, uintptr, int32, uintptr) int32) {
		for i := range sqlite3.Xsqlite3_preupdate_count(c.tls, c.db) {
			bytes += perValue
			if read(c.tls, c.db, i, c.out) != sqlite3.SQLITE_OK {
				continue // a virtual column has no value
			}
			v := *deref[uintptr](c.out)
			if kind := sqlite3.Xsqlite3_value_type(c.tls, v); kind == sqlite3.SQLITE_TEXT || kind == sqlite3.SQLITE_BLOB {
				bytes += int(sqlite3.Xsqlite3_value_bytes(c.tls, v))
			}
		}
	}
	if ch.Op != Insert {
		add(sqlite3.Xsqlite3_preupdate_old)
	}
	if ch.Op != Delete {
		add(sqlite3.Xsqlite3_preupdate_new)
	}
	return bytes
}

func (ch *Change) value(rc int32) any {
	if rc != sqlite3.SQLITE_OK {
		// A row change that could not be read must fail the statement.
		ch.c.setFailure(&Error{Code: Code(rc), Message: "reading a row change failed", Offset: -1})
		return nil
	}
	return ch.c.callbackValue(*deref[uintptr](ch.c.out))
}

// SetPreupdate calls fn before each insert, update or delete of a row, in their order, but not
// for virtual and system tables. nil removes fn. The hook exists since Open, so fn also sees the
// changes of statements prepared earlier. The package comment says which reported changes are
// undone later.
func (c *Conn) SetPreupdate(fn func(*Change)) error {
	if c.closed {
		return errClosed()
	}
	if !c.hooked {
		return misuse("the connection was opened without the preupdate hook")
	}
	c.preupdate = fn
	return nil
}

func preupdateCallback(_ *libc.TLS, user, _ uintptr, op int32, db, table uintptr, oldRowid, newRowid int64) {
	c := deref[Conn](user)
	if c.preupdate == nil {
		return
	}
	defer c.caught("preupdate hook", nil, 0)
	c.change.Op, c.change.DB, c.change.Table = Op(op), c.names.get(db), c.names.get(table)
	c.change.OldRowid, c.change.NewRowid = oldRowid, newRowid
	c.preupdate(&c.change)
}

// commitCallback prevents a commit after a callback has failed.
func commitCallback(_ *libc.TLS, user uintptr) int32 {
	if deref[Conn](user).failure != nil {
		return 1
	}
	return 0
}
