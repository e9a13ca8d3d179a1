package cli

import (
	"cmp"
	"crypto"
	"reflect"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/reviewcmd"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

var errOwnTarget = fault.New(fault.InvalidChoice, "Leave out --into.", "a merge request names its own target")

// numbered reports whether a word is the number of a merge request. The repository must be open.
func (a *app) numbered(word string) (e reviewcmd.Env, number int64, is bool) {
	e, _ = a.reviews()
	if _, noFile := a.disk.Stat(a.path(word)); noFile != nil && (a.request == nil || *a.request == cmdline.RequestFlags{}) {
		number, is = e.Number(word)
	}
	return e, number, is
}

func (a *app) requestReject(c *ucli.Context, r *repo.Repository) error {
	if e, number, is := a.numbered(c.Args().First()); is {
		return e.Close(number, mergerequest.Refused)
	}
	if err := a.refreshIfHosted(); err != nil {
		return err
	}
	st, err1 := a.keptRequest(r, c.Args().First())
	key, err2 := a.key()
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	if st.Ran() {
		return st.Problem
	}
	if err := r.Reject(key, st.Request); err != nil {
		return err
	}
	if a.unpushed = !a.hosted(); a.hosted() {
		if err := a.withOrigin(func(key crypto.Signer, to repo.Target, o repo.FetchOptions) error {
			_, err := r.PushRequests(a.ctx, key, to, nil, o)
			return err
		}); err != nil {
			return err
		}
	}
	a.Done("Request %s of %s is rejected: %s", st.ID.Short(), a.Who(st.Account), human.Clean(st.Text(a.Who)))
	st, err := request.Look(r.Ledger(), st.Request)
	return cmp.Or(err, a.document([]jsonview.Request{jsonview.RequestOf(st, a.Who)}))
}

// sayRejected prints the rejections that a fetch has brought.
func (a *app) sayRejected(did repo.Fetched) {
	for _, st := range did.Rejected {
		a.Say("  %s %s  %s", a.Paint("31", "✗"), human.Clean(st.Text(a.Who)), human.Clean(st.Problem.Error()))
	}
}

// requestMerge is aergo request merge. A host merges at once for somebody who may merge. For others, the request becomes a merge request.
func (a *app) requestMerge(r *repo.Repository, source string, o repo.MergeOptions) error {
	e, number, is := a.numbered(source)
	if is {
		if a.cmd.IsSet("into") {
			return errOwnTarget
		}
		m, into, err := e.Accept(number, o)
		return a.mergedOnRequest(e, m, into, err)
	}
	if a.asksHost() && a.decides(o.Into) {
		return a.mergeOnHost(source, o, nil)
	}
	if _, err := r.Ledger().Branch(source); err == nil && a.asksHost() && reflect.DeepEqual(o, repo.MergeOptions{Into: o.Into, NoFF: o.NoFF, Brief: o.Brief}) {
		title, description, _ := strings.Cut(a.message, "\n")
		return e.Open(source, o.Into, title, strings.TrimSpace(description))
	}
	return a.branchError(r, source, a.ask(r, repo.Merge{Source: source, MergeOptions: o}))
}

// asksHost reports whether a command after aergo request is for the host, and not for a file or other signers.
func (a *app) asksHost() bool {
	return a.request != nil && *a.request == cmdline.RequestFlags{} && a.hosted()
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
func (a *app) mergedOnRequest(e reviewcmd.Env, m repo.MergeResult, into string, err error) error {
	if err != nil {
		return err
	}
	return cmp.Or(a.merged(m, m.Source.Short(), into), e.CatchUp())
}
