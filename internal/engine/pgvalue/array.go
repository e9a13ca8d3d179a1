package pgvalue

import (
	"bytes"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// fromZero begins an array that was cast from a vector. No other array has explicit bounds.
const fromZero = "[0:"

func multidimensional() error { return Unsupported("an array of several dimensions") }

func (t *Type) lowerBound(array string) int64 {
	return bit(!t.isVector() && !strings.HasPrefix(array, fromZero))
}

// ArrayOf returns the array of some cells.
func ArrayOf(elem *Type, cells []any) (string, error) {
	if elem.Elem != nil {
		return "", multidimensional()
	}
	if elem.Array == nil {
		return "", Unsupported("an array of %s", elem.SQL)
	}
	return elem.Array.Plain().formatArray(cells, "")
}

var elementEscapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

func (t Sized) formatArray(cells []any, zone string) (string, error) {
	if len(cells) > maxElements {
		return "", tooManyElements()
	}
	c := &call{}
	list := c.join(len(cells), ",", func(i int) string {
		if cells[i] == nil {
			return "NULL"
		}
		text, err := t.element().Output(cells[i], zone)
		if c.check(err); text == "" || unicode15.EqualFold(text, "NULL") || strings.ContainsAny(text, `{},"\`+blanks) {
			return `"` + elementEscapes.Replace(text) + `"`
		}
		return text
	})
	if t.isVector() {
		return strings.ReplaceAll(list, ",", " "), c.err
	}
	return "{" + list + "}", c.err
}

// Elements returns the cells of an array.
func (t *Type) Elements(array string) ([]any, error) {
	if strings.HasPrefix(array, fromZero) {
		_, array, _ = strings.Cut(array, "=")
	}
	return t.parseArray(array, func(text string) (any, error) {
		if t.Elem.Kind == sqlvalue.Text {
			return text, nil
		}
		return reader{}.read(t.Elem.Plain(), text)
	})
}

// parseArray checks the syntax of an array, and then reads each element that is not NULL.
func (t *Type) parseArray(text string, read func(string) (any, error)) (cells []any, err error) {
	if t.isVector() && !strings.HasPrefix(text, "{") { // a slice of a vector has braces
		text = "{" + strings.Join(strings.Fields(text), ",") + "}"
	}
	if cells, err = splitArray(text); err != nil {
		return nil, err
	}
	return mapElements(cells, func(v any) (any, error) { return read(stringOf(v)) })
}

// mapElements replaces the elements that are not NULL. It bounds their size, since a short exponent gives a number many digits.
func mapElements(cells []any, fn func(any) (any, error)) (_ []any, err error) {
	size := 0
	for i, v := range cells {
		if v == nil {
			continue
		}
		if cells[i], err = fn(v); err != nil {
			return nil, err
		}
		if size += sizeOf(cells[i]); size > maxLength {
			return nil, tooLarge()
		}
	}
	return cells, nil
}

// splitArray returns a string or nil for each element.
func splitArray(text string) (elements []any, err error) {
	rest, ok := strings.CutPrefix(strings.Trim(text, blanks), "{")
	if rest = strings.TrimLeft(rest, blanks); ok && rest == "}" {
		return nil, nil
	}
	if ok && strings.HasPrefix(rest, "{") {
		return nil, multidimensional()
	}
	for ok {
		if len(elements) == maxElements {
			return nil, tooManyElements()
		}
		var element any
		if element, rest, ok = cutElement(strings.TrimLeft(rest, blanks)); !ok {
			break
		}
		if elements = append(elements, element); rest == "}" {
			return elements, nil
		}
		rest, ok = strings.CutPrefix(rest, ",")
	}
	return nil, Errorf("22P02", "malformed array literal: %s", quoted(text))
}

// cutElement reads an element and the blanks after it.
func cutElement(text string) (element any, rest string, ok bool) {
	text, inQuotes := strings.CutPrefix(text, `"`)
	var value []byte
	escaped := 0 // the length of value up to its last escaped byte
	for i := 0; i < len(text); i++ {
		switch b := text[i]; {
		case b == '\\' && i+1 < len(text):
			i++
			value, escaped = append(value, text[i]), len(value)+1
		case inQuotes && b == '"':
			return string(value), strings.TrimLeft(text[i+1:], blanks), true
		case inQuotes || strings.IndexByte(`{},"`, b) < 0:
			value = append(value, b)
		default:
			word := string(value[:max(escaped, len(bytes.TrimRight(value, blanks)))])
			if escaped == 0 && unicode15.EqualFold(word, "NULL") {
				return nil, text[i:], true
			}
			return word, text[i:], word != ""
		}
	}
	return nil, "", false
}
