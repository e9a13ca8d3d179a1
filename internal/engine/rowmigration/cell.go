package rowmigration

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// ConvertCell gives a cell another type. ok is false if that would change its value. The empty text is NULL in a type that cannot
// hold it, and the text of a number may get other zeros at the end of its fraction. A truth value or a UUID may get another spelling.
func ConvertCell(cell any, from, to string) (converted any, ok bool) {
	if cell == nil || from == to {
		return cell, true
	}
	was, is := sqlvalue.Of(from), sqlvalue.Of(to)
	converted, err := castAllDigits(cell, was.Kind, is)
	if err != nil {
		return nil, cell == ""
	}
	if was.Kind == sqlvalue.Text && (is.Kind == sqlvalue.Boolean || is.Kind == sqlvalue.UUID) {
		return converted, true
	}
	back, err := castAllDigits(converted, is.Kind, was)
	if err != nil {
		return converted, false
	}
	if was.Kind == sqlvalue.Text && (is.Kind == sqlvalue.Decimal || is.Kind == sqlvalue.Real) {
		return converted, shortestNumber(back) == shortestNumber(cell)
	}
	return converted, sqlcontract.SameCell(back, cell)
}

// shortestNumber returns the text of a number without the zeros at the end of its fraction.
func shortestNumber(cell any) string {
	whole, fraction, _ := strings.Cut(sqlvalue.CellText(cell), ".")
	return whole + "." + strings.TrimRight(fraction, "0")
}

// castAllDigits is sqlvalue.Cast, but does not round a REAL to 15 digits when it becomes a DECIMAL.
func castAllDigits(cell any, from sqlvalue.Kind, to sqlvalue.Type) (any, error) {
	if from == sqlvalue.Real {
		from = sqlvalue.Any
	}
	return sqlvalue.Cast(cell, from, to)
}
