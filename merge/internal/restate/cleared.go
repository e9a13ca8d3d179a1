package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// ON DELETE SET NULL may clear a reference that is new on the target. A replay lists that value as overwritten, and so does a restated edit.

// listClearedReferences gives the restated outcomes of the script these values as their Unlike.
func (r *Restater) listClearedReferences() (err error) {
	for i, o := range r.Script.Outcomes {
		if !o.Restated || o.Adopted {
			continue
		}
		if r.Script.Outcomes[i].Unlike, err = r.clearedReferences(o.Changes); err != nil {
			return err
		}
	}
	return nil
}

// clearedReferences returns the foreign keys that some changes set to NULL without a choice.
func (r *Restater) clearedReferences(made []sqlcontract.RowChange) (model.Unlike, error) {
	cleared := model.Unlike{}
	for _, change := range made {
		if len(change.Old) == 0 || len(change.New) == 0 || !tablerow.IsData(change.Key) {
			continue
		}
		table, old, new, err := tablerow.DecodeChange(r.s, change)
		if tablerow.IgnoreUnreadable(err) != nil {
			return nil, err
		}
		if err != nil || table == nil {
			continue
		}

		for i, name := range table.Names(table.Values) {
			isCleared := old[i] != nil && new[i] == nil
			if isCleared && tablerow.IsReference(table, name) && !r.isChosen(change.Key, name) {
				cleared[string(change.Key)] = append(cleared[string(change.Key)], name)
			}
		}
	}
	return cleared, nil
}

// isChosen tells whether somebody has chosen for a cell, or for its whole row.
func (r *resolver) isChosen(key []byte, column string) bool {
	return slices.ContainsFunc(r.choices[string(key)], func(c model.Choice) bool { return c.Column == column || c.Column == "" })
}
