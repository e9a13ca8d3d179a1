package repo

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// A group is a call that stands for several signed transactions, of which all take effect or none. They share a block, unless they are large. Then the
// head moves once, after the last block. Each of them must satisfy the constraints by itself, because a verifier knows no groups.

// commitOf has the fields of a Call that commits an open transaction.
type commitOf struct {
	kind    sqlcontract.TransactionKind // zero: a call
	created time.Time                   // zero: now
	owner   *txlock.Owner               // holds the locks
	ends    *atomic.Bool                // the transaction's flag that it has ended
	signed  func(id objectstore.Hash) error

	members      func(emit func(Call) error) error // of a group
	size         int                               // of its row changes, roughly
	unchanged    func(state objectstore.Hash) error
	checksAnswer bool // a member gets the precondition that a replay gives the same results
}

// IsGroup reports whether the call stands for several transactions. Only Repository.Call can run it, where the blocks of its branch are made.
func (c Call) IsGroup() bool { return c.members != nil }

// Size returns roughly how many bytes a group adds to the ledger.
func (c Call) Size() int { return c.size }

var errGroup = fault.New(fault.NotInTransaction, "Run it on a branch of your own, and merge that: aergo switch -c NAME. Or commit in smaller steps.",
	"this change needs several signed transactions, which only the single producer of a branch can commit together")

// groupOf returns the only call that members gives, or else their group. some is false if there is none.
func groupOf(members func(emit func(Call) error) error) (call Call, some bool, err error) {
	err = members(func(c Call) error {
		if some {
			call = Call{Contract: call.Contract, Action: sqlcontract.RowChanges, Branch: call.Branch, commitOf: commitOf{owner: call.owner, members: members}}
			return fault.ErrEnough
		}
		call, some = c, true
		return nil
	})
	return call, some, fault.Enough(err)
}

// announce tells who has made the call the id of a transaction, before that can take effect.
func (c commitOf) announce(id objectstore.Hash) error {
	if c.owner != nil {
		c.owner.Commits(id)
	}
	if c.signed == nil {
		return nil
	}
	return c.signed(id)
}

// wholeBranch is the lock that every call shares, and that a group of several blocks holds.
func (s signer) wholeBranch() txlock.Key { return txlock.Key{Branch: s.record.ID} }

// lockBranch keeps other calls out between several blocks. If there is an owner of locks, the lock is released with its others.
func (s signer) lockBranch(ctx context.Context, owner *txlock.Owner) (release func(), err error) {
	if release = func() {}; !owner.Of(&s.r.locks) {
		owner = s.r.locks.NewOwner()
		owner.Busy()
		release = owner.Release
	}
	if err = owner.Lock(ctx, s.wholeBranch(), txlock.Write); err != nil {
		release()
	}
	return release, err
}

// awaitTurn lets a call wait for the open transactions on its contract, unless it commits one.
func (s signer) awaitTurn(ctx context.Context, c Call) (release func(), err error) {
	keys := []txlock.Key{s.wholeBranch()}
	if own := (txlock.Key{Branch: s.record.ID, Contract: c.Contract}); !c.owner.Of(&s.r.locks) || !c.owner.Holds(own) {
		keys = append(keys, own)
	}
	return s.r.locks.Share(ctx, objectstore.Hash{}, keys...)
}

// awaitTurnOf is awaitTurn for signed transactions. A timeout is no verdict on them, so their sender is told to try again.
func (s signer) awaitTurnOf(ctx context.Context, b batch) (release func(), err error) {
	keys := []txlock.Key{s.wholeBranch()}
	for i := range b.txs {
		if key := (txlock.Key{Branch: s.record.ID, Contract: b.header(i).Contract}); !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	if release, err = s.r.locks.Share(ctx, b.txs[0].ID(), keys...); fault.Is(err, fault.LockTimeout) {
		err = &sync.Busy{After: time.Second, Why: fault.Of(err)}
	}
	return release, err
}

// callGroup runs a group. Its result is that of the last transaction, with the changed rows and the gas of all.
func (s signer) callGroup(ctx context.Context, c Call) (res Result, err error) {
	if bft, err := s.r.validates(s.record.ID); bft || err != nil {
		return res, cmp.Or[error](err, errGroup)
	}
	release, err := s.lockBranch(ctx, c.owner)
	if err != nil {
		return res, err
	}
	defer release()
	d, err := s.r.begin(s, s.r.ledger.Now(), commit.Ordinary)
	if err != nil {
		return res, err
	}
	g := &group{draft: d, call: c}
	defer func() { g.Abort() }()
	if err = c.unchanged(d.Parent().State); err == nil {
		err = c.members(func(member Call) error { return g.add(ctx, member) })
	}
	if err == nil {
		err = c.announce(g.result.Transaction)
	}
	if err != nil {
		return res, err
	}
	block, err := g.finish(ctx, nil)
	g.result.Block = block.ID
	return g.result, err
}

// group is a running group.
type group struct {
	*draft
	call   Call
	rows   uint64 // that the present block has changed
	result Result
}

// blockRows is the number of changed rows from which a block of a group takes no more transactions.
const blockRows = 20_000

func (g *group) add(ctx context.Context, member Call) error {
	out, err := outcome{}, sqlcontract.ErrFull
	if g.rows < blockRows {
		out, err = g.run(member)
	}
	if errors.Is(err, sqlcontract.ErrFull) {
		next, failed := g.finishPart(ctx, nil)
		if failed != nil {
			return failed
		}
		g.draft, g.rows = next, 0
		out, err = g.run(member)
	}
	switch {
	case err != nil:
		return err
	case !out.admitted():
		return out.why
	case out.state == txRefused:
		return fault.New(out.result.Receipt.Code, "Nothing was committed. This change is signed in several parts, and the constraints must hold after each: see docs/reference/limits.md.", "%w", out.why)
	}

	before := g.result.Receipt
	g.result, g.rows = out.result, g.rows+out.result.Receipt.Changed
	_, rows := g.Session().Last()
	if g.result.Receipt.Gas += before.Gas; member.kind == sqlcontract.KindDeploy {
		rows = nil
	}
	g.result.Receipt.Changed = before.Changed + uint64(slicesx.Sum(rows, func(c sqlcontract.RowChange) int { return ledger.Rank(!c.Derived()) }))
	return nil
}

// run signs and runs a member.
func (g *group) run(member Call) (outcome, error) {
	member.Message = g.call.Message
	p, err := g.prepareCall(member.request(), preparation{}) // callGroup announces only the last member
	if err != nil {
		return outcome{}, err
	}
	if p.request.Kind == sqlcontract.KindDeploy {
		if err := g.Session().Rebase(&p.request); err != nil {
			return outcome{}, err
		}
	}
	if member.checksAnswer {
		answer, err := g.Session().AnswerTo(p.request)
		if err != nil {
			return outcome{}, err
		}
		p.request.Preconditions = answerIs(answer.Hash)
	}

	t, err := p.sign(nil)
	if err != nil {
		return outcome{}, err
	}
	return g.runTransaction(t, g.timeoutFor(g.account))
}
