package ledger

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// GuardStatements returns the action that an account must sign to run ad-hoc statements. It is [sqlcontract.Engine.Guard] with the
// account's present read rules.
func (r *Ledger) GuardStatements(account objectstore.Account, contract, action string) (string, error) {
	if !sqlcontract.IsTyped(action) {
		return action, nil
	}
	access, err := r.AccessOf(account)
	if err != nil {
		return "", err
	}
	return r.engine.Guard(access, contract, action)
}

// checkStatements refuses ad-hoc statements that lack the read rules of their signer.
func (r *Ledger) checkStatements(h sqlcontract.Header) error {
	guarded, err := r.GuardStatements(h.Account, h.Contract, h.Action)
	if err != nil || guarded == h.Action {
		return err
	}
	return fault.New(fault.Restricted, "Send them to the server's SQL port, which adds the rules before it signs.", "these statements could reach data of %s that read rules hide from their signer", h.Contract)
}
