package mergeoracle

import (
	"fmt"
	"slices"
	"strings"
)

// A difference is a place where a sheet contradicts the model.
type difference struct {
	claim
	kind    failureKind
	text    string
	missing *fact // the fact that the sheet lacks, or nil
}

// differences compares a sheet with the model of its branch.
func differences(k knowledge, s sheet) []difference {
	live := k.live()
	shown := s.claims()

	found := missingFacts(live, shown)
	for _, c := range shown {
		if !slices.ContainsFunc(live, func(f *fact) bool { return f.claim == c }) {
			found = append(found, surplus(k, c))
		}
	}

	for _, l := range s.lines {
		for _, h := range s.headings {
			kind, problem := checkComputed(k, live, l, h.column)
			if problem != "" {
				cell := claim{slot{l.row, h.column, holds}, l.cells[h.column]}
				found = append(found, difference{claim: cell, kind: kind, text: fmt.Sprintf("%s is %q, %s", cell.slot, cell.value, problem)})
			}
		}
	}
	return found
}

func missingFacts(live []*fact, shown []claim) []difference {
	var found []difference
	for _, f := range live {
		wanted := f.claim
		switch f.aspect {
		case isAdded:
			wanted = claim{slot: slot{row: f.row}}
		case isNamed, isRequired:
			if !slices.Contains(shown, claim{slot: slot{column: f.column}}) {
				continue // Nobody misses the name of a column that is gone.
			}
		}

		if !slices.Contains(shown, wanted) {
			text := fmt.Sprintf("%s: %q of step %d is lost", f.slot, f.value, f.writer.step)
			found = append(found, difference{claim: f.claim, kind: lostWork, text: text, missing: f})
		}
	}
	return found
}

// surplus describes a claim of the sheet that is no live fact.
func surplus(k knowledge, c claim) difference {
	if slices.ContainsFunc(k.facts(), func(f *fact) bool { return f.claim == c }) {
		return difference{claim: c, kind: undoneRemoval, text: fmt.Sprintf("%s: %q is there, although it was removed or left out", c.slot, c.value)}
	}
	return difference{claim: c, kind: misplacedValue, text: fmt.Sprintf("%s: nobody wrote %q there", c.slot, c.value)}
}

// checkComputed says what is wrong with a counter, a price or a copy. The text is empty if nothing is.
func checkComputed(k knowledge, live []*fact, l line, c *column) (failureKind, string) {
	switch c.kind {
	case counterColumn:
		return wrongSum, checkCounter(live, l, c)
	case priceColumn:
		return wrongConversion, checkPrice(k, l, c)
	case copyColumn:
		return wrongConversion, checkCopy(k, l, c)
	}
	return "", ""
}

func checkCounter(live []*fact, l line, c *column) string {
	sum := counterStart
	for _, f := range live {
		if f.slot == (slot{l.row, c, isAdded}) {
			sum += number(f.value)
		}
	}

	if number(l.cells[c]) != sum {
		return fmt.Sprintf("but the additions give %d", sum)
	}
	return ""
}

// checkPrice leaves it open whether a migration converts a row that its author never saw, or that a choice has brought back.
func checkPrice(k knowledge, l line, c *column) string {
	migrations := slices.DeleteFunc(k.inEffect(), func(u *unit) bool { return u.fills != c })
	wasSeen := slices.ContainsFunc(migrations, func(u *unit) bool { return slices.Contains(u.filled, l.row) })

	wasRestored := slices.ContainsFunc(k.facts(), func(f *fact) bool {
		_, isRuled := k.rulings[act{unit: f.writer, fact: f}]
		return isRuled && f.slot == slot{row: l.row}
	})

	allowed := []int{l.price, l.price * centsPerUnit}
	switch {
	case l.cents || len(migrations) == 0:
		allowed = allowed[:1]
	case wasSeen && !wasRestored:
		allowed = allowed[1:]
	}

	if !slices.Contains(allowed, number(l.cells[c])) {
		return fmt.Sprintf("and not one of %v", allowed)
	}
	return ""
}

// checkCopy accepts the copy of any token that the column of the backfill has ever had under the key of the line.
func checkCopy(k knowledge, l line, c *column) string {
	units := k.list()
	at := slices.IndexFunc(units, func(u *unit) bool { return u.fills == c })
	if at < 0 {
		return "but no backfill has added this column"
	}

	backfill := units[at]
	copied := strings.TrimPrefix(l.cells[c], copyPrefix)
	if copied == "" && slices.Contains(backfill.filled, l.row) {
		return fmt.Sprintf("although step %d has filled it", backfill.step)
	}

	isOriginal := func(f *fact) bool {
		return f.aspect == holds && f.column == backfill.fillsFrom && f.row.key == l.key && f.value == copied
	}
	if isToken(copied) && copied != l.cells[backfill.fillsFrom] && !slices.ContainsFunc(k.facts(), isOriginal) {
		return "which is no copy of " + slot{l.row, backfill.fillsFrom, holds}.String()
	}
	return ""
}
