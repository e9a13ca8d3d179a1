package hostapi

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// maxInvitations is how many unused invitations one key may have in the ledgers of an owner.
const maxInvitations = 200

// stored is the record invitations/OWNER/KEY, where KEY is the public one-time key.
type stored struct {
	hosting.SignedInvitation
	Sender []byte `json:"sender"`
	// ReplacesAdmin is set in a link for the first admin that also works on a host that has one.
	ReplacesAdmin bool `json:"replaces_admin,omitempty"`

	hosting.Invitation `json:"-"`
	record             string
}

func invitationPrefix(owner string) string { return "invitations/" + owner + "/" }

// claimOf names the record with the key that has begun to use an invitation.
func claimOf(record string) string { return "claims/" + path.Base(record) }

// read returns an invitation. It deletes one that has expired.
func (s *Service) read(record string) (i stored, err error) {
	data, err := s.records.Get(record)
	if data == nil {
		return i, cmp.Or[error](err, hosting.ErrInvitation)
	}
	if err := json.Unmarshal(data, &i); err != nil {
		return i, fmt.Errorf("reading the record %s: %w", record, err)
	}
	i.record = record
	if i.Invitation, err = i.Open(i.Key, time.Now()); err != nil {
		err = cmp.Or(s.end(i), err)
	}
	return i, err
}

func (s *Service) end(i stored) error { return s.records.Delete(i.record, claimOf(i.record)) }

func (s *Service) store(owner string, i stored) error {
	data, err := json.Marshal(i)
	if err == nil {
		_, err = s.records.Claim(invitationPrefix(owner)+hex.EncodeToString(i.Key), data)
	}
	return err
}

// invitations returns the valid invitations of an owner.
func (s *Service) invitations(owner string) (list []stored, err error) {
	names, err := s.records.List(invitationPrefix(owner))
	for _, name := range names {
		if i, err := s.read(invitationPrefix(owner) + name); err == nil {
			list = append(list, i)
		} else if !errors.Is(err, hosting.ErrInvitation) {
			return nil, err
		}
	}
	return list, err
}

// invitationsTo returns the invitations of people to a ledger or organisation.
func (s *Service) invitationsTo(place string) ([]stored, error) {
	list, err := s.invitations(hosting.OwnerOf(place))
	list = slices.DeleteFunc(list, func(i stored) bool {
		now, failed := s.placeOfStep(i.Steps[0])
		err = cmp.Or(err, failed)
		return i.Role == "" || now != place
	})
	return list, err
}

func (c caller) invite(signed hosting.SignedInvitation) error {
	i, err := signed.Open(signed.Key, time.Now())
	ofOwner := slices.ContainsFunc(i.Steps, func(s hosting.Step) bool { return hosting.OwnerOf(s.Place) == i.Owner })
	if err != nil || !ofOwner || time.Until(i.Expires) > hosting.MaxLife+time.Hour || len(signed.Data) > len(i.Steps)*maxStep {
		return fault.New(fault.InvalidArgument, "Compare the clocks of both machines.", "an invitation must be signed, name a ledger of its owner, and expire within %d days", hosting.MaxLife/(24*time.Hour))
	}
	for _, step := range i.Steps {
		if err := c.member(step.Place, func(place string, s *gateway.Session) error {
			return c.check(place, s, step.Operations)
		}); err != nil {
			return err
		}
	}
	if i.Role != "" { // a new link for a person replaces the old one
		if _, err := c.uninvite(hosting.Named{Place: i.Steps[0].Place, Name: i.Name}); err != nil {
			return err
		}
	}
	list, err := c.invitations(i.Owner)
	if own := slices.DeleteFunc(list, func(i stored) bool { return !bytes.Equal(i.Sender, c.key) }); err == nil && len(own) >= maxInvitations {
		err = fault.New(fault.TooManyRequests, "Wait until some are used or have expired.", "%d of your invitations are unused, which is the limit", len(own))
	}
	if err != nil {
		return err
	}
	return c.store(i.Owner, stored{SignedInvitation: signed, Sender: c.key})
}

// maxStep is the largest size of a step in JSON.
const maxStep = 16 << 10

func (c caller) invited(place string) (list []hosting.Invited, err error) {
	err = c.admin(place, func(place string, _ *gateway.Session) error {
		all, err := c.invitationsTo(place)
		list = slicesx.Map(all, func(i stored) hosting.Invited { return i.Invited })
		return err
	})
	return list, err
}

func (c caller) uninvite(who hosting.Named) (found bool, err error) {
	err = c.admin(who.Place, func(place string, _ *gateway.Session) error {
		all, err := c.invitationsTo(place)
		for _, i := range all {
			if i.Name == who.Name {
				found, err = true, cmp.Or(err, c.end(i))
			}
		}
		return err
	})
	return found, err
}

// own returns the invitation whose one-time key the caller has.
func (c caller) own(owner string) (stored, error) {
	if !c.ledgers.isOwner(owner) || c.key == nil {
		return stored{}, hosting.ErrInvitation
	}
	i, err := c.read(invitationPrefix(owner) + hex.EncodeToString(c.key))
	if err != nil || owner != hosting.FirstOwner || c.host == nil {
		return i, err
	}
	if err := c.checkAdminLink(i); err != nil {
		return stored{}, err
	}
	return i, nil
}

