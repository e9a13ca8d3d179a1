package sqlsession

import (
	"context"

	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/repo"
)

// Snapshot is a point in the open transaction. A query at it does not see the later writes of that transaction.
type Snapshot struct{ tx repo.Transaction }

// BeginSteps prepares the open transaction for several statements that stand for one, and returns the point before them. written has the
// contracts that they write. With exclusive, it locks these whole even if the transaction locks rows.
func (s *Session) BeginSteps(ctx context.Context, t Target, written []string, exclusive bool) (*Snapshot, error) {
	if err := s.ApplySchema(ctx, t); err != nil {
		return nil, err
	}
	if s.tx.Isolation() == repo.ReadCommitted { // otherwise each step would move to the newest block
		if err := s.tx.Refresh(t.Repository); err != nil {
			return nil, err
		}
	}

	locksContracts := exclusive || s.tx.Isolation() == repo.ContractLocks
	for _, contract := range written {
		if err := s.MayWrite(t, contract); err != nil {
			return nil, err
		}
		if !locksContracts {
			continue
		}
		if err := s.Lock(txlock.Implicitly(ctx), t, contract); err != nil {
			return nil, err
		}
	}
	return &Snapshot{s.tx.Transaction}, nil
}
