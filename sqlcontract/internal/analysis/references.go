package analysis

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// Row is a row that a call has changed: its state key, and its encoded values before and after. An empty value means that
// the row does not exist.
type Row struct{ Key, Old, New []byte }

// ReferencedRows returns the state keys of the rows to which a call refers. A key maps to false if the call inserts that row
// itself. written has the rows that the call wrote under the given contracts.
func (f *KeyFinder) ReferencedRows(call Call, contracts []*ir.Contract, written []Row) (map[string]bool, error) {
	keys := map[string]bool{}
	add := func(c *ir.Contract, table string, cells ...any) {
		if slices.Contains(cells, nil) {
			return
		}
		if key, err := wire.AppendKey(statetable.TablePrefix(c.Name, c.Table(table).StoredAs()), cells...); err == nil { // no row has a key that cannot be encoded
			keys[string(key)] = true
		}
	}
	if c := contractNamed(contracts, call.Contract); c != nil {
		for _, l := range f.lookupsOf(c, call.Action) {
			add(c, l.table, call.Args[l.param])
		}
	}
	for _, row := range written {
		contract, table, primary, err := statetable.RowKey(row.Key)
		if err != nil {
			return nil, err
		}
		c := contractNamed(contracts, contract)
		if c == nil || c.TableStoredAs(table) == nil { // a system table
			continue
		}
		if len(row.Old) > 0 {
			keys[string(row.Key)] = true
		}
		t := c.TableStoredAs(table)
		links := f.linksOf(c, t)
		if len(links) == 0 || len(row.New) == 0 {
			continue
		}
		before, err := cellsOf(t, primary, row.Old)
		if err != nil {
			return nil, err
		}
		after, err := cellsOf(t, primary, row.New)
		if err != nil {
			return nil, err
		}
		for _, l := range links {
			if len(row.Old) == 0 || slices.ContainsFunc(l.columns, func(i int) bool { return !ir.SameCell(before[i], after[i]) }) {
				add(c, l.parent, slicesx.Map(l.columns, func(i int) any { return after[i] })...)
			}
		}
	}
	for _, row := range written {
		if len(row.Old) == 0 && keys[string(row.Key)] {
			keys[string(row.Key)] = false
		}
	}
	return keys, nil
}

// cellsOf gives the cells of a row in the order of Columns. Of a missing or erased row it gives only the key.
func cellsOf(t *ir.Table, primary []any, value []byte) ([]any, error) {
	cells := make([]any, len(t.Columns))
	for i, at := range t.Key[:min(len(t.Key), len(primary))] {
		cells[at] = primary[i]
	}
	if _, erased := wire.ErasedHash(value); erased || len(value) == 0 {
		return cells, nil
	}
	values, err := t.DecodeRow(value)
	for i, v := range values {
		cells[t.Values[i]] = v
	}
	return cells, err
}