func (c caller) invitation(owner string) (hosting.SignedInvitation, error) {
	i, err := c.own(owner)
	return i.SignedInvitation, err
}

// join uses an invitation. It changes nothing unless every step is possible. After a crash only the same key can go on.
func (c caller) join(j hosting.Joining) error {
	i, err := c.own(j.Owner)
	if err != nil {
		return err
	}
	if _, err := sign.KeyDescriptor(j.Key); err != nil || len(j.Keys) != len(i.Steps) || bytes.Equal(j.Key, c.key) {
		return fault.New(fault.InvalidRequest, "", "to join, a key of your own must replace the one-time key in each ledger")
	}
	if err := cmp.Or(checkProducerKey(c.host), c.eachStep(i, j, func(repo.Node, ...dd.SignedOperation) error { return nil })); err != nil {
		return err
	}
	if i.Role == "" && len(i.Steps) > 0 {
		if err := c.checkDeviceLink(i); err != nil {
			return err
		}
	}

	won := false
	if j.Owner == hosting.FirstOwner {
		won, err = c.becomeAdmin(i, j)
	} else {
		won, err = c.records.Claim(claimOf(i.record), j.Key)
	}
	if !won {
		return cmp.Or[error](err, hosting.ErrInvitation)
	}
	if err := c.eachStep(i, j, repo.Node.Apply); err != nil {
		return err
	}
	return c.end(i)
}

// checkDeviceLink refuses the link for a device of somebody who has lost all roles since.
func (c caller) checkDeviceLink(i stored) error {
	for _, step := range i.Steps {
		place, err := c.placeOfStep(step)
		if err != nil {
			return err
		}
		hasRole := false
		err = c.ledgers.Write(place, func(node repo.Node) error {
			state, err := node.Ledger().DD().Head()
			if err != nil {
				return err
			}
			hasRole, err = state.HasRole(step.Account)
			return err
		})
		if err != nil || hasRole {
			return err
		}
	}
	return hosting.ErrInvitation
}

// eachStep calls apply with the operations that each ledger of an invitation still needs.
func (c caller) eachStep(i stored, j hosting.Joining, apply func(repo.Node, ...dd.SignedOperation) error) error {
	for n, step := range i.Steps {
		place, err := c.placeOfStep(step)
		if err != nil {
			return err
		}
		err = c.ledgers.Write(place, func(node repo.Node) error {
			state, err := node.Ledger().DD().Head()
			if err != nil {
				return err
			}
			ops := append(slices.Clone(step.Operations), j.Keys[n])
			if needed, err := stillNeeded(state, i, n, j.Key, ops); !needed {
				return err
			}
			return apply(node, ops...)
		})
		if errors.Is(err, sync.Denied()) || fault.Is(err, fault.PermissionDenied) { // the ledger is gone, or the right of the inviter
			return hosting.ErrInvitation
		} else if err != nil {
			return err
		}
	}
	return nil
}

// stillNeeded reports false if a key has what step n of an invitation gives. Otherwise it checks that ops give it.
func stillNeeded(state dd.State, i stored, n int, key []byte, ops []dd.SignedOperation) (bool, error) {
	step := i.Steps[n]
	account, present, err1 := hosting.SignsFor(state, key)
	name, _, err2 := state.NameOf(account)
	member, err3 := state.IsMember(account)
	was, err4 := state.Described(step.Account)
	used, err5 := dd.Proposal{Operation: ops[0].Data}.Done(state)
	switch err := cmp.Or(err1, err2, err3, err4, err5); {
	case err != nil:
		return false, err
	case present && account == step.Account && (used || i.Role == ""):
		return false, nil
	case present && member && name == i.Name && n > 0 && i.Role != "": // another invitation has brought them into the organisation
		return false, nil
	case used || !bytes.Equal(was, step.Was):
		return false, hosting.ErrInvitation
	case present && member && name == i.Name && i.Role != "" && account != step.Account:
		return false, fault.New(fault.AmbiguousKey, "Ask "+i.By+" to invite you again, which gives you the role at once.",
			"you have joined as %s since this link was made, so it cannot give you the role %s", name, i.Role)
	case present && (member || name != "") && account != step.Account:
		return false, fault.New(fault.AmbiguousKey, "The link is still valid. Use it with another key: aergo join LINK --key NAME",
			"your key signs for %s in %s already, and this link is for %s", cmp.Or(name, string(account)), step.Place, i.Name)
	}
	state, err := after(state, ops)
	if err != nil {
		return false, err
	}
	account, present, err1 = hosting.SignsFor(state, key)
	kept, keeps, err2 := hosting.SignsFor(state, i.Key)
	if err := cmp.Or(err1, err2); err != nil || !present || account != step.Account || keeps && kept == step.Account {
		return false, cmp.Or[error](err, fault.New(fault.InvalidRequest, "", "your key does not replace the one-time key in %s", step.Place))
	}
	return true, nil
}
