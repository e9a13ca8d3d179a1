package tenant

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ed25519"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	neturl "net/url"
	"path/filepath"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/testing/proxytest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

func keyOf(name string) crypto.Signer {
	return ed25519.NewKeyFromSeed(append([]byte(name), make([]byte, 32-len(name))...))
}

// hosted is a host of acme, who has the ledger books, which bob may read. It gives the URL.
func hosted(t *testing.T, q Quota) (*Host, string) {
	t.Helper()
	root := t.TempDir()
	r, err := repo.Init(filepath.Join(root, "acme", "books"), keyOf("acme"), repo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Change(context.Background(), keyOf("acme"), dd.Grant{Role: dd.Reader, Pattern: "main", Account: keys.Account(keyOf("bob"))}); err != nil {
		t.Fatal(err)
	}
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	h, err := Open(root, Settings{Accounts: map[string]objectstore.Account{"acme": keys.Account(keyOf("acme"))}, Quota: q}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := h.Close(); err != nil {
			t.Error(err)
		}
	})
	server := httptest.NewServer(sync.Handler(h.Serve(sync.Options{Failed: func(place string, err error) { t.Logf("%s: %v", place, err) }})))
	t.Cleanup(server.Close)
	<-h.Examined() // until then the first scan may hold the ledger, and another one would skip it
	return h, server.URL + "/"
}

func asks(t *testing.T, url string, key crypto.Signer) *sync.Client {
	c := &sync.Client{Address: sync.Address{URL: url}, Key: key}
	t.Cleanup(c.Close)
	return c
}

// reads fetches all of a ledger.
func reads(t *testing.T, url string, key crypto.Signer) error {
	t.Helper()
	r, _, err := repo.Clone(context.Background(), t.TempDir(), objectstore.Hash{}, asks(t, url, key), repo.FetchOptions{}, repo.Options{})
	if err == nil {
		err = r.Close()
	}
	return err
}

// answered waits until no request uses a repository. A client can have all of its answer before that.
func answered(h *Host) {
	for users := 1; users > 0; time.Sleep(time.Millisecond) {
		users = 0
		h.mu.Lock()
		for _, is := range h.open {
			users += is.users
		}
		h.mu.Unlock()
	}
}

// TestOneDenial asks each endpoint for a ledger that is hidden and for places without one. The answers have the same
// bytes and cost the same reads, and no repository is opened.
func TestOneDenial(t *testing.T) {
	tier.Slow(t)
	h, url := hosted(t, Quota{Requests: 1})
	if err := reads(t, url+"acme/books", keyOf("bob")); err != nil {
		t.Fatal(err)
	}
	answered(h)
	h.closeIdle(time.Now().Add(time.Hour))
	token := greeted(t, url, keyOf("mallory"))
	for _, what := range []string{"fetch", "push", "blocks", "council", "files", "lacks", "upload", "watch", "handovers", "nothing", ""} {
		for _, body := range []string{"", "\xa1\x01\x01", "nonsense"} {
			for _, token := range []string{"", token} {
				answer := func(place string) string {
					before := h.index.db.Reads()
					r, err := http.NewRequest(http.MethodPost, url+place+"/v1/"+what, bytes.NewReader([]byte(body)))
					if err != nil {
						t.Fatal(err)
					}
					r.Header.Set("Aergo-Lists", "packed")
					if token != "" {
						r.Header.Set("Authorization", token)
					}
					resp, err := http.DefaultClient.Do(r)
					if err != nil {
						t.Fatal(err)
					}
					defer resp.Body.Close()
					data, err := io.ReadAll(resp.Body)
					if err != nil {
						t.Fatal(err)
					}
					resp.Header.Del("Date")
					return fmt.Sprintf("%d %v %q after %d reads", resp.StatusCode, resp.Header, data, h.index.db.Reads()-before)
				}
				hidden := answer("acme/books")
				for _, place := range []string{"acme/nothing", "nobody/books", "acme", "a/b/c", ".aergo/index", "acme/.."} {
					if got := answer(place); got != hidden {
						t.Errorf("%s of %s: %s\nof what is hidden: %s", what, place, got, hidden)
					}
				}
			}
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.open) > 0 {
		t.Error("a denial has opened a repository")
	}
}

// greeted gives a token of the host.
func greeted(t *testing.T, url string, key crypto.Signer) string {
	t.Helper()
	token := ""
	to, err := neturl.Parse(url)
	if err != nil {
		t.Fatal(err)
	}
	proxy := proxytest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		token = r.In.Header.Get("Authorization")
		r.SetURL(to)
		r.Out.Host = r.In.Host
	}})
	defer proxy.Close()
	answer, err := asks(t, proxy.URL+"/acme/nothing", key).Fetch(context.Background(), sync.Request{})
	if err != nil {
		t.Fatal(err)
	}
	answer.Close()
	return token
}

// TestQuota: who may read hears when to come back, and others that there is nothing.
func TestQuota(t *testing.T) {
	_, url := hosted(t, Quota{Requests: 1})
	if err := reads(t, url+"acme/books", keyOf("mallory")); !fault.Is(err, "AG0501") {
		t.Error(err)
	}
	if err := reads(t, url+"acme/books", keyOf("bob")); err != nil {
		t.Error("a stranger has used up the quota of acme:", err)
	}
	if err := reads(t, url+"acme/books", keyOf("bob")); !fault.Is(err, "AG0804") {
		t.Error(err)
	}
	if err := reads(t, url+"acme/books", keyOf("mallory")); !fault.Is(err, "AG0501") {
		t.Error(err)
	}
}

