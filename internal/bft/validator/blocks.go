package validator

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/quorum"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// requestBlock asks other validators for a block, except those whose response importAsync would drop.
func (n *node) requestBlock(others []objectstore.Account, id objectstore.Hash) {
	head, err := branch.Head(n.ledger.Store(), n.rec.ID)
	if err != nil {
		n.log(err)
		return
	}
	n.registry.mu.Lock()
	if len(n.blockRequests) > maxForwarded {
		clear(n.blockRequests)
	}
	others = slices.DeleteFunc(slices.Clone(others), func(account objectstore.Account) bool { return n.member(account).imports == maxImports })
	for _, account := range others {
		n.blockRequests[blockRequest{id, account}] = true
	}
	n.registry.mu.Unlock()
	n.sendTo(others, -1, envelope{Want: id, Has: head})
}

// blockRequest is a block that a member was asked for.
type blockRequest struct {
	id   objectstore.Hash
	peer objectstore.Account
}

// claimResponse tells whether a member was asked for a block, and accepts one response only. Otherwise a member could make
// this node check and store arbitrary blocks, or respond in place of the others.
func (n *node) claimResponse(id objectstore.Hash, of objectstore.Account) bool {
	n.registry.mu.Lock()
	defer n.registry.mu.Unlock()
	result := n.blockRequests[blockRequest{id, of}]
	delete(n.blockRequests, blockRequest{id, of})
	return result
}

// awaitBlock waits for a block that the validators have accepted. It asks for the block only after a while,
// because this node may be checking it already.
func (n *node) awaitBlock(ctx context.Context, set quorum.Set, id objectstore.Hash) error {
	ctx, cancel := context.WithTimeout(ctx, RoundTime)
	defer cancel()
	for {
		arrived := n.arrived.Next()
		if here, err := n.ledger.History().Whole(id); err != nil || here {
			return err
		}
		select {
		case <-arrived:
		case <-time.After(RoundTime / 10):
			n.requestBlock(set.Members, id)
		case <-ctx.Done():
			return fault.Mark(fmt.Errorf("block %s, which the validators have accepted, has not arrived", id.Short()), fault.Unreachable, "")
		}
	}
}

// sendBlocks sends a member the blocks after has, up to id. It runs in the background, one transfer at a time for each member.
func (n *node) sendBlocks(ctx context.Context, to objectstore.Account, id, has objectstore.Hash) {
	n.registry.mu.Lock()
	sending := &n.member(to).sending
	n.registry.mu.Unlock()
	if sending.Swap(true) {
		return
	}
	n.workers.Go(func() {
		defer sending.Store(false)
		here, err := n.ledger.History().Whole(id)
		if err != nil || !here {
			return
		}
		b, err := n.ledger.History().Read(id)
		if err == nil {
			here, err = n.mayShare(b)
		}
		if err == nil && !here {
			return
		}
		var data []byte
		if err == nil {
			data, err = n.repo.Encode(ctx, id, has)
		}
		if err == nil {
			data, err = wire.Marshal(envelope{Branch: n.rec.ID, Has: id, Blocks: data})
		}
		if err == nil {
			n.send(to, data)
		} else if ctx.Err() == nil && !errors.Is(err, ErrTooLarge) {
			n.log(err)
		}
	})
}

// propose makes a block of the waiting transactions on any stored parent, and moves no head. If there is
// nothing to add, it returns the parent itself. body is the encoded block for the other members.
func (n *node) propose(ctx context.Context, set quorum.Set, p simplex.Proposal) (id objectstore.Hash, body []byte, err error) {
	onto := objectstore.Hash(p.Parent)
	if err := n.awaitBlock(ctx, set, onto); err != nil {
		return id, nil, err
	}
	parent, err := n.ledger.History().Read(onto)
	if err != nil {
		return id, nil, err
	}
	next, ok, err := validatorset.Next(n.ledger, n.rec.ID, parent)
	if err != nil || !ok || next.Epoch != set.Epoch || set.HandoverDue(n.ledger.Now().UnixMilli()) { // the epoch is over
		return onto, nil, err
	}
	calls, waiting, err := n.callsAfter(onto)
	if err != nil {
		return id, nil, err
	}
	merges, _, err := n.pendingMerges()
	if err != nil {
		return id, nil, err
	}
	merges = slices.DeleteFunc(merges, func(st request.Status) bool { return !n.quorumHasSource(set, st.Merging().Source) })
	skipped := min(skippedRounds(p), 8) // perhaps the blocks were too large for a round
	othersWait := len(calls)+len(merges) > 0
	unit, hasUnit, err := n.nextUnit(onto, skipped, othersWait)
	if err != nil {
		return id, nil, err
	}
	if !othersWait && !hasUnit {
		return onto, nil, nil
	}
	conduct, err := next.Conduct(parent.Header, p.Round, skippedRounds(p), n.pendingEvidence(next))
	if err != nil {
		return id, nil, err
	}
	bc := BlockContext{Epoch: set.Epoch, Round: p.Round, Parent: onto, Conduct: conduct, Seats: &audit.Seats{Leader: n.account, Named: next.Appointed(), Liars: next.Equivocators}}
	if hasUnit {
		if id, body, err = n.proposeUnit(ctx, bc, unit, skipped); err != nil || !id.IsZero() {
			return id, body, err
		}
	}
	if len(calls) == 0 || skipped == 0 && parent.MergeRecord.IsZero() { // merges and calls alternate
		if id, err = n.proposeMerge(ctx, bc, merges, skipped); err != nil {
			return id, nil, err
		} else if !id.IsZero() {
			body, err = n.encodeMerge(ctx, id)
			return id, body, err
		}
	}
	if id, err = n.runCalls(ctx, &bc, calls[:min(len(calls), maxBlockCalls>>skipped)], waiting); err != nil || id.IsZero() {
		return onto, nil, err
	}
	body, err = n.repo.Encode(ctx, id, onto)
	return id, body, err
}

