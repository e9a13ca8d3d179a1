package review

import (
	"context"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// CatchUp signs the entries that follow from a push or a merge, see [mergerequest.Book.Due]. It returns those that have taken effect by then,
// also beside an error.
func (p Participant) CatchUp(ctx context.Context) (recorded []mergerequest.Step, err error) {
	book, err := p.route.book()
	if err != nil {
		return nil, err
	}
	due, err := book.Due(ctx, p.account)
	if err != nil {
		return nil, err
	}
	for _, step := range due {
		isRecorded, err := p.record(ctx, step)
		if err != nil {
			return recorded, err
		}
		if isRecorded {
			recorded = append(recorded, step)
		}
	}
	return recorded, nil
}

// recordMerge catches up after the request of a report was merged.
func (p Participant) recordMerge(ctx context.Context, report Report) (_ Report, err error) {
	report.IsMerged = true
	report.Recorded, err = p.CatchUp(ctx)
	if err != nil {
		return report, err
	}
	now, err := p.stored(ctx, report.Request.Number)
	if err != nil {
		return report, err
	}
	report.Request = now
	return report, nil
}

func (p Participant) record(ctx context.Context, step mergerequest.Step) (isRecorded bool, err error) {
	report, err := p.step(step.Number, step.Call).Run(ctx)
	if fault.Is(err, fault.MergeRequestClosed) { // somebody else has been faster
		return false, nil
	}
	if step.Kind == mergerequest.Merged && fault.Is(err, fault.RestoredFolder) { // it counts as merged anyway, and a later push marks it
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("merge request %d is not marked as %s: %w", step.Number, step.Kind, err)
	}
	return !report.Waits, nil
}

// IsUnavailable reports whether [mergerequest.Open] has found no requests that this program can read. A push works without them.
func IsUnavailable(err error) bool {
	return errors.Is(err, mergerequest.ErrNoBook) || errors.Is(err, mergerequest.ErrUnknownContract)
}

// MergedWithout returns the last requests of pushed branches, if they were merged without the newest blocks of these.
func MergedWithout(ctx context.Context, r *repo.Repository, sent []repo.SentBranch) (early []mergerequest.Request, err error) {
	if len(sent) == 0 {
		return nil, nil
	}
	book, err := mergerequest.Open(r)
	if IsUnavailable(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	list, err := book.List(ctx)
	if err != nil {
		return nil, err
	}

	last := map[string]mergerequest.Request{}
	for _, q := range list {
		if q.Number > last[q.From].Number {
			last[q.From] = q
		}
	}
	for _, b := range sent {
		q := last[b.Name]
		hasNewBlocks := !b.Deleted && b.Blocks > 0 && q.Source != b.Head.String()
		if q.State != string(mergerequest.Merged) || q.Into == "" || !hasNewBlocks {
			continue
		}
		target, err := r.Ledger().Resolve(q.Into)
		if err != nil {
			return nil, err
		}
		isMerged, err := ledger.Before(r.Ledger().History(), b.Head, target) // as after a pull
		if err != nil {
			return nil, err
		}
		if !isMerged {
			early = append(early, q)
		}
	}
	return early, nil
}
