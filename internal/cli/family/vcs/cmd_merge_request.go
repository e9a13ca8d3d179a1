package vcs

import (
	"reflect"
	"strings"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/merging"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/repo"
)

// requestMerge is aergo request merge. A host merges at once for somebody who may merge. For others, the request becomes a merge request.
func requestMerge(a *command.Context, r *repo.Repository, source string, o repo.MergeOptions) error {
	e, number, is, err := namedRequest(a)
	if err != nil {
		return err
	}
	if is {
		if a.Flags.IsSet("into") {
			return errOwnTarget
		}
		return e.Accept(number, o)
	}
	if rights.AsksHost(a) && decides(a, o.Into) {
		return requestOwnMerge(a, r, source, o)
	}
	if _, err := r.Ledger().Branch(source); err == nil && rights.AsksHost(a) && reflect.DeepEqual(o, repo.MergeOptions{Into: o.Into, NoFF: o.NoFF, Brief: o.Brief}) {
		title, description, _ := strings.Cut(a.Message, "\n")
		return e.Open(source, o.Into, title, strings.TrimSpace(description))
	}
	return a.BranchError(r, source, signing.Ask(a, r, repo.Merge{Source: source, MergeOptions: o}))
}

// requestOwnMerge lets the host make a merge that the user decides.
func requestOwnMerge(a *command.Context, r *repo.Repository, source string, o repo.MergeOptions) error {
	if !client.Produces(r, a.Account(), o.Into) {
		return merging.MergeFrom(a, r, source, o)
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	o.NoFF = true // the merge block records who has asked for it
	m, err := r.Via(hosts.WatchedOrigin(a, hosts.Origin(a))).RequestMerge(a.Ctx, key, repo.Merge{Source: source, MergeOptions: o})
	if err != nil {
		return a.BranchError(r, source, err)
	}
	if err := merging.Merged(a, m, m.Source.Short(), o.Into); err != nil {
		return err
	}
	e, err := merging.Reviews(a)
	if err != nil {
		return err
	}
	return e.CatchUp()
}
