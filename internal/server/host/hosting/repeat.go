package hosting

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
)

// repeat is a lost change that can be signed again.
type repeat struct {
	change  dd.Change
	account objectstore.Account // that it is about
	message string
	text    string
}

// repeatPlan finds the changes that bring the outcome of a lost history into the host's. An account that has lost roles or keys on the
// host since then gets nothing back, so an older copy cannot undo a removal.
type repeatPlan struct {
	host, seen  *Directory
	common      dd.State   // after the last block that both have
	lost, newer []dd.Entry // that only seen has, and that only the host has

	repeats []repeat
	manual  []string
}

// planRepeats returns the changes to sign, in order, and describes those that need a clone.
func planRepeats(host, seen *Directory) (repeats []repeat, manual []string, err error) {
	p := repeatPlan{host: host, seen: seen}
	if p.lost, err = seen.entriesMissingIn(host); err != nil {
		return nil, nil, err
	}
	if p.newer, err = host.entriesMissingIn(seen); err != nil {
		return nil, nil, err
	}
	if err := p.findCommon(); err != nil {
		return nil, nil, err
	}

	// Keys come before roles, so that the one-time key of an invitation never has a right.
	for _, phase := range []func(dd.Entry) error{p.planName, p.planKeys, p.planGrant, p.planRevocation, p.planManual} {
		for _, e := range p.lost {
			if e.Message == teamKeysMessage { // sending the other changes brings these about
				continue
			}
			if err := phase(e); err != nil {
				return nil, nil, err
			}
		}
	}
	return p.repeats, p.manual, nil
}

func (p *repeatPlan) findCommon() error {
	file, err := dd.DecodeDirectoryFile(p.host.file)
	if err != nil {
		return err
	}
	shared := len(file.Directory)
	if len(p.newer) > 0 {
		shared = int(p.newer[0].Number)
	}
	p.common, err = dd.DirectoryOf(file.Genesis, file.Directory[:max(shared, 1)], nil)
	return err
}

func (p *repeatPlan) add(account objectstore.Account, change dd.Change, message, text string) {
	isSame := func(r repeat) bool { return r.account == account && r.text == text }
	if !slices.ContainsFunc(p.repeats, isSame) {
		p.repeats = append(p.repeats, repeat{change, account, message, text})
	}
}

// hasNewer reports whether the host has made the same change since.
func (p *repeatPlan) hasNewer(change dd.Change) bool {
	return slices.ContainsFunc(p.newer, func(e dd.Entry) bool { return reflect.DeepEqual(e.Change, change) })
}

// isReduced reports whether an account has lost a role or changed its keys on the host since.
func (p *repeatPlan) isReduced(account objectstore.Account) bool {
	return slices.ContainsFunc(p.newer, func(e dd.Entry) bool {
		revoke, isRevoke := e.Change.(dd.Revoke)
		return isRevoke && revoke.Account == account || rekeyedBy(e.Change) == account
	})
}

// rekeyedBy returns the account whose keys a change replaces or revokes, or "".
func rekeyedBy(change dd.Change) objectstore.Account {
	switch c := change.(type) {
	case dd.SetKeys:
		return c.Account
	case dd.RevokeKey:
		return c.Account
	}
	return ""
}

func (p *repeatPlan) planName(e dd.Entry) error {
	identity, isIdentity := e.Change.(dd.AddIdentity)
	if !isIdentity {
		return nil
	}
	descriptor, err := sign.ParseDescriptor(identity.Descriptor)
	if err != nil {
		return err
	}
	account := objectstore.Account(sign.AccountOf(descriptor))
	_, isNamed, err := p.host.NameOf(account)
	if err != nil || isNamed {
		return err
	}
	p.add(account, identity, e.Message, "add "+identity.Name)
	return nil
}

