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

// namedRequest is numbered for the first argument. A command without arguments means the open merge request of the current branch.
func namedRequest(a *command.Context) (e merging.Reviewer, number int64, is bool, err error) {
	if a.Flags.NArg() > 0 {
		e, number, is = numbered(a, a.Flags.Args().First())
		return e, number, is, nil
	}
	if a.Request != nil && !a.Request.IsEmpty() {
		return e, 0, false, fault.New(fault.InvalidArgument, "aergo help request", "an argument is missing after %s", a.Invocation.FullName())
	}
	if e, err = merging.Reviews(a); err != nil {
		return e, 0, false, err
	}
	number, err = e.Current()
	return e, number, true, err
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
