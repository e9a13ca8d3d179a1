package replicate

import (
	"context"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// Left (repo.DroppedBlocks) describes blocks that a branch has dropped, because the directory let another producer continue
// from an earlier block. Their successful calls are stored as requests, and Push sends them to the new
// producer. The blocks stay in the store until Collect removes them.
type Left struct {
	From, To uint64              // numbers of the first and the last of these blocks
	Head     objectstore.Hash    // the last of them
	Producer objectstore.Account // who goes on; empty for an unregistered branch
	Calls    int                 // stored as requests; calls that the branch still has are left out
	// Lost is the number of calls and merges that the branch does not have any more, and that cannot run
	// again as they were signed. Some were signed for another branch, and came with its blocks.
	Lost int
	// Unread is the number of dropped blocks whose transactions are unknown, because this replica has only their headers.
	Unread int
}

// DropSuperseded moves each branch back to its newest block that is still valid (newestValid). This is
// needed when the directory names a new producer that has not made a block yet.
func (r *Replica) DropSuperseded(ctx context.Context) (list []FetchedBranch, err error) {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return nil, err
	}
	records, err := branch.Branches(r.ledger.Store())
	if err != nil {
		return nil, err
	}
	for _, rec := range records {
		head, err := branch.Head(r.ledger.Store(), rec.ID)
		if err != nil {
			return nil, err
		}
		b, err := newestValid(r.ledger, state, rec)
		if err != nil {
			return nil, err
		}
		if b.ID == head {
			continue
		}
		left, err := r.dropBlocks(ctx, rec)
		if err != nil {
			return nil, err
		}
		if b, err = r.ledger.History().ReadHead(r.ledger.Store(), rec.ID); err != nil {
			return nil, err
		}
		if left != nil {
			list = append(list, FetchedBranch{Name: string(rec.Name), Before: head, Head: b.ID, Number: uint64(b.Number), Left: left, id: rec.ID, remoteHead: b.ID})
		}
	}
	return list, nil
}

// dropAfterFetch calls DropSuperseded if a fetch has changed the directory.
func (r *Replica) dropAfterFetch(ctx context.Context, did *Fetched, o FetchOptions) error {
	if did.Directory.Before == did.Directory.Block {
		return nil
	}
	left, err := r.DropSuperseded(ctx)
	if o.admitBranch == nil { // a push gets verdicts only for the pushed branches
		did.Branches = append(did.Branches, left...)
	}
	return err
}

func (r *Replica) dropBlocks(ctx context.Context, rec branch.Record) (*Left, error) {
	in, err := r.newReceiver(ctx, 0, (*ledger.Ledger).Load)
	if err != nil {
		return nil, err
	}
	defer in.close()
	defer r.changed.Send()
	defer r.pipeline.Exclusive()()
	state, err := in.ledger.DD().Head()
	if err != nil {
		return nil, err
	}
	list, err := in.moveBack(state, rec)
	if err != nil || len(list) == 0 {
		return nil, err
	}
	left, err := in.requeueDropped(rec.ID, list)
	if err == nil {
		err = in.db.Save()
	}
	return left, err
}

// epoch compares the blocks of a branch with its present epoch in the directory.
type epoch struct {
	receiver *receiver
	now      dd.State
	known    dd.Branch
	earlier  map[objectstore.Hash]bool // by directory block: it is off the chain, or names another epoch or producer
}

func (in *receiver) epochOf(id branch.ID) (e epoch, err error) {
	e.receiver, e.earlier = in, map[objectstore.Hash]bool{}
	if e.now, err = in.ledger.DD().Head(); err == nil {
		e.known, _, err = e.now.Branch(id)
	}
	return e, err
}

// predates reports whether a block was made before the present epoch.
func (e epoch) predates(b branch.Block) (bool, error) {
	if b.Ledger != e.receiver.ledger.ID() {
		return false, nil
	}
	if is, asked := e.earlier[b.Directory]; asked {
		return is, nil
	}
	on, err := e.now.Includes(b.Directory)
	if err != nil {
		return false, err
	}
	if on {
		state, err := e.receiver.ledger.DD().At(b.Directory)
		if err != nil {
			return false, err
		}
		then, _, err := state.Branch(e.known.ID)
		if err != nil {
			return false, err
		}
		on = then.Epoch == e.known.Epoch && then.Producer == e.known.Producer
	}
	e.earlier[b.Directory] = !on
	return !on, nil
}

// supersedes reports whether h supersedes earlier epochs: the present producer has made or published h, or h
// contains the last anchor and ours does not. The head statement is verified later.
func (e epoch) supersedes(h sync.Head, ours objectstore.Hash) (bool, error) {
	if st, err := dd.DecodeStatement(h.Statement); err == nil && st.Epoch == e.known.Epoch {
		return true, nil
	}
	history, may := e.receiver.ledger.History(), ledger.MayHave(e.known)
	if here, err := may(history, e.known.Anchor.Block, ours); err != nil {
		return false, err
	} else if !here {
		return may(history, e.known.Anchor.Block, h.Block)
	}
	b, err := e.receiver.ledger.History().Read(h.Block)
	if err != nil {
		return false, err
	}
	old, err := e.predates(b)
	return !old, err
}

