package cli

import (
	"crypto"
	"crypto/rand"
	"errors"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// The admins' keys sign for the accounts that the team holds. This file keeps that true for the commands that change the directory of a clone.

// changesAdmins reports whether a change may add or remove an admin, or a key of one.
func changesAdmins(change dd.Change) bool {
	switch c := change.(type) {
	case dd.Grant:
		return c.Role == dd.Admin
	case dd.Revoke:
		return c.Role == dd.Admin
	case dd.SetKeys, dd.RevokeKey:
		return true
	}
	return false
}

// runChangeOfAdmins is runChange with the changes of the team's keys. A key leaves the team before it stops being an admin's, and joins the team
// after it has become one. So no failure in between leaves a key there that is no admin's.
func (a *app) runChangeOfAdmins(r *repo.Repository, key crypto.Signer, st request.Status, change dd.Change) (done bool, err error) {
	before, err := r.Ledger().DD().Head()
	if err != nil {
		return false, err
	}
	held, err := before.TeamAccounts()
	if err != nil {
		return false, err
	}
	if len(held) == 0 {
		return a.runChange(r, key, st, change)
	}
	after, err := stateAfter(before, st)
	if err != nil {
		return false, err
	}
	endsKey, err := hosting.EndsAdminKey(before, after)
	if err != nil {
		return false, err
	}

	if endsKey {
		err := a.setTeamKeys(r, key, before, after)
		if _, isStolen := change.(dd.RevokeKey); err != nil && !isStolen {
			return false, err
		}
		a.warnOfTeamKeys(err) // a stolen key must be revocable in any case
	}
	done, err = a.runChange(r, key, st, change)
	if needsFollowing := !done && (err != nil || !endsKey); !needsFollowing {
		return done, err
	}

	unfollowed := a.followAdmins(r, key)
	if hasReplacedOwnKey := endsKey && fault.Is(unfollowed, fault.PermissionDenied); !hasReplacedOwnKey {
		a.warnOfTeamKeys(unfollowed)
	}
	return done, err
}

// stateAfter returns the directory as it would be after a request that has all its signatures.
func stateAfter(state dd.State, st request.Status) (dd.State, error) {
	op, err := dd.Proposal{Operation: st.Request.Data, Signatures: st.Request.Signatures}.Complete(state)
	if err != nil {
		return state, err
	}
	return state.With(op, st.Created.UnixMilli())
}

// followAdmins lets exactly the present admins sign for the team.
func (a *app) followAdmins(r *repo.Repository, key crypto.Signer) error {
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	return a.setTeamKeys(r, key, state, state)
}

// setTeamKeys gives the team's accounts the keys of the admins of the directory target.
func (a *app) setTeamKeys(r *repo.Repository, key crypto.Signer, now, target dd.State) error {
	if a.direct() {
		return a.setTeamKeysOnHost(now, target)
	}
	client := &hosting.Client{Key: key, Now: time.Now()}
	_, _ = rand.Read(client.Seed[:]) // it never fails
	ops, err := client.SignTeamChanges(now, target)
	if err != nil {
		return err
	}

	if a.pushes() {
		r = r.Via(a.watchedOrigin(a.allowedOrigin()))
	}
	for _, op := range ops {
		q, err := requestOf(op)
		if err != nil {
			return err
		}
		if _, err := r.Deliver(a.ctx, key, nil, q); err != nil {
			return err
		}
	}
	return nil
}

func (a *app) setTeamKeysOnHost(now, target dd.State) error {
	return a.withOwnHost(func(s hostSession) error {
		ops, err := s.SignTeamChanges(now, target)
		if err != nil || len(ops) == 0 {
			return err
		}
		if _, err := hosting.OpApply.Do(a.ctx, s.Client, hosting.Changes{Place: s.Path(), Operations: ops}); err != nil {
			return err
		}
		return a.refresh()
	})
}

// requestOf returns the request for an operation that needs no consent.
func requestOf(op dd.SignedOperation) (request.Request, error) {
	decoded, _, err := dd.DecodeOperation(op.Data)
	if err != nil {
		return request.Request{}, err
	}
	seal, err := sign.ParseSeal(op.Seal)
	if err != nil {
		return request.Request{}, err
	}

	q := request.New(request.Change, op.Data)
	for _, s := range seal.Signatures {
		q.Signatures = dd.JoinSignatures(q.Signatures, dd.Signature{Account: decoded.Account, Scheme: s.Scheme, Key: s.Key, Bytes: s.Bytes})
	}
	return q, nil
}

// joinTeamAccounts lets the key that has just joined sign for the team, wherever it is an admin's.
func (a *app) joinTeamAccounts(s hostSession, i hosting.Invitation) {
	var failed error
	for _, place := range i.AdminPlaces() {
		failed = errors.Join(failed, s.FollowAdmins(a.ctx, place))
	}
	a.warnOfTeamKeys(failed)
}

// warnOfTeamKeys reports an error that must not fail a command whose own change is made.
func (a *app) warnOfTeamKeys(err error) {
	if err != nil {
		a.Note("Warning: the keys that sign for the team are not those of the admins yet: %s", human.CleanLines(err.Error()))
	}
}
