package hosting

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Joining replaces the one-time key of an invitation by the joiner's own.
type Joining struct {
	Owner string               `json:"owner"` // of the link
	Name  string               `json:"name"`  // that the first admin of a host has chosen
	Key   []byte               `json:"key"`
	Keys  []dd.SignedOperation `json:"keys"` // one for each step
}

// Invitation returns the invitation of a link, without using it.
func (c *Client) Invitation(ctx context.Context, owner string, once crypto.Signer) (Invitation, error) {
	signed, err1 := OpInvitation.Do(ctx, &Client{Send: c.Send, Key: once}, owner)
	public, err2 := keys.PublicKey(once)
	if err := cmp.Or(err1, err2); err != nil {
		return Invitation{}, err
	}
	return signed.Open(public, c.Now)
}

// Join accepts an invitation with the client's key. Only the first admin of a host chooses a name; for others it may be empty.
func (c *Client) Join(ctx context.Context, i Invitation, once crypto.Signer, name string) (_ Invitation, err error) {
	j := Joining{Owner: i.Owner, Name: name}
	switch {
	case i.Owner == FirstOwner && name == "":
		return i, fault.New(fault.InvalidArgument, "aergo join LINK --name NAME", "as the first admin of this host you need a name, which also begins the addresses of your ledgers")
	case i.Owner == FirstOwner:
		i.Owner, i.Name = name, name
	case name != "" && name != i.Name:
		return i, fault.New(fault.InvalidArgument, "Leave --name out, or ask for another invitation.", "this invitation is for the name %s", i.Name)
	}
	j.Key, err = keys.PublicKey(c.Key)
	pins := map[string]Pin{}
	for _, s := range i.Steps {
		op, pin, failed := c.replaceKey(s, once)
		j.Keys, pins[s.Place], err = append(j.Keys, op), pin, errors.Join(err, failed)
	}
	if err == nil {
		err = c.sendJoining(ctx, j, once)
	}
	if err != nil {
		return i, err
	}
	asked := i.Steps
	i.Steps = c.locateSteps(ctx, asked)
	if c.Known == nil {
		return i, nil
	}
	for n, s := range i.Steps {
		c.Known.Remember(s.Place, pins[asked[n].Place])
	}
	if c.Known.Home == "" || j.Owner == FirstOwner {
		c.Known.Home, c.Known.Name = i.Owner, i.Name
	}
	if j.Owner == FirstOwner {
		_, err = c.founder(ctx, name)
		return i, err
	}
	return i, c.rememberJoined(ctx, i)
}

// sendJoining lets the host use an invitation while no other command changes its ledgers.
func (c *Client) sendJoining(ctx context.Context, j Joining, once crypto.Signer) error {
	request := LeaseRequest{
		Owner:   j.Owner,
		Joining: true,
	}
	return c.withLease(ctx, once, request, func() error {
		_, err := OpJoin.Do(ctx, &Client{Send: c.Send, Key: once}, j)
		return err
	})
}

// rememberJoined keeps the directory of the organisation that the client has joined. Until an admin reads it, nobody else has a copy
// with the new member.
func (c *Client) rememberJoined(ctx context.Context, i Invitation) error {
	org := OrgOf(i.Owner)
	if c.Copies == "" || !slices.ContainsFunc(i.Steps, func(s Step) bool { return s.Place == org }) {
		return nil
	}
	_, err := c.Directory(ctx, org, objectstore.Hash{})
	if err != nil && !fault.IsLocalFailure(err) { // the invitation is used, so the person must learn that they have joined
		c.Skipped = append(c.Skipped, SkippedLedger{org, err})
		return nil
	}
	return err
}

// replaceKey signs, with the one-time key, that the client's key takes its place. The client cannot read the directory yet, so the operation takes
// its ledger and base from the inviter's.
func (c *Client) replaceKey(s Step, once crypto.Signer) (signed dd.SignedOperation, pin Pin, err error) {
	if len(s.Operations) == 0 {
		return signed, pin, ErrInvitation
	}
	first, _, err1 := dd.DecodeOperation(s.Operations[0].Data)
	before, err2 := s.with(once)
	after, err3 := s.with(c.Key)
	if err := cmp.Or(err1, err2, err3); err != nil {
		return signed, pin, err
	}
	op := dd.Operation{Version: 1, Ledger: first.Ledger, Kind: dd.KindKeys, Account: s.Account, Salt: c.random("join", first.Ledger), Created: c.Now.UnixMilli(), Base: first.Base}
	if op.Body, err = wire.Marshal(dd.SetKeys{Account: s.Account, Descriptor: after.Bytes()}); err != nil {
		return signed, pin, err
	}
	if signed.Data, err = wire.Marshal(op); err != nil {
		return signed, pin, err
	}
	signature, err := sign.Sign(once, sign.PurposeDirectory, op.Ledger, signed.ID())
	if err == nil {
		signed.Seal, err = sign.SealBytes(before, signature)
	}
	return signed, Pin{first.Ledger.String(), first.Base.String()}, err
}
