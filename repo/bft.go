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
	"github.com/aergo-git/aergo-git/internal/bft/directory"
	"github.com/aergo-git/aergo-git/internal/bft/validator"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/keys"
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
func (r *Repository) checkHandover(state dd.State, rec branch.Record, parent branch.Block) error {
	p, err := state.Protection(rec.ID)
	if err != nil || p == nil || p.From != parent.ID {
		return err
	}
	c, bft, err := validatorset.Next(r.ledger, rec.ID, parent)
	if err == nil && bft {
		err = fault.New(fault.NotProducer, "The validator set was replaced, and the handover is not complete. Wait until then.", "the previous validators of %s may still make its next block until %s", rec.Name, time.UnixMilli(c.Until).UTC().Format(time.RFC3339))
	}
	return err
}

// awaitIfValidating waits for the final answer to a stored request if this repository has a validator on its branch. Otherwise it
// returns a.
func (r *Repository) awaitIfValidating(ctx context.Context, q request.Request, a Answer) (Answer, error) {
	if q.Kind == request.Merge {
		return r.awaitMergeIfValidating(ctx, q, a)
	}
	if q.Kind != request.Transaction {
		return a, nil
	}
	h, err := sqlcontract.DecodeHeader(q.Data)
	if err != nil || len(h.Branch) != objectstore.HashSize {
		return a, nil //nolint:nilerr // the error is reported when the request runs
	}
	if bft, err := r.validates(branch.ID(h.Branch)); err != nil || !bft {
		return a, err
	}
	return r.awaitFinal(ctx, q)
}

// awaitFinal waits until a final block has a stored request, and returns its answer. If ctx ends first, the request stays stored.
func (r *Repository) awaitFinal(ctx context.Context, q request.Request) (a Answer, err error) {
	h, err := sqlcontract.DecodeHeader(q.Data)
	if err != nil {
		return a, err
	}
	effects := changeReader{l: r.ledger}
	defer effects.close()
	done, err := r.validators.Await(ctx, q.ID(), func(refusal error) (done bool, err error) {
		if done, err = r.ledger.Ran(q.ID(), branch.ID(h.Branch)); done && err == nil {
			a, done, err = priorAnswer(r.ledger, q, effects.read)
		}
		if err == nil && !done && refusal != nil {
			a, done = Answer{Err: refusal}, true
		}
		return done, err
	})
	if err == nil && !done {
		a = Answer{Waiting: true}
	}
	return a, err
}

// submitToValidators stores a call for a branch with a validator set, and waits for its answer like awaitFinal.
func (r *Repository) submitToValidators(ctx context.Context, on branch.ID, q request.Request) (a Answer, err error) {
	soon, cancel := context.WithTimeout(ctx, finalityTimeout)
	defer cancel()
	found, stored, err := r.validators.Submit(ctx, on, q)
	if err == nil && !stored {
		err = r.storeNewRequest(q)
	}
	if err != nil {
		return a, err
	}
	if found == nil {
		return r.awaitFinal(soon, q)
	}
	effects := changeReader{l: r.ledger}
	defer effects.close()
	a.Result = Result{Transaction: found.Id, Block: found.Block.ID, Branch: string(r.ledger.SignedFor(on[:]).Name), Receipt: found.Receipt}
	a.Final = true
	a.Changes, err = effects.read(*found)
	return a, err
}

func (r *Repository) storeNewRequest(q request.Request) error {
	return r.pipeline.Update(func(b objectstore.Batch) error { return request.KeepNew(r.ledger, b, []request.Request{q}) })
}

// callBFT is Call on a branch with a validator set.
func (r *Repository) callBFT(ctx context.Context, t sqlcontract.VerifiedTransaction) (Result, error) {
	q, err := request.OfCall(t)
	if err != nil {
		return Result{}, err
	}
	out, err := r.finalOutcome(ctx, t, q)
	switch {
	case err != nil:
		return Result{Transaction: t.ID()}, err
	case out.state == txWaiting:
		return Result{Transaction: t.ID()}, fault.New(fault.OutcomeUnknown, "aergo status shows which validators do not answer. The call is stored and runs when enough of them answer again.", "the validators of the branch have not agreed on a block with the call in %v", finalityTimeout)
	case !out.admitted():
		return Result{Transaction: t.ID()}, out.why
	}
	return out.report()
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
	if err := r.answerRepeated(r.ledger.For(t.Header().Account), q, &a); err != nil {
		return outcome{}, errors.Join(err, a.Err)
	}
	return outcomeOfAnswer(a), nil
}
