package repo_test

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
)

// killed copies the folder of an open ledger, as a process that dies leaves it. That is the state of one moment, so a copy counts only
// if no file has changed while it was made.
func (s *story) killed() *story {
	s.Helper()
	for {
		c := &story{T: s.T, key: s.key, dir: s.TempDir(), o: s.o}
		before := listing(s.dir)
		err := snapshot(c.dir, s.dir)
		if listing(s.dir) != before {
			continue
		}
		if err != nil {
			s.Fatal(err)
		}
		return c
	}
}

// listing has the size and the time of each file and folder.
func listing(dir string) (text string) {
	_ = filepath.Walk(dir, func(path string, info os.FileInfo, err error) error {
		if err == nil { // otherwise it is just gone
			text += fmt.Sprintln(path, info.Size(), info.ModTime().UnixNano())
		}
		return nil
	})
	return text
}

func (s *story) opens(o repo.Options) error {
	r, err := repo.Open(s.dir, o)
	if err == nil {
		s.Repository = r
		s.Cleanup(func() { _ = r.Close() })
	}
	return err
}

// TestLostBlocksAreTold: what was confirmed and is gone with the end of the log is told
// by block and number, by Open and Verify, until somebody goes on without it.
func TestLostBlocksAreTold(t *testing.T) {
	tier.Slow(t)
	s := begin(t, repo.Options{})
	s.deploy("", "journal", journal)
	s.call("", "journal", "add", args{"id": "a", "n": int64(1)})
	last := s.call("", "journal", "add", args{"id": "b", "n": int64(1)})
	cut := func(c *story) {
		logs, err := filepath.Glob(filepath.Join(c.dir, ".aergo", "db", "*.log"))
		if err != nil || len(logs) == 0 {
			t.Fatal("no log", err)
		}
		info, err := os.Stat(logs[len(logs)-1])
		if err == nil {
			err = os.Truncate(logs[len(logs)-1], info.Size()-20)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	c := s.killed()
	cut(c)
	told := func(err error) {
		t.Helper()
		if code(err) != fault.Damaged || !strings.Contains(err.Error(), "block #3 "+last.Block.Short()+" of branch main") {
			t.Errorf("%s %v", code(err), err)
		}
	}
	for range 2 { // the first look changes nothing
		told(c.opens(c.o))
	}
	if err := c.opens(repo.Options{Moved: true, ReadOnly: true}); err != nil {
		t.Fatal(err)
	}
	_, err := c.Verify(ctx, audit.Options{})
	told(err)
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	if err := c.opens(repo.Options{Moved: true}); err != nil {
		t.Fatal(err)
	}
	if from, to, err := c.RestoreHead("main"); err != nil || from != last.Block || to == from {
		t.Errorf("%s %s %v", from.Short(), to.Short(), err)
	}
	c.reopen(func(string) {})
	c.call("", "journal", "add", args{"id": "c", "n": int64(1)})
	c.verify()
}

// TestNothingIsLost: a witness that says less than the store, or nothing, an older copy,
// and heads that went back by a command are no loss.
func TestNothingIsLost(t *testing.T) {
	tier.Slow(t)
	s := begin(t, repo.Options{})
	s.deploy("", "journal", journal)
	witness := func(c *story) string { return filepath.Join(c.dir, ".aergo", "db", "CONFIRMED") }
	early, err := os.ReadFile(witness(s))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.CreateBranch("eu", "", s.key, false); err != nil {
		t.Fatal(err)
	}
	s.call("eu", "journal", "add", args{"id": "a", "n": int64(1)})
	s.call("", "journal", "add", args{"id": "a", "n": int64(1)})
	if _, err := s.Undo(ctx, s.key, "main", 1, ""); err != nil {
		t.Fatal(err)
	}
	if err := s.DeleteBranch("eu", true); err != nil {
		t.Fatal(err)
	}
	for what, change := range map[string]func(c *story) error{
		"nothing":             func(*story) error { return nil },
		"killed before it":    func(c *story) error { return os.WriteFile(witness(c), early, 0o600) },
		"torn":                func(c *story) error { return os.Truncate(witness(c), int64(len(early))+70) },
		"lost":                func(c *story) error { return os.Remove(witness(c)) },
		"its pages are empty": func(c *story) error { return os.WriteFile(witness(c), make([]byte, 4096), 0o600) },
	} {
		c := s.killed()
		if err := change(c); err != nil {
			t.Fatal(err)
		}
		if err := c.opens(c.o); err != nil {
			t.Errorf("%s: %v", what, err)
			continue
		}
		c.call("", "journal", "add", args{"id": "b", "n": int64(1)})
		c.reopen(func(string) {})
		c.verify()
	}
}

// TestLostOlderLog: a killed process may leave several logs. Where one is gone or damaged
// that others follow, this is told as a loss, and there is a way on from what stands before it.
func TestLostOlderLog(t *testing.T) {
	tier.Slow(t) // not parallel: the size of a log depends on how many stores are open
	s := begin(t, repo.Options{})
	s.deploy("", "notes", "DIALECT 1;\nCREATE TABLE note (id INTEGER PRIMARY KEY, s TEXT);\n"+
		"CREATE ACTION add(:id INTEGER, :s TEXT) PUBLIC AS BEGIN INSERT INTO note VALUES (:id, :s); END;\n")
	s.branch("eu")
	s.reopen(func(string) {})
	s.call("", "notes", "add", args{"id": int64(-1), "s": ""})
	last := s.call("eu", "notes", "add", args{"id": int64(-2), "s": ""})
	logs := func(c *story) []string {
		names, err := filepath.Glob(filepath.Join(c.dir, ".aergo", "db", "*.log"))
		if err != nil {
			t.Fatal(err)
		}
		return names
	}
	random := make([]byte, 25000)
	_, _ = rand.Read(random)
	long := hex.EncodeToString(random)
	var c *story
	for i := 0; c == nil || len(logs(c)) < 2; i++ { // the older one goes as soon as it is flushed
		if i == 100 {
			t.Fatal("there never are two logs")
		}
		s.call("", "notes", "add", args{"id": int64(i), "s": long})
		c = s.killed()
	}
	for what, change := range map[string]func(string) error{
		"gone": os.Remove,
		"cut":  func(name string) error { return os.Truncate(name, 3000) },
		"flipped": func(name string) error {
			data, err := os.ReadFile(name)
			if err == nil {
				data[len(data)/2] ^= 4
				err = os.WriteFile(name, data, 0o600)
			}
			return err
		},
	} {
		c := &story{T: t, key: c.key, dir: c.killed().dir, o: c.o}
		if err := change(logs(c)[0]); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			err := c.opens(c.o)
			if code(err) != fault.Damaged || !strings.Contains(err.Error(), "of branch main") ||
				what != "flipped" && !strings.Contains(err.Error(), last.Block.Short()+" of branch eu") {
				t.Fatalf("%s: %s %v", what, code(err), err)
			}
		}
		if err := c.opens(repo.Options{Moved: true}); err != nil {
			t.Fatalf("%s: %v", what, err)
		}
		if _, _, err := c.RestoreHead("main"); err != nil {
			t.Fatalf("%s: %v", what, err)
		}
		c.reopen(func(string) {})
		c.call("eu", "notes", "add", args{"id": int64(-3), "s": ""})
		c.call("", "notes", "add", args{"id": int64(-3), "s": ""})
		c.verify()
	}
}
