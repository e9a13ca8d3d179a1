package restate

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
)

// A later merge must know where people have chosen, and what has become of adopted transactions. A receipt says only that an edit was restated with
// choices, and nothing if the choices let it run as it was signed. So the record of the picked block gets these details. The restater collects them
// with noteChoices, and its caller writes them when it makes the block.

// RecordChoices notes in the record of a picked block in which rows somebody has resolved conflicts. steps has one step for each verdict.
func RecordChoices(record *branch.MergeRecord, steps []Step) (err error) {
	choices := claims.Choices{}
	for i, step := range steps {
		hasOnlyChosenCells := !step.choices.hasWholeRow && len(step.choices.rows) > 0
		switch {
		case step.Included && step.choices.isMade:
			choices[uint64(i)] = append([]uint32{}, step.choices.rows...)
		case step.Exclusion() == verdict.RestatedWithChoicesText && hasOnlyChosenCells:
			choices[uint64(i)] = step.choices.rows
		}
	}
	if record.Extensions, err = choices.AddTo(record.Extensions); err != nil {
		return err
	}
	return recordPlacements(record, steps)
}

// recordPlacements notes where the choices to keep both rows have put the rows of each step.
func recordPlacements(record *branch.MergeRecord, steps []Step) (err error) {
	placements := map[uint64][]lineage.PlacementClaim{}
	for i, step := range steps {
		if len(step.placements) > 0 {
			placements[uint64(i)] = step.placements
		}
	}
	if len(placements) > 0 {
		record.Extensions, err = wire.Extensions(record.Extensions).With(lineage.PlacementsExtension, placements)
	}
	return err
}

// RecordAdoptions notes in the record of a picked block what has become of its adopted transactions. steps has one step for each verdict.
func RecordAdoptions(record *branch.MergeRecord, steps []Step) (err error) {
	texts := map[uint64]string{}
	for i, step := range steps {
		if step.isAdopted && step.IsSettled() {
			texts[uint64(i)] = step.Exclusion()
		}
	}
	if len(texts) > 0 {
		record.Extensions, err = wire.Extensions(record.Extensions).With(history.AdoptionsExtension, texts)
	}
	return err
}

// stepChoices describes the choices about the rows of one step.
type stepChoices struct {
	rows        []uint32 // positions among the step's changes on the source; nil if a chosen row is not among these
	isMade      bool     // there is a choice
	hasWholeRow bool     // such a choice also decides about parents and children
}

// noteChoices notes in a step which of its merged rows have a choice.
func (r *Restater) noteChoices(step *incoming.Step, rows []tablerow.Row) error {
	chosen := stepChoices{isMade: true}
	delete(r.stepChoices, step)
	isChosen := map[string]bool{}
	for _, row := range rows {
		if len(row.Conflicts) > 0 && r.ruled[string(row.Key)] != nil {
			isChosen[string(row.Key)] = true
		}
		for _, choice := range r.choices[string(row.Key)] {
			isChosen[string(row.Key)] = true
			chosen.hasWholeRow = chosen.hasWholeRow || choice.Column == ""
		}
	}
	if len(isChosen) == 0 {
		return nil
	}

	changes, err := step.Changes()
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
	r.stepChoices[step] = chosen
	return nil
}
