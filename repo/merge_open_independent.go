package repo

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file applies choices to the conflicts of an earlier plan. That works only for those that the plan has found independent.

// independence is merge.Row.IsIndependent for one conflict.
type independence struct{ OfSides, OfValues bool }

func independenceOf(row merge.Row) independence {
	return independence{OfSides: row.IsIndependent(merge.Ours), OfValues: row.IsIndependent(merge.Value)}
}

// forgetIndependence makes each choice for the conflicts of a result need a new plan.
func (m MergeResult) forgetIndependence() {
	for i := range m.Conflicts {
		m.Conflicts[i].independence = independence{}
	}
}

// A cellName has the state key of a row, and a column or "".
type cellName struct{ Key, Column string }

func byCellName(choices []merge.Choice) map[cellName]merge.Choice {
	named := map[cellName]merge.Choice{}
	for _, c := range choices {
		named[cellName{string(c.Key), c.Column}] = c
	}
	return named
}

// choicesAfter returns the choices that were added to earlier ones. ok is false if one of those was undone or changed.
func choicesAfter(earlier, all []merge.Choice) (later map[cellName]merge.Choice, ok bool) {
	later = byCellName(all)
	for name, was := range byCellName(earlier) {
		if is := later[name]; is.Take != was.Take || !sqlcontract.SameCell(is.Value, was.Value) {
			return nil, false
		}
		delete(later, name)
	}
	return later, len(all) <= merge.MaxChoices
}

// afterIndependent returns the conflicts and side effects that remain after more choices. ok is false if only a plan can tell, or must
// report an error.
func (s signer) afterIndependent(res MergeResult, choices map[cellName]merge.Choice) (_ MergeResult, ok bool) {
	if len(choices) == 0 {
		return res, true
	}
	remaining := make([]Conflict, 0, len(res.Conflicts))
	settled, isOpen := map[cellName]Conflict{}, map[string]bool{}
	for _, c := range res.Conflicts {
		name := cellName{string(c.key), c.Column}
		if _, isChosen := choices[name]; isChosen {
			settled[name] = c
			continue
		}
		remaining = append(remaining, c)
		isOpen[c.Contract] = true
	}
	for name, choice := range choices {
		c, isListed := settled[name]
		if !isListed || !isOpen[c.Contract] || !s.isIndependent(c, choice, res.Target) {
			return res, false
		}
	}

	var effects []SideEffect
	for i, effect := range res.SideEffects {
		stays, isKnown := res.effectCauses[i].staysAfter(choices, settled)
		if !isKnown {
			return res, false
		}
		if stays {
			effects = append(effects, effect)
		}
	}
	res.Conflicts, res.SideEffects, res.effectCauses = remaining, effects, nil
	return res, true
}

// isIndependent tells whether a plan on a target would accept a choice, and would only end its conflict.
func (s signer) isIndependent(c Conflict, choice merge.Choice, target objectstore.Hash) bool {
	if choice.Take == merge.Ours || choice.Take == merge.Theirs {
		return c.independence.OfSides
	}
	column := sqlcontract.Column{Type: c.typ, NotNull: true}
	if choice.Take != merge.Value || !c.independence.OfValues || !column.Takes(choice.Value) {
		return false
	}

	l := s.r.ledger
	block, err := l.History().Read(target)
	if err != nil {
		return false
	}
	state := prolly.Load(l.Nodes(), block.State)
	return !slices.ContainsFunc(s.choosers, func(who objectstore.Account) bool {
		return audit.MayChooseUnder(l.Authority(), state.Get, who, []merge.Choice{choice}) != nil
	})
}

// An effectCause says why a SideEffect is listed.
type effectCause struct {
	Side   merge.Side
	Open   []cellName // the conflicts in the cells that its call has written
	IsLost bool       // see merge.SideEffect
}

func causeOf(e merge.SideEffect) effectCause {
	cause := effectCause{Side: e.Side, IsLost: e.Lost}
	for _, cell := range e.Conflicting {
		row := cell.Row
		for _, c := range row.Conflicts {
			switch {
			case c.Column == merge.WholeRow:
				cause.Open = append(cause.Open, cellName{Key: string(row.Key)})
			case c.Column == cell.Column || cell.Column == merge.WholeRow:
				column := row.Table.Columns[row.Table.Values[c.Column]]
				cause.Open = append(cause.Open, cellName{string(row.Key), column.Name})
			}
		}
	}
	return cause
}

// staysAfter tells whether the side effect is still listed after some choices: if its call has an open conflict, or has lost a value.
func (e effectCause) staysAfter(choices map[cellName]merge.Choice, settled map[cellName]Conflict) (stays, isKnown bool) {
	if len(e.Open) == 0 {
		return true, true
	}
	mayHaveLost := e.IsLost
	for _, name := range e.Open {
		c, isSettled := settled[name]
		isOverruled := choices[name].Take != e.Side
		if !isSettled || isOverruled && !slices.EqualFunc(c.Ours, c.Theirs, sqlcontract.SameCell) {
			return true, true
		}
		mayHaveLost = mayHaveLost || isOverruled
	}
	return false, !mayHaveLost
}
