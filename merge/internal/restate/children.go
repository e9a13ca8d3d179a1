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

// Two rows with the same generated id are different records. If a choice keeps one of them, the references to the other one silently
// point to it. This file turns that into a conflict. Plan.checkCollisions does so for a merge by cell.
// Any other integer key may have been generated too, as by the SQLite file of an import. There a person can accept the conflict.

// A chosenRow is such a choice.
type chosenRow struct {
	step *incoming.Step
	take model.Side

	mayBeOneRow bool // its key is no identity column
}

// noteChosenRow remembers a choice if it is between two rows with one number.
func (r *Restater) noteChosenRow(e *incoming.Step, row tablerow.Row, conflict model.Conflict, choice model.Choice) {
	switch {
	case conflict.Kind == model.KindKey && sqlcontract.HasIdentityKey(row.Table):
		r.chosenRows[string(row.Key)] = chosenRow{step: e, take: choice.Take}
	case row.SharesNumber():
		r.chosenRows[string(row.Key)] = chosenRow{step: e, take: choice.Take, mayBeOneRow: true}
	}
}

// findTakenNumber finds a waiting import whose new row in a table without a key has the number of another new row. A choice between
// the two would lose one of them, so the conflict is about the whole import.
func (r *Restater) findTakenNumber(e *incoming.Step, x *effects.Effect) (f finding.Finding, isFound bool) {
	isTaken := func(row tablerow.Row) bool { return tablerow.IsNumbered(row.Table) && row.SharesNumber() }
	if !r.Terms.IsWaiting || e.Class == incoming.AdHoc || r.accepts[e.Unit] || !slices.ContainsFunc(x.Rows, isTaken) {
		return f, false
	}
	text := "gives a new row the number of another new row of " + r.Terms.Target + "; a repeated import would number it afresh"
	return finding.Finding{Kind: model.Misplaced, Text: text}, true
}

// judgeChildren adds a finding for each step after which rows would refer to another parent than their author meant.
func (r *Restater) judgeChildren() error {
	if len(r.chosenRows) == 0 {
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
	e := r.Source.Steps[o.Transaction.ID()]
	if e == nil || e.Class == incoming.Deployment {
		return nil
	}
	for _, change := range o.Changes {
		_, parents, err := tablerow.NewParentsOf(r.s, change)
		if err != nil {
			return err
		}
		for _, parent := range parents {
			if chosen, ok := r.chosenRows[parent]; ok && chosen.take != model.Theirs {
				return r.addWrongParent(e, change.Key, parent)
			}
		}
	}
	return nil
}

// judgeChildrenOfTarget judges the steps whose rows a choice has put in the place of the target's.
func (r *Restater) judgeChildrenOfTarget() error {
	seen, head, err := r.Target.States(r.in.Picks[0].Block)
	if err != nil {
		return err
	}
	replacers, contracts := map[string]*incoming.Step{}, map[string]bool{}
	for key, chosen := range r.chosenRows {
		if chosen.take == model.Theirs {
			replacers[key] = chosen.step
			contracts[chosen.step.Contract()] = true
		}
	}

	judgeRow := func(key, _, value []byte) error {
		_, parents, err := tablerow.NewParentsOf(r.s, sqlcontract.RowChange{Key: key, New: value})
		if err != nil {
			return err
		}
		for _, parent := range parents {
			if e := replacers[parent]; e != nil && replacers[string(key)] == nil {
				delete(replacers, parent)
				return r.addWrongParent(e, key, parent)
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

func (r *Restater) addWrongParent(e *incoming.Step, child []byte, parent string) error {
	childTable, _, err := tablerow.SplitKey(child)
	if err != nil {
		return err
	}
	parentTable, key, err := tablerow.SplitKey([]byte(parent))
	if err != nil {
		return err
	}
	if r.chosenRows[parent].mayBeOneRow {
		text := fmt.Sprintf("would let a row of %s refer to the other side's row of %s with the key %s, which is right only if both mean one thing",
			childTable, parentTable, tablerow.KeyText(key))
		r.Judge.Add(e, finding.Finding{Kind: model.Stale, Text: text})
		return nil
	}
	text := fmt.Sprintf("would let a row of %s refer to the wrong row of %s, because each side has its own row with the key %s",
		childTable, parentTable, tablerow.KeyText(key))
	r.Judge.Add(e, finding.Finding{Kind: model.Misplaced, Text: text})
	return nil
}
