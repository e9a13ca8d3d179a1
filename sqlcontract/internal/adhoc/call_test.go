package adhoc_test

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/sqlcontract/internal/adhoc"
)

// FuzzParseCall holds that the SELECT for the arguments has each expression where the statement has it.
func FuzzParseCall(f *testing.F) {
	f.Add("CALL a.b(x => 'y;', (1+2), :z => x'00');")
	f.Add("\n\n CALL a.b(é => 'ü\n', \"n\" =>2, [x],`y`); /* ; */ -- x")
	f.Add("call a.b(1;")
	f.Fuzz(func(t *testing.T, text string) {
		c, err := adhoc.ParseCall(text)
		if err != nil || c == nil || len(c.Names) == 0 {
			return
		}
		if len(c.Select) > len(text) || strings.Count(c.Select, "\n") > strings.Count(text, "\n") {
			t.Fatalf("%q became %q", text, c.Select)
		}
		for i := strings.Index(c.Select, "SELECT") + len("SELECT"); i < len(c.Select); i++ {
			if c.Select[i] != ' ' && c.Select[i] != text[i] {
				t.Fatalf("%q became %q", text, c.Select)
			}
		}
	})
}
