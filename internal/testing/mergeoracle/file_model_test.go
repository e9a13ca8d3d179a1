package mergeoracle

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// A spot is a cell of a tracked file, by identities that no rename and no new key changes. Without a row it has the name of a column, and
// without a column as well that of the table. A row exists as long as its tag does.
type spot struct{ table, row, column string }

const (
	tagName    = "tag"
	priceName  = "price"
	parentName = "parent" // its value is the tag of the parent
)

func (s spot) tag() spot     { return spot{s.table, s.row, tagName} }
func (s spot) heading() spot { return spot{s.table, "", s.column} }

func (s spot) String() string { return fmt.Sprintf("%s[%s].%s", s.table, s.row, s.column) }

func compareSpots(a, b spot) int { return cmp.Compare(a.String(), b.String()) }

// An assertion is a value that somebody has written to a spot.
type assertion struct {
	spot
	value      string
	isBackfill bool // a migration has computed it, so it may go with its row or column
}

// A retraction removes an assertion that its author has seen.
type retraction struct{ of *assertion }

// An intention is what a person has meant with one commit, or with the choices in one merge.
type intention struct {
	asserts  []*assertion
	retracts []*retraction
	revokes  []*retraction // a choice has kept what they remove

	saw    intentions // what its author knew; nil for choices
	step   int
	branch string // empty for choices
	blocks string // the range that picks the commit
}

// touched returns the assertions that the intention makes, removes or restores.
func (i *intention) touched() []*assertion {
	all := slices.Clone(i.asserts)
	for _, r := range slices.Concat(i.retracts, i.revokes) {
		all = append(all, r.of)
	}
	return all
}

// intentions are all that a branch has received, in no meaningful order.
type intentions []*intention

func (known intentions) without(others intentions) intentions {
	return slices.DeleteFunc(slices.Clone(known), func(i *intention) bool { return slices.Contains(others, i) })
}

func (known intentions) with(others ...*intention) intentions {
	return slices.Concat(known, intentions(others).without(known))
}

func (known intentions) assertionsAbout(row string) []*assertion {
	var all []*assertion
	for _, i := range known {
		all = append(all, i.asserts...)
	}
	return slices.DeleteFunc(all, func(a *assertion) bool { return a.row != row })
}

// retractions returns those that no choice has revoked.
func (known intentions) retractions() []*retraction {
	var all, revoked []*retraction
	for _, i := range known {
		all = append(all, i.retracts...)
		revoked = append(revoked, i.revokes...)
	}
	return slices.DeleteFunc(all, func(r *retraction) bool { return slices.Contains(revoked, r) })
}

// standing returns the assertions that nobody has retracted. A spot has several if people have written it without seeing each other's value.
func (known intentions) standing() map[spot][]*assertion {
	skipped := map[*assertion]bool{}
	for _, r := range known.retractions() {
		skipped[r.of] = true
	}

	bySpot := map[spot][]*assertion{}
	for _, i := range known {
		for _, a := range i.asserts {
			if !skipped[a] {
				bySpot[a.spot] = append(bySpot[a.spot], a)
			}
			skipped[a] = true
		}
	}
	return bySpot
}

// A mismatch is a spot in which a file does not show what people have meant.
type mismatch struct {
	spot
	lacking []*assertion
	surplus string
}

// mismatches compares a file with the standing assertions.
func (known intentions) mismatches(f fileContent) []mismatch {
	standing := known.standing()
	spots := slices.AppendSeq(slices.Collect(maps.Keys(standing)), maps.Keys(f.values))
	slices.SortFunc(spots, compareSpots)

	var list []mismatch
	for _, s := range slices.Compact(spots) {
		m := mismatch{spot: s, surplus: f.values[s]}
		for _, a := range standing[s] {
			switch {
			case a.value == f.values[s]:
				m.surplus = ""
			case !f.has(s) && isTagAlone(s, spots, standing):
			case f.has(s) || !known.mayLack(f, a):
				m.lacking = append(m.lacking, a)
			}
		}
		if len(m.lacking) > 0 || m.surplus != "" {
			list = append(list, m)
		}
	}
	return list
}

// isTagAlone reports whether only the tag of a row still stands. Two rows with one text key have the same tag, so a choice between them has
// retracted all but that.
func isTagAlone(s spot, spots []spot, standing map[spot][]*assertion) bool {
	isOtherCell := func(other spot) bool { return other != s && other.tag() == s && len(standing[other]) > 0 }
	return s.row != "" && s.column == tagName && !slices.ContainsFunc(spots, isOtherCell)
}

// commits returns the intentions that are no choices.
func (known intentions) commits() intentions {
	return slices.DeleteFunc(slices.Clone(known), (*intention).isChoice)
}

func (i *intention) isChoice() bool { return i.branch == "" }

// onlyChoicesDemand reports whether a mismatch costs no commit its work: the file shows a value that only a choice has given up or another
// choice has kept, or it lacks one that only a choice has brought back.
func (known intentions) onlyChoicesDemand(m mismatch) bool {
	standing := known.commits().standing()[m.spot]
	isSurplus := func(a *assertion) bool { return a.spot == m.spot && a.value == m.surplus }
	wasChosen := slices.ContainsFunc(known, func(i *intention) bool { return i.isChoice() && slices.ContainsFunc(i.asserts, isSurplus) })
	isShown := wasChosen || slices.ContainsFunc(standing, isSurplus)
	losesWork := slices.ContainsFunc(m.lacking, func(a *assertion) bool { return slices.Contains(standing, a) })
	return !losesWork && (isShown || len(m.lacking) > 0)
}

