package repo

import (
	"crypto"
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// storeRefusal stores the refusal of a stored request if the producer has signed it. It returns the refusal as
// an error, or the reason why the refusal is invalid.
func (ac *acceptor) storeRefusal(q request.Request) error {
	state, err := ac.ledger.DD().Head()
	if err != nil {
		return err
	}
	if err := q.Refused.Verify(state, q); err != nil {
		return fault.New(fault.PermissionDenied, "Only its producer can refuse a request.", "%w", err)
	}
	if err := ac.pipeline.Update(func(b objectstore.Batch) error { return request.Refuse(ac.ledger, b, q.ID(), q.Refused) }); err != nil {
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
	by, err := identityOf(state, key)
	if err == nil {
		by, err = r.sealerFor(state, producer, by)
	}
	if err != nil || by.account != producer {
		return nil, err
	}
	id, err := f.SignedID(q.ID())
	if err != nil {
		return nil, err
	}
	signature, err := sign.Sign(by.key, sign.PurposeRefusal, r.ledger.ID(), id)
	if err != nil {
		return nil, err
	}
	keys, err := sign.ParseDescriptor(by.keys)
	if err != nil {
		return nil, err
	}
	f.Seal, err = sign.SealBytes(keys, signature)
	return f, err
}
