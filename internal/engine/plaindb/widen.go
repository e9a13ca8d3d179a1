package plaindb

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
)

// Widens reports whether the table is an earlier version of itself, which may be nil, with further columns that need no work: the pages of
// the earlier one satisfy all its constraints, and each release of SQLite reads from them the defaults that its layout has.
func (t *Table) Widens(earlier *Table) bool {
	if earlier == nil || isStatistics(t.Name) || t.sql == earlier.sql || !t.Layout.Extends(earlier.Layout) || t.hasIndexBeyond(earlier) {
		return false
	}
	was, wasRead := declarationOf(earlier.sql)
	is, isRead := declarationOf(t.sql)
	if !wasRead || !isRead || !is.appendsColumnsTo(was) || len(is.columns) > len(t.Columns) {
		return false
	}

	// A word that was a text or a constant so far would become the name of the column.
	earlierWords := Words(earlier.sql + " " + strings.Join(earlier.indexes, "\n"))
	_, isStrict := optionsOf(t.sql)
	for i := len(was.columns); i < len(is.columns); i++ {
		c := t.Columns[i]
		hasConstraint := slices.ContainsFunc(Words(is.items[is.columns[i]])[1:], func(word string) bool {
			return word == "check" || word == "unique" || word == "primary"
		})
		if c.Generated || hasConstraint || slices.Contains(earlierWords, aergosql.Fold(c.Name)) || !c.hasSimpleDefault(isStrict) {
			return false
		}
	}
	return true
}

// appendsColumnsTo reports whether a declaration differs from an earlier one only in columns at its end.
func (d declaration) appendsColumnsTo(earlier declaration) bool {
	count := len(earlier.columns)
	if len(d.columns) <= count || d.head != earlier.head || d.tail != earlier.tail {
		return false
	}
	if !slices.Equal(d.columns[:count], earlier.columns) || !slices.Equal(d.constraints, earlier.constraints) {
		return false
	}
	if len(earlier.items) != count+len(earlier.constraints) { // two constraints have one name
		return false
	}

	for id, item := range earlier.items {
		if d.items[id] != item {
			return false
		}
	}
	return true
}

var (
	smallInteger = lazyregexp.New(`^(0|-?[1-9][0-9]{0,8})$`)
	wholeReal    = lazyregexp.New(`^(0|-?[1-9][0-9]{0,8})(\.0)?$`)
)

// hasSimpleDefault reports whether the column accepts its default, and no conversion could give another value than Default.
func (c Column) hasSimpleDefault(isStrict bool) bool {
	sql := aergosql.Fold(c.defaultSQL)
	switch c.Default.(type) {
	case nil:
		return !c.NotNull && (sql == "" || sql == "null")
	case int64:
		isLiteral := smallInteger().MatchString(sql) || sql == "true" || sql == "false"
		return isLiteral && (c.Type == affinity.Numeric || c.Type == affinity.Blob && !isStrict)
	case float64:
		return c.Type == affinity.Real && wholeReal().MatchString(sql)
	case string:
		isText := strings.HasPrefix(sql, "'") && c.Default == unquote(c.defaultSQL)
		return isText && (c.Type == affinity.Text || !isStrict)
	}
	return false
}
