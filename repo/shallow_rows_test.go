package repo_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
)

// refusal gives the error of the only branch whose head did not move.
func (s *story) refusal(from repo.Source, f repo.FetchOptions) string {
	s.Helper()
	did, err := s.Fetch(ctx, from, f)
	if err != nil {
		s.Fatal(err)
	}
	for _, b := range did.Branches {
		if b.Refused != nil {
			s.Log(b.Name, b.Refused)
			return code(b.Refused)
		}
	}
	return ""
}

// TestRowsStay fetches into copies with rows from copies without: no copy loses its rows by that.
func TestRowsStay(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := steady(harbour(t, 154))
	s.deploy("", "kiosk", shop)
	sells := func(contract string) {
		s.call("", contract, "sell", args{"sku": "tea", "n": int64(1)})
	}
	s.call("", "kiosk", "add_item", args{"sku": "tea", "price": int64(1), "stock": int64(100)})
	from := liar{from: s.Node(s.key), key: publicOf(s.key)}
	headers := repo.FetchOptions{Headers: true}
	const stock = "SELECT stock FROM shop.item WHERE sku = 'tea'"
	for name, f := range map[string]repo.FetchOptions{"state": {Depth: repo.StateOnly}, "depth": {Depth: 2}, "contract": {Depth: repo.StateOnly, Contract: "shop"}} {
		c, _ := s.clone(s.key, from, f)
		was := c.query("main", stock)
		since := "main"
		sells("kiosk")
		sells("shop")
		bare, _ := s.clone(s.key, from, headers)
		if got := c.refusal(liar{from: bare.Node(s.key), key: publicOf(s.key)}, full); got != "AG0205" || c.query("main", stock) != was {
			t.Errorf("%s: after a fetch from a copy with headers: %q, stock %s, was %s", name, got, c.query("main", stock), was)
		}
		// A bundle with new blocks only. Without the rows of kiosk, they lead to no state.
		path := filepath.Join(t.TempDir(), "bundle")
		file, err := os.Create(path)
		if err != nil {
			t.Fatal(err)
		}
		if err := s.WriteBundle(ctx, file, s.key, repo.BundleOptions{Since: since + "~2"}); err != nil {
			t.Fatal(err)
		}
		if err := file.Close(); err != nil {
			t.Fatal(err)
		}
		bundle, err := repo.OpenBundle(path)
		if err != nil {
			t.Fatal(err)
		}
		want := s.query("main", stock)
		wants := ""
		if f.Contract != "" {
			want, wants = was, "AG0205"
		}
		if got := c.refusal(bundle, full); got != wants || c.query("main", stock) != want {
			t.Errorf("%s: after a fetch from a bundle: %q, stock %s, want %s", name, got, c.query("main", stock), want)
		}
		bundle.Close()
		sells("kiosk")
		sells("shop")
		newest, _ := s.clone(s.key, from, repo.FetchOptions{Depth: repo.StateOnly}) // which lacks the state that c has
		if got := c.refusal(liar{from: newest.Node(s.key), key: publicOf(s.key)}, repo.FetchOptions{Depth: f.Depth, Contract: f.Contract}); got != "" || c.query("main", stock) != s.query("main", stock) {
			t.Errorf("%s: after a fetch from a shallow copy: %q, stock %s, want %s", name, got, c.query("main", stock), s.query("main", stock))
		}
		sells("shop")
		if got := c.refusal(from, full); got != "" || c.query("main", stock) != s.query("main", stock) {
			t.Errorf("%s: in the end: %q, stock %s, want %s", name, got, c.query("main", stock), s.query("main", stock))
		}
		c.verify()
	}

	// One branch without rows does not take those of the others.
	c, _ := s.clone(s.key, from, repo.FetchOptions{Depth: repo.StateOnly, Branches: []string{"main"}})
	if got := c.refusal(from, repo.FetchOptions{Headers: true, Branches: []string{"eu"}}); got != "" {
		t.Error(got)
	}
	sells("shop")
	if got := c.refusal(from, full); got != "" || c.query("main", stock) != s.query("main", stock) {
		t.Errorf("%q, stock %s, want %s", got, c.query("main", stock), s.query("main", stock))
	}
}
