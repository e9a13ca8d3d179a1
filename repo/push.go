package repo

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/replicate"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// Target is a replica to which requests and blocks can be pushed. It is a Source with the methods Push and Give of a *sync.Client.
type Target = replicate.Target

// SentBranch is a branch whose blocks were sent, or had to be: its Name and Head, the number of Blocks that the other replica
// lacked, its name there (StoredAs), and why the other replica does not have the head (Err).
type SentBranch = replicate.SentBranch

// PushPlan is what a push would send: changes of the Directory, Branches, Requests and the number of Files. New is set if the
// server does not have the ledger yet. For Unsent, see Pushed.
type PushPlan = replicate.PushPlan

// Pushed is the result of a push.
type Pushed struct {
	Sent    []SentBranch
	Answers []Answer // to the requests
	Rights  bool     // newer directory blocks were sent: names, roles, tags
	Fetched          // new blocks of the other replica

	Rejections int // that the other replica did not have, see Reject
	SentFiles  int // files of which bytes were sent, not counting those of requests
	// Unsent has the branches that have newer blocks here, but another producer. Push sends them if they are named.
	Unsent []string
	// Plans is set by a link of Follow. It has the plans of waiting work that overwrite values, or that keep the work here.
	Plans []PlannedWork
}

// Push sends the missing parts to another replica: new blocks of the branches that key produces,
// the named branches, and then the stored requests that have all signatures, in order. A
// request for a merge also sends the source of the merge. Push fetches before and after. It sends each request as it is, whatever has become of the
// earlier ones. A producer does not admit an edit that needs an earlier change which has not taken effect (AG0763), and that edit stays here.
// To send people's edits, use [Repository.PushWork].
//
// As in Git, the name :NAME deletes an unregistered branch there, and +NAME replaces another branch that has the name. An unregistered
// branch that its creator has renamed here gets the new name there.
//
// Push deletes a request here when a block with the request has arrived, or when the other replica did
// not admit it. Other requests stay and can be pushed again, because no request runs twice. If the
// connection breaks, Push returns the error and the results so far. Pushed.Err returns the errors of single branches and requests.
func (r *Repository) Push(ctx context.Context, key crypto.Signer, to Target, branches []string, o FetchOptions) (_ Pushed, err error) {
	if err := r.admitWrite(ctx); err != nil {
		return Pushed{}, err
	}
	ctx, finish := r.interruptible(ctx)
	defer finish(&err)

	blocks, err := r.replica().PushBlocks(ctx, key, to, branches, o)
	return r.finishPush(ctx, to, o, blocks, err)
}

// PushRequests stores requests, and is a Push that sends no other work: only these, the named branches, and the sources of their merges.
// If a branch is rejected, it deletes the requests instead of sending them.
func (r *Repository) PushRequests(ctx context.Context, key crypto.Signer, to Target, branches []string, o FetchOptions, list ...request.Request) (did Pushed, err error) {
	if err := r.admitWrite(ctx); err != nil {
		return did, err
	}
	ctx, finish := r.interruptible(ctx)
	defer finish(&err)

	var blocks replicate.PushResult
	ready := make([]request.Status, len(list))
	for i, q := range list {
		if ready[i], err = r.Keep(q); err != nil {
			return did, err
		}
	}
	if len(branches) > 0 || len(list) == 0 || slices.ContainsFunc(list, func(q request.Request) bool { return q.Kind == request.Merge }) {
		blocks, err = r.replica().PushBlocksFor(ctx, key, to, branches, ready, o)
	}
	if blocks.Ready = ready; slices.ContainsFunc(blocks.Sent, func(b SentBranch) bool { return b.Err != nil }) {
		blocks.Ready = nil
		for _, st := range ready {
			err = errors.Join(err, r.Drop(st.ID))
		}
	}
	return r.finishPush(ctx, to, o, blocks, err)
}

// resendSources pushes the refused sources of some sent merges again, and updates their results. A server takes a colleague's branch
// only when it has the request that needs it.
func (r *Repository) resendSources(
	ctx context.Context, key crypto.Signer, to Target, o FetchOptions, sent []request.Status, branches []SentBranch,
) error {
	isRefusedSource := func(b SentBranch) bool {
		mergesIt := func(st request.Status) bool { return st.Request.Kind == request.Merge && st.Merging().Source == b.Head }
		return fault.Is(b.Err, fault.NotProducer) && slices.ContainsFunc(sent, mergesIt)
	}
	if !slices.ContainsFunc(branches, isRefusedSource) {
		return nil
	}

	again, err := r.replica().PushBlocks(ctx, key, to, nil, o)
	if err != nil {
		return err
	}
	for _, result := range again.Sent {
		if i := slices.IndexFunc(branches, func(b SentBranch) bool { return b.Name == result.Name && b.Err != nil }); i >= 0 {
			branches[i] = result
		}
	}
	return nil
}

