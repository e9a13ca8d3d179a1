package repo

import (
	"bytes"
	"context"
	"crypto"
	"errors"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/bft/directory"
	"github.com/aergo-git/aergo-git/internal/bft/validator"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// finalityTimeout is how long a caller waits for a call to become final, or for a merge to make progress. Tests shorten it.
var finalityTimeout = 30 * time.Second

// RunValidator takes part in consensus until ctx ends, for the directory and all branches where the node's account is a validator.
// send passes a message to another producer, which calls Hear with it. send may lose messages, and must not block.
func (s Node) RunValidator(ctx context.Context, send func(to objectstore.Account, message []byte), log func(error)) {
	if err := s.admitWrite(ctx); err != nil {
		if ctx.Err() == nil { // otherwise this is its usual end
			log(err)
		}
		return
	}
	ctx, release := s.untilClosed(ctx)
	defer release()

	var running sync.WaitGroup
	defer running.Wait()
	for {
		moved, retry := s.Reconfigured(), s.Moved()
		if err := s.startValidators(ctx, &running, s.key, send, log); err != nil {
			log(err)
			moved = retry
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return
		}
	}
}

// startValidators starts the validators that the directory and the branches need and lack.
func (r *Repository) startValidators(ctx context.Context, running *sync.WaitGroup, key crypto.Signer, send func(objectstore.Account, []byte), log func(error)) error {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return err
	}
	by, err := identityOf(state, key)
	if err != nil {
		return err
	}
	config := validator.Config{Account: by.account, Key: key, Send: send, Log: log}
	if err := r.startDirectoryValidator(ctx, running, state, config); err != nil {
		return err
	}
	records, err := branch.Branches(r.ledger.Store())
	if err != nil {
		return err
	}
	if _, err := r.replica().DropSuperseded(ctx); err != nil {
		return err
	}
	for _, rec := range records {
		run, err := r.validators.Join(r.ledger, rec, config, bftAdapter{r, key, rec, new(branch.Lineage)})
		if err != nil {
			return err
		}
		if run != nil {
			running.Go(func() {
				run(ctx)
				r.reconfigured.Send() // another node may take the branch
			})
		}
	}
	return nil
}

// Hear implements sync.Repository. With a nil message it only checks whether the key may send messages.
func (s Node) Hear(key []byte, message []byte) error {
	if err := s.admitWrite(context.Background()); err != nil {
		return err
	}

	if key == nil {
		return validator.NotValidatorError()
	}
	state, err := s.ledger.DD().Head()
	if err != nil {
		return err
	}
	account, _, err := state.Signer(nil, keys.Public(key))
	if err != nil {
		return err
	}
	message = bytes.Clone(message) // a validator reads it later
	if len(message) > 0 && !directory.IsMessage(message) {
		return s.validators.Receive(account, message)
	}
	switch part, err := directory.TakesPart(state, account); {
	case err != nil:
		return err
	case !part: // a validator of a branch may be ahead of this replica, so its message is only dropped
		return s.validators.Receive(account, nil)
	case len(message) == 0:
		return nil
	}
	return s.ddValidators.Receive(account, message)
}

// validates reports whether this open repository makes the next block of a branch together with others.
func (r *Repository) validates(id branch.ID) (bool, error) {
	if !r.validators.Has(id) {
		return false, nil
	}
	return validatorset.Active(r.ledger, id)
}

// checkHandover refuses a single producer's block on parent while an earlier validator set may still make its first block there.
func checkHandover(l *ledger.Ledger, state dd.State, rec branch.Record, parent branch.Block) error {
	p, err := state.Protection(rec.ID)
	if err != nil || p == nil || p.From != parent.ID {
		return err
	}
	c, bft, err := validatorset.Next(l, rec.ID, parent)
	if err == nil && bft {
		err = fault.New(fault.NotProducer, "The validator set was replaced, and the handover is not complete. Wait until then.", "the previous validators of %s may still make its next block until %s", rec.Name, time.UnixMilli(c.Until).UTC().Format(time.RFC3339))
	}
	return err
}

