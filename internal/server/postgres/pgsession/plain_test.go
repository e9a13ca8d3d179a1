package pgsession

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

func TestOnlyTablesAreTakenForNamesOfDatabases(t *testing.T) {
	for sql, want := range map[string]string{
		"CREATE VIEW v AS SELECT 1 FROM t p JOIN u ON p.id = u.id":                      "v t u",
		"CREATE VIEW v AS SELECT extract(year FROM p.day) FROM t p":                     "v t",
		"CREATE VIEW v AS SELECT trim(lower('a') FROM p.x), (SELECT 1 FROM u) FROM t p": "v u t",
		"CREATE VIEW v AS SELECT 1 IS NOT DISTINCT FROM p.x FROM t p":                   "v t",
		"CREATE UNIQUE INDEX i ON t (x)":                                                "i t",
		"CREATE TRIGGER g AFTER DELETE ON t BEGIN SELECT 1 FROM u JOIN w ON p.x; END":   "g t u w",
	} {
		words := aergosql.PlainText("statement", sql)
		words.Tokens = aergosql.Split(sql)
		names := slicesx.Map(objectPositions(words), words.Val)
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%s names %q, want %q", sql, got, want)
		}
	}
}
