package repo

import (
	"context"
	"crypto/ed25519"
	"errors"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The work that waits for another producer is stored as requests. To show it, this file runs the requests in provisional blocks on the head of
// their branch, one block for each command. These blocks are never in the store, and no valid key signs them.

// Present returns the ledger as it will be after the transactions that wait here for the producers of some revisions. Its Ledger shows them
// in provisional blocks, so HEAD and the name of a branch include them, and main~0 names the last real block. An empty revision means the
// current branch. Only a view of Ahead has such a present; otherwise, and if nothing waits, Present returns r.
// Requests that the replica only relays are not included.
//
// The result need not follow later changes, so call Present again for each read. It takes the changes that can wait, such as calls, deploys and reverts, and refuses other writes.
func (r *Repository) Present(ctx context.Context, revisions ...string) (*Repository, error) {
	r = r.live()
	if err := r.checkOpen(); err != nil {
		return nil, err
	}
	if !r.includePending {
		return r, nil
	}
	work, err := r.settledWork(ctx, revisions)
	if err != nil || len(work) == 0 {
		return r, err
	}
	l, err := r.presents.ledgerWith(ctx, r, work)
	if err != nil {
		return nil, err
	}
	return r.over(l), nil
}

// PresentForStatement is Present for one statement of a [Transaction]. If that waits for a lock, the result moves on to the work that the
// holder of the lock has committed. So it is not safe for concurrent use.
func (r *Repository) PresentForStatement(ctx context.Context, revision string) (*Repository, error) {
	present, err := r.Present(ctx, revision)
	if err != nil || !r.includePending {
		return present, err
	}
	v := present.over(present.ledger)
	v.isForStatement = true
	return v, nil
}

// presentFor is Present for a method that reads. A view of Present stays as it is.
func (r *Repository) presentFor(ctx context.Context, rev string) (*Repository, error) {
	if isProvisional(r.ledger) {
		return r, nil
	}
	return r.Present(ctx, rev)
}

// over returns a view that reads a ledger with provisional blocks.
func (r *Repository) over(l *ledger.Ledger) *Repository {
	v := r.view()
	opaque.Store(&v.observer, opaque.Load(&r.observer))
	v.ledger = l
	return v
}

// isProvisional reports whether r is a view that Present has made.
func isProvisional(l *ledger.Ledger) bool { return l.Real() != l }

// live returns the view from which Present has made r, or else r. It has the settings of r.
func (r *Repository) live() *Repository {
	if !isProvisional(r.ledger) && !r.isForStatement {
		return r
	}
	v := r.view()
	opaque.Store(&v.observer, opaque.Load(&r.observer))
	v.ledger = r.ledger.Real()
	return v
}

// presentState returns the state that a new transaction on a branch will find.
func (r *Repository) presentState(ctx context.Context, rec branch.Record) (objectstore.Hash, error) {
	present, err := r.Present(ctx, string(rec.Name))
	if fault.Is(err, branch.ShallowCode) { // without the rows, nothing can run here
		present, err = r.live(), nil
	}
	if err != nil {
		return objectstore.Hash{}, err
	}
	return present.ledger.HeadState(rec.ID)
}

// branchWork is the work that waits for the producer of a branch.
type branchWork struct {
	record branch.Record
	request.Queued
}

// waitingWork returns the work of the branches whose present some revisions mean.
func (r *Repository) waitingWork(revisions []string) ([]branchWork, error) {
	var work []branchWork
	for _, rev := range revisions {
		rec, isBranch := branchMeantBy(r.ledger, rev)
		if !isBranch || slices.ContainsFunc(work, func(w branchWork) bool { return w.record.ID == rec.ID }) {
			continue
		}
		queued, err := r.queued(rec.ID)
		if err != nil {
			return nil, err
		}
		if len(queued.Steps) == 0 {
			continue
		}

		w := branchWork{rec, queued}
		if err := r.checkNotExpired(w); err != nil {
			return nil, err
		}
		work = append(work, w)
	}
	return work, nil
}

// branchMeantBy returns the branch whose provisional blocks a revision can mean.
func branchMeantBy(l *ledger.Ledger, rev string) (branch.Record, bool) {
	if ledger.CountsFromHead(rev) {
		rev = ""
	}
	rec, err := l.Record(rev) // whoever resolves the revision reports an error
	return rec, err == nil
}

// provisionalBlocks are blocks in the memory of one view.
type provisionalBlocks struct {
	r     *Repository // the view
	unpin []func()
	nodes []objectstore.Loaded // that the blocks have added to the state

	backlog       *merge.Backlog // gets the transactions of each block; it may be nil
	omits         bool           // a transaction has not succeeded
	hasUnadmitted bool           // a transaction was not admitted, which may be due to a setting or the clock of this process

	failed map[sqlcontract.Once]bool // the transactions that have not succeeded
	// isForReads lets a transaction run although it needs failed row changes that only update cells. No row can be mistaken for another then.
	isForReads bool
}

func (r *Repository) newProvisionalBlocks() provisionalBlocks {
	return provisionalBlocks{r: r.over(r.ledger.Provisional()), failed: map[sqlcontract.Once]bool{}}
}

// release lets the states of the blocks leave the memory.
func (p *provisionalBlocks) release() { unpinAll(p.unpin) }

func unpinAll(list []func()) {
	for _, unpin := range list {
		unpin()
	}
}

// separateSteps is the number of the newest steps that get provisional blocks of their own. Older ones share theirs, which is faster.
const separateSteps = 100

// setHead makes a block the head of a branch in the view, even if a fetch has moved the real head since the block's parent was read.
func (p *provisionalBlocks) setHead(id branch.ID, block objectstore.Hash) error {
	store := p.r.ledger.Store()
	for {
		realHead, err := branch.Head(store, id)
		if err != nil {
			return err
		}
		err = store.Update(func(b objectstore.Batch) error { return branch.Advance(b, id, realHead, block) })
		if _, hasMoved := errors.AsType[*objectstore.ConflictError](err); !hasMoved {
			return err
		}
	}
}

// run makes the blocks of steps on a parent, and returns the last one. A step that does not succeed there leaves no trace, and neither
// does one that needs it.
func (p *provisionalBlocks) run(ctx context.Context, rec branch.Record, parent objectstore.Hash, steps []request.Step) (branch.Block, error) {
	last, err := p.r.ledger.History().Read(parent)
	if err != nil {
		return last, err
	}
	for _, step := range joinOlderSteps(steps) {
		if err := ctx.Err(); err != nil {
			return last, err
		}
		if last, err = p.runStep(rec, last, step); err != nil {
			return last, err
		}
	}
	return last, nil
}

// joinOlderSteps joins the steps before the last separateSteps, except for units.
func joinOlderSteps(steps []request.Step) []request.Step {
	var joined []request.Step
	for i, step := range steps {
		n := len(joined)
		isOld := i < len(steps)-separateSteps
		if n == 0 || !isOld || step.IsUnit || joined[n-1].IsUnit {
			step.Transactions = slices.Clip(step.Transactions)
			joined = append(joined, step)
			continue
		}
		joined[n-1].Transactions = append(joined[n-1].Transactions, step.Transactions...)
	}
	return joined
}

// runStep makes the blocks of one step, and returns the last one, or the parent if the step has no effect.
func (p *provisionalBlocks) runStep(rec branch.Record, parent branch.Block, step request.Step) (branch.Block, error) {
	verified, invalid := p.r.ledger.Verifier().VerifyAll(step.Transactions)
	now := p.r.ledger.Now().UnixMilli()
	var valid []sqlcontract.VerifiedTransaction
	for i, t := range verified {
		if invalid[i] == nil && t.Header().Expiry >= now {
			valid = append(valid, t)
		}
	}
	p.omits = p.omits || len(valid) < len(verified)
	if step.IsUnit && len(valid) < len(verified) {
		return parent, nil
	}

	last := parent
	for len(valid) > 0 {
		next, ran, refused, err := p.runBlock(rec, last, valid, step.IsUnit)
		p.omits = p.omits || refused
		if err != nil {
			return parent, err
		}
		if refused && step.IsUnit {
			for _, member := range verified {
				p.failed[member.Header().Once()] = true
			}
			return parent, nil
		}
		last, valid = next, valid[ran:]
	}
	return last, nil
}

// runBlock runs as many transactions as fit one block. refused tells that one of them has not succeeded. A unit then gets no block,
// so that new transactions do not come to need its other members.
func (p *provisionalBlocks) runBlock(
	rec branch.Record, parent branch.Block, list []sqlcontract.VerifiedTransaction, isUnit bool,
) (last branch.Block, ran int, refused bool, err error) {
	at := time.UnixMilli(list[len(list)-1].Header().Created) // so the block has the same id each time
	d, err := p.r.beginOnto(p.r.provisionalSigner(rec), at, commit.Ordinary, parent.ID)
	if err != nil {
		return parent, 0, false, err
	}
	defer d.Abort()
	d.ignoresNeeds = true
	d.Session().Observe(nil)
	d.Session().OmitFailed()
	d.Guard().Follow(p.backlog)

	ran, err = d.RunAll(0, len(list), func(i int) error {
		succeeds, err := p.runTransaction(d, list[i])
		if err != nil || succeeds {
			return err
		}
		refused = true
		p.failed[list[i].Header().Once()] = !p.isForReads || !onlyUpdatesRows(list[i])
		return nil
	})
	if err != nil || d.Session().Len() == 0 || refused && isUnit {
		return parent, ran, refused, err
	}

	if p.backlog != nil {
		if err := p.backlog.Add(d.Session()); err != nil {
			return parent, ran, refused, err
		}
	}
	last, unpin, err := d.FinishProvisional()
	if err != nil {
		return parent, ran, refused, err
	}
	p.unpin = append(p.unpin, unpin)
	p.nodes = append(p.nodes, d.NewNodes()...)
	return last, ran, refused, nil
}

// onlyUpdatesRows reports whether a transaction consists of row changes that insert and delete nothing.
func onlyUpdatesRows(t sqlcontract.VerifiedTransaction) bool {
	data, hasRows := t.Arguments()[sqlcontract.RowsArg].([]byte)
	if !hasRows || t.Header().Kind != sqlcontract.KindCall {
		return false
	}
	tables, err := rowset.Decode(data)
	if err != nil { // the transaction has failed for that reason
		return false
	}
	addsOrRemoves := func(c rowset.Change) bool { return len(c.Old) == 0 || len(c.New) == 0 }
	return !slices.ContainsFunc(tables, func(t rowset.Table) bool { return slices.ContainsFunc(t.Rows, addsOrRemoves) })
}

// runTransaction runs a transaction in a provisional block, unless it needs one that has failed.
func (p *provisionalBlocks) runTransaction(d *draft, t sqlcontract.VerifiedTransaction) (succeeds bool, err error) {
	needs, err := t.Header().Needs()
	if err != nil {
		return false, err
	}
	for _, need := range needs {
		_, status, _, err := d.Session().Seen(need)
		if err != nil {
			return false, err
		}
		if p.failed[need] && status != sqlcontract.StatusOK {
			return false, nil
		}
	}

	receipt, err := d.runSigned(t)
	if isNotAdmitted(err) {
		p.hasUnadmitted = true
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return receipt.Status == sqlcontract.StatusOK, nil
}

// provisionalSigner returns the signer of provisional blocks. Its key is no secret, and has no right anywhere.
func (r *Repository) provisionalSigner(rec branch.Record) signer {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	nobody := identity{key: key, account: keys.Account(key)}
	return signer{r: r, identity: nobody, sealer: nobody, record: rec, preview: true}
}
