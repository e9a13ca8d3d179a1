package request

import (
	"errors"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Box stores requests on a server until their producers fetch them. An account, or all strangers together, get at most half
// of the room that the others leave, in number and in bytes. Only one goroutine may use a Box, and
// nobody else may store requests meanwhile.
type Box struct {
	l     *ledger.Ledger
	state dd.State
	of    map[objectstore.Account]load
	total load
	old   []objectstore.Hash // requests that have expired
}

type load struct{ requests, bytes int }

func (l load) plus(m load) load { return load{l.requests + m.requests, l.bytes + m.bytes} }

// OpenBox counts the stored requests.
func OpenBox(l *ledger.Ledger) (*Box, error) {
	state, err := l.DD().Head()
	if err != nil {
		return nil, err
	}
	x := &Box{l: l, state: state, of: map[objectstore.Account]load{}}
	count := func(_ string, data []byte) error {
		r, err := Parse(data)
		if err != nil {
			return err
		}
		by, on, expires, err := r.sender()
		if err != nil || expires < l.Now().UnixMilli() {
			x.old = append(x.old, r.ID())
			return nil //nolint:nilerr // skip a request that cannot be read, because it cannot run
		}
		by, err = x.shareOf(r, by, on)
		x.add(by, load{1, len(data)})
		return err
	}
	return x, errors.Join(l.Store().Refs(refRequest, count), l.Store().Refs(refRefused, count))
}

// shareOf returns whose room the request of an account for a branch takes.
func (x *Box) shareOf(r Request, by objectstore.Account, on objectstore.Hash) (objectstore.Account, error) {
	if r.Kind != Transaction {
		return by, nil
	}
	return x.state.ShareOf(by, on)
}

func (x *Box) add(by objectstore.Account, more load) {
	x.of[by], x.total = x.of[by].plus(more), x.total.plus(more)
}

// Keep is the function Keep with the limits of the box. It deletes expired requests. A new request counts as Relayed.
func (x *Box) Keep(b objectstore.Batch, r Request) (Status, error) {
	for _, id := range x.old {
		if err := Drop(x.l, b, id); err != nil {
			return Status{}, err
		}
	}
	x.old = nil
	by, on, _, err := r.sender()
	if err != nil {
		return Status{}, fault.New(fault.InvalidRequest, "Make a new request.", "this is not a valid request: %w", err)
	}
	if by, err = x.shareOf(r, by, on); err != nil {
		return Status{}, err
	}
	isNew := false
	st, err := keep(x.l, b, r, func() error {
		has, more := x.of[by], load{1, len(r.Data) + len(r.Arguments)}
		if has.requests+1 > fairshare.Share(has.requests, x.total.requests, MaxKept) || has.bytes+more.bytes > fairshare.Share(has.bytes, x.total.bytes, maxKeptSize) {
			if by == dd.Strangers {
				return fault.New(fault.TooManyRequests, "Try again later.", "too many calls of accounts without a role wait here for a producer")
			}
			return fault.New(fault.InvalidRequest, "Push again after the producer has run the waiting requests.", "%d of your requests, with %d KB, wait here for a producer, and that is the limit", has.requests, has.bytes/1000)
		}
		x.add(by, more)
		isNew = true
		return nil
	})
	if err != nil || !isNew {
		return st, err
	}
	return st, noteRelayed(x.l, b, r, fromElsewhere)
}

// Account returns the account that asks, or "" if the request cannot be read.
func (r Request) Account() objectstore.Account {
	by, _, _, err := r.sender()
	if err != nil {
		return ""
	}
	return by
}

// BranchID returns the id of the branch for which the request is. It is zero if the request names none, or cannot be read.
func (r Request) BranchID() objectstore.Hash {
	_, on, _, err := r.sender()
	if err != nil {
		return objectstore.Hash{}
	}
	return on
}

// sender returns the requesting account, the id of the branch if the request has one, and the expiry time in ms since 1970.
func (r Request) sender() (by objectstore.Account, on objectstore.Hash, expires int64, err error) {
	switch r.Kind {
	case Transaction:
		h, err := sqlcontract.DecodeHeader(r.Data)
		if len(h.Branch) == len(on) {
			on = objectstore.Hash(h.Branch)
		}
		return h.Account, on, h.Expiry, err
	case Unit: // the members have one signer and one branch, and the unit cannot run after any of them has expired
		return New(Transaction, r.lastMember().Data).sender()
	case Approval:
		var a dd.Approval
		err := wire.UnmarshalLimit(r.Data, &a, dd.MaxApproval)
		return a.Account, a.Branch, a.Created + dd.MaxOperationLife, err
	case Merge:
		m, err := decodeMerging(r.Data)
		return m.Account, m.Branch, m.Created + dd.MaxOperationLife, err
	}
	op, _, err := dd.DecodeOperation(r.Data)
	return op.Account, on, op.Created + dd.MaxOperationLife, err
}
