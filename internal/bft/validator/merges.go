package validator

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/bft/quorum"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// mergePool has the merges and cherry-picks that other validators have forwarded. Like callPool, it is only in memory.
type mergePool struct {
	sync.Mutex
	by map[objectstore.Hash]forwardedMerge // by id
}

type forwardedMerge struct {
	request.Request
	from  objectstore.Account
	picks bool
	since time.Time
}

const (
	// maxPoolMerges is how many forwarded merges are kept for each other validator.
	maxPoolMerges = 8
	// maxPoolApprovals is how many forwarded approvals of one account are stored for pending merges.
	maxPoolApprovals = 100
	// maxMergeCalls is how many transactions a leader merges at once. There are fewer after a merge that took too long.
	maxMergeCalls = 250
	// maxSteps is the largest number of blocks on the source's first-parent history that the members accept in one merge block.
	maxSteps = 1000
)

// sourceState is the progress of a merge source that the node has asked for.
type sourceState int

const (
	sourceMissing  sourceState = iota
	sourceChecking             // the source has arrived and is being executed
	sourceUsable               // the source is checked, and the other members were told
)

// add returns false if a merge is known, or there is no room for it. A known merge gets the terms of the new copy, too.
func (h *mergePool) add(from objectstore.Account, q request.Request, picks bool) bool {
	h.Lock()
	defer h.Unlock()
	count := 0
	for _, m := range h.by {
		if m.from == from {
			count++
		}
	}
	was, known := h.by[q.ID()]
	if known && q.Terms != nil {
		was.Request = was.With(*q.Terms)
		h.by[q.ID()] = was
	}
	if known || count >= maxPoolMerges {
		return false
	}
	if h.by == nil {
		h.by = map[objectstore.Hash]forwardedMerge{}
	}
	h.by[q.ID()] = forwardedMerge{q, from, picks, time.Now()}
	return true
}

func (h *mergePool) remove(ids ...objectstore.Hash) {
	h.Lock()
	defer h.Unlock()
	for _, id := range ids {
		delete(h.by, id)
	}
}

// picks counts the recently forwarded cherry-picks. This validator may lack their calls, so rounds must
// pass until a validator that has them leads. That normally takes at most three rounds.
func (h *mergePool) picks() (count int) {
	h.Lock()
	defer h.Unlock()
	for _, m := range h.by {
		if m.picks && time.Since(m.since) < 3*RoundTime {
			count++
		}
	}
	return count
}

func (h *mergePool) list() (list []request.Request) {
	h.Lock()
	defer h.Unlock()
	for _, m := range h.by {
		list = append(list, m.Request)
	}
	return list
}

// handleMergeRequest keeps a merge request or an approval that another validator has forwarded.
func (n *node) handleMergeRequest(from objectstore.Account, data []byte) error {
	if len(data) > request.MaxMerge {
		return nil
	}
	q, err := request.Parse(data)
	if err != nil {
		return err
	}
	st, err := request.Look(n.ledger, q)
	if err != nil || st.Branch != string(n.rec.Name) {
		return err
	}
	if q.Kind == request.Merge {
		if (st.Ready || st.LacksSource()) && !n.registry.refused(st.ID) && n.merges.add(from, st.Request, len(st.Merging().Picks) > 0) {
			n.arrived.Send() // wake the node, so that it asks for the source at once
		}
		return nil
	}
	if q.Kind != request.Approval {
		return errors.New("a pending request is not a transaction, merge or approval")
	}
	a, count := st.Approval(), 0
	if merged, err := n.hasMerged(a.Approval.Source); merged || err != nil || !st.Ready {
		return err
	}
	known := errors.New("it is here")
	err = n.ledger.Store().Refs(request.ApprovalsRef(n.rec.ID), func(name string, data []byte) error {
		if name == request.ApprovalRef(n.rec.ID, a.Approval.Source, a.Approval.Account) {
			return known
		}
		if was, err := dd.DecodeApproval(data); err == nil && was.Approval.Account == a.Approval.Account && was.Approval.Created+dd.MaxOperationLife > n.ledger.Now().UnixMilli() {
			count++
		}
		return nil
	})
	if errors.Is(err, known) || err == nil && count >= maxPoolApprovals {
		return nil
	}
	if err == nil {
		err = n.repo.Approve(a, st.ID)
	}
	return err
}

