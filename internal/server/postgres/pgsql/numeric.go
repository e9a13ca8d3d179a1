package pgsql

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// A stored DECIMAL has at most 38 digits, which leaves a numeric(65,30) only eight before the point. So a column of such a type stores a larger
// value without the zeros at its end, and reading the column appends them again. Each value has one stored form, which is that of release 1.1
// if that could store it.

// IsWide reports whether a column of the type may store a value with a smaller scale than the type has.
func IsWide(t pgvalue.Sized) bool {
	return t.Type == pgvalue.Numeric && t.Limited && t.Size > sqlvalue.MaxPrecision && t.Scale > 0
}

// Compact returns the stored form of a value that has the scale of its wide column.
func Compact(d decimal.Decimal) decimal.Decimal {
	if _, err := sqlvalue.Assign(d, sqlvalue.Decimal, sqlvalue.Type{Kind: sqlvalue.Decimal}); err == nil {
		return d
	}
	_, fraction, _ := strings.Cut(d.String(), ".")
	return d.Round(len(strings.TrimRight(fraction, "0")))
}

// compacted is Compact for an expression of a wide type. Package pgschema recognizes its SQL.
func (t *translator) compacted(e *expr) *expr {
	switch {
	case e.isNull():
		return e
	case e.constant:
		return constant(Compact(e.cell.(decimal.Decimal)), e.Sized)
	case e.hole != nil:
		return t.newHole(e.hole.literal, e.Sized, append(slices.Clip(e.hole.conversions), conversion{to: e.Sized, compacts: true}))
	case e.volatile: // it must be computed only once
		return t.node(e.Sized, "trim_scale("+e.sql+")", e)
	}

	bound := "0"
	if before := sqlvalue.MaxPrecision - e.Scale; before >= 0 {
		bound = "1" + strings.Repeat("0", before)
	}
	return t.node(e.Sized, fmt.Sprintf("(CASE WHEN abs(%s) < '%s'::DECIMAL THEN %[1]s ELSE trim_scale(%[1]s) END)", e.sql, bound), e)
}

// padded gives a stored value the scale of its type. By the plus sign, package pgschema tells this call from one of the client.
func padded(sql string, t pgvalue.Sized) string {
	if !IsWide(t) {
		return sql
	}
	return fmt.Sprintf("round(%s, +%d)", sql, t.Scale)
}

// unpadded returns a column as it is stored, for a place in which its scale does not matter. SQLite can then use an index.
func unpadded(e *expr) *expr {
	if e.column == nil || !IsWide(e.Sized) {
		return e
	}
	inner, isPadded := strings.CutSuffix(e.sql, fmt.Sprintf(", +%d)", e.Scale))
	if !isPadded {
		return e
	}
	return &expr{Sized: e.Sized, sql: strings.TrimPrefix(inner, "round("), args: []*expr{e}}
}
