package hosting

import (
	"bytes"
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore"
)

// teamKeysMessage explains the operations that keep the keys of the team's accounts equal to those of the admins.
const teamKeysMessage = "keys of the admins"

var errKeepsFormerAdmin = fault.New(fault.PermissionDenied, "Ask an admin who has been one for longer to run the command.",
	"a key that is no admin's would still sign for the team, and your key cannot change that")

// SignTeamChanges returns the operations for the directory now after which the admins of target sign for the accounts that the team holds.
// If the client has a host, it must apply them in one block.
func (c *Client) SignTeamChanges(now, target dd.State) ([]dd.SignedOperation, error) {
	d := &Directory{State: now, c: c}
	keepsFormerAdmin, err := d.signTeamChanges(target)
	if err != nil {
		return nil, err
	}
	if keepsFormerAdmin {
		return nil, errKeepsFormerAdmin
	}
	return d.signed, nil
}

// FollowAdmins lets the present admins sign for the team in a ledger, as far as the client's key can bring that about.
func (c *Client) FollowAdmins(ctx context.Context, place string) error {
	d, err := c.Directory(ctx, place, objectstore.Hash{})
	if err != nil {
		return err
	}
	return d.send(ctx)
}

// followAdmins signs the changes of the team's keys that belong to the signed operations, and any that earlier commands had to leave out.
func (d *Directory) followAdmins() error {
	isHosted, err := d.Hosted()
	if err != nil || !isHosted && !d.c.Single {
		return err
	}
	keepsFormerAdmin, err := d.signTeamChanges(d.State)
	if err != nil || !keepsFormerAdmin {
		return err
	}

	isCause, err := EndsAdminKey(d.sent, d.State)
	if err != nil || !isCause {
		return err
	}
	return errKeepsFormerAdmin
}

// EndsAdminKey reports whether a key is an admin's in one state of a directory, but not in a later one.
func EndsAdminKey(before, after dd.State) (bool, error) {
	had, err := before.TeamKeys()
	if err != nil {
		return false, err
	}
	has, err := after.TeamKeys()
	return lacksAny(has, had), err
}

// lacksAny reports whether one of the wanted keys is not in a list.
func lacksAny(list, wanted [][]byte) bool {
	return slices.ContainsFunc(wanted, func(key []byte) bool { return !hasKey(list, key) })
}

func hasKey(list [][]byte, key []byte) bool {
	return slices.ContainsFunc(list, func(other []byte) bool { return bytes.Equal(other, key) })
}

// signTeamChanges signs those changes of target.TeamChanges that the client can. It reports whether one of the others removes a key.
func (d *Directory) signTeamChanges(target dd.State) (keepsFormerAdmin bool, err error) {
	changes, err := target.TeamChanges()
	if err != nil {
		return false, err
	}
	for _, c := range changes {
		change := c.(dd.SetKeys)
		isSigned, err := d.signTeamKeys(change)
		if err != nil {
			return false, err
		}
		if isSigned {
			continue
		}

		present, err := d.keysOf(change.Account)
		if err != nil {
			return false, err
		}
		wanted, err := sign.ParseDescriptor(change.Descriptor)
		if err != nil {
			return false, err
		}
		keepsFormerAdmin = keepsFormerAdmin || lacksAny(wanted.Keys(), present.Holders())
	}
	return keepsFormerAdmin, nil
}

// signTeamKeys signs new keys for an account that the team holds. A holder signs as the account itself, which needs no other admin at any
// threshold. An admin who is no holder yet signs as an admin.
func (d *Directory) signTeamKeys(change dd.SetKeys) (isSigned bool, err error) {
	held, isHolder, err := d.signerFor(change.Account)
	if err != nil {
		return false, err
	}
	if isHolder {
		op, err := d.newOperation(held, teamKeysMessage, change)
		if err != nil {
			return false, err
		}
		return true, d.add(op)
	}

	decidesAlone, err := d.decidesAlone()
	if err != nil || !decidesAlone {
		return false, err
	}
	if change.Account != d.Owner() {
		return true, d.sign(teamKeysMessage, change)
	}
	if appliesTogether := d.c.Send != nil; !appliesTogether {
		return false, nil
	}
	return true, d.signHeldOwnerKeys(change)
}

// decidesAlone reports whether the client's key is that of an admin, and one admin is enough for a multi-admin operation.
func (d *Directory) decidesAlone() (bool, error) {
	admins, err := d.TeamKeys()
	return d.Threshold() == 1 && slices.ContainsFunc(admins, d.c.has), err
}

// signHeldOwnerKeys changes the keys of the owner's account, which the team holds already, for an admin who is no holder yet. The directory asks
// for two admins. So the client's key also signs for a second account, which is an admin only within this directory block. Without this, the
// only holder could not be removed, and a lost laptop of the only admin would keep the ledger.
func (d *Directory) signHeldOwnerKeys(change dd.SetKeys) error {
	own, err := d.ownSigner()
	if err != nil {
		return err
	}
	key, err := sign.KeyOf(d.c.Key)
	if err != nil {
		return err
	}
	descriptor, err := sign.TeamDescriptor(key, d.filler())
	if err != nil {
		return err
	}
	second := signer{objectstore.Account(sign.AccountOf(descriptor)), descriptor}
	secondIsAdmin := dd.Grant{Role: dd.Admin, Pattern: "*", Account: second.account}

	if err := d.sign(teamKeysMessage, secondIsAdmin, dd.SetThreshold{Threshold: 2}); err != nil {
		return err
	}
	for _, c := range []dd.Change{change, dd.SetThreshold{Threshold: 1}} {
		op, err := d.newOperation(own, teamKeysMessage, c)
		if err != nil {
			return err
		}
		if op, err = d.withConsent(op, second); err != nil {
			return err
		}
		if err := d.add(op); err != nil {
			return err
		}
	}
	return d.sign(teamKeysMessage, dd.Revoke(secondIsAdmin))
}
