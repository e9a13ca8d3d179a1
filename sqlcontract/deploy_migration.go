package sqlcontract

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/deployplan"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// migrate runs the block on the new tables, in the transaction that builds them. Triggers and
// foreign keys do not exist yet, so only the block changes rows; the deploy checks the result as a
// whole. Rows of tables that are not copied count as deleted before the block runs.
func (d *deploy) migrate(from *database) error {
	if err := d.removeReplaced(from); err != nil {
		return err
	}
	for _, name := range ir.AccessOf(d.plan.Migration).Reads {
		if err := d.copyRows(from, statetable.NewLayout(d.name, from.contract.Table(name)), ir.OldSchema); err != nil {
			return err
		}
	}
	if err := d.runMigration(); err != nil {
		return err
	}
	return d.fresh.settle(true)
}

// removeReplaced records the deletion of the rows that the new version does not take over.
func (d *deploy) removeReplaced(from *database) error {
	for _, l := range from.tables {
		if !deployplan.ReplacesRows(d.plan, l.Name) {
			continue
		}
		if next := d.fresh.contract.TableStoredAs(l.StoredAs()); next != nil && !SameLayout(l.Table, next) {
			d.s.capture.changedLayouts = append(d.s.capture.changedLayouts, l.Prefix)
		}
		remove := d.removeStored
		if d.fresh.contract.Dialect < 2 {
			remove = func(l *statetable.Layout) error { return d.removeRows(from, l) }
		}
		if err := remove(l); err != nil {
			return err
		}
	}
	return nil
}

// runMigration runs the statements of the block.
func (d *deploy) runMigration() error {
	if err := d.s.makeRoom(); err != nil {
		return err
	}
	m, db := d.plan.Migration, d.fresh
	db.auth.AllowOldTables(ir.AccessOf(m).Reads)
	db.capture = &d.s.capture
	clear(d.vars)
	if _, err := d.statements(ir.MigrationAction(m), m.Body); err != nil {
		return err
	}
	db.capture = nil
	db.auth.AllowOldTables(nil)
	db.finalize() // the schema changes, so prepare the statements again
	return nil
}

// For each row that a MIGRATION replaces, it may work this much beyond its gas limit: so much for the row, and so much for each column.
// Otherwise the highest limit would not pay for converting a million rows.
const (
	workPerReplacedRow  = 128 * gasUnit
	workPerReplacedCell = 4 * gasUnit
)

// removeStored is removeRows by the state, which also has the cells of dropped columns.
func (d *deploy) removeStored(l *statetable.Layout) error {
	c := &d.s.capture
	allowed := (workPerReplacedRow + uint64(len(l.Columns))*workPerReplacedCell) * min(max(d.block.Margin, 1), MaxMargin)
	return d.s.eachRow(l.Prefix, func(key, value []byte) error {
		d.meter.limit += allowed
		if d.meter.add(gasRowWritten + uint64(len(key)+len(value))*gasByteWritten); d.meter.over() {
			return fail(fault.OutOfGas, "")
		}
		if c.record(l.Name, key, value, nil); c.full() {
			return d.tooLarge()
		}
		return nil
	})
}

// SameLayout reports whether equal bytes are equal rows in two versions of a table. They may differ in names, in columns at the end,
// in dropped columns, and in types of which one widens the other.
func SameLayout(a, b *Table) bool { return ir.SameLayout(a, b) }

// removeRows records the deletion of all rows of a table.
func (d *deploy) removeRows(from *database, l *statetable.Layout) error {
	at := map[int]int{} // column of the table -> column of the result
	for i, c := range l.Stored() {
		at[c] = i
	}
	c := &d.s.capture
	return from.each(l.SelectSQL()+d.inOrder(l), func(row *sqlite.Stmt) error {
		if d.meter.add(gasRowWritten); d.meter.over() {
			return fail(fault.OutOfGas, "")
		}
		key, value, ok := c.encode(from, l, func(i int) any { return row.Column(at[i]) })
		if !ok {
			return c.refused
		}
		if c.record(l.Name, key, value, nil); c.full() {
			return d.tooLarge()
		}
		return nil
	})
}
