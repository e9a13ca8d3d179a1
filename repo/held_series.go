package repo

import (
	"context"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A heldSeries has the blocks that this replica makes for AsUnit. They are the blocks that its deploys and Writers make anyway, but the
// head moves only once, after the last one. An error or a crash before that leaves blocks on no branch, which Collect removes.
type heldSeries struct {
	head objectstore.Hash // of the branch, when the series began

	mu   sync.Mutex   // guards last, because a Writer signs in one goroutine and stores in another
	last branch.Block // at first the head
}

func (h *heldSeries) lastBlock() branch.Block {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.last
}

// produceHeld runs fn in a view whose blocks form a series, and then moves the head to the last of them.
func (s signer) produceHeld(ctx context.Context, fn func(*Repository) error) (Result, error) {
	r := s.r
	release, err := s.lockBranch(ctx, nil)
	if err != nil {
		return Result{}, err
	}
	defer release()
	head, err := r.ledger.History().ReadHead(r.ledger.Store(), s.record.ID)
	if err != nil {
		return Result{}, err
	}

	view := r.view()
	opaque.Store(&view.observer, opaque.Load(&r.observer))
	view.unitBranch = &s.record
	view.holding = &heldSeries{head: head.ID, last: head}
	if err := fn(view); err != nil {
		return Result{}, err
	}
	last := view.holding.lastBlock().ID
	if last == head.ID {
		return Result{}, nil
	}

	d, err := view.beginNext(s, r.ledger.Now()) // it checks the right to produce once more, and locks the head
	if err != nil {
		return Result{}, err
	}
	defer d.Abort()
	if err := ctx.Err(); err != nil {
		return Result{}, err
	}
	err = r.ledger.Store().Update(func(b objectstore.Batch) error { return branch.Advance(b, s.record.ID, head.ID, last) })
	if err != nil {
		return Result{}, err
	}
	return Result{Block: last}, nil
}

// beginNext starts an ordinary block on the head, or on the last block of the view's series.
func (r *Repository) beginNext(by signer, at time.Time) (*draft, error) {
	if r.holding == nil {
		return r.begin(by, at, commit.Ordinary)
	}

	d, err := r.beginOnto(by, at, commit.Ordinary, r.holding.lastBlock().ID)
	if err != nil {
		return nil, err
	}
	if d.Head() != r.holding.head {
		d.Abort()
		return nil, fault.New(fault.BranchChanged, "Run the command again.", "branch %s got another block meanwhile, so nothing was written", by.record.Name)
	}
	return d, nil
}

// finishNext stores a block of beginNext. It moves the head, unless the view has a series.
func (r *Repository) finishNext(ctx context.Context, d *draft) (branch.Block, error) {
	if r.holding == nil {
		return d.finish(ctx, nil)
	}

	block, err := d.hold(ctx, nil)
	if err != nil {
		return block, err
	}
	r.holding.mu.Lock()
	defer r.holding.mu.Unlock()
	r.holding.last = block
	return block, nil
}

// deployHeld runs a deploy and its first grants in the next block of the view's series. The queue cannot do that, because it builds
// on the head.
func (s signer) deployHeld(ctx context.Context, deploy sqlcontract.Request, sign signFunc) (Result, error) {
	grants, err := s.signFirstGrants(deploy) // before the block, which is made twice for a remote key
	if err != nil {
		return Result{}, err
	}

	var out outcome
	run := func(d *draft, _ int) (err error) {
		out, err = d.deploy(ctx, sign)
		if err != nil || out.state != txDone {
			return err
		}
		return d.runGrants(grants)
	}
	made := func(_, _ int, block objectstore.Hash) { out.setBlock(block) }

	if err := s.r.runInBlocks(ctx, s, s.r.ledger.Now(), 1, run, made); err != nil {
		return Result{}, err
	}
	return out.report()
}
