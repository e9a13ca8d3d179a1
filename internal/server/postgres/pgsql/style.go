package pgsql

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// The functions of a ledger read and write texts in PostgreSQL's default styles. In a session with another style, the session converts the values
// whose texts differ.

// Style has the settings that decide how values are read and written. The zero value has PostgreSQL's defaults.
type Style struct {
	Interval     string // postgres_verbose, sql_standard or iso_8601; empty for postgres
	DateOrder    string // DMY or YMD; empty for MDY
	RoundsFloats bool   // extra_float_digits is not positive
	FloatDigits  int    // the value of that setting, if RoundsFloats is set

	onlyConstants bool // see Stored
}

// Stored returns a catalog for SQL that a contract keeps. Its constants are read in the session's style, but its conversions cannot depend on that.
func Stored(c Catalog) Catalog { return storing{c} }

type storing struct{ Catalog }

func (c storing) Style() Style {
	style := c.Catalog.Style()
	style.onlyConstants = true
	return style
}

// changesOutput reports whether the style has its own texts for a type or its elements.
func (s Style) changesOutput(t *pgvalue.Type) bool {
	base := cmp.Or(t.Elem, t)
	return base == pgvalue.Interval && s.Interval != "" || base.Kind == sqlvalue.Real && s.RoundsFloats
}

// changesInput reports whether the style gives some texts of a type or its elements another meaning.
func (s Style) changesInput(t *pgvalue.Type) bool {
	base := cmp.Or(t.Elem, t)
	hasDate := base.Category == pgvalue.Moments && base != pgvalue.Time
	return base == pgvalue.Interval && s.Interval == sqlStandard || hasDate && s.DateOrder != ""
}

// output writes a value of a type for which changesOutput holds.
func (s Style) output(t pgvalue.Sized, v any) (string, error) {
	text, err := t.Output(v, "")
	switch {
	case err != nil:
		return "", err
	case t.Elem != nil:
		return mapArray(text, t.Elem, pgvalue.Text, func(v any) (any, error) { return s.output(t.Elem.Plain(), v) })
	case t.Type == pgvalue.Interval:
		return spanOf(text).format(s.Interval), nil
	}

	bits, certainDigits := 64, 15
	if t.Type == pgvalue.Float4 {
		bits, certainDigits = 32, 6
	}
	f, err := strconv.ParseFloat(text, bits)
	return strconv.FormatFloat(f, 'g', max(1, certainDigits+s.FloatDigits), 64), err
}

// input reads a text of a type for which changesInput holds.
func (s Style) input(t pgvalue.Sized, text, zone string) (any, error) {
	switch {
	case t.Elem != nil:
		return s.inputArray(t, text, zone)
	case t.Type == pgvalue.Interval:
		return inputStandardInterval(t, text)
	}

	m := numericDate().FindStringSubmatch(text)
	if m == nil || m[2] != m[4] {
		return t.Input(text, zone)
	}
	if s.DateOrder == "YMD" { // the last number would be the day
		return nil, pgvalue.Errorf("22008", "date/time field value out of range: %.80q", text)
	}
	day, month, year, rest := m[1], m[3], m[5], m[6]
	return t.Input(fmt.Sprintf("%s-%02s-%02s%s", year, month, day, rest), zone)
}

// numericDate matches a date of three numbers that ends with its year. Of the dates that a ledger reads, only these depend on the order.
var numericDate = lazyregexp.New(`(?s)^\s*(\d\d?)([-/.])(\d\d?)([-/.])(\d{4})(\s.*)?$`)

func (s Style) inputArray(t pgvalue.Sized, text, zone string) (any, error) {
	texts, err := pgvalue.Text.Array.Plain().Input(text, "")
	if err != nil {
		return nil, err
	}
	element := t
	element.Type = t.Elem
	return mapArray(texts.(string), pgvalue.Text, t.Elem, func(v any) (any, error) { return s.input(element, v.(string), zone) })
}

func isText(t *pgvalue.Type) bool { return t != nil && t.Category == pgvalue.Strings }

// style returns that of the conversions which run with the statement.
func (t *translator) style() Style {
	if s := t.catalog.Style(); !s.onlyConstants {
		return s
	}
	return Style{}
}

// convertInStyle returns a conversion from or to text that depends on the session's style, or else nil.
func (t *translator) convertInStyle(e *expr, to pgvalue.Sized, explicit bool) *expr {
	style := t.style()
	write := func(v any) (any, error) { return Output(t.catalog, e.Sized, v) }
	read := func(v any) (any, error) { return Input(t.catalog, to, v.(string)) }
	switch {
	case style.changesOutput(e.Type) && isText(to.Type):
		return t.convert(t.inSession(pgvalue.Text, e, write), to, explicit)
	case style.changesOutput(e.Type) && isText(to.Elem): // the text of an array is also the array of its texts
		return t.convert(t.inSession(pgvalue.Text.Array, e, write), to, explicit)
	case style.changesInput(to.Type) && (isText(e.Type) || isText(e.Elem)):
		return t.inSession(to.Type, e, read)
	}
	return nil
}

// textBuilders are the functions that put the text of any value into their result. For JSON, see jsonBuilders.
var textBuilders = []string{"concat", "concat_ws", "format", "quote_literal", "quote_nullable", "array_to_string"}

// styledArguments converts those arguments of a function to text that the function itself would write in the default style.
func (t *translator) styledArguments(name string, args []*expr) []*expr {
	style := t.style()
	isStyled := func(e *expr) bool { return style.changesOutput(e.Type) }
	if !slices.ContainsFunc(args, isStyled) {
		return args
	}

	hasText := slices.ContainsFunc(args, func(e *expr) bool { return isText(e.Type) || e.Type == pgvalue.Unknown })
	hasArray := slices.ContainsFunc(args, func(e *expr) bool { return e.Elem != nil })
	buildsText := slices.Contains(textBuilders, name) || name == "||" && hasText && !hasArray
	buildsJSON := jsonBuilders().MatchString(name) || name == "array_to_json" || name == "ROW"
	if !buildsText && !buildsJSON {
		return args
	}

	converted := slices.Clone(args)
	for i, e := range args {
		if !isStyled(e) {
			continue
		}
		text, number := pgvalue.Text, pgvalue.JSON
		if e.Elem != nil {
			text, number = text.Array, number.Array
		}
		converted[i] = t.coerce(e, text)

		isKey := strings.Contains(name, "object") && i%2 == 0
		if buildsJSON && !isKey && cmp.Or(e.Elem, e.Type).Kind == sqlvalue.Real {
			converted[i] = t.cast(converted[i], number.Plain())
		}
	}
	return converted
}
