package validator

import (
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// inFlight has the calls of the newest proposal. They wait until its block is final, but need no further round unless this one
// fails. So they do not count as work for a short time. Otherwise an empty round would follow each block.
type inFlight struct {
	until    time.Time
	checking bool // the calls are not known yet, so any call may be among them
	ids      map[objectstore.Hash]bool
}

// setInFlight notes a proposal.
func (n *node) setInFlight(checking bool, ids []objectstore.Hash) {
	n.inFlight = inFlight{time.Now().Add(RoundTime / 4), checking, slicesx.Set(ids)}
}

// hasWork tells whether a request needs a round. If all calls are in flight, it makes the node wake when they count again.
func (n *node) hasWork() bool {
	if len(n.localCalls)+n.calls.len()+n.units.len()+n.readyMerges == 0 || n.set.HandoverDue(n.ledger.Now().UnixMilli()) {
		return false
	}
	f := n.inFlight
	if n.readyMerges > 0 || !time.Now().Before(f.until) {
		return true
	}
	isNew := func(t sqlcontract.Transaction) bool { return !f.ids[t.ID()] }
	isNewUnit := func(u pooledUnit) bool { return !f.ids[u.id] }
	if !f.checking && (n.calls.hasOtherThan(f.ids) || n.units.has(isNewUnit) || slices.ContainsFunc(n.localCalls, isNew)) {
		return true
	}
	n.wakeBy(f.until)
	return false
}

// callsIn returns the ids of the transactions of a stored block.
func (n *node) callsIn(id objectstore.Hash) ([]objectstore.Hash, error) {
	return opaque.MemoOf(&n.blockCalls).Do(id, func() ([]objectstore.Hash, error) {
		b, err := n.ledger.History().Read(id)
		if err != nil {
			return nil, err
		}
		leaves, err := n.ledger.History().Leaves(b, objectstore.KindTransactionList)
		return slicesx.Map(leaves, func(l objectstore.Leaf) objectstore.Hash { return sqlcontract.Transaction{Data: l.Data}.ID() }), err
	})
}

// callsAfter returns the calls for a block on parent, and the calls of ownRequests.
func (n *node) callsAfter(parent objectstore.Hash) (calls, own []sqlcontract.Transaction, err error) {
	head, err := branch.Head(n.ledger.Store(), n.rec.ID)
	if err != nil {
		return nil, nil, err
	}
	stored, err := n.ownRequests(head)
	if err != nil {
		return nil, nil, err
	}
	state, err := n.ledger.DD().Head()
	if err != nil {
		return nil, nil, err
	}
	for _, unit := range stored.units { // its last member must not run or be refused alone
		n.calls.remove(unit.ID)
	}
	own = stored.calls
	if calls, err = n.calls.mergeWith(own, state, n.rec.ID); err != nil || parent == head { // a call that has run already is refused there, and so forgotten
		return calls, own, err
	}
	ids, err := n.callsIn(parent)
	ran := slicesx.Set(ids)
	return slices.DeleteFunc(calls, func(t sqlcontract.Transaction) bool { return ran[t.ID()] }), own, err
}
