package pgvalue

import (
	"cmp"
	_ "embed"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// characterFile has the cases and classes of the locale C.UTF-8 in Unicode 14. Results decide hashes, so it never follows a later version.
//
//go:embed characters.txt
var characterFile string

// characters has sorted pairs: the ranges of the classes alpha, lower, upper and space, and the mappings toupper and tolower.
var characters = sync.OnceValue(func() map[string][][2]rune {
	tables := map[string][][2]rune{}
	for name, line := range linesOf(characterFile) {
		codes := slicesx.Map(strings.Fields(line), func(code string) rune {
			n, _ := strconv.ParseInt(code, 16, 32) // the file is generated
			return rune(n)
		})
		for pair := range slices.Chunk(codes, 2) {
			tables[name] = append(tables[name], [2]rune(pair))
		}
	}
	return tables
})

// lookUp returns the last pair of a table that does not begin after r, or zeros.
func lookUp(table string, r rune) [2]rune {
	pairs := characters()[table]
	if i, _ := slices.BinarySearchFunc(pairs, r+1, func(pair [2]rune, r rune) int { return cmp.Compare(pair[0], r) }); i > 0 {
		return pairs[i-1]
	}
	return [2]rune{}
}

// changeCase maps a character. from and to are the first letter of ASCII in the two cases.
func changeCase(r rune, table string, from, to rune) rune {
	if r >= utf8.RuneSelf {
		if pair := lookUp(table, r); pair[0] == r {
			return pair[1]
		}
	} else if from <= r && r <= from+'z'-'a' {
		return r - from + to
	}
	return r
}

func toUpper(r rune) rune { return changeCase(r, "toupper", 'a', 'A') }
func toLower(r rune) rune { return changeCase(r, "tolower", 'A', 'a') }

func upper(text string) string { return strings.Map(toUpper, text) }
func lower(text string) string { return strings.Map(toLower, text) }

func isDigit(r rune) bool { return '0' <= r && r <= '9' }

func isAlphanumeric(r rune) bool { return isDigit(r) || r <= lookUp("alpha", r)[1] }

func initcap(text string) string {
	inWord := false
	return strings.Map(func(r rune) rune {
		if inWord {
			r = toLower(r)
		} else {
			r = toUpper(r)
		}
		inWord = isAlphanumeric(r)
		return r
	}, text)
}
