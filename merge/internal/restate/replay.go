package restate

import (
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file runs a step as its author has signed it.

// A Replayer runs or excludes a transaction in the session of a restater. accept is that of Session.RunIf, and may be nil. If the guard
// stops the transaction, the error is a *StopError.
type Replayer func(pick model.Pick, isGuarded bool, accept func([]sqlcontract.RowChange) string) (model.Outcome, error)

// A StopError tells that the guard has stopped a step.
type StopError struct{ Cause string }

func (e *StopError) Error() string { return "the guard has stopped the transaction: " + e.Cause }

// try runs a step. If its changes need a closer look, it undoes them, and returns them with sqlcontract.ErrDeclined.
func (r *Restater) try(e *incoming.Step) (o model.Outcome, held []sqlcontract.RowChange, err error) {
	if !e.EditsRows() {
		o, err = r.run(e, nil)
		return o, nil, err
	}
	there, err := e.Changes()
	if err != nil {
		return o, nil, err
	}
	if r.unconvertedDefault[e], err = r.Pairs.MissesConversion(r.s, e); err != nil {
		return o, nil, err
	}
	usesTakenKey, err := r.Judge.UsesTakenKey(r.s, e)
	if err != nil {
		return o, nil, err
	}
	isDecided := usesTakenKey || r.unconvertedDefault[e] || r.Comparer.Redirects(e, there) || r.concerns(there) || e.MayBringBack(there)
	isRevoked, err := r.Comparer.HasRevokedDeletion(r.s, e)
	if err != nil {
		return o, nil, err
	}
	mayDiffer := e.Class == incoming.AdHoc && !r.Terms.Careful && !isRevoked
	if mayDiffer {
		doublesRow, err := r.Comparer.UpsertsMovedRow(r.s, e)
		if err != nil {
			return o, nil, err
		}
		mayDiffer = !doublesRow
	}

	o, err = r.run(e, func(written []sqlcontract.RowChange) string {
		if held = tablerow.OnlyChanged(written); !isDecided && (mayDiffer || tablerow.SameChanges(there, held)) {
			return ""
		}
		return sqlcontract.Decline
	})
	return o, held, err
}

// run runs a step, or the transactions that adopt it.
func (r *Restater) run(e *incoming.Step, accept func([]sqlcontract.RowChange) string) (model.Outcome, error) {
	if r.adoptions[e.ID] != nil && e.Args != nil {
		return r.runAdopted(e, accept)
	}
	return r.runOriginal(e, accept)
}

// runOriginal runs a step as it was signed.
func (r *Restater) runOriginal(e *incoming.Step, accept func([]sqlcontract.RowChange) string) (model.Outcome, error) {
	return r.replay(e.Pick, !r.isUnguarded, accept)
}

// runWithoutGuard is run for a step that the guard need not check.
func (r *Restater) runWithoutGuard(e *incoming.Step) (model.Outcome, error) {
	r.isUnguarded = true
	defer func() { r.isUnguarded = false }()
	return r.run(e, nil)
}

// runUnguarded runs a step that the guard has checked already, or that a person has accepted, and adds it to the script.
func (r *Restater) runUnguarded(e *incoming.Step) error {
	o, err := r.runWithoutGuard(e)
	if err != nil {
		return err
	}
	return r.keep(e, o)
}
