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

// This file handles the steps that the target has already: it has a verdict on them, or has their change in another transaction.

// bringRepeated decides about a step whose change the target has already, in another transaction. Only the choices in it are new.
func (r *Restater) bringRepeated(e *incoming.Step) error {
	r.addNeedless(e)
	if err := r.noteArrivedRows(e); err != nil {
		return err
	}
	if err := r.rejoinRows(e); err != nil {
		return err
	}
	return r.repeatChoices(e)
}

// noteArrivedRows tells the guard which new rows of a restatement the target has got from its original, or from another restatement of that.
func (r *Restater) noteArrivedRows(e *incoming.Step) error {
	original, restates := e.Header.Restates()
	if !restates {
		return nil
	}
	changes, err := e.Changes()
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

// bringKnown decides about a step on which the target has a verdict already. It repeats the changes of Comparer.UndoneRows.
func (r *Restater) bringKnown(e *incoming.Step) error {
	r.Judge.NoteKnown(e)
	if err := r.noteDeclined(e); err != nil {
		return err
	}
	mayBeUndone := len(r.Script.Steps) > 0
	if !mayBeUndone || !r.Terms.Careful && !e.IsGenerated() {
		return nil
	}
	rows, err := r.Comparer.UndoneRows(r.s, e)
	if err != nil {
		return err
	}
	rows = slices.DeleteFunc(rows, func(row tablerow.Row) bool { return row.Merged != nil && r.choices[string(row.Key)] != nil })
	if len(rows) == 0 {
		return nil
	}

	repeated, err := r.restore(e.Contract(), &effects.Effect{Rows: rows}, lineage.SettledBy{Transaction: e.ID})
	if err == nil && !repeated {
		r.Judge.Add(e, finding.Finding{Kind: model.Omitted, Text: "was picked before earlier edits, and cannot be repeated after them", Rows: rows})
	}
	return err
}

// noteDeclined notes the rows that a step deletes and the cells that it changes, if the target has left that step out.
func (r *Restater) noteDeclined(e *incoming.Step) error {
	if !e.EditsRows() {
		return nil
	}
	if has, err := r.Past.HasRun(e.ID); err != nil || has {
		return err
	}
	return r.Pairs.EachChangeOnSource(r.s, e, func(c tablerow.Change) error {
		key := string(c.Key)
		if c.New == nil {
			r.undeleted[key] = true
		}
		r.declinedCells[key] = append(r.declinedCells[key], c.UpdatedCells()...)
		return nil
	})
}
