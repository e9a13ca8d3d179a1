package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A cherry-pick can take an edit ahead of earlier ones. That edit does not run again when they arrive, so they would undo it. This file finds
// the rows concerned.

// undoneRows returns the rows in which earlier steps have undone a step that the target has picked. Merged has the step's result.
func (j *judge) undoneRows(s *sqlcontract.Session, e *step) ([]Row, error) {
	if !e.editsRows() || e.args == nil {
		return nil, nil
	}
	_, head, err := j.target.states(e.Block)
	if err != nil {
		return nil, err
	}
	has, err := j.hasRun(e.id)
	if err == nil && !has {
		has, err = j.foundNothingToDelete(e, head)
	}
	if err != nil || !has {
		return nil, err
	}

	var rows []Row
	err = j.eachRow(s, e, &effect{}, false, func(r rowStates) error {
		if r.a == nil || r.c == nil {
			return nil
		}
		row := r.row()
		atHead, err := j.target.rowIn(head, row)
		if err != nil {
			return ignoreUnreadable(err)
		}
		if row.Merged = j.redone(e, r, atHead); !sameRow(row.Merged, r.c) {
			rows = append(rows, row)
		}
		return nil
	})
	return rows, err
}

// foundNothingToDelete tells whether a cherry-pick has excluded a step only because the target lacked the rows that it deletes. head is the
// state of the target.
func (j *judge) foundNothingToDelete(e *step, head *prolly.Map) (bool, error) {
	changes, err := j.changesOnSource(e)
	if err != nil {
		return false, err
	}
	for _, c := range onlyData(changes) {
		_, exists, err := head.Hash(c.Key)
		if err != nil || exists || len(c.New) > 0 {
			return false, err
		}
	}

	failedOnRows := func(r sqlcontract.Receipt) bool {
		return isOmission(r) && !isRefusal(r.Code) && r.Code != sqlcontract.CodeMeaningChanged
	}
	return j.hasPickExcluded(e.id, failedOnRows)
}

// redone returns the present row with the changes of a step that earlier steps have undone. atHead is the row before the merge.
func (j *judge) redone(e *step, r rowStates, atHead []any) []any {
	if r.b == nil && atHead == nil && sameRow(r.a, r.c) {
		return nil
	}
	cells := slices.Clone(r.c)
	if r.b == nil {
		return cells
	}
	for i := range cells {
		hadResult := atHead == nil || equalCell(atHead[i], r.b[i])
		if hadResult && equalCell(r.a[i], r.c[i]) && !j.mayHaveComputed(e, r.pair, i) {
			cells[i] = r.b[i]
		}
	}
	return cells
}

// HasOvertaken tells whether the target has an edit among the candidates that changes a row of an earlier one, which is among the picks.
// Only a merge keeps the order of the two. It is also true if the target has reverted such an edit, which only a merge reports.
func (p *Past) HasOvertaken(candidates []Candidate, picks []Pick) (bool, error) {
	isRestatedDeploy, err := p.restatedDeploys(candidates)
	if err != nil || len(picks) == len(candidates) && len(isRestatedDeploy) == 0 {
		return false, err
	}
	if isReverted, err := p.hasRevertedEdit(candidates); err != nil || isReverted {
		return isReverted, err
	}

	isPicked := make(map[objectstore.Hash]bool, len(picks))
	for _, pick := range picks {
		isPicked[pick.Transaction.ID()] = !isRestatedDeploy[pick.Transaction.ID()]
	}

	rows, arriving := sourceRows{Past: p}, map[string]bool{}
	for _, c := range candidates {
		changes, err := rows.of(c.Block, c.Position)
		if err != nil {
			return false, err
		}
		changes = onlyData(changes)
		if isPicked[c.Transaction.ID()] {
			for _, change := range changes {
				arriving[string(change.Key)] = true
			}
			continue
		}

		overlaps := slices.ContainsFunc(changes, func(change sqlcontract.RowChange) bool { return arriving[string(change.Key)] })
		if isEdit := c.edits || isRestatedDeploy[c.Transaction.ID()]; !isEdit || !overlaps {
			continue
		}
		if has, err := p.hasRun(c.Transaction.ID()); err != nil || has {
			return has, err
		}
	}
	return false, nil
}

// restatedDeploys returns the ids of the deploys among the candidates that the target has restated. Those of a tracked file can change rows.
func (p *Past) restatedDeploys(candidates []Candidate) (map[objectstore.Hash]bool, error) {
	ids := map[objectstore.Hash]bool{}
	for _, c := range candidates {
		header, err := sqlcontract.DecodeHeader(c.Transaction.Data)
		if err != nil {
			return nil, err
		}
		if header.Kind != sqlcontract.KindDeploy {
			continue
		}

		isRestated, err := p.HasRestated(c.Transaction.ID())
		if err != nil {
			return nil, err
		}
		if isRestated {
			ids[c.Transaction.ID()] = true
		}
	}
	return ids, nil
}