// outlivesDeletion reports whether a choice has kept the row of a surplus value, and the value is removed only by deletions of that row whose
// authors had not seen the choice.
func (known intentions) outlivesDeletion(m mismatch) bool {
	isOfRow := func(r *retraction) bool { return r.of.spot == m.tag() }
	removesValue := func(r *retraction) bool { return r.of.spot == m.spot && r.of.value == m.surplus }
	keepsRow := func(i *intention) bool { return slices.ContainsFunc(i.revokes, isOfRow) }

	stands := func(i *intention) bool {
		isOverruled := !i.isChoice() && slices.ContainsFunc(i.retracts, isOfRow) && !slices.ContainsFunc(i.saw, keepsRow)
		return slices.ContainsFunc(i.retracts, removesValue) && !isOverruled
	}
	return slices.ContainsFunc(known, keepsRow) && !slices.ContainsFunc(known, stands)
}

// hasRetractedBlindly reports whether a branch has picked the removal of a value that it has never had.
func (known intentions) hasRetractedBlindly(s spot, value string) bool {
	isValue := func(a *assertion) bool { return a.spot == s && a.value == value }
	hasHad := slices.ContainsFunc(known, func(i *intention) bool { return slices.ContainsFunc(i.asserts, isValue) })
	return !hasHad && known.hasRetracted(s, value)
}

func (known intentions) hasRetracted(s spot, value string) bool {
	return slices.ContainsFunc(known.retractions(), func(r *retraction) bool { return r.of.spot == s && r.of.value == value })
}

// mayLack reports whether a file may have nothing in the spot of an assertion. A new name goes with a column that somebody has dropped. A
// backfill goes with its column or row, and a row that a choice brings back has none.
func (known intentions) mayLack(f fileContent, a *assertion) bool {
	if a.row == "" {
		return slices.ContainsFunc(known, func(i *intention) bool { return i.drops(a.spot) })
	}
	isBack := slices.ContainsFunc(known, func(i *intention) bool {
		return slices.ContainsFunc(i.revokes, func(r *retraction) bool { return r.of.spot == a.tag() })
	})
	return a.isBackfill && (isBack || !f.has(a.tag()) || !f.has(a.heading()))
}

func (m mismatch) failure() error {
	if len(m.lacking) > 0 {
		return failf(lostWork, "%s lacks %s, and shows %q", m.spot, m.lacking[0].value, m.surplus)
	}
	return failf(undoneRemoval, "%s shows %s", m.spot, m.surplus)
}

// adopt returns the intention of somebody who has chosen what the file shows in these spots. written has all assertions of the history.
func (known intentions) adopt(f fileContent, chosen []mismatch, written []*assertion) *intention {
	choice := &intention{}
	for _, m := range chosen {
		givenUp := m.lacking
		if m.row != "" && !f.has(m.tag()) {
			givenUp = known.assertionsAbout(m.row)
		}
		for _, a := range givenUp {
			choice.retracts = append(choice.retracts, &retraction{a})
		}
		if i := slices.IndexFunc(written, func(a *assertion) bool { return a.spot == m.spot && a.value == m.surplus }); i >= 0 {
			choice.asserts = append(choice.asserts, written[i])
		}
	}
	for _, r := range known.retractions() {
		if slices.Contains(choice.asserts, r.of) {
			choice.revokes = append(choice.revokes, r)
		}
	}
	return choice
}

// interferes reports whether a change of one assertion gives a reason to ask about a concurrent change of another one.
func (a *assertion) interferes(b *assertion) bool {
	isSameRow := a.row != "" && a.row == b.row
	switch {
	case a.column == tagName && b.column == parentName:
		return b.value == a.row
	case a.table != b.table:
		return false
	case isSameRow:
		return a.column == b.column || a.column == tagName || a.table == logTable // a row without a key may have moved
	}
	return a.row == "" && a.spot == b.spot
}

// collidesWith reports whether two concurrent intentions are not disjoint. The same migration on both sides is one intention.
func (i *intention) collidesWith(other *intention) bool {
	for _, a := range i.touched() {
		for _, b := range other.touched() {
			if !i.agreesAbout(a, other) && (a.interferes(b) || b.interferes(a)) {
				return true
			}
		}
	}
	return i.dropsColumnOf(other) || other.dropsColumnOf(i)
}

// agreesAbout reports whether both intentions give the spot of an assertion the same value.
func (i *intention) agreesAbout(a *assertion, other *intention) bool {
	return a.column != tagName && i.valueOf(a.spot) != "" && i.valueOf(a.spot) == other.valueOf(a.spot)
}

// valueOf returns what the intention writes to a spot, or "".
func (i *intention) valueOf(s spot) string {
	for _, a := range i.asserts {
		if a.spot == s {
			return a.value
		}
	}
	return ""
}

// dropsColumnOf reports whether the intention drops a column to which another one writes.
func (i *intention) dropsColumnOf(other *intention) bool {
	return slices.ContainsFunc(other.asserts, func(a *assertion) bool { return i.drops(a.heading()) })
}

func (i *intention) drops(heading spot) bool {
	retractsName := slices.ContainsFunc(i.retracts, func(r *retraction) bool { return r.of.spot == heading })
	return retractsName && i.valueOf(heading) == ""
}

// buildsOnMoreThan reports whether the intention changes a value, or uses a row or a column, that a file does not have.
func (i *intention) buildsOnMoreThan(f fileContent) bool {
	lacks := func(s spot) bool { return !f.has(s) && i.valueOf(s) == "" }
	for _, a := range i.asserts {
		lacksParent := a.column == parentName && a.row != "" && lacks(spot{customerTable, a.value, tagName})
		if lacksParent || a.row != "" && (lacks(a.tag()) || lacks(a.heading())) {
			return true
		}
	}
	return slices.ContainsFunc(i.retracts, func(r *retraction) bool { return f.values[r.of.spot] != r.of.value })
}
