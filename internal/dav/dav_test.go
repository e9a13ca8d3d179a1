package dav

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/api"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

func keyOf(name string) crypto.Signer {
	seed := sha256.Sum256([]byte(name))
	return ed25519.NewKeyFromSeed(seed[:])
}

// TestDAV reads and writes files as a browser and a file manager do. In the end a private ledger is closed to strangers.
func TestDAV(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	alice, tool := keyOf("alice"), keyOf("tool")
	r, err := repo.Init(t.TempDir(), alice, repo.Options{})
	must(err)
	defer r.Close()
	ctx := context.Background()
	must(aergofs.Start(ctx, r, alice, ""))
	must(r.Change(ctx, alice, dd.Grant{Role: dd.Writer, Pattern: "*", Account: keys.Account(tool)}))
	refused := errors.New("the token may not call this")
	s := NewServer(api.Options{
		Find: func(path string, _ []byte) (api.Ledger, string, error) {
			rest, ok := strings.CutPrefix(path, "deals")
			if !ok {
				return api.Ledger{}, "", sync.Denied()
			}
			return api.Ledger{Repository: r, Producer: alice}, rest, nil
		},
		Client: func(r *http.Request) (c api.Client, err error) {
			if _, err := r.Cookie("session"); err == nil {
				c.Key, err = keys.PublicKey(tool)
				return c, err
			}
			if r.Header.Get("Authorization") == "viewer" {
				c.Key, err = keys.PublicKey(keyOf("viewer"))
			}
			if name, _, ok := r.BasicAuth(); ok && name == "tool" {
				c.Signer, c.May = tool, func(_, action string) error {
					if action != "put" && action != "remove" {
						return refused
					}
					return nil
				}
				c.Key, err = keys.PublicKey(tool)
			}
			return c, err
		},
		Failed: func(path string, err error) { t.Errorf("%s: %v", path, err) },
	})
	server := httptest.NewServer(s)
	defer server.Close()
	do := func(method, path string, body io.Reader, head ...string) (int, string, http.Header) {
		t.Helper()
		q, err := http.NewRequest(method, server.URL+Prefix+path, body)
		must(err)
		for i := 0; i < len(head); i += 2 {
			q.Header.Set(head[i], head[i+1])
		}
		if len(head) == 0 || head[0] != "Stranger" {
			q.SetBasicAuth("tool", "secret")
		}
		a, err := http.DefaultClient.Do(q)
		if err != nil {
			return 0, err.Error(), nil
		}
		defer a.Body.Close()
		data, _ := io.ReadAll(a.Body)
		return a.StatusCode, string(data), a.Header
	}
	paper := strings.Repeat("all that we have agreed on. ", 40_000)
	if status, text, _ := do("PUT", "deals/2026/a%20b.txt", strings.NewReader(paper)); status != http.StatusCreated {
		t.Fatalf("PUT: %d %s", status, text)
	}
	status, text, head := do("GET", "deals/2026/a%20b.txt", nil)
	if status != http.StatusOK || text != paper || !strings.HasPrefix(head.Get("Etag"), `"`) || head.Get("Content-Security-Policy") == "" {
		t.Errorf("GET: %d, %d bytes, %v", status, len(text), head)
	}
	if status, text, _ := do("GET", "deals/2026/a%20b.txt", nil, "Range", "bytes=500000-500009"); status != http.StatusPartialContent || text != paper[500000:500010] {
		t.Errorf("a range: %d %q", status, text)
	}
	if status, _, _ := do("GET", "deals/2026/a%20b.txt", nil, "If-None-Match", head.Get("Etag")); status != http.StatusNotModified {
		t.Errorf("the same ETag: %d", status)
	}
	// A program stores a file for an argument of its call.
	const answer = `{"file":"9-`
	if status, text, _ := do("POST", "deals/?type=PDF", strings.NewReader("the paper")); status != http.StatusOK || !strings.HasPrefix(text, answer) || !strings.HasSuffix(text, ".pdf\"}\n") {
		t.Errorf("POST: %d %s", status, text)
	}
	if status, text, _ := do("POST", "deals/", strings.NewReader("the paper"), "Stranger", "1"); status != http.StatusUnauthorized || !strings.Contains(text, `"code"`) {
		t.Errorf("a stranger's POST: %d %s", status, text)
	}
	if status, text, _ := do("POST", "deals/", strings.NewReader("the paper"), "Stranger", "1", "Cookie", "session=stolen"); status != http.StatusForbidden {
		t.Errorf("a stolen cookie stores a file: %d %s", status, text)
	}
	must(r.Change(ctx, alice, dd.Grant{Role: dd.Reader, Pattern: "*", Account: keys.Account(keyOf("viewer"))}))
	if status, text, _ := do("POST", "deals/", strings.NewReader("noise"), "Stranger", "1", "Authorization", "viewer"); status != http.StatusForbidden {
		t.Errorf("a reader fills the disk: %d %s", status, text)
	}
	// A cell of a table names a file without a path. What no block names stays here.
	is, err := aergofs.Find(ctx, r, "", "/2026/a b.txt")
	must(err)
	named := sqlcontract.File{Size: is.Size, Name: is.Name, Type: "txt"}.String()
	if status, text, head := do("GET", "deals/?file="+named, nil); status != http.StatusOK || text != paper || head.Get("Content-Security-Policy") == "" || !strings.Contains(head.Get("Cache-Control"), "immutable") {
		t.Errorf("a file of a cell: %d, %d bytes, %v", status, len(text), head)
	}
	w := r.Files().NewWriter()
	hidden, err := w.Write(strings.NewReader("not yet"))
	must(errors.Join(err, w.Flush()))
	for _, name := range []string{sqlcontract.File{Size: hidden.Size, Name: hidden.Name}.String(), "12-xyz"} {
		if status, text, _ := do("GET", "deals/?file="+name, nil); status != http.StatusNotFound {
			t.Errorf("a file that no block names: %d %s", status, text)
		}
	}
	first, err := r.Ledger().Branch("")
	must(err)
	// Who is cut off changes nothing.
	if status, _, _ := do("PUT", "deals/2026/a%20b.txt", io.MultiReader(strings.NewReader("half"), failing{})); status == http.StatusCreated {
		t.Error("half a file was taken")
	}
	if status, text, _ := do("MOVE", "deals/2026", nil, "Destination", server.URL+Prefix+"deals/old"); status != http.StatusCreated {
		t.Errorf("MOVE: %d %s", status, text)
	}
	if status, text, _ := do("PROPFIND", "deals/old", nil, "Depth", "1"); status != http.StatusMultiStatus || !strings.Contains(text, "/old/a%20b.txt") {
		t.Errorf("PROPFIND: %d %s", status, text)
	}
	if status, _, _ := do("GET", "deals/2026/a%20b.txt", nil); status != http.StatusNotFound {
		t.Errorf("the old path: %d", status)
	}
	if status, text, head := do("GET", "deals/2026/a%20b.txt?at="+first.Head.String(), nil); status != http.StatusOK || text != paper || !strings.Contains(head.Get("Cache-Control"), "immutable") {
		t.Errorf("an earlier block: %d %v", status, head)
	}
	if _, _, head := do("GET", "deals/x?at="+first.Head.String(), nil); head.Get("Cache-Control") != "no-store" {
		t.Errorf("a browser remembers for a year that there was no file: %v", head)
	}
	if status, _, _ := do("PUT", "deals/x?at="+first.Head.String(), bytes.NewReader(nil)); status == http.StatusCreated {
		t.Error("an earlier block was changed")
	}
	for _, method := range []string{"GET", "PUT", "PROPFIND", "LOCK", "DELETE"} {
		for _, path := range []string{"deals/old/a%20b.txt", "deals/nothing", "other/x"} {
			if status, text, _ := do(method, path, nil, "Stranger", "1", "Depth", "0"); status != http.StatusUnauthorized {
				t.Errorf("a stranger's %s of %s: %d %s", method, path, status, text)
			}
		}
	}
	if status, text, _ := do("DELETE", "deals/old", nil); status != http.StatusNoContent {
		t.Errorf("DELETE: %d %s", status, text)
	}
	if list, err := aergofs.Below(ctx, r, "", "/"); err != nil || len(list) > 0 {
		t.Errorf("%v stay, %v", list, err)
	}
}

type failing struct{}

func (failing) Read([]byte) (int, error) { return 0, fmt.Errorf("the client has left") }