// TestCreate pushes a ledger to places of one's own, of others, and beyond the quota.
func TestCreate(t *testing.T) {
	h, url := hosted(t, Quota{Ledgers: 2, Bytes: 10 << 20})
	r, err := repo.Init(t.TempDir(), keyOf("acme"), repo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	what, err := r.Node(keyOf("acme")).Readable([]byte(keyOf("acme").Public().(ed25519.PublicKey)))
	if err != nil {
		t.Fatal(err)
	}
	push := func(place string, key crypto.Signer) error {
		_, err := asks(t, url+place, key).Give(context.Background(), what, sync.Request{})
		return err
	}
	for _, c := range []struct {
		place, by, code string
	}{
		{"acme/plans", "bob", "AG0501"},
		{"bob/plans", "bob", "AG0501"}, // the host does not list him
		{string(keys.Account(keyOf("bob"))) + "/plans", "bob", "AG0501"},
		{"acme/../plans", "acme", "AG0501"},
		{"acme/books.", "acme", "AG0501"}, // Windows would open acme/books
		{"acme/books", "acme", "AG0603"},  // there is another ledger
		{"acme/plans", "acme", ""},
		{"acme/plans", "acme", ""}, // nothing new
		{"acme/more", "acme", "AG0804"},
	} {
		if err := push(c.place, keyOf(c.by)); !fault.Is(err, c.code) && (err != nil || c.code != "") {
			t.Errorf("%s pushes to %s: %v", c.by, c.place, err)
		}
	}
	h.Set(Settings{Accounts: map[string]objectstore.Account{"bob": keys.Account(keyOf("bob"))}})
	if err := push("bob/plans", keyOf("bob")); err != nil {
		t.Error(err)
	}
	if err := push("acme/late", keyOf("acme")); !fault.Is(err, "AG0501") {
		t.Error("acme is not listed any more:", err)
	}
	if err := reads(t, url+"acme/plans", keyOf("acme")); err != nil {
		t.Error(err)
	}
}

// TestSleeping: a repository is opened when somebody asks, closed when nobody does, and known after a restart
// without being opened.
func TestSleeping(t *testing.T) {
	h, url := hosted(t, Quota{})
	for range 2 {
		if err := reads(t, url+"acme/books", keyOf("bob")); err != nil {
			t.Fatal(err)
		}
		answered(h)
		h.closeIdle(time.Now().Add(time.Hour))
		if len(h.open) > 0 {
			t.Error("it is still open")
		}
	}
	r, done, err := h.Use("acme/books")
	if err != nil {
		t.Fatal(err)
	}
	h.closeIdle(time.Now().Add(time.Hour))
	if err := r.Change(context.Background(), keyOf("acme"), dd.Revoke{Role: dd.Reader, Pattern: "main", Account: keys.Account(keyOf("bob"))}); err != nil {
		t.Fatal("it was closed while it was used:", err)
	}
	done()
	if err := reads(t, url+"acme/books", keyOf("bob")); !fault.Is(err, "AG0501") {
		t.Error("the index does not follow the directory:", err)
	}
}

// TestWatching: who watches a ledger keeps it open no longer than others do, and hears each change. He can name it by its id.
func TestWatching(t *testing.T) {
	h, url := hosted(t, Quota{})
	r, done, err := h.Use("acme/books")
	if err != nil {
		t.Fatal(err)
	}
	id := r.Ledger().ID().String()
	done()
	ctx, end := context.WithCancel(context.Background())
	defer end()
	heard := make(chan sync.News)
	go func() {
		_ = asks(t, url+id, keyOf("bob")).Watch(ctx, func(n sync.News) { heard <- n })
	}()
	first := <-heard
	for len(first.Heads) != 1 {
		t.Fatalf("%+v", first)
	}
	for h.closeIdle(time.Now().Add(time.Hour)); ; h.closeIdle(time.Now().Add(time.Hour)) { // the answer may be just ending
		h.mu.Lock()
		open := len(h.open)
		h.mu.Unlock()
		if open == 0 {
			break
		}
	}
	if r, done, err = h.Use("acme/books"); err != nil {
		t.Fatal(err)
	}
	if err := r.Change(context.Background(), keyOf("acme"), dd.SetVisibility{Public: true}); err != nil {
		t.Fatal(err)
	}
	done()
	if n := <-heard; n.Directory == first.Directory {
		t.Errorf("%+v", n)
	}
}

// A key that is banned or replaced loses its session, and gets no new one, although everybody may read the ledger.
func TestStayInAPublicLedger(t *testing.T) {
	const place = "acme/books"
	h, _ := hosted(t, Quota{})
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	change := func(c dd.Change) {
		r, done, err := h.Use(place)
		check(err)
		defer done()
		check(r.Change(t.Context(), keyOf("acme"), c))
	}
	loses := func(name string, by func()) {
		key, err := keys.PublicKey(keyOf(name))
		check(err)
		session, err := h.Stay(place, key)
		again, done := session.Charge, session.Done
		defer done()
		check(err)
		check(again())
		by()
		next, anew := h.Stay(place, key)
		defer next.Done()
		if err := again(); !fault.Is(err, "AG0501") || !fault.Is(anew, "AG0501") {
			t.Errorf("%s: the old session: %v, a new one: %v", name, err, anew)
		}
	}
	change(dd.SetVisibility{Public: true})
	loses("bob", func() { check(gateway.Ban(h.dir(place), []objectstore.Account{keys.Account(keyOf("bob"))})) })
	next, err := sign.KeyOf(keyOf("next"))
	check(err)
	d, err := sign.KeyDescriptor(next)
	check(err)
	loses("acme", func() { change(dd.SetKeys{Account: keys.Account(keyOf("acme")), Descriptor: d.Bytes()}) })
}