// checkProposal verifies a proposed block, executes it and stores it.
func (n *node) checkProposal(ctx context.Context, set quorum.Set, p simplex.Proposal) error {
	id, parent := objectstore.Hash(p.Block), objectstore.Hash(p.Parent)
	if set.HandoverDue(n.ledger.Now().UnixMilli()) { // even a repeated proposal could conflict with the next validator set
		return errors.New("the block comes too late: other validators were appointed to make the first block")
	}
	if err := n.awaitBlock(ctx, set, parent); err != nil || id == parent { // a voter needs a repeated block, too
		return err
	}
	err := n.importBlocks(ctx, id, p.Body, true)
	if lacks, ok := errors.AsType[*MissingSourceError](err); ok {
		if err = n.awaitBlock(ctx, set, lacks.Source); err == nil {
			err = n.importBlocks(ctx, id, p.Body, true)
		}
	}
	if err != nil {
		return err
	}
	b, err := n.ledger.History().Read(id)
	if err == nil && (b.Parents[0] != parent || b.Branch != n.rec.ID || b.Epoch != set.Epoch || b.Round != p.Round) {
		err = fmt.Errorf("the proposal has another block, %s", id.Short())
	}
	if err == nil && skippedRounds(p) != declaredSkips(b) {
		err = fmt.Errorf("it says that %d rounds were missed before it, not %d", declaredSkips(b), skippedRounds(p))
	}
	if err == nil {
		err = n.repo.CheckMerge(ctx, b)
	}
	return err
}

// skippedRounds returns how many rounds were skipped just before a proposal.
func skippedRounds(p simplex.Proposal) uint64 { return p.Round - p.ParentRound - 1 }

func declaredSkips(b branch.Block) uint64 {
	if b.Conduct == nil {
		return 0
	}
	return b.Conduct.Missed
}

// importBlocks verifies and stores the blocks in body, up to last.
//
// A member can sign any number of costly blocks, so it must not make the next proposal wait for them. Therefore each purpose has a
// lock of its own.
func (n *node) importBlocks(ctx context.Context, last objectstore.Hash, body []byte, proposed bool) error {
	as := Missed
	if proposed {
		as = Proposal
	} else if _, source := opaque.MapOf(&n.sources).Load(last); source {
		as = Source
		if opaque.MapOf(&n.sources).CompareAndSwap(last, sourceMissing, sourceChecking) {
			defer n.arrived.Send()
			defer opaque.MapOf(&n.sources).CompareAndSwap(last, sourceChecking, sourceMissing) // the next refresh decides whether the source is usable
		}
	}
	n.importMu[as].Lock()
	defer n.importMu[as].Unlock()
	err := n.repo.Take(ctx, last, body, as)
	if err == nil {
		n.arrived.Send()
	}
	return err
}

// maybeCommit moves the head of the branch to the newest final block, if it has arrived.
func (n *node) maybeCommit() error {
	if n.pendingFinal == nil {
		return nil
	}
	id := objectstore.Hash(n.pendingFinal.Block)
	if here, err := n.ledger.History().Whole(id); err != nil || !here {
		return err // refresh asks for the missing block
	}
	certificate, err := wire.Marshal(*n.pendingFinal)
	if err != nil {
		return err
	}
	err = n.repo.Advance(id, certificate, func(before objectstore.Hash) error { return n.dropCommitted(before, id) })
	if err == nil {
		n.pendingFinal = nil
	}
	return err
}

// dropCommitted deletes the stored requests that ran in the blocks of the range (after, last], and answers their callers.
func (n *node) dropCommitted(after, last objectstore.Hash) error {
	l := n.ledger
	b := l.Store().NewBatch()
	defer b.Close()
	var blocks []branch.Block
	for id := last; id != after; {
		block, err := l.History().Read(id)
		if err != nil {
			return err
		}
		ids, err := n.callsIn(id)
		if err != nil {
			return err
		}
		if err := request.Drop(l, b, ids...); err != nil {
			return err
		}
		n.calls.remove(ids...)
		n.units.removeIf(func(u pooledUnit) bool { return slices.Contains(ids, u.id) })
		if err := n.dropCommittedMerge(b, block); err != nil {
			return err
		}
		id, blocks = block.Parents[0], append(blocks, block)
	}
	if err := b.Commit(); err != nil {
		return err
	}
	n.backlog.Advance(after, last)
	n.registry.decided.Send()
	for _, block := range blocks {
		if err := n.answerCallers(block); err != nil {
			return err
		}
	}
	return nil
}
