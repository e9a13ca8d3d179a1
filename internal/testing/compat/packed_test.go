package compat_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/proxytest"
)

const countItems = "query SELECT~count(*),sum(qty)~FROM~shop.item --format csv"

// largeShop makes the ledger shop, whose import and update are large enough for packed lists.
func largeShop(s shell) {
	s.ok("init shop")
	fillShop(s)
}

func fillShop(s shell) {
	rows := []byte("id,qty,note\n")
	for id := 1; id <= 2000; id++ {
		rows = fmt.Appendf(rows, "%d,1,secret-%d-of-an-item\n", id, id)
	}
	s.write("item.csv", rows)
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
	largeShop(s)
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

// pushBranch sends a large update on a new branch of the ledger shop to a server.
func pushBranch(s shell, name, to string) {
	s.Helper()
	s.ok("-C shop switch -c " + name)
	s.ok("-C shop sql --yes UPDATE~shop.item~SET~qty=qty+1")
	s.ok("-C shop push " + to + " " + name)
}

func TestPushedListsTravelPacked(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.ok("init hub")
	s.wantFormat("hub", "2")
	server := s.daemon("-C hub serve")

	var pushed atomic.Int64
	proxy := &httputil.ReverseProxy{}
	proxy.Rewrite = func(r *httputil.ProxyRequest) {
		r.SetURL(must(url.Parse(server.url)))
		r.Out.Host = r.In.Host
		body := must(io.ReadAll(r.In.Body))
		pushed.Add(int64(len(body)))
		r.Out.Body = io.NopCloser(bytes.NewReader(body))
	}
	front := proxytest.NewServer(proxy)
	defer front.Close()

	s.ok("clone " + front.URL + "/hub shop")
	s.ok("-C shop switch -c work")
	fillShop(s)
	s.ok("-C shop push origin work")
	s.wantFormat("hub", "3")

	s.ok("-C shop bundle create ../before.bundle")
	pushed.Store(0)
	pushBranch(s, "packed", "origin")
	// A bundle has unpacked lists. The difference between two of them is what the push would have without packing.
	s.ok("-C shop bundle create ../after.bundle")
	unpacked := int64(len(s.read("after.bundle")) - len(s.read("before.bundle")))
	if packed := pushed.Load(); packed*3 > unpacked {
		t.Errorf("a push has %d bytes, and its block has %d in a bundle", packed, unpacked)
	}
	s.ok("-C hub verify --full")
	s.ok("-C hub "+countItems+" --at packed", "2000,6000")
}