func (p *repeatPlan) planKeys(e dd.Entry) error {
	account := rekeyedBy(e.Change)
	if account == "" {
		return nil
	}
	was, err := (&Directory{State: p.common}).keysOf(account)
	if err != nil {
		return err
	}
	present, err := p.host.keysOf(account)
	if err != nil {
		return err
	}
	wanted, err := p.seen.keysOf(account)
	if err != nil || bytes.Equal(wanted.Bytes(), present.Bytes()) {
		return err
	}

	isRemoved := func(key []byte) bool { return hasKey(was.Holders(), key) && !hasKey(wanted.Holders(), key) }
	kept := slices.DeleteFunc(slices.Clone(present.Holders()), isRemoved)
	removed := slices.DeleteFunc(slices.Clone(present.Holders()), func(key []byte) bool { return !isRemoved(key) })
	text := "set the keys of " + p.seen.called(account)
	if len(removed) > 0 {
		text = fmt.Sprintf("remove the device %s of %s", strings.Join(slicesx.Map(removed, DeviceID), ", "), p.seen.called(account))
	}

	hasOtherKeys := !bytes.Equal(was.Bytes(), present.Bytes())
	switch {
	case len(removed) == 0 && p.isReduced(account):
	case !hasOtherKeys || !p.isReduced(account):
		p.add(account, dd.SetKeys{Account: account, Descriptor: wanted.Bytes()}, e.Message, text)
	case len(kept) > 0 && present.Threshold() == 1:
		remaining, err := anyOf(append(kept, p.host.filler()))
		if err != nil {
			return err
		}
		p.add(account, dd.SetKeys{Account: account, Descriptor: remaining.Bytes()}, e.Message, text)
	default:
		p.manual = append(p.manual, text)
	}
	return nil
}

func (p *repeatPlan) planGrant(e dd.Entry) error {
	grant, isGrant := e.Change.(dd.Grant)
	if !isGrant || p.isReduced(grant.Account) {
		return nil
	}
	isWanted, err := p.seen.hasGrant(grant)
	if err != nil || !isWanted {
		return err
	}
	isPresent, err := p.host.hasGrant(grant)
	if err != nil || isPresent {
		return err
	}
	p.add(grant.Account, grant, e.Message, e.Text(p.seen.called))
	return nil
}

// planRevocation revokes a role again. Somebody who was removed altogether also loses the roles that they have got since.
func (p *repeatPlan) planRevocation(e dd.Entry) error {
	revoke, isRevoke := e.Change.(dd.Revoke)
	account := revoke.Account
	if revocation, is := e.Change.(dd.RevokeKey); is && len(revocation.Key) == 0 {
		account = revocation.Account
	}
	if account == "" || p.hasNewer(e.Change) {
		return nil
	}
	hasRole, err := p.seen.HasRole(account)
	if err != nil {
		return err
	}
	roles, err := p.host.rolesOf(account)
	if err != nil {
		return err
	}

	for _, role := range roles {
		isWanted, err := p.seen.hasGrant(role.Grant())
		if err != nil {
			return err
		}
		isRevoked := dd.Revoke(role.Grant()) == revoke && !isWanted
		if isRevoked || !isRevoke || !hasRole && !p.isReduced(account) {
			e.Change = dd.Revoke(role.Grant())
			p.add(account, e.Change, e.Message, e.Text(p.seen.called))
		}
	}
	return nil
}

func (p *repeatPlan) planManual(e dd.Entry) error {
	text := e.Text(p.seen.called)
	switch c := e.Change.(type) {
	case dd.AddIdentity, dd.SetKeys, dd.Grant, dd.Revoke:
		return nil
	case dd.RevokeKey:
		_, isRevoked, err := p.host.Revoked(c.Account, c.Key)
		if err != nil || isRevoked {
			return err
		}
		text += ". To make that permanent: aergo identity revoke " + p.seen.called(c.Account)
		if len(c.Key) > 0 {
			text += " " + DeviceID(c.Key)
		}
	case dd.ProtectBranch:
		protected, isKnown, err := p.seen.Branch(c.ID)
		if err != nil {
			return err
		}
		if isKnown {
			text += ". That branch is " + string(protected.Name) + "; see: aergo help branch protect"
		}
	case dd.SetThreshold:
		if p.host.Threshold() == p.seen.Threshold() {
			return nil
		}
	}
	if !p.hasNewer(e.Change) {
		p.manual = append(p.manual, text)
	}
	return nil
}

func (d *Directory) hasGrant(grant dd.Grant) (bool, error) {
	roles, err := d.rolesOf(grant.Account)
	return slices.ContainsFunc(roles, func(r dd.RoleRecord) bool { return r.Grant() == grant }), err
}
