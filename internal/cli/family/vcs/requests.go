package vcs

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// showApproved prints the rows that an approval is of.
func showApproved(a *command.Context, r *repo.Repository, source, into string) {
	m, err := r.Merge(a.Ctx, nil, source, repo.MergeOptions{Into: into, DryRun: true, AsRequested: true})
	if err != nil {
		a.Note("The merge is not possible yet: %s", human.CleanLines(err.Error()))
		return
	}
	a.Merges().Changes(m, nil, "aergo merge "+m.Source.Short()+" --preview --json")
	a.Merges().UndecidedRows(m)
}

// requests reads requests. what is a file, or the first 4 or more digits of the id of a stored
// request.
func requests(a *command.Context, r *repo.Repository, what string) ([]request.Request, error) {
	_, noFile := a.Disk.Stat(a.Path(what))
	if noFile != nil && len(what) >= 4 && strings.Trim(what, "0123456789abcdef") == "" {
		p, err := keptRequest(a, r, what)
		return []request.Request{p.Request}, err
	}
	data, err := a.ReadText(what, command.MaxSigned)
	if err != nil {
		return nil, err
	}
	list, err := request.Decode([]byte(data))
	if err == nil && len(list) == 0 {
		err = fault.New(fault.InvalidRequest, "To write a request: aergo request -o FILE COMMAND…", "%s holds no request", what)
	}
	return list, err
}

// looked returns the status of each request.
func looked(a *command.Context, r *repo.Repository, list []request.Request) (all []request.Status, err error) {
	all = make([]request.Status, len(list))
	for i, q := range list {
		if all[i], err = request.Look(r.Ledger(), q); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func keptRequest(a *command.Context, r *repo.Repository, prefix string) (request.Status, error) {
	kept, err := request.Kept(r.Ledger())
	if err != nil {
		return request.Status{}, err
	}
	kept = slices.DeleteFunc(kept, func(p request.Status) bool { return !strings.HasPrefix(p.ID.String(), prefix) })
	switch len(kept) {
	case 0:
		return request.Status{}, fault.New(fault.NoSuchRequest, "To list the requests: aergo request", "there is no request %s in this replica", prefix)
	case 1:
		return kept[0], nil
	}
	return request.Status{}, fault.New(fault.NoSuchRequest, "Write more digits of the id: aergo request --json prints it in full.", "%d requests begin with %s", len(kept), prefix)
}
