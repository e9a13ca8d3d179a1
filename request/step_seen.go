package request

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Seen returns the last block below head that the author of the step had, or zero if the step does not say.
func (s Step) Seen(l *ledger.Ledger, head objectstore.Hash) (objectstore.Hash, error) {
	top, err := l.History().Number(head)
	if err != nil {
		return objectstore.Hash{}, err
	}
	for _, t := range s.Transactions {
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil {
			return objectstore.Hash{}, err
		}
		basis, has, err := h.Basis()
		if err != nil {
			return objectstore.Hash{}, err
		}
		if has && basis.Seen > 0 && basis.Seen <= top {
			return l.History().AtNumber(head, branch.Number(basis.Seen))
		}
	}
	return objectstore.Hash{}, nil
}
