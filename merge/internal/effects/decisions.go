package effects

import (
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// While package restate goes through the steps, it applies choices, and these affect later steps. If a user has chosen about a row that the
// target has deleted, the later edits of that row must not ask again. Package restate tells the Comparer of such
// decisions with the methods of this file.

// decisions has what restating has decided so far. It is empty in a replay.
type decisions struct {
	kept, spared         map[string]bool            // by state key
	sums                 map[tablerow.CellName]bool // by state key and stored name
	corrected            Corrections
	converts, signsAgain map[*incoming.Step]bool
}

func newDecisions() decisions {
	return decisions{
		kept: map[string]bool{}, spared: map[string]bool{}, sums: map[tablerow.CellName]bool{}, corrected: Corrections{},
		converts: map[*incoming.Step]bool{}, signsAgain: map[*incoming.Step]bool{},
	}
}

// Keep notes that one choice decides about all later steps that change a row, after a conflict of the whole row.
func (d decisions) Keep(key []byte) { d.kept[string(key)] = true }

// Release undoes Keep.
func (d decisions) Release(key []byte) { delete(d.kept, string(key)) }

// IsKept tells whether Keep holds for a row.
func (d decisions) IsKept(key []byte) bool { return d.kept[string(key)] }

// KeepsRows tells whether Keep holds for any row.
func (d decisions) KeepsRows() bool { return len(d.kept) > 0 }

// Spare notes that a row which the source lacks stays with a kept row.
func (d decisions) Spare(key string) { d.spared[key] = true }

// IsSpared tells whether Spare holds for a row.
func (d decisions) IsSpared(key string) bool { return d.spared[key] }

// ForgetReinserted undoes Spare for the rows that a step has inserted again on the source.
func (d decisions) ForgetReinserted(e *incoming.Step) error {
	if len(d.spared) == 0 {
		return nil
	}
	changes, err := e.Changes()
	for _, c := range changes {
		if len(c.Old) == 0 {
			delete(d.spared, string(c.Key))
		}
	}
	return err
}

// AddUp notes that a cell has the sum of the differences of both sides. A later step that sets the value which it has is then one more
// difference, and no agreement.
func (d decisions) AddUp(key []byte, column sqlcontract.Column) {
	d.sums[tablerow.CellName{Key: string(key), Column: column.StoredAs()}] = true
}

// isSum tells whether AddUp holds for the i-th cell of a row.
func (d decisions) isSum(r RowStates, i int) bool {
	return len(d.sums) > 0 && d.sums[tablerow.CellName{Key: string(r.Key), Column: r.pair.Column(i).StoredAs()}]
}

// Convert notes that a migration of the target converts the rows of a step, so that its SQL must not run there.
func (d decisions) Convert(e *incoming.Step) { d.converts[e] = true }

// IsConverted tells whether Convert holds for a step.
func (d decisions) IsConverted(e *incoming.Step) bool { return d.converts[e] }

// SignAgain notes that the statements of a step run as those of the signer, which the guard does not check.
func (d decisions) SignAgain(e *incoming.Step) { d.signsAgain[e] = true }

// Correct notes the changes of later steps that an earlier step has brought.
func (d decisions) Correct(found Corrections) {
	for later, rows := range found {
		for key, cells := range rows {
			d.corrected.Add(later, []byte(key), cells...)
		}
	}
}

// IsCorrected tells whether an earlier step has brought some changes of a step.
func (d decisions) IsCorrected(e *incoming.Step) bool { return d.corrected[e] != nil }

// Corrections has the changes of later steps that restating has folded into an earlier step, so that they must not arrive again. For each
// later step and state key, it has the indexes of the cells, or WholeRow.
type Corrections map[*incoming.Step]map[string][]int

// Add notes that an earlier step brings the changes of a step to some cells.
func (c Corrections) Add(e *incoming.Step, key []byte, cells ...int) {
	if c[e] == nil {
		c[e] = map[string][]int{}
	}
	c[e][string(key)] = append(c[e][string(key)], cells...)
}

// skipCorrected removes the Corrections from the change of a row, by altering r.Base in place. isDone tells that nothing is left.
func (comp *Comparer) skipCorrected(e *incoming.Step, r RowStates) (isDone bool) {
	for _, i := range comp.corrected[e][string(r.Key)] {
		if i == model.WholeRow {
			return true
		}
		r.Base[i] = r.Theirs[i]
	}
	return false
}
