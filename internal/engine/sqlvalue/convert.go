package sqlvalue

import (
	"math"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/decimal"
)

// Conversion says where a value may change its kind. Each constant includes the places of those before it.
type Conversion uint8

// The conversions, as in PostgreSQL's pg_cast.
const (
	Never      Conversion = iota
	Explicit              // in a CAST
	Assignment            // when it is stored in a column or passed to a parameter
	Implicit              // as an operand or as the argument of a function
)

var conversions = [JSONB + 1][JSONB + 1]Conversion{
	Integer:     {Boolean: Assignment, Real: Implicit, Decimal: Implicit},
	Boolean:     {Integer: Assignment},
	Real:        {Integer: Assignment, Decimal: Assignment},
	Decimal:     {Integer: Assignment, Real: Implicit},
	Date:        {Timestamp: Implicit, TimestampTZ: Implicit},
	Time:        {Interval: Implicit},
	Timestamp:   {Date: Assignment, Time: Assignment, TimestampTZ: Implicit},
	TimestampTZ: {Date: Assignment, Time: Assignment, Timestamp: Assignment},
	Interval:    {Time: Assignment},
	JSON:        {JSONB: Assignment},
	JSONB:       {Integer: Explicit, Boolean: Explicit, Real: Explicit, Decimal: Explicit, JSON: Assignment},
}

// Converts returns where a value of the kind from may become one of the kind to. The value itself may still be refused.
func Converts(from, to Kind) Conversion {
	switch {
	case from == to, to == Any:
		return Implicit
	case from == Text && to == Blob:
		return Explicit
	case from == Any, from == Text, to == Text:
		return Assignment
	}
	return conversions[from][to]
}

// Assign returns the cell that a column or parameter of the type to holds for v, a SQL value or a cell of the kind from. If from
// is Any, the Go type of v decides: a string is text input, and so is a time.Time. The error is an [*Error].
//
// Assign rounds a DECIMAL to the scale, and a second to the precision. Unlike [Cast], it refuses a text that is too long, a DECIMAL
// of more than [MaxPrecision] digits, an integer other than 0 and 1 for a BOOLEAN, and a fraction for an INTEGER.
func Assign(v any, from Kind, to Type) (cell any, err error) {
	cell, err = convert(v, from, to, Assignment)
	return Canonical(cell), err
}

// Cast is [Assign] for CAST(v AS to).
func Cast(v any, from Kind, to Type) (cell any, err error) { return convert(v, from, to, Explicit) }

func convert(v any, declared Kind, to Type, place Conversion) (any, error) {
	if v == nil || to.Kind == Any {
		return v, nil
	}
	if to.keepsValue(v, declared) {
		return v, nil
	}
	return convertFully(v, declared, to, place)
}

// convertFully is convert for a value that may change. v is not NULL, and the kind of to is not Any.
func convertFully(v any, declared Kind, to Type, place Conversion) (any, error) {
	if _, isReal := v.(float64); isReal && declared == Integer { // SQLite's sign of an overflow
		return nil, outOfRange(nil, Integer)
	}
	v, from := classify(v, declared)
	if from == Any {
		return nil, newError(InvalidText, Any, "SQL has no type for a Go %T", v)
	}
	if Converts(from, to.Kind) < place {
		return nil, invalid(v, to.Kind)
	}
	if from == JSONB && Converts(from, to.Kind) == Explicit {
		var err error
		if v, err = jsonScalar(v.(string), to.Kind); err != nil {
			return nil, err
		}
	}
	switch to.Kind {
	case Integer:
		return boxed(toInteger(v, place == Explicit))
	case Boolean:
		return boxed(toBoolean(v, place))
	case Real:
		return boxed(toReal(v))
	case Decimal:
		if f, ok := v.(float64); ok && declared == Real && finite(f) {
			v = realAsDecimal(f)
		}
		d, err := toDecimal(v)
		if err != nil {
			return nil, err
		}
		if d, err = to.fitDecimal(d, place); err == nil && v == d {
			return v, nil // spares an allocation
		}
		return boxed(d, err)
	case Text:
		s, err := toText(v)
		if err != nil {
			return nil, err
		}
		return boxed(to.fitText(s, place))
	case Blob:
		if s, ok := v.(string); ok {
			return []byte(s), nil
		}
		return v, nil
	case UUID:
		return boxed(parseUUID(v.(string)))
	case JSON:
		return boxed(v, checkJSON(v.(string), JSON))
	case JSONB:
		return boxed(normalizeJSON(v.(string)))
	}
	return convertTemporal(v.(string), from, to)
}

// boxed returns v as a cell, or nil with the error.
func boxed[T any](v T, err error) (any, error) {
	if err != nil {
		return nil, err
	}
	return v, nil
}

