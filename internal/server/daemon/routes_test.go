package daemon

import (
	"bytes"
	"context"
	"crypto"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// TestStrangersAtEveryEndpoint asks each endpoint of aergo serve for a private ledger, and for one that is not there. The answers have
// the same bytes, after the same number of store reads.
func TestStrangersAtEveryEndpoint(t *testing.T) {
	tier.Slow(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	owner, err := keys.New(nil)
	must(err)
	mallory, err := keys.New(nil)
	must(err)
	r, err := repo.Init(t.TempDir(), owner, repo.Options{})
	must(err)
	defer r.Close()
	must(aergofs.Start(context.Background(), r, owner, ""))
	s := &server{Config: Config{Log: slog.New(slog.DiscardHandler)}, ending: context.Background(), tcp: &net.TCPAddr{}, web: &httpServer{}}
	shop := ledgerService{Repository: r, place: "shop", key: owner, follower: &Follower{}}
	s.gateway = gateway.New(shop.gateway(s))
	at := httptest.NewServer(shop.handler(s))
	defer func() { at.Close(); must(s.git.Close()) }()
	for who, key := range map[string]crypto.Signer{"nobody": nil, "mallory": mallory} {
		client := &sync.Client{Address: sync.Address{URL: at.URL}, Key: key}
		defer client.Close()
		ask := func(place, what string) string {
			method, path, _ := strings.Cut(strings.ReplaceAll(what, "PLACE", place), " ")
			path, body, _ := strings.Cut(path, " ")
			q, err := http.NewRequest(method, at.URL+path, strings.NewReader(body))
			must(err)
			q.Header.Set("Aergo-Lists", "packed")
			before := r.Ledger().Store().Reads()
			answer, err := http.DefaultClient.Do(q)
			if key != nil {
				answer, err = client.Do(q)
			}
			must(err)
			defer answer.Body.Close()
			text, err := io.ReadAll(answer.Body)
			must(err)
			answer.Header.Del("Date")
			text = bytes.ReplaceAll(text, []byte(place), []byte("PLACE")) // an answer may repeat the question
			return fmt.Sprintf("%d %v %s\nafter %d reads", answer.StatusCode, answer.Header, text, r.Ledger().Store().Reads()-before)
		}
		for _, what := range []string{
			"POST /PLACE/v1/fetch \xa1\x01\x01", "POST /PLACE/v1/fetch", "POST /PLACE/v1/push \x0c\x00\x00\x00\x00", "POST /PLACE/v1/blocks", "POST /PLACE/v1/council x", "POST /PLACE/v1/files \x80", "POST /PLACE/v1/lacks \x80", "POST /PLACE/v1/upload", "POST /PLACE/v1/watch", "POST /PLACE/v1/handovers",
			"GET /api/v1/PLACE/log", "GET /api/v1/PLACE/events", "POST /api/v1/PLACE/query {}", "POST /api/v1/PLACE/transactions x", "POST /api/v1/PLACE/in/shop.sell {}", "GET /api/v1/PLACE/nothing",
			"GET /PLACE/", "GET /PLACE/history", "GET /PLACE/tables/shop/item.csv", "GET /PLACE/nothing", "POST /PLACE/sql x",
			"GET /-/files/PLACE/", "GET /-/files/PLACE/a.txt", "PUT /-/files/PLACE/a.txt x", "PROPFIND /-/files/PLACE/", "DELETE /-/files/PLACE/a.txt",
			"GET /PLACE.git/info/refs?service=git-upload-pack", "GET /PLACE.git/info/refs?service=git-receive-pack", "POST /PLACE.git/git-upload-pack x", "GET /PLACE.git/HEAD",
		} {
			ask("shop", what) // some things are read once
			if hidden, none := ask("shop", what), ask("nope", what); hidden != none {
				t.Errorf("%s asks %q: %s\nwithout a ledger: %s", who, what, hidden, none)
			}
		}
	}
}
