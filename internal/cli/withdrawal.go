package cli

import (
	"crypto"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// A host takes no push at a full quota or for an archived ledger. A change that takes access away then goes another way.

// isBlockedByHost reports whether the host has refused a change for one of these reasons.
func (a *app) isBlockedByHost(err error) bool {
	return (fault.Is(err, fault.TooManyRequests) || fault.Is(err, fault.Archived)) && a.direct()
}

// withdraw lets the host run a request that takes access away, and fetches the result.
func (a *app) withdraw(q request.Request) error {
	err := a.withOwnHost(func(s hostSession) error { return s.Withdraw(a.ctx, s.Path(), q) })
	if err != nil {
		return err
	}
	a.unpushed = false
	return a.refresh()
}

// withdrawContractRole is withdraw for the call that revokes a role of a contract from an account.
func (a *app) withdrawContractRole(r *repo.Repository, key crypto.Signer, call repo.Call, account objectstore.Account) error {
	st, err := r.Ask(a.ctx, key, call, "")
	if err != nil {
		return err
	}
	if err := a.withdraw(st.Request); err != nil {
		return err
	}
	a.Done("%s the role %s of %s.", a.WhoDoes(account, "no longer has"), call.Args["role"], call.Args["contract"])
	return nil
}
