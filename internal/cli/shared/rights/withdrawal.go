package rights

import (
	"crypto"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// A host takes no push at a full quota or for an archived ledger. A change that takes access away then goes another way.

// IsBlockedByHost reports whether the host has refused a change for one of these reasons.
func IsBlockedByHost(a *command.Context, err error) bool {
	return (fault.Is(err, fault.TooManyRequests) || fault.Is(err, fault.Archived)) && hosts.Direct(a)
}

// withdraw lets the host run a request that takes access away, and fetches the result.
func withdraw(a *command.Context, q request.Request) error {
	err := hosts.WithOwnHost(a, func(s hosts.HostSession) error { return s.Withdraw(a.Ctx, s.Path(), q) })
	if err != nil {
		return err
	}
	a.Unpushed = false
	return sending.Refresh(a)
}

// WithdrawContractRole is withdraw for the call that revokes a role of a contract from an account.
func WithdrawContractRole(a *command.Context, r *repo.Repository, key crypto.Signer, call repo.Call, account objectstore.Account) error {
	st, err := r.Ask(a.Ctx, key, call, "")
	if err != nil {
		return err
	}
	if err := withdraw(a, st.Request); err != nil {
		return err
	}
	a.Done("%s the role %s of %s.", a.WhoDoes(account, "no longer has"), call.Args["role"], call.Args["contract"])
	return nil
}
