package rejoin

import (
	"errors"
	"maps"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// The steps of a merge request name it by its number, which a restored host may have given to another request. Only its signer can then
// repeat a step, with the new number.

// These errors say why a lost step is not sent as it was, although nothing is missing.
var (
	errRenumbered  = fault.New(fault.RequestDone, "", "the merge request has the step under its new number")
	errStaysClosed = fault.New(fault.RequestDone, "", "the merge request was refused or withdrawn, and is not opened again")
)

// A lostStep is a call about a merge request from the lost history.
type lostStep struct {
	repo.Call
	signer objectstore.Account
	of     mergerequest.Request // as the lost history had it
}

// checkStep fails if a lost call about a merge request must not be sent as it was. It may send another call in its place.
func (r *resending) checkStep(st request.Status) error {
	if st.Branch != branch.MergeRequests || st.Request.Kind != request.Transaction {
		return nil
	}
	t, err := r.repo.Ledger().Verifier().Verify(st.Transaction())
	if err != nil {
		return err
	}
	present, err := r.mergeRequests()
	if err != nil {
		return err
	}
	call := repo.Call{Branch: st.Branch, Contract: t.Header().Contract, Action: t.Header().Action, Args: maps.Clone(t.Arguments())}
	number, isNumbered := call.Args["number"].(int64)
	if !isNumbered {
		return r.checkOpening(st, present)
	}

	step := lostStep{Call: call, signer: st.Account}
	step.of = slicesx.Find(r.numbered, func(q mergerequest.Request) bool { return q.Number == number })
	now := slicesx.Find(present, step.of.HasSameOpening)
	switch {
	case now.Number == 0 && step.of.IsDeclined():
		return errStaysClosed
	case now.Number == 0:
		return fault.New(fault.NoSuchRequest, "", "the merge request was not opened again")
	case now.IsOpen() && mergerequest.IsFinish(call.Contract, call.Action): // the entry would pass for that of the next merge
		return fault.New(fault.StateConflict, "", "the merge request is open again")
	case now.Number != number:
		return r.renumberStep(step, now.Number)
	}
	return nil
}

// checkOpening keeps a refused or withdrawn request from being opened under another number, where its signed end would not apply.
func (r *resending) checkOpening(st request.Status, present []mergerequest.Request) error {
	lost := slicesx.Find(r.numbered, func(q mergerequest.Request) bool { return q.WasOpenedBy(st.Account, st.Created) })
	keepsNumber := lost.Number == int64(len(present))+1
	isBack := slicesx.Find(present, lost.HasSameOpening).Number != 0
	if !lost.IsDeclined() || keepsNumber || isBack {
		return nil
	}
	r.tell("  The former merge request %d was %s, and cannot get its number back, so it is not opened again.", lost.Number, lost.State)
	return errStaysClosed
}

// renumberStep signs a step of the user again with the new number of its request. It returns errRenumbered if the request has the step then.
func (r *resending) renumberStep(step lostStep, number int64) error {
	book, err := mergerequest.Open(r.repo)
	if err != nil {
		return err
	}
	now, err := book.Get(r.ctx, number)
	if err != nil {
		return err
	}
	if now.HasEntryOf(step.signer, step.Call) {
		return errRenumbered
	}
	if step.signer != r.account || !now.IsOpen() {
		return renumberedError(step.of, now)
	}

	step.Args["number"] = number
	signed, err := r.repo.WithMessage("").Ask(r.ctx, r.host.Key, step.Call, "")
	if err != nil {
		return err
	}
	answers, err := r.push(signed.Request)
	if err != nil {
		return err
	}
	if err := (repo.Pushed{Answers: answers}).Err(); err != nil {
		return errors.Join(renumberedError(step.of, now), err)
	}
	return errRenumbered
}

// renumberedError is the error for a lost step that the user cannot repeat.
func renumberedError(lost, now mergerequest.Request) error {
	const text = "the merge request has another number now: %d"
	switch {
	case !now.IsOpen():
		return fault.New(fault.NoSuchRequest, "", text+", and is %s", now.Number, now.State)
	case lost.IsDeclined():
		return fault.New(fault.NoSuchRequest, "", text+". It was %s, and is open again. Do not merge it, but run: aergo request reject %[1]d -m REASON",
			now.Number, lost.State)
	}
	return fault.New(fault.NoSuchRequest, "", text+". The signer repeats the step with: aergo rejoin", now.Number)
}
