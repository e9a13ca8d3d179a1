package listkey

import (
	"cmp"
	"hash/maphash"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// A survey has what the rows so far say about a table.
type survey struct {
	name     string // see plainName
	columns  []*column
	hasKinds bool // the caller has given them
	rows     int
	seed     maphash.Seed
}

// A key has columns in the order of the table.
type key []*column

func newSurvey(t Table) *survey {
	s := &survey{name: plainName(t.Name), hasKinds: t.Kinds != nil, seed: maphash.MakeSeed()}
	for i, header := range t.Columns {
		c := &column{at: i, name: plainName(header)}
		if s.hasKinds {
			c.kind = t.Kinds[i]
		}
		s.columns = append(s.columns, c)
	}
	return s
}

// add looks at the next row.
func (s *survey) add(cells []string) {
	s.rows++
	findsKinds := !s.hasKinds && s.rows <= surveyedRows
	for i, c := range s.columns {
		if text := strings.TrimSpace(cells[i]); findsKinds && c.kind != Text && text != "" {
			c.kind = c.kind.with(kindOf(text))
		}
		if !c.isOut {
			c.add(cells[i], s.seed)
		}
	}
}

// narrow drops all columns but the best ones, since each needs memory for every row.
func (s *survey) narrow() {
	unique := s.uniqueColumns()
	kept := slices.Concat(unique[:min(len(unique), survivingKeys)], s.parts())
	for _, c := range s.columns {
		if !slices.Contains(kept, c) {
			c.drop()
		}
	}
}

// candidates returns the possible keys of the rows so far, the best one first.
func (s *survey) candidates() []Candidate {
	var likely, others []Candidate
	for _, c := range s.uniqueColumns() {
		translated := s.withLanguage(key{c})
		switch {
		case s.score(c) < likelyScore:
			others = append(others, key{c}.candidate(false))
		case len(translated) > 1:
			likely = append(likely, translated.candidate(true))
			others = append(others, key{c}.candidate(false))
		default:
			likely = append(likely, key{c}.candidate(true))
		}
	}

	if len(likely) == 0 {
		for _, k := range s.combinations() {
			if s.isDeliberate(k) {
				likely = append(likely, s.withLanguage(k).candidate(true))
			} else if k.leads() {
				others = append(others, k.candidate(false))
			}
		}
	}
	all := slices.Concat(likely, others)
	return all[:min(len(all), proposedKeys)]
}

func (k key) candidate(isLikely bool) Candidate {
	found := Candidate{Columns: slicesx.Map(k, func(c *column) int { return c.at }), IsLikely: isLikely}
	for row := range k[0].examples {
		cells := slicesx.Map(k, func(c *column) string { return c.examples[row] })
		found.Examples = append(found.Examples, strings.Join(cells, " / "))
	}
	return found
}

// isUnique tells whether the cells differ in every row.
func (k key) isUnique() bool {
	if slices.ContainsFunc(k, (*column).ascends) {
		return true
	}

	const oddFactor = 0x9e3779b97f4a7c15 // it makes the order of the cells matter
	seen := map[uint64]struct{}{}
	for row := range k[0].hashes {
		var sum uint64
		for _, c := range k {
			sum = sum*oddFactor + c.hashes[row]
		}
		seen[sum] = struct{}{}
		if len(seen) == row {
			return false
		}
	}
	return true
}

// uniqueColumns returns the columns that could be the key alone, the best one first.
func (s *survey) uniqueColumns() []*column {
	var unique []*column
	for _, c := range s.columns {
		if c.canIdentify() && (key{c}).isUnique() {
			unique = append(unique, c)
		}
	}
	slices.SortStableFunc(unique, func(a, b *column) int { return cmp.Compare(s.score(b), s.score(a)) })
	return unique
}

// likelyScore is the score from which a column is a better key than none.
const likelyScore = 50

// score adds up the signs that a column identifies the rows.
func (s *survey) score(c *column) (points int) {
	isFirst := c.at == 0
	if isFirst {
		points = 30
	}
	if s.isOwnIdentifier(c) {
		return points + 100
	}

	switch {
	case ofOthers().MatchString(c.name), c.isProse():
		points -= 30
	case c.kind == UUID:
		points += 60
	case identifyingPart().MatchString(c.name), isFirst && locating().MatchString(c.name):
		points += 40
	case numberingPart().MatchString(c.name):
		points += 25
	}

	isSeries := c.kind == Day && s.rows >= seriesRows
	if c.isCode() || isSeries || c.ascends() {
		points += 20
	}
	if isFirst && s.rows >= SureRows {
		points += 30
	}
	mayBeAccount := !c.ascends() && c.kind != UUID && !isSeries
	if s.hasPostings() && mayBeAccount { // the number of an account comes again with its next payment
		points -= 30
	}
	return points
}

// isOwnIdentifier tells whether a column has a name such as id, or order_id in the table orders.
func (s *survey) isOwnIdentifier(c *column) bool {
	return identifying().MatchString(strings.TrimPrefix(c.name, strings.TrimSuffix(s.name, "s")+"_"))
}

func (s *survey) hasDates() bool {
	return slices.ContainsFunc(s.columns, func(c *column) bool { return c.kind.hasDay() })
}

// hasPostings tells whether the table looks like a journal, which has dates and amounts.
func (s *survey) hasPostings() bool {
	return s.hasDates() && slices.ContainsFunc(s.columns, func(c *column) bool { return c.kind == Amount })
}
