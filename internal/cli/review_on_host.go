package cli

import (
	"cmp"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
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

// mergeOnHost lets the host make a merge that this replica cannot make, which is what denied says. An empty source continues the open merge.
func (a *app) mergeOnHost(source string, o repo.MergeOptions, denied error) error {
	if !a.decides(o.Into) {
		return fault.New(fault.NotProducer, "Open a merge request: aergo request open "+cmp.Or(human.ShellWord(source), "BRANCH")+" --into "+o.Into+" --title TEXT", "%w", denied)
	}
	e, err := a.reviews()
	if source != "" { // before the fetch, which may bring blocks that the user has not seen
		block, unknown := e.Ledger.Resolve(source)
		if unknown != nil {
			return a.branchError(e.Repo, source, unknown)
		}
		source, o.NoFF = block.String(), true // the merge block records who has asked for it
	}
	if err != nil {
		return err
	}
	if err := a.refresh(); err != nil {
		return err
	}
	m, err := e.Merge(repo.Merge{Source: source, MergeOptions: o})
	if fault.Is(err, fault.RequestDone) {
		return a.merged(repo.MergeResult{Merged: ledger.Merged{Kind: "up to date"}}, a.cmd.Args().First(), o.Into)
	}
	return a.mergedOnRequest(e, m, o.Into, err)
}

// mergedOnRequest prints the result of a merge that its producer has made for the user, and closes its merge requests.
func (a *app) mergedOnRequest(e reviewer, m repo.MergeResult, into string, err error) error {
	if err != nil {
		return err
	}
	return cmp.Or(a.merged(m, m.Source.Short(), into), e.CatchUp())
}
