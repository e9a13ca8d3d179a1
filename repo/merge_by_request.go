package repo

import (
	"context"
	"crypto"
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A merge into the branch of another producer is planned here, and then travels as a signed request.

// RequestMerge signs the request for a merge that the key decides, and takes it to the producer like [Repository.Deliver]. Unlike Merge, it
// makes a request even if this replica is the producer, so that the merge must be the one that was reviewed. The key accepts its proposals.
func (r *Repository) RequestMerge(ctx context.Context, key crypto.Signer, m Merge) (MergeResult, error) {
	r = r.live()
	if err := r.admitWrite(ctx, &m.Into); err != nil {
		return MergeResult{}, err
	}
	by, err := r.unrestrictedSigner(key, m.Into, "merge")
	if err != nil {
		return MergeResult{}, err
	}
	to, err := by.destination(withAnswer)
	if err != nil {
		return MergeResult{}, err
	}
	return r.requestMerge(ctx, courier{r: r, key: key, to: to}, by, m)
}

// mergeByRequest is Merge for another producer. source is a revision that a fetch does not change.
func (r *Repository) mergeByRequest(ctx context.Context, to courier, by signer, source string, o runningMerge) (MergeResult, error) {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return MergeResult{}, err
	}
	if o.DryRun {
		if by, err = r.requestSigner(state, by.account, o.Into); err != nil {
			return MergeResult{}, err
		}
		return r.merge(ctx, by, source, o)
	}
	if err := mayRequestMerge(state, by.account, by.record); err != nil {
		return MergeResult{}, err
	}
	if err := checkNoOpenMerge(r.ledger, by.record); err != nil {
		return MergeResult{}, err
	}

	res, err := r.requestMerge(ctx, to, by, Merge{Source: source, MergeOptions: o.MergeOptions, endsWithLastChoice: true})
	switch {
	case fault.Is(err, fault.RequestDone):
		return upToDateResult(r.ledger, source, by.record)
	case fault.Is(err, fault.OpenConflicts): // Ask has opened the merge
		return r.openedByRequest(ctx, by)
	}
	return res, err
}

// openedByRequest returns the conflicts of a merge that has just been opened, as Merge does.
func (r *Repository) openedByRequest(ctx context.Context, by signer) (MergeResult, error) {
	res, err := r.Conflicts(ctx, by.key, string(by.record.Name))
	if err == nil && res.planned {
		err = conflictsError(res)
	}
	return res, err
}

// mayRequestMerge checks that the requesting account has the right to merge, because no producer decides about the merge.
func mayRequestMerge(state dd.State, account objectstore.Account, rec branch.Record) error {
	err := dd.Decide(state, ledger.Question(dd.RightMerge, account, rec))
	if ledger.IsDenial(err) {
		err = fault.New(fault.PermissionDenied, "Ask an account with the role producer or admin there to merge.", "%s may write on %s, but may not merge there", nameOf(state, account), rec.Name)
	}
	return err
}

func upToDateResult(l *ledger.Ledger, source string, rec branch.Record) (res MergeResult, err error) {
	res.Kind = upToDate
	if res.Source, err = l.Resolve(source); err != nil {
		return res, err
	}
	res.Target, err = branch.Head(l.Store(), rec.ID)
	return res, err
}

// requestMerge signs the request for a merge, and waits for the producer's answer.
//
// A producer refuses a request that would lose an edit, because the branch has moved meanwhile. Then the merge is planned once more,
// so that the user gets the merge or its conflicts.
func (r *Repository) requestMerge(ctx context.Context, to courier, by signer, m Merge) (MergeResult, error) {
	res, err := r.requestMergeOnce(ctx, to, by, m)
	refused, isRefused := errors.AsType[refusedPlan](err)
	if !isRefused {
		return res, err
	}

	if r.slow != nil {
		r.slow("The producer of " + m.Into + " has refused the merge as it was planned. It is planned again.")
	}
	if err := r.Refresh(ctx); err != nil {
		return res, errors.Join(refused, err)
	}
	return r.requestMergeOnce(ctx, to, by, m)
}

// refusedPlan is the error of a producer whose own plan has found a loss or a conflict.
type refusedPlan struct{ error }

func (r refusedPlan) Unwrap() error { return r.error }

