package pgsetting

import (
	"cmp"
	"math"
	"strconv"
	"strings"
)

const (
	dateStyleName = "DateStyle"
	isoStyle      = "ISO, " // the only format in which dates are written
)

// dateOrders has the words of DateStyle that choose the order of day, month and year.
var dateOrders = map[string]string{
	"mdy": "MDY", "us": "MDY", "noneuro": "MDY", "noneuropean": "MDY",
	"dmy": "DMY", "euro": "DMY", "european": "DMY",
	"ymd": "YMD",
}

// dateStyle is the parser of DateStyle. A value that names no order keeps the present one.
func (s *Settings) dateStyle(text string) (string, error) {
	chosen, otherwise := "", s.DateOrder()
	for word := range strings.SplitSeq(strings.ToLower(text), ",") {
		word = strings.TrimSpace(word)
		order := dateOrders[word]
		switch {
		case word == "iso":
		case word == "default":
			otherwise = (&Settings{defaults: s.defaults}).DateOrder()
		case word == "sql", word == "postgres", word == "german":
			return "", errRefused
		case order == "", chosen != "" && chosen != order:
			return "", errInvalid
		default:
			chosen = order
		}
	}
	return isoStyle + cmp.Or(chosen, otherwise), nil
}

// DateOrder returns MDY, DMY or YMD.
func (s *Settings) DateOrder() string { return strings.TrimPrefix(s.Value(dateStyleName), isoStyle) }

// floatDigits is the parser of extra_float_digits.
func floatDigits(text string) (string, error) {
	n, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	n = math.RoundToEven(n)
	if isInRange := -15 <= n && n <= 3; err != nil || !isInRange {
		return "", errInvalid
	}
	return strconv.Itoa(int(n)), nil
}

// ExtraFloatDigits returns the value of extra_float_digits.
func (s *Settings) ExtraFloatDigits() int {
	n, _ := strconv.Atoi(s.Value("extra_float_digits")) // Set has checked it
	return n
}