// hasMerged tells whether the branch has the source of a merge.
func (n *node) hasMerged(source objectstore.Hash) (bool, error) {
	l := n.ledger
	if here, err := l.History().Whole(source); err != nil || !here {
		return false, err
	}
	head, err := branch.Head(l.Store(), n.rec.ID)
	if err != nil {
		return false, err
	}
	return l.History().IsAncestor(source, head)
}

// pendingMerges returns the merges that are ready, oldest first, and the missing sources. It drops forwarded merges that cannot run.
func (n *node) pendingMerges() (ready []request.Status, lacks []objectstore.Hash, err error) {
	l := n.ledger
	head, err := branch.Head(l.Store(), n.rec.ID)
	if err != nil {
		return nil, nil, err
	}
	list, err := request.Merges(l, n.rec.ID)
	if err != nil {
		return nil, nil, err
	}
	for _, q := range n.merges.list() {
		st, err := request.Look(l, q)
		if err != nil {
			return nil, nil, err
		}
		if st.Problem != nil && !st.LacksSource() {
			n.merges.remove(st.ID)
		} else if !slices.ContainsFunc(list, func(own request.Status) bool { return own.ID == st.ID }) {
			list = append(list, st)
		}
	}
	request.Sort(list)
	for _, st := range list {
		id := st.Merging().Source
		if is, _ := opaque.MapOf(&n.sources).Load(id); is == sourceChecking || st.LacksSource() {
			if !id.IsZero() {
				lacks = append(lacks, id)
			}
			continue
		}
		if len(st.Merging().Picks) == 0 {
			if _, missing, err := request.Approved(n.ledger, st.Branch, st.Merging().Source, st.Account); err != nil {
				return nil, nil, err
			} else if missing > 0 {
				continue
			}
			if _, sound := opaque.MapOf(&n.finalSources).Load(st.Merging().Source); !sound {
				if err := validatorset.CheckMerge(l, st.Merging().Source, head); fault.Is(err, fault.NotFinal) {
					continue
				} else if err != nil {
					return nil, nil, err
				}
				opaque.MapOf(&n.finalSources).Store(st.Merging().Source, true)
			}
		}
		ready = append(ready, st)
	}
	return ready, lacks, nil
}

// refreshMerges fetches and executes the sources of merges. It returns the stored merges and approvals, to be forwarded.
func (n *node) refreshMerges(ctx context.Context) (forward []request.Request, err error) {
	l := n.ledger
	ready, lacks, err := n.pendingMerges()
	if err != nil {
		return nil, err
	}
	n.readyMerges = n.merges.picks()
	for _, st := range ready {
		if n.quorumHasSource(n.set, st.Merging().Source) {
			n.readyMerges++
		} else { // no work yet: empty rounds would take the time that the others need to check the source
			n.retryLater()
		}
	}
	if len(lacks) > 0 {
		n.retryLater()
		if time.Since(n.sourcesRequestedAt) > RoundTime/2 {
			n.sourcesRequestedAt = time.Now()
			for _, id := range lacks {
				if is, _ := opaque.MapOf(&n.sources).LoadOrStore(id, sourceMissing); is == sourceChecking {
					n.sendToSet(-1, envelope{Want: id, Has: id})
				} else {
					n.requestBlock(n.set.Members, id)
				}
			}
		}
	}
	opaque.MapOf(&n.sources).Range(func(id, is any) bool {
		source := id.(objectstore.Hash)
		if is != sourceMissing || slices.Contains(lacks, source) {
			return true
		}
		isFirstToNotice := opaque.MapOf(&n.sources).CompareAndSwap(id, sourceMissing, sourceUsable)
		if isFirstToNotice {
			n.sendToSet(-1, envelope{Has: source})
		}
		return true
	})
	if head := n.head; len(ready) > 0 && n.preparing.CompareAndSwap(false, true) {
		n.workers.Go(func() {
			defer n.preparing.Store(false)
			for _, st := range ready {
				if id := st.Merging().Source; !id.IsZero() {
					if err := n.repo.Prepare(ctx, id, head, st.Merging().ByCell); err != nil && ctx.Err() == nil {
						n.log(fmt.Errorf("the source of a merge: %w", err))
					}
				}
			}
		})
	}
	own, err := request.Merges(l, n.rec.ID)
	if err != nil {
		return nil, err
	}
	for _, st := range own {
		forward = append(forward, st.Request)
	}
	return forward, l.Store().Refs(request.ApprovalsRef(n.rec.ID), func(_ string, data []byte) error {
		a, err := dd.DecodeApproval(data)
		if err != nil {
			return nil //nolint:nilerr // made by another version, so it is not valid
		}
		q, err := request.OfApproval(a)
		forward = append(forward, q)
		return err
	})
}

