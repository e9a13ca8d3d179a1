package compat_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/keys"
)

// TestReplicateWithRelease lets this code and the program of each release exchange a ledger, each of them once as the server.
func TestReplicateWithRelease(t *testing.T) {
	firstRelease, _ := built(t, "AERGO_FIRST_RELEASE", "released")
	laterReleases := strings.Fields(os.Getenv("AERGO_LATER_RELEASES"))
	if want := len(releases(t)) - 1; len(laterReleases) != want {
		t.Fatalf("LATER_RELEASES in the Makefile must name %d commits, one for each recorded release after the first", want)
	}

	for _, source := range append(laterReleases, firstRelease) {
		program := filepath.Join(source, "bin", "aergo")
		t.Run(filepath.Base(source)+" serves", func(t *testing.T) {
			t.Parallel()
			today := newShell(t)
			replicate(today.with(program), today)
		})
		t.Run(filepath.Base(source)+" clones", func(t *testing.T) {
			t.Parallel()
			today := newShell(t)
			today.engine1 = source == firstRelease
			replicate(today, today.with(program))
		})
	}
}

// replicate lets first make and serve a ledger, and second replicate and continue it.
func replicate(first, second shell) {
	first.play(func(string, []byte) {}, "story.txt")
	id := first.field("-C shop dd verify", "ledger")
	agree := func(dir string) {
		first.Helper()
		if want, got := first.field("-C shop show main", "block"), second.field("-C "+dir+" show main", "block"); got != want {
			first.Errorf("main is at %s in %s, but at %s in the original", got, dir, want)
		}
		second.ok("-C " + dir + " verify --full --ledger " + id)
	}

	// Files
	second.ok("bundle verify shop.bundle")
	second.ok("clone shop.bundle bundled --verify full --ledger " + id)
	agree("bundled")
	for _, name := range []string{"row", "absent", "file"} {
		second.ok("proof verify " + name + ".proof --ledger " + id)
	}
	second.ok("dd verify shop.directory --ledger " + id)
	second.ok("clone bucket restored --ledger " + id)
	second.ok("-C restored verify --full")

	// A server: clone, pull, and push of a request and of a branch
	server := first.daemon("-C shop serve")
	second.ok("clone " + server.url + "/shop copy --key bob-new --verify full --ledger " + id)
	second.ok("-C copy cat /paper.txt", "We pay 100.\n")
	first.ok("-C shop call shop.add_item sku=rum price=900 stock=9")
	second.ok("-C copy pull --verify full")
	agree("copy")
	second.ok("-C copy request call shop.sell sku=rum n=1")
	second.ok("-C copy push")
	first.ok("-C shop submit")
	first.ok("-C shop "+items, "rum,900,8,")
	first.ok("-C shop grant producer --to bob --branch bob/*")
	first.ok("-C shop branch bob/work")
	first.ok("-C shop branch --register bob/work")
	first.ok("-C shop branch producer bob/work bob --yes")
	second.ok("-C copy pull")
	second.ok("-C copy call shop.sell sku=rum n=2 --branch bob/work")
	second.ok("-C copy push origin bob/work")
	first.ok("-C shop merge bob/work")
	first.ok("-C shop "+items, "rum,900,6,")
	second.ok("-C copy pull --verify full")
	agree("copy")
	first.ok("-C shop proof tx " + first.field("-C shop log bob/work -n 1", "transaction") + " -o ../tx.proof")
	second.ok("proof verify tx.proof --ledger " + id)
	server.stop()
	first.ok("-C shop verify --full")

	// A host, and the same folder in turns
	check(os.MkdirAll(first.path("ledgers/.aergo"), 0o700))
	first.write("ledgers/.aergo/config.toml", fmt.Appendf(nil, "[accounts]\nacme = %q\n", keys.Account(owner)))
	host := first.daemon("serve --root ledgers")
	second.ok("-C shop call shop.sell sku=rum n=1")
	second.ok("-C shop push " + host.url + "/acme/shop")
	second.ok("clone " + host.url + "/acme/shop hosted --verify full")
	host.stop()
	agree("hosted")
	first.ok("-C shop call shop.sell sku=rum n=1")
	if out := second.ok("-C shop " + items); !strings.Contains(out, "rum,900,4,") {
		first.Errorf("after both have sold from one folder:\n%s", out)
	}
	first.ok("-C shop verify --full")
	second.ok("-C shop verify --full")
}
