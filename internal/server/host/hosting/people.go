package hosting

import (
	"cmp"
	"context"
	"crypto"
	"encoding/hex"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Person is somebody with a name in a directory.
type Person struct {
	Name    string
	Account objectstore.Account
	Keys    sign.Descriptor

	in           *Directory
	isHandedOver bool // the team holds the account, so Keys is empty: its keys are the admins', and not this person's
}

// Devices returns the public keys with which the person signs.
func (p Person) Devices() [][]byte { return p.Keys.Holders() }

// person returns the holder of an account. Without an identity, it has no Name.
func (d *Directory) person(account objectstore.Account) (Person, error) {
	name, _, err := d.NameOf(account)
	if err != nil {
		return Person{}, err
	}
	descriptor, err := d.keysOf(account)
	if err != nil {
		return Person{}, err
	}

	p := Person{Name: name, Account: account, in: d, isHandedOver: descriptor.IsTeam()}
	if !p.isHandedOver {
		p.Keys = descriptor
	}
	return p, nil
}

// named returns the person with a name, and whether they have a role. The account is empty if the name is free.
func (d *Directory) named(name string) (p Person, isMember bool, err error) {
	identity, isKnown, err := d.Identity(name)
	if !isKnown {
		return Person{Name: name}, false, err
	}
	if p, err = d.person(identity.Account); err != nil || p.isHandedOver {
		return p, false, err
	}
	isMember, err = d.HasRole(identity.Account)
	return p, isMember, err
}

// SignsFor returns the account of a public key. present is false if the account has replaced the key.
func SignsFor(state dd.State, key []byte) (account objectstore.Account, present bool, err error) {
	account, descriptor, err := state.Signer(nil, keys.Public(key))
	if err != nil {
		return "", false, err
	}
	if err = ledger.MaySign(state, account, descriptor); ledger.IsDenial(err) {
		return account, false, nil
	}
	return account, err == nil, err
}

// accountsOf returns the accounts with a name or a role here for which a device of a person signs.
func (d *Directory) accountsOf(p Person) (list []objectstore.Account, err error) {
	for _, key := range p.Devices() {
		account, present, err1 := SignsFor(d.State, key)
		_, named, err2 := d.NameOf(account)
		member, err3 := d.HasRole(account)
		if err := cmp.Or(err1, err2, err3); err != nil {
			return nil, err
		}
		if (named || member) && present && !slices.Contains(list, account) {
			list = append(list, account)
		}
	}
	return list, nil
}

// setDevices signs that exactly these keys sign for an account from now on, even if they did so before.
func (d *Directory) setDevices(account objectstore.Account, devices [][]byte) error {
	descriptor, err := anyOf(append(devices, d.filler()))
	if err != nil {
		return err
	}
	return d.sign("", dd.SetKeys{Account: account, Descriptor: descriptor.Bytes()})
}

// anyOf returns the descriptor with which each of the keys can sign alone.
func anyOf(list [][]byte) (d sign.Descriptor, err error) {
	if len(list) == 1 {
		d, err = sign.KeyDescriptor(list[0])
	} else {
		d, err = sign.MofNDescriptor(1, list...)
	}
	if err != nil {
		err = fault.New(fault.InvalidValue, "To list your devices: aergo device", "these keys cannot sign for one person: %v", err)
	}
	return d, err
}

// filler returns a key that nobody holds. A team of people has one as its only key.
func (d *Directory) filler() []byte {
	return sign.NewFiller(func(attempt int) [32]byte { return d.c.random("filler", d.Root(), attempt) })
}

// Device is a key of the client, with the ledgers in which it signs for them.
type Device struct {
	ID      string   `json:"id"`
	Key     string   `json:"key"`
	This    bool     `json:"this"` // the client has it
	Ledgers []string `json:"ledgers"`
}

// Devices lists the client's devices on the host.
func (c *Client) Devices(ctx context.Context) ([]Device, error) {
	found := map[string]Device{}
	err := c.eachOwn(ctx, func(d *Directory, me Person) error {
		for _, key := range me.Devices() {
			line := strings.TrimSpace(keys.PublicLine(keys.Public(key), ""))
			found[line] = Device{DeviceID(key), line, c.has(key), append(found[line].Ledgers, d.Place)}
		}
		return nil
	})
	return slices.SortedFunc(maps.Values(found), func(a, b Device) int { return strings.Compare(a.ID, b.ID) }), err
}

// DeviceID returns the short name of a public key.
func DeviceID(key []byte) string { return hex.EncodeToString(key[:4]) }

func (c *Client) has(key []byte) bool { return keys.Account(keys.Public(key)) == keys.Account(c.Key) }

// HasSecondDevice reports whether a new ledger of the client in an organisation would know more than one of their keys.
func (c *Client) HasSecondDevice(ctx context.Context, owner string) (bool, error) {
	me, err := c.me(ctx, owner)
	return len(me.Devices()) > 1, err
}

var errNoRole = fault.New(fault.PermissionDenied, "Ask an admin for an invitation.", "your key has no role in a ledger whose blocks this host makes")

// AddDevice lets another key sign for the client in all their ledgers. It sends nothing unless all changes are signed, and can be repeated.
func (c *Client) AddDevice(ctx context.Context, device crypto.Signer) error {
	public, err := keys.PublicKey(device)
	if err := cmp.Or(err, c.foundAll(ctx)); err != nil {
		return err
	}
	var all []*Directory
	err = c.eachOwn(ctx, func(d *Directory, me Person) error {
		if all = append(all, d); me.Keys.Has(public) {
			return nil
		}
		if err := d.checkUnused(public); err != nil {
			return err
		}
		return d.signKeys(&Step{Account: d.Me, Keep: me.Keys.Keys()}, me.Name, device)
	})
	if err != nil || len(all) == 0 {
		return cmp.Or[error](err, errNoRole)
	}
	for _, d := range all {
		if err := d.send(ctx); err != nil {
			return err
		}
	}
	return nil
}

// checkUnused fails if a key signs for somebody with a name or a role.
func (d *Directory) checkUnused(key []byte) error {
	descriptor, err := anyOf([][]byte{key})
	if err != nil {
		return err
	}
	accounts, err := d.accountsOf(Person{Keys: descriptor})
	if len(accounts) > 0 {
		return fault.New(fault.AmbiguousKey, "Use another browser profile.", "this device signs for another person already")
	}
	return err
}

// foundAll makes the client's organisations that do not exist yet. A device must be known there to create ledgers.
func (c *Client) foundAll(ctx context.Context) error {
	list, err := OpList.Do(ctx, c, "")
	for _, owner := range list.Owners {
		if err == nil {
			_, err = c.founder(ctx, owner)
		}
	}
	return err
}

// RemoveDevice takes a device from the client's accounts, and returns their ledgers.
func (c *Client) RemoveDevice(ctx context.Context, id string) (places []string, err error) {
	err = c.eachOwn(ctx, func(d *Directory, me Person) error {
		left := slices.DeleteFunc(me.Devices(), func(key []byte) bool { return DeviceID(key) == id && !c.has(key) })
		if len(left) == len(me.Devices()) {
			return nil
		}
		if err := d.setDevices(d.Me, left); err != nil {
			return err
		}
		if err := d.send(ctx); err != nil {
			return err
		}
		places = append(places, d.Place)
		return nil
	})
	if err = errors.Join(err, c.SkippedError()); err == nil && len(places) == 0 {
		err = fault.New(fault.NoSuchKey, "To list your devices: aergo device. A device can be removed only from another one.", "you have no other device %s", id)
	}
	return places, err
}

// eachOwn runs fn for the client's account in each ledger whose blocks the host makes.
func (c *Client) eachOwn(ctx context.Context, fn func(d *Directory, me Person) error) error {
	list, err := OpList.Do(ctx, c, "")
	if err != nil {
		return err
	}
	return c.each(ctx, list.Ledgers, func(d *Directory) error {
		_, descriptor, err1 := d.Signer(nil, c.Key) // an account without a name has keys too
		me, err2 := d.person(d.Me)
		hosted, err3 := d.Hosted()
		if err := cmp.Or(err1, err2, err3); err != nil || !hosted && !c.Single {
			return err
		}
		if me.Keys, err = sign.ParseDescriptor(descriptor); err != nil {
			return err
		}
		return fn(d, me)
	})
}
