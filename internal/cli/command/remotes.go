package command

import (
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/client"
)

// KeepLogin moves the login of a Git address into the user's key folder. It returns the address that may be stored and shown.
func (a *Context) KeepLogin(address string) (string, error) {
	plain := tracking.WithoutLogin(address)
	if plain == address {
		return address, nil
	}
	return plain, a.Keyring.SaveLogin(address)
}

// ReadRemotes returns the remotes of the open repository. It moves the logins that an earlier release has stored with them.
func (a *Context) ReadRemotes() ([]tracking.Remote, error) {
	list, err := tracking.ReadFile(a.Repo.Dir())
	if err != nil || a.RealLedger().Store().Writable() != nil {
		return list, err
	}

	hasMoved := false
	for i, remote := range list {
		if list[i].Address, err = a.KeepLogin(remote.Address); err != nil {
			return nil, err
		}
		hasMoved = hasMoved || list[i].Address != remote.Address
	}
	if !hasMoved {
		return list, nil
	}
	return list, client.SetRemotes(a.Repo, list)
}
