package cli_test

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/cli"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// site is a ledger whose working copy the sqlite3 program writes and judges.
type site struct {
	*testing.T
	dir, file, keys string
}

func newSite(t *testing.T) site {
	tier.Needs(t, "sqlite3")
	dir := t.TempDir()
	s := site{t, dir, filepath.Join(dir, "app.db"), filepath.Join(t.TempDir(), "keys")}
	s.aergo("init")
	return s
}

// tracked returns a site whose first commit has what some SQL writes.
func tracked(t *testing.T, sql string) site {
	t.Helper()
	s := newSite(t)
	s.sql(sql)
	s.aergo("track", s.file)
	return s
}

func (s site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s site) try(args ...string) (output string, ok bool) {
	var out strings.Builder
	env := map[string]string{"AERGO_KEYS": s.keys, "HOME": filepath.Dir(s.keys)}
	status := cli.Run(s.Context(), append([]string{"aergo", "-C", s.dir}, args...), strings.NewReader(""), &out, &out, func(name string) string { return env[name] })
	return out.String(), status == 0
}

func (s site) aergo(args ...string) string {
	s.Helper()
	out, ok := s.try(args...)
	if !ok {
		s.Fatalf("aergo %s:\n%s", strings.Join(args, " "), out)
	}
	return out
}

func (s site) refuses(because string, args ...string) {
	s.Helper()
	if out, ok := s.try(args...); ok || !strings.Contains(strings.ReplaceAll(out, "\n  ", " "), because) { // a long sentence is wrapped
		s.Fatalf("aergo %s must fail with %q:\n%s", strings.Join(args, " "), because, out)
	}
}

func (s site) output(cmd *exec.Cmd) string {
	s.Helper()
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.Fatalf("%.200s: %v\n%.2000s", cmd, err, out)
	}
	return strings.TrimSpace(string(out))
}

func (s site) sqlite3(script string) *exec.Cmd {
	cmd := exec.CommandContext(s.Context(), "sqlite3", s.file)
	cmd.Stdin = strings.NewReader(".timeout 20000\n" + script)
	return cmd
}

func (s site) sql(script string) string {
	s.Helper()
	return s.output(s.sqlite3(script))
}

func (s site) commit(sql string) {
	s.Helper()
	s.sql(sql)
	s.aergo("commit", "--delete-all") // the stories have so few rows that some delete all
}

// dump returns the content of the file apart from sqlite_sequence, and the result of its integrity check.
func (s site) dump() string {
	s.Helper()
	lines := strings.Split(s.sql(".dump --preserve-rowids\nPRAGMA user_version; PRAGMA application_id; PRAGMA integrity_check;"), "\n")
	s.equal("integrity_check", lines[len(lines)-1], "ok")
	return strings.Join(slices.DeleteFunc(lines, func(line string) bool { return strings.Contains(line, "sqlite_sequence") }), "\n")
}

func (s site) equal(what, got, want string) {
	s.Helper()
	if got == want {
		return
	}
	same := 0
	for same < min(len(got), len(want)) && got[same] == want[same] {
		same++
	}
	line := strings.LastIndexByte(got[:same], '\n') + 1
	s.Fatalf("%s:\n got %.400q\nwant %.400q", what, got[line:], want[line:])
}

// checkedOut returns the site with a new file, which has a revision.
func (s site) checkedOut(revision string) site {
	s.Helper()
	s.file = filepath.Join(s.TempDir(), "app.db")
	s.aergo("checkout", "app", s.file, "--at", revision)
	return s
}

// clone returns a clone with its own working copy. Cloning runs each transaction again.
func (s site) clone() site {
	s.Helper()
	c := s
	c.dir = filepath.Join(s.TempDir(), "clone")
	c.file = filepath.Join(c.dir, "app.db")
	s.aergo("clone", s.dir, c.dir)
	c.aergo("checkout", "app", c.file)
	return c
}

func (s site) checkClean() {
	s.Helper()
	if out := s.aergo("status"); !strings.Contains(out, "nothing to commit") {
		s.Fatal(out, s.aergo("diff"))
	}
}
