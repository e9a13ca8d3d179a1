package judge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Main deletes customer 7 and gives that number to a new customer, while the branch edits the old one. A merge by cell sees only two updates of
// row 7, and would mix the cells of both customers. ConcludeByCell calls this check, which searches the history of each side for such a new row.

// MixedRows has the state keys of the rows that both sides have changed, in order.
type MixedRows struct {
	TakeOurs, TakeTheirs [][]byte // they have a cell that only this side has changed
}

// reusedByCell finds a row that would get a value which was meant for a deleted row with the same number.
func (j *Judge) reusedByCell(rows MixedRows) ([]finding.Finding, error) {
	found, err := j.reusedOn(j.Past.Target, j.Terms.Source, rows.TakeTheirs)
	if err != nil || len(found) > 0 {
		return found, err
	}
	return j.reusedOn(j.Terms.Source, j.Past.Target, rows.TakeOurs)
}

// reusedOn finds one of some numbers that a side has given to a new row, without the knowledge of the other side.
func (j *Judge) reusedOn(side, other objectstore.Hash, keys [][]byte) ([]finding.Finding, error) {
	if len(keys) == 0 {
		return nil, nil
	}
	line, err := j.files.LineSince(other, side)
	if err != nil {
		return nil, err
	}
	inserted, err := j.insertedAmong(line, keys)
	if err != nil {
		return nil, err
	}

	for _, key := range inserted {
		table, cells, err := tablerow.SplitKey(key)
		if err != nil {
			return nil, err
		}
		work := j.files.HistoryOf(side, other).Line
		trail, err := work.TrailSince(other, key)
		if err != nil {
			return nil, err
		}
		if trail.Key == nil && !slices.ContainsFunc(cells, tablerow.IsNumber) { // a name that is used again after a deletion means the same thing
			continue
		}
		isReused, err := work.IsReused(other, key)
		if err != nil {
			return nil, err
		}
		if isReused {
			text := "one branch has changed the row of " + table + " with the key " + tablerow.KeyText(cells) +
				", but the other one has deleted or moved it, and has given its key to a new row"
			return []finding.Finding{{Kind: model.Misplaced, Text: text}}, nil
		}
	}
	return nil, nil
}

// insertedAmong returns those of some sorted keys under which blocks insert a row. It keeps no change list in memory.
func (j *Judge) insertedAmong(blocks []branch.Block, keys [][]byte) (inserted [][]byte, err error) {
	for _, b := range blocks {
		leaves, err := j.Past.History.Leaves(b, objectstore.KindChangeList)
		if err != nil {
			return nil, history.Lacking(err)
		}
		for _, leaf := range leaves {
			group, err := sqlcontract.DecodeChanges(leaf)
			if err != nil {
				return nil, err
			}
			for _, c := range group.Rows {
				if len(c.Old) > 0 {
					continue
				}
				if i, isMixed := slices.BinarySearchFunc(keys, c.Key, bytes.Compare); isMixed {
					inserted = append(inserted, keys[i])
				}
			}
		}
	}
	return inserted, nil
}
