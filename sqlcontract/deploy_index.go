package sqlcontract

import (
	"bytes"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// The receipt of a deploy that adds an index is defined by inserting all rows of the table again, in key order: each row costs gas, and
// the first one that the index refuses decides the failure. If no row is refused, the gas depends on the sizes of the rows alone. So the
// deploy charges for them, and lets SQLite build only the new index. In any other case it starts again, and inserts the rows.

// errInsertRows means that only inserting the rows gives the right receipt.
var errInsertRows = errors.New("the rows have to be inserted again")

// addIndexes creates new indexes of a table that has its stored rows.
func (d *deploy) addIndexes(l *statetable.Layout, indexes []Object) error {
	used, work := d.meter.used, d.meter.work
	err := d.buildIndexes(l, indexes)
	if err == nil || fault.IsLocalFailure(err) || d.meter.late {
		return err
	}

	d.meter.used, d.meter.work = used, work
	db := d.fresh
	if err := db.dropIndexes(indexes); err != nil {
		return err
	}
	if err := db.emptyTable(l); err != nil {
		return err
	}
	if err := db.createAll(indexes); err != nil {
		return err
	}
	if err := db.sortSchema(); err != nil {
		return err
	}
	return d.loadRows(l, "main")
}

// buildIndexes charges for all rows first, because nothing stops SQLite while it builds an index.
func (d *deploy) buildIndexes(l *statetable.Layout, indexes []Object) error {
	if d.block.hashesWork() || len(indexes) > sqlite.ManyObjects { // after an error, CreateAll could not go on with so many
		return errInsertRows
	}
	perRow, err := d.fresh.workOfIndexes(indexes)
	if err != nil {
		return err
	}

	if err := d.chargeRows(l, perRow); err != nil {
		return err
	}

	if err := d.fresh.createAll(indexes); err != nil {
		return err
	}
	if d.meter.over() { // functions charge for their own work
		return fail(fault.OutOfGas, "")
	}
	return nil
}

// tableSize has the sizes of the rows of a table in a state, by tier.
type tableSize struct {
	state       objectstore.Hash
	prefix      string
	rows, bytes [sqlfunc.Tiers]uint64
}

// chargeRows charges the gas and the work of indexing all rows of a table. A deploy is usually tried before it is signed, so the engine
// remembers the size of the last table.
func (d *deploy) chargeRows(l *statetable.Layout, perRow sqlfunc.Weight) error {
	charge := func(tier int, rows, bytes uint64) error {
		d.meter.add(gasOfCopy(rows, bytes))
		d.meter.addWork(rows * perRow[tier])
		if d.meter.over() {
			return fail(fault.OutOfGas, "")
		}
		return nil
	}

	last := &d.s.tree.engine.lastIndexed
	size := &tableSize{state: d.s.base.Root(), prefix: string(l.Prefix)}
	isChanged := slices.ContainsFunc(d.s.overlay.Rows(), func(r *rowset.Change) bool { return bytes.HasPrefix(r.Key, l.Prefix) })
	if known := opaque.Load(last); !isChanged && known != nil && known.state == size.state && known.prefix == size.prefix {
		for tier := range known.rows {
			if err := charge(tier, known.rows[tier], known.bytes[tier]); err != nil {
				return err
			}
		}
		return nil
	}

	err := d.s.eachRow(l.Prefix, func(key, value []byte) error {
		length := len(key) + len(value)
		if length > sqlfunc.MaxValue { // with the DEFAULTs of added columns, SQLite may find the row too long
			return errInsertRows
		}
		tier := tierOf(length)
		size.rows[tier]++
		size.bytes[tier] += uint64(length)
		return charge(tier, 1, uint64(length))
	})
	if err == nil && !isChanged {
		opaque.Store(last, size)
	}
	return err
}

// workOfIndexes returns the work of adding one row to some indexes that do not exist yet, by tier.
func (db *database) workOfIndexes(indexes []Object) (work sqlfunc.Weight, err error) {
	for _, index := range indexes {
		weight, err := db.weigh(index.SQL)
		if err != nil {
			return work, err
		}
		steps, err := db.stepsInLoops(index.SQL)
		if err != nil {
			return work, err
		}
		for tier := range work {
			work[tier] += steps * weight[tier]
		}
	}
	return work, nil
}

// stepsInLoops counts the instructions that a CREATE INDEX runs for each row: in the scan of the table, and in that of the sorted entries.
func (db *database) stepsInLoops(sql string) (steps uint64, err error) {
	inLoop := false
	err = db.each("EXPLAIN "+sql, func(row *sqlite.Stmt) error {
		if inLoop {
			steps++
		}
		switch row.ColumnText(1) {
		case "Rewind", "SorterSort":
			inLoop = true
		case "Next", "SorterNext":
			inLoop = false
		}
		return nil
	})
	return steps, err
}
