package client

import (
	"context"
	"crypto"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/repo"
)

// SignAgain signs what the user has made on their own branch with earlier keys, by a rebase onto the block where the branch has left its
// upstream. It leaves the branch as it is if anything would be lost. Whoever merges can still adopt the work then.
func SignAgain(ctx context.Context, r *repo.Repository, key crypto.Signer, name, upstream string) (none repo.MergeResult, err error) {
	account, err := r.Ledger().AccountFor(key)
	if err != nil {
		return none, err
	}
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return none, err
	}
	_, hasNewKeys, err := state.Keys(account)
	if err != nil || !hasNewKeys {
		return none, err
	}
	own, err := r.Ledger().Branch(name)
	if err != nil || own.Scratch || !IsDraftOf(own, account) {
		return none, err
	}
	target, err := r.Ledger().Branch(upstream)
	if fault.Is(err, fault.NoSuchBranch) {
		return none, nil
	}
	if err != nil {
		return none, err
	}
	bases, err := r.Ledger().History().MergeBases(own.Head, target.Head)
	if err != nil || len(bases) != 1 || bases[0] == own.Head {
		return none, err
	}

	o := repo.RebaseOptions{Into: own.Name, DryRun: true}
	tried, err := r.RebaseWith(ctx, key, bases[0].String(), o)
	if fault.Of(err) == nil && err != nil || fault.IsLocalFailure(err) {
		return none, err
	}
	isLossless := err == nil && tried.Excluded+len(tried.Conflicts) == 0
	if !isLossless || len(tried.Adopted) == 0 {
		return none, nil
	}

	o.DryRun = false
	res, err := r.RebaseWith(ctx, key, bases[0].String(), o)
	if err != nil {
		return none, err
	}
	return res.MergeResult, nil
}
