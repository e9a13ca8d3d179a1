package dd

import (
	"slices"

	"github.com/aergo-git/aergo-git/objectstore/object"
)

// ReadsAll reports whether the read rules of contracts do not apply to an account, because its job needs a full replica. These are the
// owner, the admins, producers and machines of main, the accounts that the admins hold, and the peers.
// Decide still says which branches the account may read.
func (s State) ReadsAll(a object.Account) (bool, error) {
	return remember(s, "reads all", string(a), func() (bool, error) {
		if ok, err := s.holds(a, mainBranch, Admin, Producer, Machine); ok || err != nil {
			return ok, err
		}
		if isHeld, err := s.isHeldByAdmins(a); isHeld || err != nil {
			return isHeld, err
		}
		peers, err := remember(s, "peers", "", s.Peers)
		return slices.ContainsFunc(peers, func(p Peer) bool { return p.Account == a }), err
	})
}
