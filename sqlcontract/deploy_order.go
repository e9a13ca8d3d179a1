package sqlcontract

import (
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// The row at which a deploy fails decides its receipt. Engine 1 reads stored rows in the order that SQLite chooses. Engine 2
// prescribes the order.

// inOrder returns what follows a SELECT of all rows of a table.
func (d *deploy) inOrder(l *statetable.Layout) string {
	if d.block.hashesWork() {
		return ""
	}
	return " ORDER BY " + aergosql.Names(l.KeyNames()...)
}

// checkAllReferences checks the FOREIGN KEYs of all tables of the new version.
func (d *deploy) checkAllReferences() error {
	if d.block.hashesWork() {
		return d.checkReferences("PRAGMA foreign_key_check")
	}
	if d.old == nil {
		return nil // there are no rows yet
	}
	for _, l := range d.fresh.tables {
		if err := d.checkReferencesOf(l); err != nil {
			return err
		}
	}
	return nil
}

func (d *deploy) checkReferencesOf(l *statetable.Layout) error {
	return d.checkReferences("PRAGMA main.foreign_key_check(" + aergosql.Name(l.Name) + ")")
}