// proposeMerge makes a block for the first merge that can run, or returns zero. skipped is the number of
// rounds that were skipped since the parent.
func (n *node) proposeMerge(ctx context.Context, bc BlockContext, merges []request.Status, skipped uint64) (made objectstore.Hash, err error) {
	head, err := branch.Head(n.ledger.Store(), n.rec.ID)
	if err != nil {
		return made, err
	}
	refusals := map[objectstore.Hash]error{}
	for _, st := range merges {
		bc.MaxTransactions = max(1, maxMergeCalls>>n.slowMerges.Load())
		if m := st.Merging(); m.ByCell { // it has no parts
			bc.MaxTransactions = 0
			if err := CheckSteps(n.ledger.History(), m.Source, bc.Parent); fault.IsLocalFailure(err) {
				return made, err
			} else if err != nil {
				refusals[st.ID] = err
				continue
			}
		}
		// The other members need as long to check the block, and both must fit a round. Their timeout
		// doubles with each skipped round.
		soon, cancel := context.WithTimeout(ctx, RoundTime/2<<min(skipped, 4))
		made, err = n.repo.Merge(soon, bc, st)
		late := soon.Err() != nil && ctx.Err() == nil
		cancel()
		switch {
		case err == nil:
			n.slowMerges.Store(max(0, n.slowMerges.Load()-1))
			return made, nil
		case fault.Is(err, fault.ApprovalsMissing), fault.Is(err, fault.ProposalNotAccepted), fault.Is(err, fault.NotFinal): // not ready yet
		case errors.Is(err, evm.ErrMissing): // another leader may have the module
			refusals[st.ID] = evm.Refused(err)
		case errors.Is(err, sqlcontract.ErrUndecided):
			refusals[st.ID] = fault.New(fault.MergeTooLarge, fault.Shown(err).Next, "%s", err.Error())
		case late && n.slowMerges.Add(1) < maxSlowMerges: // no time to try another merge
			return objectstore.Hash{}, nil
		case late && st.Merging().ByCell:
			n.slowMerges.Store(0)
			refusals[st.ID] = fault.New(fault.MergeTooLarge, adviceMergeLess, "the validators cannot compute this consistent merge within their time limit for a block")
		case late:
			n.slowMerges.Store(0)
			refusals[st.ID] = fault.New(fault.MergeTooLarge, "Replay the calls of the source block on this branch, or split them: aergo cherry-pick --tx ID", "the validators cannot merge one block of the source within their time limit for a block")
		case fault.IsLocalFailure(err):
			return made, err
		case fault.Of(err) == nil:
			refusals[st.ID] = fault.New(fault.VerificationFailed, "Check the source: aergo verify --full", "the source is not merged: %w", err)
		default:
			refusals[st.ID] = err
		}
	}
	if bc.Parent == head { // else the merge was tried on a block that may be replaced
		return objectstore.Hash{}, n.refuse(refusals)
	}
	return objectstore.Hash{}, nil
}

