package aergo

import (
	"context"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/objectstore"
)

// bringToTeam makes an older ledger the team's. It needs no key and writes nothing if there is nothing to do.
func (db *DB) bringToTeam(ctx context.Context) error {
	var account objectstore.Account
	if db.Key() != nil {
		var err error
		if account, err = db.repo.Ledger().AccountFor(db.Key()); err != nil {
			return err
		}
	}
	plan, err := roles.PlanTeam(db.repo.Ledger(), account, nil)
	if err != nil || plan.IsEmpty() {
		return err
	}

	end, err := db.beginWrite(ctx)
	if err != nil {
		return err
	}
	defer end()
	_, err = plan.MoveTables(ctx, db.sending(), db.Key())
	return err
}

// adminGrants returns the changes that make an account an editor and an admin. key is its public key, or nil if the caller has not given it.
func adminGrants(state dd.State, admin dd.Grant, key []byte) ([]dd.Change, error) {
	if err := checkRoomForAdmin(state, admin); err != nil {
		return nil, err
	}
	changes, err := roles.GrantChanges(state, dd.Grant{Role: dd.Editor, Account: admin.Account})
	if err != nil {
		return nil, err
	}
	known, err := state.Described(admin.Account)
	if err != nil {
		return nil, err
	}
	if known != nil {
		return append(changes, admin), nil
	}

	identity, err := identityOf(admin, key)
	if err != nil {
		return nil, err
	}
	return append(changes, identity, admin), nil
}

// checkRoomForAdmin fails if the team holds accounts, and these cannot take the key of another admin.
func checkRoomForAdmin(state dd.State, admin dd.Grant) error {
	held, err := state.TeamAccounts()
	if err != nil || len(held) == 0 {
		return err
	}
	others, err := state.TeamKeys(admin.Account)
	if err != nil || len(others) < dd.MaxTeamKeys {
		return err
	}
	return fault.New(fault.StateConflict, "Revoke Admin from a key that is no longer used, or let several devices share one key.",
		"nothing was granted, because the admins have %d keys already, and no more can sign for the team", len(others))
}

// identityOf returns the change that tells the directory the key of a new admin. An identity needs a name, which it gets from its account.
func identityOf(admin dd.Grant, key []byte) (dd.Change, error) {
	if key == nil {
		return nil, fault.New(fault.InvalidValue, "Pass the result of keys.PublicLine.", "the role admin needs a public key, and not only its account")
	}
	descriptor, err := sign.KeyDescriptor(key)
	if err != nil {
		return nil, err
	}

	const nameLength = 12
	name := "admin-" + string(admin.Account[len(admin.Account)-nameLength:])
	return dd.AddIdentity{Name: name, Descriptor: descriptor.Bytes()}, nil
}
