package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

func TestCommitOfAnEmptiedFileAsks(t *testing.T) {
	tier.Needs(t, "sqlite3")
	home := t.TempDir()
	dir := filepath.Join(home, "site")
	file := filepath.Join(dir, "app.db")
	run := func(cmd *exec.Cmd) {
		t.Helper()
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", cmd, err, out)
		}
	}
	answer := func(text string, succeeds bool) {
		t.Helper()
		x := onTerminal(t, aergo(t, home, "-C", dir, "commit"))
		x.await("app.db has become empty")
		x.typed(text + "\r")
		if status := x.ends(); (status == 0) != succeeds {
			t.Fatalf("commit ends with status %d after the answer %s", status, text)
		}
	}
	run(aergo(t, home, "init", dir))
	run(exec.Command("sqlite3", file, "CREATE TABLE t (a); INSERT INTO t VALUES (1)"))
	run(aergo(t, home, "-C", dir, "track", file))

	run(exec.Command("sqlite3", file, "DELETE FROM t"))
	answer("n", false)
	answer("y", true)

	if err := os.Truncate(file, 0); err != nil {
		t.Fatal(err)
	}
	answer("n", false)
	run(aergo(t, home, "-C", dir, "commit", "--delete-all"))
}
