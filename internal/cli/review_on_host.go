package cli

import (
	"cmp"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/review"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

var errOwnTarget = fault.New(fault.InvalidChoice, "Leave out --into.", "a merge request names its own target")

// numbered reports whether a word is the number of a merge request. The repository must be open.
func (a *app) numbered(word string) (e reviewer, number int64, is bool) {
	e, _ = a.reviews()
	if _, noFile := a.disk.Stat(a.path(word)); noFile != nil && (a.request == nil || a.request.IsEmpty()) {
		number, is = e.Number(word)
	}
	return e, number, is
}

// sayRejected prints the rejections that a fetch has brought.
func (a *app) sayRejected(did repo.Fetched) {
	for _, st := range did.Rejected {
		a.Say("  %s %s  %s", a.Paint("31", "✗"), human.Clean(st.Text(a.Who)), human.Clean(st.Problem.Error()))
	}
}

// decides reports whether the user may merge into a registered branch.
func (a *app) decides(into string) bool {
	state, err1 := a.repo.Ledger().DD().Head()
	b, err2 := a.repo.Ledger().Branch(into)
	return cmp.Or(err1, err2) == nil && b.Registered && request.MayDecide(state, b.ID, a.account()) == nil
}

// openRequestAdvice is the error of a merge on a host for somebody who may not decide it.
func openRequestAdvice(source, into string, denied error) error {
	source = cmp.Or(human.ShellWord(source), "BRANCH")
	next := fault.Advise(fault.MakeRequest, "Open a merge request: aergo request open %s --into %s --title TEXT", source, into)
	return fault.Advised(fault.NotProducer, next, "%w", denied)
}

// closeMergedRequests closes the merge requests that a merge by another producer has brought into a branch.
func (a *app) closeMergedRequests(into string) error {
	if !a.hosted() || client.Produces(a.repo, a.account(), into) {
		return nil
	}
	e, err := a.reviews()
	if err != nil {
		return err
	}
	return e.CatchUp()
}

// checkMergingRequest fails if the open merge into a branch belongs to a request that is withdrawn, or that asks for another block now.
func (a *app) checkMergingRequest(l *ledger.Ledger, into string) error {
	open, isOfRequest, err := review.OpenMergeInto(l, cmp.Or(into, l.Current()))
	if err != nil || !isOfRequest {
		return err
	}
	e, err := a.reviews()
	if err != nil {
		return err
	}
	book, err := e.book(true)
	if err != nil {
		return err
	}
	q, err := book.Get(a.ctx, open.Number)
	if err != nil {
		return err
	}
	return open.Check(l, q)
}
