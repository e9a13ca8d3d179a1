package adhoc

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// keyIdentities returns the names under which the columns of a table's primary key are stored.
func keyIdentities(t *ir.Table) []string {
	return slicesx.Map(t.Key, func(i int) string { return t.Columns[i].StoredAs() })
}

// tryKey names the stored rows that violate the new primary key of a table. before is the table before the statement. The deploy would
// refuse these rows too, but it cannot name a value.
func (s *ddl) tryKey(before *ir.Table) error {
	d := &s.draft
	stored, after := d.base.TableStoredAs(before.StoredAs()), d.edited.TableStoredAs(before.StoredAs())
	if stored == nil || slices.Equal(keyIdentities(before), keyIdentities(after)) || hasHiddenKey(before) {
		return nil
	}
	f, isConverted := d.fills[after.StoredAs()]
	if !isConverted {
		f = newFill(stored, after)
	}
	if err := s.noteStaleReferences(after, f); err != nil {
		return err
	}

	var values []string
	for _, i := range after.Key {
		value := f.value(after.Columns[i])
		if value == "" { // the column is new, and the deploy gives it its values
			return nil
		}
		values = append(values, value)
	}
	list, isNull := strings.Join(values, ", "), "("+strings.Join(values, ") IS NULL OR (")+") IS NULL"
	sql := fmt.Sprintf("SELECT count(*), %s FROM %s GROUP BY %[1]s HAVING count(*) > 1 OR %[3]s LIMIT 1", list, f.from(s.contract), isNull)
	var found []any
	err := s.state.Query(sql, func() {}, func(row []any) bool {
		found = slices.Clone(row)
		return false
	})
	if err != nil || found == nil {
		return err
	}
	return keyViolation(after, found[0].(int64), found[1:])
}

// hasHiddenKey tells whether the SQL port has given a table its key, because it has none of its own. The port replaces each key in two
// steps by way of this one, and describes a violation in the words of PostgreSQL.
func hasHiddenKey(t *ir.Table) bool {
	key := t.Columns[t.Key[0]]
	return isComputed(key) && strings.HasPrefix(key.StoredAs(), "_row")
}

// keyViolation returns the error for rows that have the same values in the key of a table, or NULL.
func keyViolation(t *ir.Table, rows int64, key []any) error {
	const next = "Correct these rows first, or choose other columns for the key."
	names := t.KeyNames()
	what := fmt.Sprintf("(%s) cannot be the primary key of %s", strings.Join(names, ", "), t.Name)
	if i := slices.Index(key, nil); i >= 0 {
		return fault.New(fault.NotNullViolation, next, "%s: there is a row in which %s is NULL", what, names[i])
	}

	var values []string
	for i, name := range names {
		values = append(values, name+" = "+shorten(sqlvalue.Literal(key[i])))
	}
	return fault.New(fault.UniqueViolation, next, "%s: %s have %s", what, aergosql.Plural(int(rows), "row"), strings.Join(values, " and "))
}
