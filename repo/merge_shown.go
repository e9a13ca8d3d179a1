package repo

import (
	"context"
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// The conflicts of a push are computed on the present head, which a follower moves at any time. So the open merge records the head at which
// they were last shown, and takes no choice if their values have changed since.

func shownRef(id branch.ID) string { return ledger.OpenRef(id) + ".shown" }

// noteShown records that the user gets the conflicts of a result. Nobody need read the log of a link, so of the reports in the background
// only the first is recorded.
func (r *Repository) noteShown(id branch.ID, res MergeResult, isBackground bool) error {
	if len(res.Conflicts) == 0 {
		return nil
	}
	store := r.ledger.Store()
	return r.pipeline.Update(func(b objectstore.Batch) error {
		plan, _, err := openPlanOf(r.ledger, id)
		if err != nil || plan.Operation != opPush {
			return err
		}
		wasShown, err := objectstore.Exists(store.Ref(shownRef(id)))
		if err != nil || wasShown && isBackground {
			return err
		}
		return objectstore.ReplaceRef(b, store, shownRef(id), []byte(res.Target.String()))
	})
}

// continueShown is continuePlan for a push. If the conflicts have changed since they were shown, it fails and returns the present ones.
// The caller has paused the branch.
func (r *Repository) continueShown(ctx context.Context, by signer, p resumedPlan, choices []request.Choice) (res MergeResult, err error) {
	if len(choices) > 0 {
		if res, err = r.compareWithShown(ctx, by, p); err != nil {
			return res, err
		}
	}
	if !res.HasChanged {
		if res, err = r.continuePlan(ctx, by, p, choices, true); err != nil {
			return res, err
		}
	}

	if err := r.noteShown(by.record.ID, res, false); err != nil || !res.HasChanged {
		return res, err
	}
	return res, fault.Advised(fault.ReplayDiffers, fault.Advise(fault.ResolveConflicts, "Look at them, and choose again: aergo conflicts"),
		"nothing was resolved, because %s has got other values since the conflicts were shown", by.record.Name)
}

// compareWithShown returns the open conflicts with HasChanged, or an empty result if the head has not moved.
func (r *Repository) compareWithShown(ctx context.Context, by signer, p resumedPlan) (MergeResult, error) {
	text, err := r.ledger.Store().Ref(shownRef(by.record.ID))
	if errors.Is(err, objectstore.ErrNotFound) { // an earlier release has opened them
		return MergeResult{}, nil
	}
	if err != nil {
		return MergeResult{}, err
	}
	shown, err := objectstore.ParseHash(string(text))
	if err != nil || shown == p.open.Seen {
		return MergeResult{}, err
	}

	res, err := r.continuePlan(ctx, by, p, nil, false)
	if err != nil {
		return res, err
	}
	changed, err := audit.StaleChoices(r.ledger, r.ledger.History(), shown, res.Target, cellsOfConflicts(res.Conflicts))
	res.HasChanged = len(changed) > 0
	return res, err
}

// cellsOfConflicts names the cells and rows that some conflicts are about, as choices without a side.
func cellsOfConflicts(conflicts []Conflict) (cells []merge.Choice) {
	for _, c := range conflicts {
		if len(c.key) > 0 {
			cells = append(cells, merge.Choice{Key: c.key, Column: c.Column})
		}
		for _, key := range c.involved {
			cells = append(cells, merge.Choice{Key: key})
		}
		cells = append(cells, cellsOfConflicts(c.Rows)...)
	}
	return cells
}
