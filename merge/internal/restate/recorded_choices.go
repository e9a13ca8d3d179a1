package restate

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
)

// A receipt says only that an edit was restated with choices, and nothing if the choices let it run as it was signed. So the record of a
// picked block names the rows in which somebody has chosen.

// stepChoices describes the choices about the rows of one step.
type stepChoices struct {
	rows        []uint32 // see claims.Choices; nil if one of them is not among the step's changes
	isMade      bool     // there is a choice
	hasWholeRow bool     // such a choice also decides about parents and children
}

// noteChoices notes in a step which of its merged rows have a choice.
func (r *Restater) noteChoices(e *incoming.Step, rows []tablerow.Row) error {
	chosen := stepChoices{isMade: true}
	delete(r.stepChoices, e)
	isChosen := map[string]bool{}
	for _, row := range rows {
		for _, choice := range r.choices[string(row.Key)] {
			isChosen[string(row.Key)] = true
			chosen.hasWholeRow = chosen.hasWholeRow || choice.Column == ""
		}
	}
	if len(isChosen) == 0 {
		return nil
	}

	changes, err := e.Changes()
	if err != nil {
		return err
	}
	for i, c := range changes {
		if isChosen[string(c.Key)] {
			chosen.rows = append(chosen.rows, uint32(i))
		}
	}
	if len(chosen.rows) < len(isChosen) {
		chosen.rows = nil
	}
	r.stepChoices[e] = chosen
	return nil
}

// RecordChoices notes in the record of a picked block in which rows somebody has resolved conflicts. steps has one step for each verdict.
func RecordChoices(record *branch.MergeRecord, steps []Step) (err error) {
	choices := claims.Choices{}
	for i, step := range steps {
		switch {
		case step.Included && step.choices.isMade:
			choices[uint64(i)] = append([]uint32{}, step.choices.rows...)
		case step.Exclusion() == verdict.RestatedWithChoicesText && !step.choices.hasWholeRow && len(step.choices.rows) > 0:
			choices[uint64(i)] = step.choices.rows
		}
	}
	record.Extensions, err = choices.AddTo(record.Extensions)
	return err
}
