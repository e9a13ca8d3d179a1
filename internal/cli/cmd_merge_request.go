package cli

import (
	"reflect"
	"strings"

	"github.com/aergo-git/aergo-git/repo"
)

// requestMerge is aergo request merge. A host merges at once for somebody who may merge. For others, the request becomes a merge request.
func requestMerge(a *app, r *repo.Repository, source string, o repo.MergeOptions) error {
	e, number, is := a.numbered(source)
	if is {
		if a.cmd.IsSet("into") {
			return errOwnTarget
		}
		m, into, err := e.Accept(number, o)
		return a.mergedOnRequest(e, m, into, err)
	}
	if asksHost(a) && a.decides(o.Into) {
		return a.mergeOnHost(source, o, nil)
	}
	if _, err := r.Ledger().Branch(source); err == nil && asksHost(a) && reflect.DeepEqual(o, repo.MergeOptions{Into: o.Into, NoFF: o.NoFF, Brief: o.Brief}) {
		title, description, _ := strings.Cut(a.message, "\n")
		return e.Open(source, o.Into, title, strings.TrimSpace(description))
	}
	return a.branchError(r, source, a.ask(r, repo.Merge{Source: source, MergeOptions: o}))
}

// asksHost reports whether a command after aergo request is for the host, and not for a file or other signers.
func asksHost(a *app) bool {
	return a.request != nil && a.request.IsEmpty() && a.hosted()
}
