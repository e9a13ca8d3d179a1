package effects

import (
	"crypto/sha256"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Both sides count a visit with INSERT ... ON CONFLICT (url) DO UPDATE SET n = n + 1, and each has inserted that row with an id of its own.
// The replay adds to the target's row, so the source's row never arrives. That is no loss if the target's row has the same other values and
// grows by the same amounts, or ends with the same values. CompareStatement checks this after it has seen all rows.

// compareUpserted judges the rows that an upsert has written only on the source, unless the replay brings their values to other rows.
func (c *statementComparer) compareUpserted() error {
	type addition struct {
		table  string
		digest [sha256.Size]byte
	}
	if len(c.upserted) == 0 {
		return nil
	}

	// Count what the replay has done to rows of the target in place of the source's rows: it has added to them, or assigned values.
	arrived, assigned := map[addition]int{}, tablerow.Counts{}
	for _, row := range c.Differing {
		if row.Theirs != nil || row.Ours == nil || row.Merged == nil {
			continue
		}
		if digest, onlyAdds := c.additionDigest(row.Table, row.Ours, row.Merged); onlyAdds {
			arrived[addition{row.Table.Name, digest}]++
		} else {
			assigned[tablerow.Digest(row.Table, row.Merged)]++
		}
	}

	// Each of these changes can stand for one row of the source.
	for _, r := range c.upserted {
		row := r.Row()
		digest, onlyAdds := c.additionDigest(row.Table, r.Base, r.Theirs)
		if made := (addition{row.Table.Name, digest}); onlyAdds && arrived[made] > 0 {
			arrived[made]--
			c.OtherKeys, c.hazards.NeedsReplay = true, true
			continue
		}
		if values := tablerow.Digest(row.Table, r.Theirs); r.Base == nil && assigned[values] > 0 { // the cells of that row have their own conflicts
			assigned[values]--
			c.OtherKeys, c.hazards.NeedsReplay = true, true
			continue
		}
		if err := c.compareAbsent(r, row); err != nil {
			return err
		}
	}
	return nil
}

// insertsInPlaceOfMoved tells whether the step has moved a row to a key, and its replay has a new row there, because an upsert has not found it.
func (c *statementComparer) insertsInPlaceOfMoved(r RowStates) (bool, error) {
	here := c.Replay.After(r.Key)
	if !c.sql.Upserts || here == nil || here.From != nil {
		return false, nil
	}
	change, err := c.step.Facts()
	there := change.After(r.keyThere)
	return there != nil && there.Moves(), err
}

// dropSubstitutes removes the rows that the replay of an upsert inserts because it no longer finds the ones that its author has updated. Those
// have conflicts, and with either choice a second row would be wrong.
func (c *statementComparer) dropSubstitutes() {
	if !c.sql.Upserts || c.sql.HasSource {
		return
	}
	for _, row := range c.notInserted { // a new row of the replay may be this one under another key
		delete(c.missesUpdated, row.Table)
	}
	isSubstitute := map[string]bool{}
	for _, row := range c.Differing {
		isSubstitute[string(row.Key)] = c.missesUpdated[row.Table] && row.Ours == nil && row.Theirs == nil
	}

	for i, row := range c.Rows {
		if isSubstitute[string(row.Key)] {
			c.Rows[i].Merged = nil
			c.Troubled = append(c.Troubled, c.Rows[i])
		}
	}
}

// additionDigest identifies the change of a row by the differences in its computed cells, and the values of the others. old is nil for a
// new row. onlyAdds is false if the change does more than add exact numbers.
func (c *statementComparer) additionDigest(t *sqlcontract.Table, old, new []any) (digest [sha256.Size]byte, onlyAdds bool) {
	cells := slices.Clone(new)
	for i, name := range t.Names(t.Values) {
		if !c.sql.Computes(name) {
			if old != nil && !sqlcontract.SameCell(old[i], new[i]) {
				return digest, false
			}
			continue
		}

		var before any = int64(0)
		if old != nil {
			before = old[i]
		}
		was, wasExact := sqlvalue.Exact(before)
		is, isExact := sqlvalue.Exact(new[i])
		if !wasExact || !isExact {
			return digest, false
		}
		cells[i] = is.Sub(was).String()
	}
	return tablerow.Digest(t, cells), true
}
