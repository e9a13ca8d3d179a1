package aergosql_test

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// TestSourceHidesNothing: what a terminal or an editor shows of a contract is what it does.
func TestSourceHidesNothing(t *testing.T) {
	const text = "SELECT 1; -- a%s\nSELECT 'b%s';\tSELECT 2;"
	for what, ok := range map[string]bool{
		"": true, "é 中 שלום": true, "\r\n": true, "\u200f": true,
		"\r": false, "\x1b[2K": false, "\a": false, "\b": false, "\f": false, "\x7f": false, "\u0085": false,
		"\u2028": false, "\u202e": false, "\u2066": false,
	} {
		_, err := aergosql.NewSource("x", strings.ReplaceAll(text, "%s", what))
		if ok != (err == nil) || !ok && !fault.Is(err, aergosql.CodeSyntax) {
			t.Errorf("%q: %v", what, err)
		}
	}
}
