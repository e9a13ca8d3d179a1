package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A receipt says only that an edit was restated with choices, and nothing if the choices let it run as it was signed. So the record of a
// picked block names the rows in which somebody has chosen.

// stepChoices describes the choices about the rows of one step.
type stepChoices struct {
	rows        []uint32 // see claims.Choices; nil if one of them is not among the step's changes
	hasWholeRow bool     // such a choice also decides about parents and children
}

// noteChoices notes in a step which of its merged rows have a choice.
func (r *restater) noteChoices(e *step, rows []Row) error {
	e.choices = stepChoices{}
	isChosen := map[string]bool{}
	for _, row := range rows {
		for _, choice := range r.choices[string(row.Key)] {
			isChosen[string(row.Key)] = true
			e.choices.hasWholeRow = e.choices.hasWholeRow || choice.Column == ""
		}
	}
	if len(isChosen) == 0 {
		return nil
	}

	changes, err := r.changesOnSource(e)
	if err != nil {
		return err
	}
	for i, c := range changes {
		if isChosen[string(c.Key)] {
			e.choices.rows = append(e.choices.rows, uint32(i))
		}
	}
	if len(e.choices.rows) < len(isChosen) {
		e.choices.rows = nil
	}
	return nil
}

// RecordChoices notes in the record of a picked block in which rows somebody has resolved conflicts. steps has one step for each verdict.
func RecordChoices(record *branch.MergeRecord, steps []ScriptStep) (err error) {
	choices := claims.Choices{}
	for i, step := range steps {
		isComplete := step.Included || step.exclusion == restatedWithChoicesText && !step.choices.hasWholeRow
		if isComplete && len(step.choices.rows) > 0 {
			choices[uint64(i)] = step.choices.rows
		}
	}
	record.Extensions, err = choices.AddTo(record.Extensions)
	return err
}

func isRestatedWithChoices(r sqlcontract.Receipt) bool {
	return Restated(r) && r.Said.Text == restatedWithChoicesText
}

// recordedChoices returns the target's edits whose choices the merges on the source have recorded, and the chosen rows.
func (w *ownWork) recordedChoices() (found settledRows, edits map[objectstore.Hash]bool, err error) {
	found, edits = settledRows{}, map[objectstore.Hash]bool{}
	err = w.past.eachMerge(w.source, w.past.Target, func(b branch.Block, record branch.MergeRecord) error {
		choices := claims.ChoicesOf(record.Extensions)
		if len(choices) == 0 || record.Kind != branch.Picked {
			return nil
		}
		restated, err := w.past.exclusionsIn(b, record, isRestatedWithChoices)
		if err != nil {
			return err
		}

		for i, v := range record.Verdicts {
			hasArrived := v.Code == branch.Included || restated[v.Transaction] != ""
			if !hasArrived || len(choices[uint64(i)]) == 0 {
				continue
			}
			keys, err := w.chosenKeys(v, choices[uint64(i)])
			if err != nil && !isUnavailable(err) {
				return err
			}
			for _, key := range keys {
				found[string(key)] = settledBy{v.Transaction}
				edits[v.Transaction] = true
			}
		}
		return nil
	})
	return found, edits, err
}

// chosenKeys returns the state keys of some changes of a verdict's transaction. It returns none if that is an edit of another branch than
// the target, or has no such changes.
func (w *ownWork) chosenKeys(v branch.Verdict, rows []uint32) (keys [][]byte, err error) {
	onTarget, _, err := w.past.Execution(v.Transaction)
	if err != nil || onTarget.IsZero() {
		return nil, err
	}
	ran, err := w.past.find(v.Block, v.Transaction)
	if err != nil {
		return nil, err
	}
	changes, err := w.guard.rows.of(v.Block, ran.position)
	if err != nil || slices.Max(rows) >= uint32(len(changes)) {
		return nil, err
	}

	for _, i := range rows {
		if !isData(changes[i].Key) {
			return nil, nil
		}
		keys = append(keys, changes[i].Key)
	}
	return keys, nil
}
