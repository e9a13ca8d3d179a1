package effects

import (
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/model"
)

// While package restate goes through the steps, it applies choices, and these affect later steps. If a user has chosen about a row that the
// target has deleted, the later edits of that row must not ask again. Package restate writes such decisions here, and the Comparer reads them.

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
	for _, i := range comp.decided.Corrected[e][string(r.Key)] {
		if i == model.WholeRow {
			return true
		}
		r.Base[i] = r.Theirs[i]
	}
	return false
}
