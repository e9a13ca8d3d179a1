package replicate

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// A rejection travels in both directions: a push takes it to the server at which the request waits, and a fetch brings it to the author and
// to the others who could have decided.

// addRejections adds the rejected requests that concern an account to an answer.
func (s Server) addRejections(state dd.State, account objectstore.Account, what *sync.Readable) error {
	rejected, err := request.Rejected(s.ledger)
	if err != nil {
		return err
	}
	for id := range rejected {
		q, err := request.Stored(s.ledger, id)
		if err == nil {
			err = request.MayRejectIn(s.ledger, state, q, account)
		}
		if ledger.IsDenial(err) {
			continue
		}
		data, failed := q.Bytes()
		if err := cmp.Or(err, failed); err != nil {
			return err
		}
		what.Requests = append(what.Requests, data)
	}
	return nil
}

// takeRejection stores the rejection of a request that waits here. It ignores one that is not validly signed.
func (r *Replica) takeRejection(q request.Request, did *Fetched) error {
	state, err1 := r.ledger.DD().Head()
	kept, refused, err2 := request.Has(r.ledger, q.ID())
	if err := cmp.Or(err1, err2); err != nil || !kept || q.Refused.VerifyIn(r.ledger, state, q) != nil {
		return err
	}
	if did.rejectedThere = append(did.rejectedThere, q.ID()); refused {
		return nil
	}
	mayReturn, err := request.MayReturn(r.ledger, q)
	if err != nil {
		return err
	}
	if mayReturn {
		return r.pipeline.Update(func(b objectstore.Batch) error { return request.NoteReturned(r.ledger, b, q) })
	}

	st, err := request.Look(r.ledger, q)
	did.Rejected = append(did.Rejected, st)
	return cmp.Or(err, r.pipeline.Update(func(b objectstore.Batch) error { return request.Refuse(r.ledger, b, q.ID(), q.Refused) }))
}

// sendRejections sends the rejections that the other replica lacks, and returns how many it has stored.
func (r *Replica) sendRejections(ctx context.Context, to Target, has Fetched) (n int, err error) {
	rejected, err := request.Rejected(r.ledger)
	if err != nil {
		return 0, err
	}
	var list [][]byte
	for id := range rejected {
		q, err1 := request.Stored(r.ledger, id)
		data, err2 := q.Bytes()
		q.Refused = nil
		st, err3 := request.Look(r.ledger, q)
		if err := cmp.Or(err1, err2, err3); err != nil {
			return 0, err
		}
		isSent, err := request.Sent(r.ledger, id)
		if err != nil {
			return 0, err
		}

		// The server may still have the source of a merge whose branch is deleted here.
		waitsThere := isSent && q.Kind == request.Merge && !st.Ran() && r.ledger.Now().Before(st.Expires)
		mayRun := st.Ready || st.LacksSource() || waitsThere
		if mayRun && !slices.Contains(has.rejectedThere, id) {
			list = append(list, data)
		}
	}
	if len(list) == 0 {
		return 0, nil
	}
	var late error
	err = to.Push(ctx, list, func(v sync.Verdict) error {
		if fault.Is(v.Err, fault.Rejected) {
			n++
		} else if v.Err != nil {
			late = fmt.Errorf("the server has not taken a rejection: %w", v.Err)
		}
		return nil
	})
	if err != nil {
		return n, BlamePeer(ctx, err)
	}
	return n, late
}
