package repo_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/repo"
)

func TestPresentFile(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	office, clone, origin := shopWithClone(t)
	path := filepath.Join(clone.dir, ".aergo", "work", "waiting")
	restart := func() { clone.reopen(func(string) {}) }
	wantNoFile := func(when string) {
		t.Helper()
		if _, err := os.Stat(path); !os.IsNotExist(err) {
			t.Errorf("the file stays after %s: %v", when, err)
		}
	}
	clone.leaveWaiting(sells(5))
	clone.wantPresentStock("95")
	restart()

	// A process that ran the work would write the file again.
	longAgo := time.Unix(1e9, 0)
	must(os.Chtimes(path, longAgo, longAgo))
	clone.wantPresentStock("95")
	restart()
	info, err := os.Stat(path)
	must(err)
	if !info.ModTime().Equal(longAgo) {
		t.Error("the work has run again")
	}

	second := clone.leaveWaiting(sells(10))
	clone.wantPresentStock("85")
	restart()
	whole, err := os.ReadFile(path)
	must(err)
	zeroed := append(whole[:len(whole)-200:len(whole)-200], make([]byte, 200)...)
	for _, damaged := range [][]byte{nil, whole[:len(whole)/2], zeroed} {
		must(os.WriteFile(path, damaged, 0o600))
		clone.wantPresentStock("85")
		restart()
	}

	must(clone.Drop(second.ID))
	wantNoFile("a dropped request")
	clone.reopen(func(string) { must(os.WriteFile(path, whole, 0o600)) })
	restart()
	wantNoFile("a crash during the drop")

	must(os.WriteFile(path, whole, 0o600))
	clone.leaveWaiting(sells(20))
	clone.wantPresentStock("75")
	restart()
	office.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	_, err = clone.Fetch(ctx, origin, full)
	must(err)
	clone.wantPresentStock("74")
	restart()

	office.grant(dd.Writer, "main", "carol")
	_, err = clone.Fetch(ctx, origin, full)
	must(err)
	wantNoFile("a change of the directory, which may be an erasure")
}

func TestPresentFileHasTheHistoryOfLargeBlocks(t *testing.T) {
	_, clone, _ := shopWithClone(t)
	source := shop + "-- " + strings.Repeat("x", 20<<10) + "\n"
	if _, _, err := clone.CallAhead(ctx, clone.key, repo.Deploy{Contract: "stall", Source: source}); err != nil {
		t.Fatal(err)
	}
	history := func() string {
		view := *clone
		view.Repository = clone.Repository.Ahead()
		return view.query("main", "SELECT * FROM txs()") + view.query("main", "SELECT * FROM history('shop.item')")
	}

	for range 2 { // the second file has blocks from the first one
		clone.leaveWaiting(sells(5))
		computed := history()
		clone.reopen(func(string) {})
		if loaded := history(); loaded != computed {
			t.Errorf("the file has the history\n%s\nwant\n%s", loaded, computed)
		}
	}
}
