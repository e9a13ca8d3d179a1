package vcs

import (
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

// previewMerge is merge --preview: it shows what the merge would do, and writes nothing.
func previewMerge(a *command.Context, r *repo.Repository, source string, o repo.MergeOptions) error {
	o.DryRun, o.Brief = true, !a.JSON
	p, err := r.Merge(a.Ctx, nil, source, o)
	if err != nil {
		return a.BranchError(r, source, err)
	}
	if len(p.Conflicts) > 0 {
		a.Status = 1
	}
	if a.JSON {
		j := jsonview.PreviewOf(p)
		if j.Overwritten, err = a.Merges().OverwrittenRecords(p); err != nil {
			return err
		}
		return a.Emit(j)
	}
	return a.Merges().Preview(p, source, o)
}
