package sqlcontract

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/gcpace"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/changeset"
)

// bulkPages is the size (16 MB) from which a temporary database leaves the memory during bulk work.
const bulkPages = 4000

// bytesPerPage is what a page of a temporary database can take in memory, with its journal.
const bytesPerPage = 3 * 4096

// fitMemory gives a large temporary database a small cache and a journal on disk, if bulk work cannot afford it. In memory, the journal
// of a block that changes all rows takes twice the size of the database.
func (db *database) fitMemory() error {
	if db.path != "" || db.onDisk || db.lent || !gcpace.InBulk() {
		return nil
	}
	pages, err := db.conn.Value("PRAGMA page_count")
	if n, _ := pages.(int64); n < bulkPages || gcpace.Affords(n*bytesPerPage) {
		return err
	}
	db.onDisk = true
	return db.conn.Exec(fmt.Sprintf("PRAGMA journal_mode = DELETE; PRAGMA cache_size = %d", bulkPages))
}

// countRows counts rows that the engine copies into the database. While memory is short, the pages of very many such rows do not stay cached.
func (db *database) countRows(n int) error {
	db.copied += n
	if db.copied < changeset.ManyRows {
		return nil
	}
	db.copied = 0
	if !gcpace.IsShort() {
		return nil
	}
	return db.freePages()
}

// freePages empties SQLite's page cache in the middle of bulk work.
func (db *database) freePages() error {
	gcpace.Bulk()
	err := db.conn.Spill()
	db.conn.ReleaseMemory()
	return err
}
