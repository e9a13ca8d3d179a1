package pgvalue

import (
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// blanks may surround most values.
const blanks = " \t\n\v\f\r"

const digits = "0123456789"

// quoted returns the beginning of a text for a message. The verb %q would depend on Go's version of Unicode.
func quoted(text string) string { return fmt.Sprintf(`"%.80s"`, text) }

func (t *Type) invalid(text string) error {
	state := "22P02"
	if t.Category == Moments || t == Interval {
		state = "22007"
	}
	return Errorf(state, "invalid input syntax for type %s: %s", t.SQL, quoted(text))
}

// stateOf returns the SQLSTATE of an error, or "".
func stateOf(err error) string {
	if e, ok := errors.AsType[*sqlvalue.Error](err); ok {
		return e.SQLState()
	}
	return ""
}

func checkEncoding(text string) error {
	if !utf8.ValidString(text) || strings.Contains(text, "\x00") {
		return Errorf("22021", `invalid byte sequence for encoding "UTF8"`)
	}
	return nil
}

// Input reads the text of a value, and applies the modifier as an assignment does. zone is the session's time zone, or "" for UTC.
func (t Sized) Input(text, zone string) (cell any, err error) {
	if err := checkEncoding(text); err != nil {
		return nil, err
	}
	return reader{zone: zone, local: true}.read(t, text)
}

// reader has the conditions under which a text becomes a value.
type reader struct {
	zone     string
	local    bool // it may use the machine's rules for time zones
	explicit bool // it works for an explicit cast
}

func (r reader) read(t Sized, text string) (cell any, err error) {
	switch {
	case t.Elem != nil:
		if strings.HasPrefix(strings.TrimLeft(text, blanks), "[") && strings.Contains(text, "=") {
			return nil, Unsupported("an array with explicit bounds")
		}
		if t.isVector() && strings.Trim(text, digits+" +-") != "" {
			return nil, t.invalid(text)
		}
		cells, err := t.parseArray(text, func(text string) (any, error) { return r.read(t.element(), text) })
		if err != nil {
			return nil, err
		}
		return t.Plain().formatArray(cells, "")
	case t.Category == Moments, t.Type == Interval:
		cell, err = r.temporal(t.Type, text)
	default:
		cell, err = t.parse(text)
	}
	if err != nil {
		return nil, err
	}
	return t.fit(cell, r.explicit)
}

// parse reads a value that is no array, date or time.
func (t *Type) parse(text string) (any, error) {
	switch {
	case t.Category == Enums && !slices.Contains(t.Labels, text):
		return nil, Errorf("22P02", "invalid input value for enum %s: %s", t.Name, quoted(text))
	case t == Record, t.IsPolymorphic():
		return nil, Unsupported("input of the type %s", t.SQL)
	case t == Name && len(text) > maxName:
		return strings.ToValidUTF8(text[:maxName], ""), nil
	case t == Char:
		return formatChar(parseChar(text)), nil
	case t == Inet:
		p, err := parseInet(text)
		return formatInet(p), err
	case t == Bytea:
		return parseBytea(text)
	case t.Kind == sqlvalue.Text:
		return text, nil
	case t.Kind == sqlvalue.Integer:
		return t.parseInteger(text)
	}
	cell, err := sqlvalue.Cast(text, sqlvalue.Text, sqlvalue.Type{Kind: t.Kind})
	switch state := stateOf(err); {
	case state == "22P02" && t.Category == Numbers && exoticNumber().MatchString(strings.Trim(text, blanks)):
		return nil, Unsupported("the number %s", quoted(text))
	case state == "22P02":
		return nil, t.invalid(text)
	case err == nil && t == Float4 && cell != 0.0: // rounding twice could give another result
		if cell, err = strconv.ParseFloat(strings.Trim(text, blanks), 32); err != nil || cell == 0.0 {
			return nil, t.outOfRange()
		}
	}
	return cell, err
}

// lazyRegexp compiles a pattern when it is first needed, so that the program starts quickly.
func lazyRegexp(pattern string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
}

// exoticNumber matches the numbers that only PostgreSQL reads.
var exoticNumber = lazyRegexp(`(?i)^[-+]?(nan(\(\w*\))?|inf|infinity|0x[-+.\w]+|[\d.]+e[\s\v]+[-+]?\d+)$`)

func (t *Type) parseInteger(text string) (any, error) {
	n, err := strconv.ParseInt(strings.Trim(text, blanks), 10, 64)
	if t.isOID() && n < 0 && n >= math.MinInt32 {
		n = int64(uint32(n))
	}
	switch {
	case errors.Is(err, strconv.ErrSyntax):
		return nil, t.invalid(text)
	case err != nil || t.checkInteger(n) != nil:
		return nil, Errorf("22003", "value %s is out of range for type %s", quoted(text), t.SQL)
	}
	return n, nil
}

// parseChar returns the byte of a "char".
func parseChar(text string) byte {
	if b, ok := octalEscape(text); ok && len(text) == 4 || text == "" {
		return b
	}
	return text[0]
}

func formatChar(b byte) string {
	if b >= utf8.RuneSelf {
		return fmt.Sprintf(`\%03o`, b)
	}
	return strings.Trim(string(rune(b)), "\x00")
}

// Output writes a cell or a SQL value, which is not NULL.
func (t Sized) Output(v any, zone string) (string, error) {
	cell, err := t.cell(v)
	if err != nil {
		return "", err
	}
	switch x := cell.(type) {
	case bool:
		return strconv.FormatBool(x)[:1], nil
	case []byte:
		return `\x` + hex.EncodeToString(x), nil
	case float64:
		if t.Type == Float4 {
			return sqlvalue.FormatFloat(x, 32), nil
		}
	case string:
		switch {
		case t.Type == Bpchar:
			return x + strings.Repeat(" ", max(0, t.Size-utf8.RuneCountInString(x))), nil
		case t.Type == TimestampTZ && zone != "":
			return formatInZone(x, zone)
		case t.Elem == Bpchar && t.Limited, t.Elem == TimestampTZ && zone != "":
			cells, err := t.Elements(x)
			if err != nil {
				return "", err
			}
			return t.formatArray(cells, zone)
		}
	}
	return sqlvalue.CellText(cell), nil
}
