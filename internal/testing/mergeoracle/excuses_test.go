package mergeoracle

import (
	"math"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/ledger"
)

// Each excuse names its ground: a rule of the model of merging, or a released result. A history that the product gets wrong belongs
// in known_test.go, and never here.

// explain looks for a set of whole units that gives the sheet. It returns the best one, with the differences that have no excuse.
func (e *exchange) explain(s sheet) (best knowledge, unexplained []difference) {
	expected := e.target.known.with(e.brought)
	for _, u := range e.decisions.leftOut {
		expected.units[u] = false
	}
	optional := e.optionalUnits()
	for _, u := range optional {
		if e.hasVerdict(u, isExcluded) {
			expected.units[u] = false
		}
	}

	fewest := 0
	for subset := range 1 << len(optional) {
		candidate := expected.clone()
		for i, u := range optional {
			if subset>>i&1 == 1 {
				candidate.units[u] = !candidate.units[u]
			}
		}

		all := differences(candidate, s)
		total := len(all)
		rest := slices.DeleteFunc(all, func(d difference) bool { return e.isExcused(d, candidate, s) })
		if slices.ContainsFunc(e.decisions.accepted, func(u *unit) bool { return !candidate.units[u] }) {
			total = math.MaxInt // a unit that a person has accepted counts as left out only if nothing else explains the sheet
		}
		isBetter := len(rest) < len(unexplained) || len(rest) == len(unexplained) && total < fewest
		if subset == 0 || isBetter {
			best, unexplained, fewest = candidate, rest, total
		}
	}
	return best, unexplained
}

// optionalUnits returns the units that may be in effect or not.
// Released: a unit that one side has left out stays on the other, and an accepted unit that cannot run is excluded.
func (e *exchange) optionalUnits() []*unit {
	disputed := e.disputed()
	all := e.target.known.with(e.brought).list()
	var optional []*unit
	for _, u := range all {
		if slices.Contains(e.decisions.leftOut, u) {
			if e.target.known.units[u] && e.brought.units[u] { // both sides have it, so the choice may have been about a copy
				optional = append(optional, u)
			}
			continue
		}

		isUndecided := slices.Contains(disputed, u) || slices.Contains(e.decisions.accepted, u)
		if isUndecided || slices.ContainsFunc(all, u.missesCopyBy) {
			optional = append(optional, u)
		}
	}
	return optional
}

func (e *exchange) hasVerdict(u *unit, matches func(ledger.Verdict) bool) bool {
	return slices.ContainsFunc(e.result.Verdicts, func(v ledger.Verdict) bool { return e.units[v.Transaction] == u && matches(v) })
}

// isExcused reports whether any excuse applies. A blurred slot has had one in an earlier exchange.
func (e *exchange) isExcused(d difference, k knowledge, s sheet) bool {
	if d.aspect == isAdded && e.isBlurred(slot{d.row, d.column, holds}) { // a choice has set the counter, so its additions no longer sum
		return true
	}
	if e.isBlurred(d.slot) || e.isChosen(d.slot) || e.revisesChoice(d, k) || e.followsLeftOut(d, k) || e.keepsOwnSum(d) {
		return true
	}
	if isConverted(d, k, s) || e.isDroppedKnowingly(d, k, s) || isCopyOfDropped(d, k) {
		return true
	}
	return e.leavesOutChoice(d) || outlivesDiscardedEdit(d, k) || e.isVerdictOfCall(d, k, s)
}

// leavesOutChoice reports whether a chosen value has not arrived, because a person has left out the restated edit that carries it.
// Model: a choice may give up a change, which then stays out as a whole.
func (e *exchange) leavesOutChoice(d difference) bool {
	isNewChoice := d.missing != nil && strings.HasPrefix(d.value, "chosen-") && !e.target.known.knows(d.missing.writer)
	return isNewChoice && slices.ContainsFunc(e.decisions.leftOut, func(u *unit) bool { return u.writesSlot(d.slot) })
}

// isConverted reports whether a token has left with its column, and a backfill has carried it into another one.
// Model: a backfill converts the rows that exist.
func isConverted(d difference, k knowledge, s sheet) bool {
	if d.missing == nil || d.aspect != holds || s.hasColumn(d.column) {
		return false
	}
	l, found := s.lineOf(d.row)
	return found && slices.ContainsFunc(k.inEffect(), func(u *unit) bool {
		return u.fillsFrom == d.column && l.cells[u.fills] == copyPrefix+d.value
	})
}

// outlivesDiscardedEdit reports whether a token is there because a choice has discarded the edit that replaced it, together with its row.
// Another branch has then brought the row back.
// Model: a change that a choice has given up replaces nothing.
func outlivesDiscardedEdit(d difference, k knowledge) bool {
	if d.kind != undoneRemoval || d.row == nil || d.column == nil {
		return false
	}
	replacers := slices.DeleteFunc(k.inEffect(), func(u *unit) bool {
		return u.deletes(d.row) || !slices.ContainsFunc(u.removes, func(f *fact) bool { return f.claim == d.claim })
	})
	isLeftOutReplacer := func(u *unit) bool {
		return !k.units[u] && !u.deletes(d.row) && slices.ContainsFunc(u.removes, func(f *fact) bool { return f.claim == d.claim })
	}
	hasReplacer := len(replacers) > 0 || slices.ContainsFunc(k.list(), isLeftOutReplacer)
	return hasReplacer && !slices.ContainsFunc(replacers, func(u *unit) bool { return !k.hasRulingOn(u) })
}

