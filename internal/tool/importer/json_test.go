package importer

import (
	"testing"

	"github.com/aergo-git/aergo-git/decimal"
)

// The bytes of a call decide its gas.
func TestRowsAsJSON(t *testing.T) {
	row := []any{nil, int64(-7), true, decimal.MustParse("12.50"), 1e300, []byte{0, 0xff}, "", "<a & b>", "\"\\\n\x01\x7f", "ä\u2028"}
	const want = `[null,-7,true,"12.50","1e+300","00ff","","<a & b>","\"\\\n\u0001` + "\x7f" + `","ä\u2028"]`
	if got := string(appendJSON([]byte(","), row)); got != ","+want {
		t.Errorf("got %s", got)
	}
}
