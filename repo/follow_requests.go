package repo

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// linkRequests implements replicate.Requests, which describes its methods.
type linkRequests struct {
	Node
	to   Peer
	tell func(Pushed)
}

func (p linkRequests) RunStored(ctx context.Context) error {
	txlock.TaskOf(ctx).ResumeAfter(txlock.Brief) // in case this replica now produces a branch that the link has just moved
	return p.runStored(txlock.WithoutTask(ctx), p.key)
}

func (p linkRequests) IsHeld(id objectstore.Hash) bool { return p.outbox.isHeld(id) }

func (p linkRequests) Forward(ctx context.Context, ready []request.Status) (Fetched, map[objectstore.Hash]error, error) {
	needsPlan, err := p.hasWaitingEdits(ready)
	if err != nil {
		return Fetched{}, nil, err
	}
	if needsPlan {
		return p.planAndSend(ctx, ready)
	}
	return p.send(ctx, ready)
}

// send is Forward for requests that need no plan.
func (p linkRequests) send(ctx context.Context, ready []request.Status) (Fetched, map[objectstore.Hash]error, error) {
	p.outbox.stopHolding(ready) // a push may have sent them, or the edit before them may be dropped
	txlock.TaskOf(ctx).Resume()

	retry := map[objectstore.Hash]error{}
	var did Pushed
	err := p.deliver(ctx, p.to, ready, FetchOptions{}, &did, p.storingRefusals(retry))
	if slices.ContainsFunc(did.Answers, func(a Answer) bool { return a.isOvertaken }) { // before its dependents count as stranded
		return did.Fetched, retry, errors.Join(err, p.renewAllOvertaken(ctx), p.reportAnswers(did, retry))
	}

	stranded, failure := p.refuseStrandedAfter(ready, did.Answers)
	for i, a := range did.Answers {
		did.Answers[i].Err = cmp.Or(stranded[a.Summary.Transaction], a.Err)
	}
	return did.Fetched, retry, errors.Join(err, failure, p.reportAnswers(did, retry))
}

// storingRefusals returns a handler that stores the refusals which the producer has signed, and adds the others to retry. An edit that was made
// here keeps waiting, as after a push.
func (p linkRequests) storingRefusals(retry map[objectstore.Hash]error) refusalHandler {
	return func(b objectstore.Batch, st request.Status, a Answer) error {
		isTried, err := request.Tried(p.ledger, st.ID)
		if err != nil {
			return err
		}
		if isTried {
			retry[st.ID] = a.Err
			return request.ForgetSent(p.ledger, b, st.ID)
		}

		mayRun, err := storeProducersRefusal(p.ledger, b, a)
		if mayRun {
			retry[st.ID] = a.Err
		}
		return err
	}
}

// reportAnswers tells the answers to forwarded requests. Those that will be sent again count as waiting.
func (p linkRequests) reportAnswers(did Pushed, retry map[objectstore.Hash]error) error {
	for i, a := range did.Answers {
		id := a.Summary.Transaction
		if retry[id] != nil {
			isStored, isRefused, err := request.Has(p.ledger, id)
			if err != nil {
				return err
			}
			if isRefused || !isStored {
				delete(retry, id)
			}
		}
		// With AG0806 the block comes later, or the other replica is about to drop it.
		if fault.Is(a.Err, fault.BlockWithheld) || retry[id] != nil {
			did.Answers[i].Waiting, did.Answers[i].Err = true, nil
		}
	}
	if len(did.Answers) > 0 {
		p.tell(did)
	}
	return nil
}

// renewAllOvertaken lets the overtaken edits of the link's key wait again, so that the link offers them as new requests.
func (p linkRequests) renewAllOvertaken(ctx context.Context) error {
	if p.key == nil {
		return nil
	}
	p.yieldToSender(ctx)
	release, err := p.outbox.takeTurn(ctx)
	if err != nil {
		return err
	}
	defer release()

	ready, err := p.replica().ReadyToPush(p.key)
	if err != nil {
		return err
	}
	return p.renewOvertaken(p.key, ready)
}

// yieldToSender ends the link's pauses if somebody else has the turn of the outbox, and may be waiting for them.
func (p linkRequests) yieldToSender(ctx context.Context) {
	if len(p.outbox.turn) > 0 {
		txlock.TaskOf(ctx).Resume()
	}
}

func (p linkRequests) ReportCompleted(ctx context.Context) error {
	var did Pushed
	effects := changeReader{l: p.ledger}
	defer effects.close()
	var ran []objectstore.Hash
	hasOvertaken := false
	err := request.Each(p.ledger, func(id objectstore.Hash, data []byte) error {
		q, err := request.Parse(data)
		if err != nil {
			return err
		}
		if q.HasTransactions() { // there may be thousands
			if on, err := p.ledger.Appearances(id); err != nil || len(on) == 0 {
				return err
			}
		}
		a, ok, err := priorAnswer(p.ledger, q, effects.read)
		if err != nil || !ok {
			return err
		}
		isOvertaken, err := isOvertaken(p.ledger, q, a)
		if isOvertaken {
			hasOvertaken = true
		} else {
			did.Answers, ran = append(did.Answers, a), append(ran, id)
		}
		return err
	})
	if err == nil && hasOvertaken {
		err = p.renewAllOvertaken(ctx)
	}
	if err != nil || len(ran) == 0 {
		return err
	}
	p.tell(did)
	return p.pipeline.Update(func(b objectstore.Batch) error { return request.Drop(p.ledger, b, ran...) })
}
