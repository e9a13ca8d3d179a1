package restate

import (
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file runs a step as its author has signed it. Success is not enough: UPDATE goods SET price = 6 WHERE id = 'jam' also succeeds if main has
// given 'jam' another key, but changes nothing. So a run takes a function, accept, that sees the changes and may undo them.

// A Replayer runs or excludes a transaction in the session of a restater. accept is that of Session.RunIf, and may be nil. If the guard
// stops the transaction, the error is a *StopError.
type Replayer func(pick model.Pick, isGuarded bool, accept func([]sqlcontract.RowChange) string) (model.Outcome, error)

// A StopError tells that the guard has stopped a step.
type StopError struct{ Cause string }

func (step *StopError) Error() string { return "the guard has stopped the transaction: " + step.Cause }

// tryReplay runs a step. If its changes need a closer look, it undoes them, and returns them with sqlcontract.ErrDeclined.
func (r *Restater) tryReplay(step *incoming.Step) (o model.Outcome, here []sqlcontract.RowChange, err error) {
	if !step.EditsRows() {
		o, err = r.run(step, nil)
		return o, nil, err
	}
	there, err := step.Changes()
	if err != nil {
		return o, nil, err
	}
	mustCompare, err := r.mustCompareRows(step, there)
	if err != nil {
		return o, nil, err
	}

	o, err = r.run(step, func(written []sqlcontract.RowChange) string {
		here = tablerow.OnlyChanged(written)
		if !mustCompare && tablerow.SameChanges(there, here) {
			return ""
		}
		return sqlcontract.Decline
	})
	return o, here, err
}

// mustCompareRows tells whether a step needs a closer look even if it makes the same changes as there, as when one of its rows has a
// choice. It also sets r.unconvertedDefault for the step.
func (r *Restater) mustCompareRows(step *incoming.Step, there []sqlcontract.RowChange) (must bool, err error) {
	if r.unconvertedDefault[step], err = r.Pairs.MissesConversion(r.session, step); err != nil {
		return false, err
	}
	usesTakenKey, err := r.Judge.UsesTakenKey(r.session, step)
	if err != nil {
		return false, err
	}
	return usesTakenKey || r.unconvertedDefault[step] || r.Comparer.Redirects(step, there) || r.concerns(there) || step.MayBringBack(there), nil
}

// bringUnguarded runs a step that the guard has checked already, or that a person has accepted, and adds it to the script.
func (r *Restater) bringUnguarded(step *incoming.Step) error {
	o, err := r.runWithoutGuard(step)
	if err != nil {
		return err
	}
	return r.addAndJudge(step, o)
}

// runWithoutGuard is run for a step that the guard need not check.
func (r *Restater) runWithoutGuard(step *incoming.Step) (model.Outcome, error) {
	r.isUnguarded = true
	defer func() { r.isUnguarded = false }()
	return r.run(step, nil)
}

// run runs a step, or the transactions that adopt it.
func (r *Restater) run(step *incoming.Step, accept func([]sqlcontract.RowChange) string) (model.Outcome, error) {
	if r.adoptions[step.ID] != nil && step.Args != nil {
		return r.runAdopted(step, accept)
	}
	return r.runOriginal(step, accept)
}

// runOriginal runs a step as it was signed.
func (r *Restater) runOriginal(step *incoming.Step, accept func([]sqlcontract.RowChange) string) (model.Outcome, error) {
	return r.replay(step.Pick, !r.isUnguarded, accept)
}
