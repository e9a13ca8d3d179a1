package restate

import (
	"fmt"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Main adds Ann as customer 7, and the branch adds Bob as customer 7, with an order. If a choice keeps Ann, Bob's order silently refers to her. So
// the restater remembers each choice between two rows with one number, and after the last step this file looks for the children of the row that has
// lost. Plan.checkCollisions does the same for a consistent merge.
//
// Two rows with one value of an identity column are surely different records. Any other integer key may have been generated too, as by the SQLite
// file of an import, but both sides may also mean one thing by it. There a person can accept the conflict, unless the source's row would
// have totals that lack the target's children.

// A numberChoice is a choice between two new rows with one number.
type numberChoice struct {
	step *incoming.Step
	take model.Side

	mayBeOneRow bool // its key is no identity column
}

// noteNumberChoice remembers a choice if it is between two rows with one number.
func (r *Restater) noteNumberChoice(step *incoming.Step, row tablerow.Row, conflict model.Conflict, choice model.Choice) {
	switch {
	case r.Comparer.IsPlaced(row.KeyThere): // the two rows are one, and the choice is only about a cell
	case conflict.Kind == model.KindKey && sqlcontract.HasIdentityKey(row.Table):
		r.numberChoices[string(row.Key)] = numberChoice{step: step, take: choice.Take}
	case row.SharesNumber():
		r.numberChoices[string(row.Key)] = numberChoice{step: step, take: choice.Take, mayBeOneRow: true}
	}
}

// judgeChildren adds a finding for each step after which rows would refer to another parent than their author meant.
func (r *Restater) judgeChildren() error {
	if len(r.numberChoices) == 0 {
		return nil
	}
	for _, o := range r.Script.Outcomes {
		if err := r.judgeNewChildren(o); err != nil {
			return err
		}
	}
	return r.judgeChildrenOfTarget()
}

// judgeNewChildren judges a step that may refer to a row which a choice has left out.
func (r *Restater) judgeNewChildren(o model.Outcome) error {
	step := r.Source.Steps[o.Transaction.ID()]
	if step == nil || step.Class == incoming.Deployment {
		return nil
	}
	for _, change := range o.Changes {
		_, parents, err := tablerow.NewParentsOf(r.session, change)
		if err != nil {
			return err
		}
		for _, parent := range parents {
			if chosen, ok := r.numberChoices[parent]; ok && chosen.take != model.Theirs {
				return r.addWrongParent(step, change.Key, parent)
			}
		}
	}
	return nil
}

// judgeChildrenOfTarget looks for rows that the target has written, and whose parent a choice has replaced by the source's row. The finding is
// about the step that has brought that row.
func (r *Restater) judgeChildrenOfTarget() error {
	seen, head, err := r.Target.States(r.input.Picks[0].Block)
	if err != nil {
		return err
	}
	replacers, contracts := map[string]*incoming.Step{}, map[string]bool{}
	for key, chosen := range r.numberChoices {
		if chosen.take == model.Theirs {
			replacers[key] = chosen.step
			contracts[chosen.step.Contract()] = true
		}
	}

	judgeRow := func(key, _, value []byte) error {
		_, parents, err := tablerow.NewParentsOf(r.session, sqlcontract.RowChange{Key: key, New: value})
		if err != nil {
			return err
		}
		for _, parent := range parents {
			if step := replacers[parent]; step != nil && replacers[string(key)] == nil {
				delete(replacers, parent)
				return r.addWrongParent(step, key, parent)
			}
		}
		return nil
	}
	for _, contract := range slices.Sorted(maps.Keys(contracts)) {
		prefix, err := wire.AppendKey(nil, contract)
		if err != nil {
			return err
		}
		if err := prolly.Diff(seen, head, prefix, wire.KeyPrefixEnd(prefix), judgeRow); err != nil {
			return err
		}
	}
	return nil
}

// addWrongParent adds the finding that a child would refer to the other side's parent.
func (r *Restater) addWrongParent(step *incoming.Step, child []byte, parent string) error {
	childTable, _, err := tablerow.SplitKey(child)
	if err != nil {
		return err
	}
	parentTable, key, err := tablerow.SplitKey([]byte(parent))
	if err != nil {
		return err
	}
	mayAccept, err := r.mayShareChildren(parent)
	if err != nil {
		return err
	}
	if mayAccept {
		text := fmt.Sprintf("would let a row of %s refer to the other side's row of %s with the key %s, which is right only if both mean one thing",
			childTable, parentTable, tablerow.KeyText(key))
		r.Judge.Add(step, finding.Finding{Kind: model.Stale, Text: text})
		return nil
	}
	text := fmt.Sprintf("would let a row of %s refer to the wrong row of %s, because each side has its own row with the key %s",
		childTable, parentTable, tablerow.KeyText(key))
	r.Judge.Add(step, finding.Finding{Kind: model.Misplaced, Text: text})
	return nil
}

// mayShareChildren tells whether a person may accept that the row which has won a choice gets the children of the other one.
func (r *Restater) mayShareChildren(parent string) (bool, error) {
	chosen := r.numberChoices[parent]
	if !chosen.mayBeOneRow || chosen.take != model.Theirs {
		return chosen.mayBeOneRow, nil
	}
	pair, err := r.Pairs.Of(r.session, chosen.step, []byte(parent))
	if err != nil {
		return false, err
	}
	return pair == nil || !pair.IsWrittenByTriggers(), nil
}

// findTakenNumber finds a waiting import whose new row in a table without a key has the number of another new row. A choice between
// the two would lose one of them, so the conflict is about the whole import. A push numbers the lines of a replaced list afresh, see lists.go.
func (r *Restater) findTakenNumber(step *incoming.Step, effect *effects.Effect) (f finding.Finding, isFound bool) {
	if step.Claims.ReplacesList {
		return f, false
	}
	isTaken := func(row tablerow.Row) bool { return tablerow.IsNumbered(row.Table) && row.SharesNumber() }
	if !r.Terms.IsWaiting || step.Class == incoming.AdHoc || r.accepts[step.Unit] || !slices.ContainsFunc(effect.Rows, isTaken) {
		return f, false
	}
	text := "gives a new row the number of another new row of " + r.Terms.Target + "; a repeated import would number it afresh"
	return finding.Finding{Kind: model.Misplaced, Text: text}, true
}
