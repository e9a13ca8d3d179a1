package sqlcontract

import (
	"errors"
	"fmt"
	"math"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/adhoc"
)

// The plan of a merge tries out work in one session that will need several blocks, or that nobody has signed yet. Such a session
// must end with Rollback.

// LiftLimits lets the session take transactions beyond the budget of a block. A transaction that needs too much work then fails with a receipt,
// and does not end the session.
func (s *Session) LiftLimits() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tally.gas, s.tally.bytes = math.MaxUint64, math.MaxUint64
	s.planning, s.undecided = true, map[objectstore.Hash]bool{}
}

// IsUndecided tells whether a transaction has failed after LiftLimits, where another session would have returned ErrUndecided.
func (s *Session) IsUndecided(tx objectstore.Hash) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.undecided[tx]
}

// RunUnsigned is RunIf for a transaction that nobody has signed. It checks the rights within the contract, but not those on the branch,
// and charges no fee. It sets q.Replaces itself. accept may be nil.
func (s *Session) RunUnsigned(q Request, accept func(written []RowChange) (code string)) (Receipt, error) {
	if q.Kind == KindDeploy {
		if err := s.Rebase(&q); err != nil {
			return Receipt{}, err
		}
	}
	tx, err := (&Verifier{ledger: q.Ledger}).unsigned(q, nil)
	if err != nil {
		return Receipt{}, err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if err := errors.Join(s.usable(), s.checkVersion(tx)); err != nil {
		return Receipt{}, err
	}
	s.payer, s.stranger = "", false
	done, failed, err := s.execute(tx, accept)
	switch {
	case NotAdmitted(err):
		return Receipt{}, err
	case err == nil && failed == declined:
		return Receipt{}, ErrDeclined
	case err == nil && failed == full:
		return Receipt{}, ErrFull
	case err == nil:
		err = s.record(done)
	}
	if err != nil {
		s.broken = fmt.Errorf("trying a transaction on %s: %w", q.Contract, err)
		return Receipt{}, s.broken
	}
	return done.receipt, nil
}

// Contract returns the compiled version, or nil if the version was read from the header of a transaction.
func (v ContractVersion) Contract() *Contract { return v.contract }

// AlterVersion is Alter for a version of a contract that need not be active in the state. It returns the source after all statements.
func (e *Engine) AlterVersion(state objectstore.Hash, v ContractVersion, statements []string) (string, error) {
	if len(statements) == 0 {
		return v.contract.Source, nil
	}

	var d Draft
	for _, sql := range statements {
		var err error
		if d, err = adhoc.ApplyDDL(withVersion{e.catalogAt(state), v}, d, sql); err != nil {
			return "", err
		}
	}
	return d.Source, nil
}

// withVersion is a catalog in which another version of one contract is active.
type withVersion struct {
	catalog
	version ContractVersion
}

func (c withVersion) Contract(name string) (*Contract, int64, error) {
	if name == c.version.Name {
		return c.version.contract, c.version.Number, nil
	}
	return c.catalog.Contract(name)
}

// AdmitSigner lets a session run the transactions of a signer whom its block does not admit. It must follow LiftLimits, so that no block has them.
func (s *Session) AdmitSigner(tx VerifiedTransaction) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.planning {
		return fmt.Errorf("admitting the signer of %s: the session does not only plan", tx.id.Short())
	}
	s.allowed[signer{tx.header.Account, string(tx.keys)}] = nil
	return nil
}

// SetOwners is the part of Engine.Complete that names the owners of contracts, for the present state of the session.
func (s *Session) SetOwners(q *Request) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.tree.engine.setOwners(q, func(name string) (objectstore.Account, error) {
		c, ok, err := currentIn(s.get, name)
		if !ok {
			return q.Account, err
		}
		return c.owner, err
	})
}
