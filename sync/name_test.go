package sync

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// domain answers each request with one file, or redirects to another URL.
type domain struct {
	file, redirect string
	asked          []string
}

func (d *domain) RoundTrip(r *http.Request) (*http.Response, error) {
	d.asked = append(d.asked, r.URL.String())
	answer := &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(d.file))}
	if d.redirect != "" && len(d.asked) == 1 {
		answer.StatusCode = http.StatusFound
		answer.Header.Set("Location", d.redirect)
	}
	return answer, nil
}

func TestResolve(t *testing.T) {
	id := strings.Repeat("ab", 32)
	names := func(address string) string { return `{"ledgers": {"shop": "` + address + `"}}` }
	good := names("https://db.acme.example:7070/shop#" + id)
	for _, c := range []struct {
		what string
		domain
		want string
	}{
		{"a file", domain{file: good}, ""},
		{"a redirect", domain{file: good, redirect: "https://www.acme.example/x"}, ""},
		{"a redirect without TLS", domain{file: good, redirect: "http://acme.example/x"}, "AG0801"},
		{"a page", domain{file: "<html>"}, "AG0624"},
		{"other ledgers", domain{file: `{"ledgers": {}}`}, "AG0624"},
		{"no id", domain{file: names("https://acme.example/shop")}, "AG0624"},
		{"a port of the user's machine", domain{file: names("http://localhost:7070/shop#" + id)}, "AG0624"},
		{"a folder of the user", domain{file: names("/home/ann/shop#" + id)}, "AG0624"},
		{"too long", domain{file: strings.Repeat(" ", maxNames) + good}, "AG0624"},
	} {
		at, err := resolve(context.Background(), &c.domain, "acme.example/shop")
		if c.want == "" && (err != nil || at.Ledger.String() != id) || c.want != "" && !fault.Is(err, c.want) {
			t.Errorf("%s: %v, %v", c.what, at, err)
		}
		if c.asked[0] != "https://acme.example/.well-known/aergo.json?name=shop" {
			t.Errorf("%s: asked %s", c.what, c.asked[0])
		}
	}
	for text, want := range map[string]bool{"acme.example/shop": true, "Hub.example:8443/acme/shop": true, "localhost:7070/shop": true,
		"shop": false, "acme/shop": false, "../shop": false, "./a.b/shop": false, "shop.bundle": false, "https://acme.example/shop": false, "a@b.example/shop": false} {
		if IsName(text) != want {
			t.Errorf("IsName(%q) is not %v", text, want)
		}
	}
}

func FuzzResolve(f *testing.F) {
	f.Add(`{"ledgers": {"shop": "https://acme.example/shop#` + strings.Repeat("ab", 32) + `"}}`)
	f.Fuzz(func(t *testing.T, file string) {
		at, err := resolve(context.Background(), &domain{file: file}, "acme.example/shop")
		if err == nil && (at.Ledger.IsZero() || !strings.HasPrefix(at.URL, "https://")) {
			t.Errorf("accepted: %v", at)
		}
	})
}
