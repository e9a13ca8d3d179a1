package sqlcontract

import (
	"slices"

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
	m, db := d.plan.Migration, d.fresh
	for _, l := range from.plain {
		if deployplan.ReplacesRows(d.plan, l.Name) {
			if next := db.layouts[l.Name]; next != nil && !SameLayout(l.Table, next.Table) {
				d.s.capture.changedLayouts = append(d.s.capture.changedLayouts, l.Prefix)
			}
			if err := d.removeRows(from, l); err != nil {
				return err
			}
		}
	}
	for _, name := range ir.AccessOf(m).Reads {
		if err := d.copyRows(from, from.layouts[name], ir.OldSchema); err != nil {
			return err
		}
	}
	db.auth.AllowOldTables(ir.AccessOf(m).Reads)
	db.capture = &d.s.capture
	clear(d.vars)
	if _, err := d.statements(ir.MigrationAction(m), m.Body); err != nil {
		return err
	}
	db.capture = nil
	db.auth.AllowOldTables(nil)
	if err := db.settle(true); err != nil {
		return err
	}
	db.finalize() // the schema changes, so prepare the statements again
	return nil
}

// SameLayout reports whether equal bytes are equal rows in both versions of a table. One version may
// have more columns at the end.
func SameLayout(a, b *Table) bool {
	if !slices.Equal(a.KeyNames(), b.KeyNames()) {
		return false
	}
	for i := range min(len(a.Values), len(b.Values)) {
		x, y := a.Columns[a.Values[i]], b.Columns[b.Values[i]]
		if x.Name != y.Name || x.Type != y.Type || !SameCell(x.Default, y.Default) {
			return false
		}
	}
	return true
}

// removeRows records the deletion of all rows of a table.
func (d *deploy) removeRows(from *database, l *statetable.Layout) error {
	at := map[int]int{} // column of the table -> column of the result
	for i, c := range l.Stored() {
		at[c] = i
	}
	c := &d.s.capture
	return from.each(l.SelectSQL(), func(row *sqlite.Stmt) error {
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
