package merge

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Two rows that have one number of an identity column are different things. A choice keeps one of them, and the rows that refer to
// the other one would then refer to it. This file turns that into a conflict. Plan.checkCollisions does so for a merge by cell.
// Any other integer key may have been generated too, as by the SQLite file of an import. There a person can accept the conflict.

// A chosenRow is such a choice.
type chosenRow struct {
	step *step
	take Side

	mayBeOneRow bool // its key is no identity column
}

// noteChosenRow remembers a choice if it is between two rows with one number.
func (r *restater) noteChosenRow(e *step, row Row, conflict Conflict, choice Choice) {
	switch {
	case conflict.Kind == KindKey && sqlcontract.HasIdentityKey(row.Table):
		r.chosenRows[string(row.Key)] = chosenRow{step: e, take: choice.Take}
	case row.sharesNumber():
		r.chosenRows[string(row.Key)] = chosenRow{step: e, take: choice.Take, mayBeOneRow: true}
	}
}

// sharesNumber tells whether the sides have inserted rows with different values under one integer key.
func (r Row) sharesNumber() bool {
	isInsertedByBoth := r.Base == nil && r.Ours != nil && r.Theirs != nil
	return isInsertedByBoth && len(r.Conflicts) > 0 && hasIntegerKey(r.Table)
}

func hasIntegerKey(t *sqlcontract.Table) bool {
	return len(t.Key) == 1 && t.Columns[t.Key[0]].Type == "INTEGER"
}

// findTakenNumber finds a waiting import whose new row in a table without a key has the number of another new row. A choice between
// the two would lose one of them, so the conflict is about the whole import.
func (r *restater) findTakenNumber(e *step, x *effect) (f Finding, isFound bool) {
	isTaken := func(row Row) bool { return isNumbered(row.Table) && row.sharesNumber() }
	if !r.terms.IsWaiting || e.class == adHoc || r.accepts[e.unit] || !slices.ContainsFunc(x.rows, isTaken) {
		return f, false
	}
	text := "gives a new row the number of another new row of " + r.terms.Target + "; a repeated import would number it afresh"
	return Finding{Kind: Misplaced, Text: text}, true
}

// noteSharedNumber rules out a merge by cell if a new row shares its number and may have children, which that merge does not check.
func (j *judge) noteSharedNumber(s *sqlcontract.Session, row Row) error {
	if j.reusesKey || !row.sharesNumber() {
		return nil
	}
	contract, err := contractIn(s, row.Contract)
	if contract == nil {
		return err
	}
	refersToIt := func(k sqlcontract.ForeignKey) bool { return strings.EqualFold(k.Parent, row.Table.Name) }
	j.reusesKey = slices.ContainsFunc(contract.Tables, func(t *sqlcontract.Table) bool {
		return slices.ContainsFunc(sqlcontract.ForeignKeys(t), refersToIt)
	})
	return nil
}

// judgeChildren adds a finding for each step after which rows would refer to another parent than their author meant.
func (r *restater) judgeChildren() error {
	if len(r.chosenRows) == 0 {
		return nil
	}
	for _, o := range r.script.Outcomes {
		if err := r.judgeNewChildren(o); err != nil {
			return err
		}
	}
	return r.judgeChildrenOfTarget()
}

// judgeNewChildren judges a step that may refer to a row which a choice has left out.
func (r *restater) judgeNewChildren(o Outcome) error {
	e := r.steps[o.Transaction.ID()]
	if e == nil || e.class == deployment {
		return nil
	}
	for _, change := range o.Changes {
		_, parents, err := newParentsOf(r.s, change)
		if err != nil {
			return err
		}
		for _, parent := range parents {
			if chosen, ok := r.chosenRows[parent]; ok && chosen.take != Theirs {
				return r.addWrongParent(e, change.Key, parent)
			}
		}
	}
	return nil
}

// judgeChildrenOfTarget judges the steps whose rows a choice has put in the place of the target's.
func (r *restater) judgeChildrenOfTarget() error {
	seen, head, err := r.target.states(r.in.Picks[0].Block)
	if err != nil {
		return err
	}
	replacers, contracts := map[string]*step{}, map[string]bool{}
	for key, chosen := range r.chosenRows {
		if chosen.take == Theirs {
			replacers[key] = chosen.step
			contracts[chosen.step.contract()] = true
		}
	}

	judgeRow := func(key, _, value []byte) error {
		_, parents, err := newParentsOf(r.s, sqlcontract.RowChange{Key: key, New: value})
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

func (r *restater) addWrongParent(e *step, child []byte, parent string) error {
	childTable, _, err := tableOfRow(child)
	if err != nil {
		return err
	}
	parentTable, key, err := tableOfRow([]byte(parent))
	if err != nil {
		return err
	}
	if r.chosenRows[parent].mayBeOneRow {
		text := fmt.Sprintf("would let a row of %s refer to the other side's row of %s with the key %s, which is right only if both mean one thing",
			childTable, parentTable, keyText(key))
		r.add(e, Finding{Kind: Stale, Text: text})
		return nil
	}
	text := fmt.Sprintf("would let a row of %s refer to the wrong row of %s, because each side has its own row with the key %s",
		childTable, parentTable, keyText(key))
	r.add(e, Finding{Kind: Misplaced, Text: text})
	return nil
}
