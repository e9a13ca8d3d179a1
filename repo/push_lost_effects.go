package repo

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A waiting edit may have read what a restored server has lost, or need a lost schema. It must not overtake the merge of those changes.

// checkHasSameEffect fails if lost changes are still to be merged, and an edit would do something else without them.
func (r *Repository) checkHasSameEffect(ctx context.Context, lost waiting.LostBase) error {
	awaitsMerge, err := waiting.AwaitsLostChanges(r.ledger, lost)
	if err != nil || !awaitsMerge {
		return err
	}
	meant, err := r.effectsOn(ctx, lost.On, lost.Dropped, lost.Own)
	if err != nil {
		return err
	}

	differing := slices.DeleteFunc(slices.Clone(lost.Own), func(s request.Step) bool { return !waiting.IsEditStep(s) })
	for _, base := range []objectstore.Hash{lost.Kept, lost.Head} {
		effects, err := r.effectsOn(ctx, lost.On, base, lost.All)
		if err != nil {
			return err
		}
		differing = slices.DeleteFunc(differing, func(s request.Step) bool { return waiting.AreSameChanges(effects[s.ID], meant[s.ID]) })
	}
	if len(differing) > 0 {
		return lostChangeError(lost.On.Name, differing[0].ID)
	}
	return nil
}

// effectsOn runs steps on a base, and returns their changes by their ids.
func (r *Repository) effectsOn(
	ctx context.Context, rec branch.Record, base objectstore.Hash, steps []request.Step,
) (map[objectstore.Hash][]sqlcontract.RowChange, error) {
	blocks := r.newProvisionalBlocks()
	defer blocks.release()
	effects := map[objectstore.Hash][]sqlcontract.RowChange{}
	err := blocks.eachStep(ctx, rec, base, steps, func(step request.Step, _ branch.Block, changes []sqlcontract.RowChange) error {
		effects[step.ID] = changes
		return nil
	})
	return effects, err
}
