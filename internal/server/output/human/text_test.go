package human_test

import (
	"strings"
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

func TestBriefCall(t *testing.T) {
	long := strings.Repeat("x", 80)
	for _, c := range []struct{ call, want string }{
		{"shop.sell(sku=tea, n=1)", "shop.sell(sku=tea, n=1)"},
		{"shop.load_item(rows=[[1,2]])", "shop.load_item(…)"},
		{"aergofs.put(path=/a, version=" + long + ")", "aergofs.put(path=/a, …)"},
		{"shop: INSERT INTO t VALUES (" + long + ")", "shop: INSERT INTO t VALUES (" + long + ")"},
	} {
		if got := human.BriefCall(c.call); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}
