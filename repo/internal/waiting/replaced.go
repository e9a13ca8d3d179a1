package waiting

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// NoteReplacedCommits notes the commits of plain databases in a request whose replacement has succeeded.
func (n *NeedLookup) NoteReplacedCommits(q request.Request) error {
	headers, err := HeadersOf(q)
	if err != nil {
		return err
	}
	state, err := n.l.HeadState(q.BranchID())
	if err != nil {
		return err
	}
	for _, h := range headers {
		if !MayBeCommit(h) {
			continue
		}
		contract, err := n.l.Engine().ContractAt(state, h.Contract)
		if err != nil && !fault.Is(err, fault.NotDeployed) {
			return err
		}
		if err == nil && contract.Plain() != nil {
			text := "request " + q.ID().Short() + ", which an earlier copy of this clone has merged with other changes"
			n.replaced[BranchNeed{q.BranchID(), h.Once()}] = Needed{NeedLost, text}
		}
	}
	return nil
}

// hasArrivedHandedOver tells whether a waiting transaction was made again on another branch, and a merge has brought or adopted that copy.
func hasArrivedHandedOver(l *ledger.Ledger, on branch.ID, id objectstore.Hash) (bool, error) {
	head, err := branch.Head(l.Store(), on)
	if err != nil {
		return false, err
	}
	past := l.PastOf(head)
	copies, err := past.Restating(id)
	if err != nil || len(copies) == 0 {
		return false, err
	}
	for _, original := range append(copies, id) {
		if hasArrived, err := past.HasRestatementOf(original); err != nil || hasArrived {
			return hasArrived, err
		}
	}
	return false, nil
}

// HasArrivedReplaced tells whether another transaction has succeeded with the random salt of one of a request's transactions.
func HasArrivedReplaced(l *ledger.Ledger, q request.Request) (bool, error) {
	uses, err := SaltUses(l, q)
	if err != nil {
		return false, err
	}
	for _, use := range uses {
		if use.IsByOther && use.Status == sqlcontract.StatusOK {
			return true, nil
		}
		if use.Status != 0 {
			continue
		}
		if isHandedOver, err := hasArrivedHandedOver(l, q.BranchID(), use.Member); err != nil || isHandedOver {
			return isHandedOver, err
		}
	}
	return false, nil
}

// A SaltUse is what the head of a branch records about the salt of a waiting transaction.
type SaltUse struct {
	Member    objectstore.Hash
	Status    sqlcontract.Status // 0 if the salt is unused
	IsByOther bool               // the salt is random, and another transaction has used it
}

// SaltUses returns a SaltUse for each transaction of a request, or nothing if this replica cannot tell.
func SaltUses(l *ledger.Ledger, q request.Request) (uses []SaltUse, err error) {
	if !q.HasTransactions() {
		return nil, nil
	}
	state, err := l.HeadState(q.BranchID())
	if f := fault.Of(err); f != nil && !fault.IsLocalFailure(err) { // the push reports a branch that is gone
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	rows := prolly.Load(l.Nodes(), state)
	for _, t := range q.Transactions() {
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil {
			return nil, err
		}
		id, status, err := sqlcontract.SeenIn(rows.Get, h.Once())
		if fault.Is(err, branch.ShallowCode) { // only the producer can tell
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		uses = append(uses, SaltUse{Member: t.ID(), Status: status, IsByOther: !h.Keyed && status != 0 && id != t.ID()})
	}
	return uses, nil
}
