package request

import (
	"cmp"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A rejection is a Refusal that a person has signed. Unlike other refusals it is not checked again, so every replica remembers it: the request
// never runs there, however it arrives.

// refRejected, with the id of a request, is a ref with the request's account.
const refRejected = "rejected/"

// Rejection returns the unsigned refusal of a request by a person. It fails unless the account decides about the request.
func Rejection(l *ledger.Ledger, state dd.State, r Request, by objectstore.Account, reason string) (*Refusal, error) {
	f := &Refusal{Code: fault.Rejected, Text: l.Called(by) + " has rejected this request"}
	if reason != "" {
		f.Text += ": " + reason
	}
	if err := f.check(); err != nil {
		return nil, fault.New(fault.InvalidArgument, "", "the reason must be printable text of at most %d bytes", maxReason-200)
	}
	producer, err := r.Producer(state)
	if err != nil || producer == by {
		return f, err
	}
	f.By = by
	return f, MayRejectIn(l, state, r, by)
}

// MayReject fails unless an account that is not the producer may reject a request. Its author may, and so may those who merge into its
// branch. An admin of all branches may reject every request.
func MayReject(state dd.State, r Request, account objectstore.Account) error {
	author, on, _, err := r.sender()
	if err != nil || account == author {
		return err
	}
	if _, registered, err := state.Branch(on); err != nil {
		return err
	} else if registered {
		return MayDecide(state, on, account)
	}
	return dd.Decide(state, dd.Question{Account: account, Right: dd.RightAdmin, Name: "*"})
}

// MayDecide fails unless an account decides what is merged into a registered branch.
func MayDecide(state dd.State, id branch.ID, account objectstore.Account) error {
	err := dd.Decide(state, dd.Question{Account: account, Right: dd.RightMerge, Branch: id})
	if !fault.Is(err, fault.PermissionDenied) {
		return err
	}
	known, _, err := state.Branch(id)
	return cmp.Or[error](err, fault.New(fault.PermissionDenied, "Ask somebody who has one of these roles. To list the roles: aergo dd show",
		"only a producer or an admin of %s can merge or reject requests for it", known.Name))
}

// Rejected returns the accounts of the requests that a person has rejected, by the ids of the requests.
func Rejected(l *ledger.Ledger) (authors map[objectstore.Hash]objectstore.Account, err error) {
	authors = map[objectstore.Hash]objectstore.Account{}
	return authors, l.Store().Refs(refRejected, func(name string, account []byte) error {
		id, err := objectstore.ParseHash(name[len(refRejected):])
		authors[id] = objectstore.Account(account)
		return err
	})
}

// CheckRejected returns the rejection of a request as an error, or nil.
func CheckRejected(l *ledger.Ledger, id objectstore.Hash) error {
	if is, err := objectstore.Exists(l.Store().Ref(refRejected + id.String())); !is {
		return err
	}
	why, err := refusalOf(l, id)
	return cmp.Or(err, why)
}

// IsRejection reports whether a person has refused the request. f may be nil.
func (f *Refusal) IsRejection() bool { return f != nil && f.Code == fault.Rejected }

// Deciding returns the stored requests of others that wait for a decision of an account, which does not make their blocks.
func Deciding(l *ledger.Ledger, state dd.State, account objectstore.Account) (list []Status, err error) {
	err = Each(l, func(_ objectstore.Hash, data []byte) error {
		r, err := Parse(data)
		if err != nil || r.Account() == account {
			return err
		}
		if err := MayReject(state, r, account); ledger.IsDenial(err) {
			return nil
		} else if err != nil {
			return err
		}
		st, err := Look(l, r)
		if st.Ready {
			list = append(list, st)
		}
		return err
	})
	Sort(list)
	return list, err
}
