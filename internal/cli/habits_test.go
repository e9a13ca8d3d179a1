package cli

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

const habitLedger = `
aergo init books
cd books
aergo deploy ../shop.sql --yes
aergo call shop.add_item sku=tea price=400 stock=100
aergo init ../mine --origin .
aergo -C ../mine call shop.sell sku=tea n=1
aergo -C ../mine log --json -n 1 | sed 's/.*"transaction":"\([0-9a-f]*\)".*/\1/' > ../tx
aergo call shop.sell sku=tea n=1 --branch eu -c
aergo call shop.sell sku=tea n=1 --branch side -c
aergo call shop.sell sku=tea n=2
aergo request call shop.sell sku=tea n=3 -o ../signed
`

// habitWords are what stands for the words in capitals of an answer.
var habitWords = strings.NewReplacer("CONTRACT.ACTION NAME=VALUE", "shop.sell sku=tea n=1", "CONTRACT.TABLE", "shop.item", "CONTRACT", "shop",
	"SELECT …", "SELECT 1", "UPDATE …", "UPDATE item SET price = 1", "FILE.csv", "../towns.csv --yes", "--table TABLE", "--table item", "BRANCH", "eu", "cherry-pick BLOCK", "cherry-pick side", "BLOCK", "HEAD", "NEW", "new", "QUERY.sql", "../query.sql", "FILE.sql", "../note.sql --yes", "FILE", "../signed",
	"archive REV FILE", "archive main old.bundle", "CALLS", "calls", "OUT", "out", "DIR --origin PATH", "new --origin ../books", "DIR", "new", "FOLDER", ".", "TEXT", "text", " A B", " main eu", " A...B", " main...eu", "[TABLE]", "item", "TX", "$(cat ../tx)", "PATH", "../books", "SOURCE", "../books")

// adviceForScripts begins the answers that need a server or an open merge. The scripts run these commands.
var adviceForScripts = []string{"aergo push", "aergo request open", "aergo request approve", "aergo request changes", "aergo request comment", "aergo resolve"}

// TestHabits types what people remember of Git, Dolt, psql and sqlite3, and compares
// the answers with testdata/habits; UPDATE=1 writes them. It does what they say, too:
// each command that an answer names has to work.
func TestHabits(t *testing.T) {
	tier.Needs(t)
	t.Parallel()
	home := t.TempDir()
	for name, text := range map[string]string{
		"query.sql": "SELECT 1;",
		"towns.csv": "id,name\n1,Ulm\n",
		"note.sql":  "DIALECT 1; CREATE TABLE note (text TEXT PRIMARY KEY);",
	} {
		if err := os.WriteFile(filepath.Join(home, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	shop, err := os.ReadFile("../tool/templates/shop.sql")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(home, "shop.sql"), shop, 0o644); err != nil {
		t.Fatal(err)
	}
	env := storyEnv(t)
	run := func(dir, command string) (string, error) {
		c := exec.Command("sh", "-c", command)
		c.Dir = filepath.Join(home, dir)
		c.Env = append(env, "AERGO_KEYS="+filepath.Join(home, "keys"), "NO_COLOR=1")
		out, err := c.CombinedOutput()
		return string(out), err
	}
	if out, err := run("", "set -e"+habitLedger); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	const golden = "testdata/habits"
	text, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	var now bytes.Buffer
	done := map[string]bool{}
	typed := strings.Split(string(text), "$ ")
	now.WriteString(typed[0])
	for _, s := range typed[1:] {
		command, want, _ := strings.Cut(s, "\n")
		out, _ := run("books", command)
		out, _, refused := strings.Cut(out, "  aergo explain AG")
		if steady(out) == steady(want) {
			out = want
		} else if os.Getenv("UPDATE") == "" {
			t.Errorf("$ %s\n%s\nand not\n%s", command, out, want)
		}
		now.WriteString("$ " + command + "\n" + strings.TrimRight(out, "\n ") + "\n\n")
		lines := strings.Split(strings.TrimSpace(out), "\n")
		if !refused || len(lines) < 2 {
			continue
		}
		for _, advice := range strings.Split(strings.TrimSpace(lines[len(lines)-1]), " · ") {
			if slices.ContainsFunc(adviceForScripts, func(command string) bool { return strings.HasPrefix(advice, command) }) {
				continue
			}
			if done[advice] || !strings.HasPrefix(advice, "aergo ") && !strings.HasPrefix(advice, "cp ") {
				continue
			}
			done[advice] = true
			from := "books"
			if strings.HasPrefix(advice, "aergo give") {
				from = "mine" // a private branch of books
			}
			if out, err := run("", "rm -rf try && cp -r "+from+" try && aergo -C try branch restore --all"); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			if out, err := run("try", habitWords.Replace(advice)); err != nil {
				t.Errorf("$ %s\nis answered by %s\nwhich fails: %v\n%s", command, advice, err, out)
			}
		}
	}
	if len(typed) <= 100 {
		t.Errorf("%s has %d commands", golden, len(typed)-1)
	}
	if os.Getenv("UPDATE") != "" {
		if err := os.WriteFile(golden, now.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
