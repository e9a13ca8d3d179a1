package access

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// readmit updates the devices of a person who is about to get a role again in a hosted ledger. See hosting.Client.Readmit.
func readmit(a *command.Context, r *repo.Repository, account objectstore.Account) error {
	if !hosts.Direct(a) || a.Request != nil {
		return nil
	}
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	name, isNamed, err := state.NameOf(account)
	if err != nil || !isNamed {
		return err
	}
	hasRole, err := state.HasRole(account)
	if err != nil || hasRole {
		return err
	}

	isChanged := false
	err = hosts.WithOwnHost(a, func(s hosts.HostSession) error {
		d, err := s.OwnDirectory(a.Ctx)
		if err != nil {
			return err
		}
		isChanged, err = s.Readmit(a.Ctx, d, account)
		return err
	})
	if fault.Is(err, fault.Unreachable) || fault.Is(err, fault.SignaturesMissing) { // the grant itself may wait for a push, and needs only one admin
		a.LeftUndone("This ledger may not know the present devices of %s. To compare them: aergo access %[1]s", name)
		return nil
	}
	if err != nil || !isChanged {
		return err
	}
	a.Note("%s has changed devices since their last role here, and this ledger now has the present ones.", name)
	return sending.Refresh(a)
}
