package judge

import (
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/rules"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Both sides set a price to 5, and a later step of the branch sets it to 6. The replay of that step changes 5 to 6 as on the source, so its
// effect shows no conflict. Yet it overwrites a change of main that its author never saw. The same holds if both sides insert equal rows,
// called twins, and the branch later deletes its own. The Comparer remembers such cells and rows, and this file finds the later step.

// judgeAgreedCells adds a finding if a statement or a stored file assigns another value to a cell on which both sides had agreed, or deletes its row.
func (j *Judge) judgeAgreedCells(e *incoming.Step, changes []sqlcontract.RowChange) error {
	assignsCells := e.Class == incoming.AdHoc || e.Class == incoming.StoredFile
	if !assignsCells || !j.Terms.Contained.IsZero() {
		return nil
	}
	var rows []tablerow.Row
	for _, c := range changes {
		for _, row := range j.comparer.AgreedCells(c.Key) {
			cells, isUndone, err := j.undoesAgreement(e, row, c)
			if tablerow.IgnoreUnreadable(err) != nil {
				return err
			}
			if isUndone {
				row.Theirs = cells
				rows = append(rows, row)
				break
			}
		}
	}

	if len(rows) > 0 {
		text := "would overwrite a value that " + j.Terms.Target + " has set too"
		j.Add(e, finding.Finding{Kind: model.Dropped, Text: text, Rows: rows})
	}
	return nil
}

// undoesAgreement tells whether a change replaces the agreed cell or deletes its row, and returns the row after it.
func (j *Judge) undoesAgreement(e *incoming.Step, agreed tablerow.Row, c sqlcontract.RowChange) (cells []any, undoes bool, err error) {
	change, err := tablerow.ReadChange(agreed.Table, c)
	if err != nil || change.Old == nil {
		return nil, false, err
	}
	i := agreed.Conflicts[0].Column
	column := agreed.Table.Columns[agreed.Table.Values[i]]
	moves, err := e.FactsOfMoves()
	if err != nil {
		return nil, false, err
	}
	written := moves.Before(agreed.KeyThere)
	isDeleted := change.New == nil && (written == nil || written.To == nil)
	isAssigned := change.New != nil && change.Sets(i) && (e.Class == incoming.StoredFile || e.SQL().Assigns(column.Name))
	if !isDeleted && !isAssigned || !sqlcontract.SameCell(change.Old[i], agreed.Ours[i]) {
		return nil, false, nil
	}
	if isAssigned {
		if wins, err := j.winsByRule(agreed, i, change.New[i]); err != nil || wins {
			return nil, false, err
		}
	}
	isSet, err := j.targetHasSet(e, agreed, column)
	return change.New, isSet, err
}

// winsByRule tells whether the rule of an agreed cell prefers a new value of the source.
func (j *Judge) winsByRule(agreed tablerow.Row, i int, value any) (bool, error) {
	rule, err := j.RuleOf(agreed, i)
	if err != nil {
		return false, err
	}
	leaveOpen := func(string, rules.Cell) (any, bool, error) { return nil, false, nil }
	result, conflict, err := rule.Settle(rules.Cell{Base: agreed.Base[i], Ours: agreed.Ours[i], Theirs: value}, "", leaveOpen)
	return conflict == "" && sqlcontract.SameCell(result, value), err
}

// targetHasSet tells whether the target has changed a cell of a row by an unseen write other than a deploy.
func (j *Judge) targetHasSet(e *incoming.Step, agreed tablerow.Row, column sqlcontract.Column) (bool, error) {
	writes, err := j.Target.UnseenWrites(e.Block, agreed.Key)
	if err != nil {
		return false, err
	}
	for _, write := range writes {
		if write.Header.Kind == sqlcontract.KindDeploy {
			continue
		}
		name, err := j.ColumnChangedBy(write, agreed.Contract, agreed.Table, column)
		if err != nil || name != "" {
			return name != "", err
		}
	}
	return false, nil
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
	j.Add(e, finding.Finding{Kind: model.Dropped, Text: "would delete a row that " + j.Terms.Target + " has inserted too", Rows: rows})
	return nil
}
