package pgsetting

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
)

// parser checks a value, and returns it as SHOW gives it.
type parser func(text string) (string, error)

var (
	errInvalid = errors.New("no value of the setting")
	errRefused = errors.New("a value that only PostgreSQL obeys")
)

func anyText(text string) (string, error) { return text, nil }

func message(text string) (string, error) { return text, wire.CheckMessage(text) }

// printable cuts a text to the length of a name, and replaces each byte outside printable ASCII.
func printable(text string) (string, error) {
	name := []byte(text[:min(len(text), 63)])
	for i, b := range name {
		if b < ' ' || b > '~' {
			name[i] = '?'
		}
	}
	return string(name), nil
}

func boolean(text string) (string, error) {
	v, ok := sqltype.Parse(text, sqltype.Bool)
	if !ok {
		return "", errInvalid
	}
	return OnOff(v == int64(1)), nil
}

// OnOff writes the value of a boolean setting.
func OnOff(on bool) string {
	if on {
		return "on"
	}
	return "off"
}

func number(text string) (string, error) {
	n, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil {
		return "", errInvalid
	}
	return strconv.FormatFloat(n, 'g', 6, 64), nil
}

func oneOf(words ...string) parser {
	return func(text string) (string, error) {
		if text = strings.ToLower(text); !slices.Contains(words, text) {
			return "", errInvalid
		}
		return text, nil
	}
}

func either(first, second parser) parser {
	return func(text string) (string, error) {
		if value, err := first(text); err == nil {
			return value, nil
		}
		return second(text)
	}
}

// only refuses all valid values but some.
func only(parse parser, obeyed ...string) parser {
	return func(text string) (string, error) {
		value, err := parse(text)
		if err == nil && !slices.Contains(obeyed, value) {
			err = errRefused
		}
		return value, err
	}
}

var punctuation = lazyregexp.New(`[^a-z0-9]`)

// encoding takes the encodings that need no conversion. PostgreSQL compares only the letters and digits of their names.
func encoding(text string) (string, error) {
	switch punctuation().ReplaceAllString(strings.ToLower(text), "") {
	case "utf8", "unicode":
		return "UTF8", nil
	case "sqlascii":
		return "SQL_ASCII", nil
	}
	return "", errRefused
}

// units are those of a quantity, from the largest one. A number without a unit has that of the size 1.
type units []unit

type unit struct {
	name string
	size float64
}

var (
	milliseconds = units{{"d", 86_400_000}, {"h", 3_600_000}, {"min", 60_000}, {"s", 1000}, {"ms", 1}, {"us", 0.001}}
	kilobytes    = units{{"TB", 1 << 30}, {"GB", 1 << 20}, {"MB", 1 << 10}, {"kB", 1}, {"B", 1.0 / 1024}}
)

func (u units) parse(text string) (float64, error) {
	text = strings.TrimSpace(text)
	digits, size := strings.TrimRightFunc(text, unicode.IsLetter), 1.0
	if digits != text {
		size = slicesx.Find(u, func(x unit) bool { return x.name == text[len(digits):] }).size
	}
	n, err := strconv.ParseFloat(strings.TrimSpace(digits), 64)
	if n = math.RoundToEven(n * size); err != nil || size == 0 || !(n >= 0 && n <= math.MaxInt32) {
		return 0, errInvalid
	}
	return n, nil
}

// normal writes a quantity in the largest unit that divides it.
func (u units) normal(text string) (string, error) {
	n, err := u.parse(text)
	if n == 0 {
		return "0", err
	}
	largest := slicesx.Find(u, func(x unit) bool { return math.Mod(n, x.size) == 0 })
	return fmt.Sprint(int(n/largest.size), largest.name), nil
}

const pathEntry = `(?:"(?:[^"]|"")*"|[^\s,"][^\s,]*)`

var (
	pathEntries = lazyregexp.New(pathEntry)
	wholePath   = lazyregexp.New(`^\s*(` + pathEntry + `\s*(,\s*` + pathEntry + `\s*)*)?$`)
)

func path(text string) (string, error) {
	if !wholePath().MatchString(text) {
		return "", errInvalid
	}
	return text, nil
}

// Path returns the names in search_path.
func (s *Settings) Path() []string {
	return slicesx.Map(pathEntries().FindAllString(s.Value("search_path"), -1), func(name string) string {
		if name[0] == '"' {
			return strings.ReplaceAll(name[1:len(name)-1], `""`, `"`)
		}
		return strings.ToLower(name)
	})
}
