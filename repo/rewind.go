package repo

import (
	"cmp"
	"context"
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/repo/internal/rewind"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A rewinder signs and runs the plan of a revert or restore, whoever makes the blocks of the branch.
type rewinder struct {
	signer
	dryRun   bool
	maySplit bool // see RestoreOptions.InParts
	makePlan func(*draft) (*rewind.Plan, error)
	whole    bool   // even a large plan must not run in parts
	queues   bool   // the transactions will wait in this replica
	seen     uint64 // the number of the head, if they will wait

	rewound
}

// rewound is the result of one attempt.
type rewound struct {
	plan               *rewind.Plan
	signed             []sqlcontract.VerifiedTransaction // unless it runs in parts
	block, transaction objectstore.Hash                  // the last ones
	violations         []Conflict
	failed             bool // a transaction has failed, and none has taken effect
}

func (w *rewinder) inParts() bool { return !w.whole && w.plan.IsLarge() }

// writes reports whether the plan is to be stored, after prepare.
func (w *rewinder) writes() bool {
	return !w.dryRun && !w.plan.IsEmpty() && len(w.plan.Conflicts) == 0
}

// requestAttempts is how often a plan is made for another producer. It fails if other calls change its rows first.
const requestAttempts = 3

func (w *rewinder) run(ctx context.Context) error {
	if err := checkNoOpenMerge(w.r.ledger, w.record); err != nil && !(w.dryRun && fault.Is(err, fault.OpenConflicts)) {
		return err
	}
	_, err := deliver(ctx, delivery[struct{}]{
		by: w.signer, pace: afterPush,
		produce: func() (struct{}, error) {
			ctx, resume, err := w.pauseWriters(ctx, w.dryRun)
			if err != nil {
				return struct{}{}, err
			}
			defer resume()
			return struct{}{}, w.repeat(1, func() error { return w.produce(ctx) })
		},
		request: func(to courier) (struct{}, error) {
			w.queues = to.queues()
			w.whole = w.queues || !w.maySplit
			err := w.repeat(requestAttempts, func() error { return w.request(ctx, to) })
			if w.queues && (fault.Is(err, fault.RevertTooLarge) || fault.Is(err, fault.UnitTooLarge)) {
				return struct{}{}, w.runBeside(ctx, to, err)
			}
			if isStored := err == nil && w.queues && w.writes() && !w.failed; !isStored {
				return struct{}{}, err
			}
			return struct{}{}, w.sendToHost(ctx)
		},
	})
	return err
}

// runBeside takes a plan that is too large for one request to a host on a side branch. It returns tooLarge if that is impossible.
func (w *rewinder) runBeside(ctx context.Context, to courier, tooLarge error) error {
	err := w.checkMayWriteBeside()
	if errors.Is(err, ErrNoSideBranch) {
		return tooLarge
	}
	if err != nil {
		return err
	}

	w.rewound, w.whole = rewound{}, false
	if w.dryRun {
		return w.request(ctx, to)
	}
	block, err := w.writeBeside(ctx, func(side signer) error {
		beside := rewinder{signer: side, makePlan: w.makePlan}
		err := beside.repeat(1, func() error { return beside.produce(ctx) })
		w.rewound = beside.rewound
		return err
	})
	w.block = block
	return err
}

// sendToHost pushes the stored transactions if the origin is a host. Unlike a statement, they are planned before the earlier waiting work is
// sent, because they may undo one step of it, which has no block of its own afterwards.
func (w *rewinder) sendToHost(ctx context.Context) error {
	to, err := w.destination(atOnce)
	if err != nil || to != toOrigin {
		return err
	}
	answers, err := w.r.sendWaiting(ctx, w.key, slicesx.Map(w.signed, sqlcontract.VerifiedTransaction.ID)...)
	if fault.Is(err, fault.Unreachable) {
		w.r.sayHostIsUnreachable()
		return nil
	}
	if err != nil {
		return err
	}

	for _, a := range answers {
		if a.Waiting { // the host keeps the work for the producer of the branch
			return nil
		}
		if a.Transaction == w.transaction {
			w.block = a.Block
			return nil
		}
	}
	w.block, err = branch.Head(w.r.ledger.Store(), w.record.ID) // the plan of the push has restated the transactions
	return err
}

// repeat makes an attempt, and then others if another plan may succeed. attempts limits those after other calls have changed the rows.
func (w *rewinder) repeat(attempts int, attempt func() error) error {
	for n := 1; ; n++ {
		switch err := attempt(); {
		case !w.failed:
			return err
		case n < attempts && (fault.Is(err, fault.PatchNotApplicable) || fault.Is(err, fault.SerializationFailure)):
		case w.inParts() && w.plan.FitsBlock(): // the constraints may hold only after all rows
			w.whole = true
		case w.inParts():
			return fault.New(fault.RevertTooLarge, "Go back in several smaller steps, or drop the constraint meanwhile.",
				"nothing was changed: %d rows are signed in parts, and the constraints must hold after each: %v", w.plan.Counts.Rows(), err)
		case len(w.violations) > 0:
			return nil
		default:
			return err
		}
		w.rewound = rewound{}
	}
}

// prepare makes the plan. It runs the plan in the draft, unless that takes several blocks.
func (w *rewinder) prepare(ctx context.Context, d *draft) (err error) {
	d.identity = w.identity // a preview has no key of its own
	if w.plan, err = w.makePlan(d); err != nil || len(w.plan.Conflicts) > 0 {
		return err
	}
	if err := w.plan.FitTo(w.account); err != nil {
		return err
	}
	if w.plan.HasSeveralSteps() {
		if w.plan.Unit, err = w.r.newUnitID(); err != nil {
			return err
		}
	}

	err = w.try(ctx, d)
	if w.plan.NoEdit != "" && fault.Is(err, fault.PermissionDenied) {
		return fault.New(fault.PermissionDenied, "Ask the contract's owner to do it, or correct the rows with SQL.",
			"you may write these rows, but you may not give them their earlier values in one step, because %s", w.plan.NoEdit)
	}
	return err
}

// try runs the plan in the draft. If that takes several blocks, it only checks the signer's rights.
func (w *rewinder) try(ctx context.Context, d *draft) (err error) {
	if w.inParts() {
		if w.plan.Flaw != nil {
			return w.plan.Flaw
		}
		table, err := w.plan.Forbidden(w.account)
		if err == nil && table != "" {
			err = fault.New(fault.PermissionDenied,
				"That needs a role that MAY WRITE, a role of the columns' RESOLVE ROLE, or the owner of a contract without OWNER MAY NOT (WRITE).",
				"%s may not set the rows of %s to other values", w.account, table)
		}
		return err
	}
	if err = sqlcontract.ErrFull; w.plan.FitsBlock() {
		err = w.plan.Steps(ctx, rewind.Whole, func(s rewind.Step) error { return w.runStep(d, s) })
	}
	hasTooManyBytes := w.plan.IsLarge() && fault.Is(err, fault.MalformedTransaction)
	if errors.Is(err, sqlcontract.ErrFull) || fault.Is(err, fault.RevertTooLarge) || hasTooManyBytes {
		next := "Let the producer of the branch do it, or revert the transactions one by one: aergo revert --tx ID\n" +
			"A validator can sign the rows in parts, which others see as they arrive: aergo restore REV --in-parts"
		return fault.New(fault.RevertTooLarge, next, "%d rows would have to change at once, and are too large for one transaction", w.plan.Counts.Rows())
	}
	if err != nil {
		return err
	}
	return w.plan.Flaw
}

// runStep signs a step, and runs it in a draft.
func (w *rewinder) runStep(d *draft, s rewind.Step) error {
	if w.queues {
		if err := w.r.placeLast(w.record.ID, &s.Request.Created); err != nil {
			return err
		}
	}
	p, err := d.prepareCall(s.Request, preparation{})
	if err != nil {
		return err
	}
	if w.seen > 0 {
		if err := d.addRewindBasis(&p.request, w.seen); err != nil {
			return err
		}
	}
	t, err := p.sign(nil)
	if err != nil {
		return err
	}

	receipt, err := d.runSigned(t)
	if err != nil {
		return err
	} else if w.failed = receipt.Status != sqlcontract.StatusOK; w.failed {
		w.violations, err = d.violations(s.Rows(), receipt)
		return cmp.Or(err, receiptError(receipt))
	}
	if w.transaction = t.ID(); !w.inParts() {
		w.signed = append(w.signed, t)
	}
	return nil
}

// addRewindBasis records in a waiting step of a revert or restore the number of the block from which its push is planned.
func (d *draft) addRewindBasis(q *sqlcontract.Request, seen uint64) error {
	if q.Kind == sqlcontract.KindDeploy {
		addSeenBlock(q, seen)
		return nil
	}
	versions, err := d.Session().Versions(q.Contract)
	if err != nil {
		return err
	}
	q.Basis = &sqlcontract.Basis{Versions: versions, Seen: seen}
	return nil
}

// violations returns the declarations that a failed patch would break, as conflicts.
func (d *draft) violations(rows []merge.Row, receipt sqlcontract.Receipt) (list []Conflict, err error) {
	found := d.Session().Violations()
	if len(found) == 0 && receipt.Code == fault.InvariantViolation {
		found = []sqlcontract.Violation{{Code: receipt.Code, Text: receipt.Text}}
	}
	for _, v := range found {
		c, err := d.violationConflict(merge.Plan{Rows: rows}, v)
		if err != nil {
			return nil, err
		}
		if c.Key == nil && v.Key != nil { // the patch leaves that row alone, like the child of a row that it deletes
			if c.KeyNames, c.Key, err = d.primaryKeyOf(v.Key); err != nil {
				return nil, err
			}
		}
		list = append(list, c)
	}
	return list, nil
}

// primaryKeyOf returns the columns and the values of the primary key in a state key.
func (d *draft) primaryKeyOf(key []byte) (names []string, values []any, err error) {
	contract, table, values, err := sqlcontract.RowKey(key)
	if err != nil {
		return nil, nil, err
	}
	c, err := d.r.ledger.Engine().ContractAt(d.Parent().State, contract)
	if err != nil {
		return nil, nil, err
	}
	if t := c.TableStoredAs(table); t != nil {
		return t.KeyNames(), values, nil
	}
	return nil, nil, nil
}

// produce makes the blocks here. As for a group, the head moves once, after the last one.
func (w *rewinder) produce(ctx context.Context) error {
	release, err := w.lockBranch(ctx, nil)
	if err != nil {
		return err
	}
	defer release()
	d, err := w.r.begin(w.signer, w.r.ledger.Now(), commit.Ordinary)
	if err != nil {
		return err
	}
	defer func() { d.Abort() }()
	if err = w.prepare(ctx, d); err == nil && w.writes() && w.inParts() {
		err = w.plan.Steps(ctx, rewind.LargeParts, func(s rewind.Step) error {
			if d.Session().Len() > 0 {
				next, err := d.finishPart(ctx, nil)
				if err != nil {
					return err
				}
				d = next
			}
			return w.runStep(d, s)
		})
	}
	if err != nil || !w.writes() {
		return err
	}
	block, err := d.finish(ctx, nil)
	w.block = block.ID
	return err
}

// request plans on the present rows, and hands the transactions to a courier as one unit, unless they may go in parts.
func (w *rewinder) request(ctx context.Context, to courier) error {
	d, err := w.beginTrial(ctx, to)
	if err != nil {
		return err
	}
	err = w.prepare(ctx, d)
	if d.Abort(); err != nil || !w.writes() {
		return err
	}

	send := func(unit ...sqlcontract.VerifiedTransaction) error {
		res, err := to.sendUnit(ctx, unit)
		isOvertaken := fault.Is(err, fault.SerializationFailure) || fault.Is(err, fault.PatchNotApplicable)
		w.failed = res.Receipt.Status == sqlcontract.StatusFailed || isOvertaken
		if err == nil {
			w.block, w.transaction = res.Block, unit[len(unit)-1].ID()
		}
		return err
	}
	if !w.inParts() {
		return send(w.signed...)
	}

	err = w.plan.Steps(ctx, rewind.SmallParts, func(s rewind.Step) error {
		t, err := d.sign(s.Request)
		if err != nil {
			return err
		}
		return send(t)
	})
	if err != nil && !w.block.IsZero() {
		w.failed = false
		return fault.New(fault.OutcomeUnknown, "To restore the other rows, run the restore again.", "only a part of the rows is restored, up to block %s: %v", w.block.Short(), err)
	}
	return err
}

// beginTrial starts a draft that is never stored, after the transactions that a courier's requests follow.
func (w *rewinder) beginTrial(ctx context.Context, to courier) (_ *draft, err error) {
	r, name := w.r, string(w.record.Name)
	if to.queues() {
		head, err := r.ledger.History().ReadHead(r.ledger.Store(), w.record.ID)
		if err != nil {
			return nil, err
		}
		w.seen = uint64(head.Number)
		if r, err = r.Present(ctx, name); err != nil {
			return nil, err
		}
	}
	preview, err := r.previewSigner(name)
	if err != nil {
		return nil, err
	}
	return r.begin(preview, r.ledger.Now(), commit.Ordinary)
}
