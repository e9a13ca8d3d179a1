package pgschema

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// A column of a contract takes more values than some types of PostgreSQL have. A type check is the CHECK that keeps the others out, for writers
// that do not use the port. Its note hides it from the catalog:
//
//	CONSTRAINT "hours_is_smallint" CHECK ("hours" BETWEEN -32768 AND 32767) POSTGRESQL TYPE 'check'
//
// Invariant: the condition begins with the column, by which ALTER COLUMN … TYPE of dialect 2 finds the check and removes it.

// typeCondition returns the condition for the values of a column's type, or "" if the column takes no others.
func typeCondition(c *pgsql.Column) string {
	column, t := columnSQL(c), c.Type
	between := func(low, high int64) string { return fmt.Sprintf("%s BETWEEN %d AND %d", column, low, high) }
	switch {
	case c.Generated: // its expression converts to the type
		return ""
	case t.Type == pgvalue.Int2:
		return between(math.MinInt16, math.MaxInt16)
	case t.Type == pgvalue.Int4:
		return between(math.MinInt32, math.MaxInt32)
	case t.Type == pgvalue.OID:
		return between(0, math.MaxUint32)
	case t.Type == pgvalue.Float4:
		return fmt.Sprintf("%s = 0 OR abs(%[1]s) BETWEEN 1e-45 AND 3.4028235e38", column)
	case t.Type == pgvalue.Numeric && t.Size > sqlvalue.MaxPrecision && t.Size-t.Scale < sqlvalue.MaxPrecision:
		limit := "1" + strings.Repeat("0", t.Size-t.Scale)
		return fmt.Sprintf("%s > '-%s'::DECIMAL AND %[1]s < '%[2]s'::DECIMAL", column, limit)
	case t.Type == pgvalue.Bpchar: // the port compares these without their padding
		return fmt.Sprintf("%s = rtrim(%[1]s, ' ')", column)
	case t.Category == pgvalue.Enums && len(t.Labels) == 0:
		return column + " IS NULL"
	case t.Category == pgvalue.Enums:
		return column + " IN (" + commas(slicesx.Map(t.Labels, pgsql.Literal)) + ")"
	case t.Elem != nil, t.Type == pgvalue.Inet, t.Type == pgvalue.Name, t.Type == pgvalue.Char:
		// The port compares the stored texts, so a value must have the spelling that PostgreSQL prints.
		converted := pgvalue.Cast(pgvalue.Text.Plain(), t, true).SQL
		return column + " = " + strings.Replace(converted, "$1", column, 1)
	}
	return ""
}

// newTypeCheck returns the type check for a column of the table, if it needs one. It replaces any that the column has.
func (t *Table) newTypeCheck(c *pgsql.Column) (k Constraint, isNeeded bool) {
	condition := typeCondition(c)
	if condition == "" {
		return k, false
	}
	name := cmp.Or(c.Stored, c.Name) + "_is_" + strings.Replace(c.Type.SQL, "[]", "_array", 1)
	own := t.typeChecks[c.Name].stored
	stored := declare(name, reservedColumn(), func(stored string) bool { return stored != own && t.storesConstraint(stored) }).stored

	k = Constraint{Kind: 'c', declaration: declaration{stored, "CHECK (" + condition + ")", sqltext.Notes{sqltext.TypeNote: "check"}}}
	return k, true
}

// storesConstraint reports whether the source has a constraint of this name.
func (t *Table) storesConstraint(stored string) bool {
	hasName := func(k Constraint) bool { return strings.EqualFold(k.stored, stored) }
	for _, k := range t.typeChecks {
		if hasName(k) {
			return true
		}
	}
	return slices.ContainsFunc(t.Constraints, hasName)
}

// renewTypeCheck gives a column the check for its present type, unless it has that, and checks the stored rows.
func (d *ddl) renewTypeCheck(t *Table, column string) {
	t = d.fresh(t)
	c := t.column(column)
	old, hasOne := t.typeChecks[column]
	k, isNeeded := t.newTypeCheck(c)
	if !isNeeded || old.body == k.body {
		return
	}
	if hasOne {
		d.alterTable(t, old.drop())
	}
	d.alterTable(t, k.add())
	d.validate(t.violated("23514", "", column, "column %q of relation %q contains values that are not of type %s", column, t.Name, c.Type))
}

// detachTypeCheck drops the type check of a column, if it has one. restore adds that for the type which the column has by then.
func (d *ddl) detachTypeCheck(t *Table, column string) (restore func()) {
	k, has := t.typeChecks[column]
	if !has {
		return func() {}
	}
	d.alterTable(t, k.drop())
	return func() { d.renewTypeCheck(t, column) }
}
