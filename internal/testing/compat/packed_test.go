package compat_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const countItems = "query SELECT~count(*),sum(qty)~FROM~shop.item --format csv"

// largeShop makes the ledger shop, whose import and update are large enough for packed lists.
func largeShop(s shell, flags string) {
	rows := []byte("id,qty,note\n")
	for id := 1; id <= 2000; id++ {
		rows = fmt.Appendf(rows, "%d,1,secret-%d-of-an-item\n", id, id)
	}
	s.write("item.csv", rows)
	s.ok("init shop " + flags)
	s.ok("-C shop import " + s.path("item.csv") + " --as shop --table item --primary-key id --yes")
	s.ok("-C shop sql --yes UPDATE~shop.item~SET~qty=2")
}

func (s shell) wantFormat(folder, want string) {
	s.Helper()
	got, err := os.ReadFile(s.path(folder + "/.aergo/format"))
	if err != nil && !os.IsNotExist(err) || strings.TrimSpace(string(got)) != want {
		s.Errorf("the folder %s has the format %q, want %q: %v", folder, got, want, err)
	}
}

func TestPackedListsRaiseTheFolderFormat(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	largeShop(s, "--engine 2")
	s.wantFormat("shop", "3")

	server := s.daemon("-C shop serve")
	s.ok("clone " + server.url + "/shop copy --verify full")
	s.wantFormat("copy", "3")
	s.ok("-C copy "+countItems, "2000,4000")

	s.ok("-C shop sql --yes DELETE~FROM~shop.item~WHERE~id=7")
	s.ok("-C shop erase shop.item 7 --reason person --yes")
	s.ok("-C copy pull")
	server.stop()
	s.ok("clone shop late")
	for _, folder := range []string{"shop", "copy", "late"} {
		s.ok("-C " + folder + " verify")
		history := "-C " + folder + " query SELECT~*~FROM~history('shop.item',%d) --format csv"
		s.ok(fmt.Sprintf(history, 8), "secret-8-")
		if out := s.ok(fmt.Sprintf(history, 7)); strings.Contains(out, "secret-7-") {
			t.Errorf("%s still has the erased row:\n%s", folder, out)
		}
	}

	s.ok("-C shop store attach ../bucket --encrypt")
	s.wantFormat("shop", "3")
}

func TestEngine1GetsNoPackedLists(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	largeShop(s, "--engine 1")
	s.ok("-C shop gc --now")
	s.ok("clone shop copy")
	s.wantFormat("shop", "")
	s.wantFormat("copy", "")
}

// TestLaterReleasesMeetPackedLists checks that they refuse the folder, and get the ledger in every other way.
func TestLaterReleasesMeetPackedLists(t *testing.T) {
	sources, _ := built(t, "AERGO_LATER_RELEASES", "released")
	for source := range strings.FieldsSeq(sources) {
		s := newShell(t)
		old := s.with(filepath.Join(source, "bin", "aergo"))
		largeShop(s, "--engine 2")
		old.tooOld("-C shop status")

		server := s.daemon("-C shop serve")
		old.ok("clone " + server.url + "/shop served")
		server.stop()
		s.ok("-C shop bundle create ../shop.bundle")
		old.ok("clone shop.bundle bundled")
		s.ok("-C shop store attach ../bucket")
		old.ok("clone bucket restored")

		server = old.daemon("-C served serve")
		s.ok("clone " + server.url + "/served back")
		server.stop()
		s.ok("-C back "+countItems, "2000,4000")
		for _, folder := range []string{"served", "bundled", "restored"} {
			old.ok("-C " + folder + " verify")
			old.ok("-C "+folder+" "+countItems, "2000,4000")
		}
	}
}
