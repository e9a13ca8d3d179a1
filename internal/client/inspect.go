package client

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file has the questions about a replica and its results that the command and package rejoin share.

// Produces reports whether an account can make a block of a branch alone, which a merge needs.
func Produces(r *repo.Repository, account objectstore.Account, name string) bool {
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return false
	}
	rec, err := r.Ledger().Record(name)
	return err == nil && r.Ledger().MayProduce(state, account, rec) == nil
}

// WaitingMerges returns the stored requests for merges that can still run.
func WaitingMerges(l *ledger.Ledger) ([]request.Status, error) {
	kept, err := request.Kept(l)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(kept, func(st request.Status) bool { return st.Request.Kind != request.Merge || !st.Ready }), nil
}

// ExcludesForSigner tells whether a merge or a cherry-pick has excluded work that it could have adopted.
func ExcludesForSigner(m repo.MergeResult) bool {
	codes := []string{fault.PermissionDenied, fault.KeyRotated, fault.KeyRevoked}
	return slices.ContainsFunc(m.Verdicts, func(v ledger.Verdict) bool { return !v.Included && slices.Contains(codes, v.Code) })
}

// IsOwnFailure reports whether a fetch has failed because of this machine or its user.
func IsOwnFailure(ctx context.Context, err error) bool {
	return fault.Of(err) == nil || fault.IsLocalFailure(err) || ctx.Err() != nil
}

// BranchesToPlan returns the branches for which an account has waiting changes that set whole rows.
func BranchesToPlan(l *ledger.Ledger, account objectstore.Account) (branches []string, err error) {
	kept, err := request.Kept(l)
	if err != nil {
		return nil, err
	}
	for _, st := range kept {
		if !st.Ready || !st.Request.HasTransactions() || slices.Contains(branches, st.Branch) {
			continue
		}
		isOwn, err := l.SignsFor(account, st.Account)
		if err != nil {
			return nil, err
		}
		if !isOwn {
			continue
		}
		for _, t := range st.Request.Transactions() {
			h, err := sqlcontract.DecodeHeader(t.Data)
			if err != nil {
				return nil, err
			}
			if merge.MayBeImport(h) || h.HasRowChanges() {
				branches = append(branches, st.Branch)
				break
			}
		}
	}
	return branches, nil
}
