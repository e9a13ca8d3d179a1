package merge

import (
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A statement may give a cell the value that the target happens to have too. A later assignment then seems to do the same on both sides, but it
// overwrites a change that its author never saw.

// noteAgreedCells notes the cells of a row that a statement has changed to the values of the target, as conflicts.
func (j *judge) noteAgreedCells(e *step, r rowStates) {
	if r.a == nil || r.b == nil || r.c == nil || r.d == nil || j.sweeps(e) {
		return
	}
	for i := range r.a {
		isAgreed := !equalCell(r.a[i], r.b[i]) && equalCell(r.b[i], r.c[i]) && equalCell(r.c[i], r.d[i])
		if isAgreed {
			row := r.row()
			row.Conflicts = []Conflict{{Kind: KindCell, Column: i}}
			j.agreed[string(r.key)] = append(j.agreed[string(r.key)], row)
		}
	}
}

// judgeAgreedCells adds a finding if a step assigns another value to such a cell.
func (j *judge) judgeAgreedCells(e *step, changes []sqlcontract.RowChange) error {
	if len(j.agreed) == 0 || e.class != adHoc || !j.terms.Contained.IsZero() {
		return nil
	}
	var rows []Row
	for _, c := range changes {
		for _, row := range j.agreed[string(c.Key)] {
			cells, err := j.overwritingCells(e, row, c)
			if ignoreUnreadable(err) != nil {
				return err
			}
			if cells != nil {
				row.Theirs = cells
				rows = append(rows, row)
				break
			}
		}
	}
	if len(rows) > 0 {
		text := "would overwrite a value that " + j.terms.Target + " has set too"
		j.add(e, Finding{Kind: Dropped, Text: text, Rows: rows, listed: true})
	}
	return nil
}

// overwritingCells returns the row after a change that overwrites its agreed cell. For any other change it returns nil.
func (j *judge) overwritingCells(e *step, agreed Row, c sqlcontract.RowChange) ([]any, error) {
	old, err := decodeCells(agreed.Table, c.Old)
	if old == nil {
		return nil, err
	}
	new, err := decodeCells(agreed.Table, c.New)
	if new == nil {
		return nil, err
	}

	i := agreed.Conflicts[0].Column
	column := agreed.Table.Columns[agreed.Table.Values[i]]
	if !j.textOf(e).Assigns(column.Name) || !equalCell(old[i], agreed.Ours[i]) || equalCell(old[i], new[i]) {
		return nil, nil
	}
	writes, err := j.target.unseenWrites(e.Block, c.Key)
	if err != nil {
		return nil, err
	}
	for _, write := range writes {
		if write.header.Kind == sqlcontract.KindDeploy {
			continue
		}
		name, err := j.columnChangedBy(write, agreed.Contract, agreed.Table, column)
		if err != nil {
			return nil, err
		}
		if name != "" {
			return new, nil
		}
	}
	return nil, nil
}
