package repo_test

import (
	"crypto"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// serve has the story's ledger answer at https://…/shop, and publishes its heads.
func (s *story) serve() sync.Address { return s.serveAs(s.key) }

// serveAs is serve with the key of a producer, or nil for a mirror.
func (s *story) serveAs(key crypto.Signer) sync.Address {
	s.Helper()
	server := newServer()
	server.EnableHTTP2 = true
	server.StartTLS()
	s.Cleanup(server.Close)
	a := sync.Address{URL: server.URL + "/shop", Ledger: s.Ledger().ID(), Server: sync.PinOf(server.Certificate())}
	server.Config.Handler = sync.Handler(sync.Options{
		Find:   func(place string, _ []byte) (sync.Repository, bool) { return s.Node(key), place == "shop" },
		Server: a.Server,
		Now:    s.Ledger().Now,
		Failed: func(_ string, err error) { s.Logf("the server: %v", err) },
	})
	return a
}

// asks is a client of a served ledger.
func (s *story) asks(a sync.Address, key crypto.Signer) *sync.Client {
	c := &sync.Client{Address: a, Key: key, Now: s.Ledger().Now}
	s.Cleanup(c.Close)
	return c
}

// clone makes a copy from a source.
func (s *story) clone(key crypto.Signer, from repo.Source, f repo.FetchOptions) (*story, repo.Fetched) {
	s.Helper()
	c := &story{T: s.T, key: key, dir: s.TempDir(), o: s.o}
	r, did, err := repo.Clone(ctx, c.dir, objectstore.Hash{}, from, f, c.o)
	if err != nil {
		s.Fatal(err)
	}
	c.Repository = r
	s.Cleanup(func() { _ = c.Repository.Close() })
	return c, did
}

var full = repo.FetchOptions{Execute: 1 << 30}

// TestCloneAndFetch copies a ledger over HTTPS, and then what is new.
func TestCloneAndFetch(t *testing.T) {
	s := harbour(t, 81)
	from := s.asks(s.serve(), nil)
	c, did := s.clone(keyOf("bob"), from, full)
	if len(did.Branches) != 1 || did.Branches[0].Refused != nil || did.Executed != did.Transactions || did.Transactions == 0 {
		t.Errorf("%+v", did)
	}
	same := func() {
		t.Helper()
		const q = "SELECT * FROM shop.item ORDER BY sku"
		if got, want := c.query("", q), s.query("", q); got != want {
			t.Errorf("rows %s, want %s", got, want)
		}
		if got, want := c.query("", "SELECT * FROM log() ORDER BY number"), s.query("", "SELECT * FROM log() ORDER BY number"); got != want {
			t.Errorf("log %s, want %s", got, want)
		}
		c.verify()
	}
	same()
	fetch := func() repo.Fetched {
		t.Helper()
		did, err := c.Fetch(ctx, from, full)
		if err != nil {
			t.Fatal(err)
		}
		for _, b := range did.Branches {
			if b.Refused != nil {
				t.Errorf("%s: %v", b.Name, b.Refused)
			}
		}
		return did
	}
	written := func() string {
		data, err := os.ReadFile(filepath.Join(c.dir, ".aergo", "db", "CONFIRMED"))
		if err != nil {
			t.Fatal(err)
		}
		return string(data)
	}
	before := written()
	if did := fetch(); did.Blocks != 0 || len(did.Branches) != 1 || written() != before {
		t.Errorf("nothing is new, and it took or wrote %+v", did)
	}
	s.call("", "shop", "sell", args{"sku": "tea", "n": int64(7)})
	s.grant(dd.Writer, "main", "bob")
	s.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	if did := fetch(); did.Blocks != 2 || did.Directory.Number == 0 {
		t.Errorf("two blocks are new, and it took %+v", did)
	}
	same()
}

// TestCloneFolder copies a ledger from a folder, with the drafts of its owner.
func TestCloneFolder(t *testing.T) {
	s := harbour(t, 82)
	var c *story
	s.reopen(func(dir string) {
		from, err := repo.OpenFolder(dir, s.key, s.o)
		if err != nil {
			t.Fatal(err)
		}
		defer from.Close()
		c, _ = s.clone(s.key, from, full)
	})
	c.verify()
	if got, want := c.query("eu", "SELECT * FROM shop.item"), s.query("eu", "SELECT * FROM shop.item"); got != want {
		t.Errorf("rows %s, want %s", got, want)
	}
}

// TestOneDenial asks for what is not there and for what may not be read.
func TestOneDenial(t *testing.T) {
	tier.Slow(t)
	s := harbour(t, 83)
	if err := s.Direct(s.key, dd.SetVisibility{}); err != nil {
		t.Fatal(err)
	}
	a := s.serve()
	for _, key := range []crypto.Signer{nil, keyOf("mallory")} {
		cost := uint64(0) // of the hidden ledger, which comes twice: the first time fills caches
		for i, place := range []string{"shop", "shop", "shop2", "v1", "a/b"} {
			before := s.Ledger().Store().Reads()
			at := a
			at.URL = strings.TrimSuffix(a.URL, "shop") + place
			answer, err := s.asks(at, key).Fetch(ctx, sync.Request{})
			if err == nil {
				_, err = answer.Next()
				answer.Close()
			}
			if code(err) != "AG0501" || err.Error() != "there is no such ledger on this host, or you may not read it" {
				t.Errorf("%s: %v", place, err)
			}
			if e := s.asks(at, key).Push(ctx, [][]byte{{1}}, func(sync.Verdict) error { return nil }); e == nil || e.Error() != err.Error() {
				t.Errorf("a push to %s: %v", place, e)
			}
			if e := s.asks(at, key).Watch(ctx, func(n sync.News) { t.Errorf("%s tells %+v", place, n) }); e == nil || e.Error() != err.Error() {
				t.Errorf("watching %s: %v", place, e)
			}
			reads := s.Ledger().Store().Reads() - before
			if i < 2 {
				cost = reads
			} else if reads != cost {
				t.Errorf("the denial of %s takes %d reads, that of the hidden ledger %d", place, reads, cost)
			}
		}
	}
}
