package cli

import (
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

// previewMerge is merge --preview: it shows what the merge would do, and writes nothing.
func previewMerge(a *app, r *repo.Repository, source string, o repo.MergeOptions) error {
	hostIsCareful, err := a.hostMergesCarefully(o.Into)
	if err != nil {
		return err
	}
	o.DryRun, o.Brief, o.Careful = true, !a.JSON, o.Careful || hostIsCareful
	p, err := r.Merge(a.ctx, nil, source, o)
	if err != nil {
		return a.branchError(r, source, err)
	}
	if len(p.Conflicts) > 0 {
		a.status = 1
	}
	if a.JSON {
		j := jsonview.PreviewOf(p)
		if j.Overwritten, err = a.merges().OverwrittenRecords(p); err != nil {
			return err
		}
		return a.emit(j)
	}
	return a.merges().Preview(p, source, o)
}
