package merge

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// ON DELETE SET NULL may clear a reference that is new on the target. A replay lists that value as overwritten, and so does a restated edit.

// listClearedReferences gives the restated outcomes of the script these values as their Unlike.
func (r *restater) listClearedReferences() (err error) {
	for i, o := range r.script.Outcomes {
		if !o.Restated || o.Adopted {
			continue
		}
		if r.script.Outcomes[i].Unlike, err = r.clearedReferences(o.Changes); err != nil {
			return err
		}
	}
	return nil
}

// clearedReferences returns the foreign keys that some changes set to NULL without a choice.
func (r *restater) clearedReferences(made []sqlcontract.RowChange) (Unlike, error) {
	cleared := Unlike{}
	for _, change := range made {
		if len(change.Old) == 0 || len(change.New) == 0 || !isData(change.Key) {
			continue
		}
		table, old, new, err := decodeChange(r.s, change)
		if ignoreUnreadable(err) != nil {
			return nil, err
		}
		if err != nil || table == nil {
			continue
		}

		for i, name := range table.Names(table.Values) {
			isCleared := old[i] != nil && new[i] == nil
			if isCleared && isForeignKey(table, name) && !r.isChosen(change.Key, name) {
				cleared[string(change.Key)] = append(cleared[string(change.Key)], name)
			}
		}
	}
	return cleared, nil
}

// isChosen tells whether somebody has chosen for a cell, or for its whole row.
func (r *resolver) isChosen(key []byte, column string) bool {
	return slices.ContainsFunc(r.choices[string(key)], func(c Choice) bool { return c.Column == column || c.Column == "" })
}

func isForeignKey(t *sqlcontract.Table, column string) bool {
	isColumn := func(name string) bool { return strings.EqualFold(name, column) }
	return slices.ContainsFunc(sqlcontract.ForeignKeys(t), func(key sqlcontract.ForeignKey) bool { return slices.ContainsFunc(key.From, isColumn) })
}
