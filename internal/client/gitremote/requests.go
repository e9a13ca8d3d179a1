package gitremote

import (
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// putRequest stores a pushed request for its producer, or its refusal for its author.
func (w *writer) putRequest(data []byte) (sync.Verdict, error) {
	q, err := request.Parse(data)
	if err != nil {
		return sync.Verdict{}, err
	}
	name := nameOf(requestsFolder, q.ID())
	if q.Refused != nil {
		return sync.Verdict{Word: sync.NotAdmitted, Err: q.Refused.Fault()}, w.change.Put(name, data)
	}
	st, err := request.Look(w.ledger, q)
	if err != nil || st.Ran() { // the author reads the answer in the block
		return sync.Verdict{Word: sync.Waiting}, err
	}

	why, err := w.storedRefusal(q)
	if err != nil {
		return sync.Verdict{}, err
	}
	if why != nil {
		signed, err := why.Bytes()
		return sync.Verdict{Word: sync.NotAdmitted, Err: why.Fault(), Refusal: signed}, err
	}

	err = request.CheckStranded(w.ledger, w.state, q)
	if isRefusal(err) {
		return sync.Verdict{Word: sync.NotAdmitted, Err: err}, nil
	}
	if err != nil {
		return sync.Verdict{}, err
	}
	return sync.Verdict{Word: sync.Waiting}, w.change.Put(name, data)
}

// storedRefusal returns the validly signed refusal that the repository has for a request, or nil.
func (w *writer) storedRefusal(q request.Request) (*request.Refusal, error) {
	data, err := w.base.readFile(nameOf(requestsFolder, q.ID()), objectstore.MaxRefValue)
	if err != nil || data == nil {
		return nil, err
	}
	stored, unreadable := request.Parse(data)
	if unreadable != nil || stored.Refused == nil || stored.Refused.VerifyIn(w.ledger, w.state, q) != nil {
		return nil, nil
	}
	return stored.Refused, nil
}

// settleRequests removes the requests that have run or expired, and adds the refusals that the local replica has signed.
func (w *writer) settleRequests() error {
	if w.change.IsFresh() {
		return nil
	}
	return w.base.eachRequest(func(q request.Request, _ []byte) error {
		isOver, err := w.isOver(q)
		if err != nil {
			return err
		}
		if isOver {
			w.change.Remove(nameOf(requestsFolder, q.ID()))
			return nil
		}
		if q.Refused != nil {
			return nil
		}
		return w.returnRefusal(q)
	})
}

// isOver reports whether a request can no longer run. A block that has it counts only if the repository has that block too.
func (w *writer) isOver(q request.Request) (bool, error) {
	q.Refused = nil
	st, err := request.Look(w.ledger, q)
	if isRefusal(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if !st.Expires.IsZero() && w.ledger.Now().After(st.Expires) {
		return true, nil
	}
	if !st.Ran() || q.Kind == request.Change {
		return st.Ran(), nil
	}

	rec, err := w.ledger.Record(st.Branch)
	if isRefusal(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	head, err := branch.Head(w.ledger.Store(), rec.ID)
	return w.heads[rec.ID].Head.Block == head, err
}

// returnRefusal stores the refusal of a waiting request, if the local replica has one that its author will accept.
func (w *writer) returnRefusal(q request.Request) error {
	local, err := request.Stored(w.ledger, q.ID())
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	if err != nil || local.Refused == nil {
		return err
	}
	if invalid := local.Refused.VerifyIn(w.ledger, w.state, q); invalid != nil {
		return nil
	}
	q.Refused = local.Refused
	w.returned[q.ID()] = true
	data, err := q.Bytes()
	if err != nil {
		return err
	}
	return w.change.Put(nameOf(requestsFolder, q.ID()), data)
}