// pushedBlocks returns the result of the first half of a push.
func pushedBlocks(blocks replicate.PushResult) Pushed {
	return Pushed{
		Fetched: blocks.Fetched, Sent: blocks.Sent, Unsent: blocks.Unsent,
		SentFiles: blocks.SentFiles, Rights: blocks.Directory, Rejections: blocks.Rejections,
	}
}

// finishPush sends the requests of a push as they are, unless its first half has failed with err.
func (r *Repository) finishPush(ctx context.Context, to Target, o FetchOptions, blocks replicate.PushResult, err error) (Pushed, error) {
	did := pushedBlocks(blocks)
	if err != nil {
		return did, err
	}
	err = r.deliver(ctx, to, blocks.Ready, o, &did, func(b objectstore.Batch, _ request.Status, a Answer) error {
		return settleRefused(r.ledger, b, a, false)
	})
	if err != nil {
		return did, err
	}
	return did, r.dropSideBranchesAfter(blocks.Ready, did.Answers)
}

// A refusalHandler decides what becomes of a stored request that the other replica has not admitted.
type refusalHandler func(objectstore.Batch, request.Status, Answer) error

// settleRefused deletes a request that a push has not got admitted, unless it stays for a decision of its author.
func settleRefused(l *ledger.Ledger, b objectstore.Batch, a Answer, stays bool) error {
	id := a.Summary.Transaction
	needsPlan := MeaningChanged(a.Err) || lacksNeeded(a.Err) || request.RefusalOf(a.Err).AsksForPlan()
	if !stays && !needsPlan {
		return request.Drop(l, b, id)
	}
	isRelayed, err := request.Relayed(l, id)
	if err != nil {
		return err
	}
	if !isRelayed { // the next push plans it again
		return request.ForgetSent(l, b, id)
	}
	_, err = storeProducersRefusal(l, b, a)
	return err
}

// PlanPushTo returns what Push would send with the same arguments, and with remote as FetchOptions.Remote. It asks the server for its
// heads, and changes nothing here or there.
func (r *Repository) PlanPushTo(ctx context.Context, key crypto.Signer, to Target, remote string, branches []string) (_ PushPlan, err error) {
	if err := r.checkOpen(); err != nil {
		return PushPlan{}, err
	}
	ctx, finish := r.interruptible(ctx)
	defer finish(&err)

	return r.replica().PlanPush(ctx, key, to, branches, remote)
}

