package effects

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A migration on main has converted prices to cents, and the branch sets a price in euros. Package tablepair converts the branch's row in the
// same way. This file has the exceptions, which statesOf checks for each row: changes that cannot be converted, and replays that must not be.

// whyNotConverted says why the change of a row cannot follow a migration of the target. It returns "" if nothing is in its way.
func (comp *Comparer) whyNotConverted(e *incoming.Step, r RowStates, onSource *sqlcontract.RowChange) (string, error) {
	input, err := comp.changedInput(e, r, onSource)
	if err != nil {
		return "", err
	}
	if input != "" {
		return "a migration converts its values by " + r.pair.Name() + "." + input + ", which " + comp.Terms.Target + " has changed in that row", nil
	}
	return comp.whyNotFollowed(e, r)
}

// changedInput returns the name of a column from which the migration computes a cell, if the target has changed that column before its
// migration and the step has not. Otherwise it returns "".
//
// Suppose that a weight is computed from an amount and a unit, the step changes the amount, and the target has changed the unit. Then
// neither converted row has the right weight, so a choice between the two cannot settle the conflict.
func (comp *Comparer) changedInput(e *incoming.Step, r RowStates, change *sqlcontract.RowChange) (string, error) {
	inputs, err := r.untouchedInputs(change)
	if err != nil || len(inputs) == 0 {
		return "", err
	}
	writes, err := comp.Target.UnseenWrites(e.Block, r.Key)
	if err != nil {
		return "", err
	}

	isDeploy := func(w lineage.Write) bool { return w.Header.Kind == sqlcontract.KindDeploy }
	earlier := writes[slices.IndexFunc(writes, isDeploy)+1:] // all of them, if the migration has left the row alone
	for _, write := range slices.DeleteFunc(earlier, isDeploy) {
		name, err := comp.ColumnChangedBy(write, r.pair.Contract, r.pair.There, inputs...)
		if err != nil || name != "" {
			return name, err
		}
	}
	return "", nil
}

// untouchedInputs returns the columns that an update has left alone, and from which the migration computes a cell that differs on both sides.
func (r RowStates) untouchedInputs(change *sqlcontract.RowChange) (inputs []sqlcontract.Column, err error) {
	p := r.pair
	if p.Migration == nil || r.Base == nil || r.Theirs == nil || r.Ours == nil || tablerow.Same(r.Base, r.Ours) {
		return nil, nil
	}
	update, err := tablerow.ReadChange(p.There, *change)
	if err != nil || update.Old == nil {
		return nil, err
	}

	for i := range r.Theirs {
		if sqlcontract.SameCell(r.Base[i], r.Theirs[i]) || sqlcontract.SameCell(r.Base[i], r.Ours[i]) {
			continue
		}
		for from, at := range p.There.Values {
			input := p.There.Columns[at]
			if sqlcontract.SameCell(update.Old[from], update.New[from]) && p.Migration.ComputesFrom(p.Column(i), input) {
				inputs = append(inputs, input)
			}
		}
	}
	return inputs, nil
}

// whyNotFollowed says why the change of a row cannot arrive, if the target lacks the row and a migration keeps a choice from bringing it
// back. Otherwise it returns "", and a missing row is an ordinary conflict.
func (comp *Comparer) whyNotFollowed(e *incoming.Step, r RowStates) (string, error) {
	isMissing := r.Base != nil && r.Ours == nil && !r.replayed
	switch {
	case !isMissing, e.Sweeps():
		return "", nil
	case r.pair.HasOtherKey: // an earlier step has given the table another primary key
		return comp.Terms.Target + " has deleted that row of " + r.pair.Name() + ", or has changed a cell of its new primary key", nil
	case r.pair.IsRewritten && r.Theirs != nil: // the row cannot follow the migration, so a choice would bring back its old values
		return comp.Terms.Target + " has deleted that row of " + r.pair.Name() + ", and has migrated the others", nil
	case !r.pair.IsRewritten:
		return "", nil
	}

	// The step deletes the row too. That is right if a statement of the target has deleted it, but a migration may only have changed its key.
	last, err := comp.Target.LastWrite(comp.Past.Target, r.Key, func(w lineage.Write) bool { return len(w.New) == 0 })
	if last == nil || last.Header.Kind != sqlcontract.KindDeploy {
		return "", err
	}
	return "a migration of " + comp.Terms.Target + " has changed the key of that row of " + r.pair.Name() + ", or has deleted it", nil
}

// absorbedColumn returns a column whose change from old to new is lost, because the migration converts both values to the same one. It
// returns "" if there is none.
func (r *RowStates) absorbedColumn(old, new []any) string {
	if r.pair.Migration == nil || r.Base == nil || r.Theirs == nil {
		return ""
	}
	for i, from := range r.pair.Source {
		if from >= 0 && r.pair.IsConverted(i) && !sqlcontract.SameCell(old[from], new[from]) && sqlcontract.SameCell(r.Base[i], r.Theirs[i]) {
			return r.pair.Column(i).Name
		}
	}
	return ""
}

// ignoreConversion removes the converted cells from the source's change of a row. It is for a step whose replay reaches the row: its SQL
// runs after the migration, and decides about these cells itself. Callers skip it once an earlier step's change of the row has been
// converted, because the two steps would then run on different sides of the migration.
func (r *RowStates) ignoreConversion() {
	for i := range r.Theirs {
		switch {
		case !r.pair.IsConverted(i):
		case r.Base != nil: // an update leaves the cell alone
			r.Theirs[i] = r.Base[i]
		case r.Result != nil: // an insertion has the value that its replay gives
			r.Theirs[i] = r.Result[i]
		}
	}
}
