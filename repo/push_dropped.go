package repo

import (
	"bytes"
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Waiting work names the block on which it was made by its number. If the branch has dropped that block, as after the
// restore of a server, the number means a block that the author has never seen. This file finds the right one.

// checkNeedsNoLostChange fails if a waiting edit would miss one of its rows, because the branch has lost the change that it was made after.
// No plan finds that, since the edit misses the row on the last kept block too.
func (r *Repository) checkNeedsNoLostChange(ctx context.Context, by signer, head objectstore.Hash) error {
	dropped, err := marks.DroppedHeadOf(r.ledger.Store(), by.record.ID)
	if err != nil || len(dropped.Waiting) == 0 {
		return err
	}
	own, err := r.unsentSteps(by)
	if err != nil {
		return err
	}
	wasWaiting := slicesx.Set(dropped.Waiting)
	own = slices.DeleteFunc(own, func(s request.Step) bool { return !wasWaiting[s.ID] })
	if len(own) == 0 {
		return nil
	}
	kept, err := waiting.LastKeptBlock(r.ledger, dropped.Head, head)
	if err != nil || kept == dropped.Head {
		return err
	}

	missed, err := r.rowsEditedOn(ctx, by.record, dropped.Head, own)
	if err != nil {
		return err
	}
	all, err := request.WaitingSteps(r.ledger, by.record.ID) // with the lost changes that are sent again
	if err != nil {
		return err
	}
	lost := waiting.LostBase{On: by.record, Dropped: dropped.Head, Kept: kept, Head: head, Own: own, All: all}
	if err := r.checkHasSameEffect(ctx, lost); err != nil {
		return err
	}
	isLost, err := waiting.LostInserts(r.ledger, dropped.Head, head)
	if err != nil {
		return err
	}
	for _, base := range []objectstore.Hash{kept, head} {
		reached, err := r.rowsEditedOn(ctx, by.record, base, all)
		if err != nil {
			return err
		}
		found := map[waiting.EditedKey][]byte{}
		for _, row := range reached {
			found[row.EditedKey] = row.Old
		}
		missed = slices.DeleteFunc(missed, func(row waiting.EditedRow) bool {
			old, isReached := found[row.EditedKey]
			isOtherRow := base != kept && isLost[row.Key] && !bytes.Equal(old, row.Old) // the branch has used its key again
			return isReached && !isOtherRow
		})
	}
	if len(missed) > 0 {
		return lostChangeError(by.record.Name, missed[0].Step)
	}

	retaken, err := waiting.RetakenKeys(r.ledger, isLost, dropped.Head, head)
	if err != nil {
		return err
	}
	return r.checkRefersToNone(ctx, by.record, dropped.Head, own, retaken)
}

// A lostNeed is the error of a waiting step that depends on lost changes.
type lostNeed struct{ step objectstore.Hash }

func (n lostNeed) Error() string {
	return "request " + n.step.Short() + " depends on changes that the branch has lost"
}

func lostChangeError(on branch.Name, step objectstore.Hash) error {
	id := step.Short()
	return fault.New(fault.NeededChangeMissing,
		"Have the lost changes merged as aergo rejoin says, and push again.\n"+
			"If that merge has left them out or kept another row, give the edit up: aergo request drop "+id,
		"your changes of %s stay in this clone, because %w", on, lostNeed{step})
}

// rowsEditedOn runs steps on a base, and returns the rows of the edits among them.
func (r *Repository) rowsEditedOn(ctx context.Context, rec branch.Record, base objectstore.Hash, steps []request.Step) ([]waiting.EditedRow, error) {
	blocks := r.newProvisionalBlocks()
	defer blocks.release()
	return blocks.editedRows(ctx, rec, base, steps)
}

func (p *provisionalBlocks) editedRows(ctx context.Context, rec branch.Record, base objectstore.Hash, steps []request.Step) ([]waiting.EditedRow, error) {
	var rows []waiting.EditedRow
	err := p.eachStep(ctx, rec, base, steps, func(step request.Step, _ branch.Block, changes []sqlcontract.RowChange) error {
		isEdit := waiting.IsEditStep(step)
		for _, c := range changes {
			if isEdit && len(c.Old) > 0 {
				rows = append(rows, waiting.EditedRow{EditedKey: waiting.EditedKey{Step: step.ID, Key: string(c.Key)}, Old: bytes.Clone(c.Old), New: bytes.Clone(c.New)})
			}
		}
		return nil
	})
	return rows, err
}

// eachStep runs steps on a base, and calls fn with the last block and the changes of each.
func (p *provisionalBlocks) eachStep(
	ctx context.Context, rec branch.Record, base objectstore.Hash, steps []request.Step,
	fn func(request.Step, branch.Block, []sqlcontract.RowChange) error,
) error {
	for _, step := range steps {
		last, err := p.run(ctx, rec, base, []request.Step{step})
		if err != nil {
			return err
		}
		changes, err := p.changesSince(base, last)
		if err != nil {
			return err
		}
		if err := fn(step, last, changes); err != nil {
			return err
		}
		base = last.ID
	}
	return nil
}
