package unicode15_test

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"testing"
	"unicode"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// The digest is what this test computes with the packages strings and unicode of Go 1.26.8, which has built releases 1.0 to 1.2.
func TestEveryCharacterIsAsInTheEarlierReleases(t *testing.T) {
	tier.Slow(t)
	const want = "8ad61fa5b0eb5703abf75a8fa784511f422a2a804c419ecb0aaba55c77d3e794"

	digest := sha256.New()
	for r := range unicode.MaxRune + 1 {
		text := string(r)
		fmt.Fprintln(digest, r, unicode15.IsPrint(r), unicode15.IsLetter(r), unicode15.IsDigit(r))
		fmt.Fprintln(digest, unicode15.ToLower(text), unicode15.ToUpper(text), equalCharacters(r))
	}

	if got := hex.EncodeToString(digest.Sum(nil)); got != want {
		t.Errorf("with the tables of Unicode %s, the digest is %s instead of %s", unicode.Version, got, want)
	}
}

// equalCharacters returns the other characters that differ from r only in case.
func equalCharacters(r rune) []rune {
	var equal []rune
	for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
		if unicode15.EqualFold(string(r), string(other)) {
			equal = append(equal, other)
		}
	}
	return equal
}

func TestTextsCompareWithoutCase(t *testing.T) {
	for _, c := range []struct {
		a, b    string
		isEqual bool
	}{
		{"Straße", "STRAẞE", true},
		{"kelvin", "\u212Aelvin", true},
		{"ΟΔΟΣ", "οδος", true},
		{"a\xff", "A\xfe", true}, // both bytes are read as U+FFFD
		{"i", "İ", false},
		{"aɤ", "A\uA7CB", false}, // a pair since Unicode 16
		{"aﬅ", "Aﬆ", false},      // equal since Unicode 15.1
	} {
		if unicode15.EqualFold(c.a, c.b) != c.isEqual || unicode15.EqualFold(c.b, c.a) != c.isEqual {
			t.Errorf("%+q and %+q: want %v in both directions", c.a, c.b, c.isEqual)
		}
	}
}
