package browse

import (
	"crypto/sha256"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/memo"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// Counts remembers numbers of rows. It keeps no values, which would outlive their erasure.
type Counts = memo.Map[[sha256.Size]byte, int64]

// Reader answers questions about the tables of one state.
type Reader struct {
	Query  func(sql string, args ...any) ([][]any, error)
	Counts *Counts
	Scope  string // identifies the state and who reads it; readers with the same scope share their counts
}

// Count returns the exact number of selected rows.
func (r Reader) Count(s Selection) (int64, error) {
	where, args, err := s.where()
	if err != nil {
		return 0, err
	}
	sql := "SELECT count(*)" + s.from() + where
	key := sha256.Sum256(fmt.Appendf(nil, "%q %q %#v", r.Scope, sql, args))
	return r.Counts.Do(key, func() (int64, error) {
		rows, err := r.Query(sql, args...)
		if err != nil {
			return 0, err
		}
		return rows[0][0].(int64), nil
	})
}

// Facet has the most frequent values of a column.
type Facet struct {
	Column string
	Values []FacetValue // the most frequent first
	More   bool         // there are other values
}

// FacetValue is a stored value, with the number of rows that have it.
type FacetValue struct {
	Value any
	Rows  int64
}

// Facet counts the values of a column in the first [ScanRows] selected rows.
func (r Reader) Facet(s Selection, name string) (Facet, error) {
	column, err := s.Column(name)
	if err != nil {
		return Facet{}, err
	}
	where, args, err := s.where()
	if err != nil {
		return Facet{}, err
	}
	const query = "SELECT v, count(*) FROM (SELECT %s AS v%s LIMIT %d) AS scanned GROUP BY v ORDER BY count(*) DESC, v LIMIT %d"
	rows, err := r.Query(fmt.Sprintf(query, aergosql.Name(column.Name), s.from()+where, ScanRows, facetValues+1), args...)
	if err != nil {
		return Facet{}, err
	}
	facet := Facet{Column: column.Name, More: len(rows) > facetValues}
	for _, row := range rows[:min(len(rows), facetValues)] {
		facet.Values = append(facet.Values, FacetValue{Value: row[0], Rows: row[1].(int64)})
	}
	return facet, nil
}
