package cli

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestAMergeAsksBeforeItOverwrites: on a terminal, no changes nothing and names the careful merge, and yes gives the rows of a script.
func TestAMergeAsksBeforeItOverwrites(t *testing.T) {
	tier.Slow(t)
	home, dir := shopOnDisk(t)
	run := func(args ...string) string {
		t.Helper()
		out, err := aergo(t, home, append([]string{"-C", dir}, args...)...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", strings.Join(args, " "), err, out)
		}
		return string(out)
	}
	run("branch", "eu")
	run("sql", "--branch", "eu", "UPDATE shop.item SET price = 500 WHERE sku = 'tea'")
	run("sql", "UPDATE shop.item SET price = 450 WHERE sku = 'tea'")

	for _, c := range []struct{ answer, says, price string }{{"n", "--careful", "450"}, {"y", "Merge block", "500"}} {
		x := onTerminal(t, aergo(t, home, "-C", dir, "merge", "eu"))
		x.await("450 → 500")
		x.await("1 edit would overwrite a value or not arrive. Continue?")
		x.typed(c.answer + "\r")
		x.await(c.says)
		if code := x.ends(); (code == 0) != (c.answer == "y") {
			t.Errorf("after %s, the merge ends with %d", c.answer, code)
		}
		if out := run("query", "SELECT price FROM shop.item WHERE sku = 'tea'", "--format", "csv"); !strings.Contains(out, c.price) {
			t.Errorf("after %s: %s", c.answer, out)
		}
	}
}
