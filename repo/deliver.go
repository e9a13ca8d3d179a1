package repo

import (
	"context"
	"crypto"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/request"
)

// An operation plans a change, and deliver decides where it goes. No other code that writes for a user asks who makes the blocks of a branch.
// The receiving side, which answers the requests of others, is in accept.go.

// A destination is where a change goes.
type destination int

const (
	toOwnBlock   destination = iota // this replica makes the block, or says why it may not
	toValidators                    // a validator of the branch runs in this process
	toOrigin                        // the origin gets it at once
	toWaiting                       // it waits here for a push
)

// A pace says how soon another producer needs a change.
type pace int

const (
	afterPush  pace = iota // it may always wait
	atOnce                 // a host gets it at once, and any other producer after a push
	withAnswer             // it is a merge, whose result only the producer can give
)

// A delivery is a planned change, with the two ways to make it. T is its result.
type delivery[T any] struct {
	by   signer
	pace pace
	// produce makes the blocks in this replica.
	produce func() (T, error)
	// request signs the change as requests, and hands them to the courier.
	request func(courier) (T, error)
}

// deliver takes a change to the producer of its branch.
func deliver[T any](ctx context.Context, c delivery[T]) (result T, err error) {
	to, err := c.by.destination(c.pace)
	if err != nil {
		return result, err
	}
	if to == toOwnBlock {
		return c.produce()
	}

	if to == toWaiting && c.by.r.origin.IsAbsent {
		if err := c.by.checkOwnBranch(); err != nil {
			return result, err
		}
	}

	carrier := courier{r: c.by.r, key: c.by.key, to: to}
	if err := carrier.prepare(ctx, c.pace); err != nil {
		return result, err
	}
	return c.request(carrier)
}

// checkOwnBranch fails if the signer's branch is a colleague's. Without an origin, the signer would never hear what becomes of a change there.
func (s signer) checkOwnBranch() error {
	state, err := s.r.ledger.DD().Head()
	if err != nil {
		return err
	}
	_, isRegistered, err := state.Branch(s.record.ID)
	if err != nil || isRegistered || s.record.Creator == s.account {
		return err
	}
	return fault.New(fault.NotProducer, "Create a branch of your own from it, and make the change there.",
		"nothing was written, because only %s makes the blocks of branch %s", s.r.ledger.Called(s.record.Creator), s.record.Name)
}

// destination decides where the signer's changes go.
func (s signer) destination(p pace) (destination, error) {
	r := s.r
	validates, err := r.validates(s.record.ID)
	switch {
	case err != nil:
		return toOwnBlock, err
	case validates:
		return toValidators, nil
	case !r.includePending:
		return toOwnBlock, nil
	}

	produces, err := s.producesAlone()
	if err != nil || produces {
		return toOwnBlock, err
	}
	if p == withAnswer {
		return s.mergeDestination()
	}
	return r.remoteDestination(p)
}

