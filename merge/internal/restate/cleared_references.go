package restate

import (
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The branch deletes employee 7, and main has made that employee the manager of a team. ON DELETE SET NULL then clears main's new value. A replay
// lists that value as overwritten. This file runs after the last step, and marks such cells so that restated edits list them too.

// listClearedReferences sets Unlike, the cells that changed otherwise than on the source, to the cleared references in each restated outcome.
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
		table, old, new, err := tablerow.DecodeChange(r.session, change)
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
