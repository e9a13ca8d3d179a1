package request

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The creator of an unregistered branch rejects a contribution that collides with newer blocks, because only its author can merge it. Such
// a contribution is returned: it keeps waiting in its author's replica, whose next push signs it again and plans it.

// refReturning, with the id of a branch, names a ref that exists once the creator has returned a contribution of this replica.
const refReturning = "returning/"

// notAdmitted begins the reason of a rejection that no person has decided.
const notAdmitted = "it was not admitted: "

// AsReason returns a refusal as the reason of a [Rejection].
func (f *Refusal) AsReason() string {
	const maxRunes = 900 // of four bytes each, which a rejection can hold
	text := []rune(f.Text)
	return notAdmitted + string(text[:min(len(text), maxRunes)]) + " [" + f.Code + "]"
}

// AsksForPlan reports whether a refusal, which may be nil, rejects a contribution only because it collides, or needs one that has not run.
// The format of a rejection has that cause only in its text.
func (f *Refusal) AsksForPlan() bool {
	if !f.IsRejection() || !strings.Contains(f.Text, notAdmitted) {
		return false
	}
	hasCause := func(code string) bool { return strings.HasSuffix(f.Text, " ["+code+"]") }
	return hasCause(fault.ReplayDiffers) || hasCause(fault.NeededChangeMissing)
}

// MayReturn reports whether a stored request was made here, and can be planned again after its rejection. A transaction with an idempotency key
// cannot, because its salt is fixed.
func MayReturn(l *ledger.Ledger, rejected Request) (bool, error) {
	if !rejected.Refused.AsksForPlan() || !rejected.HasTransactions() {
		return false, nil
	}
	for _, t := range rejected.Transactions() {
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil || h.Keyed {
			return false, err
		}
	}
	isCopy, err := Received(l, rejected.ID())
	if err != nil || isCopy {
		return false, err
	}
	isRelayed, err := Relayed(l, rejected.ID())
	return !isRelayed, err
}

// NoteReturned notes that a stored contribution waits for its author again.
func NoteReturned(l *ledger.Ledger, b objectstore.Batch, r Request) error {
	for _, name := range []string{refReturned + r.ID().String(), refReturning + r.BranchID().String()} {
		if err := objectstore.ReplaceRef(b, l.Store(), name, []byte{1}); err != nil {
			return err
		}
	}
	return ForgetSent(l, b, r.ID())
}

// Returned reports whether [NoteReturned] has noted a stored request.
func Returned(l *ledger.Ledger, id objectstore.Hash) (bool, error) {
	return objectstore.Exists(l.Store().Ref(refReturned + id.String()))
}

// HasReturnedAny reports whether [NoteReturned] has ever noted a request for a branch.
func HasReturnedAny(l *ledger.Ledger, branch objectstore.Hash) (bool, error) {
	return objectstore.Exists(l.Store().Ref(refReturning + branch.String()))
}
