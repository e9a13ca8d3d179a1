package repo

import (
	"context"
	"crypto"
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// One request holds 20 MiB, but a push sends any number of blocks. So the author of a larger change makes its blocks on a side branch, and
// the host merges that branch as a whole:
//
//	main                A ── B ──────────── M
//	main.restated-…      └── rows ── rows ──┘
//
// The merge only replays. If others have changed the same rows meanwhile, it is refused, and the branch gets nothing.
// Verifiers accept a host's merge only at the request of an account with the right to merge, so the author needs that right.

// ErrNoSideBranch says that a change cannot reach its branch from a side branch. Nothing was written then.
var ErrNoSideBranch = errors.New("the change cannot arrive from a side branch")

// OnSideBranch makes one change of a branch (empty: the current one) on a side branch, and then merges all of it or nothing. write must
// use the view and the branch that it gets. The result names the last block of the merge.
//
// It fails with ErrNoSideBranch unless a host makes the blocks of the branch alone, the key may merge there without approvals, and no earlier
// change waits for a push.
func (r *Repository) OnSideBranch(ctx context.Context, key crypto.Signer, into string, write func(view *Repository, side string) error) (Result, error) {
	r = r.live()
	if err := r.admitWrite(ctx, &into); err != nil {
		return Result{}, err
	}
	by, err := r.signer(key, into)
	if err != nil {
		return Result{}, err
	}
	block, err := by.writeBeside(ctx, func(side signer) error { return write(side.r, string(side.record.Name)) })
	return Result{Branch: string(by.record.Name), Block: block}, err
}

// writeBeside is OnSideBranch for the signer's branch. The block is zero if write has made none.
func (s signer) writeBeside(ctx context.Context, write func(side signer) error) (block objectstore.Hash, err error) {
	if err := s.checkMayWriteBeside(); err != nil {
		return block, err
	}
	view, err := s.r.AsOneChange(ctx)
	if err != nil {
		return block, err
	}
	view.isBeside = true
	from, err := branch.Head(s.r.ledger.Store(), s.record.ID)
	if err != nil {
		return block, err
	}
	side, err := view.newSideBranch(s.key, s, from)
	if err != nil {
		return block, err
	}
	defer func() { err = errors.Join(err, s.r.removeSideBranch(side.record)) }()

	if err := write(side); err != nil {
		return block, err
	}
	head, err := branch.Head(s.r.ledger.Store(), side.record.ID)
	if err != nil || head == from {
		return block, err
	}
	merged, err := s.land(ctx, head)
	return merged.Block, landingError(err)
}

// checkMayWriteBeside fails with ErrNoSideBranch unless the signer's merge of a side branch would take effect at once.
func (s signer) checkMayWriteBeside() error {
	l := s.r.ledger
	to, err := s.destination(atOnce)
	if err != nil {
		return err
	}
	hasValidators, err := validatorset.Active(l, s.record.ID)
	if err != nil {
		return err
	}
	known, err := l.Branch(string(s.record.Name))
	if err != nil {
		return err
	}
	work, err := s.r.OwnWork(s.record.ID)
	if err != nil {
		return err
	}

	answersAtOnce := to == toOrigin && !hasValidators
	needsReview := known.RequiresReview || known.Protection != nil && known.Protection.Approvals > 0
	if !answersAtOnce || !known.Registered || needsReview || len(work.Steps) > 0 {
		return ErrNoSideBranch
	}

	state, err := l.DD().Head()
	if err != nil {
		return err
	}
	err = request.MayDecide(state, s.record.ID, s.account)
	if ledger.IsDenial(err) {
		return ErrNoSideBranch
	}
	return err
}

// land asks the host to merge the head of a side branch into the signer's branch. It does not fetch first, so only the host can find a
// conflict, and no merge stays open here.
func (s signer) land(ctx context.Context, head objectstore.Hash) (MergeResult, error) {
	o := landingOptions(startMerge(MergeOptions{Into: string(s.record.Name), Brief: true}))
	o.AllOrNothing = true
	carrier := courier{r: s.r, key: s.key, to: toOrigin}
	return s.r.requestMergeOnce(ctx, carrier, s, Merge{Source: head.String(), MergeOptions: o.MergeOptions})
}

// landingError words the failure of a landing for somebody who has asked for no merge.
func landingError(err error) error {
	cause := fault.Of(err)
	switch {
	case cause == nil:
		return err
	case cause.ID == fault.Unreachable:
		return fault.New(fault.Unreachable, "To see which: aergo pull, and then aergo log. If the change is missing, repeat the command.",
			"the branch has all of the change or none of it: %s", cause.What)
	case fault.ClassOf(cause.ID) == fault.ClassConflict:
		return fault.New(fault.StateConflict, "Repeat the command.", "nothing was written, because the branch has changed meanwhile: %s", cause.What)
	}
	return err
}

// removeSideBranch deletes a side branch and the stored request for its merge, so that no later push completes a command that has failed.
func (r *Repository) removeSideBranch(side branch.Record) error {
	head, err := branch.Head(r.ledger.Store(), side.ID)
	if err != nil || head.IsZero() { // its merge has deleted it
		return err
	}
	stored, err := request.Kept(r.ledger)
	if err != nil {
		return err
	}
	if err := r.pipeline.RemoveBranch(side); err != nil {
		return err
	}

	for _, st := range stored {
		if st.Request.Kind != request.Merge || st.Merging().Source != head || head == side.From {
			continue
		}
		if err := r.Drop(st.ID); err != nil {
			return err
		}
	}
	return nil
}

// callGroupBeside runs a group that is too large for one request on a side branch. It returns tooLarge if that is impossible.
func (s signer) callGroupBeside(ctx context.Context, c Call, tooLarge error) (res Result, err error) {
	block, err := s.writeBeside(ctx, func(side signer) (err error) {
		res, err = side.callGroup(ctx, c)
		return err
	})
	if errors.Is(err, ErrNoSideBranch) {
		return Result{}, tooLarge
	}
	if err != nil {
		return Result{}, err
	}
	res.Branch, res.Block = string(s.record.Name), block
	return res, nil
}
