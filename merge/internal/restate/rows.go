package restate

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/judge"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file restates one edit, once its rows are merged with those of the target. The branch sets the price and the stock of 'tea', and main has
// set another price. The stock arrives. The price is a conflict, and keeps main's value until somebody chooses. The script gets the original as an
// excluded step, followed by a request that writes the merged row.

// restateRows puts the merged change of a step in its place. text is for its receipt, unless choices or lost columns call for another.
func (r *Restater) restateRows(step *incoming.Step, effect *effects.Effect, text string) error {
	conflict, isFound, err := r.findUnitConflict(step, effect)
	if err != nil {
		return err
	}
	if isFound {
		if effect.IsTangled {
			delete(r.accepts, step.Unit) // no choice makes its merged rows right
		}
		r.Judge.Add(step, conflict)
		return r.excludeAsMissing(step)
	}

	resolved, err := r.finalizeRows(step, effect)
	if err != nil {
		return err
	}
	changes, err := r.changesToWrite(step, effect)
	if err != nil {
		return err
	}

	replayIsRight := effect.Here != nil && !resolved.open && tablerow.SameChanges(changes, tablerow.OnlyData(effect.Here))
	if replayIsRight {
		return r.runAsChosen(step, effect)
	}
	isUnasked := !resolved.open && !resolved.chosen
	if len(changes) == 0 && isUnasked && step.Class == incoming.AdHoc && step.SQL().Calls {
		return r.bringEventsOnly(step, effect)
	}

	switch {
	case resolved.chosen:
		text = verdict.RestatedWithChoicesText
	case len(effect.LostColumns) > 0 && text == verdict.RestatedText:
		text = verdict.RestatedWithDropsText
	}
	return r.writeMergedChange(step, effect, changes, text, resolved)
}

// findUnitConflict returns a finding if no choice about single cells or rows can bring a step.
func (r *Restater) findUnitConflict(step *incoming.Step, effect *effects.Effect) (f finding.Finding, isFound bool, err error) {
	cannotSpare, err := judge.CannotSpareRows(step, effect)
	if err != nil {
		return f, false, err
	}
	effect.IsTangled = effect.IsTangled || cannotSpare
	if effect.IsTangled {
		return r.Judge.TangledFinding(), true, nil
	}
	if effect.IsTranslated {
		f, isFound, err = r.Judge.FindUnreachable(r.session, step)
	} else if !r.accepts[step.Unit] {
		f, isFound, err = r.Judge.FindRenamed(r.session, step, effect)
	}
	if isFound || err != nil {
		return f, isFound, err
	}
	if f, isFound, err = r.findReplacedRelative(step, effect); isFound || err != nil {
		return f, isFound, err
	}
	if f, isFound, err = r.findLostDifference(step, effect); isFound || err != nil {
		return f, isFound, err
	}
	f, isFound = r.findTakenNumber(step, effect)
	return f, isFound, nil
}

// finalizeRows gives the rows of an effect their final values by the choices, and adds the other rows that these choices involve.
func (r *Restater) finalizeRows(step *incoming.Step, effect *effects.Effect) (resolution, error) {
	if err := r.addNewChildConflicts(step, effect); err != nil {
		return resolution{}, err
	}
	if err := r.addRepairs(step, effect); err != nil {
		return resolution{}, err
	}
	if err := r.offerBoth(step, effect.Rows); err != nil {
		return resolution{}, err
	}

	resolved, err := r.resolve(step, effect.Rows)
	if err != nil {
		return resolution{}, err
	}
	resolved.chosen = resolved.chosen || r.insertsElsewhere(step, effect.Rows)
	r.joinChosenMoves(step, effect.Rows)
	if err := r.noteChoices(step, effect.Rows); err != nil {
		return resolution{}, err
	}

	ownRows := len(effect.Rows)
	if err := r.returnParents(step, effect, r.accepts[step.Unit]); err != nil {
		return resolution{}, err
	}
	resolved.chosen = resolved.chosen || len(effect.Rows) > ownRows // a parent returns only by choice
	return resolved, r.resetTotals(step, effect.Rows)
}

// changesToWrite returns the merged change of an effect, without the deletions that would take the relatives of a kept row.
func (r *Restater) changesToWrite(step *incoming.Step, effect *effects.Effect) ([]sqlcontract.RowChange, error) {
	changes, err := mergedChanges(effect)
	if err != nil {
		return nil, err
	}
	return r.spareRelatives(step, effect, changes)
}

// writeMergedChange makes the merged changes of a step in the session, and adds the step to the script.
func (r *Restater) writeMergedChange(
	step *incoming.Step, effect *effects.Effect, changes []sqlcontract.RowChange, text string, resolved resolution,
) error {
	result, err := r.runChanges(step, effect, changes)
	if err != nil {
		return err
	}
	if r.Comparer.IsCorrected(step) || resolved.open { // a later step may end an open conflict
		if result.requests, err = r.withPlaceholder(step, result.requests); err != nil {
			return err
		}
	}

	if result.failure.Code != "" {
		return r.bringFailedChange(step, effect, result, text, resolved)
	}
	return r.addRestatedRows(step, effect, text, result.requests, result.made)
}

