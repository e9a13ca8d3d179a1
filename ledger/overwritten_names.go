package ledger

import (
	"cmp"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// formerNames has the names that the target of a merge had for a table, and for the columns that the merge renames.
type formerNames struct {
	table   string
	columns map[string]string // by their new names
}

// NamedAsBefore returns an overwritten value with the names that its table and columns had on the target before the merge.
func (d RowDiff) NamedAsBefore() RowDiff {
	former := d.former
	if former == nil {
		return d
	}
	d.Table, d.former = former.table, nil
	d.Columns = slicesx.Map(d.Columns, func(name string) string { return cmp.Or(former.columns[name], name) })
	return d
}

// noteFormerNames prepares NamedAsBefore for the overwritten values of the row with a state key.
func noteFormerNames(values []RowDiff, key []byte, tables bothSides) error {
	if len(values) == 0 {
		return nil
	}
	contract, table, _, err := sqlcontract.RowKey(key)
	if err != nil {
		return err
	}
	before, after, err := tables(contract, table)
	if err != nil || before == nil || after == nil || before == after {
		return err
	}

	former := &formerNames{table: before.Name, columns: map[string]string{}}
	for _, c := range after.Columns {
		if at := placeOf(before.Columns, c); at >= 0 && before.Columns[at].Name != c.Name {
			former.columns[c.Name] = before.Columns[at].Name
		}
	}
	if before.Name == after.Name && len(former.columns) == 0 {
		return nil
	}
	for i := range values {
		values[i].former = former
	}
	return nil
}
