package lists

import (
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// A side has removed some lines and added others. This file finds the successor of a removed line: the added one that is its correction.
//
// The name of a line is the shortest run of its first cells that no other line of the base begins with. A successor is beyond doubt if it is the
// only new line with that name and has kept most cells, or if it differs in nothing but a slip of the pen. Any other line that resembles the old
// one is a doubtful successor, about which somebody must decide.

// maxComparisons bounds the search for doubtful successors, which compares each open line with each new one.
const maxComparisons = 5_000_000

// An entry is a line that a side has removed or added.
type entry struct {
	key   string
	cells []any
	texts []string // of the compared cells

	successor  *entry // of a removed line
	isDoubtful bool   // its successor is
	isTaken    bool   // an added line is a successor
	isPaired   bool   // it is in a pair
	isTwin     bool   // the other side has added an equal line
}

func (e *entry) row() []any {
	if e == nil {
		return nil
	}
	return e.cells
}

// A pair has the versions of a line that both sides have changed, or without a base added. A side that has deleted it has nil.
type pair struct {
	base, ours, theirs *entry
	isDoubtful         bool
}

// edits has what one side has done, by state key. A changed row is both removed and added.
type edits struct{ removed, added map[string]*entry }

func (e *edits) add(key string, c change) {
	if e.removed == nil {
		e.removed, e.added = map[string]*entry{}, map[string]*entry{}
	}
	if c.old != nil {
		e.removed[key] = &entry{key: key, cells: c.old}
	}
	if c.new != nil {
		e.added[key] = &entry{key: key, cells: c.new}
	}
}

// noteUpdate notes that the row under a key is still the same line, if there is one.
func (e *edits) noteUpdate(key string) {
	if e.removed[key] != nil && e.added[key] != nil {
		e.removed[key].succeedBy(e.added[key])
	}
}

func (e *entry) succeedBy(successor *entry) { e.successor, successor.isTaken = successor, true }

// open returns the added lines that are no successors yet.
func (e *edits) open() []*entry {
	return slices.DeleteFunc(sortedEntries(e.added), func(e *entry) bool { return e.isTaken })
}

func (e *edits) unpaired() []*entry {
	return slices.DeleteFunc(sortedEntries(e.added), func(e *entry) bool { return e.isPaired })
}

// A matching pairs the lines of two sides.
type matching struct {
	ours, theirs edits
	compared     []int // the cells by which lines resemble those of the base
	inBoth       []int // the cells in which twins are equal
	scanBase     func(visit func(row []any)) error

	// How many lines of the base have the first cells, or one cell, of a removed line:
	beginnings map[string]int
	cells      map[placedText]int

	comparisons int
}

type placedText struct {
	place int
	text  string
}

// pairs returns the lines that the steps would leave twice, or would bring back.
func (m *matching) pairs() ([]pair, error) {
	sides := []*edits{&m.ours, &m.theirs}
	for _, side := range sides {
		for _, e := range slices.Concat(sortedEntries(side.removed), sortedEntries(side.added)) {
			e.texts = textsOf(e.cells, m.compared)
		}
		side.matchRenumbered()
	}
	pairs := m.pairTwins()

	contested := slices.DeleteFunc(sortedEntries(m.ours.removed), func(e *entry) bool { return m.theirs.removed[e.key] == nil })
	if len(contested) == 0 {
		return pairs, nil
	}
	if err := m.countInBase(); err != nil {
		return nil, err
	}
	for _, side := range sides {
		m.matchByName(side)
		if err := m.matchByLikeness(side, contested); err != nil {
			return nil, err
		}
	}

	for _, ours := range contested {
		if p, isNeeded := pairOf(ours, m.theirs.removed[ours.key]); isNeeded {
			pairs = append(pairs, p)
		}
	}
	return pairs, nil
}

// pairOf returns the pair for a line that both sides have removed. It is not needed if the steps merge the line, or its correction is a twin.
func pairOf(ours, theirs *entry) (p pair, isNeeded bool) {
	p = pair{base: ours, ours: ours.successor, theirs: theirs.successor, isDoubtful: ours.isDoubtful || theirs.isDoubtful}
	if p.ours != nil && p.ours.isTwin || p.theirs != nil && p.theirs.isTwin {
		return p, false
	}
	if p.theirs == nil {
		return p, p.ours != nil
	}
	p.theirs.isPaired = true
	isUpdatedByBoth := p.ours != nil && p.ours.key == ours.key && p.theirs.key == ours.key && !p.isDoubtful
	return p, !isUpdatedByBoth
}

// textsOf returns some cells as texts. A file does not tell NULL from an empty text.
func textsOf(row []any, cells []int) []string {
	texts := make([]string, len(cells))
	for n, i := range cells {
		if row[i] != nil {
			texts[n] = sqlvalue.CellText(row[i])
		}
	}
	return texts
}

func joined(texts ...string) string {
	var all strings.Builder
	for _, text := range texts {
		all.WriteString(strconv.Itoa(len(text)) + ":" + text)
	}
	return all.String()
}

// matchRenumbered finds the lines that have only got another number, as after an earlier merge.
func (e *edits) matchRenumbered() {
	byValues := map[string][]*entry{}
	for _, added := range e.open() {
		values := joined(added.texts...)
		byValues[values] = append(byValues[values], added)
	}
	for _, removed := range sortedEntries(e.removed) {
		values := joined(removed.texts...)
		if equal := byValues[values]; removed.successor == nil && len(equal) > 0 {
			removed.succeedBy(equal[0])
			byValues[values] = equal[1:]
		}
	}
}

// pairTwins pairs equal new lines, one of each side. Those that have one number too need no pair.
func (m *matching) pairTwins() (pairs []pair) {
	valuesOf := func(e *entry) string { return joined(textsOf(e.cells, m.inBoth)...) }
	byValues := map[string][]*entry{}
	for _, ours := range m.ours.open() {
		values := valuesOf(ours)
		if theirs := m.theirs.added[ours.key]; theirs != nil && !theirs.isTaken && valuesOf(theirs) == values {
			ours.isTwin, theirs.isTwin, theirs.isPaired = true, true, true
			continue
		}
		byValues[values] = append(byValues[values], ours)
	}

	for _, theirs := range m.theirs.open() {
		values := valuesOf(theirs)
		if equal := byValues[values]; !theirs.isTwin && len(equal) > 0 {
			equal[0].isTwin, theirs.isTwin, theirs.isPaired = true, true, true
			pairs = append(pairs, pair{ours: equal[0], theirs: theirs})
			byValues[values] = equal[1:]
		}
	}
	return pairs
}

// beginningsOf returns a text for the first cell of a line, one for its first two cells, and so on. Only the first few cells can be a name.
func beginningsOf(texts []string) []string {
	const longestName = 8
	beginnings := make([]string, min(len(texts), longestName))
	for i := range beginnings {
		beginnings[i] = joined(texts[:i+1]...)
	}
	return beginnings
}

func (m *matching) countInBase() error {
	m.beginnings, m.cells = map[string]int{}, map[placedText]int{}
	for _, e := range slices.Concat(sortedEntries(m.ours.removed), sortedEntries(m.theirs.removed)) {
		for _, beginning := range beginningsOf(e.texts) {
			m.beginnings[beginning] = 0
		}
		for i, text := range e.texts {
			m.cells[placedText{i, text}] = 0
		}
	}

	return m.scanBase(func(row []any) {
		texts := textsOf(row, m.compared)
		for _, beginning := range beginningsOf(texts) {
			if count, isWanted := m.beginnings[beginning]; isWanted {
				m.beginnings[beginning] = count + 1
			}
		}
		for i, text := range texts {
			if count, isWanted := m.cells[placedText{i, text}]; isWanted {
				m.cells[placedText{i, text}] = count + 1
			}
		}
	})
}

// nameOf returns the name of a removed line, or "" if it has none.
func (m *matching) nameOf(removed *entry) string {
	for i, beginning := range beginningsOf(removed.texts) {
		if m.beginnings[beginning] == 1 && removed.texts[i] != "" {
			return beginning
		}
	}
	return ""
}

// matchByName gives each removed line the only new line with its name, if that has kept most cells.
func (m *matching) matchByName(side *edits) {
	byBeginning := map[string][]*entry{}
	for _, added := range side.open() {
		for _, beginning := range beginningsOf(added.texts) {
			if m.beginnings[beginning] == 1 {
				byBeginning[beginning] = append(byBeginning[beginning], added)
			}
		}
	}

	for _, removed := range sortedEntries(side.removed) {
		namesakes := byBeginning[m.nameOf(removed)]
		if removed.successor != nil || len(namesakes) != 1 {
			continue
		}
		if l := m.compare(removed, namesakes[0]); l.other <= 1 || l.kept() > l.other {
			removed.succeedBy(namesakes[0])
		}
	}
}

// matchByLikeness gives each contested line that has no successor yet the new line that resembles it most. It gets none if that is a twin, which
// is then the correction that both sides have made.
func (m *matching) matchByLikeness(side *edits, contested []*entry) error {
	var own, twins []*entry
	for _, added := range side.open() {
		if added.isTwin {
			twins = append(twins, added)
		} else {
			own = append(own, added)
		}
	}

	for _, e := range contested {
		removed := side.removed[e.key]
		if removed.successor != nil {
			continue
		}
		best, likeness, rivals := m.mostAlike(removed, own)
		if best != nil {
			twin, ofTwin, _ := m.mostAlike(removed, twins)
			if twin == nil || ofTwin.rank() < likeness.rank() {
				removed.succeedBy(best)
				removed.isDoubtful = rivals > 0 || !likeness.isSlip()
			}
		}
		if m.comparisons > maxComparisons {
			return errUnmatched
		}
	}
	return nil
}

// mostAlike returns the one of some new lines that resembles a removed line most, or nil. rivals counts the others that resemble it.
func (m *matching) mostAlike(removed *entry, added []*entry) (best *entry, most likeness, rivals int) {
	m.comparisons += len(added)
	name := m.nameOf(removed)
	for _, e := range added {
		if e.isTaken {
			continue
		}
		l := m.compare(removed, e)
		hasName := name != "" && l.equal > 0 && strings.HasPrefix(joined(e.texts...), name)
		if !hasName && !l.resembles() {
			continue
		}
		if best != nil {
			rivals++
		}
		if best == nil || l.rank() > most.rank() {
			best, most = e, l
		}
	}
	return best, most, rivals
}

// A likeness counts the cells of two lines, without those that are empty in both.
type likeness struct {
	equal, misspelled, other int
	keepsOwnCell             bool // one that no other line of the base has
}

func (m *matching) compare(removed, added *entry) (l likeness) {
	for i, old := range removed.texts {
		switch new := added.texts[i]; {
		case old == "" && new == "":
			continue
		case old == new:
			l.equal++
		case isMisspelled(old, new):
			l.misspelled++
		default:
			l.other++
			continue
		}
		l.keepsOwnCell = l.keepsOwnCell || m.cells[placedText{i, old}] == 1
	}
	return l
}

func (l likeness) kept() int { return l.equal + l.misspelled }

func (l likeness) rank() int { return 2*l.equal + l.misspelled }

// resembles tells whether the new line may be a correction of the old one.
func (l likeness) resembles() bool {
	return l.keepsOwnCell || l.kept() > 0 && l.other <= 1 || l.kept() > 2*l.other
}

func (l likeness) isSlip() bool {
	return l.misspelled == 1 && l.other == 0 && l.equal > 0 && l.keepsOwnCell
}

// isMisspelled tells whether two texts differ only in letter case, or in two adjacent characters of a longer text. Other digits are no slip.
func isMisspelled(a, b string) bool {
	if strings.EqualFold(strings.TrimSpace(a), strings.TrimSpace(b)) {
		return true
	}
	const (
		mostChanged = 2
		leastKept   = 4
	)
	old, new := []rune(a), []rune(b)
	kept := 0
	for len(old) > 0 && len(new) > 0 && old[0] == new[0] {
		old, new, kept = old[1:], new[1:], kept+1
	}
	for len(old) > 0 && len(new) > 0 && old[len(old)-1] == new[len(new)-1] {
		old, new, kept = old[:len(old)-1], new[:len(new)-1], kept+1
	}
	isShort := len(old) <= mostChanged && len(new) <= mostChanged
	return isShort && kept >= leastKept && !slices.ContainsFunc(old, unicode.IsDigit) && !slices.ContainsFunc(new, unicode.IsDigit)
}
