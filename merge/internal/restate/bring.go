package restate

import (
	"errors"

	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file chooses the path of each step. Most steps are replayed, and the result of the replay decides. But a step must not simply run if, for
// example, an earlier cherry-pick has brought it already, or somebody has chosen to leave it out. Those cases come first.

// bring decides about one step. It handles the steps that need no verdict of their own, and passes the others to bringNew.
func (r *Restater) bring(step *incoming.Step) error {
	status, err := r.Past.Status(r.session, step.Transaction)
	if err != nil {
		return err
	}
	if step.Header.OfMerge() {
		return r.repeatChoices(step)
	}
	isRetry, err := r.Source.IsRetry(r.session, step.Pick, status)
	if err != nil {
		return err
	}

	hasVerdict := status != 0
	picksExcluded := r.Terms.Source.IsZero() && status == sqlcontract.StatusExcluded // a cherry-pick may try it again
	if hasVerdict && !isRetry && !picksExcluded {
		return r.bringKnown(step)
	}
	if r.cancelled[step.ID] {
		r.addNeedless(step)
		return nil
	}

	if err := r.noteAdoption(step, isRetry); err != nil {
		return err
	}
	return r.bringNew(step)
}

// bringNew decides about a step that needs a verdict. It is replayed unless a choice or another transaction has decided about its change.
func (r *Restater) bringNew(step *incoming.Step) error {
	if r.isLeftOut(step.Unit) {
		return r.leaveOut(step)
	}
	isUnrecorded, err := r.Past.RepeatsUnrecorded(step.Pick)
	if err != nil {
		return err
	}
	if isUnrecorded {
		return r.bringRepeated(step)
	}

	file, err := r.restatedFileOf(step)
	if err != nil {
		return err
	}
	if file != nil {
		return r.bringCommit(file, step)
	}

	_, isRestatement := step.Header.Restates()
	mayRepeat := step.Class != incoming.Action || isRestatement || r.adoptions[step.ID] != nil
	if mayRepeat {
		repeats, err := r.Past.HasChangeOf(step.Pick)
		if err != nil {
			return err
		}
		if repeats {
			return r.bringRepeated(step)
		}
	}
	if isSkipped, err := r.skipBaseless(step); err != nil || isSkipped {
		return err
	}
	if err := r.Comparer.ForgetReplaced(step); err != nil {
		return err
	}
	if isStopped, err := r.stopAtLostRow(step); err != nil || isStopped {
		return err
	}
	if err := r.placeRows(step); err != nil {
		return err
	}
	if r.Comparer.IsCorrected(step) {
		return r.bringCorrection(step)
	}

	// A step that has not arrived may have passed a key from one row to another. Here that key still names the first row.
	usesPassedKey, err := r.Judge.HandedOver(r.session, step)
	if err != nil {
		return err
	}
	if usesPassedKey {
		delete(r.accepts, step.Unit) // accepting it would change another row
		return r.excludeAsMissing(step)
	}
	return r.bringByReplay(step)
}

// bringByReplay runs a step as it was signed, and decides by the result.
func (r *Restater) bringByReplay(step *incoming.Step) error {
	outcome, here, err := r.tryReplay(step)
	stop, isStopped := errors.AsType[*StopError](err)
	isDeclined := errors.Is(err, sqlcontract.ErrDeclined)
	if err != nil && !isStopped && !isDeclined {
		return err
	}
	hasVerdict := err == nil
	if hasVerdict {
		if err := r.noteNeedsCancelled(step, outcome); err != nil {
			return err
		}
	}
	if hasVerdict && !outcome.IsExcluded() {
		return r.addAndJudge(step, outcome)
	}

	follows, err := r.followsSource(step, outcome.Receipt)
	switch {
	case err != nil:
		return err
	case follows:
		r.addRestated(step, verdict.RestatedText, nil, nil)
		return nil
	case isStopped:
		return r.bringStopped(step, stop.Cause)
	case isDeclined:
		return r.bringChanged(step, here)
	}

	if isSkipped, err := r.skipRevertOfCall(step); err != nil || isSkipped {
		return err
	}
	return r.bringExcluded(step, outcome)
}

// followsSource tells whether RestoreSource will bring the rows of a step that does not run as it did on the source. That must not get round
// a refusal, or drop the events of a call.
func (r *Restater) followsSource(step *incoming.Step, failure sqlcontract.Receipt) (bool, error) {
	if !r.input.FollowsSource || !step.EditsRows() || step.SQL().Calls || verdict.IsRefusal(failure.Code) {
		return false, nil
	}
	return r.authorMayWrite(step)
}

// isLeftOut tells whether somebody has chosen to leave a unit out.
func (r *Restater) isLeftOut(unit *incoming.Unit) bool {
	isAccepted, isChosen := r.accepts[unit]
	return isChosen && !isAccepted
}

// leaveOut excludes a step by choice. A migration that the target has run too is an exception: the rows that this merge has brought are not
// converted yet, so it is restated for them alone.
func (r *Restater) leaveOut(step *incoming.Step) error {
	repeats, err := r.repeatsMigration(step.Unit)
	if err != nil {
		return err
	}
	if repeats && step.Class == incoming.AdHoc {
		effect, err := r.Comparer.MergeRows(r.session, step, nil)
		if err != nil {
			return err
		}
		if effect.Rows = r.ownUpdates(effect.Rows); len(effect.Rows) > 0 {
			return r.restateRows(step, effect, verdict.RestatedWithChoicesText)
		}
	}

	receipt := r.exclude(step)
	if repeats || step.Args == nil {
		return nil
	}
	return r.Judge.Miss(r.session, step, receipt)
}

// repeatsMigration tells whether a unit is a migration, and the target has run one of its statements by itself.
func (r *Restater) repeatsMigration(u *incoming.Unit) (bool, error) {
	for _, step := range u.Steps {
		if step.Class != incoming.AdHoc || !u.Migrates() {
			continue
		}
		if has, err := r.Target.HasRun(step.Header.Action); has || err != nil {
			return has, err
		}
	}
	return false, nil
}

// ownUpdates returns the rows that earlier steps have brought and that the merged change updates, without their conflicts.
func (r *Restater) ownUpdates(rows []tablerow.Row) []tablerow.Row {
	var own []tablerow.Row
	for _, row := range rows {
		row.Conflicts = nil
		if r.brought[string(row.Key)] && row.Ours != nil && row.Merged != nil && !tablerow.Same(row.Merged, row.Ours) {
			own = append(own, row)
		}
	}
	return own
}
