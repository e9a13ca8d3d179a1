package judge

import (
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Both sides set a price to 5, and a later step of the branch sets it to 6. The replay of that step changes 5 to 6 as on the source, so its
// effect shows no conflict. Yet it overwrites a change of main that its author never saw. The same holds if both sides insert equal rows,
// called twins, and the branch later deletes its own. The Comparer remembers such cells and rows, and this file finds the later step.

// judgeAgreedCells adds a finding if a statement assigns another value to a cell on which both sides had agreed.
func (j *Judge) judgeAgreedCells(e *incoming.Step, changes []sqlcontract.RowChange) error {
	if e.Class != incoming.AdHoc || !j.Terms.Contained.IsZero() {
		return nil
	}
	var rows []tablerow.Row
	for _, c := range changes {
		for _, row := range j.comparer.AgreedCells(c.Key) {
			cells, err := j.overwritingCells(e, row, c)
			if tablerow.IgnoreUnreadable(err) != nil {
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
		text := "would overwrite a value that " + j.Terms.Target + " has set too"
		j.Add(e, finding.Finding{Kind: model.Dropped, Cause: finding.AgreedCell, Text: text, Rows: rows})
	}
	return nil
}

// overwritingCells returns the row after a change, if that assigns another value to the agreed cell, and the target has set that cell by an
// unseen write other than a deploy. Otherwise it returns nil.
func (j *Judge) overwritingCells(e *incoming.Step, agreed tablerow.Row, c sqlcontract.RowChange) ([]any, error) {
	old, err := tablerow.Decode(agreed.Table, c.Old)
	if old == nil {
		return nil, err
	}
	new, err := tablerow.Decode(agreed.Table, c.New)
	if new == nil {
		return nil, err
	}

	i := agreed.Conflicts[0].Column
	column := agreed.Table.Columns[agreed.Table.Values[i]]
	if !e.SQL().Assigns(column.Name) || !sqlcontract.SameCell(old[i], agreed.Ours[i]) || sqlcontract.SameCell(old[i], new[i]) {
		return nil, nil
	}
	writes, err := j.Target.UnseenWrites(e.Block, c.Key)
	if err != nil {
		return nil, err
	}
	for _, write := range writes {
		if write.Header.Kind == sqlcontract.KindDeploy {
			continue
		}
		name, err := j.ColumnChangedBy(write, agreed.Contract, agreed.Table, column)
		if err != nil {
			return nil, err
		}
		if name != "" {
			return new, nil
		}
	}
	return nil, nil
}

// judgeTwins adds a finding if a step deletes a twin, because the row that it removes here is the target's.
func (j *Judge) judgeTwins(e *incoming.Step, changes []sqlcontract.RowChange) error {
	if !e.EditsRows() {
		return nil
	}
	var rows []tablerow.Row
	for _, c := range changes {
		row, isTwin := j.comparer.TwinAt(c.Key)
		if !isTwin || len(c.New) > 0 {
			continue
		}
		isUnseen, err := j.Target.IsEdited(e.Block, false, c.Key)
		if err != nil {
			return err
		}
		if isUnseen {
			row.Theirs = nil
			rows = append(rows, tablerow.InConflict(row, model.KindRow))
		}
	}
	if len(rows) == 0 {
		return nil
	}

	hasRun, err := j.Target.HasRun(e.Header.Action)
	if err != nil {
		return err
	}
	if hasRun && j.comparer.MovesRows(e) { // both sides have converted the keys
		u := j.progressOfUnit(e.Unit)
		u.repeatedBy, u.repeated = e, rows
		return nil
	}
	j.Add(e, finding.Finding{Kind: model.Dropped, Cause: finding.DeletedTwin, Text: "would delete a row that " + j.Terms.Target + " has inserted too", Rows: rows})
	return nil
}