// isDroppedKnowingly reports whether a token is missing because somebody who had seen it has dropped its column. The drop has not removed the
// fact if the row was deleted at that time, and a choice has brought it back.
// Model: somebody who has seen a value may remove it.
func (e *exchange) isDroppedKnowingly(d difference, k knowledge, s sheet) bool {
	if d.missing == nil || d.aspect != holds || s.hasColumn(d.column) {
		return false
	}
	return slices.ContainsFunc(k.list(), func(u *unit) bool {
		return u.saw[d.missing.writer] && slices.Contains(u.clears, slot{column: d.column})
	})
}

// isCopyOfDropped reports whether a cell has the value that one side has copied, although the other side has replaced it and dropped the column.
// Model: a backfill copies the values that exist when it runs, and an edit belongs to its own column, not to a copy.
func isCopyOfDropped(d difference, k knowledge) bool {
	all := k.list()
	return d.aspect == holds && slices.ContainsFunc(all, func(u *unit) bool {
		knewCell := slices.ContainsFunc(u.removes, func(f *fact) bool { return f.slot == d.slot && (d.missing == nil || f == d.missing) })
		return knewCell && slices.ContainsFunc(all, u.missesCopyBy)
	})
}

// revisesChoice reports whether an earlier choice between two rows with one key is void, because the row that won is left out now.
// Model: a change that is left out has no effect, so it displaces no row.
func (e *exchange) revisesChoice(d difference, k knowledge) bool {
	for a := range k.rulings {
		loser := a.fact.row
		if d.row == nil || loser == nil || loser.key != d.row.key {
			continue
		}

		insertsWinner := func(f *fact) bool { return f.column == nil && f.row != loser && f.row.key == loser.key }
		if slices.ContainsFunc(e.decisions.leftOut, func(u *unit) bool { return slices.ContainsFunc(u.writes, insertsWinner) }) {
			return true
		}
	}
	return false
}

// followsLeftOut reports whether the target stays as it is, because the unit for which a fact was given up or kept elsewhere is left out now.
// It may also keep a value that the source has given up, because it had left out the insertion of its row.
// Released: leaving a unit out holds only on the branch where that was chosen.
func (e *exchange) followsLeftOut(d difference, k knowledge) bool {
	hasRuling := slices.ContainsFunc(k.facts(), func(f *fact) bool {
		_, isRuled := k.rulings[act{unit: f.writer, fact: f}]
		return f.claim == d.claim && isRuled
	})
	isShown := d.missing == nil
	if !hasRuling || slices.Contains(e.target.sheet.claims(), d.claim) != isShown {
		return false
	}
	covers := func(u *unit) bool { return u.covers(d.slot) }
	insertsRow := func(u *unit) bool { return e.target.known.units[u] && u.writesSlot(slot{row: d.row}) }
	return slices.ContainsFunc(e.decisions.leftOut, covers) || isShown && slices.ContainsFunc(e.disputed(), insertsRow)
}

// keepsOwnSum reports whether a counter stays as the target has it, because the target has left out the deletion for which the source gave it up.
// Model: a choice holds, so a deletion that is left out removes no addition.
func (e *exchange) keepsOwnSum(d difference) bool {
	if d.kind != wrongSum {
		return false
	}
	before, found := e.target.sheet.lineOf(d.row)
	isLeftOutDeletion := func(u *unit) bool {
		return (!e.target.known.units[u] || slices.Contains(e.decisions.leftOut, u)) && u.deletes(d.row)
	}
	return found && before.cells[d.column] == d.value && slices.ContainsFunc(slices.Concat(e.target.known.list(), e.decisions.leftOut), isLeftOutDeletion)
}

// isVerdictOfCall reports whether the difference comes from a call of take that has found no row, or another row under its key.
// Model: a call runs again, with the arguments that it had.
func (e *exchange) isVerdictOfCall(d difference, k knowledge, s sheet) bool {
	if d.missing != nil && d.missing.writer.form == asCall {
		_, isReused := s.lineAt(d.row.key)
		bringsRowBack := func(u *unit) bool { return !e.target.sheet.hasRow(d.row) && u.covers(d.slot) }
		return isReused || e.hasVerdict(d.missing.writer, hasOtherEffect) || slices.ContainsFunc(e.decisions.leftOut, bringsRowBack)
	}
	return d.kind == wrongSum && slices.ContainsFunc(k.inEffect(), func(u *unit) bool {
		meantOtherRow := u.namesKey(d.row.key) && !slices.Contains(u.rows(), d.row)
		return u.form == asCall && meantOtherRow
	})
}

// isChosen reports whether a choice was about the slot.
// Model: a choice may give up what it names.
func (e *exchange) isChosen(s slot) bool {
	inPlace := slices.ContainsFunc(e.decisions.places, func(p place) bool { return p.contains(s) })
	return inPlace || e.isAccepted(s)
}

// isAccepted reports whether the slot is at stake in a unit that a person has accepted.
// Released: resolve --accept takes all losses of a unit.
func (e *exchange) isAccepted(s slot) bool {
	return e.decisions.unbounded || slices.ContainsFunc(e.decisions.accepted, func(u *unit) bool { return u.covers(s) })
}

func hasOtherEffect(v ledger.Verdict) bool {
	return v.NoEffect || v.Different
}
