package cli

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

var firstAdminLink = lazyregexp.New(`(http://\S+)/-/join/\S+`)

// TestWholeTableAsks types an UPDATE and a DELETE without WHERE on a terminal.
func TestWholeTableAsks(t *testing.T) {
	tier.Slow(t)
	t.Run("published", func(t *testing.T) {
		home, dir := shopOnDisk(t)
		host := onTerminal(t, aergo(t, home, "serve", "--root", filepath.Join(home, "ledgers"), "--listen", "localhost:0"))
		host.await("aergo join ")
		host.await("\n")
		host.mu.Lock()
		link := firstAdminLink().FindStringSubmatch(host.seen.String())
		host.mu.Unlock()
		outputOf(t, aergo(t, home, "join", link[0], "--name", "ann"))
		outputOf(t, aergo(t, home, "-C", dir, "publish", link[1]+"/ann/shop"))
		wholeTableAsks(t, home, dir)
	})
	t.Run("served", func(t *testing.T) {
		home, dir := shopOnDisk(t)
		onTerminal(t, aergo(t, home, "-C", dir, "serve", "--listen", "localhost:0")).await("aergo clone ")
		wholeTableAsks(t, home, dir)
	})
	t.Run("not shared", func(t *testing.T) {
		home, dir := shopOnDisk(t)
		onTerminal(t, aergo(t, home, "-C", dir, "sql", "DELETE FROM item")).await("✓ shop")
	})
}

func outputOf(t *testing.T, c *exec.Cmd) string {
	t.Helper()
	out, err := c.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", c.Args, err, out)
	}
	return string(out)
}

func wholeTableAsks(t *testing.T, home, dir string) {
	command := func(args ...string) *exec.Cmd { return aergo(t, home, append([]string{"-C", dir}, args...)...) }
	expectStock := func(want string) {
		t.Helper()
		got := outputOf(t, command("query", "SELECT coalesce(sum(stock), 0) AS n FROM item", "--format", "csv"))
		if strings.Fields(got)[1] != want {
			t.Fatalf("the stock is %q, want %s", got, want)
		}
	}
	runsUnasked := func(args ...string) {
		t.Helper()
		x := onTerminal(t, command(args...))
		x.await("✓ shop")
		x.ends()
	}

	x := onTerminal(t, command("sql", "DELETE FROM item"))
	x.await("deletes every row of item (1 row) on main")
	x.typed("\r")
	x.await("you did not confirm")
	if x.ends() == 0 {
		t.Error("a declined statement succeeds")
	}
	expectStock("10")

	x = onTerminal(t, command("sql", "UPDATE shop.item SET stock = 9"))
	x.await("updates every row of shop.item (1 row) on main")
	x.typed("y\r")
	x.await("✓ shop")
	x.ends()
	expectStock("9")

	outputOf(t, command("branch", "eu"))
	runsUnasked("sql", "DELETE FROM item", "--branch", "eu")
	runsUnasked("sql", "UPDATE item SET stock = 8 WHERE sku = 'tea'")
	runsUnasked("sql", "UPDATE item SET stock = 7", "--yes")
	outputOf(t, command("sql", "UPDATE item SET stock = 6")) // without a terminal
	expectStock("6")

	for _, term := range []string{"xterm", "dumb"} {
		c := command("sql")
		c.Env = append(c.Env, "TERM="+term)
		x = onTerminal(t, c)
		x.await("shop main> ")
		x.typed("UPDATE item SET stock = stock - 1;\r")
		x.await("[y/N] ")
		outputOf(t, command("status")) // the question does not lock the ledger
		x.typed("y\r")
		x.await("✓ shop")
		x.await("shop main> ")
		x.typed("BEGIN; INSERT INTO item VALUES ('rice', 1, 0); DELETE FROM item;\r")
		x.await("deletes every row of item (2 rows)")
		x.await("[y/N] ")
		x.typed("n\r")
		x.await("you did not confirm")
		x.await("shop main*> ")
		x.typed("ROLLBACK;\r")
		x.await("shop main> ")
		x.typed(".quit\r")
		x.ends()
	}
	expectStock("4")
}
