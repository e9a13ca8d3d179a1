package repo

import (
	"cmp"
	"context"
	"crypto"
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// Reject refuses a waiting request for good, with the message of the repository as the reason. Push takes the rejection to the server at which the
// request waits, and from there it reaches the author. key must belong to the request's producer, or see request.MayRejectIn.
func (r *Repository) Reject(key crypto.Signer, q request.Request) error {
	if err := r.admitWrite(context.Background()); err != nil {
		return err
	}

	why, err := r.signRejection(key, q, r.message)
	if err != nil {
		return err
	}
	q.Refused = why
	return r.refuse(q)
}

func (r *Repository) signRejection(key crypto.Signer, q request.Request, reason string) (*request.Refusal, error) {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return nil, err
	}
	by, err := identityOf(state, key)
	if err != nil {
		return nil, err
	}
	why, err := request.Rejection(r.ledger, state, q, by.account, reason)
	if err != nil {
		return nil, err
	}

	id, err := why.SignedID(q.RefusalID())
	if err != nil {
		return nil, err
	}
	why.Seal, err = by.seal(sign.PurposeRefusal, r.ledger.ID(), id)
	return why, err
}

// refuse stores the verified refusal of a request. A rejection is stored even if the request has not arrived yet.
func (r *Repository) refuse(q request.Request) error {
	if err := request.CheckSameUnit(r.ledger, q); err != nil { // the refusal would be about other transactions
		return err
	}

	why := q.Refused
	if kept, _, err := request.Has(r.ledger, q.ID()); err != nil {
		return err
	} else if q.Refused = nil; !kept && why.IsRejection() {
		if refused, err := r.storeForeignRequests([]request.Request{q}); err != nil || refused[0] != nil {
			return cmp.Or(err, refused[0])
		}
	}
	if err := r.dropSideBranchOfStored(q.ID()); err != nil { // otherwise the next merge would take up its restated edits
		return err
	}
	return r.pipeline.Update(func(b objectstore.Batch) error { return request.Refuse(r.ledger, b, q.ID(), why) })
}

// storeProducersRefusal notes on a stored request the refusal in its answer, from where that reaches its author. mayRun tells that it notes
// nothing, because the producer has not signed the refusal.
func storeProducersRefusal(l *ledger.Ledger, b objectstore.Batch, a Answer) (mayRun bool, err error) {
	q, err := request.Stored(l, a.Summary.Transaction)
	if errors.Is(err, objectstore.ErrNotFound) { // another sender was faster
		return false, nil
	}
	if err != nil {
		return false, err
	}
	state, err := l.DD().Head()
	if err != nil {
		return false, err
	}

	why, invalid := request.ParseRefusal(a.refusal)
	if invalid == nil {
		invalid = why.VerifyIn(l, state, q)
	}
	if invalid != nil {
		return true, nil
	}
	return false, request.Refuse(l, b, q.ID(), why)
}

// storeRefusal stores the refusal of a stored request if the producer has signed it. It returns the refusal as
// an error, or the reason why the refusal is invalid.
func (ac *acceptor) storeRefusal(q request.Request) error {
	state, err := ac.ledger.DD().Head()
	if err != nil {
		return err
	}
	if err := q.Refused.VerifyIn(ac.ledger, state, q); err != nil {
		return fault.New(fault.PermissionDenied, "Only its producer can refuse a request.", "%w", err)
	}
	if err := ac.refuse(q); err != nil {
		return err
	}
	return q.Refused.Fault()
}

// encodedRefusal returns the producer's signed refusal of a request that was not admitted here, or nil if the request may still run.
func (s Node) encodedRefusal(q request.Request, why error) ([]byte, error) {
	if q.Version == 0 { // it could not be read
		return nil, nil
	}
	if known, err := request.Stored(s.ledger, q.ID()); err == nil && known.Refused != nil {
		return known.Refused.Bytes()
	} else if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return nil, err
	}
	f, err := s.signRefusal(s.key, q, why)
	if f == nil || err != nil {
		return nil, err
	}
	return f.Bytes()
}

// signRefusal returns the signed refusal of a request, or nil if key and Options.Sealer do not belong to its producer.
func (r *Repository) signRefusal(key crypto.Signer, q request.Request, why error) (*request.Refusal, error) {
	f := request.RefusalOf(why)
	if f == nil || key == nil {
		return nil, nil
	}
	state, err := r.ledger.DD().Head()
	if err != nil {
		return nil, err
	}
	producer, err := q.Producer(state)
	if err != nil {
		return nil, nil //nolint:nilerr // the request cannot be read
	}
	isReceived, err := request.Received(r.ledger, q.ID())
	if err != nil {
		return nil, err
	}
	if producer == "" || isReceived && q.HasTransactions() {
		return r.rejectionOfContribution(key, q, why)
	}
	by, err := identityOf(state, key)
	if err == nil {
		by, err = r.sealerFor(state, producer, by)
	}
	if err != nil || by.account != producer {
		return nil, err
	}
	id, err := f.SignedID(q.RefusalID())
	if err != nil {
		return nil, err
	}
	f.Seal, err = by.seal(sign.PurposeRefusal, r.ledger.ID(), id)
	return f, err
}
