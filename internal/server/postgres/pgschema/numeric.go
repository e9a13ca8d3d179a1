package pgschema

import (
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// The translation of a definition converts the values of wide numerics from and to their stored form, see [pgsql.IsWide]. The catalog does not show that.

// withoutPadding replaces each round(column, +scale) in an expression by the column.
func withoutPadding(sql string) string {
	if !strings.Contains(sql, ", +") {
		return sql
	}
	ed := sqltext.NewEditor("", sql)
	for i := range ed.Tokens {
		if ed.Has(i, "ROUND") && ed.Op(i+1, "(") && ed.Op(i+3, ",") && ed.Op(i+4, "+") && ed.Op(i+6, ")") {
			ed.Replace(i, i+7, ed.Val(i+2))
		}
	}
	return ed.Edited()
}

// generatedValue returns the token after which the first parentheses have the expression of a generated column. Its clause begins at body.
func (o object) generatedValue(body int, t pgvalue.Sized) int {
	list := o.list(body)
	if pgsql.IsWide(t) && list != nil && o.Has(list[0].From+1, "CASE", "WHEN", "ABS") {
		return list[0].From + 1
	}
	return body
}

// checkDigits refuses a constant default that its column could not store.
func checkDigits(value any, c *pgsql.Column) {
	d, isDecimal := value.(decimal.Decimal)
	if !isDecimal {
		return
	}
	if _, err := sqlvalue.Assign(d, sqlvalue.Decimal, sqlvalue.Type{Kind: sqlvalue.Decimal}); err != nil {
		panic(errorf("0A000", "the default of column %q exceeds a limit: a stored numeric can have at most %d digits", c.Name, sqlvalue.MaxPrecision))
	}
}
