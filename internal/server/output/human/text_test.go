package human_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

func TestPlural(t *testing.T) {
	for one, want := range map[string]string{"row": "2 rows", "branch": "2 branches", "copy": "2 copies", "day": "2 days", "key": "2 keys"} {
		if got := human.Plural(2, one); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
