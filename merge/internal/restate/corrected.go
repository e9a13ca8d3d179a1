package restate

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The branch adds a user with the UNIQUE name 'ann', and later renames her to 'ann2'. Main has added an 'ann' too. The first edit breaks the
// constraint here, although its author has corrected the value since. So when a merged change breaks a constraint, this file tries it again with
// the values of the author's later edits. When the turn of these corrections comes, they bring only their other changes.

// restateCorrected restates a step with the values that later steps give its rows. done is false if there are none, or if they do not help.
func (r *Restater) restateCorrected(step *incoming.Step, effect *effects.Effect, text string) (done bool, err error) {
	corrected := *effect
	corrected.Rows = slices.Clone(effect.Rows)
	found, err := r.correctRows(step, corrected.Rows)
	if err != nil || len(found) == 0 {
		return false, err
	}

	changes, err := r.changesToWrite(step, &corrected)
	if err != nil {
		return false, err
	}
	result, err := r.runChanges(step, &corrected, changes)
	if err != nil || result.failure.Code != "" {
		return false, err
	}

	r.Comparer.Correct(found)
	requests, err := r.withPlaceholder(step, result.requests)
	if err != nil {
		return false, err
	}
	return true, r.addRestatedRows(step, &corrected, text, requests, result.made)
}

// correctRows sets Merged in the rows of a step to the values that its author has assigned later.
func (r *Restater) correctRows(step *incoming.Step, rows []tablerow.Row) (effects.Corrections, error) {
	changes, err := r.laterChanges(step, rows)
	if err != nil {
		return nil, err
	}
	found := effects.Corrections{}
	for i := range rows {
		row := &rows[i]
		if row.Merged == nil || len(row.Conflicts) > 0 {
			continue
		}
		later := changes[string(row.Key)]
		if !r.correctByDeletion(step, row, later, found) {
			r.correctCells(step, row, later, found)
		}
	}
	return found, nil
}

// correctByDeletion leaves out a new row if its author has deleted it again, and tells whether it has done so.
func (r *Restater) correctByDeletion(step *incoming.Step, row *tablerow.Row, later []laterChange, found effects.Corrections) bool {
	deletion := slices.IndexFunc(later, func(c laterChange) bool { return c.Theirs == nil })
	later = later[:deletion+1]
	needsRow := slices.ContainsFunc(later, func(c laterChange) bool { return !r.mayCorrect(c.by, step) })
	if row.Ours != nil || deletion < 0 || needsRow {
		return false
	}
	row.Merged = nil
	for _, c := range later {
		found.Add(c.by, row.Key, model.WholeRow)
	}
	return true
}

// correctCells gives each cell that a step sets the last value that its author has assigned to it.
func (r *Restater) correctCells(step *incoming.Step, row *tablerow.Row, later []laterChange, found effects.Corrections) {
	row.Merged = slices.Clone(row.Merged)
	for i := range row.Merged {
		if row.Ours != nil && sqlcontract.SameCell(row.Ours[i], row.Merged[i]) {
			continue
		}
		for _, c := range later {
			if c.Base == nil || c.Theirs == nil || !sqlcontract.SameCell(c.Base[i], row.Merged[i]) {
				break
			}
			if !sqlcontract.SameCell(c.Base[i], c.Theirs[i]) && r.mayCorrect(c.by, step) {
				row.Merged[i] = c.Theirs[i]
				found.Add(c.by, row.Key, i)
			}
		}
	}
}

// mayCorrect tells whether a later step only assigns values to rows that it names, and has the author of an earlier one.
func (r *Restater) mayCorrect(later, step *incoming.Step) bool {
	isLeftOut := r.isLeftOut(later.Unit) || r.cancelled[later.ID]
	if isLeftOut || !later.EditsRows() || later.Header.Account != step.Header.Account {
		return false
	}
	if later.Class != incoming.AdHoc {
		return true
	}
	text := later.SQL()
	readsRows := text.Queries || text.ComputesAny() || text.HasSource
	return !readsRows && !text.Calls && !text.Sweeps()
}

// A laterChange is the change of a row by a later step.
type laterChange struct {
	effects.RowStates
	by *incoming.Step
}

// laterChanges returns the changes of some rows by the steps after a step, by state key. They end at the next version of the contract, and
// at a step that the target has had before.
func (r *Restater) laterChanges(step *incoming.Step, rows []tablerow.Row) (map[string][]laterChange, error) {
	steps, err := r.laterWriters(step, rows)
	if err != nil {
		return nil, err
	}
	version, err := step.ContractAfter(step.Contract())
	if err != nil || version == nil {
		return nil, err
	}

	changes := map[string][]laterChange{}
	for _, later := range steps {
		c, err := later.ContractAfter(step.Contract())
		if err != nil || c == nil || c.Code != version.Code {
			return changes, err
		}
		isNew, err := r.areNewToTarget([]*incoming.Step{later})
		if err != nil || !isNew {
			return changes, err
		}
		err = r.Comparer.EachRow(r.session, later, &effects.Effect{}, false, func(states effects.RowStates) error {
			changes[string(states.Key)] = append(changes[string(states.Key)], laterChange{states, later})
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return changes, nil
}

// laterWriters returns the steps after a step that change one of some rows, in their order.
func (r *Restater) laterWriters(step *incoming.Step, rows []tablerow.Row) ([]*incoming.Step, error) {
	var steps []*incoming.Step
	for _, row := range rows {
		writers, err := r.Source.WritersOf(row.Key)
		if err != nil {
			return nil, err
		}
		steps = append(steps, writers...)
	}
	steps = slices.DeleteFunc(steps, func(other *incoming.Step) bool { return other.Index <= step.Index })
	slices.SortFunc(steps, func(a, b *incoming.Step) int { return a.Index - b.Index })
	return slices.Compact(steps), nil
}

// bringCorrection decides about a step some of whose changes an earlier step has brought. If the target refuses it, somebody must leave it out.
func (r *Restater) bringCorrection(step *incoming.Step) error {
	o, err := r.run(step, func([]sqlcontract.RowChange) string { return sqlcontract.Decline })
	_, isStopped := errors.AsType[*StopError](err)
	if isStopped || errors.Is(err, sqlcontract.ErrDeclined) {
		return r.restateFromSource(step, nil)
	}
	if err != nil {
		return err
	}

	isAllowed, err := r.mayRestate(step, o.Receipt)
	if err != nil {
		return err
	}
	if isAllowed && !verdict.IsRefusal(o.Receipt.Code) {
		return r.restateFromSource(step, nil)
	}
	r.Judge.Add(step, finding.Finding{Kind: model.Omitted, Text: "corrects an earlier edit, but would be excluded", Receipt: o.Receipt})
	return r.excludeAsMissing(step)
}

// withPlaceholder returns the requests, or an empty transaction in their place if a waiting step has none because a later step cancels its change.
// A clone that is restored from a backup then sees that the step is done, and does not run it without the later one.
func (r *Restater) withPlaceholder(step *incoming.Step, requests []sqlcontract.Request) ([]sqlcontract.Request, error) {
	if len(requests) > 0 || !r.Terms.IsWaiting {
		return requests, nil
	}
	request, err := r.emptyRequest(step)
	if err != nil {
		return nil, err
	}
	_, failure, err := r.tryUnsigned(request)
	if err != nil || failure.Code != "" { // its author may only call the actions of an import
		return nil, err
	}
	return []sqlcontract.Request{request}, nil
}
