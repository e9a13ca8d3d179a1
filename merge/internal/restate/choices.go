package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file applies people's choices to the rows of a step. Main sets the price of 'tea' to 380, and the branch sets it to 450. The first plan
// finds no choice for that cell, so it keeps 380 and notes a collision. After aergo resolve --theirs, the next plan finds a choice, and the merged
// row gets 450.

// A resolver has the choices of a merge, and collects the conflicts that have none.
type resolver struct {
	choices    map[string][]model.Choice // by state key
	forced     []model.Choice            // those that set a cell without a collision
	hasBoth    bool                      // one of them is model.Both
	collisions []*collision
	checked    int                     // the number of collisions that markCopied has seen
	open       map[string][]*collision // by state key
	ruled      map[string][]string     // by state key, the stored names of the columns whose conflicts a rule has settled
}

func newResolver(choices []model.Choice) resolver {
	r := resolver{choices: map[string][]model.Choice{}, open: map[string][]*collision{}, ruled: map[string][]string{}}
	r.hasBoth = slices.ContainsFunc(choices, keepsBoth)
	for _, c := range choices {
		r.choices[string(c.Key)] = append(r.choices[string(c.Key)], c)
		if c.Take == model.ForceValue {
			r.forced = append(r.forced, c)
		}
	}
	return r
}

// A resolution says what resolve has done with the rows of a step.
type resolution struct {
	chosen bool // a choice or a rule has changed a row
	open   bool // a conflict has no choice
}

// resolve sets Merged in the rows of a step by the choices and the rules, and notes the conflicts that remain.
func (r *Restater) resolve(step *incoming.Step, rows []tablerow.Row) (resolution, error) {
	var result resolution
	isRuled := false
	for i := range rows {
		row := &rows[i]
		r.splitIntoCellConflicts(row)
		conflicts, err := r.applyRules(row)
		if err != nil {
			return result, err
		}
		isRuled = isRuled || len(conflicts) < len(row.Conflicts)

		for _, conflict := range conflicts {
			if r.resolveConflict(step, row, conflict) {
				result.chosen = true
			} else {
				result.open = true
			}
		}
		if r.setChosenValues(row) {
			result.chosen = true
		}
		if isDeleted := row.Merged == nil && len(row.Conflicts) == 0; isDeleted {
			r.closeCollisions(row.Key)
		}
	}
	r.Departs = r.Departs || result.chosen // in spite of a rule, a source that has all work of the target must give its rows
	result.chosen = result.chosen || isRuled
	return result, nil
}

// resolveConflict applies the choice for one conflict of a row, or notes a collision if there is none.
func (r *Restater) resolveConflict(step *incoming.Step, row *tablerow.Row, conflict model.Conflict) (isChosen bool) {
	isWholeRow := conflict.Column == model.WholeRow
	if isWholeRow {
		r.withoutMissed(step, row)
	}
	choice, isChosen := r.choiceFor(row.Key, tablerow.ColumnOf(*row, conflict))
	isChosen = isChosen && !keepsBoth(choice) // placeRows has followed that, so this is another conflict
	if isChosen {
		tablerow.ApplyChoice(row, conflict, choice)
		r.noteNumberChoice(step, *row, conflict, choice)
	} else {
		r.addCollision(step, *row, conflict)
	}

	decidesLaterSteps := conflict.Kind == model.KindKey || isWholeRow && (choice.Take != model.Theirs || row.Ours == nil)
	if decidesLaterSteps {
		r.Comparer.Keep(row.Key)
	}
	return isChosen
}

// splitIntoCellConflicts turns the conflict of a row that both sides have inserted into conflicts of its cells, if somebody has chosen one of
// these. Such a choice was made while the merge was still planned three-way, by cell.
func (r *resolver) splitIntoCellConflicts(row *tablerow.Row) {
	hasKeyConflict := slices.Contains(row.Conflicts, model.Conflict{Kind: model.KindKey, Column: model.WholeRow})
	isInsertedTwice := row.Base == nil && row.Ours != nil && row.Theirs != nil && hasKeyConflict
	_, isChosenWhole := r.choiceFor(row.Key, "")
	isAboutCell := func(c model.Choice) bool { return c.Take != model.ForceValue }
	if !isInsertedTwice || isChosenWhole || !slices.ContainsFunc(r.choices[string(row.Key)], isAboutCell) {
		return
	}

	row.Conflicts, row.Merged = nil, slices.Clone(row.Ours)
	for i := range row.Ours {
		cell := model.Conflict{Kind: model.KindCell, Column: i}
		if _, isChosen := r.choiceFor(row.Key, tablerow.ColumnOf(*row, cell)); isChosen || !sqlcontract.SameCell(row.Ours[i], row.Theirs[i]) {
			row.Conflicts = append(row.Conflicts, cell)
		}
	}
}

// setChosenValues replaces the values that a step writes by those that somebody has chosen without a collision, as for an invalid value.
func (r *resolver) setChosenValues(row *tablerow.Row) (changed bool) {
	for _, choice := range r.choices[string(row.Key)] {
		i := slices.Index(row.Table.Names(row.Table.Values), choice.Column)
		if choice.Take != model.ForceValue || i < 0 || row.Merged == nil {
			continue
		}
		row.Merged = slices.Clone(row.Merged)
		row.Merged[i], changed = choice.Value, true
	}
	return changed
}

// concerns tells whether one of the rows has a choice or an open conflict, or a rule has settled one.
func (r *resolver) concerns(changes []sqlcontract.RowChange) bool {
	if len(r.choices)+len(r.open)+len(r.ruled) == 0 {
		return false
	}
	return slices.ContainsFunc(changes, func(c sqlcontract.RowChange) bool { return r.concernsRow(c.Key) || r.ruled[string(c.Key)] != nil })
}

// concernsRow tells whether a row has a choice or an open conflict.
func (r *resolver) concernsRow(key []byte) bool {
	return r.choices[string(key)] != nil || r.open[string(key)] != nil
}

// choiceFor returns the choice for a cell, or for the whole row if column is "".
func (r *resolver) choiceFor(key []byte, column string) (model.Choice, bool) {
	i := slices.IndexFunc(r.choices[string(key)], func(c model.Choice) bool { return c.Column == column })
	if i < 0 {
		return model.Choice{}, false
	}
	return r.choices[string(key)][i], true
}

// isChosen tells whether somebody has chosen for a cell, or a side for its whole row.
func (r *resolver) isChosen(key []byte, column string) bool {
	decides := func(c model.Choice) bool { return c.Column == column || c.Column == "" && !keepsBoth(c) }
	return slices.ContainsFunc(r.choices[string(key)], decides)
}
