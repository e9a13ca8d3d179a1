package cli

import (
	"reflect"
	"strings"

	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/repo"
)

// requestMerge is aergo request merge. A host merges at once for somebody who may merge. For others, the request becomes a merge request.
func requestMerge(a *app, r *repo.Repository, source string, o repo.MergeOptions) error {
	e, number, is := a.numbered(source)
	if is {
		if a.cmd.IsSet("into") {
			return errOwnTarget
		}
		return e.Accept(number, o)
	}
	if asksHost(a) && a.decides(o.Into) {
		return a.requestOwnMerge(r, source, o)
	}
	if _, err := r.Ledger().Branch(source); err == nil && asksHost(a) && reflect.DeepEqual(o, repo.MergeOptions{Into: o.Into, NoFF: o.NoFF, Brief: o.Brief}) {
		title, description, _ := strings.Cut(a.message, "\n")
		return e.Open(source, o.Into, title, strings.TrimSpace(description))
	}
	return a.branchError(r, source, a.ask(r, repo.Merge{Source: source, MergeOptions: o}))
}

// requestOwnMerge lets the host make a merge that the user decides.
func (a *app) requestOwnMerge(r *repo.Repository, source string, o repo.MergeOptions) error {
	if !client.Produces(r, a.account(), o.Into) {
		return a.mergeFrom(r, source, o)
	}
	key, err := a.key()
	if err != nil {
		return err
	}
	o.NoFF = true // the merge block records who has asked for it
	o, err = a.confirmMerge(r, key, source, o)
	if err != nil {
		return err
	}
	m, err := r.Via(a.watchedOrigin(a.origin())).RequestMerge(a.ctx, key, repo.Merge{Source: source, MergeOptions: o})
	if err != nil {
		return a.branchError(r, source, err)
	}
	if err := a.merged(m, m.Source.Short(), o.Into); err != nil {
		return err
	}
	e, err := a.reviews()
	if err != nil {
		return err
	}
	return e.CatchUp()
}

// asksHost reports whether a command after aergo request is for the host, and not for a file or other signers.
func asksHost(a *app) bool {
	return a.request != nil && a.request.IsEmpty() && a.hosted()
}
