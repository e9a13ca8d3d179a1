package incoming

import (
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// OrphanOf returns the signer of a transaction if the terms ask to adopt it, or nil.
func OrphanOf(t model.Terms, tx sqlcontract.VerifiedTransaction) (*model.Orphan, error) {
	if t.Orphan == nil || tx.Header().OfMerge() || tx.Header().Stays {
		return nil, nil
	}
	return t.Orphan(tx)
}

// NeedsOf returns the transactions that some others name as their needs.
func NeedsOf(list []sqlcontract.Transaction) (all []sqlcontract.Once, err error) {
	for _, t := range list {
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil {
			return nil, err
		}
		needs, err := h.Needs()
		if err != nil {
			return nil, err
		}
		all = append(all, needs...)
	}
	return all, nil
}
