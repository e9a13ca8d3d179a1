package rowmigration

import (
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// ConvertCell gives a cell another type. ok is false if that would change its value.
func ConvertCell(cell any, from, to string) (converted any, ok bool) {
	if cell == nil || from == to {
		return cell, true
	}
	was, is := sqlvalue.Of(from), sqlvalue.Of(to)
	converted, err := sqlvalue.Cast(cell, was.Kind, is)
	if err != nil {
		return nil, false
	}
	back, err := sqlvalue.Cast(converted, is.Kind, was)
	return converted, err == nil && sqlcontract.SameCell(back, cell)
}
