package restate

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
)

// Main deletes customer 7, and ON DELETE CASCADE deletes the orders. The branch changes the customer's address, and somebody chooses the branch's
// row, so the customer comes back. This file brings the orders back too, after the step has been restated. It takes them from
// return_relatives.go, and inserts them one generation at a time.

// returnChildren brings back the rows that the target has deleted together with those that a step has just brought back.
func (r *Restater) returnChildren(step *incoming.Step, effect *effects.Effect) error {
	for _, row := range effect.Rows {
		if err := r.noteReturned(step, row); err != nil {
			return err
		}
	}

	for {
		children, err := r.nextChildren()
		if err != nil || len(children) == 0 {
			return err
		}
		isBack, err := r.insertChildren(step, children)
		if err != nil {
			return err
		}
		if !isBack {
			r.addChildrenMissing(step, effect, children)
			return nil
		}
		r.returned.Add(children...)
	}
}

// addChildrenMissing adds the finding that some children cannot come back. A person can accept that, unless they have accepted the step
// before in order to bring back their parent. That answer was to another question.
func (r *Restater) addChildrenMissing(step *incoming.Step, effect *effects.Effect, children []tablerow.Row) {
	text := "keeps a deleted row, but the rows that were deleted with it do not fit those of " + r.Terms.Target
	f := finding.Finding{Kind: model.Omitted, Text: text, Rows: children}

	hasChoice := func(row tablerow.Row) bool { return r.choices[string(row.Key)] != nil }
	if r.accepts[step.Unit] && !slices.ContainsFunc(effect.Rows, hasChoice) {
		r.addUnacceptable(step, f)
		return
	}
	f.IfAccepted = "leave these rows deleted"
	r.Judge.Add(step, f)
}

// nextChildren takes the rows from r.deletedRelatives that can come back now. A row with another missing parent waits for a later choice.
func (r *Restater) nextChildren() (children []tablerow.Row, err error) {
	var waiting []tablerow.Row
	for _, row := range r.deletedRelatives {
		choice, isChosen := r.choiceFor(row.Key, "")
		staysDeleted := isChosen && choice.Take != model.Theirs
		if staysDeleted || r.returnedByMove[string(row.Key)] {
			continue
		}
		isReady := r.returned.CascadesTo(row)
		if isReady {
			missing, err := tablerow.MissingParents(r.session, row)
			if err != nil {
				return nil, err
			}
			isReady = len(missing) == 0
		}
		if isReady {
			children = append(children, row)
		} else {
			waiting = append(waiting, row)
		}
	}

	// undoTriggersOnParents treats the children that the source knows otherwise than the rest, so they come back first.
	known, unknown := tablerow.Split(children, r.isChildOnSource)
	if len(known) > 0 {
		children, waiting = known, append(waiting, unknown...)
	}
	r.deletedRelatives = waiting
	return children, nil
}

// isChildOnSource tells whether a row belongs to one of the returned rows on the source too. The target may have inserted it, or moved it there.
func (r *Restater) isChildOnSource(row tablerow.Row) bool {
	row.Merged = row.Theirs
	return row.Theirs != nil && r.returned.CascadesTo(row)
}

// insertChildren inserts deleted rows again, as a part of the last step of the script. isBack is false if they break a constraint, if
// catchUp cannot tell their values, or if another row has one of their keys.
func (r *Restater) insertChildren(step *incoming.Step, children []tablerow.Row) (isBack bool, err error) {
	parents, err := r.withSessionValues(r.returned.Rows)
	if err != nil {
		return false, err
	}
	if children, err = r.withSessionValues(children); err != nil {
		return false, err
	}

	isBackByOwnChoice := func(row tablerow.Row) bool {
		return row.Ours != nil && r.restatedRows[string(row.Key)] && !r.movedAndDeleted[string(row.Key)]
	}
	isKeyTaken := func(row tablerow.Row) bool { return row.Ours != nil }
	children = slices.DeleteFunc(children, isBackByOwnChoice)
	if slices.ContainsFunc(children, isKeyTaken) {
		return false, nil
	}

	areUnknown := len(children) > 0 && !r.isChildOnSource(children[0])
	for i := range children {
		if ok, err := r.catchUp(step, &children[i]); err != nil || !ok {
			return false, err
		}
	}
	if err := r.resetTotals(step, children); err != nil {
		return false, err
	}

	isBack, err = r.restore(step.Contract(), &effects.Effect{Rows: children}, lineage.SettledBy{Transaction: step.ID})
	if err != nil || !isBack {
		return false, err
	}
	for _, child := range children {
		r.restatedRows[string(child.Key)] = true
	}
	return r.undoTriggersOnParents(step, parents, areUnknown)
}

// undoTriggersOnParents gives parents the values that they had before their children were inserted, which are in Ours. They have counted
// these children already. Only the cells for which countsChild holds keep what the triggers have written.
func (r *Restater) undoTriggersOnParents(step *incoming.Step, before []tablerow.Row, areUnknown bool) (ok bool, err error) {
	parents := slicesx.Map(before, func(row tablerow.Row) tablerow.Row {
		row.Merged = row.Ours
		return row
	})
	if parents, err = r.withSessionValues(parents); err != nil {
		return false, err
	}

	for _, parent := range parents {
		pair, err := r.Pairs.Of(r.session, step, parent.Key)
		if err != nil {
			return false, err
		}
		for i := range min(len(parent.Ours), len(parent.Merged)) {
			if r.countsChild(pair, parent, i, areUnknown) {
				parent.Merged[i] = parent.Ours[i]
			}
		}
	}
	return r.restore(step.Contract(), &effects.Effect{Rows: parents}, lineage.SettledBy{Transaction: step.ID})
}

// withSessionValues returns rows with their values in the session in Ours and Stored. It leaves out those that cannot be decoded.
func (r *Restater) withSessionValues(rows []tablerow.Row) (present []tablerow.Row, err error) {
	for _, row := range rows {
		stored, err := r.session.Row(row.Key)
		if err != nil {
			return nil, err
		}
		row.Stored = bytes.Clone(stored)
		if row.Ours, err = tablerow.Decode(row.Table, row.Stored); tablerow.IgnoreUnreadable(err) != nil {
			return nil, err
		}
		if err == nil {
			present = append(present, row)
		}
	}
	return present, nil
}
