package change

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Appoint returns the changes that appoint a machine as the producer of all branches of an account,
// and of the directory if the account is its producer. The changes must be made in this order.
// Changes that are in force already are left out. descriptor is the descriptor of the machine's
// key.
func Appoint(r *ledger.Ledger, from objectstore.Account, descriptor []byte) (list []dd.Change, err error) {
	if list, err = Known(r, descriptor); err != nil {
		return nil, err
	}
	s, err := r.DD().Head()
	if err != nil {
		return nil, err
	}
	d, err := sign.ParseDescriptor(descriptor)
	if err != nil {
		return nil, err
	}
	return hand(r, s, list, from, objectstore.Account(sign.AccountOf(d)))
}

// Known returns the changes that give a machine its role and a name, if it lacks them.
func Known(r *ledger.Ledger, descriptor []byte) (list []dd.Change, err error) {
	return KnownAs(r, descriptor, "machine")
}

// KnownAs is Known with another name. If the name is taken, it gets a number.
func KnownAs(r *ledger.Ledger, descriptor []byte, base string) (list []dd.Change, err error) {
	s, err := r.DD().Head()
	if err != nil {
		return nil, err
	}
	d, err := sign.ParseDescriptor(descriptor)
	if err != nil {
		return nil, err
	}
	machine := objectstore.Account(sign.AccountOf(d))
	if is, err := s.IsMachine(machine); err != nil {
		return nil, err
	} else if !is {
		list = append(list, dd.Grant{Role: dd.Machine, Pattern: "*", Account: machine})
	}
	if _, named, err := s.NameOf(machine); err != nil {
		return nil, err
	} else if !named {
		name := base
		for i := 2; ; i++ {
			if _, taken, err := s.Identity(name); err != nil {
				return nil, err
			} else if !taken {
				break
			}
			name = fmt.Sprintf("%s-%d", base, i)
		}
		list = append(list, dd.AddIdentity{Name: name, Descriptor: descriptor})
	}
	return list, nil
}

// Dismiss returns the changes that appoint an account as the producer of a machine's branches, and
// revoke the role of the machine.
func Dismiss(r *ledger.Ledger, machine, to objectstore.Account) ([]dd.Change, error) {
	s, err := r.DD().Head()
	if err != nil {
		return nil, err
	}
	if slices.Contains(s.Validators(), machine) {
		return nil, fault.New(fault.StateConflict, "First name the validators without it: aergo dd producer WHO", "%s is a validator of the directory, so it needs its role", r.Called(machine))
	}
	var list []dd.Change
	if s.Producer() == machine {
		c, err := instead(s, to)
		if err != nil {
			return nil, err
		}
		list = append(list, c)
	}
	if list, err = hand(r, s, list, machine, to); err != nil {
		return nil, err
	}
	if is, err := s.IsMachine(machine); !is || err != nil {
		return list, err
	}
	return append(list, dd.Revoke{Role: dd.Machine, Pattern: "*", Account: machine}), nil
}

// hand adds the changes that appoint another producer for all branches of a producer, and then for
// the directory.
func hand(r *ledger.Ledger, s dd.State, list []dd.Change, from, to objectstore.Account) ([]dd.Change, error) {
	branches, err := r.Branches()
	if err != nil {
		return nil, err
	}
	for _, b := range branches {
		known, registered, err := s.Branch(b.ID)
		if err != nil {
			return nil, err
		}
		if !registered || known.Producer != from {
			continue
		}
		epoch, _, err := Epoch(r, b.Name, to, "")
		if err != nil {
			return nil, err
		}
		list = append(list, epoch)
	}
	if machine, err := s.IsMachine(from); err != nil {
		return nil, err
	} else if s.Producer() == from && !machine {
		c, err := instead(s, to)
		return append(list, c), err
	}
	return list, nil
}

// instead appoints another producer of the directory, with the same stand-bys.
func instead(s dd.State, to objectstore.Account) (dd.SetProducer, error) {
	standbys, err := s.Standbys()
	standbys = slices.DeleteFunc(slices.Clone(standbys), func(a objectstore.Account) bool { return a == to })
	return dd.SetProducer{Account: to, Standbys: standbys}, err
}