// encodeMerge encodes a merge block for members that have its source.
func (n *node) encodeMerge(ctx context.Context, id objectstore.Hash) ([]byte, error) {
	b, err := n.ledger.History().Read(id)
	if err != nil {
		return nil, err
	}
	rec, err := branch.ReadMergeRecord(n.ledger.Store(), b.MergeRecord)
	if err != nil {
		return nil, err
	}
	return n.repo.Encode(ctx, id, slices.Concat(b.Parents, []objectstore.Hash{rec.Asked})...)
}

// quorumHasSource tells whether a quorum has the source of a merge. A member that lacks the source keeps asking for it.
func (n *node) quorumHasSource(set quorum.Set, source objectstore.Hash) bool {
	n.registry.mu.Lock()
	defer n.registry.mu.Unlock()
	lack := 0
	for _, m := range n.members {
		if m.wants.lacks(source) {
			lack++
		}
	}
	return len(set.Members)-lack >= int(set.Quorum())
}

// missingBlock is a block that a member lacks.
type missingBlock struct {
	id     objectstore.Hash
	since  time.Time
	checks bool // the member has received the block and is checking it
}

func (w missingBlock) lacks(id objectstore.Hash) bool {
	return w.id == id && time.Since(w.since) < 3*RoundTime
}

// maxSlowMerges is how often a leader retries a slow merge with fewer blocks.
const maxSlowMerges = 12

const adviceMergeLess = "Merge an earlier block of the source first. Or run the calls again, in as many blocks as needed: aergo merge SRC --automatic"

// CheckSteps refuses a merge of so many blocks that checking it would stop the branch.
func CheckSteps(h *branch.History, source, target objectstore.Hash) error {
	head, err := h.Read(source)
	if err != nil || head.Number < maxSteps {
		return err
	}
	id, err := h.AtNumber(head.ID, head.Number-maxSteps)
	if err != nil {
		return err
	}
	if has, err := h.IsAncestor(id, target); has || err != nil {
		return err
	}
	return fault.New(fault.MergeTooLarge, adviceMergeLess, "a validator set merges at most %d blocks at once", maxSteps)
}

// mayShare tells whether other validators may get a block: it is in the branch, was made on it, or is the
// source of a merge request.
func (n *node) mayShare(b branch.Block) (bool, error) {
	if b.Branch == n.rec.ID {
		return true, nil
	}
	head, err := branch.Head(n.ledger.Store(), n.rec.ID)
	if err != nil {
		return false, err
	}
	if has, err := n.ledger.History().IsAncestor(b.ID, head); has || err != nil {
		return has, err
	}
	own, err := request.Merges(n.ledger, n.rec.ID)
	if err != nil {
		return false, err
	}
	if slices.ContainsFunc(own, func(st request.Status) bool { return st.Merging().Source == b.ID }) {
		return true, nil
	}
	for _, q := range n.merges.list() {
		if st, err := request.Look(n.ledger, q); err != nil || st.Ready && st.Merging().Source == b.ID { // only if valid
			return err == nil, err
		}
	}
	return false, nil
}

// dropCommittedMerge deletes the request for a merge that is complete in a final block, and the approvals of its source.
func (n *node) dropCommittedMerge(b objectstore.Batch, block branch.Block) error {
	l := n.ledger
	if block.MergeRecord.IsZero() {
		return nil
	}
	rec, err := branch.ReadMergeRecord(l.Store(), block.MergeRecord)
	if err != nil || !rec.Asked.IsZero() {
		return err
	}
	id := request.New(request.Merge, rec.Request).ID()
	n.merges.remove(id)
	opaque.MapOf(&n.sources).Delete(rec.Source)
	if rec.Kind != branch.Consistent { // else the request is a transaction of the block, and was deleted as such
		err = request.Drop(l, b, id)
	}
	if err != nil || rec.Kind == branch.Picked {
		return err
	}
	return l.Store().Refs(request.ApprovalRef(n.rec.ID, rec.Source, ""), func(name string, data []byte) error { return b.SetRef(name, data, nil) })
}
