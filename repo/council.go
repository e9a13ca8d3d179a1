package repo

import (
	"context"
	"crypto"
	"errors"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/validator"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// finalWait is how long a caller waits for a call to become final, or for a merge to make progress. Tests shorten it.
var finalWait = 30 * time.Second

// Sit takes part in consensus until ctx ends, on all branches where the node's account is one of several producers.
// send passes a message to another producer, which calls Hear with it. send may lose messages, and must not block.
func (s Node) Sit(ctx context.Context, send func(to objectstore.Account, message []byte), log func(error)) {
	var sitting sync.WaitGroup
	defer sitting.Wait()
	for {
		moved := s.changed.Next()
		if err := s.sit(ctx, &sitting, s.key, send, log); err != nil {
			log(err)
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return
		}
	}
}

// sit starts a seat for each branch that needs one and has none.
func (r *Repository) sit(ctx context.Context, sitting *sync.WaitGroup, key crypto.Signer, send func(objectstore.Account, []byte), log func(error)) error {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return err
	}
	by, err := partyOf(state, key)
	if err != nil {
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
		run, err := r.seats.Join(r.ledger, rec, validator.Config{Account: by.account, Key: key, Send: send, Log: log}, seated{r, key, rec})
		if err != nil {
			return err
		}
		if run != nil {
			sitting.Go(func() { run(ctx) })
		}
	}
	return nil
}

// Hear implements sync.Repository. With a nil message it only checks whether the key may send messages.
func (s Node) Hear(key []byte, message []byte) error {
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
	return s.seats.Receive(account, message)
}

// sits tells whether this open repository makes the next block of a branch together with others.
func (r *Repository) sits(id branch.ID) (bool, error) {
	if !r.seats.Has(id) {
		return false, nil
	}
	return validatorset.Active(r.ledger, id)
}

// mayBegin refuses a single producer's block on parent while an earlier council may still make its first block there.
func (r *Repository) mayBegin(state dd.State, rec branch.Record, parent branch.Block) error {
	p, err := state.Protection(rec.ID)
	if err != nil || p == nil || p.From != parent.ID {
		return err
	}
	c, together, err := validatorset.Next(r.ledger, rec.ID, parent)
	if err == nil && together {
		err = fault.New(fault.NotProducer, "Wait until then.", "the previous producers of %s may still make its next block until %s", rec.Name, time.UnixMilli(c.Until).UTC().Format(time.RFC3339))
	}
	return err
}

// agreed waits for the final answer to a stored request if this repository has a seat on its branch. Otherwise it returns a.
func (r *Repository) agreed(ctx context.Context, q request.Request, a Answer) (Answer, error) {
	if q.Kind == request.Merge {
		return r.agreedMerge(ctx, q, a)
	}
	if q.Kind != request.Transaction {
		return a, nil
	}
	h, err := sqlcontract.DecodeHeader(q.Data)
	if err != nil || len(h.Branch) != objectstore.HashSize {
		return a, nil //nolint:nilerr // the error is reported when the request runs
	}
	if together, err := r.sits(branch.ID(h.Branch)); err != nil || !together {
		return a, err
	}
	return r.final(ctx, q)
}

