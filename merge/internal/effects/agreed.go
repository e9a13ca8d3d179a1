package effects

import (
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Both sides may make the same change, such as setting a price to 5 or inserting equal rows. That is no conflict. But a later step that overwrites
// the cell or deletes the row undoes the target's work too. This file remembers such cells and rows, and judge/agreed.go finds the later step.

// noteAgreedCells remembers each cell that a step has set to the value which the target has already. It stores the conflict that a
// later step would cause.
func (comp *Comparer) noteAgreedCells(e *incoming.Step, r RowStates) {
	if r.Base == nil || r.Theirs == nil || r.Ours == nil || r.Result == nil || e.Sweeps() {
		return
	}
	for i := range r.Base {
		isChanged := !sqlcontract.SameCell(r.Base[i], r.Theirs[i])
		isAgreed := sqlcontract.SameCell(r.Theirs[i], r.Ours[i]) && sqlcontract.SameCell(r.Ours[i], r.Result[i])
		if isChanged && isAgreed && !comp.isSum(r, i) {
			row := r.Row()
			row.Conflicts = []model.Conflict{{Kind: model.KindCell, Column: i}}
			comp.agreed[string(r.Key)] = append(comp.agreed[string(r.Key)], row)
		}
	}
}

// noteTwin remembers a twin: a row that a statement, an import or a stored file has inserted on the source, and that the target has with equal values.
func (comp *Comparer) noteTwin(e *incoming.Step, r RowStates) {
	isInsertion := e.EditsRows() && e.Class != incoming.SignedRows && r.Base == nil && r.Theirs != nil
	if isInsertion && tablerow.Same(r.Theirs, r.Ours) {
		comp.hasTwin[e] = true
		comp.twins[string(r.Key)] = r.Row()
	}
}

// AgreedCells returns a row with a conflict for each of its cells on which an earlier step has agreed with the target.
func (comp *Comparer) AgreedCells(key []byte) []tablerow.Row { return comp.agreed[string(key)] }

// TwinAt returns the twin that an earlier step has inserted under a key.
func (comp *Comparer) TwinAt(key []byte) (row tablerow.Row, isTwin bool) {
	row, isTwin = comp.twins[string(key)]
	return row, isTwin
}

// HasTwin tells whether a step has inserted a twin. Its revert would then delete the target's row.
func (comp *Comparer) HasTwin(e *incoming.Step) bool { return comp.hasTwin[e] }
