package repo

import (
	"context"
	"crypto"
	"fmt"
	"io"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
)

// The contracts of a private branch give their rights to the accounts of the origin, so the person who forks must keep their account. That
// account may have begun with another key, such as the one-time key of an invitation. It then cannot own the new ledger, because only its
// first keys could sign the genesis. So the owner is an account for which the person's key signs as for a team (sign.TeamDescriptor). It
// brings the person's account into the new directory, and makes it an admin and the producer.

const (
	// importBlocks is the number of directory blocks that importAccount makes.
	importBlocks = 2
	// founderName replaces the name of the origin's owner, which the new owner has.
	founderName = "founder"
)

// forkPoint is what the genesis of a private branch says beyond that of any ledger.
type forkPoint struct {
	dd.Origin
	importsAccount bool // the key signs for another account in the origin than its own
}

// ownerOf returns the descriptor of a new ledger's owner. from is nil unless the ledger is a private branch.
func ownerOf(key crypto.Signer, from *forkPoint) (sign.Descriptor, error) {
	public, err := keys.PublicKey(key)
	if err != nil {
		return sign.Descriptor{}, err
	}
	if from != nil && from.importsAccount {
		return sign.TeamDescriptor(public)
	}
	return sign.KeyDescriptor(public)
}

// importAccount lets the key sign in a new private branch for the account that it has in the origin.
func (r *Repository) importAccount(ctx context.Context, key crypto.Signer, from originBlock) error {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return err
	}
	changes, err := accountChanges(from.state, state, from.account)
	if err != nil {
		return err
	}
	changes = append(changes,
		dd.Grant{Role: dd.Admin, Pattern: "*", Account: from.account},
		dd.Grant{Role: dd.Producer, Pattern: "*", Account: from.account},
		dd.SetProducer{Account: from.account})
	if err := r.appendAsOwner(state, key, changes); err != nil {
		return err
	}

	main, err := branch.Lookup(r.ledger.Store(), branch.Main)
	if err != nil {
		return err
	}
	return r.Change(ctx, key, dd.BeginEpoch{Branch: main.ID, Producer: from.account, Block: from.block.ID, Number: uint64(from.block.Number)})
}

// accountChanges returns the changes that give an account in a new directory the name and the keys that it has in the origin.
func accountChanges(origin, fork dd.State, account objectstore.Account) (changes []dd.Change, err error) {
	present, err := origin.Present(account)
	if err != nil {
		return nil, err
	}
	if present != nil {
		changes = append(changes, dd.SetKeys{Account: account, Descriptor: present})
	}

	name, isNamed, err := origin.NameOf(account)
	if err != nil || !isNamed {
		return changes, err
	}
	known, _, err := origin.Identity(name)
	if err != nil {
		return nil, err
	}
	_, isTaken, err := fork.Identity(name)
	if err != nil {
		return nil, err
	}
	if isTaken {
		name = founderName
	}
	return append(changes, dd.AddIdentity{Name: name, Descriptor: known.Descriptor}), nil
}

// appendAsOwner adds a block with changes to the directory of a new ledger. The key signs the block and the changes for the owner.
func (r *Repository) appendAsOwner(state dd.State, key crypto.Signer, changes []dd.Change) error {
	owner, err := state.Described(state.Owner())
	if err != nil {
		return err
	}

	now := r.ledger.Now().UnixMilli()
	var operations []dd.SignedOperation
	for _, change := range changes {
		var salt objectstore.Hash
		if _, err := io.ReadFull(r.random, salt[:]); err != nil {
			return fmt.Errorf("reading randomness: %w", err)
		}
		operation, err := dd.Propose(state, change, now, salt, owner, key)
		if err != nil {
			return err
		}
		if state, err = state.With(operation, now); err != nil {
			return err
		}
		operations = append(operations, operation)
	}

	return r.ledger.Store().Update(func(b objectstore.Batch) error {
		_, err := r.ledger.DD().Append(b, now, operations, owner, key)
		return err
	})
}

// ownDirectoryBlocks returns how many blocks the directory of a private branch has got since InitPrivate.
func ownDirectoryBlocks(state dd.State) (uint64, error) {
	blocks := state.Block().Number
	isTeams, err := state.IsTeams()
	if err != nil {
		return 0, err
	}
	if isTeams { // the block of giveToTeam
		blocks--
	}

	wasImported, err := state.IsHeldByTeam(state.Owner())
	if err != nil || !wasImported || blocks < importBlocks {
		return blocks, err
	}
	return blocks - importBlocks, nil
}
