package compat_test

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/repo"
)

// The files in testdata/format0.zip were written by commit 3b70cc67.

// files returns the content of each file below a folder.
func (s shell) files(dir string) map[string]string {
	all := map[string]string{}
	check(filepath.WalkDir(s.path(dir), func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			all[name] = string(must(os.ReadFile(name)))
		}
		return err
	}))
	return all
}

func TestFormat0IsNamedAndLeftAlone(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := unzip(t, stored("format0.zip"))
	s.ok("init new")
	before := s.files("shop")
	for _, line := range []string{
		"status", "log", "query SELECT~1", "sql SELECT~1", "call shop.sell sku=tea n=1", "deploy ../shop.sql --yes", "verify", "verify --full", "gc", "branch",
		"branch restore main", "dd show", "export ../out.sqlite", "bundle create ../out.bundle", "store attach ../bucket", "status --read-only", "status --json",
		"serve --listen localhost:0", "token new robot", "config serve.listen localhost:1", "remote add other ../new", "on block http://localhost:1/", "pull ../new", "push ../new",
	} {
		s.refuses("-C shop "+line, "AG0612")
	}
	for _, line := range []string{
		"init shop", "clone shop copy", "init private --origin shop", "-C new fetch ../shop",
		"-C new proof verify ../absent.proof", "-C new proof verify ../tx.proof", "-C new proof verify ../row.proof",
		"-C new dd verify ../shop.directory", "-C new dd import ../shop.directory", "-C new dd import ../tx.proof",
		"-C new link add old ../row.proof --yes", "-C new submit ../calls",
	} {
		s.refuses(line, "AG0612")
	}
	s.ok("-C shop key new carl")
	if _, err := repo.OpenOrInit(s.path("shop"), owner, repo.Options{}); err == nil || !strings.Contains(err.Error(), "earlier format") {
		t.Errorf("the library: %v", err)
	}
	if !maps.Equal(before, s.files("shop")) {
		t.Error("the folder has changed")
	}
}

func TestDamageIsNotCalledFormat0(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := unpack(t)
	good := s.read("row.proof")
	for at := 0; at < 600; at += 7 { // the genesis and block 0 of the directory
		bad := append([]byte(nil), good...)
		bad[at] ^= 1
		if _, err := proof.Verify(bad, nil); err == nil || strings.Contains(err.Error(), "earlier format") {
			t.Errorf("byte %d: %v", at, err)
		}
	}
	check(os.Remove(s.path("shop/.aergo/db/CONFIRMED"))) // format 0 lacks this file, too
	s.ok("-C shop verify")
	for _, s := range []shell{s, unzip(t, stored("format0.zip"))} {
		for _, table := range must(filepath.Glob(s.path("shop/.aergo/db/*.sst"))) {
			check(os.Truncate(table, 100))
		}
		if _, out := s.run("-C shop verify"); !strings.Contains(out, "AG0609") {
			t.Errorf("a damaged folder:\n%s", out)
		}
	}
}
