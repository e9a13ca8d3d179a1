package hosting

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A name stays with its account for ever, and the account has rows, roles of contracts and a history. So two accounts in two directories are
// one person only if they have had a key in common. An equal name proves nothing.

// admit returns the account of a person of another directory, and signs their name and devices if this one lacks them.
func (d *Directory) admit(p Person) (objectstore.Account, error) {
	here, isMember, err := d.named(p.Name)
	if err != nil {
		return "", err
	}
	known, err := d.accountsOf(p)
	if err != nil {
		return "", err
	}
	if isMember && len(known) > 0 {
		return known[0], nil
	}
	isSame, err := here.isSameAs(p)
	if err != nil {
		return "", err
	}

	awaitsDevice := len(p.Devices()) == 0 // the person has a link for a new one
	isOutdated := (!isMember || len(here.Devices()) == 0) && !slices.EqualFunc(here.Devices(), p.Devices(), bytes.Equal)
	switch {
	case isSame && awaitsDevice && isMember:
		return here.Account, nil
	case isSame && isOutdated:
		return here.Account, d.setDevices(here.Account, p.Devices())
	case len(known) > 0:
		return known[0], nil
	case isSame && awaitsDevice:
		return here.Account, nil
	case isMember:
		return "", fault.New(fault.StateConflict, "If it is the same person, they can add the missing device: aergo device add",
			"the name %s belongs to other keys in %s", p.Name, d.Place)
	case here.Account != "":
		return "", formerNameError(here, d.Place)
	}
	return objectstore.Account(sign.AccountOf(p.Keys)), d.sign("", dd.AddIdentity{Name: p.Name, Descriptor: p.Keys.Bytes()})
}

// find returns the account of a person of another directory, or "" if they have none here.
func (d *Directory) find(p Person) (objectstore.Account, error) {
	known, err := d.accountsOf(p)
	if err != nil {
		return "", err
	}
	if len(known) > 0 {
		return known[0], nil
	}

	here, _, err := d.named(p.Name)
	if err != nil {
		return "", err
	}
	isSame, err := here.isSameAs(p)
	if err != nil || !isSame {
		return "", err
	}
	return here.Account, nil
}

// isSameAs reports whether two people of different directories have ever had a key in common. An account that the team holds is nobody's.
func (p Person) isSameAs(other Person) (bool, error) {
	if p.Account == "" || other.Account == "" || p.isHandedOver || other.isHandedOver {
		return false, nil
	}
	ours, err := p.keysEver()
	if err != nil {
		return false, err
	}
	theirs, err := other.keysEver()
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(ours, func(key []byte) bool { return hasKey(theirs, key) }), nil
}

// keysEver returns the present and earlier keys of a person.
func (p Person) keysEver() ([][]byte, error) {
	first, _, err := p.in.Identity(p.Name)
	if err != nil {
		return nil, err
	}
	descriptors := [][]byte{first.Descriptor}
	for _, b := range p.in.blocks {
		entries, err := dd.OperationsOf(b)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			if change, is := e.Change.(dd.SetKeys); is && change.Account == p.Account {
				descriptors = append(descriptors, change.Descriptor)
			}
		}
	}

	all := p.Keys.Keys()
	for _, data := range descriptors {
		descriptor, err := sign.ParseDescriptor(data)
		if err != nil {
			return nil, err
		}
		all = append(all, descriptor.Keys()...)
	}
	return all, nil
}

// formerNameError refuses to give the name of somebody who has left to another person.
func formerNameError(former Person, place string) error {
	if former.isHandedOver {
		return fault.New(fault.StateConflict, "Choose another name, also for the same person.",
			"the name %s belongs to an account that the admins of %s hold, with all that it owns", former.Name, displayName(place))
	}
	return fault.New(fault.StateConflict, "For a new person, choose another name. To give the same person their account back: aergo invite "+former.Name+" --same-person",
		"the name %s belongs to somebody who was in %s before, and their account still has their rows and history", former.Name, displayName(place))
}
