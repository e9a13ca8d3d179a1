package repo

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// ReconcileWith joins a branch that has got different blocks here and at a source, as when one person works on two machines. diverged is
// the result of a fetch from that source, which has refused the branch with AG0733. The branch takes the blocks of the source, and then
// merges its own former head with the options how, of which Into and Keep are ignored. So the result can be pushed.
//
// It returns the error of the fetch if key does not make the blocks of the branch, or has published the local ones.
func (r *Repository) ReconcileWith(ctx context.Context, key crypto.Signer, from Source, diverged FetchedBranch, o FetchOptions, how MergeOptions) (MergeResult, error) {
	if err := r.admitWrite(ctx); err != nil {
		return MergeResult{}, err
	}

	by, err := r.unrestrictedSigner(key, diverged.Name, "merge")
	if err != nil {
		return MergeResult{}, err
	}
	ctx, resume, err := by.pauseWriters(ctx, false)
	if err != nil {
		return MergeResult{}, err
	}
	defer resume()

	ours, shared, err := r.stepAside(by, diverged)
	if err != nil {
		return MergeResult{}, err
	}
	did, err := r.Fetch(ctx, from, o)
	if i := slices.IndexFunc(did.Branches, func(b FetchedBranch) bool { return b.Name == diverged.Name }); i < 0 || did.Branches[i].Head == shared || did.Branches[i].Refused != nil {
		back := r.pipeline.Update(func(b objectstore.Batch) error { return branch.Advance(b, by.record.ID, shared, ours) })
		return MergeResult{}, errors.Join(diverged.Refused, err, did.Err(), back)
	}
	how.Into, how.Keep = diverged.Name, true
	res, err := r.Merge(ctx, key, ours.String(), how)
	if err != nil {
		err = fmt.Errorf("%s now has the blocks of the source, and the work of this replica is still at block %s: %w", diverged.Name, ours.Short(), err)
	}
	return res, err
}

// stepAside moves a diverged branch back from its head, ours, to its newest block that the source has too.
func (r *Repository) stepAside(by signer, diverged FetchedBranch) (ours, shared objectstore.Hash, err error) {
	defer r.pipeline.Exclusive()()
	state, err := r.ledger.DD().Head()
	if err != nil {
		return ours, shared, err
	}
	if ours, err = branch.Head(r.ledger.Store(), by.record.ID); err != nil {
		return ours, shared, err
	}
	if !fault.Is(diverged.Refused, fault.Diverged) || r.ledger.MayProduce(state, by.account, by.record) != nil {
		return ours, shared, errors.Join(diverged.Refused, fault.New(fault.NotProducer, "", "branch %s cannot be reconciled here", diverged.Name))
	}
	if err := checkNoOpenMerge(r.ledger, by.record); err != nil {
		return ours, shared, err
	}
	pins, err := r.ledger.Pins(state, by.record.ID)
	if err != nil {
		return ours, shared, err
	}
	for _, p := range pins {
		if has, err := ledger.Before(r.ledger.History(), p.Block, diverged.SourceHead()); err != nil || !has {
			return ours, shared, errors.Join(diverged.Refused, err)
		}
	}
	if shared, err = r.ledger.History().Fork(ours, diverged.SourceHead()); err != nil {
		return ours, shared, err
	}
	return ours, shared, r.ledger.Store().Update(func(b objectstore.Batch) error {
		return errors.Join(branch.Advance(b, by.record.ID, ours, shared),
			r.ledger.LogMove(b, by.record, ledger.MovePull, ours, diverged.SourceHead(), r.ledger.Now().UnixMilli()))
	})
}
