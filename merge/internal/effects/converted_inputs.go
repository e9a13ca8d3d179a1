package effects

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A migration may compute a cell from several others, such as an amount and its unit. If each side has changed another of them, neither
// converted row has the right value, so a choice between the two cannot settle the conflict.

// changedInput returns the name of such a column that the target has changed before its migration, and a step has not. Otherwise it returns "".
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
