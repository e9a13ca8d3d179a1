package repo

import (
	"cmp"
	"context"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file keeps the cost of a write that waits independent of the number of those before it. The write is tried on the last provisional block,
// and then gets the next one. All blocks are made again only after another kind of change, such as a fetch or a dropped request.

// OwnWork returns the steps that wait for the producer of a branch, without the requests that this replica only relays. These are the steps
// that [Repository.Present] shows. It does not run them, and a repeated call reads only the new ones.
func (r *Repository) OwnWork(id branch.ID) (request.Queued, error) {
	if err := r.checkOpen(); err != nil {
		return request.Queued{}, err
	}
	return r.queued(id)
}

// queued is OwnWork for an open repository.
func (r *Repository) queued(id branch.ID) (request.Queued, error) {
	queue, isKnown := opaque.MapOf(&r.presents.queues).Load(id)
	if !isKnown {
		queue, _ = opaque.MapOf(&r.presents.queues).LoadOrStore(id, &request.Queue{OnlyOwn: true})
	}
	return queue.(*request.Queue).Read(r.ledger.Real(), id)
}

// presentCache keeps the last ledger with provisional blocks.
type presentCache struct {
	queues          opaque.Map  // a *request.Queue for each branch.ID
	isFileDiscarded atomic.Bool // see discardPresentFile

	mu       sync.Mutex // guards the following fields; it is taken before a preview begins
	ledger   *ledger.Ledger
	branches []*provisionalBranch
}

// A provisionalBranch has the blocks of the first steps that wait for one branch. Only who has a preview open may use its backlog.
type provisionalBranch struct {
	provisionalBlocks
	id      branch.ID
	version int // see request.Queued
	steps   int
	last    branch.Block

	firstSteps  int            // the steps of the first run, see maxAddedSteps
	loadedSteps int            // the steps whose blocks have come from the file
	unread      []branch.Block // the blocks from the file that the backlog still lacks, the newest first
}

// ledgerWith returns the ledger of r with the provisional blocks of some work.
func (c *presentCache) ledgerWith(ctx context.Context, r *Repository, work []branchWork) (*ledger.Ledger, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	err := c.update(ctx, r, work)
	return c.ledger, err
}

// beginAfter starts a preview on the provisional blocks of some work. It returns nil if they leave out a transaction, unless r tries on them.
func (c *presentCache) beginAfter(ctx context.Context, r *Repository, work branchWork) (*draft, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.update(ctx, r, []branchWork{work}); err != nil {
		return nil, err
	}
	blocks := c.branches[0]
	if blocks.omits && !r.triesOnPresent {
		return nil, nil
	}

	if err := blocks.completeBacklog(); err != nil {
		c.clear()
		return nil, err
	}

	view := r.over(c.ledger)
	by, err := view.previewSigner(string(work.record.Name))
	if err != nil {
		return nil, err
	}
	d, err := view.beginOnto(by, r.ledger.Now(), commit.Ordinary, blocks.last.ID)
	if err != nil {
		return nil, err
	}
	d.Guard().Follow(blocks.backlog)
	return d, nil
}

// update makes the blocks of some work that are missing. The caller holds mu.
func (c *presentCache) update(ctx context.Context, r *Repository, work []branchWork) error {
	if !slices.EqualFunc(c.branches, work, (*provisionalBranch).leadsTo) {
		if err := c.resume(r, work); err != nil {
			c.clear()
			return err
		}
	}

	// Only new blocks on the real head can take long. Giving up a later one would cost all earlier ones.
	if c.branches[0].steps > 0 {
		ctx = context.WithoutCancel(ctx)
	}
	for i, w := range work {
		if err := c.branches[i].extend(ctx, w); err != nil {
			c.clear()
			return err
		}
	}
	return nil
}

// resume replaces the ledger by one with the blocks that an earlier process has left for some work, if there are any.
func (c *presentCache) resume(r *Repository, work []branchWork) error {
	if err := c.restart(r, work); err != nil || len(work) > 1 {
		return err
	}
	saved, err := r.readPresentFile()
	if err != nil || !beginsWith(r.ledger, work[0].Queued, saved.Header) {
		return nil //nolint:nilerr // without the cache, the work runs again
	}
	if err := c.branches[0].load(saved); err != nil {
		return c.restart(r, work)
	}
	return nil
}

// restart replaces the ledger by one without provisional blocks.
func (c *presentCache) restart(r *Repository, work []branchWork) error {
	c.clear()
	view := r.newProvisionalBlocks().r
	for _, w := range work {
		head, err := r.ledger.History().Read(w.Head)
		if err != nil {
			return err
		}
		blocks := provisionalBlocks{r: view, backlog: merge.NewBacklog(uint64(head.Number)), failed: map[sqlcontract.Once]bool{}, isForReads: true}
		c.branches = append(c.branches, &provisionalBranch{provisionalBlocks: blocks, id: w.record.ID, version: w.Version, last: head})
	}
	c.ledger = view.ledger
	return nil
}

// forget is clear for a caller that does not hold mu.
func (c *presentCache) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.clear()
}

// clear forgets the blocks. Their states stay in memory as long as a reader has the view, because they cannot be computed again.
func (c *presentCache) clear() {
	for _, b := range c.branches {
		runtime.AddCleanup(b.r.ledger.Store(), unpinAll, b.unpin)
	}
	c.ledger, c.branches = nil, nil
}

// leadsTo reports whether the blocks are the first ones of some work, or those of later work. An erasure drops their states.
func (b *provisionalBranch) leadsTo(w branchWork) bool {
	return b.id == w.record.ID && b.version >= w.Version && b.r.ledger.States().Ready(b.last) == nil
}

// extend makes the blocks of the new steps of some work, and moves the head of its branch in the view.
func (b *provisionalBranch) extend(ctx context.Context, w branchWork) error {
	if w.Version != b.version || len(w.Steps) <= b.steps {
		return nil
	}
	if err := b.completeBacklog(); err != nil {
		return err
	}
	last, err := b.run(ctx, w.record, b.last.ID, w.Steps[b.steps:])
	if err != nil {
		return err
	}

	b.steps = len(w.Steps)
	b.firstSteps = cmp.Or(b.firstSteps, b.steps)
	if last.ID == b.last.ID {
		return nil
	}
	b.last = last
	return b.setHead(b.id, last.ID)
}

// completeBacklog adds the blocks from the file to the backlog. Only a further transaction needs that, so a query does not pay for it.
func (b *provisionalBranch) completeBacklog() error {
	for _, block := range slices.Backward(b.unread) {
		leaves, err := b.r.ledger.History().Leaves(block, objectstore.KindTransactionList)
		if err != nil {
			return err
		}
		changes, err := b.r.ledger.Changes(block)
		if err != nil {
			return err
		}
		for i, leaf := range leaves {
			t, err := sqlcontract.FromLeaf(leaf)
			if err != nil {
				return err
			}
			if err := b.backlog.AddTransaction(t, changes[i]); err != nil {
				return err
			}
		}
	}
	b.unread = nil
	return nil
}
