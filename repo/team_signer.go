package repo

import (
	"context"
	"crypto"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file applies ledger.SigningAccount and ledger.AcceptingAccount: an admin signs for an account that the team holds where their
// own account lacks the right.

// chooseAccount sets the account that signs a request, and its keys.
func (s signer) chooseAccount(q *sqlcontract.Request) error {
	q.Account = s.account
	account, err := s.signingAccount(*q)
	if err != nil {
		return err
	}
	by, err := s.identityFor(account)
	if err != nil {
		return err
	}
	q.Account, q.Keys = by.account, by.keys
	return nil
}

// signingAccount is ledger.SigningAccount, but also knows the contracts that the signer has made since its state.
func (s signer) signingAccount(q sqlcontract.Request) (objectstore.Account, error) {
	contract := q.Contract
	if contract == ledger.RoleContract {
		contract, _ = q.Args["contract"].(string)
	}
	if owner, isNew := s.newOwners[contract]; isNew {
		return owner, nil
	}
	return s.r.ledger.SigningAccount(s.state, q)
}

// noteNewOwner remembers who owns the contract that a completed request has made.
func (s *signer) noteNewOwner(q sqlcontract.Request) {
	if s.newOwners == nil {
		s.newOwners = map[string]objectstore.Account{}
	}
	s.newOwners[q.Contract] = q.Account
}

// identityFor returns the signer's key as that of an account: its own, or one that the team holds.
func (s signer) identityFor(account objectstore.Account) (identity, error) {
	if account == s.account {
		return s.identity, nil
	}
	state, err := s.r.ledger.DD().Head()
	if err != nil {
		return identity{}, err
	}
	held := identity{key: s.key, account: account}
	if held.keys, err = state.Described(account); err != nil {
		return identity{}, err
	}
	if s.key == nil || s.preview {
		return held, nil
	}

	isHolder, err := holdsKeyOf(state, account, s.key)
	if err != nil {
		return identity{}, err
	}
	if !isHolder {
		return identity{}, fault.New(fault.KeyRotated, "On one of your other devices, or that of another admin, run: aergo pull",
			"this device cannot sign for %s yet", nameOf(state, account))
	}
	return held, nil
}

// holdsKeyOf reports whether a key is one of the present keys of an account that the directory knows.
func holdsKeyOf(state dd.State, account objectstore.Account, key crypto.Signer) (bool, error) {
	data, err := state.Described(account)
	if err != nil {
		return false, err
	}
	descriptor, err := sign.ParseDescriptor(data)
	if err != nil {
		return false, err
	}
	public, err := sign.KeyOf(key)
	if err != nil {
		return false, err
	}
	return descriptor.Has(public), nil
}

// acceptingOwners returns the held accounts whose approval a person needs besides their own, to accept proposals in a state.
func acceptingOwners(l *ledger.Ledger, state objectstore.Hash, proposals []ledger.Body, person objectstore.Account) (owners []objectstore.Account, err error) {
	for _, t := range proposals {
		account, err := l.AcceptingAccount(state, t.Header, person)
		if err != nil {
			return nil, err
		}
		if account != "" && account != person && !slices.Contains(owners, account) {
			owners = append(owners, account)
		}
	}
	return owners, nil
}

// WithOwnersApprovals returns a request that Ask has made. If it is an approval, and its account can accept some proposals only as
// their contract's owner, the same approval for each such owner comes first. These never count towards the approvals that a branch
// requires. key may be nil, as for Ask.
func (r *Repository) WithOwnersApprovals(ctx context.Context, key crypto.Signer, own request.Status) ([]request.Status, error) {
	r = r.live()
	if err := r.admit(ctx); err != nil {
		return nil, err
	}
	if own.Request.Kind != request.Approval {
		return []request.Status{own}, nil
	}
	var approval dd.Approval
	if err := wire.UnmarshalLimit(own.Request.Data, &approval, dd.MaxApproval); err != nil {
		return nil, err
	}
	owners, err := ownersBehind(r.ledger, approval)
	if err != nil {
		return nil, err
	}

	var list []request.Status
	for _, owner := range owners {
		approval.Account = owner
		data, err := wire.Marshal(approval)
		if err != nil {
			return nil, err
		}
		st, err := r.signRequest(key, request.New(request.Approval, data), owner)
		if err != nil {
			return nil, err
		}
		list = append(list, st)
	}
	return append(list, own), nil
}

// ownersBehind is acceptingOwners for the proposals that an approval is about.
func ownersBehind(l *ledger.Ledger, a dd.Approval) ([]objectstore.Account, error) {
	if a.Effect.IsZero() {
		return nil, nil
	}
	proposals, err := audit.ProposalsAt(l, a.Source)
	if err != nil {
		return nil, err
	}
	state, err := l.HeadState(a.Branch)
	if err != nil {
		return nil, err
	}
	return acceptingOwners(l, state, proposals, a.Account)
}