// deliver sends requests, fetches the results, and adds the answers to did. It calls refused for each request that was
// not admitted.
func (r *Repository) deliver(ctx context.Context, to Target, ready []request.Status, o FetchOptions, did *Pushed, refused refusalHandler) error {
	if len(ready) == 0 {
		return nil
	}
	list := make([][]byte, len(ready))
	for i, st := range ready {
		var err error
		if list[i], err = st.Request.Bytes(); err != nil {
			return err
		}
	}
	if err := r.replica().SendRequestFiles(ctx, to, ready); err != nil {
		return err
	}
	if err := r.NoteOffered(ctx, ready); err != nil {
		return err
	}
	var verdicts []sync.Verdict
	cut := to.Push(ctx, list, func(v sync.Verdict) error {
		verdicts = append(verdicts, v)
		return nil
	})
	if err := r.forgetDeclined(ready, verdicts, cut); err != nil {
		return errors.Join(cut, err)
	}
	if len(verdicts) == 0 {
		return replicate.BlamePeer(ctx, cut)
	}
	more, err := r.Fetch(ctx, to, o)
	if replicate.Accumulate(&did.Fetched, more); err != nil {
		return errors.Join(cut, err)
	}
	judged := map[int]Answer{} // by position
	effects := changeReader{l: r.ledger}
	defer effects.close()
	for i, v := range verdicts {
		a, done, err := checkVerdict(r.ledger, ready[i], v, &effects)
		if err != nil {
			return err
		}
		a.refusal = v.Refusal
		if a.isOvertaken, err = isOvertaken(r.ledger, ready[i].Request, a); err != nil {
			return err
		}
		if did.Answers = append(did.Answers, a); done && !a.isOvertaken {
			judged[i] = a
		}
	}
	err = r.pipeline.Update(func(b objectstore.Batch) error {
		for i, v := range verdicts {
			if _, isJudged := judged[i]; isJudged || v.Word != sync.Waiting { // it may have run since the verdict
				continue
			}
			if err := request.NoteSent(r.ledger, b, ready[i].ID); err != nil {
				return err
			}
			if err := request.ForgetOffered(r.ledger, b, ready[i].ID); err != nil {
				return err
			}
		}
		for i, a := range judged {
			var err error
			if a.Err != nil && a.Block.IsZero() {
				err = refused(b, ready[i], a)
			} else {
				err = request.Drop(r.ledger, b, a.Summary.Transaction)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	if err == nil && cut != nil {
		err = replicate.BlamePeer(ctx, cut)
	}
	return err
}

// NoteOffered notes that stored requests leave this replica, so that deleting them here no longer undoes them.
func (r *Repository) NoteOffered(ctx context.Context, list []request.Status) error {
	if err := r.admitWrite(ctx); err != nil {
		return err
	}

	return r.pipeline.Update(func(b objectstore.Batch) error {
		for _, st := range list {
			if err := request.NoteOffered(r.ledger, b, st.ID); err != nil {
				return err
			}
		}
		return nil
	})
}

// forgetDeclined reverses NoteOffered for the requests that the other replica has certainly not taken. cut is the error of the push.
func (r *Repository) forgetDeclined(offered []request.Status, verdicts []sync.Verdict, cut error) error {
	_, isRefused := errors.AsType[*sync.Refused](cut)
	isRefused = isRefused && !fault.Is(cut, fault.Unreachable)
	var declined []objectstore.Hash
	for i, st := range offered {
		hasVerdict := i < len(verdicts)
		if hasVerdict && verdicts[i].Word == sync.NotAdmitted || !hasVerdict && isRefused {
			declined = append(declined, st.ID)
		}
	}
	if len(declined) == 0 {
		return nil
	}
	return r.pipeline.Update(func(b objectstore.Batch) error { return request.ForgetOffered(r.ledger, b, declined...) })
}

// checkVerdict returns the answer to a pushed request. If the server says that the request ran, this replica must have
// the block with the request, or its header if the replica is shallow. done is false if the request stays stored.
func checkVerdict(l *ledger.Ledger, st request.Status, v sync.Verdict, e *changeReader) (a Answer, done bool, err error) {
	if a, done, err = priorAnswer(l, st.Request, e.read); done || err != nil {
		return a, done, err
	}
	onlyHeader, err := l.History().Shallow(v.Block)
	if err != nil {
		return a, false, err
	}
	a = Answer{Summary: ledger.CallSummary{Transaction: st.ID, Account: st.Account, Text: st.Text(l.Called)}, Operation: st.Change}
	switch {
	case v.Word == sync.Waiting:
		a.Waiting = true
	case v.Word == sync.NotAdmitted && fault.Is(v.Err, fault.NeedsEngine2): // it can run after aergo migrate
		a.Err = v.Err
	case v.Word == sync.NotAdmitted:
		a.Err, done = v.Err, true
	case st.Request.HasTransactions() && onlyHeader: // a shallow replica has to trust the server's verdict
		a.Result = Result{Transaction: st.ID, Block: v.Block, Branch: st.Branch, Receipt: sqlcontract.Receipt{Status: sqlcontract.StatusOK}}
		a.Err, done = v.Err, true
	case st.Request.HasTransactions() || st.Request.Kind == request.Change:
		a.Err = fault.New(fault.BlockWithheld, "Fetch again: aergo fetch. The request is stored until the block arrives.", "the server says that block %s has the request, but this replica did not get that block", v.Block.Short())
	default: // a merge or an approval, whose verdict names no block
		done = true
		if a.Receipt.Status = sqlcontract.StatusOK; st.Request.Kind == request.Approval {
			state, err := l.DD().Head()
			if err != nil {
				return a, false, err
			}
			given, err := request.DescribeApproval(state, st.Approval())
			if err != nil {
				return a, false, err
			}
			a.Approval = &given
		}
	}
	return a, done, nil
}

// Err returns the reasons of all branches and requests that were rejected, in either direction, or nil. A push is complete only if
// both its error and Err are nil.
func (p Pushed) Err() error {
	var all []error
	for _, b := range p.Sent {
		if b.Err != nil {
			all = append(all, fmt.Errorf("branch %s was not pushed: %w", b.Name, b.Err))
		}
	}
	for _, a := range p.Answers {
		if a.Err != nil {
			all = append(all, a.Err)
		} else if a.Receipt.Code != "" {
			all = append(all, receiptError(a.Receipt))
		}
	}
	for _, plan := range p.Plans {
		all = append(all, plan.Err)
	}
	return errors.Join(append(all, p.Fetched.Err())...)
}
