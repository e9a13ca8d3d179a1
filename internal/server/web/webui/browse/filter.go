package browse

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Filter compares a column with a value.
type Filter struct {
	Column string
	Sign   string // one of [Signs]
	Value  string // as a person writes it; empty: NULL
}

const (
	is          = "is"
	isNot       = "is not"
	contains    = "contains"
	isEmptyText = "is empty text"
)

type comparison struct{ sign, operator string }

var comparisons = []comparison{
	{is, "IS"}, {isNot, "IS NOT"}, {"at most", "<="}, {"at least", ">="}, {"less than", "<"}, {"more than", ">"}, {contains, "LIKE"}, {isEmptyText, "="},
}

// Signs lists the comparisons that a filter can use.
func Signs() []string {
	return slicesx.Map(comparisons, func(c comparison) string { return c.sign })
}

// String describes the filter for people.
func (f Filter) String() string {
	switch {
	case f.Value == "" && f.Sign == is:
		return f.Column + " has no value"
	case f.Value == "" && f.Sign == isNot:
		return f.Column + " has a value"
	}
	return strings.TrimSpace(f.Column + " " + f.Sign + " " + f.Value)
}

// Equal returns the filter for the rows that have a stored value in a column.
func (s Selection) Equal(column string, cell any) Filter {
	switch cell {
	case nil:
		return Filter{Column: column, Sign: is}
	case "":
		return Filter{Column: column, Sign: isEmptyText}
	}
	return Filter{Column: column, Sign: is, Value: sqlvalue.CellText(sqlvalue.Scaled(cell, s.scale(column)))}
}

// Having replaces the filters with those for the rows that have these stored values.
func (s Selection) Having(columns []string, cells []any) Selection {
	s.Filters = make([]Filter, len(columns))
	for i, column := range columns {
		s.Filters[i] = s.Equal(column, cells[i])
	}
	return s
}

func (s Selection) scale(column string) int { return s.Units.Scale(s.Table.Name, column) }

// condition translates a filter to SQL.
func (s Selection) condition(f Filter, params *parameters) (string, error) {
	column, err := s.Column(f.Column)
	if err != nil {
		return "", err
	}
	i := slices.IndexFunc(comparisons, func(c comparison) bool { return c.sign == f.Sign })
	if i < 0 {
		return "", fault.New(fault.InvalidArgument, "Choose a comparison from the list in the filter.", "%q is not a comparison that a filter can use", f.Sign)
	}
	name, operator := aergosql.Name(column.Name), comparisons[i].operator
	switch {
	case f.Sign == contains:
		return s.like(column, params.add(likePattern(f.Value))), nil
	case f.Sign == isEmptyText && f.Value != "":
		return "", fault.New(fault.InvalidArgument, "Leave the value out.", "the comparison %q takes no value", f.Sign)
	case f.Sign == isEmptyText:
		return name + " = ''", nil
	case (f.Sign == is || f.Sign == isNot) && f.Value != "" && sqlvalue.Of(column.Type).Kind == sqlvalue.Any:
		// In a plain database, a cell that shows 5 may be a text or a number.
		equal := name + " IN (" + params.add(f.Value) + ", " + params.add(untypedValue(f.Value)) + ")"
		if f.Sign == isNot {
			return "(" + name + " IS NULL OR NOT " + equal + ")", nil
		}
		return equal, nil
	case f.Sign == is && f.Value != "":
		operator = "=" // which every index serves
	}
	value, err := storedValue(column, s.scale(column.Name), f.Value)
	return name + " " + operator + " " + params.add(value), err
}

// storedValue converts what a person has typed to the argument that is compared with a column.
func storedValue(c sqlcontract.Column, scale int, text string) (any, error) {
	if text == "" {
		return nil, nil
	}
	if scale > 0 {
		d, err := decimal.Parse(text)
		n, exact := d.Mul(decimal.New(1, -scale)).Int64()
		if err != nil || !exact {
			return nil, fault.New(fault.InvalidArgument, "Write a number as the table shows it.", "%q is not a value of %s, which has %d decimals", text, c.Name, scale)
		}
		return n, nil
	}
	switch sqlvalue.Of(c.Type).Kind {
	case sqlvalue.Integer:
		text = ungrouped(strings.TrimSpace(text))
		if _, err := decimal.Parse(text); err != nil {
			return nil, fault.New(fault.InvalidArgument, "Write a number, such as 1250.", "%q is not a value of %s, which has numbers", text, c.Name)
		}
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			return n, nil
		}
	case sqlvalue.Blob:
		if data, ok := untypedValue(text).([]byte); ok {
			return data, nil
		}
	case sqlvalue.Any:
		return untypedValue(text), nil
	}
	return text, nil // the query converts it to the type of the column
}

// untypedValue returns the number or BLOB that a page shows as this text, or else the text.
func untypedValue(text string) any {
	if n, err := strconv.ParseInt(text, 10, 64); err == nil && sqlvalue.CellText(n) == text {
		return n
	}
	if x, err := strconv.ParseFloat(text, 64); err == nil && sqlvalue.CellText(x) == text {
		return x
	}
	digits, prefixed := strings.CutPrefix(text, "0x")
	if data, err := hex.DecodeString(digits); prefixed && err == nil {
		return data
	}
	return text
}

var groupedInteger = lazyregexp.New(`^-?[1-9][0-9]{0,2}(,[0-9]{3})+$`)

// ungrouped removes the commas between the thousands of an integer.
func ungrouped(text string) string {
	if groupedInteger().MatchString(text) {
		return strings.ReplaceAll(text, ",", "")
	}
	return text
}

// like returns the condition that the text of a column matches the pattern in a placeholder.
func (s Selection) like(c sqlcontract.Column, placeholder string) string {
	text := aergosql.Name(c.Name)
	if scale := s.scale(c.Name); scale > 0 {
		unit := "1" + strings.Repeat("0", scale)
		amount := fmt.Sprintf("printf('%%s%%d.%%0%dd', iif(%[2]s < 0, '-', ''), abs(%[2]s / %[3]s), abs(%[2]s %% %[3]s))", scale, text, unit)
		text = "iif(" + text + " IS NULL, NULL, " + amount + ")"
	} else if sqlvalue.Of(c.Type).Kind != sqlvalue.Text {
		text = "CAST(" + text + " AS TEXT)"
	}
	return text + " LIKE " + placeholder + ` ESCAPE '\'`
}

// likePattern returns the pattern for all texts that contain a text.
func likePattern(text string) string {
	return "%" + strings.NewReplacer(`\`, `\\`, "%", `\%`, "_", `\_`).Replace(text) + "%"
}
