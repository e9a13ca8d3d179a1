package browse

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// PageSQL returns the query for at most limit of the selected rows, after the first offset.
//
// Sorting without an index reads the whole table. So one sort of a large table finds the keys for several pages, and the query
// only looks these up.
func (r Reader) PageSQL(s Selection, offset, limit int) (sql string, args []any, err error) {
	keys, err := r.sortedKeys(s, offset, limit)
	if err != nil {
		return "", nil, err
	}
	if len(keys) > 0 {
		return s.lookupSQL(len(keys)), keys, nil
	}
	sql, args, err = s.SQL()
	return fmt.Sprint(sql, " LIMIT ", limit, " OFFSET ", offset), args, err
}

// sortedKeys returns the keys of a page. It returns none unless the table is large, sorted, and has a simple key.
func (r Reader) sortedKeys(s Selection, offset, limit int) ([]any, error) {
	if s.Sort == "" || !s.hasSimpleKey() {
		return nil, nil
	}
	if total, err := r.Total(s); err != nil || total <= ScanRows {
		return nil, err
	}
	clauses, args, err := s.whereAndOrder()
	if err != nil {
		return nil, err
	}
	skip := offset % sortWindow
	sql := fmt.Sprint("SELECT ", aergosql.Names(s.Table.KeyNames()...), s.from(), clauses, " LIMIT ", sortWindow+limit, " OFFSET ", offset-skip)
	keys, err := r.Cache.orders.Do(r.idOf(sql, args), func() ([]any, error) {
		rows, err := r.Query(r.Context, sql, args...)
		return slicesx.Map(rows, func(row []any) any { return row[0] }), err
	})
	return slices.Clone(keys[min(skip, len(keys)):min(skip+limit, len(keys))]), err
}

// hasSimpleKey tells whether the key is one integer or text, which a query returns as it is stored.
func (s Selection) hasSimpleKey() bool {
	if p := s.Contract.Plain(); p != nil { // its other columns can hold values of any type
		return p.Table(s.Table.Name).KeyIsRowid()
	}
	if len(s.Table.Key) != 1 {
		return false
	}
	kind := sqlvalue.Of(s.Table.Columns[s.Table.Key[0]].Type).Kind
	return kind == sqlvalue.Integer || kind == sqlvalue.Text
}

// lookupSQL returns the query for the rows whose keys are its n arguments, in the order of the arguments.
func (s Selection) lookupSQL(n int) string {
	var placeholders, positions []string
	for i := 1; i <= n; i++ {
		placeholders = append(placeholders, fmt.Sprint("?", i))
		positions = append(positions, fmt.Sprintf("WHEN ?%d THEN %[1]d", i))
	}
	key := aergosql.Names(s.Table.KeyNames()...)
	return fmt.Sprintf("%s WHERE %s IN (%s) ORDER BY CASE %s %s END", s.selectAll(), key, strings.Join(placeholders, ", "), key, strings.Join(positions, " "))
}
