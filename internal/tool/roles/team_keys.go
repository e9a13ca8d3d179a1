package roles

import (
	"context"
	"crypto"
	"crypto/rand"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// ChangesAdmins reports whether a change may add or remove an admin, or a key of one.
func ChangesAdmins(change dd.Change) bool {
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

// An AdminChange is what a change of the admins means for the keys that sign for the team.
type AdminChange struct {
	Before, After dd.State
	// EndsKey tells that a key must leave the team before the change. A new key joins after it, so that no failure in between leaves a key
	// there that is no admin's.
	EndsKey bool
}

// PlanAdminChange looks at a request that has all its signatures. concernsTeam is false if the team holds no account.
func PlanAdminChange(l *ledger.Ledger, st request.Status) (plan AdminChange, concernsTeam bool, err error) {
	plan.Before, err = l.DD().Head()
	if err != nil {
		return plan, false, err
	}
	held, err := plan.Before.TeamAccounts()
	if err != nil || len(held) == 0 {
		return plan, false, err
	}
	plan.After, err = stateAfter(plan.Before, st)
	if err != nil {
		return plan, false, err
	}
	plan.EndsKey, err = hosting.EndsAdminKey(plan.Before, plan.After)
	return plan, true, err
}

// stateAfter returns the directory as it would be after a request that has all its signatures.
func stateAfter(state dd.State, st request.Status) (dd.State, error) {
	op, err := dd.Proposal{Operation: st.Request.Data, Signatures: st.Request.Signatures}.Complete(state)
	if err != nil {
		return state, err
	}
	return state.With(op, st.Created.UnixMilli())
}

// SetTeamKeys gives the team's accounts the keys of the admins of the directory target, as far as a key can sign that.
func SetTeamKeys(ctx context.Context, r *repo.Repository, key crypto.Signer, now, target dd.State) error {
	signer := &hosting.Client{Key: key, Now: time.Now()}
	if _, err := rand.Read(signer.Seed[:]); err != nil {
		return err
	}
	ops, err := signer.SignTeamChanges(now, target)
	if err != nil {
		return err
	}

	for _, op := range ops {
		q, err := requestOf(op)
		if err != nil {
			return err
		}
		if _, err := r.Deliver(ctx, key, nil, q); err != nil {
			return err
		}
	}
	return nil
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
