package importer

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A differ collects the first rows of each kind of change, and the stored values that an update has to keep.
type differ struct {
	*Table
	keepsValues bool

	updated                 map[uint64]int // the numbers of updated rows in the file, by the hashes of their keys
	removed, changed, added []rowChange
}

// rowChange has the cells of a row in the order of Table.Columns.
type rowChange struct {
	old, new []any
	n        int // the number of the row in the file
}

func newDiffer(t *Table) *differ {
	return &differ{Table: t, keepsValues: t.keepsValues(), updated: map[uint64]int{}}
}

// addFileRow takes the n-th row of the file.
func (d *differ) addFileRow(row []any, n int, fate Fate) {
	switch {
	case !d.Exists:
	case fate == Inserted && len(d.added) < listedRows:
		d.added = append(d.added, rowChange{new: slices.Clone(row), n: n})
	case fate == Updated && len(d.changed) < listedRows:
		d.changed = append(d.changed, rowChange{new: slices.Clone(row), n: n})
		d.updated[hash(d.keyOf(row))] = n
	case fate == Updated && d.keepsValues:
		d.updated[hash(d.keyOf(row))] = n
	}
}

// readChanged reads the stored rows that the import updates or deletes, and completes the plan with them.
func (f *File) readChanged(ctx context.Context, r *repo.Repository, branch string, t *Table) error {
	p, d := t.Plan, t.Plan.differ
	if len(d.updated) == 0 && len(p.Removed) == 0 {
		return nil
	}
	isRemoved := slicesx.Set(slicesx.Map(p.Removed[:min(len(p.Removed), listedRows)], hash))
	p.kept = map[int][]any{}

	return f.readStored(ctx, r, branch, t, (*Column).storedValue, func(row []any) {
		key := hash(t.keyOf(row))
		if isRemoved[key] {
			d.removed = append(d.removed, rowChange{old: slices.Clone(row)})
		}
		n, isUpdated := d.updated[key]
		if !isUpdated {
			return
		}
		if d.keepsValues {
			p.kept[n] = t.keptValues(row)
		}
		if i := slices.IndexFunc(d.changed, func(c rowChange) bool { return c.n == n }); i >= 0 {
			d.changed[i].old = slices.Clone(row)
			t.fillLacking(d.changed[i].new, n)
		}
	})
}

// unknownDefault stands in a diff for a value that the table will compute.
const unknownDefault = "(default)"

// Diff returns the first rows that the import deletes from a deployed table, then the first that it changes, and then the first that it
// adds. more is the number of the other ones. A new table has no diff.
func (t *Table) Diff(contract string) (rows []ledger.RowDiff, more int64) {
	if !t.Exists {
		return nil, 0
	}
	order := slicesx.Map(t.Key, t.index)
	for i := range t.Columns {
		if !slices.Contains(order, i) {
			order = append(order, i)
		}
	}
	ordered := func(row []any) []any {
		if row == nil {
			return nil
		}
		return slicesx.Map(order, func(i int) any { return row[i] })
	}
	columns := slicesx.Map(order, func(i int) string { return t.Columns[i].Name })

	p := t.Plan
	for _, c := range slices.Concat(p.differ.removed, p.differ.changed, p.differ.added) {
		row := ledger.RowDiff{Contract: contract, Table: t.Name, Columns: columns, Old: ordered(c.old), New: ordered(c.new)}
		for place, i := range order {
			if c.old == nil && t.Columns[i].isComputedDefault {
				row.New[place] = unknownDefault
			}
		}
		if row.New == nil {
			row.Key = row.Old[:len(t.Key)]
		} else {
			row.Key = row.New[:len(t.Key)]
		}
		for i := range min(len(row.Old), len(row.New)) {
			if hash(row.Old[i:i+1]) == hash(row.New[i:i+1]) { // a wider column writes 7.25 as 7.250
				row.New[i] = row.Old[i]
			}
		}
		rows = append(rows, row)
	}
	return rows, int64(len(p.Removed)) + p.Count(Updated) + p.Count(Inserted) - int64(len(rows))
}

// Count returns the numbers of all rows that the import adds, changes and deletes.
func (t *Table) Count(contract string) ledger.TableCount {
	p := t.Plan
	return ledger.TableCount{Contract: contract, Table: t.Name, Added: int(p.Count(Inserted)), Changed: int(p.Count(Updated)), Removed: len(p.Removed)}
}

// SchemaChanges returns what the import changes in the deployed contract.
func (f *File) SchemaChanges() ([]sqlcontract.SchemaChange, error) {
	if f.Change == nil {
		return nil, nil
	}
	next, err := sqlcontract.Compile(f.Draft.Contract, f.Change.Source)
	if err != nil {
		return nil, err
	}
	return sqlcontract.CompareSchemas(f.options.Deployed, next)
}
