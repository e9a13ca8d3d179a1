package repo

import (
	"context"
	"crypto"
	"errors"

	"github.com/aergo-git/aergo-git/internal/council"
	"github.com/aergo-git/aergo-git/internal/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// IsFinal reports whether several producers have agreed on a block for ever.
func IsFinal(l *ledger.Ledger, block objectstore.Hash) (bool, error) {
	list, err := l.Branches()
	for _, b := range list {
		if final, err := council.Final(l, b.ID, block); err != nil || final {
			return final, err
		}
	}
	return false, err
}

// Finalizes returns an error if no block of a branch (empty: the current one) will ever be final.
func (r *Repository) Finalizes(name string) error {
	rec, err := r.ledger.Record(name)
	if err != nil {
		return err
	}
	if together, err := r.shared(rec.ID); err != nil || together {
		return err
	}
	return fault.New("AG0111", "Call without waiting for a final block: the answer then comes when the producer has stored the block. To make blocks final, let several producers agree: aergo branch protect "+string(rec.Name)+" --producers A,B,C,D",
		"no block of %s is ever final, because its single producer could replace the blocks", rec.Name)
}

// CallFinal is CallAhead, then Push, and returns the answer on which the producers have agreed. If the call lacks signatures, it only
// waits here, as after CallAhead.
func (r *Repository) CallFinal(ctx context.Context, key crypto.Signer, call Call, to Target) (st request.Status, res Result, err error) {
	if st, res, err = r.CallAhead(ctx, key, call); err != nil || !st.Ready || res.Repeated {
		return st, res, err
	}
	did, cut := r.Push(ctx, key, to, nil, FetchOptions{})
	effects := effects{l: r.ledger}
	defer effects.close()
	a, ran, err := answered(r.ledger, st.Request, effects.of)
	if err != nil || ran {
		return st, a.Result, errors.Join(err, refusal(a.Receipt))
	}
	for _, a := range did.Answers {
		if a.Summary.Transaction == st.ID && a.Err != nil {
			return st, a.Result, a.Err
		}
	}
	if cut == nil {
		cut = fault.New("AG0808", "The server keeps it. Its block comes with: aergo fetch", "the producers have not agreed on a block with the call yet")
	}
	return st, res, cut
}
