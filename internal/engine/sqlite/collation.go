package sqlite

import (
	"runtime"
	"unsafe"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
)

// collation is the user data of a collation. SQLite holds its address.
type collation struct {
	c       *Conn
	compare func(a, b string) int
	pinner  runtime.Pinner
}

// CreateCollation defines a collation. compare must be a total order on all byte strings. Its arguments are SQLite's memory, so it
// must not keep them or any part of them.
func (c *Conn) CreateCollation(name string, compare func(a, b string) int) error {
	if c.closed {
		return errClosed()
	}
	z, err := c.newString(name)
	if err != nil {
		return err
	}
	defer c.free(z)
	o := &collation{c: c, compare: compare}
	rc := sqlite3.Xsqlite3_create_collation_v2(c.tls, c.db, z, sqlite3.SQLITE_UTF8, pin(&o.pinner, o), cFunc(collationCallback), cFunc(collationDestroy))
	if rc != sqlite3.SQLITE_OK {
		o.pinner.Unpin() // unlike for a function, SQLite does not call the destructor
		return c.fail(rc)
	}
	return nil
}

func collationDestroy(_ *libc.TLS, user uintptr) { deref[collation](user).pinner.Unpin() }

func collationCallback(_ *libc.TLS, user uintptr, aLen int32, a uintptr, bLen int32, b uintptr) int32 {
	o := deref[collation](user)
	defer o.c.caught("collation", nil, 0)
	return int32(max(-1, min(1, o.compare(unsafe.String(deref[byte](a), aLen), unsafe.String(deref[byte](b), bLen)))))
}
