package importer

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/headers"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A file that renames a header lacks one column of its table, and has a new one with the same values. The import keeps the old column, and
// the contract records that the new one replaces it. A merge then brings the edits that others have made under the old header.

// The first stored rows show whether a column is a copy. They are fewer if many columns are new and many are lacking.
const (
	comparedRows  = 10_000
	comparedCells = 5_000_000
)

// findRenamedHeaders sets Column.replaces for the new columns of a file that replaces a table.
func (f *File) findRenamedHeaders(ctx context.Context, r *repo.Repository, o LoadOptions, t *Table, c *sqlcontract.Contract) error {
	if !t.isSheet() || f.Draft.Dialect == 1 {
		return nil
	}
	table := c.Table(t.Name)
	isReplaced := t.noteReplacedColumns(f.Draft, table, headers.Of(c.Source, t.Name))

	var lacking, added []int
	for i, column := range t.Columns {
		if column.added {
			added = append(added, i)
		}
		if column.keeps && !column.counts && !isReplaced[column.Name] {
			lacking = append(lacking, i)
		}
	}
	if o.Other != Replace || len(lacking) == 0 || len(added) == 0 {
		return nil
	}

	agreements, err := f.compareColumns(ctx, r, o.Branch, t, lacking, added)
	if err != nil {
		return err
	}
	for _, pair := range renamedPairs(agreements) {
		old, new := &t.Columns[pair.old], &t.Columns[pair.new]
		new.replaces = columnNamed(table, old.Name).StoredAs()
		f.Draft.note(t.Name+"."+new.Name, "has the values of %s, so its header counts as renamed; %[1]s stays, and a merge brings its edits to %s", old.Name, new.Name)
	}
	return nil
}

// noteReplacedColumns returns the names of the columns that earlier files have replaced, and warns if this file still has the old header.
func (t *Table) noteReplacedColumns(d *Draft, table *sqlcontract.Table, stored headers.Table) map[string]bool {
	isInFile := func(name string) bool { return t.index(name) >= 0 && t.Columns[t.index(name)].field >= 0 }
	isReplaced := map[string]bool{}
	for _, new := range table.Columns {
		replaced := stored.Replaced(new.Name)
		at := slices.IndexFunc(table.Columns, func(c sqlcontract.Column) bool { return c.StoredAs() == replaced })
		if at < 0 {
			continue
		}
		old := table.Columns[at].Name
		isReplaced[old] = true
		if isInFile(old) && !isInFile(new.Name) {
			d.noteOnce(t.Name+"."+old, "was replaced by %s, which does not get the file's values; to change that, rename the header to %q", new.Name, short(stored.Shown(new.Name)))
		}
	}
	return isReplaced
}

// A columnPair has the places of a column that the file lacks, and of a new one.
type columnPair struct{ old, new int }

// compareColumns compares the stored values of some columns with the file's values of others, in the rows that both have.
func (f *File) compareColumns(ctx context.Context, r *repo.Repository, branch string, t *Table, lacking, added []int) (map[columnPair]*headers.Agreement, error) {
	most := min(comparedRows, comparedCells/(len(lacking)*len(added))+1)
	stored, count := map[uint64][][]string{}, 0
	err := f.readStored(ctx, r, branch, t, (*Column).storedValue, func(row []any) {
		if count++; count <= most {
			id := t.identityOf(row)
			stored[id] = append(stored[id], textsAt(row, lacking))
		}
	})
	if err != nil {
		return nil, err
	}

	agreements := map[columnPair]*headers.Agreement{}
	err = f.rows(ctx, t, func(_ int64, row []any) error {
		id := t.identityOf(row)
		if len(stored[id]) == 0 {
			return nil
		}
		oldTexts, newTexts := stored[id][0], textsAt(row, added)
		stored[id] = stored[id][1:]

		for i, old := range lacking {
			for j, new := range added {
				pair := columnPair{old, new}
				if agreements[pair] == nil {
					agreements[pair] = &headers.Agreement{}
				}
				agreements[pair].Add(oldTexts[i], newTexts[j])
			}
		}
		return nil
	})
	return agreements, err
}

// identityOf returns a hash that a stored row shares with its line in the file: that of its key, or else of the columns which both have.
func (t *Table) identityOf(row []any) uint64 {
	if !t.Counted() && !t.deployed.changesKey {
		return hash(t.keyOf(row))
	}
	var values []any
	for i := range t.Columns {
		if c := &t.Columns[i]; c.field >= 0 && !c.added {
			values = append(values, row[i])
		}
	}
	return hash(values)
}

// textsAt returns some cells of a row as texts, in which numbers have no zeros at the end of their fractions.
func textsAt(row []any, places []int) []string {
	return slicesx.Map(places, func(i int) string {
		if number, isNumber := sqlvalue.Exact(row[i]); isNumber {
			_, decimals := size(number)
			return number.Round(decimals).String()
		}
		if row[i] == nil {
			return ""
		}
		return sqlvalue.CellText(row[i])
	})
}

// renamedPairs returns the pairs whose new column is a copy of the old one, unless one of the two agrees as well with a third. Empty columns
// are a pair only if there is no other.
func renamedPairs(agreements map[columnPair]*headers.Agreement) (pairs []columnPair) {
	for pair, agreement := range agreements {
		isRenamed := agreement.IsCopy() || agreement.IsEmpty() && len(agreements) == 1
		if !isRenamed {
			continue
		}
		for other, rival := range agreements {
			sharesColumn := other != pair && (other.old == pair.old || other.new == pair.new)
			if sharesColumn && rival.Equal() >= agreement.Equal() && rival.IsCopy() {
				isRenamed = false
			}
		}
		if isRenamed {
			pairs = append(pairs, pair)
		}
	}
	slices.SortFunc(pairs, func(a, b columnPair) int { return a.new - b.new })
	return pairs
}
