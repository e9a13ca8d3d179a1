package browse

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Text returns a stored value of a column as a person edits it, or nil for NULL.
func (s Selection) Text(column string, cell any) *string {
	if cell == nil {
		return nil
	}
	return new(sqlvalue.CellText(sqlvalue.Scaled(cell, s.scale(column))))
}

// Parse is the inverse of Text. It refuses a decimal that the column would round.
func (s Selection) Parse(c sqlcontract.Column, text *string) (any, error) {
	if text == nil {
		return nil, nil
	}
	value, err := storedValue(c, s.scale(c.Name), *text)
	if err != nil {
		return nil, err
	}
	if *text == "" { // only in a filter does it stand for NULL
		value = ""
	}
	_, isText := value.(string)
	switch kind := sqlvalue.Of(c.Type).Kind; {
	case kind == sqlvalue.Any:
		return value, nil
	case kind == sqlvalue.Integer && isText:
		return nil, fmt.Errorf("%q is not a whole number of 64 bits, such as 1250", *text)
	case kind == sqlvalue.Blob && isText:
		return nil, errors.New("bytes are written as 0x and pairs of hexadecimal digits")
	}
	if value, err = (sqlcontract.Param{Name: c.Name, Type: c.Type}).Value(value); err != nil {
		return nil, cmp.Or(errors.Unwrap(err), err)
	}
	return value, nil
}