// bringFailedChange decides about a step whose merged change fails. If somebody has accepted it and its replay succeeds, it runs as it
// was signed. Otherwise it is excluded with a finding, unless its author's later corrections help.
func (r *Restater) bringFailedChange(step *incoming.Step, effect *effects.Effect, result attempt, text string, resolved resolution) error {
	hasWritten := len(result.made) > 0 // the session cannot take that back, so the step must be left out
	if hasWritten {
		delete(r.accepts, step.Unit)
	}
	replaySucceeds := effect.Here != nil && !hasWritten
	if r.accepts[step.Unit] && replaySucceeds {
		return r.bringUnguarded(step)
	}
	if verdict.BreaksConstraint(result.failure) && !hasWritten {
		if done, err := r.restateCorrected(step, effect, text); done || err != nil {
			return err
		}
	}

	if err := r.addUnmergeable(step, effect, result.failure, resolved); err != nil {
		return err
	}
	r.exclude(step)
	r.Judge.NoteRunsIfAccepted(step, replaySucceeds)
	return r.Judge.Miss(r.session, step, result.failure)
}

// addUnmergeable adds the finding for a step whose merged change fails. If the step has an open conflict, the finding waits for Conclude, because a
// choice may end the failure.
func (r *Restater) addUnmergeable(step *incoming.Step, effect *effects.Effect, failure sqlcontract.Receipt, settled resolution) (err error) {
	f := finding.Finding{Kind: model.Omitted, Text: "cannot be merged with the rows of " + r.Terms.Target, Receipt: failure, Rows: effect.Troubled}
	if settled.chosen {
		f.Text += " and the values that were chosen"
	}
	if failure.Code == fault.ForeignKeyViolation && !r.accepts[step.Unit] {
		if f.IfAccepted, err = r.offerParents(step, effect); err != nil {
			return err
		}
	}

	if failure.Code == fault.UniqueViolation {
		joinable, err := r.rowsWithRivals(step, effect.Rows)
		if err != nil {
			return err
		}
		if len(joinable) > 0 {
			f.Rows = joinable
		}
	}

	if settled.open {
		r.deferred = append(r.deferred, failedStep{step, f})
	} else {
		r.addFailure(failedStep{step, f})
	}
	return nil
}

// A failedStep is a step whose merged change fails.
type failedStep struct {
	*incoming.Step
	finding finding.Finding
}

// addFailure adds the finding of a failed step. Accepting it helps only if its unit has other steps that can arrive.
func (r *Restater) addFailure(failed failedStep) {
	if len(failed.Unit.Steps) == 1 {
		r.addUnacceptable(failed.Step, failed.finding)
	} else {
		r.Judge.Add(failed.Step, failed.finding)
	}
}

// addUnacceptable adds a finding that stays even if somebody accepts the loss, because nothing would arrive.
func (r *Restater) addUnacceptable(step *incoming.Step, f finding.Finding) {
	delete(r.accepts, step.Unit)
	r.Judge.Add(step, f)
}

// bringEventsOnly decides about a step with a CALL or an EMIT whose merged change is empty. Restating would drop its events.
func (r *Restater) bringEventsOnly(step *incoming.Step, effect *effects.Effect) error {
	if r.accepts[step.Unit] {
		return r.bringUnguarded(step)
	}
	text := "has a CALL or an EMIT, so it cannot arrive without its changes of rows"
	r.Judge.Add(step, finding.Finding{Kind: model.Omitted, Text: text, Receipt: effect.Failure, Rows: effect.Troubled})
	r.Judge.NoteRunsIfAccepted(step, effect.Here != nil)
	return r.excludeAsMissing(step)
}

// runAsChosen runs a step as it was signed, after somebody has chosen all of its values.
func (r *Restater) runAsChosen(step *incoming.Step, effect *effects.Effect) error {
	o, err := r.runWithoutGuard(step)
	if err != nil {
		return err
	}
	r.addStep(Step{Pick: step.Pick, Included: !o.IsExcluded(), choices: r.stepChoices[step]}, o)
	return r.Judge.Arrive(r.session, step, effect)
}

// addRestatedRows adds a step to the script whose merged change the requests have made.
func (r *Restater) addRestatedRows(
	step *incoming.Step, effect *effects.Effect, text string, requests []sqlcontract.Request, made []sqlcontract.RowChange,
) error {
	for _, row := range effect.Rows {
		isInserted := row.Ours == nil && row.Merged != nil
		isChosen := row.Base == nil && row.Merged != nil && tablerow.Same(row.Merged, row.Theirs) && r.choices[string(row.Key)] != nil
		if isInserted || row.IsRekeyed || isChosen {
			r.restatedRows[string(row.Key)] = true
		}
	}
	r.noteInserted(effect.Unchanged)

	collides := slices.ContainsFunc(effect.Rows, func(row tablerow.Row) bool { return len(row.Conflicts) > 0 })
	if len(requests) == 0 && !collides && text == verdict.RestatedText && r.adoptions[step.ID] == nil {
		text = verdict.NeedlessText
	}
	r.addRestated(step, text, requests, made)

	if err := r.returnChildren(step, effect); err != nil {
		return err
	}
	effect.Here = made
	return r.Judge.Arrive(r.session, step, effect)
}

// mergedChanges returns the merged change of an effect, in key order.
func mergedChanges(effect *effects.Effect) ([]sqlcontract.RowChange, error) {
	changes := tablerow.OnlyData(effect.Unchanged)
	for _, row := range effect.Rows {
		if tablerow.Same(row.Merged, row.Ours) && !row.IsRekeyed {
			continue
		}
		change := sqlcontract.RowChange{Key: row.Key, Old: row.Stored}
		if row.Merged != nil {
			var err error
			if change.New, err = row.Table.AppendRow(nil, row.Merged); err != nil {
				return nil, err
			}
		}
		if !bytes.Equal(change.Old, change.New) { // a moved row may take the place of an equal one
			changes = append(changes, change)
		}
	}
	slices.SortFunc(changes, func(a, b sqlcontract.RowChange) int { return bytes.Compare(a.Key, b.Key) })
	return changes, nil
}
