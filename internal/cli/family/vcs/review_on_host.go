package vcs

import (
	"cmp"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/merging"
	"github.com/aergo-git/aergo-git/internal/server/review"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/request"
)

var errOwnTarget = fault.New(fault.InvalidChoice, "Leave out --into.", "a merge request names its own target")

// numbered reports whether a word is the number of a merge request. The repository must be open.
func numbered(a *command.Context, word string) (e merging.Reviewer, number int64, is bool) {
	e, _ = merging.Reviews(a)
	if _, noFile := a.Disk.Stat(a.Path(word)); noFile != nil && (a.Request == nil || a.Request.IsEmpty()) {
		number, is = e.Number(word)
	}
	return e, number, is
}

// decides reports whether the user may merge into a registered branch.
func decides(a *command.Context, into string) bool {
	state, err1 := a.Repo.Ledger().DD().Head()
	b, err2 := a.Repo.Ledger().Branch(into)
	return cmp.Or(err1, err2) == nil && b.Registered && request.MayDecide(state, b.ID, a.Account()) == nil
}

// checkMergingRequest fails if the open merge into a branch belongs to a request that is withdrawn, or that asks for another block now.
func checkMergingRequest(a *command.Context, l *ledger.Ledger, into string) error {
	open, isOfRequest, err := review.OpenMergeInto(l, cmp.Or(into, l.Current()))
	if err != nil || !isOfRequest {
		return err
	}
	e, err := merging.Reviews(a)
	if err != nil {
		return err
	}
	book, err := e.Book(true)
	if err != nil {
		return err
	}
	q, err := book.Get(a.Ctx, open.Number)
	if err != nil {
		return err
	}
	return open.Check(l, q)
}
