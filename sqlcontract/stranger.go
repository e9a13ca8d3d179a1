package sqlcontract

import "github.com/aergo-git/aergo-git/objectstore"

// A CallCheck decides about a transaction whose account may not write, for the reason denied. It returns nil if the account may make
// this call all the same, in a block of the time at, in ms since 1970. keys are those of VerifiedTransaction.Keys.
//
// stranger means that the call is admitted only because its contract is open to anybody. Such a call has rights only in personal
// contracts, and the budget of all strangers may pay for it.
type CallCheck func(h Header, keys []byte, at int64, denied error) (stranger bool, err error)

const (
	// anybody is the name under which the coin knows all strangers together.
	anybody = "anybody"
	// gasStrangerKey is what a stranger pays for an idempotency key, which the state remembers for ever.
	gasStrangerKey = 1000 * gasUnit
)

// debtors returns the names for which the coin is asked to find the payer of the running transaction, in order. The shared budget
// pays for nothing that the state must keep for ever: an idempotency key, or the source of a deploy.
func (s *Session) debtors(h *Header) []string {
	if s.stranger && !h.Keyed && h.Kind != KindDeploy {
		return []string{anybody, string(h.Account)}
	}
	return []string{string(h.Account)}
}

// isStrangerWithoutRights reports whether a stranger calls the running contract directly, and can have no rights in it. Otherwise
// revoking the role writer would not lock out an owner or a manager. The rights in a personal contract depend on no such role.
func (r *run) isStrangerWithoutRights() bool {
	isStranger := r.s != nil && r.s.stranger && objectstore.Account(r.caller) == r.account
	return isStranger && !r.block.isPersonal(r.contract.contract.Name)
}