// classify returns v as a cell with its kind, which is the declared one if v has that form. The kind is Any if v is no cell.
func classify(v any, declared Kind) (any, Kind) {
	v = declared.Result(v)
	switch x := v.(type) {
	case int64:
		return v, Integer
	case bool:
		return v, Boolean
	case float64:
		return v, Real
	case decimal.Decimal:
		return v, Decimal
	case []byte:
		return v, Blob
	case time.Time:
		return x.Format("2006-01-02 15:04:05.999999999-07:00:00"), Text
	case string:
		if declared >= Date {
			return v, declared
		}
		return v, Text
	}
	return v, Any
}

// trimSpace removes the white space that PostgreSQL allows around a value.
func trimSpace(s string) string {
	for s != "" && isSpace(s[0]) {
		s = s[1:]
	}
	for s != "" && isSpace(s[len(s)-1]) {
		s = s[:len(s)-1]
	}
	return s
}

func isSpace(c byte) bool { return c == ' ' || '\t' <= c && c <= '\r' }

// toInteger converts v. If round is false, it refuses a fraction.
func toInteger(v any, round bool) (int64, error) {
	switch x := v.(type) {
	case int64:
		return x, nil
	case bool:
		if x {
			return 1, nil
		}
		return 0, nil
	case float64:
		whole := math.RoundToEven(x)
		if !(-1<<63 <= whole && whole < 1<<63) {
			return 0, outOfRange(v, Integer)
		}
		if round || whole == x {
			return int64(whole), nil
		}
	case decimal.Decimal:
		whole := x.Round(0)
		n, exact := whole.Int64()
		if !exact {
			return 0, outOfRange(v, Integer)
		}
		if round || whole.Cmp(x) == 0 {
			return n, nil
		}
	case string:
		n, err := strconv.ParseInt(trimSpace(x), 10, 64)
		if err != nil {
			return 0, numberError(err, v, Integer)
		}
		return n, nil
	}
	return 0, invalid(v, Integer)
}

func toBoolean(v any, place Conversion) (bool, error) {
	switch x := v.(type) {
	case bool:
		return x, nil
	case int64:
		if x == 0 || x == 1 || place == Explicit {
			return x != 0, nil
		}
	case string:
		switch lower(trimSpace(x)) {
		case "t", "tr", "tru", "true", "y", "ye", "yes", "on", "1":
			return true, nil
		case "f", "fa", "fal", "fals", "false", "n", "no", "of", "off", "0":
			return false, nil
		}
	}
	return false, invalid(v, Boolean)
}

// lower changes only the letters of ASCII, whose case no version of Unicode changes.
func lower(s string) string {
	mayChange := false
	for i := range len(s) {
		mayChange = mayChange || 'A' <= s[i] && s[i] <= 'Z' || s[i] >= utf8.RuneSelf // Map also replaces invalid bytes
	}
	if !mayChange {
		return s
	}
	return strings.Map(func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			return r + 'a' - 'A'
		}
		return r
	}, s)
}

func toText(v any) (string, error) {
	switch x := v.(type) {
	case string:
		return x, nil
	case int64:
		return strconv.FormatInt(x, 10), nil
	case bool:
		return strconv.FormatBool(x), nil
	case decimal.Decimal:
		return x.String(), nil
	case float64:
		f, err := checkReal(x)
		return formatReal(f), err
	case []byte:
		if utf8.Valid(x) {
			return string(x), nil
		}
	}
	return "", invalid(v, Text)
}

// fitText cuts s to the length of a VARCHAR. An assignment cuts only blanks, as the SQL standard demands.
func (t Type) fitText(s string, place Conversion) (string, error) {
	if !t.Limited || len(s) <= t.Size {
		return s, nil
	}
	count := 0
	for at := range s {
		if count++; count <= t.Size {
			continue
		}
		if place == Explicit || strings.TrimLeft(s[at:], " ") == "" {
			return s[:at], nil
		}
		return "", newError(TooLong, Text, "%s has %d characters, too many for %s", show(s), utf8.RuneCountInString(s), t)
	}
	return s, nil
}

// parseUUID reads 32 hexadecimal digits, which may be in braces and have a hyphen after any group of four.
func parseUUID(s string) (string, error) {
	rest := s
	if len(s) > 2 && s[0] == '{' && s[len(s)-1] == '}' {
		rest = s[1 : len(s)-1]
	}
	text := make([]byte, 0, 36)
	for group := range 8 {
		if group > 0 {
			rest = strings.TrimPrefix(rest, "-")
		}
		if len(rest) < 4 || strings.Trim(rest[:4], "0123456789abcdefABCDEF") != "" {
			return "", invalid(s, UUID)
		}
		if 2 <= group && group <= 5 {
			text = append(text, '-')
		}
		text, rest = append(text, lower(rest[:4])...), rest[4:]
	}
	if rest != "" {
		return "", invalid(s, UUID)
	}
	return string(text), nil
}
