package cli

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// evidence lists every file and folder below a folder, with a hash of its bytes.
func evidence(t *testing.T, dir string) string {
	t.Helper()
	var b strings.Builder
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		var data []byte
		if err == nil && !entry.IsDir() {
			data, err = os.ReadFile(path)
		}
		fmt.Fprintf(&b, "%x %s\n", sha256.Sum256(data), path)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// TestReadOnlyChangesNothing compares a ledger's whole folder before and after each command that
// reads, and each one that fails because it would write.
func TestReadOnlyChangesNothing(t *testing.T) {
	tier.Slow(t)
	s, out := newShell(t), t.TempDir()
	t.Setenv("TMPDIR", t.TempDir())
	book := filepath.Join(s.dir, "book")
	shop := mustAbs(t, "../tool/templates/shop.sql")
	s.must("init", "book", "-q")
	in := func(args ...string) { t.Helper(); s.must(append(args, "--repo", book)...) }
	in("deploy", shop, "--yes")
	in("call", "shop.add_item", "sku=tea", "price=400", "stock=10")
	in("call", "shop.sell", "sku=tea", "n=8", "--branch", "eu", "-c")
	in("call", "shop.sell", "sku=tea", "n=1")
	in("proof", "row", "shop.item", "tea", "-o", filepath.Join(out, "earlier.proof"))
	if err := os.WriteFile(filepath.Join(book, "draft.sql"), []byte("DIALECT 1;create table t(id integer primary key);"), 0o644); err != nil {
		t.Fatal(err)
	}
	before := evidence(t, book)
	for _, c := range []struct {
		status int
		lines  string
	}{
		{0, `status
			log
			log --graph --all --stat
			log shop.item tea
			log --since yesterday
			show
			show main~1
			diff main eu
			blame shop.item tea
			bisect SELECT|stock|FROM|shop.item
			whatif --contract shop=SHOP --since #1
			events
			branch
			tag
			query TABLE|shop.item
			query TABLE|shop.item --at main~1
			query SELECT|*|FROM|history('shop.item')
			sql
			call shop
			call shop.price sku=tea
			deploy SHOP --name shop --dry-run
			merge eu --preview
			contract list
			contract show shop
			contract abi shop
			export OUT/csv
			export OUT/all.sqlite
			identity list
			peers list
			dd show
			dd log
			dd verify
			dd export -o OUT/directory
			verify
			verify --full
			verify --report OUT/report.txt
			proof verify OUT/earlier.proof`},
		{2, `verify --report BOOK/report.txt
			export BOOK/new/folder
			export BOOK.sqlite/../book/all.sqlite
			dd export -o BOOK/directory
			contract fmt -w BOOK/draft.sql`},
		{8, `call shop.sell sku=tea n=1
			branch us
			switch eu
			merge eu
			revert main
			proof row shop.item tea -o OUT/never`},
	} {
		for line := range strings.Lines(c.lines) {
			line = strings.TrimSpace(line)
			args := strings.Fields(strings.NewReplacer("SHOP", shop, "OUT", out, "BOOK", book).Replace(line))
			for i := range args {
				args[i] = strings.ReplaceAll(strings.Replace(args[i], "TABLE|", "SELECT|*|FROM|", 1), "|", " ")
			}
			status, text := s.run("SELECT * FROM shop.item;\n", append(args, "--repo", book, "--read-only", "--yes")...)
			if status != c.status {
				t.Errorf("aergo %s: status %d, not %d\n%s", line, status, c.status, text)
			}
			if after := evidence(t, book); after != before {
				t.Fatalf("aergo %s changed the folder from\n%s\nto\n%s", line, before, after)
			}
		}
	}
	if left, _ := filepath.Glob(filepath.Join(os.TempDir(), "aergo-*")); len(left) > 0 {
		t.Errorf("working trees are left: %v", left)
	}
}

// TestReadOnlyMedium reads a ledger on a disk that is mounted for reading only, and one whose
// files may not be written. Neither needs a flag.
func TestReadOnlyMedium(t *testing.T) {
	tier.Needs(t)
	if out, err := exec.Command("unshare", "--user", "--map-root-user", "--mount", "true").CombinedOutput(); err != nil {
		t.Skipf("NOT JUDGED: only Linux with user namespaces can mount a folder for reading only: %v %s", err, out)
	}
	home, dir := shopOnDisk(t)
	const commands = `
		aergo query 'SELECT stock FROM shop.item' --format csv | grep -qx 10
		aergo log shop.item tea
		aergo verify --full
		aergo call shop.sell sku=tea n=1 2>&1 | grep AG0903`
	run := func(what string, command ...string) {
		t.Helper()
		c := aergo(t, home)
		c = &exec.Cmd{Path: "/usr/bin/env", Args: append([]string{"env"}, command...), Dir: dir, Env: c.Env}
		if out, err := c.CombinedOutput(); err != nil {
			t.Errorf("%s: %v\n%s", what, err, out)
		}
	}
	run("mounted for reading", "unshare", "--user", "--map-root-user", "--mount", "sh", "-exc",
		`mount --bind . . && mount -o remount,bind,ro . && cd "$PWD"`+commands)
	run("chmod", "chmod", "-R", "a-w", ".")
	run("not ours to write", "unshare", "--user", "sh", "-exc", commands) // without the rights of root
	run("chmod", "chmod", "-R", "u+w", ".")
}
