package repo

import (
	"context"
	"crypto"
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/request"
)

// CallFinal calls CallAhead and Push, and returns the answer on which the producers have agreed. If the
// call lacks signatures, it is only stored here, as after CallAhead.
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
		cut = fault.New(fault.OutcomeUnknown, "The server keeps it. Its block comes with: aergo fetch", "the producers have not agreed on a block with the call yet")
	}
	return st, res, cut
}
