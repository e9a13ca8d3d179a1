package repo

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
)

// A waiting edit hides the value with which it collides, also from the edits that are made after a fetch. These belong to a later stage,
// whose plan takes that value as seen. So if a choice keeps the value, such an edit would undo the choice. It is refused instead.
// So is an edit that was made while a conflict hid an earlier one, and that finds other rows once the earlier one has arrived.

// undoingSteps returns the later steps that overwrite a chosen value or find other rows, once some transactions have replaced the work.
// upcoming has the steps that will run: those transactions, and then the later steps.
func (r *Repository) undoingSteps(
	ctx context.Context, rec branch.Record, work draftedWork,
	later, upcoming []request.Step, choices []merge.Choice,
) ([]request.Step, error) {
	chosen := map[string][]string{} // the columns, by state key
	for _, c := range choices {
		if slices.Contains([]merge.Side{merge.Ours, merge.Value, merge.ForceOurs, merge.ForceValue}, c.Take) {
			chosen[string(c.Key)] = append(chosen[string(c.Key)], c.Column)
		}
	}
	if len(later) == 0 {
		return nil, nil
	}

	landed := waiting.StepsOf(work.landedLater)
	meant, err := r.rowsEditedInReads(ctx, rec, work.onto, slices.Concat(landed, work.steps, later))
	if err != nil {
		return nil, err
	}
	made, err := r.rowsEditedOn(ctx, rec, work.onto, slices.Concat(landed, upcoming))
	if err != nil {
		return nil, err
	}

	seen := map[waiting.EditedKey]waiting.EditedRow{}
	for _, row := range meant {
		seen[row.EditedKey] = row
	}
	isUndoing := waiting.StepsWithOtherRows(meant, made, later)
	for _, row := range made {
		columns := chosen[row.Key]
		if columns == nil || isUndoing[row.Step] {
			continue
		}
		if isUndoing[row.Step], err = waiting.OverwritesUnseen(r.ledger, work.onto, seen[row.EditedKey], row, columns); err != nil {
			return nil, err
		}
	}
	undoing := slices.DeleteFunc(slices.Clone(later), func(s request.Step) bool { return !isUndoing[s.ID] })
	return waiting.WithoutFailingRows(undoing, made)
}

// rowsEditedInReads is rowsEditedOn, as the reads of a clone show the steps.
func (r *Repository) rowsEditedInReads(ctx context.Context, rec branch.Record, base objectstore.Hash, steps []request.Step) ([]waiting.EditedRow, error) {
	blocks := r.newProvisionalBlocks()
	defer blocks.release()
	blocks.isForReads = true
	return blocks.editedRows(ctx, rec, base, steps)
}

// refuseUndoing stores the results of undoingSteps as refused.
func refuseUndoing(l *ledger.Ledger, b objectstore.Batch, steps []request.Step) error {
	for _, step := range steps {
		for _, t := range step.Transactions {
			why := strandedError(t.ID(), "rows as they were shown during a conflict, and would now overwrite a chosen value or find other rows")
			if err := request.Refuse(l, b, t.ID(), request.RefusalOf(why)); err != nil {
				return err
			}
		}
	}
	return nil
}
