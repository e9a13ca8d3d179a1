package repo_test

import (
	"os"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// A backer gets no fees from a time without backers: neither before the first stake nor after the last unstake.
func TestFeesWithoutBackersGoToTheProducer(t *testing.T) {
	tier.Slow(t)
	s := priced(t, fixed(6807))
	source, err := os.ReadFile("../internal/tool/templates/coin.sql")
	if err != nil {
		t.Fatal(err)
	}
	carol := holder("carol")
	pocket := "/fees/" + carol
	s.deploy("", "coin", strings.Replace(string(source), "(:to, :fee)\n", "('"+pocket+"', :fee)\n", 1)) // as if carol led a council
	bob := func(action string, a args) (fee int64, rows [][]any) {
		t.Helper()
		a["producer"] = carol
		r, got := s.as("bob", coinCall(action, a))
		if got != "" {
			t.Fatalf("%s: %s", action, got)
		}
		return int64(r.Fee), r.Rows
	}
	var unbacked int64
	for range 2 {
		sale, _ := s.as("bob", sells(1))
		unbacked += int64(sale.Fee)
		backed, _ := bob("stake", args{"coins": 1})
		if _, got := bob("collect", args{}); got[0][0] != backed || s.coins("", carol) != unbacked {
			t.Fatalf("bob collects %v, not %d; carol has %d, not %d", got, backed, s.coins("", carol), unbacked)
		}
		fee, _ := bob("unstake", args{"coins": 1})
		unbacked += fee
	}
	s.verify()
}
