package effects

import (
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// noteAgreedCells notes the cells of a row that a statement has changed to the values of the target, as conflicts.
func (comp *Comparer) noteAgreedCells(e *incoming.Step, r RowStates) {
	if r.Base == nil || r.Theirs == nil || r.Ours == nil || r.Result == nil || e.Sweeps() {
		return
	}
	for i := range r.Base {
		isAgreed := !sqlcontract.SameCell(r.Base[i], r.Theirs[i]) && sqlcontract.SameCell(r.Theirs[i], r.Ours[i]) && sqlcontract.SameCell(r.Ours[i], r.Result[i])
		if isAgreed {
			row := r.Row()
			row.Conflicts = []model.Conflict{{Kind: model.KindCell, Column: i}}
			comp.Agreed[string(r.Key)] = append(comp.Agreed[string(r.Key)], row)
		}
	}
}

// noteTwin notes a row that a statement or an import has inserted on the source, if the target has an equal one.
func (comp *Comparer) noteTwin(e *incoming.Step, r RowStates) {
	isInsertion := (e.Class == incoming.AdHoc || e.Class == incoming.Imported) && r.Base == nil && r.Theirs != nil
	if isInsertion && tablerow.Same(r.Theirs, r.Ours) {
		comp.HasTwin[e] = true
		comp.Twins[string(r.Key)] = r.Row()
	}
}
