package cli

import (
	"bytes"
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/internal/tool/templates"
)

// Somebody takes a contract from a colleague's site, and later gets the same one or none.
func TestContractGet(t *testing.T) {
	tier.Slow(t)
	site := map[string]string{"/page.sql": "<!DOCTYPE html>", "/alone.sql": "DIALECT 1;\nCREATE TABLE a (b INTEGER PRIMARY KEY);"}
	for _, name := range []string{"bank.sql", "bank_test.sql"} {
		text, err := templates.Files.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		site["/"+name] = string(text)
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if site[r.URL.Path] == "" {
			http.NotFound(w, r)
		}
		_, _ = w.Write([]byte(site[r.URL.Path]))
	}))
	defer server.Close()
	get := func(address string) (dir, out string, status int) {
		t.Helper()
		dir = t.TempDir()
		var b bytes.Buffer
		status = Run(context.Background(), []string{"aergo", "-C", dir, "contract", "get", server.URL + address}, strings.NewReader(""), &b, &b, func(string) string { return "" })
		return dir, b.String(), status
	}
	dir, out, status := get("/bank.sql")
	pinned := regexp.MustCompile(`/bank\.sql#[0-9a-f]{64}`).FindString(out)
	text, err := os.ReadFile(filepath.Join(dir, "bank.sql"))
	if status != 0 || pinned == "" || !strings.Contains(out, "3 passed, 0 failed") || string(text) != site["/bank.sql"] || err != nil {
		t.Fatalf("status %d, %v\n%s", status, err, out)
	}
	if _, out, status := get(pinned); status != 0 {
		t.Errorf("status %d\n%s", status, out)
	}
	server.URL = strings.Replace(server.URL, "//", "//me:hunter2@", 1)
	if _, out, status := get("/bank.sql?token=hunter2"); status != 0 || strings.Contains(out, "hunter2") {
		t.Errorf("the origin, which stays in the ledger, has a secret: status %d\n%s", status, out)
	}
	site["/bank.sql"] += "\n-- one line more"
	for address, want := range map[string]string{
		pinned: "AG0601 the contract at", "/page.sql": "a web page, not the source", "/alone.sql": "no tests that can be run", "/nothing.sql": "404 Not Found", "/bank": "has to end with",
	} {
		dir, out, status := get(address)
		if left, _ := os.ReadDir(dir); status == 0 || !strings.Contains(out, want) || len(left) > 0 {
			t.Errorf("%s: status %d, %d files\n%s", address, status, len(left), out)
		}
	}
}
