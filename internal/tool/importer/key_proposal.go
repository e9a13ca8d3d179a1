package importer

import (
	"cmp"
	"context"
	"hash/maphash"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// The key that a script gets is a guess from names alone, see guessKey. This file looks at the values of all columns, for a person to choose.

// A KeyProposal has the columns that could be the key of a new table, because they have a different value in every row.
type KeyProposal struct {
	Candidates []KeyCandidate // the best one first
	Likely     string         // the first candidate, or "" if it is better to number the rows
	Guessed    string         // the key of the draft, or "" if it numbers the rows
}

// A KeyCandidate is a column that could be the key.
type KeyCandidate struct {
	Name     string
	Examples []string
}

// IsGuessed tells whether the draft has the likely key.
func (p *KeyProposal) IsGuessed() bool { return p.Likely == p.Guessed }

// ProposeKeys sets the Proposal of each new table for which the user has named no key, and which has a column that could be one.
func (f *File) ProposeKeys(ctx context.Context) error {
	for _, t := range f.Draft.Tables {
		if t.guessed == "" {
			continue
		}
		candidates, err := f.uniqueColumns(ctx, t)
		if err != nil {
			return err
		}
		if len(candidates) == 0 {
			continue
		}

		t.Proposal = &KeyProposal{}
		for _, c := range candidates[:min(len(candidates), proposedKeys)] {
			t.Proposal.Candidates = append(t.Proposal.Candidates, KeyCandidate{c.Name, c.examples})
		}
		if candidates[0].score() >= likelyScore {
			t.Proposal.Likely = candidates[0].Name
		}
		if !t.Counted() {
			t.Proposal.Guessed = t.Key[0]
		}
	}
	return nil
}

// A keySurvey follows the values of a column for as long as it could be the key.
type keySurvey struct {
	*Column
	table *Table
	at    int // among the columns

	values      keySet
	examples    []string
	hasProse    bool // some value has a blank, or is long
	isUnordered bool // the values are not ascending whole numbers
}

// uniqueColumns returns the columns that could be the key, the best one first.
func (f *File) uniqueColumns(ctx context.Context, t *Table) ([]*keySurvey, error) {
	var list []*keySurvey
	for i := range t.Columns {
		c := &t.Columns[i]
		suitsKey := c.kind() == sqlvalue.Text || c.kind() == sqlvalue.Integer || c.kind() == sqlvalue.UUID || c.kind().HasDay()
		if suitsKey && !c.isAmount() && c.field != numberOfRow {
			list = append(list, &keySurvey{Column: c, table: t, at: i})
		}
	}
	rank := func() {
		list = slices.DeleteFunc(list, (*keySurvey).isQuantity)
		slices.SortStableFunc(list, func(a, b *keySurvey) int { return cmp.Compare(b.score(), a.score()) })
	}

	var rows int64
	err := f.source.scan(t, func(_ int64, row []cell) error {
		rows++
		list = slices.DeleteFunc(list, func(s *keySurvey) bool { return !s.add(row[s.at], rows) })
		if rows == surveyedRows {
			rank()
			list = list[:min(len(list), survivingKeys)]
			if len(list) > 0 && list[0].Name == t.Key[0] { // the draft has checked all its values
				list = list[:1]
				return fault.ErrEnough
			}
		}
		if len(list) == 0 {
			return fault.ErrEnough
		}
		return ctx.Err()
	})
	rank()
	return list, fault.Enough(err)
}

// add looks at the value in the next row, and tells whether the column can still be the key.
func (s *keySurvey) add(v cell, row int64) bool {
	const longestCode = 40
	if v.kind == null || v.text == "" || len(v.text)+2 > maxKeyBytes {
		return false
	}
	if len(s.examples) < sampleRows {
		s.examples = append(s.examples, short(v.text))
	}

	var number int64
	if v.kind == whole {
		number, _ = strconv.ParseInt(v.text, 10, 64) // a whole number has 64 bits
	}
	s.isUnordered = s.isUnordered || v.kind != whole || row > 1 && number <= s.values.last
	s.hasProse = s.hasProse || len(v.text) > longestCode || strings.Contains(v.text, " ")
	return s.values.add(maphash.String(hashSeed, v.text), row, number) == 0
}

// The words in the name of a column that say something about its values.
const (
	identifyingWords = "(id|key|code|uuid|guid|sku|isbn|ean|gtin|upc|symbol|ticker|isin|cusip|iso|email|e_mail|slug|username)"
	numberingWords   = "(no|nr|num|number|nummer|ref|reference)"
)

var (
	identifying     = lazyregexp.New("^" + identifyingWords + "$")
	identifyingPart = lazyregexp.New("(^|_)" + identifyingWords + "([0-9_]|$)")
	numberingPart   = lazyregexp.New("(^|_)" + numberingWords + "$")
	// ofOthers matches names for something that several rows will share, even if those of this file do not.
	ofOthers = lazyregexp.New("(^|_)(zip|postal|postcode|phone|fax|payee|parent|currency)(_|$)")
)

// likelyScore is the score from which a column is a better key than none.
const likelyScore = 50

// isQuantity tells whether the column has whole numbers that nothing marks as identifiers, such as a population.
func (s *keySurvey) isQuantity() bool {
	isNamed := identifyingPart().MatchString(s.Name) || numberingPart().MatchString(s.Name)
	return s.kind() == sqlvalue.Integer && !isNamed && !s.isFirst()
}

func (s *keySurvey) isFirst() bool { return s.field == 0 }

// score adds up the signs that the column identifies the rows.
func (s *keySurvey) score() (points int) {
	ownName := strings.TrimPrefix(s.Name, strings.TrimSuffix(s.table.Name, "s")+"_")
	if identifying().MatchString(ownName) {
		return 100 + s.placeScore()
	}

	switch {
	case ofOthers().MatchString(s.Name):
		points = -30
	case s.kind() == sqlvalue.UUID:
		points = 60
	case identifyingPart().MatchString(s.Name):
		points = 40
	case numberingPart().MatchString(s.Name):
		points = 25
	}
	isCode := s.kind() == sqlvalue.Text && !s.hasProse
	isSeries := s.kind() == sqlvalue.Date && s.table.Rows >= seriesRows
	if isCode || isSeries || !s.isUnordered {
		points += 20
	}
	if s.table.Rows >= sureRows && s.isFirst() {
		points += 30
	}
	mayBeAccount := s.isUnordered && s.kind() != sqlvalue.UUID && !isSeries
	if s.table.hasPostings() && mayBeAccount { // the number of an account comes again with its next payment
		points -= 30
	}
	return points + s.placeScore()
}

func (s *keySurvey) placeScore() int {
	if s.isFirst() {
		return 30
	}
	return 0
}

// hasPostings tells whether a table looks like a journal, which has dates and amounts.
func (t *Table) hasPostings() bool {
	hasDates := slices.ContainsFunc(t.Columns, func(c Column) bool { return c.field >= 0 && t.sheet.HasDates(c.field) || c.kind().HasDay() })
	return hasDates && slices.ContainsFunc(t.Columns, func(c Column) bool { return c.isAmount() })
}
