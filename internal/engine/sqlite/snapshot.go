package sqlite

import (
	"fmt"

	sqlite3 "modernc.org/sqlite/lib"
)

// pager returns that of the main database.
func (c *Conn) pager() *sqlite3.TPager {
	main := deref[sqlite3.TDb](deref[sqlite3.Tsqlite3](c.db).FaDb)
	tree := deref[sqlite3.TBtShared](deref[sqlite3.TBtree](main.FpBt).FpBt)
	return deref[sqlite3.TPager](tree.FpPager)
}

// LogPosition identifies the frames of the write-ahead log that the open transaction reads besides the main database file: it has the
// log's salt, the number of frames, and their running checksum. It is empty if there are none, or if the database has no such log.
func (c *Conn) LogPosition() string {
	log := c.pager().FpWal
	if log == 0 {
		return ""
	}

	header := deref[sqlite3.TWal](log).Fhdr
	if header.FmxFrame == 0 {
		return ""
	}
	return fmt.Sprint(header.FaSalt, header.FmxFrame, header.FaFrameCksum)
}
