// Package unicode15 has the cases and classes of characters as Unicode 15.0 defines them.
//
// The functions of the same names in the standard library follow the Unicode version of the Go that has built the program. Go 1.27,
// for example, gives the letter ɤ a capital, so two names that were different would become one. Code that decides a hash, or accepts
// another replica's bytes, therefore uses this package, whose results never change.
package unicode15

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/rangetable"
)

var assigned = rangetable.Assigned("15.0.0")

// exists reports whether Unicode 15.0 has the character.
func exists(r rune) bool { return r < utf8.RuneSelf || unicode.Is(assigned, r) }

// IsPrint is [unicode.IsPrint].
func IsPrint(r rune) bool { return unicode.IsPrint(r) && exists(r) }

// IsLetter is [unicode.IsLetter].
func IsLetter(r rune) bool { return unicode.IsLetter(r) && exists(r) }

// IsDigit is [unicode.IsDigit].
func IsDigit(r rune) bool { return unicode.IsDigit(r) && exists(r) }

// ToLower is [strings.ToLower].
func ToLower(text string) string {
	if isASCII(text) {
		return strings.ToLower(text)
	}
	return strings.Map(lower, text)
}

// ToUpper is [strings.ToUpper].
func ToUpper(text string) string {
	if isASCII(text) {
		return strings.ToUpper(text)
	}
	return strings.Map(upper, text)
}

// EqualFold is [strings.EqualFold].
func EqualFold(a, b string) bool {
	// A later version of Unicode can join two characters, but it never separates them.
	if !strings.EqualFold(a, b) {
		return false
	}
	return isASCII(a) || strings.Map(fold, a) == strings.Map(fold, b)
}

func lower(r rune) rune { return inCase(unicode.LowerCase, r) }

func upper(r rune) rune { return inCase(unicode.UpperCase, r) }

func fold(r rune) rune { return lower(upper(r)) }

// inCase converts a character to another case. Unicode promises that two existing characters never become a pair of cases later, so
// a pair is new exactly if one of its characters is.
func inCase(wanted int, r rune) rune {
	converted := unicode.To(wanted, r)
	if converted == r || !exists(r) || !exists(converted) {
		return r
	}
	return converted
}

func isASCII(text string) bool {
	for i := range len(text) {
		if text[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}
