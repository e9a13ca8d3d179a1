package election

import (
	"fmt"
	"testing"

	"github.com/aergo-git/aergo-git/objectstore"
)

func TestANinthStandbyNeedsMoreStakeThanTheWeakest(t *testing.T) {
	for stake, want := range map[uint64]string{2: "[a b c d e f g h]", 3: "[a b c e f g h new]"} {
		stakes := map[objectstore.Account]uint64{"a": 9, "b": 2, "c": 9, "d": 2, "e": 9, "f": 9, "g": 9, "h": 9, "new": stake}
		if got := fmt.Sprint(enlist([]objectstore.Account{"a", "b", "c", "d", "e", "f", "g", "h"}, "new", stakes)); got != want {
			t.Errorf("with a stake of %d: %s, want %s", stake, got, want)
		}
	}
}
