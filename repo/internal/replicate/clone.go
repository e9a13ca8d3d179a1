package replicate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/sync"
)

// refCloning is a ref that exists until a clone is complete.
const refCloning = "cloning"

// Cloning reports whether the store has a clone that was interrupted.
func (r *Replica) Cloning() (bool, error) {
	return objectstore.Exists(r.ledger.Store().Ref(refCloning))
}

// ResumeClone continues a clone that was interrupted. Call FinishClone afterwards.
func (r *Replica) ResumeClone(ctx context.Context, from Source, o FetchOptions) (Fetched, error) {
	o.partial, o.cloning = true, true
	return r.Fetch(ctx, from, o)
}

// Clone fetches a ledger into an empty store. A zero id accepts any ledger. Call FinishClone afterwards.
func (r *Replica) Clone(ctx context.Context, ledger objectstore.Hash, from Source, o FetchOptions) (did Fetched, err error) {
	defer r.hooks.EraseAfter(&err)
	o.setSource(from)
	o.partial, o.cloning = true, true
	answer, err := from.Fetch(ctx, sync.Request{Ledger: ledger, Branches: o.Branches, Shallow: o.shallow()})
	if err != nil {
		return did, err
	}
	defer answer.Close()
	did.Stale = staleness(ctx, from)
	err = r.receive(ctx, answer.Reader, &did, o, ledger, func(list []chain) error {
		batch := r.ledger.Store().NewBatch()
		defer batch.Close()
		if err := adoptChains(batch, list, true); err != nil {
			return err
		}
		if err := errors.Join(batch.SetRef(refCloning, nil, []byte{1}), marks.SetMayBeStale(batch, r.ledger.Store(), list[0].ledger)); err != nil {
			return err
		}
		if err := batch.Commit(); err != nil {
			return err
		}
		return r.ledger.Load()
	})
	if err == nil {
		err = r.trackFetched(from, o, did.Branches)
	}
	return did, r.fetchFiles(ctx, from, o, &did, err)
}

// FinishClone completes a clone. It sets the current branch: main, if the clone has it.
func (r *Replica) FinishClone(did Fetched, wanted []string) error {
	records, err := branch.Branches(r.ledger.Store())
	if err != nil {
		return err
	}
	if len(records) == 0 {
		for _, b := range did.Branches {
			if b.Refused != nil {
				return b.Refused
			}
		}
		if len(wanted) > 0 {
			return fault.New(fault.NoSuchBranch, "Check the pattern, or leave out --branch to get all branches that you can read.", "the source has no branch %s that you can read", strings.Join(wanted, " or "))
		}
		return fault.New(fault.NoSuchBranch, "Ask the owner which branches you may read.", "the source has no branch that you can read")
	}
	current := firstBranch(records).Name
	return r.pipeline.Update(func(b objectstore.Batch) error {
		if err := b.SetRef(refCloning, []byte{1}, nil); err != nil {
			return err
		}
		return branch.SetCurrent(b, r.ledger.Store(), current)
	})
}

// firstBranch returns the branch with which a clone begins: main, or else the first one. It is zero if there is none.
func firstBranch(records []branch.Record) branch.Record {
	if len(records) == 0 {
		return branch.Record{}
	}
	main := slices.IndexFunc(records, func(rec branch.Record) bool { return rec.Name == branch.Main })
	return records[max(main, 0)]
}

// CopyOrigin copies a block of an origin with its ancestors and directory into a store without a ledger, and verifies the copy.
func (r *Replica) CopyOrigin(ctx context.Context, src *ledger.Ledger, block, directory objectstore.Hash, progress func(done, total int)) (did audit.Report, err error) {
	what := readable(src, sync.Head{Block: block})
	answer := sync.Local(ctx, what, sync.Request{})
	defer answer.Close()
	list, next, err := readChains(answer.Reader)
	if err != nil {
		return did, err
	}
	batch := r.ledger.Store().NewBatch()
	defer batch.Close()
	if err := adoptChains(batch, list, false); err != nil {
		return did, err
	}
	if err := batch.Commit(); err != nil {
		return did, err
	}
	in, err := r.newReceiver(ctx, defaultExecuted, func(l *ledger.Ledger) error {
		return l.LoadAt(dd.OpenAt(l.Store(), src.ID(), directory), block)
	})
	if err != nil {
		return did, err
	}
	defer in.close()
	head, _ := next.(sync.Head)
	for n := 0; ; n++ {
		if next, err = answer.Next(); err == io.EOF {
			break
		}
		if err != nil {
			return did, err
		}
		b, ok := next.(sync.Block)
		if !ok {
			return did, errors.New("it sent other data than blocks")
		}
		if err := in.receiveBlock(b, answer.Reader); err != nil {
			return did, fmt.Errorf("block %s: %w", b.Is.ID.Short(), err)
		}
		if progress != nil {
			progress(n+1, int(head.Blocks))
		}
	}
	if err := in.audit.Origin(); err != nil {
		return did, err
	}
	if err := in.ledger.States().Save(); err != nil {
		return did, err
	}
	return in.audit.Report(), in.db.Save()
}
