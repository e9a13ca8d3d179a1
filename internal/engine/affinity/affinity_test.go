package affinity

import (
	"math/rand/v2"
	"regexp"
	"testing"
)

func TestIsNumberFollowsTheGrammar(t *testing.T) {
	grammar := regexp.MustCompile(`^[\t-\r ]*[+-]?([0-9]+\.?[0-9]*|\.[0-9]+)([eE][+-]?[0-9]+)?[\t-\r ]*$`)
	const alphabet = "009..eE+- \t\n\r\x08\x0e\x85x"
	r := rand.New(rand.NewPCG(1, 2))
	for range 100_000 {
		text := make([]byte, r.IntN(7))
		for i := range text {
			text[i] = alphabet[r.IntN(len(alphabet))]
		}
		if got := IsNumber(string(text)); got != grammar.Match(text) {
			t.Fatalf("IsNumber(%q) is %t", text, got)
		}
	}
}