// droppable returns the blocks that are in the first-parent history of left but not in the first-parent history of kept, newest first. It
// returns none unless all of them were made before the present epoch and kept contains the last anchor.
// Some may still be ancestors of kept, through a merged branch that began at them.
func (e epoch) droppable(left, kept objectstore.Hash) ([]branch.Block, error) {
	history := e.receiver.ledger.History()
	if has, err := ledger.MayHave(e.known)(history, e.known.Anchor.Block, kept); err != nil || !has {
		return nil, err
	}
	var list []branch.Block
	for at := left; ; {
		if on, err := history.OnLine(at, kept); err != nil || on {
			return list, err
		}
		b, err := history.Read(at)
		if err != nil {
			return nil, err
		}
		if old, err := e.predates(b); err != nil || !old || len(b.Parents) == 0 {
			return nil, err
		}
		list, at = append(list, b), b.Parents[0]
	}
}

// compareHeads compares the local head of a branch with the head in another replica. newer is false if there is nothing to take. given
// has the local blocks to drop in favour of the present producer's blocks. It fails if both replicas have new blocks.
func (in *receiver) compareHeads(rec branch.Record, ours objectstore.Hash, h sync.Head) (given []branch.Block, newer bool, err error) {
	if ours.IsZero() || ours == h.Block {
		return nil, true, nil
	}
	followsHost, err := in.followsHostOn(rec.ID)
	if err != nil {
		return nil, false, err
	}
	if followsHost {
		given, err = in.lostByHost(ours, h.Block)
		return given, err == nil, err
	}

	e, err := in.epochOf(rec.ID)
	if err != nil {
		return nil, false, err
	}
	if e.known.Epoch > 0 {
		if now, err := e.supersedes(h, ours); err != nil {
			return nil, false, err
		} else if now {
			if given, err = e.droppable(ours, h.Block); err != nil || len(given) > 0 {
				return given, true, err
			}
		} else if old, err := e.droppable(h.Block, ours); err != nil || len(old) > 0 {
			return nil, false, err // the other replica does not know the present producer yet
		}
	}
	if old, err := ledger.Before(in.ledger.History(), h.Block, ours); err != nil || old {
		return nil, false, err // the other replica is older, or does not have our blocks yet
	}
	on, err := in.ledger.History().IsAncestor(ours, h.Block)
	if err == nil && !on {
		err = in.divergedError(rec, ours, h.Block)
	}
	return nil, on, err
}

// fromOldEpoch reports whether a block comes from a replica that still follows an earlier producer of the branch and the
// directory: the block names a directory block that is off the present chain. The blocks of such a replica are ignored.
func (in *receiver) fromOldEpoch(b sync.Block) (bool, error) {
	if b.Is.Ledger != in.ledger.ID() {
		return false, nil
	}
	state, err := in.ledger.DD().Head()
	if err != nil {
		return false, err
	}
	known, _, err := state.Branch(in.target)
	if err != nil || known.Epoch == 0 {
		return false, err
	}
	if _, err := branch.Head(in.db, in.target); err != nil {
		return false, nil //nolint:nilerr // the branch is new here, so let the verification report the error
	}
	on, err := state.Includes(b.Is.Directory)
	return !on, err
}

// reportUnmoved fills in the FetchedBranch of a branch whose head does not move.
func (in *receiver) reportUnmoved(is *FetchedBranch) error {
	rec, err := in.ledger.BranchByID(in.target)
	if err != nil {
		return err
	}
	is.Name = string(rec.Name)
	is.Before, err = branch.Head(in.db, rec.ID)
	is.Head = is.Before
	return err
}

// divergedError returns the error for a branch that got different new blocks in two replicas.
func (in *receiver) divergedError(rec branch.Record, ours, theirs objectstore.Hash) error {
	base, err := in.ledger.History().Fork(ours, theirs)
	if err != nil {
		return err
	}
	next := fmt.Sprintf("If you make the blocks of the branch, run aergo pull on it. Or remove the new blocks of this replica: aergo undo --into %s %s\n"+
		"If you have fetched them, and the server has lost them: docs/how-to/replicate.md#repair-diverged-replicas", rec.Name, base.Short())
	return fault.New(fault.Diverged, next,
		"branch %s has new blocks in both replicas since block %s: its head is %s here, and %s there", rec.Name, base.Short(), ours.Short(), theirs.Short())
}

