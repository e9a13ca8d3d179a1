package repo

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/progress"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/request"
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

	isFirstTry  bool                    // only a block of this replica may run it, see Transaction.CommitBy
	lockedReads bool                    // its transaction has locked rows with a SELECT
	expectsRows bool                    // it must make exactly the expected changes, see rowGate
	expected    []sqlcontract.RowChange // in the order of their keys
	trialGate   *rowGate                // for the trial of a call that will wait here; it may be nil

	executions []*sqlcontract.Execution // of its writing statements, see sqlcontract.Session.RunReusing

	isTooLarge  bool // see Call.IsTooLarge
	isOnPresent bool // its row changes were made on the rows of Present, see viewSettings.triesOnPresent

	members       func(emit func(Call) error) error  // of a group
	parts         []Call                             // see Together
	hasOneMember  bool                               // it is a group only for the grant that gives a new contract to the team
	size          int                                // of its row changes, roughly
	unchanged     func(state objectstore.Hash) error // may refuse the state before it; nil for most single calls
	tried         func(outcome)                      // gets the outcome of a member; it may be nil
	drawsKeys     bool                               // a member reserves the keys that it generates
	deployOptions []DeployOptions                    // of a member that is a deploy
	checksAnswer  bool                               // a member gets the precondition that a replay gives the same results

	// checkActive may refuse the version that a member which is a deploy would replace. It may be nil.
	checkActive func(*sqlcontract.Replaced) error
}

// onAnyState is commitOf.unchanged for a group that relies on no rows.
func onAnyState(objectstore.Hash) error { return nil }

// IsGroup reports whether the call stands for several transactions. Only Repository.Call can run it.
func (c Call) IsGroup() bool { return c.members != nil }

// IsSplit reports whether the change that the caller has asked for is signed in several parts.
func (c Call) IsSplit() bool { return c.IsGroup() && !c.hasOneMember }

// Size returns roughly how many bytes a group adds to the ledger.
func (c Call) Size() int { return c.size }

var errGroup = fault.New(fault.NotInTransaction, "Leave out aergo request, or commit in smaller steps.",
	"this change needs several signed transactions, so it cannot be a request that collects its signatures")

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

