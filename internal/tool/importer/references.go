package importer

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Sheets and table files come in any order, and say nothing about foreign keys. This file takes these from the deployed contract.

// orderTables sets the order of the load, in which parents come first. It breaks a circle at foreign keys that may be NULL, if it can.
func (f *File) orderTables(c *sqlcontract.Contract) {
	f.loadOrder = slices.DeleteFunc(slices.Clone(f.Draft.Tables), func(t *Table) bool { return t.Exists })

	// The tables without a file take part too, because a deletion may cascade through them.
	waiting := slices.Clone(c.Tables)
	slices.SortStableFunc(waiting, func(a, b *sqlcontract.Table) int { return f.placeOf(a) - f.placeOf(b) })
	lateKeys := func(t *sqlcontract.Table) []sqlcontract.ForeignKey {
		return slices.DeleteFunc(slices.Clone(sqlcontract.ForeignKeys(t)), func(key sqlcontract.ForeignKey) bool {
			parent := c.Table(key.Parent)
			return parent == t || !slices.Contains(waiting, parent)
		})
	}
	for len(waiting) > 0 {
		next := slices.IndexFunc(waiting, func(t *sqlcontract.Table) bool { return len(lateKeys(t)) == 0 })
		if next < 0 {
			next = max(0, slices.IndexFunc(waiting, func(t *sqlcontract.Table) bool {
				return !slices.ContainsFunc(lateKeys(t), func(key sqlcontract.ForeignKey) bool { return len(nullable(t, key)) == 0 })
			}))
		}
		if t := f.Draft.table(waiting[next].Name); t != nil {
			t.deployed.lateKeys = lateKeys(waiting[next])
			f.loadOrder = append(f.loadOrder, t)
		}
		waiting = slices.Delete(waiting, next, next+1)
	}
}

// placeOf returns the place of a deployed table in the draft, or -1.
func (f *File) placeOf(table *sqlcontract.Table) int {
	return slices.Index(f.Draft.Tables, f.Draft.table(table.Name))
}

// nullable returns the columns of a foreign key that may be NULL.
func nullable(t *sqlcontract.Table, key sqlcontract.ForeignKey) []string {
	return slices.DeleteFunc(slices.Clone(key.From), func(name string) bool {
		c := columnNamed(t, name)
		return c == nil || c.NotNull || c.Generated || slices.Contains(t.KeyNames(), c.Name)
	})
}

// writesCircle tells whether the plan changes both the table and a parent that is loaded after it.
func (t *Table) writesCircle() bool {
	return t.isWritten() && slices.ContainsFunc(t.deployed.lateKeys, func(key sqlcontract.ForeignKey) bool {
		parent := t.file.parentOf(key)
		return parent != nil && parent.isWritten()
	})
}

// isWritten tells whether the plan changes a row.
func (t *Table) isWritten() bool {
	return t.Plan != nil && (t.Plan.changesStoredRows() || slices.Contains(t.Plan.fates, Inserted))
}

// parentOf returns the table of the import that a deployed foreign key refers to, or nil.
func (f *File) parentOf(key sqlcontract.ForeignKey) *Table {
	return f.Draft.table(f.options.Deployed.Table(key.Parent).Name)
}

// lateColumns returns the columns that stay NULL until the other tables of a circle have their rows.
func (t *Table) lateColumns() (columns []string) {
	if !t.writesCircle() || t.generatesKey() { // without their key, the rows could not be found again
		return nil
	}
	for _, key := range t.deployed.lateKeys {
		columns = append(columns, nullable(t.file.options.Deployed.Table(t.Name), key)...)
	}
	slices.Sort(columns)
	return slices.DeleteFunc(slices.Compact(columns), func(name string) bool { return t.index(name) < 0 })
}

// checkDeletedParents refuses a file that keeps a row whose parent another file deletes. ON DELETE would otherwise delete or change that row.
func (f *File) checkDeletedParents(ctx context.Context, c *sqlcontract.Contract) error {
	for _, t := range f.Draft.Tables {
		if !t.Exists {
			continue
		}
		for _, key := range sqlcontract.ForeignKeys(c.Table(t.Name)) {
			if err := t.checkDeletedParent(ctx, key); err != nil {
				return err
			}
		}
	}
	return nil
}

func (t *Table) checkDeletedParent(ctx context.Context, key sqlcontract.ForeignKey) error {
	parent := t.file.parentOf(key)
	columns := slicesx.Map(key.From, t.index)
	if parent == nil || len(parent.Plan.Removed) == 0 || !slices.Equal(key.To, parent.Key) || slices.Contains(columns, -1) {
		return nil
	}

	isRemoved := slicesx.Set(slicesx.Map(parent.Plan.Removed, hash))
	return t.file.rows(ctx, t, func(at int64, row []any) error {
		if isRemoved[hash(slicesx.Map(columns, func(i int) any { return row[i] }))] {
			return fault.New(fault.ForeignKeyViolation, "Delete or correct that line too, or put the other row back; nothing was written.",
				"%s refers to a row of %s that %s no longer has", t.place(at), parent.Name, parent.From)
		}
		return nil
	})
}