// producesAlone reports whether the signer, or Options.Sealer, makes the blocks of the branch.
func (s signer) producesAlone() (bool, error) {
	l := s.r.ledger
	state, err := l.DD().Head()
	if err != nil {
		return false, err
	}
	err = l.MayProduce(state, s.sealer.account, s.record)
	if ledger.IsDenial(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	hasValidators, err := validatorset.Active(l, s.record.ID) // they may not have handed the branch over yet
	if err != nil || hasValidators {
		return false, err
	}
	producesAtOrigin, err := s.r.producesAtOrigin(s.record.ID)
	return !producesAtOrigin, err
}

// producesAtOrigin reports whether the origin makes the blocks of a branch, or of the directory, with a key that this clone has too.
func (r *Repository) producesAtOrigin(id objectstore.Hash) (bool, error) {
	if !r.origin.MayShareKey {
		return false, nil
	}
	return marks.MayBeStale(r.ledger.Store(), id)
}

// mergeDestination is destination for a merge into the branch of another producer, who merges only for accounts with the right to.
func (s signer) mergeDestination() (destination, error) {
	if s.r.origin.Use == nil {
		return toOwnBlock, nil
	}
	state, err := s.r.ledger.DD().Head()
	if err != nil {
		return toOwnBlock, err
	}
	_, isRegistered, err := state.Branch(s.record.ID)
	if err != nil || !isRegistered {
		return toOwnBlock, err
	}
	if err := request.MayDecide(state, s.record.ID, s.account); err != nil {
		if fault.IsLocalFailure(err) {
			return toOwnBlock, err
		}
		return toOwnBlock, nil
	}
	return toOrigin, nil
}

// remoteDestination is destination for a change of another producer that can wait.
func (r *Repository) remoteDestination(p pace) (destination, error) {
	if p == afterPush || r.origin.Use == nil {
		return toWaiting, nil
	}
	hosted, err := r.ledger.Hosted()
	if hosted || r.origin.Always {
		return toOrigin, err
	}
	return toWaiting, err
}

// Deliver takes signed requests to their producer, who must be the same for all. If that is the key, or if the view has no origin, Deliver is
// Run, or gives transactions to the validator that runs here. Otherwise the origin gets the named branches and then the requests. A change of
// the directory goes at once only to a host, and waits for Push elsewhere. Deliver fails if a request is refused.
func (r *Repository) Deliver(ctx context.Context, key crypto.Signer, branches []string, list ...request.Request) ([]Answer, error) {
	r = r.live()
	if err := r.admitWrite(ctx); err != nil || len(list) == 0 {
		return nil, err
	}

	if list[0].Kind == request.Change {
		return r.deliverToDirectory(ctx, key, list)
	}
	carrier, err := r.courierFor(key, list[0])
	if err != nil {
		return nil, err
	}
	if carrier.to != toValidators {
		return carrier.forward(ctx, branches, list...)
	}

	answers, err := r.finalAnswers(ctx, list)
	if err != nil {
		return nil, err
	}
	return answers, Pushed{Answers: answers}.Err()
}

// courierFor returns the courier for a request that needs an answer.
func (r *Repository) courierFor(key crypto.Signer, q request.Request) (courier, error) {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return courier{}, err
	}
	producer, err := q.Producer(state)
	if err != nil {
		return courier{}, err
	}
	account, err := r.ledger.AccountFor(key)
	if err != nil {
		return courier{}, err
	}
	producesAtOrigin, err := r.producesAtOrigin(q.BranchID())
	if err != nil {
		return courier{}, err
	}
	if (producer != account || producesAtOrigin) && r.origin.Use != nil {
		return courier{r: r, key: key, to: toOrigin}, nil
	}

	validates, err := r.validatesTransactions(q)
	if err != nil {
		return courier{}, err
	}
	if validates {
		return courier{r: r, key: key, to: toValidators}, nil
	}
	return courier{r: r, key: key, to: toOwnBlock}, nil
}

// validatesTransactions reports whether a request has transactions for a branch of which a validator runs in this process.
func (r *Repository) validatesTransactions(q request.Request) (bool, error) {
	if !q.HasTransactions() {
		return false, nil
	}
	st, err := request.Look(r.ledger, q)
	if err != nil || st.Branch == "" {
		return false, err
	}
	rec, err := r.ledger.Record(st.Branch)
	if err != nil {
		return false, err
	}
	return r.validates(rec.ID)
}

// deliverToDirectory is Deliver for changes of the directory.
func (r *Repository) deliverToDirectory(ctx context.Context, key crypto.Signer, list []request.Request) ([]Answer, error) {
	carrier := courier{r: r, key: key, to: toOwnBlock}
	answers, err := carrier.forward(ctx, nil, list...)
	isProducedElsewhere := fault.Is(err, fault.NotDirectoryProducer) || r.origin.MayShareKey && fault.Is(err, fault.RestoredFolder)
	if !isProducedElsewhere || !r.includePending {
		return answers, err
	}

	if carrier.to, err = r.remoteDestination(atOnce); err != nil {
		return nil, err
	}
	more, err := carrier.forward(ctx, nil, list[len(answers):]...)
	return append(answers, more...), err
}

// SignaturesMissing is the error of a change for another producer that the key cannot sign alone. [Repository.Keep] stores its request.
type SignaturesMissing struct {
	Request request.Status
	why     error
}

func (e *SignaturesMissing) Error() string { return e.why.Error() }
func (e *SignaturesMissing) Unwrap() error { return e.why }

// checkSigned fails unless a new request has all of its signatures.
func checkSigned(l *ledger.Ledger, st request.Status) error {
	if st.Ready {
		return nil
	}
	why := st.Whole(l)
	if why == nil {
		why = fmt.Errorf("request %s is not ready", st.ID.Short())
	}
	return &SignaturesMissing{Request: st, why: why}
}
