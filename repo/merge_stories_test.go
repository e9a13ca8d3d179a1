package repo_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const mergeStories = "../examples/merges/README.md"

// mergeStory is a scenario of examples/merges/README.md.
type mergeStory struct {
	title              string
	base, main, branch []string // statements
	rules              string   // added to the contract
	right              string   // a query that gives 1; "" if somebody must decide
}

func readMergeStory(t *testing.T, text string) mergeStory {
	title, rest, _ := strings.Cut(text, "\n")
	_, code, _ := strings.Cut(rest, "```sql\n")
	code, _, _ = strings.Cut(code, "```")
	m := mergeStory{title: title}
	to := &m.base
	add := ""
	for line := range strings.Lines(code) {
		line = strings.TrimSpace(line)
		what, is := strings.CutPrefix(line, "-- ")
		if !is {
			if add += line; strings.HasSuffix(add, ";") {
				*to = append(*to, strings.TrimSuffix(add, ";"))
				add = ""
			}
			continue
		}
		kind, what, _ := strings.Cut(what, ": ")
		switch kind {
		case "main":
			to = &m.main
		case "branch":
			to = &m.branch
		case "aergo":
			m.rules += what + "\n"
		case "right":
			if m.right = what; what == "somebody decides" {
				m.right = ""
			}
		default:
			t.Fatalf("%s: %s", title, line)
		}
	}
	return m
}

// answer gives the mark for a merge: asked tells that it said that somebody must decide, and right
// whether the result is the right one if it did not.
func (m mergeStory) answer(asked bool, right func() bool) string {
	switch {
	case asked && m.right == "":
		return "✓"
	case asked:
		return "?"
	case m.right != "" && right():
		return "✓"
	}
	return "✗"
}

// ours plays a story and merges with these options.
func (m mergeStory) ours(t *testing.T, o repo.MergeOptions) string {
	s := begin(t, fixed(1))
	run := func(branch string, statements []string) {
		var open *repo.Transaction
		for _, sql := range statements {
			var err error
			switch {
			case sql == "BEGIN":
				open, err = s.Begin(branch, keys.Account(s.key))
			case sql == "COMMIT":
				_, err = open.Commit(ctx, s.Repository, s.key)
				open = nil
			case open != nil:
				var rows *sqlcontract.Rows
				if rows, err = open.Query(ctx, s.Repository, sql); err == nil {
					err = rows.Close()
				}
			default:
				_, err = s.Exec(ctx, s.key, branch, sql)
			}
			if err != nil {
				t.Fatalf("%s: %s: %v", m.title, sql, err)
			}
		}
	}
	run("", m.base)
	if m.rules != "" {
		c, _, err := s.Ledger().Contract("", "db")
		if err != nil {
			t.Fatal(err)
		}
		s.deploy("", "db", c.Source+m.rules)
	}
	s.branch("branch")
	run("branch", m.branch)
	run("", m.main)
	o.NoFF = true
	res, err := s.Merge(ctx, s.key, "branch", o)
	if err != nil && !strings.HasPrefix(code(err), "AG07") {
		t.Fatalf("%s: %v", m.title, err)
	}
	mark := m.answer(err != nil || res.Excluded > 0 || len(res.Conflicts) > 0, func() bool {
		return strings.TrimSpace(s.query("", m.right)) == "1"
	})
	if mark == "✗" && (len(res.Overwritten) > 0 || slices.ContainsFunc(res.Verdicts, func(v ledger.Verdict) bool { return v.Different })) {
		return "!"
	}
	return mark
}

// dolt plays a story with a binary of Dolt.
func (m mergeStory) dolt(t *testing.T, binary string) string {
	dir, home := t.TempDir(), t.TempDir()
	run := func(args ...string) (string, error) {
		c := exec.Command(binary, args...)
		c.Dir = dir
		c.Env = append(os.Environ(), "DOLT_ROOT_PATH="+home)
		out, err := c.CombinedOutput()
		return string(out), err
	}
	must := func(args ...string) {
		if out, err := run(args...); err != nil {
			t.Fatalf("%s: dolt %v: %v\n%s", m.title, args, err, out)
		}
	}
	must("config", "--global", "--add", "user.name", "ann")
	must("config", "--global", "--add", "user.email", "ann@example.com")
	must("init")
	on := func(branch string, statements []string) {
		must("sql", "-q", fmt.Sprintf("CALL dolt_checkout('%s'); %s; CALL dolt_commit('-Am', 'x', '--allow-empty')", branch, strings.Join(statements, "; ")))
	}
	on("main", m.base)
	must("branch", "other")
	on("other", m.branch)
	on("main", m.main)
	_, err := run("merge", "other", "-m", "merge")
	return m.answer(err != nil, func() bool {
		out, err := run("sql", "-r", "csv", "-q", m.right)
		if err != nil {
			t.Fatalf("%s: %v\n%s", m.title, err, out)
		}
		return strings.HasSuffix(strings.TrimSpace(out), "\n1") || strings.HasSuffix(strings.TrimSpace(out), "\ntrue")
	})
}

// TestMergeStories runs the scenarios of examples/merges/README.md and checks that its table says how they
// end. UPDATE=1 writes the table. The column of Dolt is checked if DOLT names its binary.
func TestMergeStories(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b, err := os.ReadFile(mergeStories)
	if err != nil {
		t.Fatal(err)
	}
	page := string(b)
	const head = "| | automatic | strict | by cell | Dolt |\n|---|---|---|---|---|\n"
	before, rest, ok := strings.Cut(page, head)
	old, stories, more := strings.Cut(rest, "\n## ")
	if !ok || !more {
		t.Fatal("the table is not there")
	}
	dolt := os.Getenv("DOLT")
	if dolt != "" {
		if dolt, err = filepath.Abs(dolt); err != nil {
			t.Fatal(err)
		}
	}
	var table strings.Builder
	for _, text := range strings.Split(stories, "\n### ")[1:] {
		m := readMergeStory(t, text)
		row := "| " + m.title + " |"
		for _, o := range []repo.MergeOptions{{Automatic: true}, {Strict: true}, {Consistent: true}} {
			row += " " + m.ours(t, o) + " |"
		}
		if dolt != "" {
			row += " " + m.dolt(t, dolt) + " |"
		} else if _, marks, found := strings.Cut(old, row); found {
			row += marks[:strings.Index(marks, "\n")]
		}
		table.WriteString(row + "\n")
		if strings.Contains(m.title, "budget") { // as the page advises
			if m.rules = "INVARIANT budget ON project TOTAL sum(share) CHECK (total <= 100);\n"; !strings.Contains(before, strings.TrimSpace(m.rules)) || m.ours(t, repo.MergeOptions{Consistent: true}) != "✓" {
				t.Error("an INVARIANT does not keep the budget")
			}
		}
	}
	if table.String() == old {
		return
	}
	if os.Getenv("UPDATE") == "" {
		t.Fatalf("the table is not true any more; UPDATE=1 writes it:\n%s", table.String())
	}
	if err := os.WriteFile(mergeStories, []byte(before+head+table.String()+"\n## "+stories), 0o644); err != nil {
		t.Fatal(err)
	}
}
