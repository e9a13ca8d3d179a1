package merge

import (
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A table without a key can have a row twice. If each side removes another one of the two copies, no number collides, and a merge would
// leave none.

// judgeCopies adds a finding if a step deletes a row, and the target has deleted an equal one that the source keeps.
func (j *judge) judgeCopies(s *sqlcontract.Session, e *step, here []sqlcontract.RowChange) error {
	if !e.editsRows() || j.terms.isPick() {
		return nil
	}
	for _, change := range here {
		if len(change.New) > 0 || !isData(change.Key) {
			continue
		}
		table, cells, _, err := decodeChange(s, change)
		if err != nil {
			return ignoreUnreadable(err)
		}
		if table == nil || !isNumbered(table) {
			return nil
		}
		copies, err := j.target.deletedCopies(e, table)
		if err != nil || len(copies) == 0 {
			return err
		}
		if cells != nil && copies[valuesDigest(table, cells)] > 0 {
			text := "would delete a row of which " + j.terms.Target + " has deleted another copy, although each side has kept one"
			j.add(e, Finding{Kind: Dropped, Text: text, listed: e.class != imported})
			return nil
		}
	}
	return nil
}

// deletedCopies counts the rows that the target has deleted since the author of a step has seen them, and that the source still has.
func (w *ownWork) deletedCopies(e *step, t *sqlcontract.Table) (rowCounts, error) {
	seen, _, err := w.states(e.Block)
	if err != nil || seen == nil {
		return nil, err
	}
	name := numberedTable{e.contract(), t.StoredAs(), seen.Root()}
	if counts, isKnown := w.otherCopies[name]; isKnown {
		return counts, nil
	}
	if w.otherCopies == nil {
		w.otherCopies = map[numberedTable]rowCounts{}
	}

	counts := rowCounts{}
	w.otherCopies[name] = counts
	err = w.eachUnseenRow(e.Block, name.contract, name.table, func(row Row) error {
		if row.Base == nil || row.Ours != nil {
			return nil
		}
		kept, err := w.rowOnSource(row)
		if kept != nil {
			counts[valuesDigest(row.Table, row.Base)]++
		}
		return ignoreUnreadable(err)
	})
	return counts, err
}
