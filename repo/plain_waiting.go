package repo

import (
	"context"
	"crypto"
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file tells a working copy what has become of its commits, and what others have written meanwhile.

// Present returns the database after the transactions that wait for the producer of its branch. The result is only for reading.
func (p Plain) Present(ctx context.Context) (Plain, error) {
	present, err := p.r.Via(Origin{}).Present(ctx, p.revision)
	if err != nil {
		return p, err
	}
	p.r = present
	return p, nil
}

// PresentHead is Head after the transactions that wait for the producer of its branch, if the repository is a view of Ahead.
func (p Plain) PresentHead() (branch.Block, error) {
	if !p.isBranch || !p.r.includePending {
		return p.Head()
	}
	present, err := p.r.Present(context.Background(), p.revision)
	if err != nil {
		return branch.Block{}, err
	}
	p.r = present
	return p.Head()
}

// HasRun reports whether its branch has a transaction.
func (p Plain) HasRun(id objectstore.Hash) (bool, error) {
	if err := p.r.checkOpen(); err != nil {
		return false, err
	}
	return p.r.ledger.Ran(id, p.key.Branch)
}

// NeedsPlan reports whether a push would restate the waiting work of an account, or stop. Present does not show the right rows then.
func (p Plain) NeedsPlan(ctx context.Context, account objectstore.Account) (bool, error) {
	r := p.r.live()
	if err := r.checkOpen(); err != nil {
		return false, err
	}
	by, err := r.previewSigner(p.revision)
	if err != nil {
		return false, err
	}
	by.choosers = []objectstore.Account{account}

	plan, err := r.planWork(ctx, by, startMerge(MergeOptions{DryRun: true}))
	return plan.restates || plan.Err != nil, err
}

// PlanWork is [Repository.PrepareWork] for its branch.
func (p Plain) PlanWork(ctx context.Context, key crypto.Signer, o PushOptions) (PlannedWork, error) {
	return p.r.PrepareWork(ctx, key, p.revision, o)
}

// WritesSince is [merge.Past.WritesSince] for its head.
func (p Plain) WritesSince(block objectstore.Hash) (func(key []byte) ([]merge.Write, error), error) {
	head, err := p.Head()
	if err != nil {
		return nil, err
	}
	past := p.r.ledger.PastOf(head.ID)
	past.Guard = commit.NewGuard(p.r.ledger, head.ID, nil)
	return past.WritesSince(block), nil
}

func successorsKey(id objectstore.Hash) []byte { return append([]byte("successors/"), id[:]...) }

// Successors returns the transactions that the plan of a push has signed in the place of a commit. The list ends with the id of the request
// that has them, and is empty if the plan has left out all work on its database. isReplaced is false if no plan has touched the commit.
func (p Plain) Successors(id objectstore.Hash) (list []objectstore.Hash, isReplaced bool, err error) {
	if err := p.r.checkOpen(); err != nil {
		return nil, false, err
	}
	data, err := p.r.ledger.Store().Index(successorsKey(id))
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, err
	}
	if err := wire.Unmarshal(data, &list); err != nil {
		return nil, false, err
	}
	return list, true, nil
}

// noteSuccessorsByContract is noteSuccessors for several requests. A commit shares the fate of the last one that changes its database.
func noteSuccessorsByContract(b objectstore.Batch, replaced []sqlcontract.Transaction, requests []request.Request) error {
	commits := map[string][]sqlcontract.Transaction{} // by contract
	for _, t := range replaced {
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil {
			return err
		}
		if waiting.MayBeCommit(h) {
			commits[h.Contract] = append(commits[h.Contract], t)
		}
	}

	var members []sqlcontract.Transaction
	ends := map[string]int{} // in members, by contract
	for _, q := range requests {
		headers, err := waiting.HeadersOf(q)
		if err != nil {
			return err
		}
		members = append(members, q.Transactions()...)
		for _, h := range headers {
			ends[h.Contract] = len(members)
		}
	}

	for contract, list := range commits {
		if err := noteSuccessors(b, list, members[:ends[contract]]); err != nil {
			return err
		}
	}
	return nil
}

// noteSuccessors stores the Successors of the transactions that a unit replaces, as far as they may be commits.
func noteSuccessors(b objectstore.Batch, replaced, members []sqlcontract.Transaction) error {
	isOld := map[objectstore.Hash]bool{}
	for _, t := range replaced {
		isOld[t.ID()] = true
	}
	restated := map[string][]objectstore.Hash{} // by contract
	for _, t := range members {
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil {
			return err
		}
		if waiting.MayBeCommit(h) && !isOld[t.ID()] {
			restated[h.Contract] = append(restated[h.Contract], t.ID())
		}
	}

	for _, t := range replaced {
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil {
			return err
		}
		if !waiting.MayBeCommit(h) {
			continue
		}
		list := append([]objectstore.Hash{}, restated[h.Contract]...)
		if len(members) > 0 {
			list = append(list, members[len(members)-1].ID())
		}
		note, err := wire.Marshal(list)
		if err != nil {
			return err
		}
		if err := b.SetIndex(successorsKey(t.ID()), note); err != nil {
			return err
		}
	}
	return nil
}
