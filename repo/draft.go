package repo

import (
	"cmp"
	"context"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
)

// A draft is a block under construction, together with the signer for whom it is built. Defer Abort.
type draft struct {
	signer
	*commit.Builder
	approvals approvals             // of a merge, see checkProtection
	authors   []objectstore.Account // of a merge, see checkReviewed
	effect    *merge.Effect         // of a merge; nil until it is computed
	reviewed  reviewed              // of a merge: what its approvers saw
	// ignoresNeeds is set where a clone tries its waiting work. There the plan of the push decides what becomes of a dependent edit.
	ignoresNeeds bool
	// findsOutdated is set where such a trial must still refuse an import whose rows have changed, as its producer will.
	findsOutdated bool
	// recordsFailures is set for requests that have waited. A receipt is the only answer that is sure to reach their authors.
	recordsFailures bool
	gate            *rowGate // for the next transaction; may be nil
}

// draftOf returns the signer's draft of a block that the pipeline has begun.
func (s signer) draftOf(b *commit.Builder) *draft {
	s.state, s.offer = b.Parent().State, b.Offer()
	return &draft{signer: s, Builder: b}
}

// begin starts a block on the head of a branch.
func (r *Repository) begin(by signer, at time.Time, kind commit.Kind) (*draft, error) {
	return r.beginOnto(by, at, kind, objectstore.Hash{})
}

// beginOnto is begin with another parent than the head.
func (r *Repository) beginOnto(by signer, at time.Time, kind commit.Kind, parent objectstore.Hash) (*draft, error) {
	spec := by.spec(kind)
	spec.Time, spec.Onto = at, parent
	return r.beginSpec(by, spec)
}

// beginMerge starts the block of a merge. Its time is not before the time of the source.
func (r *Repository) beginMerge(by signer, at time.Time, source objectstore.Hash, o runningMerge) (_ *draft, err error) {
	kind := commit.ReplayMerge
	if o.Consistent {
		kind = commit.CellMerge
	}
	spec := by.spec(kind)
	if spec.Source, err = r.ledger.History().Read(source); err != nil {
		return nil, err
	}
	spec.Time, spec.Onto = at, o.onto
	if head := spec.Source; o.restarts { // it is the old head that must have the published blocks
		spec.Authorize = func(state dd.State, _ branch.Block) error { return by.authorize(state, head, kind) }
	}
	return r.beginSpec(by, spec)
}

func (r *Repository) beginSpec(by signer, spec commit.Spec) (*draft, error) {
	b, err := r.pipeline.Begin(spec)
	if err != nil {
		return nil, err
	}
	return by.draftOf(b), nil
}

// spec describes a block of the signer to the pipeline, except for its time and parents.
func (s signer) spec(kind commit.Kind) commit.Spec {
	var provisional *ledger.Ledger
	if isProvisional(s.r.ledger) {
		provisional = s.r.ledger
	}
	return commit.Spec{
		Branch: s.record, Kind: kind, Round: s.round, Provisional: provisional,
		Producer: commit.Producer{Key: s.sealer.key, Account: s.sealer.account, Keys: s.sealer.keys},
		Preview:  s.preview, PreviewAs: s.account,
		Observer: s.r.observed(), Slow: s.r.slow,
		Authorize: func(state dd.State, parent branch.Block) error { return s.authorize(state, parent, kind) },
	}
}

// authorize checks that the signer may make a block on parent, in this replica.
func (s signer) authorize(state dd.State, parent branch.Block, kind commit.Kind) error {
	r, rec, producer := s.r, s.record, s.sealer.account
	engine, err := state.Engine()
	if err := cmp.Or(err, r.ledger.Store().Writable(), ledger.CheckEngineWrites(engine)); err != nil {
		return err
	}
	if s.round == nil { // otherwise the validators have made the producer the leader of this round
		if err := r.mayProduce(state, producer, rec); err != nil {
			return err
		}
	}
	if kind != commit.Ordinary && s.mergeRequest == nil && s.account != producer {
		if err := r.mayDecide(state, s, rec); err != nil {
			return err
		}
	}
	if err := ledger.MaySign(state, producer, s.sealer.keys); err != nil {
		return err // the account's keys have changed since the signer was made
	}
	if err := audit.CheckParent(r.ledger, state, rec.ID, parent); err != nil {
		return err
	}
	if err := r.checkHistory(state, rec, parent.ID); err != nil {
		return err
	}
	if err := r.ledger.MayContinue(state, rec, parent); err != nil || s.round != nil {
		return err
	}
	return checkHandover(r.ledger, state, rec, parent)
}

// mayDecide checks that the requesting account may merge into a branch whose blocks another key signs.
// Only a machine merges on behalf of others: a person who signs the block decides about the merge.
func (r *Repository) mayDecide(state dd.State, by signer, rec branch.Record) error {
	machine, err := state.IsMachine(by.sealer.account)
	if err != nil {
		return err
	}
	if !machine {
		return r.ledger.MayProduce(state, by.account, rec)
	}
	return dd.Decide(state, ledger.Question(dd.RightMerge, by.account, rec))
}

// finish stores the block and moves the head to it. record is set for a merge and for a cherry-pick.
func (d *draft) finish(ctx context.Context, record *branch.MergeRecord) (branch.Block, error) {
	if err := d.prepare(ctx, record); err != nil {
		return branch.Block{}, err
	}
	return d.Finish(record)
}

// hold stores the block without moving the head.
func (d *draft) hold(ctx context.Context, record *branch.MergeRecord) (branch.Block, error) {
	if err := d.prepare(ctx, record); err != nil {
		return branch.Block{}, err
	}
	return d.Hold(record)
}

// finishPart stores a block of a cherry-pick without moving the head, and returns the draft of the next one.
func (d *draft) finishPart(ctx context.Context, record *branch.MergeRecord) (*draft, error) {
	if err := d.prepare(ctx, record); err != nil {
		return nil, err
	}
	next, err := d.Continue(record)
	if err != nil {
		return nil, err
	}
	return d.draftOf(next), nil
}

// prepare makes the last checks before a block is sealed, and completes its merge record. It aborts the draft if they fail.
func (d *draft) prepare(ctx context.Context, record *branch.MergeRecord) error {
	err := ctx.Err()
	if err == nil && record != nil {
		record.Extensions, err = wire.Extensions(record.Extensions).WithMessage(d.mergeMessage())
	}
	if err == nil && record != nil {
		err = d.checkMergedEditors(*record)
	}
	if err == nil && record != nil {
		err = d.applyProtection(record)
	}
	if err != nil {
		d.Abort()
	}
	return err
}
