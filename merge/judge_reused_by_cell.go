package merge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A merge by cell takes two rows with one key for the same row. This file finds a row in which it would mix two rows, because one side
// has deleted the first and has given its number to the second.

// mixedRows has the state keys of the rows that both sides have changed, in order.
type mixedRows struct {
	takeOurs, takeTheirs [][]byte // they have a cell that only this side has changed
}

// noteMixed remembers a row if both sides have changed it. Package plainmerge follows the rows of a plain database.
func (p *Plan) noteMixed(r Row) {
	if r.isPlain || r.Base == nil || r.Ours == nil || r.Theirs == nil {
		return
	}
	if equalRow(r.Base, r.Ours) || equalRow(r.Base, r.Theirs) {
		return
	}

	takesOurs, takesTheirs := false, false
	for i, base := range r.Base {
		inOurs, inTheirs := !equalCell(base, r.Ours[i]), !equalCell(base, r.Theirs[i])
		takesOurs = takesOurs || inOurs && !inTheirs
		takesTheirs = takesTheirs || inTheirs && !inOurs
	}
	if takesOurs {
		p.mixed.takeOurs = append(p.mixed.takeOurs, r.Key)
	}
	if takesTheirs {
		p.mixed.takeTheirs = append(p.mixed.takeTheirs, r.Key)
	}
}

// reusedByCell finds a row that would get a value which was meant for a deleted row with the same number.
func (j *judge) reusedByCell(rows mixedRows) ([]Finding, error) {
	found, err := j.reusedOn(j.Target, j.terms.Source, rows.takeTheirs)
	if err != nil || len(found) > 0 {
		return found, err
	}
	return j.reusedOn(j.terms.Source, j.Target, rows.takeOurs)
}

// reusedOn finds one of some numbers that a side has given to a new row, without the knowledge of the other side.
func (j *judge) reusedOn(side, other objectstore.Hash, keys [][]byte) ([]Finding, error) {
	if len(keys) == 0 {
		return nil, nil
	}
	line, err := j.lineSince(other, side)
	if err != nil {
		return nil, err
	}
	inserted, err := j.insertedAmong(line, keys)
	if err != nil {
		return nil, err
	}

	for _, key := range inserted {
		table, cells, err := tableOfRow(key)
		if err != nil {
			return nil, err
		}
		work := j.historyOf(side, other).line
		moved, err := work.formerHolder(other, key)
		if err != nil {
			return nil, err
		}
		if moved == nil && !slices.ContainsFunc(cells, isNumber) {
			continue
		}
		isReused, err := work.isReused(other, key)
		if err != nil {
			return nil, err
		}
		if isReused {
			text := "one branch has changed the row of " + table + " with the key " + keyText(cells) +
				", but the other one has deleted or moved it, and has given its key to a new row"
			return []Finding{{Kind: Misplaced, Text: text}}, nil
		}
	}
	return nil, nil
}

// insertedAmong returns those of some sorted keys under which blocks insert a row. It keeps no change list in memory.
func (j *judge) insertedAmong(blocks []branch.Block, keys [][]byte) (inserted [][]byte, err error) {
	for _, b := range blocks {
		leaves, err := j.History.Leaves(b, objectstore.KindChangeList)
		if err != nil {
			return nil, lacking(err)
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
