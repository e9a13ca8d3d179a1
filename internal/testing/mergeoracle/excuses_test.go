package mergeoracle

import (
	"slices"

	"github.com/aergo-git/aergo-git/ledger"
)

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
		isBetter := len(rest) < len(unexplained) || len(rest) == len(unexplained) && total < fewest
		if subset == 0 || isBetter {
			best, unexplained, fewest = candidate, rest, total
		}
	}
	return best, unexplained
}

// optionalUnits returns the units that may be in effect or not.
func (e *exchange) optionalUnits() []*unit {
	disputed := e.disputed()
	all := e.target.known.with(e.brought).list()
	var optional []*unit
	for _, u := range all {
		if slices.Contains(e.decisions.leftOut, u) {
			continue
		}

		isUndecided := slices.Contains(disputed, u) || slices.Contains(e.decisions.accepted, u)
		if isUndecided || e.mayBeExcluded(u) || slices.ContainsFunc(all, u.missesCopyBy) {
			optional = append(optional, u)
		}
	}
	return optional
}

func (e *exchange) mayBeExcluded(u *unit) bool {
	return !e.careful && u.isSQL() && e.hasVerdict(u, isExcluded)
}

func (e *exchange) hasVerdict(u *unit, matches func(ledger.Verdict) bool) bool {
	return slices.ContainsFunc(e.result.Verdicts, func(v ledger.Verdict) bool { return e.units[v.Transaction] == u && matches(v) })
}

func (e *exchange) isExcused(d difference, k knowledge, s sheet) bool {
	if e.isBlurred(d.slot) || e.isChosen(d.slot) || e.revisesChoice(d, k) || e.sparesFact(d, k) {
		return true
	}
	return e.isListed(d, k, s) || e.isVerdictOfCall(d, k, s)
}

// revisesChoice reports whether an earlier choice between two rows with one key is void, because the row that won is left out now.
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

// sparesFact reports whether the target keeps a fact that was given up elsewhere, because the unit that caused the loss is left out now.
func (e *exchange) sparesFact(d difference, k knowledge) bool {
	wasGivenUp := slices.ContainsFunc(k.facts(), func(f *fact) bool {
		return f.claim == d.claim && k.rulings[act{unit: f.writer, fact: f}].undone
	})
	if !wasGivenUp || !slices.Contains(e.target.sheet.claims(), d.claim) {
		return false
	}
	return slices.ContainsFunc(e.decisions.leftOut, func(u *unit) bool { return u.covers(d.slot) })
}

// isVerdictOfCall reports whether the difference comes from a call of take that has found no row, or another row under its key.
// Calls keep their verdicts even in a careful merge.
func (e *exchange) isVerdictOfCall(d difference, k knowledge, s sheet) bool {
	if d.missing != nil && d.missing.writer.form == asCall {
		_, isReused := s.lineAt(d.row.key)
		return isReused || e.hasVerdict(d.missing.writer, hasOtherEffect)
	}
	return d.kind == wrongSum && slices.ContainsFunc(k.inEffect(), func(u *unit) bool {
		meantOtherRow := u.namesKey(d.row.key) && !slices.Contains(u.rows(), d.row)
		return u.form == asCall && meantOtherRow
	})
}

// isChosen reports whether a choice was about the slot.
func (e *exchange) isChosen(s slot) bool {
	inPlace := slices.ContainsFunc(e.decisions.places, func(p place) bool { return p.contains(s) })
	return inPlace || e.isAccepted(s)
}

func (e *exchange) isAccepted(s slot) bool {
	return e.decisions.unbounded || slices.ContainsFunc(e.decisions.accepted, func(u *unit) bool { return u.covers(s) })
}

// isListed reports whether a merge that is not careful may cause the difference: SQL that somebody wrote has caused it, and the result says so.
func (e *exchange) isListed(d difference, k knowledge, s sheet) bool {
	if e.careful {
		return false
	}
	if d.row == nil {
		return slices.ContainsFunc(k.list(), func(u *unit) bool { return u.form == asSteps && u.covers(d.slot) && e.mayBeExcluded(u) })
	}

	l, rowIsThere := s.lineOf(d.row)
	if !rowIsThere && d.missing != nil && e.matchedNothing(d.missing.writer) {
		return true
	}
	if !e.listsOverwriteAt(d.row.key) {
		return false
	}
	return slices.ContainsFunc(k.inEffect(), func(u *unit) bool {
		if !rowIsThere {
			return u.isSQL() && u.deletes(d.row)
		}
		value, assigns := u.assigns[slot{d.row, d.column, holds}]
		return u.isSQL() && assigns && (d.column.kind == counterColumn || value == l.cells[d.column])
	})
}

func (e *exchange) matchedNothing(u *unit) bool {
	return u.isSQL() && e.hasVerdict(u, hasOtherEffect)
}

func hasOtherEffect(v ledger.Verdict) bool {
	return v.NoEffect || v.Different
}

func (e *exchange) listsOverwriteAt(key int) bool {
	return slices.ContainsFunc(e.result.Overwritten, func(r ledger.RowDiff) bool { return r.Table == "t" && number(text(r.Key[0])) == key })
}
