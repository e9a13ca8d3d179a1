package request

import (
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Call returns the header and the arguments of a request that is one call of an action, or one SQL statement. ok is false for other requests,
// and for one that cannot be read, whose Problem says why.
func (s Status) Call(l *ledger.Ledger) (h sqlcontract.Header, args map[string]any, ok bool) {
	if s.Request.Kind != Transaction {
		return h, nil, false
	}
	h, args, err := s.Request.unsigned(l)
	return h, args, err == nil && h.Kind == sqlcontract.KindCall && !h.HasRowChanges()
}
