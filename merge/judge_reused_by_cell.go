package merge

import "slices"

// A merge by cell takes two rows with one key for the same row. This file finds a row in which it would mix two rows, because one side
// has deleted the first and has given its number to the second.

// A mixedRow is a row that both sides have changed.
type mixedRow struct {
	key                    []byte
	takesOurs, takesTheirs bool // it has a cell that only this side has changed
}

// noteMixed remembers a row if both sides have changed it. Package plainmerge follows the rows of a plain database.
func (p *Plan) noteMixed(r Row) {
	if r.isPlain || r.Base == nil || r.Ours == nil || r.Theirs == nil {
		return
	}
	if equalRow(r.Base, r.Ours) || equalRow(r.Base, r.Theirs) {
		return
	}

	row := mixedRow{key: r.Key}
	for i, base := range r.Base {
		inOurs, inTheirs := !equalCell(base, r.Ours[i]), !equalCell(base, r.Theirs[i])
		row.takesOurs = row.takesOurs || inOurs && !inTheirs
		row.takesTheirs = row.takesTheirs || inTheirs && !inOurs
	}
	p.mixed = append(p.mixed, row)
}

// reusedByCell finds a row that would get a value which was meant for a deleted row with the same number.
func (j *judge) reusedByCell(rows []mixedRow) ([]Finding, error) {
	target, source := j.historyOf(j.Target, j.terms.Source), j.historyOf(j.terms.Source, j.Target)
	for _, row := range rows {
		table, cells, err := tableOfRow(row.key)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(cells, isNumber) {
			continue
		}

		isReused, err := row.isReused(target, source)
		if err != nil {
			return nil, err
		}
		if isReused {
			text := "one branch has changed the row of " + table + " with the key " + keyText(cells) +
				", but the other one has deleted it and has given its key to a new row"
			return []Finding{{Kind: Misplaced, Text: text}}, nil
		}
	}
	return nil, nil
}

// isReused tells whether one side has replaced the row, and the new row would take a cell from the other side.
func (row mixedRow) isReused(target, source lineHistory) (bool, error) {
	if row.takesTheirs {
		if isReused, err := target.hasReused(row.key); err != nil || isReused {
			return isReused, err
		}
	}
	if !row.takesOurs {
		return false, nil
	}
	return source.hasReused(row.key)
}

// hasReused is ownWork.isReused for the base of a history. It is fast for many rows of one table.
func (h lineHistory) hasReused(key []byte) (bool, error) {
	if isPossible, err := h.mayHaveInserted(key); err != nil || !isPossible {
		return false, err
	}
	return h.line.isReused(h.base, key)
}
