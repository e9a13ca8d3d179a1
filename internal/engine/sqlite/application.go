package sqlite

import (
	"errors"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
)

// This file has what a connection to the database of another application needs.

// AllowLegacySQL gives the connection SQLite's default rules, on which applications rely: a name in double quotes may be a text, and
// triggers and views may use any virtual table.
func (c *Conn) AllowLegacySQL() error {
	return errors.Join(c.config(sqlite3.SQLITE_DBCONFIG_DQS_DDL, 1), c.config(sqlite3.SQLITE_DBCONFIG_DQS_DML, 1), c.config(sqlite3.SQLITE_DBCONFIG_TRUSTED_SCHEMA, 1))
}

// WriteVerbatim makes statements store exactly the rows that they name. Triggers and foreign keys are off, and the tables in which
// virtual tables keep their data are writable. SetSchema ends the last of these.
func (c *Conn) WriteVerbatim() error {
	return errors.Join(c.config(sqlite3.SQLITE_DBCONFIG_ENABLE_TRIGGER, 0), c.config(sqlite3.SQLITE_DBCONFIG_DEFENSIVE, 0), c.ForceForeignKeys(false))
}

// EnableTriggers lets triggers fire again after WriteVerbatim.
func (c *Conn) EnableTriggers() error { return c.config(sqlite3.SQLITE_DBCONFIG_ENABLE_TRIGGER, 1) }

// WithReservedNames lets fn create tables whose names SQLite keeps for itself.
func (c *Conn) WithReservedNames(fn func() error) error { return c.undefended(fn) }

// SetName gives the main database a second name.
func (c *Conn) SetName(name string) error {
	text, err := c.newString(name)
	if err != nil {
		return err
	}
	c.owned = append(c.owned, text)
	if rc := sqlite3.Xsqlite3_db_config(c.tls, c.db, sqlite3.SQLITE_DBCONFIG_MAINDBNAME, libc.VaList(c.out, text)); rc != sqlite3.SQLITE_OK {
		return c.fail(rc)
	}
	return nil
}

// LastInsertRowid is SQLite's last_insert_rowid().
func (c *Conn) LastInsertRowid() int64 { return sqlite3.Xsqlite3_last_insert_rowid(c.tls, c.db) }

// Collation returns the collation of a column of the main database, and whether the column has AUTOINCREMENT.
func (c *Conn) Collation(table, column string) (name string, autoincrement bool, err error) {
	t, err1 := c.newString(table)
	defer c.free(t)
	col, err2 := c.newString(column)
	defer c.free(col)
	if err := errors.Join(err1, err2); err != nil {
		return "", false, err
	}
	if rc := sqlite3.Xsqlite3_table_column_metadata(c.tls, c.db, 0, t, col, 0, c.out, 0, 0, c.out+8); rc != sqlite3.SQLITE_OK {
		return "", false, c.fail(rc)
	}
	return libc.GoString(*deref[uintptr](c.out)), *deref[int32](c.out + 8) != 0, nil
}

// Each runs a statement, and calls fn for each of its rows. fn may be nil.
func (c *Conn) Each(sql string, fn func(row *Stmt) error, args ...any) error {
	st, _, err := c.prepare(sql, 0)
	if err != nil || st == nil {
		return err
	}
	defer st.finalize()
	if err := st.BindAll(args...); err != nil {
		return err
	}
	for {
		row, err := st.Step()
		if row && fn != nil {
			err = fn(st)
		}
		if err != nil || !row {
			return err
		}
	}
}

// Value returns the first column of the last row of a statement, or nil.
func (c *Conn) Value(sql string, args ...any) (v any, err error) {
	err = c.Each(sql, func(row *Stmt) error { v = row.Column(0); return nil }, args...)
	return v, err
}
