package restate

import (
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file decides about a step whose replay does not do what it did on the source. There is one function for each way in which that can happen.
// Say that the branch runs UPDATE goods SET price = 6 WHERE id = 7:
//
//   - If main has deleted row 7 and given its number to a new row, the guard stops the step: bringStopped.
//   - If main has set another price, the step succeeds with another change, which the merge examines: bringChanged.
//   - If main has renamed the column, the step fails: bringExcluded.

// bringStopped decides about a step that the guard has stopped, because a key means another row here.
func (r *Restater) bringStopped(step *incoming.Step, cause string) error {
	there, err := step.Changes()
	if err != nil {
		return err
	}
	wasSettled, err := r.Comparer.ChangesSettledRow(step)
	if err != nil {
		return err
	}
	switch {
	case r.accepts[step.Unit] && !r.Comparer.UsesPlacedRow(step):
		return r.bringUnguarded(step)
	case step.EditsRows() && (wasSettled || r.Comparer.Redirects(step, there)):
		return r.restateFromSource(step, nil)
	}
	r.Judge.Add(step, finding.Finding{Kind: model.Misplaced, Text: "would have another meaning: " + cause})
	return r.excludeAsMissing(step)
}

// bringChanged decides about a step that has succeeded, but whose changes here were undone for a closer look.
func (r *Restater) bringChanged(step *incoming.Step, here []sqlcontract.RowChange) error {
	there, err := step.Changes()
	if err != nil {
		return err
	}

	// In these cases the replay shows nothing that the changes on the source do not.
	if r.unconvertedDefault[step] {
		r.Comparer.Convert(step)
		return r.restateFromSource(step, nil)
	}
	if r.Comparer.Redirects(step, there) { // it means a row for which one choice decides about all later steps
		return r.restateFromSource(step, nil)
	}
	mayReachOtherRows := step.Class == incoming.AdHoc || step.Removes() // the removal of an import can cascade
	if r.concerns(there) && (!mayReachOtherRows || tablerow.SameChanges(there, here)) {
		return r.restateFromSource(step, nil)
	}

	effect, err := r.Comparer.Compare(r.session, step, here)
	if err != nil {
		return err
	}
	r.markCopied(effect)
	return r.bringCompared(step, effect, there)
}

// bringCompared goes on from bringChanged, with the effect of the replay.
func (r *Restater) bringCompared(step *incoming.Step, effect *effects.Effect, there []sqlcontract.RowChange) error {
	hitsOtherRows := effect.OtherRows && effect.Overwrites && !step.Sweeps()
	missingInserter := r.Judge.MissingInserterOf(there)
	if missingInserter != nil && hitsOtherRows && !r.accepts[step.Unit] {
		r.Judge.AddDependent(step, missingInserter, "would change other rows in the place of its own")
		return r.excludeAsMissing(step)
	}

	followsMoves, err := r.followsMoves(step, effect)
	if err != nil {
		return err
	}
	mistakesRow := effect.Stranger != nil // the replay takes a new row for a deleted one with the same key
	if !mistakesRow && (effect.OtherParent || r.takesSkippedRow(step, effect, there) || followsMoves) {
		return r.restateFromSource(step, nil)
	}

	// If the rows cannot be merged, or need not be, the step runs as it is, and the judge reports what is wrong with that.
	isHarmless := len(effect.Troubled) == 0 && !r.concerns(there)
	if mistakesRow || effect.IsTangled || isHarmless {
		return r.bringUnguarded(step)
	}

	r.deferOtherRows(step, effect, there)
	skipsRow := effect.SkipsUnfit && !step.Sweeps()
	dropsRow := effect.Unfit != "" && step.Class != incoming.AdHoc // its merged change lacks the row
	if skipsRow || dropsRow {
		r.Judge.AddSkipped(step, effect)
	}
	return r.restateRows(step, effect, verdict.RestatedText)
}

// bringExcluded decides about a step that has failed. A call, a commit and a step that was refused for lack of a right stay excluded.
func (r *Restater) bringExcluded(step *incoming.Step, o model.Outcome) error {
	switch {
	case r.Source.IsRevert(step.Header):
		return r.bringExcludedRevert(step, o)
	case step.Class == incoming.Action, step.Class == incoming.Tracked, verdict.IsRefusal(o.Receipt.Code):
		return r.addAndJudge(step, o)
	case step.Class == incoming.Deployment:
		return r.restateDeploy(step, o)
	}

	allowed, err := r.mayRestate(step, o.Receipt)
	if err != nil {
		return err
	}
	isIdle, err := step.HasChangedNothing()
	if err != nil {
		return err
	}

	mayHaveArrived := r.Terms.IsWaiting && !verdict.IsStale(o.Receipt.Code) && (allowed || isIdle)
	if mayHaveArrived && !r.Comparer.UsesPlacedRow(step) {
		arrived, err := r.Judge.HasArrived(r.session, step)
		if err != nil {
			return err
		}
		if arrived {
			return r.bringArrived(step, o)
		}
	}

	if allowed {
		return r.restateExcluded(step, o, isIdle)
	}
	if r.Comparer.IsConverted(step) {
		text := "could be converted, but its author lacks the role to write " + step.Contract()
		r.Judge.Add(step, finding.Finding{Kind: model.Omitted, Text: text})
	}
	return r.addAndJudge(step, o)
}

// restateExcluded tries to bring a failed edit that may be restated: first by its SQL, then by the rows that it changed on the source.
// isIdle tells that it changed none.
func (r *Restater) restateExcluded(step *incoming.Step, o model.Outcome, isIdle bool) error {
	isRedirected, err := r.usesRedirected(step)
	if err != nil {
		return err
	}
	if step.Class == incoming.AdHoc && !isRedirected && !r.Comparer.UsesPlacedRow(step) {
		if done, err := r.signAgain(step, o.Receipt); done || err != nil {
			return err
		}
		if done, err := r.signForOtherKey(step, o.Receipt); done || err != nil {
			return err
		}
	}
	if r.session.IsUndecided(step.ID) {
		return r.excludeUndecided(step, o)
	}

	needsItsSQL := step.Class == incoming.AdHoc && (step.SQL().Calls || step.Unit.Migrates() && !r.accepts[step.Unit])
	hasNothingToRestate := step.Class == incoming.AdHoc && isIdle && !r.Terms.IsWaiting
	if needsItsSQL || hasNothingToRestate {
		return r.addAndJudge(step, o)
	}
	return r.restateFromSource(step, &o)
}

// bringArrived decides about a waiting step that fails although the target has all that it would bring. An import is done then. The author
// of a statement must choose, because two equal rows may be two sales of one seat. That does not hold if it has changed nothing.
func (r *Restater) bringArrived(step *incoming.Step, o model.Outcome) error {
	isIdle, err := step.HasChangedNothing()
	if err != nil {
		return err
	}
	if step.Class == incoming.AdHoc && !isIdle && !r.accepts[step.Unit] {
		return r.addAndJudge(step, o)
	}
	r.addNeedless(step)
	return nil
}
