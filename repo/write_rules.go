package repo

import (
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// checkWriteRules has the rules for all writes. Each new transaction passes it just before it is executed, whoever has signed it: calls,
// SQL statements, deploys, imports, reverts and the edits that a merge restates, from the library, the command line and every protocol
// of a server.
//
// To add a rule, add a check that returns an error of fault.New. The transaction is then not admitted: no block has it, its sender
// gets the error, and the other transactions of the block go on. Any other error counts as a failure of this machine.
//
// These are the rules of whoever makes a block. Verification does not apply them, and neither does a merge or cherry-pick to its
// patch or to the transactions that it replays. A rule that all replicas must enforce belongs in the engine, and needs a new engine
// number.
func (d *draft) checkWriteRules(t sqlcontract.VerifiedTransaction) error {
	h := t.Header()
	if err := d.checkProposal(h); err != nil {
		return err
	}
	if err := d.checkNeedsNoReview(h); err != nil {
		return err
	}
	if err := d.checkStillEditor(h); err != nil {
		return err
	}
	if err := d.checkGrantTakesEffect(t); err != nil {
		return err
	}
	return d.r.ledger.CheckTransaction(d.record, t)
}

// applyWriteRules is checkWriteRules, but makes sure that isNotAdmitted recognises its refusals.
func (d *draft) applyWriteRules(t sqlcontract.VerifiedTransaction) error {
	err := d.checkWriteRules(t)
	isRefusal := fault.Of(err) != nil && !fault.Local(err)
	if isRefusal && !sqlcontract.NotAdmitted(err) {
		return ruleError{err}
	}
	return err
}

// ruleError is a refusal of checkWriteRules with a code that the engine does not use for refusals.
type ruleError struct{ error }

func (e ruleError) Unwrap() error { return e.error }

// isNotAdmitted reports whether an error of runSigned refuses only the transaction. Nothing was recorded, and the block can go on.
func isNotAdmitted(err error) bool {
	_, byRule := errors.AsType[ruleError](err)
	return byRule || sqlcontract.NotAdmitted(err)
}
