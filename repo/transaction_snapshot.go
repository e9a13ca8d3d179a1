package repo

import (
	"cmp"
	"context"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Refresh moves a transaction that has not written to the head of its branch. Calling it before each statement gives READ COMMITTED, except that no update
// is lost: if the transaction writes after all, Commit fails (AG0444) unless its earlier queries still have the same results.
func (t *Transaction) Refresh(r *Repository) error {
	if err := t.checkActive(r); err != nil {
		return err
	}
	if t.writes() {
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

// advance moves to the head of the branch. Without Refresh it stays if that would change what the transaction has seen.
func (t *Transaction) advance(r *Repository) (err error) {
	present := r
	if r.isForStatement {
		if present, err = r.Present(context.Background(), t.Branch); err != nil {
			return err
		}
	}

	head, err := present.ledger.History().ReadHead(present.ledger.Store(), t.on.record.ID)
	if err == nil {
		err = r.checkUnchanged(t.state, head.State, t.used)
	}
	if changed := err; fault.Is(changed, fault.SerializationFailure) && t.follows && !t.writes() {
		if err = r.checkUnchanged(t.state, head.State, t.locked); err == nil {
			t.earlier = append(t.earlier, reading{t.Block, t.state, t.open.text, t.unsigned == "", changed})
		}
	}
	if err == nil {
		t.Block, t.stateAt, t.state = head.ID, head.ID, head.State
		if r.isForStatement {
			r.ledger = present.ledger
		}
	} else if !fault.Is(err, fault.SerializationFailure) {
		return err
	}
	return nil
}

// checkEarlier fails if a query on an earlier block has another result on the one that the transaction sees now.
func (t *Transaction) checkEarlier(r *Repository) error {
	var checked *textNode
	for _, e := range t.earlier {
		var queries part
		for q := e.last; q != nil && q != checked; q = q.before {
			queries.text = &textNode{q.Typed, queries.text}
		}
		if checked = e.last; !e.complete {
			return e.changed
		} else if queries.text == nil {
			continue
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
