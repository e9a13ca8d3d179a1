package sourcemerge

import (
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// A deploy has the Delta of these texts, so they must stay the same.
func TestPartTextsAreThoseOfParse(t *testing.T) {
	for _, source := range []string{
		"",
		"-- only a comment",
		"DIALECT 2; CREATE TABLE t (id INTEGER PRIMARY KEY)",
		"-- a\nDIALECT 2; -- b\r\n-- c\nCREATE TABLE t (id TEXT DEFAULT ';'); /* d\n*/ /* e */\n\nCREATE INDEX i ON t (id);CREATE ACTION a() AS BEGIN DELETE FROM t; END; -- f\n" +
			"MERGE RULE ON t BY OURS;\n /* g */ CREATE UNIQUE INDEX j ON t (id); -- h\n-- i\n",
	} {
		if got, want := partTexts(source), slicesx.Map(parse(source), (*part).text); !slices.Equal(got, want) {
			t.Errorf("the parts are %q, want %q", got, want)
		}
	}
}
