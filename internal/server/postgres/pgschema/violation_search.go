package pgschema

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// This file has the queries for a row that violates a constraint. Each search returns the DETAIL of the error, or "" if it finds nothing.

// failingRow searches for a new row that meets a condition on some columns.
func (inspect Inspector) failingRow(t *Table, c change, condition string, columns ...string) string {
	if c.after == "" || !c.knows(columns) {
		return ""
	}
	names := slicesx.Map(t.visible(), func(column pgsql.Column) string { return column.Name })
	names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(c.unknown, name) })
	row := inspect(fmt.Sprintf("SELECT %s FROM (%s) AS w WHERE %s LIMIT 1", columnsIn("", names), c.after, condition))
	if row == nil {
		return ""
	}
	return rowDetail(t, names, row)
}

// storedRows returns the query for the new rows that ON CONFLICT does not skip.
func (c change) storedRows() string {
	if c.skipped == "" {
		return c.after
	}
	return "SELECT * FROM (" + c.after + ") AS w WHERE NOT (" + c.skipped + ")"
}

// keyValues writes the keys of an index as expressions.
func (x Index) keyValues() []string {
	return slicesx.Map(x.Keys, func(k IndexKey) string {
		if k.Column != "" {
			return quote(k.Column)
		}
		return "(" + k.Expression + ")"
	})
}

// indexed writes the condition for the rows whose keys must be unique.
func (x Index) indexed() string {
	return "(" + cmp.Or(x.Where, "true") + ") AND " + strings.Join(x.keyValues(), " IS NOT NULL AND ") + " IS NOT NULL"
}

// takenKey searches for a new key that a stored row or an earlier new one has. A key that the statement itself frees comes last.
func (inspect Inspector) takenKey(catalog pgsql.Catalog, t *Table, x Index, c change) string {
	if c.after == "" || !c.knows(x.columns) {
		return ""
	}
	values := commas(x.keyValues())
	var names []string
	for i := range x.Keys {
		names = append(names, fmt.Sprint("key ", i))
	}
	key := columnsIn("w.", names)

	numbered := fmt.Sprintf("SELECT row_number() OVER (), %s FROM (%s) AS w WHERE %s", values, c.storedRows(), x.indexed())
	counted := fmt.Sprintf(`SELECT *, row_number() OVER (PARTITION BY %s ORDER BY "row") > 1 AS repeated FROM (%s) AS w("row", %s)`, key, numbered, columnsIn("", names))
	isStored := fmt.Sprintf("EXISTS (SELECT 1 FROM %s AS s WHERE %s AND (%s) = (%s))", t.sqlName(), x.indexed(), values, key)
	order := `"row"`
	if c.before != "" {
		order = fmt.Sprintf("NOT repeated AND (%s) IN (SELECT %s FROM (%s) AS b WHERE %s), %s", key, values, c.before, x.indexed(), order)
	}

	row := inspect(fmt.Sprintf("SELECT %s FROM (%s) AS w WHERE repeated OR %s ORDER BY %s LIMIT 1", key, counted, isStored, order))
	if row == nil {
		return ""
	}
	return keyDetail(catalog, t, x, row) + " already exists."
}

// duplicateKey searches for a key of a new index that several stored rows have.
func (inspect Inspector) duplicateKey(catalog pgsql.Catalog, t *Table, x Index) string {
	values := commas(x.keyValues())
	row := inspect(fmt.Sprintf("SELECT %s FROM %s WHERE %s GROUP BY %[1]s HAVING count(*) > 1 LIMIT 1", values, t.sqlName(), x.indexed()))
	if row == nil {
		return ""
	}
	return keyDetail(catalog, t, x, row) + " is duplicated."
}

// lacksParent writes the condition that the row w of a table refers to no stored row.
func (k Constraint) lacksParent(t *Table) string {
	own := columnsIn("w.", k.Columns)
	return fmt.Sprintf("(%s) IS NOT NULL AND NOT EXISTS (SELECT 1 FROM %s AS p WHERE (%s) = (%[1]s))", own, qualified(t.Schema, k.Parent), columnsIn("p.", k.ParentColumns))
}

// isAmong writes the condition that some values are those of one of a query's rows.
func isAmong(values string, columns []string, query string) string {
	return fmt.Sprintf("((%s) IN (SELECT %s FROM (%s) AS q)) IS TRUE", values, columnsIn("q.", columns), query)
}

// missingParent searches for a new row that refers to nothing.
func (inspect Inspector) missingParent(t *Table, k Constraint, c change) string {
	if c.after == "" || !c.knows(k.Columns) {
		return ""
	}
	key, condition := columnsIn("w.", k.Columns), k.lacksParent(t)
	if k.Parent == t.Name {
		condition += " AND NOT " + isAmong(key, k.ParentColumns, c.after)
	}
	row := inspect(fmt.Sprintf("SELECT %s FROM (%s) AS w WHERE %s LIMIT 1", key, c.storedRows(), condition))
	if row == nil {
		return ""
	}
	return noParentDetail(k, row)
}

// remainingChild searches for a key that a change of the parent removes, although a row of the child refers to it.
func (inspect Inspector) remainingChild(child *Table, k Constraint, c change) string {
	if c.before == "" || !c.knows(k.ParentColumns) {
		return ""
	}
	key := columnsIn("w.", k.ParentColumns)
	refers := fmt.Sprintf("(%s) = (%s)", columnsIn("c.", k.Columns), key)
	if c.after != "" {
		refers += " AND NOT " + isAmong(key, k.ParentColumns, c.after)
	} else if k.Parent == child.Name { // the child may be deleted too
		refers += " AND NOT " + isAmong(columnsIn("c.", k.ParentColumns), k.ParentColumns, c.before)
	}
	row := inspect(fmt.Sprintf("SELECT %s FROM (%s) AS w JOIN %s AS c ON %s LIMIT 1", key, c.before, child.sqlName(), refers))
	if row == nil {
		return ""
	}
	return orphanDetail(child, k, row)
}

// danglingKey returns the key of a stored row that refers to nothing, or nil.
func (inspect Inspector) danglingKey(t *Table, k Constraint) []string {
	return inspect(fmt.Sprintf("SELECT %s FROM %s AS w WHERE %s LIMIT 1", columnsIn("w.", k.Columns), t.sqlName(), k.lacksParent(t)))
}

// danglingError returns the error for a row of the open transaction that refers to nothing, or nil. If the revision base has its parent, the
// transaction has removed that.
func (inspect Inspector) danglingError(t *Table, k Constraint, base string) *pgclient.Error {
	key := inspect.danglingKey(t, k)
	if key == nil {
		return nil
	}
	e := t.noParentError(k)
	e.Detail = noParentDetail(k, key)

	literals := commas(slicesx.Map(key, pgsql.Literal))
	earlier := fmt.Sprintf("SELECT 1 FROM %s AS OF %s WHERE (%s) = (%s)", qualified(t.Schema, k.Parent), pgsql.Literal(base), columnsIn("", k.ParentColumns), literals)
	if inspect(earlier) != nil {
		e = t.orphanError(k)
		e.Detail = orphanDetail(t, k, key)
	}
	return &e
}
