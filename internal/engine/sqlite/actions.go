package sqlite

import sqlite3 "modernc.org/sqlite/lib"

// WithoutActions runs fn with triggers and foreign keys switched off, also in an open transaction. SQLite never checks the rows that fn
// changes against their foreign keys, so the caller must know that they are valid.
//
// Unlike ForceForeignKeys, it does not expire the prepared statements. Triggers and foreign keys are compiled into a statement, so each one
// keeps the setting under which it was prepared. Therefore fn must write only with statements that are never prepared while the two are on.
func (c *Conn) WithoutActions(fn func() error) error {
	if c.closed {
		return errClosed()
	}

	const actions = sqlite3.SQLITE_ForeignKeys | sqlite3.SQLITE_EnableTrigger
	db := deref[sqlite3.Tsqlite3](c.db)
	enabled := db.Fflags & actions
	db.Fflags &^= actions
	defer func() {
		if !c.closed {
			db.Fflags |= enabled
		}
	}()
	return fn()
}
