package repo

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// guard writes the present read rules of the transaction's account into a statement. Call it after taking the statement's locks,
// because that may move the transaction to a later block.
func (t *Transaction) guard(r *Repository, s *statement) error {
	access, err := r.ledger.AccessOf(t.who)
	if access == nil || err != nil {
		return err
	}
	if s.restricted = access.Restricts(s.Contract); s.restricted && s.once {
		return fault.New(fault.Restricted, "Compute the values with a query, and pass them as arguments.",
			"read rules restrict this account, so it can write %s only with statements that give the same result when they are replayed", s.Contract)
	}
	engine := r.ledger.Engine()
	if s.Text, err = engine.Guard(access, s.Contract, s.Text); err != nil {
		return err
	}
	// The account sees the statement's result before COMMIT, where the producer checks it.
	if err := r.ledger.CheckHeader(t.on.record, sqlcontract.Header{Kind: sqlcontract.KindCall, Account: t.who, Contract: s.Contract}); err != nil {
		return err
	}
	return engine.CheckGuardHolds(access, t.state, s.Contract)
}

// readsOpenTables reports whether a query can be signed as it is. With read rules in it, its replay would read all visible rows, so
// COMMIT checks instead that the contract is unchanged.
func (t *Transaction) readsOpenTables(r *Repository, s statement) bool {
	guarded := s
	return t.guard(r, &guarded) == nil && guarded.Text == s.Text
}