func (r *Repository) requestMergeOnce(ctx context.Context, to courier, by signer, m Merge) (MergeResult, error) {
	var planned MergeResult
	m.shown = &planned
	m.NoFF = m.NoFF || to.to == toOrigin // the merge block records who has asked for it
	st, err := r.Ask(ctx, by.key, m, by.account)
	if f := fault.Of(err); f != nil && f.ID == fault.ExcludedCallsLost { // no confirmation helps here
		err = fault.New(fault.WrongMergeKind, f.Next, "%s never undoes calls by a merge: %s", to.producerNoun(), f)
	}
	if err != nil {
		return MergeResult{}, err
	}
	if err := st.Whole(r.ledger); err != nil {
		return MergeResult{}, err
	}

	res, err := to.merge(ctx, by, st)
	stillWaits := fault.Is(err, fault.OutcomeUnknown) || fault.Is(err, fault.Unreachable) || errors.Is(err, errMergeWaits)
	if err != nil && !stillWaits {
		return res, errors.Join(err, r.dropSideBranchOf(st))
	}
	if m.Source == "" && !fault.Is(err, fault.Unreachable) { // the request closes the open merge, as a merge block does
		closed := r.pipeline.Update(func(b objectstore.Batch) error { return r.ledger.CloseMerge(b, by.record.ID) })
		err = errors.Join(err, closed)
	}
	if err != nil {
		return res, err
	}

	if planned.needsSideBranch() { // the verdicts of the block are about the side branch
		planned.Block, planned.Blocks, planned.Approved = res.Block, res.Blocks, res.Approved
		planned.Missing, planned.Proposals = 0, nil
		res = planned
	}
	res.ByRequest = false
	return res, r.dropSideBranchOf(st)
}

// completeByRequest requests the open merge of the signer's branch from its producer, if no conflict is left. The merge stays open if the
// producer refuses it. byChoice tells that the last choice has caused this.
func (r *Repository) completeByRequest(ctx context.Context, to courier, by signer, byChoice bool) (MergeResult, error) {
	into := string(by.record.Name)
	res, err := r.continueMerge(ctx, by.key, into, nil, false)
	if err != nil || len(res.Conflicts) > 0 {
		return res, err
	}
	if res.Kind == upToDate {
		return res, r.pipeline.Update(func(b objectstore.Batch) error { return r.ledger.CloseMerge(b, by.record.ID) })
	}

	plan, _, err := openPlanOf(r.ledger, by.record.ID)
	if err != nil {
		return res, err
	}
	if plan.Operation == opPick {
		res, err = r.continuePickBeside(ctx, to, by)
	} else {
		res, err = r.requestMerge(ctx, to, by, Merge{MergeOptions: MergeOptions{Into: into}})
	}
	if err != nil || !byChoice {
		return res, err
	}
	return res, r.noteAskedMerge(by.record.ID, askedMerge{Block: res.Block})
}

// An askedMerge says that the last choice of an open merge sends its request. Without it, the user makes the request, perhaps as a file.
type askedMerge struct {
	Source objectstore.Hash `cbor:"1,keyasint,omitzero"`
	Block  objectstore.Hash `cbor:"2,keyasint,omitzero"` // set in place of Source when the last choice has completed the merge
	Head   objectstore.Hash `cbor:"3,keyasint,omitzero"` // in place of Block if this replica has made the block itself
}

func askedMergeRef(id branch.ID) string { return "asked-merge/" + id.String() }

func askedMergeOf(l *ledger.Ledger, id branch.ID) (m askedMerge, err error) {
	data, err := l.Store().Ref(askedMergeRef(id))
	if errors.Is(err, objectstore.ErrNotFound) {
		return m, nil
	}
	if err != nil {
		return m, err
	}
	return m, wire.Unmarshal(data, &m)
}

// noteAskedMerge replaces the note of a branch. The zero value deletes it.
func (r *Repository) noteAskedMerge(id branch.ID, m askedMerge) error {
	var data []byte
	if m != (askedMerge{}) {
		var err error
		if data, err = wire.Marshal(m); err != nil {
			return err
		}
	}
	return r.replaceRef(askedMergeRef(id), data)
}

// replaceRef gives a local ref a value, or deletes it if that is nil.
func (r *Repository) replaceRef(name string, value []byte) error {
	return r.pipeline.Update(func(b objectstore.Batch) error {
		old, err := r.ledger.Store().Ref(name)
		if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
			return err
		}
		if old == nil && value == nil {
			return nil
		}
		return b.SetRef(name, old, value)
	})
}

// needsOwnRequest reports whether the user has to request the open merge of a source when its conflicts are resolved.
func (r *Repository) needsOwnRequest(by signer, source objectstore.Hash) (bool, error) {
	if !by.preview {
		return false, nil
	}
	to, err := by.destination(afterPush)
	if err != nil || to == toValidators {
		return false, err
	}
	asked, err := askedMergeOf(r.ledger, by.record.ID)
	return asked.Source != source, err
}

// SettledMerge returns the block of the merge that the last choice of Settle has completed, if no other merge was opened since. A block that
// this replica has made must also still be the head. The result is zero otherwise. Continuing such a merge has nothing left to do.
func (r *Repository) SettledMerge(into string) (objectstore.Hash, error) {
	rec, err := r.ledger.Record(into)
	if err != nil {
		return objectstore.Hash{}, err
	}
	_, _, isOpen, err := r.ledger.Opened(rec.ID)
	if err != nil || isOpen {
		return objectstore.Hash{}, err
	}
	asked, err := askedMergeOf(r.ledger, rec.ID)
	if err != nil || asked.Head.IsZero() {
		return asked.Block, err
	}
	head, err := branch.Head(r.ledger.Store(), rec.ID)
	if err != nil || head != asked.Head {
		return objectstore.Hash{}, err
	}
	return head, nil
}
