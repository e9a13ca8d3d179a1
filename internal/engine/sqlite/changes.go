package sqlite

import sqlite3 "modernc.org/sqlite/lib"

// Changes returns the number of rows that the last INSERT, UPDATE or DELETE of the connection matched, like the SQL function
// changes(). Rows of triggers, foreign key actions and REPLACE are not counted.
func (c *Conn) Changes() int {
	if c.closed {
		return 0
	}
	return int(sqlite3.Xsqlite3_changes64(c.tls, c.db))
}