// requeueDropped stores the calls and merges of dropped blocks as requests. The head of the branch has moved already.
func (in *receiver) requeueDropped(id branch.ID, list []branch.Block) (*Left, error) {
	e, err := in.epochOf(id)
	if err != nil {
		return nil, err
	}
	left := &Left{From: uint64(min(list[0].Number, list[len(list)-1].Number)), To: uint64(list[0].Number), Head: list[0].ID, Producer: e.known.Producer}
	var again []request.Request
	queued := map[objectstore.Hash]bool{} // a call is in two of the blocks if a rebase has run it again
	for _, b := range slices.Backward(list) {
		if shallow, err := in.ledger.History().Shallow(b.ID); err != nil {
			return nil, err
		} else if shallow {
			left.Unread++
			continue
		}
		signed, lost, err := in.requestsIn(id, b)
		if err != nil {
			return nil, err
		}
		left.Lost += lost
		for _, q := range signed {
			if !queued[q.ID()] {
				queued[q.ID()] = true
				again = append(again, q)
			}
		}
	}
	left.Calls = len(again)

	waiting, err := request.WaitingSteps(in.ledger, id)
	if err != nil {
		return nil, err
	}
	mark := marks.DroppedHead{Head: left.Head, Waiting: slicesx.Map(waiting, func(s request.Step) objectstore.Hash { return s.ID })}
	return left, in.db.Update(func(batch objectstore.Batch) error {
		if err := marks.SetDroppedHead(batch, in.db, id, mark); err != nil {
			return err
		}
		return request.KeepAgain(in.ledger, batch, again)
	})
}

// requestsIn returns requests for the merge or the successful calls of a dropped block, unless the branch
// still has them. lost counts the calls and merges that cannot run again.
func (in *receiver) requestsIn(id branch.ID, b branch.Block) (list []request.Request, lost int, err error) {
	var made []request.Request
	var record branch.MergeRecord
	if !b.MergeRecord.IsZero() {
		if record, err = branch.ReadMergeRecord(in.db, b.MergeRecord); err != nil {
			return nil, 0, err
		}
	}
	if len(b.Parents) > 1 || len(record.Request) > 0 { // not a rebase, whose blocks have calls that were signed for this branch
		if len(b.Parents) > 1 {
			head, err := branch.Head(in.db, id)
			if err != nil {
				return nil, 0, err
			}
			if merged, err := in.ledger.History().IsAncestor(b.Parents[1], head); err != nil || merged {
				return nil, 0, err
			}
		}
		if len(record.Request) == 0 { // its producer made it without a request
			return nil, 1, nil
		}
		q, err := in.requestOf(b, record)
		if err != nil {
			return nil, 0, err
		}
		made = append(made, q)
		if list, err = in.approvalsIn(b, record); err != nil {
			return nil, 0, err
		}
	} else {
		txs, receipts, err := in.ledger.Bodies(b)
		if err != nil {
			return nil, 0, err
		}
		for i, t := range txs {
			if receipts[i].Status != sqlcontract.StatusOK {
				continue
			}
			// The call may have run on another branch; only a run on this branch counts.
			if ran, err := in.ledger.Ran(t.Id, id); err != nil {
				return nil, 0, err
			} else if ran {
				continue
			}
			if t.Raw.Erased() {
				lost++
				continue
			}
			q, err := request.Of(t.Raw)
			if err != nil {
				return nil, 0, err
			}
			made = append(made, q)
		}
	}
	for _, q := range made {
		st, err := request.Look(in.ledger, q)
		switch {
		case err != nil:
			return nil, 0, err
		case st.Ready && (b.MergeRecord.IsZero() || st.Branch == string(in.ledger.SignedFor(id[:]).Name)): // a picked call would run on its own branch
			list = append(list, st.Request)
		default:
			lost++
		}
	}
	return list, lost, nil
}

// approvalsIn returns requests for the approvals in the record of a merge that are still valid. The merge cannot run again without them.
func (in *receiver) approvalsIn(b branch.Block, record branch.MergeRecord) ([]request.Request, error) {
	approvals, err := audit.ApprovalsIn(b.Ledger, b.Branch, record)
	if err != nil {
		return nil, err
	}
	var list []request.Request
	for _, a := range approvals {
		q, err := request.OfApproval(a)
		if err != nil {
			return nil, err
		}
		st, err := request.Look(in.ledger, q)
		if err != nil {
			return nil, err
		}
		if st.Ready {
			list = append(list, q)
		}
	}
	return list, nil
}

// requestOf returns the request in the record of a merge. That of a merge by cell is the patch, with its arguments.
func (in *receiver) requestOf(b branch.Block, record branch.MergeRecord) (request.Request, error) {
	if record.Kind != branch.Consistent {
		return request.OfMerging(record.Request, record.RequestSeal)
	}
	txs, _, err := in.ledger.Bodies(b)
	if err != nil {
		return request.Request{}, err
	}
	return request.Of(txs[len(txs)-1].Raw)
}
