package restate

import "github.com/aergo-git/aergo-git/merge/internal/incoming"

// queriesEditedTable tells whether a converted step has a subquery or a join, and the target has edited one of its tables. Its SQL
// cannot run here, so nothing shows whether it would read other values.
func (r *Restater) queriesEditedTable(e *incoming.Step) (bool, error) {
	if !r.Decided.Converts[e] || e.Class != incoming.AdHoc {
		return false, nil
	}
	text := e.SQL()
	if !text.HasSource {
		return false, nil
	}
	theirs, err := e.ContractAfter(e.Contract())
	if theirs == nil {
		return false, err
	}

	for _, t := range theirs.Tables {
		if !text.MentionsTable(t.Name) {
			continue
		}
		isEdited, err := r.Target.HasEditedTable(e.Block, e.Contract(), t.StoredAs())
		if err != nil || isEdited {
			return isEdited, err
		}
	}
	return false, nil
}
