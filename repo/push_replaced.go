package repo

import (
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A transaction that replaces a waiting one keeps its salt. If the replica is then restored from a backup, the original waits again, and
// the salt shows that its change has arrived.

// joinedCommits has, by contract, the commits of plain databases whose changes a later step of a script brings.
type joinedCommits map[string][]sqlcontract.Header

// beforeStep notes a step if it is such a commit. Before the step that brings them, it adds an empty transaction with the salt of each to the
// same request. These keep their times, so the request stays before a later commit that needs one of them.
func (joined joinedCommits) beforeStep(g *group, step merge.ScriptStep) error {
	h := step.Transaction.Header()
	if !step.IsSettled() || !mayBeCommit(h) || h.Keyed {
		return nil
	}
	if len(step.Requests) == 0 {
		joined[h.Contract] = append(joined[h.Contract], h)
		return nil
	}
	commits := joined[h.Contract]
	delete(joined, h.Contract)
	if len(commits) == 0 {
		return nil
	}
	contract, _, _, err := g.Session().Contract(h.Contract)
	if err != nil || contract.Plain() == nil {
		return err
	}

	for _, commit := range commits {
		q := rowsCall(h.Contract, []byte{}).request()
		q.Salt, q.Created, q.Expiry = commit.Salt, time.UnixMilli(commit.Created), time.UnixMilli(commit.Expiry)
		if err := g.addSigned(q); err != nil {
			return err
		}
	}
	return nil
}

// withoutReplaced removes the stored requests whose replacements have succeeded. The replacement of a commit
// may have given its rows other numbers, so the commits that were made on the original are stranded.
func (r *Repository) withoutReplaced(ready []request.Status) (rest []request.Status, stranded []Answer, err error) {
	lookup := newNeedLookup(r.ledger)
	var replaced []objectstore.Hash
	for _, st := range ready {
		isReplaced, err := hasArrivedReplaced(r.ledger, st.Request)
		if err != nil {
			return nil, nil, err
		}
		if !isReplaced {
			rest = append(rest, st)
			continue
		}
		replaced = append(replaced, st.ID)
		if err := lookup.noteReplacedCommits(st.Request); err != nil {
			return nil, nil, err
		}
	}
	if len(replaced) == 0 {
		return rest, nil, nil
	}

	if rest, stranded, err = r.withoutStranded(lookup, rest); err != nil {
		return nil, nil, err
	}
	for _, id := range replaced { // last, so that a crash does not hide them from the next push
		if err := r.Drop(id); err != nil {
			return nil, nil, err
		}
	}
	return rest, stranded, nil
}

// noteReplacedCommits notes the commits of plain databases in a request whose replacement has succeeded.
func (n *needLookup) noteReplacedCommits(q request.Request) error {
	headers, err := headersOf(q)
	if err != nil {
		return err
	}
	state, err := n.l.HeadState(q.BranchID())
	if err != nil {
		return err
	}
	for _, h := range headers {
		if !mayBeCommit(h) {
			continue
		}
		contract, err := n.l.Engine().ContractAt(state, h.Contract)
		if err != nil && !fault.Is(err, fault.NotDeployed) {
			return err
		}
		if err == nil && contract.Plain() != nil {
			text := "request " + q.ID().Short() + ", which an earlier copy of this clone has merged with other changes"
			n.replaced[branchNeed{q.BranchID(), h.Once()}] = needed{needLost, text}
		}
	}
	return nil
}

// hasArrivedReplaced tells whether another transaction has succeeded with the random salt of one of a request's transactions.
func hasArrivedReplaced(l *ledger.Ledger, q request.Request) (bool, error) {
	uses, err := saltUses(l, q)
	if err != nil {
		return false, err
	}
	for _, use := range uses {
		if use.isByOther && use.status == sqlcontract.StatusOK {
			return true, nil
		}
		if use.status != 0 {
			continue
		}
		if isHandedOver, err := hasArrivedHandedOver(l, q.BranchID(), use.member); err != nil || isHandedOver {
			return isHandedOver, err
		}
	}
	return false, nil
}

// A saltUse is what the head of a branch records about the salt of a waiting transaction.
type saltUse struct {
	member    objectstore.Hash
	status    sqlcontract.Status // 0 if the salt is unused
	isByOther bool               // the salt is random, and another transaction has used it
}

// saltUses returns a saltUse for each transaction of a request, or nothing if this replica cannot tell.
func saltUses(l *ledger.Ledger, q request.Request) (uses []saltUse, err error) {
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
		uses = append(uses, saltUse{member: t.ID(), status: status, isByOther: !h.Keyed && status != 0 && id != t.ID()})
	}
	return uses, nil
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
