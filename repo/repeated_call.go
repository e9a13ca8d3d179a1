package repo

import (
	"fmt"
	"maps"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A call with the idempotency key and the content of an earlier one gets the result of that one. A call that this process signs looks
// for it before it is signed. A request is signed already, so it looks after the engine has refused it.

// repeatedResult returns the result of the first call with an idempotency key for a later call c. same is false if c is another call.
func repeatedResult(c Call, first ledger.Found, on branch.Name) (res Result, same bool) {
	sameAction := c.Contract == first.Header.Contract && c.Action == first.Header.Action
	if !sameAction || !maps.EqualFunc(c.Args, first.Args, sqlcontract.SameCell) {
		return Result{}, false
	}
	return Result{Transaction: first.Id, Block: first.Block.ID, Branch: string(on), Receipt: first.Receipt, Repeated: true}, true
}

// repeatedOutcome returns the outcome of a call if its idempotency key was used on the draft's branch. salt comes from that key.
func (d *draft) repeatedOutcome(c Call, account objectstore.Account, salt objectstore.Hash) (out outcome, used bool) {
	if c.IdempotencyKey == "" {
		return outcome{}, false
	}
	first, used, err := d.firstCall(sqlcontract.KeyedOnce(account, salt))
	if err != nil {
		return notAdmitted(fmt.Errorf("reading the first transaction with idempotency key %q: %w", c.IdempotencyKey, err)), true
	}
	if !used {
		return outcome{}, false
	}

	res, same := repeatedResult(c, first, d.record.Name)
	if !same {
		return notAdmitted(fault.New(fault.IdempotencyKeyReused, "An idempotency key identifies one call. Use another key, or send the same call.",
			"idempotency key %q was used for %s", c.IdempotencyKey, first.Text(d.Session()))), true
	}
	return outcomeOfResult(res), true
}

// firstCall finds the call that has used an idempotency key. If it is in the draft itself, it has no block yet.
func (d *draft) firstCall(once sqlcontract.Once) (first ledger.Found, used bool, err error) {
	id, status, used, err := d.Session().Seen(once)
	if err != nil || !used {
		return first, false, err
	}
	if call, ok := d.Keyed(id); ok {
		header := sqlcontract.Header{Kind: sqlcontract.KindCall, Contract: call.Contract, Action: call.Action}
		return ledger.Found{Body: ledger.Body{Id: id, Header: header, Args: call.Args}, Receipt: call.Receipt}, true, nil
	}

	if err := d.WaitForParent(); err != nil {
		return first, false, err
	}
	first, err = d.r.ledger.FindOn(d.Parent().ID, id, status) // the call may have another result on other branches
	return first, true, err
}

// answerRepeated replaces the refusal of a reused idempotency key with the first answer, if both calls are the same. A client that
// lost the answer may also have lost the signed call, and signs it anew. visible is the ledger as that client may read it.
func answerRepeated(l *ledger.Ledger, visible *ledger.Ledger, q request.Request, a *Answer) error {
	if !fault.Is(a.Err, fault.IdempotencyKeyReused) {
		return nil
	}
	h, args, err := sqlcontract.Transaction{Data: q.Data, Blind: q.Blind, Arguments: q.Arguments}.Read()
	if err != nil || !h.Keyed {
		return err
	}
	rec := visible.SignedFor(h.Branch)
	if rec.Name == "" {
		return nil
	}

	first, err := firstStoredCall(l, visible, rec.ID, sqlcontract.KeyedOnce(h.Account, h.Salt))
	if err != nil {
		return err
	}
	res, same := repeatedResult(Call{Contract: h.Contract, Action: h.Action, Args: args}, first, rec.Name)
	if !same {
		return nil
	}
	a.Summary.Transaction, a.Result, a.Err = res.Transaction, res, nil
	a.Final, err = validatorset.IsFinal(visible, rec.ID, res.Block)
	return err
}

// firstStoredCall finds the call that has used an idempotency key in the stored blocks of a branch.
func firstStoredCall(l *ledger.Ledger, visible *ledger.Ledger, on branch.ID, once sqlcontract.Once) (ledger.Found, error) {
	head, err := branch.Head(visible.Store(), on)
	if err != nil {
		return ledger.Found{}, err
	}
	tree, err := readTree(l, head.String())
	if err != nil {
		return ledger.Found{}, err
	}
	defer tree.Close()

	id, status, err := tree.Seen(once)
	if err != nil {
		return ledger.Found{}, err
	}
	return visible.FindOn(head, id, status)
}
