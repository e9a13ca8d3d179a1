package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
)

// This file handles the steps that must not run again, because a transaction counts once. A known step has a verdict on the target, as after a
// cherry-pick. A repeated step has none, but the target has its change in another transaction, such as a restatement.
//
// Skipping them is not always enough. The branch sets a price to 5 and then to 6, and main has picked only the second edit. If the first one
// arrives now, the merge writes the second again, or the price would end as 5.

// bringKnown skips a step on which the target has a verdict. If earlier steps of this merge have undone its changes, it writes them again.
func (r *Restater) bringKnown(step *incoming.Step) error {
	r.Judge.NoteKnown(step)
	if err := r.noteDeclined(step); err != nil {
		return err
	}
	mayBeUndone := len(r.Script.Steps) > 0
	if !mayBeUndone {
		return nil
	}
	rows, err := r.Comparer.UndoneRows(r.session, step)
	if err != nil {
		return err
	}
	rows = slices.DeleteFunc(rows, func(row tablerow.Row) bool { return row.Merged != nil && r.choices[string(row.Key)] != nil })
	if len(rows) == 0 {
		return nil
	}

	repeated, err := r.restore(step.Contract(), &effects.Effect{Rows: rows}, lineage.SettledBy{Transaction: step.ID})
	if err == nil && !repeated {
		r.Judge.Add(step, finding.Finding{Kind: model.Omitted, Text: "was picked before earlier edits, and cannot be repeated after them", Rows: rows})
	}
	return err
}

// noteDeclined notes the rows that a step deletes and the cells that it changes, if the target has left that step out.
func (r *Restater) noteDeclined(step *incoming.Step) error {
	if !step.EditsRows() {
		return nil
	}
	if has, err := r.Past.HasRun(step.ID); err != nil || has {
		return err
	}
	return r.Pairs.EachChangeOnSource(r.session, step, func(c tablerow.Change) error {
		key := string(c.Key)
		if c.New == nil {
			r.declinedDeletions[key] = true
		}
		r.declinedCells[key] = append(r.declinedCells[key], c.UpdatedCells()...)
		return nil
	})
}

// bringRepeated decides about a step whose change the target has already, in another transaction. Only the choices in it are new.
func (r *Restater) bringRepeated(step *incoming.Step) error {
	r.addNeedless(step)
	if err := r.noteArrivedRows(step); err != nil {
		return err
	}
	if err := r.rejoinRows(step); err != nil {
		return err
	}
	return r.repeatChoices(step)
}

// noteArrivedRows tells the guard which new rows of a restatement the target has got from its original, or from another restatement of that.
func (r *Restater) noteArrivedRows(step *incoming.Step) error {
	original, restates := step.Header.Restates()
	if !restates {
		return nil
	}
	changes, err := step.Changes()
	if err != nil {
		return err
	}

	for _, change := range tablerow.OnlyData(changes) {
		if len(change.Old) > 0 {
			continue
		}
		own, err := r.Target.LastWrite(r.Past.Target, change.Key, lineage.Write.Inserts)
		if err != nil {
			return err
		}
		if own == nil || !change.Same(own.RowChange) {
			continue
		}
		other, _ := own.Header.Restates()
		if own.Id == original.Transaction || other.Transaction == original.Transaction {
			r.restatedRows[string(change.Key)] = true
		}
	}
	return nil
}

// rejoinRows ends the conflicts between two rows with one key, if a step records that the source has chosen the target's row. Later steps mean
// that row.
func (r *Restater) rejoinRows(step *incoming.Step) error {
	original, restates := step.Header.Restates()
	if !restates || !r.Comparer.KeepsRows() {
		return nil
	}
	changes, err := step.Changes()
	if err != nil {
		return err
	}
	for _, change := range changes {
		key := string(change.Key)
		if !r.Comparer.IsKept(change.Key) || r.choices[key] != nil {
			continue
		}
		own, err := r.Target.LastWrite(r.Past.Target, change.Key, lineage.Write.Inserts)
		if err != nil {
			return err
		}
		if own == nil || own.Id != original.Transaction {
			continue
		}

		r.closeCollisions(change.Key)
		r.Comparer.Release(change.Key)
		r.rejoined[key] = true
	}
	return nil
}