// final waits until a final block has a stored request, and returns its answer. If ctx ends first, the request stays stored.
func (r *Repository) final(ctx context.Context, q request.Request) (a Answer, err error) {
	h, err := sqlcontract.DecodeHeader(q.Data)
	if err != nil {
		return a, err
	}
	effects := effects{l: r.ledger}
	defer effects.close()
	done, err := r.seats.Await(ctx, q.ID(), func(refusal error) (done bool, err error) {
		if done, err = r.ledger.Ran(q.ID(), branch.ID(h.Branch)); done && err == nil {
			a, done, err = answered(r.ledger, q, effects.of)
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

// store stores a call for a branch that several producers make.
func (r *Repository) store(ctx context.Context, on branch.ID, q request.Request) error {
	if kept, err := r.seats.Submit(ctx, on, q); kept || err != nil {
		return err
	}
	return r.keepNew(q)
}

func (r *Repository) keepNew(q request.Request) error {
	return r.pipeline.Update(func(b objectstore.Batch) error { return request.KeepNew(r.ledger, b, []request.Request{q}) })
}

// callTogether is Call on a branch that several producers make together.
func (r *Repository) callTogether(ctx context.Context, t sqlcontract.VerifiedTransaction) (Result, error) {
	q, err := request.Of(t.Raw())
	if err != nil {
		return Result{}, err
	}
	st, err := request.Look(r.ledger, q)
	if err == nil && st.Problem == nil {
		err = r.store(ctx, branch.ID(t.Header().Branch), st.Request)
	}
	if err != nil {
		return Result{}, err
	}
	a := Answer{Err: st.Problem}
	if a.Err == nil {
		soon, cancel := context.WithTimeout(ctx, finalWait)
		defer cancel()
		a, err = r.final(soon, q)
	}
	if err == nil && fault.Is(a.Err, fault.IdempotencyKeyReused) { // another call used the idempotency key first, perhaps elsewhere
		j := &judge{Node: Node{Repository: r}, sees: r.ledger.For(t.Header().Account)}
		err = j.first(q, &a)
	}
	if err == nil && a.Waiting {
		err = fault.New(fault.OutcomeUnknown, "aergo status shows which producers do not answer. The call is stored and runs when enough of them answer again.", "the producers of the branch have not agreed on a block with the call in %v", finalWait)
	}
	if err = errors.Join(err, a.Err); err != nil {
		return Result{Transaction: t.ID()}, err
	}
	return a.Result, refusal(a.Receipt)
}

// Together is the status of a branch with several producers.
type Together struct {
	Members []objectstore.Account // producers of the next block
	Waiting []objectstore.Account // stand-bys, which replace members that lie or miss their turns
	Liars   []objectstore.Account // proven to have lied; they have no seat, or lose it when the epoch ends
	Signed  []objectstore.Account // signers of the head's certificate; nil: the council has made no block yet
	Seats   int                   // number of producers that the owner has asked for
	Quorum  int                   // number of members that must sign a block
	Missed  []int                 // for each member, how many more turns it has missed than kept lately; at 3 a stand-by can replace it
	Silent  []objectstore.Account // members that do not answer or miss their turns; nil if this repository has no seat
	Until   time.Time             // when the next council takes over if this one has made no block; zero: never
	Listens bool                  // this node does not vote in this epoch, because its folder may be an old copy
	Mute    []objectstore.Account // all members known not to vote for that reason
	Stopped bool                  // too few members vote: nothing is final until a member in Silent or Mute votes again
}

// Together returns nil if one producer makes the blocks of a branch alone.
func (s Node) Together(id branch.ID) (*Together, error) {
	list, err := validatorset.Producers(s.ledger, id)
	if err != nil || len(list) == 0 {
		return nil, err
	}
	b, err := s.ledger.History().ReadHead(s.ledger.Store(), id)
	if err != nil {
		return nil, err
	}
	now, ok, err := validatorset.Next(s.ledger, id, b)
	if err != nil {
		return nil, err
	}
	t := &Together{Members: list, Seats: len(list)}
	if ok {
		t = &Together{Members: now.Members, Waiting: now.Standbys, Liars: now.Equivocators, Seats: len(now.Members) + int(now.Vacant), Quorum: int(now.Quorum())}
		if now.Until > 0 {
			t.Until = time.UnixMilli(now.Until)
		}
	}
	for _, account := range t.Members {
		t.Missed = append(t.Missed, now.Missed(account))
	}
	lies, err := validatorset.Equivocations(s.ledger, id)
	if err != nil {
		return nil, err
	}
	for _, lie := range lies { // proofs that are in no block yet
		if now.CheckEquivocation(lie) == nil {
			t.Liars = append(t.Liars, lie.By)
		}
	}
	if b.Together(id) {
		if t.Signed, err = validatorset.HeadSigners(s.ledger, b); err != nil {
			return nil, err
		}
	}
	if p, ok := s.seats.Presence(id, t.Members); ok {
		t.Listens, t.Mute, t.Silent = p.Observing, p.Observers, p.Silent
		t.Stopped = len(t.Members)-len(t.Silent)-len(t.Mute) < t.Quorum
	}
	return t, err
}