// submitToValidators stores a call for a branch with a validator set, and waits for its answer.
func (r *Repository) submitToValidators(ctx context.Context, on branch.ID, q request.Request) (a Answer, err error) {
	wait := r.newFinalityWait(ctx)
	defer wait.close()
	found, stored, err := r.validators.Submit(ctx, on, q)
	if err == nil && !stored {
		err = r.storeNewRequest(q)
	}
	if err != nil {
		return a, err
	}
	if found == nil {
		return wait.answer(q)
	}
	a.Result = Result{Transaction: found.Id, Block: found.Block.ID, Branch: string(r.ledger.SignedFor(on[:]).Name), Receipt: found.Receipt}
	a.Final = true
	a.Changes, err = wait.effects.read(*found)
	return a, err
}

func (r *Repository) storeNewRequest(q request.Request) error {
	return r.pipeline.Update(func(b objectstore.Batch) error { return request.KeepNew(r.ledger, b, []request.Request{q}) })
}

// finalOutcome submits a transaction, whose request is q, to the validators, and waits for their decision.
func (r *Repository) finalOutcome(ctx context.Context, t sqlcontract.VerifiedTransaction, q request.Request) (outcome, error) {
	a := Answer{Err: request.MayRun(r.ledger, t)}
	if a.Err == nil {
		var err error
		if a, err = r.submitToValidators(ctx, t.BranchID(), q); err != nil {
			return outcome{}, err
		}
	}
	// Another call may have used the idempotency key first, perhaps elsewhere.
	if err := answerRepeated(r.ledger, r.ledger.For(t.Header().Account), q, &a); err != nil {
		return outcome{}, errors.Join(err, a.Err)
	}
	return outcomeOfAnswer(a), nil
}

// finalOutcomes submits transactions and units of one branch to the local validator, and waits until each is final or refused. After
// finalityTimeout without progress, the remaining ones have the state txWaiting and stay stored. A request may be stored already, or
// have run. Outcome i belongs to request i.
func (r *Repository) finalOutcomes(ctx context.Context, list []request.Request) ([]outcome, error) {
	answers, err := r.finalAnswers(ctx, list)
	return slicesx.Map(answers, outcomeOfAnswer), err
}

// finalAnswers is finalOutcomes with the answers themselves.
func (r *Repository) finalAnswers(ctx context.Context, list []request.Request) ([]Answer, error) {
	answers, err := r.storeForValidators(list)
	if err != nil {
		return nil, err
	}

	wait := r.newFinalityWait(ctx)
	defer wait.close()
	for i, q := range list {
		a := answers[i]
		if a.Waiting {
			if a, err = wait.answer(q); err != nil {
				return nil, err
			}
		}
		if q.Kind == request.Transaction { // another call may have used the idempotency key first
			if err := answerRepeated(r.ledger, r.ledger.For(q.Account()), q, &a); err != nil {
				return nil, errors.Join(err, a.Err)
			}
		}
		answers[i] = a
	}
	return answers, nil
}

// storeForValidators stores the requests that can run, in one batch. Their answers are Waiting, like those of requests that ran before.
func (r *Repository) storeForValidators(list []request.Request) ([]Answer, error) {
	answers := make([]Answer, len(list))
	var ready []request.Request
	for i, q := range list {
		st, err := request.Look(r.ledger, q)
		if err != nil {
			return nil, err
		}
		rejection := request.CheckRejected(r.ledger, st.ID)
		switch {
		case rejection != nil && !fault.Is(rejection, fault.Rejected):
			return nil, rejection
		case rejection != nil:
			answers[i].Err = rejection
		case st.Ready:
			answers[i].Waiting, ready = true, append(ready, q)
		case st.Ran():
			answers[i].Waiting = true
		default:
			answers[i].Err = st.Whole(r.ledger)
		}
	}

	r.validators.ForgetRefusals(ready...)
	return answers, r.pipeline.Update(func(b objectstore.Batch) error {
		ids := slicesx.Map(ready, request.Request.ID)
		for _, q := range ready {
			if err := request.CheckSameUnit(r.ledger, q); err != nil {
				return err
			}
		}
		return request.Replace(r.ledger, b, ids, ready)
	})
}
