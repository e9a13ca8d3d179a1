package mergeoracle

import (
	"slices"
	"strings"
)

// checkResult compares the target with the model after the work has arrived, and then lets the model follow the decisions.
func (e *exchange) checkResult() error {
	after, err := e.observe(e.step.branch)
	if kindOf(err) == brokenTable && e.acceptsAnyTable() {
		e.beyondModel = true
		return nil
	}
	if err != nil {
		return err
	}
	arrived, err := e.transactions(e.target.head, after.head)
	if err != nil {
		return err
	}
	e.noteRestated(arrived)

	known, unexplained := e.explain(after.sheet)
	if len(unexplained) > 0 {
		return failureOf(unexplained, after.sheet)
	}
	if err := e.checkChosenValues(after.sheet); err != nil {
		return err
	}
	if err := e.checkBackfills(known, after.sheet); err != nil {
		return err
	}
	if err := e.checkPayments(known, after.bank); err != nil {
		return err
	}

	e.forgetRowsThatBackfillsMissed(after.sheet)
	e.follow(known, after.sheet)
	after.known = known
	e.state[e.step.branch] = after
	return nil
}

func (e *exchange) checkPayments(k knowledge, b bank) error {
	if e.calls == 0 {
		return nil
	}
	if err := b.check(k); err != nil {
		return err
	}
	return b.checkKept(e.target.bank, e.source.bank)
}

func (e *exchange) acceptsAnyTable() bool {
	return e.decisions.unbounded || slices.ContainsFunc(e.decisions.accepted, func(u *unit) bool { return u.rebuilds })
}

func failureOf(found []difference, s sheet) error {
	var texts []string
	for _, d := range found {
		texts = append(texts, d.text)
	}
	return failf(found[0].kind, "%s\nThe table is:\n%s", strings.Join(texts, "\n"), s.csv())
}

// checkChosenValues fails unless the sheet has what each conflict showed for the chosen side.
func (e *exchange) checkChosenValues(s sheet) error {
	places := e.placesApartFromUnits()
	for i, p := range places {
		if slices.ContainsFunc(places[i+1:], p.overlaps) {
			continue
		}

		l, found := s.lineAt(p.key)
		if found && l.tag == p.goneTag {
			return failf(wrongChoice, "row %d is there, although the chosen side does not have it", p.key)
		}
		for _, h := range s.headings {
			value := p.values[h.column]
			if e.isCurrent(value) && l.cells[h.column] != value && !e.isReplaced(value, l.cells[h.column]) {
				return failf(wrongChoice, "column %s of row %d is %q, although %q was chosen", h.name, p.key, l.cells[h.column], value)
			}
		}
	}
	return nil
}

// placesApartFromUnits returns the chosen places that no choice about a whole unit can have changed again.
func (e *exchange) placesApartFromUnits() []place {
	units := slices.Concat(e.decisions.leftOut, e.decisions.accepted)
	return slices.DeleteFunc(slices.Clone(e.decisions.places), func(p place) bool {
		return e.decisions.unbounded || slices.ContainsFunc(units, func(u *unit) bool { return u.deploys || u.covers(slot{row: &row{key: p.key}}) })
	})
}

func (p place) overlaps(other place) bool {
	return p.key == other.key && (p.column == nil || other.column == nil || p.column == other.column)
}

// isCurrent reports whether a value is a token that one side still has, or a new one. A conflict may also show a token that a later unit replaces.
func (e *exchange) isCurrent(value string) bool {
	if strings.HasPrefix(value, "chosen-") {
		return true
	}
	shown := slices.Concat(e.target.sheet.claims(), e.source.sheet.claims())
	return slices.ContainsFunc(shown, func(c claim) bool { return c.aspect == holds && c.value == value })
}

// isReplaced reports whether somebody who had seen a token has replaced it by a later one.
func (e *exchange) isReplaced(token, later string) bool {
	has := func(facts []*fact, value string) bool {
		return slices.ContainsFunc(facts, func(f *fact) bool { return f.aspect == holds && f.value == value })
	}
	return slices.ContainsFunc(e.target.known.with(e.brought).inEffect(), func(u *unit) bool {
		return has(u.removes, token) && has(u.writes, later)
	})
}

// checkBackfills fails if a backfill or migration that is merged, picked or pushed skips a row that only the target has.
func (e *exchange) checkBackfills(k knowledge, s sheet) error {
	if e.step.command == pullCommand || e.step.command == rebaseCommand {
		return nil
	}

	for _, u := range e.arriving() {
		if u.fills == nil || !k.units[u] {
			continue
		}
		for _, old := range e.target.sheet.lines {
			l, found := s.lineOf(old.row)
			cell := slot{old.row, u.fills, holds}
			isOpen := !found || e.sourceKnows(old.row) || e.isChosen(cell) || e.isBlurred(cell)
			if !isOpen && isSkipped(u, old, l) {
				return failf(wrongConversion, "step %d has not converted %s", u.step, cell)
			}
		}
	}
	return nil
}

// forgetRowsThatBackfillsMissed follows a backfill that arrives while the target has deleted one of its rows. A backfill runs once, so it does not
// convert that row if a choice brings it back later.
func (e *exchange) forgetRowsThatBackfillsMissed(s sheet) {
	for _, u := range e.arriving() {
		u.filled = slices.DeleteFunc(u.filled, func(r *row) bool { return !s.hasRow(r) })
	}
}

func (e *exchange) sourceKnows(r *row) bool {
	return slices.ContainsFunc(e.source.known.facts(), func(f *fact) bool { return f.row == r })
}

func isSkipped(u *unit, before, after line) bool {
	if u.fills.kind == priceColumn {
		return !after.cents && number(after.cells[u.fills]) == after.price
	}
	return before.cells[u.fillsFrom] != "" && after.cells[u.fills] == ""
}
