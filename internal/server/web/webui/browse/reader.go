package browse

import (
	"context"
	"crypto/sha256"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/memo"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// Cache remembers what took a scan to find. It keeps numbers and keys, but no other values, which would outlive their erasure.
type Cache struct {
	counts     memo.Map[queryID, int64]
	slowCounts memo.Map[queryID, struct{}] // on which QuickCount has given up
	orders     memo.Map[queryID, []any]    // see sortedKeys
}

// NewCache returns an empty cache, which any number of readers can share.
func NewCache() *Cache {
	return &Cache{orders: memo.Map[queryID, []any]{Limit: cachedOrders}}
}

// Reader answers questions about the tables of one state, during one request.
type Reader struct {
	Context context.Context
	Query   func(ctx context.Context, sql string, args ...any) ([][]any, error)
	Total   func(Selection) (int64, error) // counts all rows of the table that the reader sees
	Cache   *Cache
	Scope   string // identifies the state and who reads it; readers with the same scope share their results
}

// queryID identifies a query with its arguments and scope.
type queryID [sha256.Size]byte

func (r Reader) idOf(sql string, args []any) queryID {
	return sha256.Sum256(fmt.Appendf(nil, "%q %q %#v", r.Scope, sql, args))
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
	rows, err := r.Query(r.Context, fmt.Sprintf(query, aergosql.Name(column.Name), s.from()+where, ScanRows, facetValues+1), args...)
	if err != nil {
		return Facet{}, err
	}
	facet := Facet{Column: column.Name, More: len(rows) > facetValues}
	for _, row := range rows[:min(len(rows), facetValues)] {
		facet.Values = append(facet.Values, FacetValue{Value: row[0], Rows: row[1].(int64)})
	}
	return facet, nil
}