// awaitTurnOf lets signed transactions wait for the open transactions that have locked their contracts.
func (s signer) awaitTurnOf(ctx context.Context, b batch) (release func(), err error) {
	keys := []txlock.Key{s.wholeBranch()}
	for i := range b.txs {
		if key := (txlock.Key{Branch: s.record.ID, Contract: b.header(i).Contract}); !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	return s.r.locks.Share(ctx, b.txs[0].ID(), keys...)
}

// busyAfterTimeout returns an error of waiting for a lock. A timeout is no verdict on signed transactions, so their sender is told to try again.
func busyAfterTimeout(err error) error {
	if fault.Is(err, fault.LockTimeout) {
		return &sync.Busy{After: time.Second, Why: fault.Of(err)}
	}
	return err
}

// callGroup runs a group. Its result is that of the last transaction, with the changed rows and the gas of all.
func (s signer) callGroup(ctx context.Context, c Call) (res Result, err error) {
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
		err = g.addAll(ctx)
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

// requestGroup signs and tries a group, and hands it to a courier as one unit.
func (s signer) requestGroup(ctx context.Context, to courier, c Call) (Result, error) {
	endTurn, err := to.takeWritersTurn(ctx)
	if err != nil {
		return Result{}, err
	}
	defer endTurn()

	g := &group{call: c, isTrial: true, queues: to.queues()}
	err = to.try(ctx, s, true, func(d *draft) error {
		g.draft, g.signed, g.signedBytes, g.grants, g.result = d, nil, 0, nil, Result{}
		d.Session().LiftLimits()
		if err := c.unchanged(d.state); err != nil {
			return err
		}
		return g.addAll(ctx)
	})
	if err != nil {
		return Result{}, err
	}

	q, err := request.OfUnit(g.signed)
	if err != nil {
		return Result{}, err
	}
	if err := c.announce(g.result.Transaction); err != nil {
		return Result{}, err
	}
	p := &parcel{Request: q, outcome: outcomeOfResult(g.result)}
	if err := to.send(ctx, p); err != nil {
		return Result{}, err
	}
	if p.state == txRefused {
		return Result{}, p.why
	}
	g.result.Block, g.result.Final = p.result.Block, p.result.Final
	return g.result, nil
}

// group is a running group.
type group struct {
	*draft
	call   Call
	rows   uint64 // that the present block has changed
	result Result
	grants []Call // give the team the tables that it has made

	// A group for another producer is only tried here, in one session.
	isTrial, queues bool
	signed          []sqlcontract.Transaction
	signedBytes     int // of their arguments
}

// blockRows is the number of changed rows from which a block of a group takes no more transactions.
const blockRows = 20_000

// addAll runs the members of the group's call, and then the grants that they need. A merge would not see one unit in members
// with grants between them.
func (g *group) addAll(ctx context.Context) error {
	if err := g.call.members(func(member Call) error { return g.add(ctx, member) }); err != nil {
		return err
	}

	changed := g.result.Receipt.Changed
	var changes []ledger.RowDiff
	if g.call.hasOneMember { // its result is to be that of a single call
		var err error
		if changes, err = g.changes(g.account); err != nil {
			return err
		}
	}

	for _, grant := range g.grants {
		if err := g.add(ctx, grant); err != nil {
			return err
		}
	}
	g.result.Receipt.Changed, g.result.Changes = changed, changes // the user has asked only for the other rows
	return nil
}

func (g *group) add(ctx context.Context, member Call) error {
	out, err := outcome{}, sqlcontract.ErrFull
	if g.rows < blockRows || g.isTrial {
		out, err = g.run(member)
	}
	if errors.Is(err, sqlcontract.ErrFull) && !g.isTrial {
		next, failed := g.finishPart(ctx, nil)
		if failed != nil {
			return failed
		}
		g.draft, g.rows = next, 0
		out, err = g.run(member)
	}
	if err == nil && member.tried != nil {
		member.tried(out)
	}
	switch {
	case err != nil:
		return err
	case !out.admitted(), out.state == txRefused && member.tried != nil:
		return out.why
	case out.state == txRefused:
		return fault.New(out.result.Receipt.Code, "Nothing was committed. This change is signed in several parts, and the constraints must hold after each: see docs/reference/limits.md.", "%w", out.why)
	}

	before := g.result.Receipt
	g.result, g.rows = out.result, g.rows+out.result.Receipt.Changed
	g.result.Receipt.Gas += before.Gas
	g.result.Receipt.Changed = before.Changed + g.rowsChangedBy(member)
	progress.Report(ctx, int(g.result.Receipt.Changed))
	return g.noteTeamTable(member)
}

// rowsChangedBy counts the rows of the user's tables that the member which has just run has changed.
func (g *group) rowsChangedBy(member Call) uint64 {
	isSignedRows := member.kind == sqlcontract.KindDeploy || member.Args[sqlcontract.RowsArg] != nil
	if isSignedRows { // the session also has the rows that store a contract, or the layout of a plain database
		return uint64(ledger.SignedRows(member.Args))
	}
	_, rows := g.Session().Last()
	return uint64(slicesx.Sum(rows, func(c sqlcontract.RowChange) int { return ledger.Rank(!c.Derived()) }))
}

// run signs and runs a member.
func (g *group) run(member Call) (outcome, error) {
	p, err := g.prepareMember(member)
	if err != nil {
		return outcome{}, err
	}
	if err := g.fitToSession(&p, member); err != nil {
		return outcome{}, err
	}

	t, err := p.sign(g.draft)
	if err != nil {
		return outcome{}, err
	}
	if g.isTrial {
		g.signed = append(g.signed, t.Raw())
		g.signedBytes += len(t.Raw().Arguments)
		if err := request.CheckUnitSize(g.signedBytes); err != nil { // so the rest is not tried in vain
			return outcome{}, err
		}
	}
	return g.runTransaction(t, g.timeoutFor(g.account))
}

// prepareMember prepares a member for its signature. Only the last one is announced, when all have succeeded.
func (g *group) prepareMember(member Call) (preparedCall, error) {
	member.Message = cmp.Or(g.call.Message, member.Message)
	member.claims.Unit = cmp.Or(g.call.claims.Unit, member.claims.Unit)
	member.claims.IsTyped = member.claims.IsTyped || g.call.claims.IsTyped
	if g.queues {
		if err := g.r.placeLast(g.record.ID, &member.created); err != nil {
			return preparedCall{}, err
		}
	}
	var how preparation
	if member.drawsKeys {
		contract, _, _, err := g.Session().Contract(member.Contract)
		if err != nil {
			return preparedCall{}, err
		}
		how.keysOf = contract
	}
	return g.prepareCall(member.request(), how)
}

// fitToSession completes a member with what only the earlier transactions decide.
func (g *group) fitToSession(p *preparedCall, member Call) error {
	if p.request.Kind == sqlcontract.KindDeploy {
		if err := g.fitDeploy(p, member); err != nil {
			return err
		}
	} else if member.checksAnswer {
		answer, err := g.Session().AnswerTo(p.request)
		if err != nil {
			return err
		}
		p.request.Preconditions = answerIs(answer.Hash)
	}

	if !g.queues {
		return nil
	}
	beforeGroup := g.Session().Len() - len(g.signed) // a member cannot land without the other ones
	return g.Guard().Prepare(g.Session(), &p.request, beforeGroup)
}

// fitDeploy makes a deploy replace the version that the earlier transactions have left.
func (g *group) fitDeploy(p *preparedCall, member Call) error {
	if err := g.Session().Rebase(&p.request); err != nil {
		return err
	}
	if g.queues {
		seen, err := g.Guard().Seen()
		if err != nil {
			return err
		}
		addSeenBlock(&p.request, seen)
	}
	if member.checkActive != nil {
		return member.checkActive(p.request.Replaces)
	}
	return checkReplaced(member.Contract, p.request.Replaces, member.deployOptions)
}
