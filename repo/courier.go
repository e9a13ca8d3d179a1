package repo

import (
	"context"
	"crypto"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A courier carries the requests of one change to the destination that deliver has chosen.
type courier struct {
	r   *Repository
	key crypto.Signer
	to  destination
}

// A parcel is a signed transaction, or a unit of several, with what has become of it.
type parcel struct {
	request.Request
	// outcome is that of a local trial until the producer has answered.
	outcome
	// verified is the only transaction, if this process has just signed it. Validators then need not read it again.
	verified *sqlcontract.VerifiedTransaction
}

// parcelOf returns the parcel of one transaction.
func parcelOf(t sqlcontract.VerifiedTransaction, trial outcome) (*parcel, error) {
	q, err := request.OfCall(t)
	return &parcel{Request: q, outcome: trial, verified: &t}, err
}

// queues reports whether the requests follow those that wait in this replica. They then record what they rely on, see sqlcontract.Basis.
func (c courier) queues() bool { return c.to == toOrigin || c.to == toWaiting }

// triesInTurn reports whether changes are tried and stored one after another, so that later reads here see what the trial has done.
func (c courier) triesInTurn() bool { return c.to == toWaiting && c.r.await == nil }

// prepare fetches before a change is planned for the origin, and sends the earlier changes that wait. If the origin is unreachable, the change waits too.
func (c *courier) prepare(ctx context.Context, p pace) error {
	r := c.r
	if admit := r.origin.Admit; admit != nil && p == atOnce && c.queues() {
		if err := admit(); err != nil {
			return err
		}
	}
	if c.to != toOrigin || r.origin.Always && p != withAnswer {
		return nil
	}
	if p == withAnswer {
		return r.Refresh(ctx)
	}

	err := r.CatchUp(ctx, c.key)
	if fault.Is(err, fault.Unreachable) {
		c.to = toWaiting
		r.sayHostIsUnreachable()
		return nil
	}
	return err
}

// takeWritersTurn waits until no other change is between its trial and the store. Otherwise two changes could both succeed in their trials, although
// only the first one can. The turn is taken after the locks of transactions. A change that gets the producer's answer needs none.
func (c courier) takeWritersTurn(ctx context.Context) (end func(), err error) {
	if !c.triesInTurn() {
		return func() {}, nil
	}
	return takeTurn(ctx, c.r.outbox.writersTurn)
}

// try runs fn in a draft that is never stored, on the rows that the requests will find. The draft signs for by. isUnit tells that fn makes one unit,
// whose members record no needs of each other.
func (c courier) try(ctx context.Context, by signer, isUnit bool, fn func(*draft) error) (err error) {
	name := string(by.record.Name)
	if by.state, err = c.r.presentState(ctx, by.record); err != nil {
		return err
	}
	asSigner := func(d *draft) error {
		if isProvisional(d.r.ledger) {
			by.r = by.r.over(d.r.ledger)
		}
		return fn(&draft{signer: by, Builder: d.Builder})
	}
	if c.queues() && isUnit {
		return c.r.afterPending(ctx, name, asSigner)
	}
	if c.queues() {
		return c.r.afterOwnWork(ctx, name, asSigner)
	}

	preview, err := c.r.previewSigner(name)
	if err != nil {
		return err
	}
	d, err := c.r.begin(preview, c.r.ledger.Now(), commit.Ordinary)
	if err != nil {
		return err
	}
	defer d.Abort()
	return asSigner(d)
}

// send hands over the parcels of one step, and replaces their outcomes by the producer's as far as it answers.
func (c courier) send(ctx context.Context, parcels ...*parcel) error {
	if len(parcels) == 0 {
		return nil
	}
	if c.to == toValidators {
		return c.r.sendToValidators(ctx, parcels)
	}

	list := slicesx.Map(parcels, func(p *parcel) request.Request { return p.Request })
	isAwaited := c.to == toOrigin && c.r.origin.Always || c.r.await != nil
	if isAwaited {
		defer c.r.outbox.await(list)()
	}
	if err := c.r.keepParcels(parcels, list); err != nil {
		return err
	}
	answers := slices.Repeat([]Answer{{Waiting: true}}, len(list))
	var err error
	switch {
	case c.to == toOrigin && c.r.origin.Always:
		err = c.r.origin.Use(func(to Target, o FetchOptions) error { return c.r.pushAwaited(ctx, c.key, to, o, list, answers) })
	case c.to == toOrigin:
		err = c.pushOnly(ctx, list, answers)
	case c.r.await != nil:
		err = c.r.await(ctx, list, answers)
	}

	mayBeSent := isAwaited || c.to == toOrigin
	unanswered := map[objectstore.Hash]objectstore.Hash{} // no plan has named a head for them
	for i, a := range answers {
		if out := outcomeOfAnswer(a); out.state != txWaiting {
			parcels[i].outcome = out
		} else if mayBeSent && waiting.HasEdit(list[i]) {
			unanswered[list[i].ID()] = objectstore.Hash{}
		}
	}
	if failure := c.r.noteTried(unanswered); failure != nil {
		return errors.Join(err, failure)
	}
	return err
}

// sendTransaction is send for one transaction that was not tried here.
func (c courier) sendTransaction(ctx context.Context, t sqlcontract.VerifiedTransaction) (Result, error) {
	p, err := parcelOf(t, outcome{})
	if err != nil {
		return Result{}, err
	}
	return c.sendParcel(ctx, p)
}

// sendUnit is sendTransaction for one or several, of which all take effect or none.
func (c courier) sendUnit(ctx context.Context, members []sqlcontract.VerifiedTransaction) (Result, error) {
	if len(members) == 1 {
		return c.sendTransaction(ctx, members[0])
	}
	q, err := request.OfUnit(slicesx.Map(members, sqlcontract.VerifiedTransaction.Raw))
	if err != nil {
		return Result{}, err
	}
	return c.sendParcel(ctx, &parcel{Request: q})
}

func (c courier) sendParcel(ctx context.Context, p *parcel) (Result, error) {
	if err := c.send(ctx, p); err != nil {
		return Result{Transaction: p.ID()}, err
	}
	if !p.admitted() {
		return Result{Transaction: p.ID()}, p.why
	}
	return p.report()
}

// sendToValidators submits parcels to the validator that runs here, and waits for the decisions. It fails if one is still open.
func (r *Repository) sendToValidators(ctx context.Context, parcels []*parcel) (err error) {
	outcomes := make([]outcome, 1)
	if first := parcels[0]; len(parcels) == 1 && first.verified != nil {
		outcomes[0], err = r.finalOutcome(ctx, *first.verified, first.Request)
	} else {
		outcomes, err = r.finalOutcomes(ctx, slicesx.Map(parcels, func(p *parcel) request.Request { return p.Request }))
	}
	if err != nil {
		return err
	}

	for i, out := range outcomes {
		if parcels[i].outcome = out; out.state == txWaiting {
			err = fault.New(fault.OutcomeUnknown, "aergo status shows which validators do not answer. The call is stored and runs when enough of them answer again.",
				"the validators of the branch have not agreed on a block with the call in %v", finalityTimeout)
		}
	}
	return err
}

// keepParcels stores the requests of one step for their producer.
func (r *Repository) keepParcels(parcels []*parcel, list []request.Request) error {
	return r.pipeline.Update(func(b objectstore.Batch) error {
		if err := r.cursors.Save(b); err != nil {
			return err
		}
		if list[0].HasTransactions() {
			if err := r.notePredecessor(b, list[0].BranchID()); err != nil {
				return err
			}
		}
		if len(list) > 1 {
			return request.KeepTogether(r.ledger, b, list)
		}
		if _, err := r.tally.Keep(r.ledger, b, list[0]); err != nil {
			return err
		}
		if !parcels[0].admitted() {
			return nil
		}
		return request.KeepAnswer(b, parcels[0].result.Receipt)
	})
}

// pushOnly sends stored requests to the origin without any others, and fills in their answers.
func (c courier) pushOnly(ctx context.Context, list []request.Request, answers []Answer) error {
	got, err := c.forward(ctx, nil, list...)
	copy(answers, got)
	if len(got) == len(list) && (Pushed{Answers: got}).Err() != nil { // the answers have the refusals
		return nil
	}
	return err
}

// forward hands over complete requests, after the blocks of some branches. It fails if one is refused.
func (c courier) forward(ctx context.Context, branches []string, list ...request.Request) ([]Answer, error) {
	switch c.to {
	case toOrigin:
		return c.forwardToOrigin(ctx, branches, list)
	case toWaiting:
		return c.keepAll(list)
	}
	answers, err := c.r.Run(ctx, c.key, list...)
	if err != nil {
		return answers, err
	}
	return answers, Pushed{Answers: answers}.Err()
}

func (c courier) keepAll(list []request.Request) ([]Answer, error) {
	var answers []Answer
	for _, q := range list {
		if _, err := c.r.Keep(q); err != nil {
			return answers, err
		}
		answers = append(answers, Answer{Waiting: true})
	}
	return answers, nil
}

func (c courier) forwardToOrigin(ctx context.Context, branches []string, list []request.Request) (answers []Answer, err error) {
	r := c.r
	err = r.origin.Use(func(to Target, o FetchOptions) error {
		did, err := r.PushRequests(ctx, c.key, to, branches, o, list...)
		if answers = did.Answers; err != nil {
			return err
		}
		if err := registeredError(r.ledger, did.Fetched); err != nil {
			return err
		}
		return Pushed{Sent: did.Sent, Answers: answers}.Err()
	})
	if fault.Is(err, fault.Unreachable) {
		return answers, staysHereError(err)
	}
	if err == nil {
		return answers, nil
	}

	for _, q := range list { // a later push must not run what has failed now
		if failure := r.Drop(q.ID()); failure != nil {
			return answers, errors.Join(failure, err)
		}
	}
	return answers, err
}
