package validator

import (
	"context"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// submission is a call that a local caller hands to a node.
type submission struct {
	request.Request
	stored chan error         // gets nil when it is stored
	final  chan *ledger.Found // gets the call in its final block, or nil if it stops waiting for another reason
}

// Submit lets the node of a branch store a call, so that callers who come at the same time share the sync of the disk. stored is
// false if the branch has no node. If the node commits the call within RoundTime, Submit returns it. Otherwise use Await.
func (r *Registry) Submit(ctx context.Context, id branch.ID, q request.Request) (final *ledger.Found, stored bool, err error) {
	n := r.lookup(id)
	if n == nil {
		return nil, false, nil
	}
	s := submission{q, make(chan error, 1), make(chan *ledger.Found, 1)}
	select {
	case n.submissions <- s:
	case <-n.stopped:
		return nil, false, nil
	case <-ctx.Done():
		return nil, false, ctx.Err()
	}
	if err := <-s.stored; err != nil {
		return nil, false, err
	}
	select {
	case final = <-s.final:
	case <-time.After(RoundTime):
	case <-ctx.Done():
	}
	return final, true, nil
}

// storeSubmissions stores a call with all others that come at the same time.
func (n *node) storeSubmissions(first submission) {
	all, list := []submission{first}, []request.Request{first.Request}
	for more := true; more && len(all) < maxForwarded; {
		select {
		case s := <-n.submissions:
			all, list = append(all, s), append(list, s.Request)
		default:
			more = false
		}
	}
	err := n.repo.Update(func(b objectstore.Batch) error { return request.KeepNew(n.ledger, b, list) })
	for _, s := range all {
		if s.stored <- err; err == nil {
			n.callers[s.ID()] = s.final
		}
	}
}

// answerCallers gives the callers of Submit their calls in a final block.
func (n *node) answerCallers(block branch.Block) error {
	ids, err := n.callsIn(block.ID)
	if err != nil {
		return err
	}
	for i, id := range ids {
		caller := n.callers[id]
		if caller == nil {
			continue
		}
		txs, receipts, err := n.ledger.RecentBodies(block)
		if err != nil {
			return err
		}
		caller <- &ledger.Found{Body: txs[i], Receipt: receipts[i], Block: block, At: branch.Place{Block: block.ID, Position: i}}
		delete(n.callers, id)
	}
	return nil
}

// releaseCallers ends Submit for the calls that no longer wait: they were refused or deleted, or a fetch has brought their block.
func (n *node) releaseCallers(waits map[objectstore.Hash]bool) {
	for id, caller := range n.callers {
		if !waits[id] {
			close(caller)
			delete(n.callers, id)
		}
	}
}
