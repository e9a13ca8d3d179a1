// Package listkey proposes the primary key of a table from the text of its cells.
//
// A wrong key refuses later versions of a file, so being unique is not enough. One column is a likely key if its name, its place and the form of
// its values say so, see survey.score. Several columns are one if chance would have repeated them, see survey.isDeliberate.
//
// Propose reads the table once, and keeps eight bytes per row for each of a few columns. Two values with one hash count as equal.
package listkey

import (
	"errors"
	"fmt"
	"slices"
)

// MaxBytes bounds the size of a key, in which each cell takes two more bytes. It is the limit of a contract, less the names of contract and table.
const MaxBytes = 1024 - 2*66

// SureRows is the number of rows in which a first column is not unique by chance.
const SureRows = 1000

const (
	seriesRows   = 100 // a table with another date in each of this many rows is a time series
	exampleRows  = 3
	proposedKeys = 5
	widestKey    = 4 // columns

	// All columns are followed through the first rows, and then only those that may still be proposed.
	surveyedRows  = 10_000
	survivingKeys = 2 // of one column
	combinedParts = 6 // the columns from which keys of several columns are made
)

// A Table is the text of a table.
type Table struct {
	Name    string
	Columns []string // the headers as written
	// Scan visits all rows, and returns the first error of visit. An empty cell is "". The cells are valid only during the call.
	Scan func(visit func(cells []string) error) error

	// Kinds is optional, and has the kind of each column. Without it the cells show the kinds.
	Kinds []Kind
	// Checked is optional, and has columns that are each known to be filled and unique in all rows. It may save reading them all.
	Checked []int
}

// A Candidate is a possible key. Its cells are not empty, and together differ in every row.
type Candidate struct {
	Columns  []int    // in ascending order
	Examples []string // of the first rows, with " / " between the cells of a row
	IsLikely bool     // it is better than no key
}

var errDecided = errors.New("the first rows have decided")

// Propose returns the possible keys of a table, the best one first.
func Propose(t Table) ([]Candidate, error) {
	s := newSurvey(t)
	var decided []Candidate
	err := t.Scan(func(cells []string) error {
		if len(cells) != len(t.Columns) {
			return fmt.Errorf("row %d of %s has %d cells, but the table has %d columns", s.rows+1, t.Name, len(cells), len(t.Columns))
		}
		s.add(cells)
		if s.rows != surveyedRows {
			return nil
		}

		sofar := s.candidates()
		if len(sofar) == 0 {
			return errDecided
		}
		if best := sofar[0].Columns; len(best) == 1 && slices.Contains(t.Checked, best[0]) {
			decided = sofar[:1]
			return errDecided
		}
		s.narrow()
		return nil
	})
	if errors.Is(err, errDecided) {
		return decided, nil
	}
	if err != nil {
		return nil, err
	}
	return s.candidates(), nil
}
