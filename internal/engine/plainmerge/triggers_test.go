package plainmerge_test

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
)

func TestAnUnreadableTriggerIsAProblemIfItHasFired(t *testing.T) {
	// SQLite allows a CAST without a type, and the parser does not.
	const schema = shop + "CREATE TRIGGER odd AFTER INSERT ON seen BEGIN UPDATE log SET n = n + CAST(new.times AS); END;"
	for theirs, hasFired := range map[string]bool{counts("tea", 1): true, joins("cat"): false} {
		merged := must(plainmerge.Merge(plainmerge.Input{
			Base:    versionOf(t, schema),
			Ours:    plainmerge.Side{versionOf(t, schema+"UPDATE customer SET active = 1"), plainmerge.NoHistory{}},
			Theirs:  plainmerge.Side{versionOf(t, schema+theirs), plainmerge.NoHistory{}},
			Compile: plaindb.Parse,
		}))
		problems := strings.Join(merged.Problems, "; ")
		if strings.Contains(problems, "cannot read the trigger odd") != hasFired {
			t.Errorf("%s: the problems are %q", theirs, problems)
		}
	}
}
