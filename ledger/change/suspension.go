package change

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Suspension returns the change of keys that must precede a revocation which may stop a branch (Kept.MayStop). It returns nil if the
// directory has that change already. A block that names the change cannot have a signature that the revocation covers. Unlike the
// revocation, the change makes no block invalid.
//
// A whole account gets a key that nobody holds. Taking its roles would not be enough, because votes and calls of open contracts need
// none. Suspension fails if the directory or a branch could make no more blocks without the account.
func Suspension(r *ledger.Ledger, c dd.RevokeKey) (dd.Change, error) {
	state, err := r.DD().Head()
	if err != nil {
		return nil, err
	}
	_, isSuspended, err := suspendedSince(state, c)
	if err != nil || isSuspended {
		return nil, err
	}
	if len(c.Key) > 0 {
		return dd.SetKeys{Account: c.Account, Descriptor: c.Keys}, nil
	}

	if err := checkDispensable(r, state, c.Account); err != nil {
		return nil, err
	}
	present, _, err := state.Keys(c.Account)
	if err != nil {
		return nil, err
	}
	return dd.SetKeys{Account: c.Account, Descriptor: unheldDescriptor(c.Account, present.Changes+1)}, nil
}

// suspendedSince returns the number of a directory block since which the signatures that a revocation covers are not accepted.
func suspendedSince(state dd.State, c dd.RevokeKey) (since uint64, isSuspended bool, err error) {
	present, changed, err := state.Keys(c.Account)
	if err != nil || !changed {
		return 0, false, err
	}
	if len(c.Key) > 0 {
		return present.Since, len(c.Keys) == 0, nil
	}
	return present.Since, bytes.Equal(present.Descriptor, unheldDescriptor(c.Account, present.Changes)), nil
}

// unheldDescriptor describes a public key that is a hash, so nobody knows its private key. changes counts the account's changes of
// keys, because an account cannot return to an earlier descriptor.
func unheldDescriptor(account objectstore.Account, changes uint64) []byte {
	point := sha256.Sum256(fmt.Appendf(nil, "aergo-git/suspended/%s/%d", account, changes))
	for {
		d, notAKey := sign.KeyDescriptor(point[:])
		if notAKey == nil { // about every second hash is a point on the curve
			return d.Bytes()
		}
		point = sha256.Sum256(point[:])
	}
}

// checkDispensable fails if the directory or a branch with validators needs the signatures of an account.
func checkDispensable(r *ledger.Ledger, state dd.State, account objectstore.Account) error {
	makers := state.Validators()
	if !state.HasValidators() {
		makers = []objectstore.Account{state.Producer()}
	}
	needed, err := isNeededForQuorum(state, makers, false, account)
	if err != nil {
		return err
	}
	if needed {
		return fault.New(fault.StateConflict, "Nothing was changed. First give the directory to others: aergo dd producer WHO",
			"the directory could get no more blocks without %s", r.Called(account))
	}

	branches, err := state.Branches()
	if err != nil {
		return err
	}
	for _, b := range branches {
		if !b.Together() {
			continue
		}
		needed, err := isNeededForQuorum(state, b.Protection.Council, b.Protection.Crash, account)
		if err != nil {
			return err
		}
		if needed {
			return fault.New(fault.StateConflict, "Nothing was changed. First replace that validator: aergo branch protect "+b.Name+" --producers WHO",
				"the validators of %s have no quorum without %s", b.Name, r.Called(account))
		}
	}
	return nil
}

// isNeededForQuorum reports whether an account is one of the members, and the others that are not revoked are no quorum.
func isNeededForQuorum(state dd.State, members []objectstore.Account, crash bool, account objectstore.Account) (bool, error) {
	if !slices.Contains(members, account) {
		return false, nil
	}

	var others uint64
	for _, member := range members {
		_, revoked, err := state.Revoked(member, nil)
		if err != nil {
			return false, err
		}
		if member != account && !revoked {
			others++
		}
	}

	set := simplex.Equal(len(members))
	set.Crash = crash
	return others < set.Quorum(), nil
}
