package effects

import (
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/model"
)

// Decisions has what restating has decided so far. It is empty in a replay.
type Decisions struct {
	// Kept has the state keys of the rows for which one choice decides about all later steps, after a conflict of the whole row.
	Kept map[string]bool
	// Spared has the state keys of the rows that the source lacks, and that stay with a kept row.
	Spared map[string]bool
	// Corrected has the changes that earlier steps have brought.
	Corrected Corrections

	Converts   map[*incoming.Step]bool // a migration of the target converts the step's rows, so its SQL must not run there
	SignsAgain map[*incoming.Step]bool // the step's statements run as those of the signer, which the guard does not check
}

// NewDecisions returns an empty set of decisions.
func NewDecisions() *Decisions {
	return &Decisions{
		Kept: map[string]bool{}, Spared: map[string]bool{}, Corrected: Corrections{}, Converts: map[*incoming.Step]bool{}, SignsAgain: map[*incoming.Step]bool{},
	}
}

// Corrections has the changes of later steps that an earlier step brings: the positions among the values, or WholeRow, by state key.
type Corrections map[*incoming.Step]map[string][]int

// Add notes that an earlier step brings the changes of a step to some cells.
func (c Corrections) Add(e *incoming.Step, key []byte, cells ...int) {
	if c[e] == nil {
		c[e] = map[string][]int{}
	}
	c[e][string(key)] = append(c[e][string(key)], cells...)
}

// skipCorrected removes from the change of a row what an earlier step has brought. isDone tells that this is the whole change.
func (comp *Comparer) skipCorrected(e *incoming.Step, r RowStates) (isDone bool) {
	for _, i := range comp.decided.Corrected[e][string(r.Key)] {
		if i == model.WholeRow {
			return true
		}
		r.Base[i] = r.Theirs[i]
	}
	return false
}
