package repo

import (
	"cmp"
	"context"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Refresh moves a transaction that has not written to the head of its branch. Calling it before each statement gives READ COMMITTED, except that no update
// is lost: if the transaction writes after all, Commit fails (AG0444) unless its earlier queries still have the same results.
//
// Under ReadCommitted it also moves a transaction that has written, and statements then no longer do that themselves. Under the other levels with row
// locks it does nothing.
func (t *Transaction) Refresh(r *Repository) error {
	if err := t.checkActive(r); err != nil {
		return err
	}
	stays := t.writes()
	if level := t.Isolation(); level != ContractLocks {
		stays = level != ReadCommitted
	}
	if stays {
		return nil
	} else if err := t.enter(r); err != nil {
		return err
	}
	defer t.owner.Rest()
	if t.follows = true; !t.on.isBranch {
		return nil
	}
	return t.advance(r)
}

// reading has the queries that a transaction has run before it left a block.
type reading struct {
	block, state objectstore.Hash
	last         *textNode // the list goes on with the queries of earlier blocks
	complete     bool      // the list has all of them
	changed      error     // names the contract that the next block has changed
}

// head returns the head of the branch, and the view that has it.
func (t *Transaction) head(r *Repository) (head branch.Block, present *Repository, err error) {
	present = r
	if r.isForStatement {
		if present, err = r.Present(context.Background(), t.Branch); err != nil {
			return head, nil, err
		}
	}
	head, err = present.ledger.History().ReadHead(present.ledger.Store(), t.on.record.ID)
	return head, present, err
}

// advance moves to the head of the branch. Without Refresh or ReadCommitted it stays if that would change what the transaction has seen.
func (t *Transaction) advance(r *Repository) error {
	head, present, err := t.head(r)
	if err != nil {
		return err
	}

	if t.isolation == ReadCommitted {
		err = t.checkFollows(r, head.State)
	} else if moves, failed := isUnchanged(t.checkSeenStays(r, head.State)); !moves {
		return failed
	}
	if err != nil {
		return err
	}

	t.Block, t.stateAt, t.state = head.ID, head.ID, head.State
	t.noteView(present)
	if r.isForStatement {
		r.ledger = present.ledger
	}
	return nil
}

// checkSeenStays fails if another state has other rows than the transaction has seen. After Refresh it leaves that to checkEarlier if it can.
func (t *Transaction) checkSeenStays(r *Repository, to objectstore.Hash) error {
	changed := checkUnchanged(r.ledger, t.state, to, t.used)
	if !fault.Is(changed, fault.SerializationFailure) || !t.follows || t.writes() {
		return changed
	}
	if err := checkUnchanged(r.ledger, t.state, to, t.locked); err != nil {
		return err
	}
	t.earlier = append(t.earlier, reading{t.Block, t.state, t.open.text, t.unsigned == "", changed})
	return nil
}

// isUnchanged splits the result of a check that fails with AG0444 into its answer and any other error.
func isUnchanged(checked error) (bool, error) {
	if fault.Is(checked, fault.SerializationFailure) {
		return false, nil
	}
	return checked == nil, checked
}

// checkEarlier fails if a query on an earlier block has another result on the one that the transaction sees now.
func (t *Transaction) checkEarlier(r *Repository) error {
	var checked *textNode
	for _, e := range t.earlier {
		var queries part
		for q := e.last; q != nil && q != checked; q = q.before {
			queries.text = &textNode{Typed: q.Typed, before: queries.text}
		}
		if checked = e.last; !e.complete {
			return e.changed
		} else if queries.text == nil {
			continue
		}
		if isGone, err := t.isGone(r, e.block); err != nil || isGone {
			return cmp.Or(err, e.changed)
		}
		call, then := t.textCall(queries), Transaction{Branch: t.Branch, Block: e.block, begun: &begun{who: t.who, state: e.state}}
		before, err1 := then.try(r, call, t.created)
		after, err2 := t.try(r, call, t.created)
		if err := cmp.Or(err1, err2); err != nil && !onlyTextFails(err) {
			return err
		} else if err != nil || before != after {
			return e.changed
		}
	}
	return nil
}
