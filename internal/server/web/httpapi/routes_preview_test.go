package httpapi

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/server/gateway/preview"
	"github.com/aergo-git/aergo-git/repo"
)

// A CI tests a pull request that changes a contract. It can do so on previews, and nowhere else.
func TestPreviews(t *testing.T) {
	m := open(t)
	m.change(dd.Grant{Role: dd.Writer, Pattern: preview.Folder + "*", Account: accountOf("ci")})
	m.change(dd.Grant{Role: dd.Reader, Pattern: "main", Account: accountOf("erin")})
	m.change(dd.Grant{Role: dd.Writer, Pattern: "*", Account: accountOf("till")})
	for _, c := range []struct {
		who, what string
		code      int
		want      string // the status, the branch or the code of the error
	}{
		{"", "POST /previews/pr-1", 401, "AG0501"},
		{"erin", "POST /previews/pr-1", 403, "AG0501"},
		{"ci", "POST /previews/pr-1", 200, "preview/pr-1"},
		{"ci", "POST /previews/pr-1/shop " + shop, 200, "unchanged"},
		{"ci", "POST /previews/pr-1/shop " + strings.ReplaceAll(shop, "\n", "\r\n"), 200, "unchanged"},
		{"ci", "POST /previews/pr-1/shop " + shop + "CREATE TABLE sale (id INTEGER PRIMARY KEY);", 200, "ok"},
		{"ci", "POST /previews/pr-1/shop " + strings.Replace(shop, "stock >= 0", "stock > 1000000", 1) + "CREATE TABLE sale (id INTEGER PRIMARY KEY);", 422, "AG0442"},
		{"ci", `POST /calls {"contract":"shop","action":"sell","args":{"sku":"tea","n":1},"branch":"preview/pr-1"}`, 200, "ok"},
		{"ci", `POST /calls {"contract":"shop","action":"sell","args":{"sku":"tea","n":1},"branch":"main"}`, 404, "AG0201"},
		{"ci", "GET /proofs/rows/shop.item?key=tea&at=preview/pr-1", 422, "AG0438"}, // the owner would sign what the CI has made up
		{"till", "POST /previews/pr-1/shop " + shop, 403, "AG0501"},                 // this token may only sell
		{"till", "DELETE /previews/pr-1", 403, "AG0501"},
		{"ci", "POST /previews/..%2Fmain", 400, "AG0101"},
		{"erin", "DELETE /previews/pr-1", 403, "AG0501"},
		{"ci", "DELETE /previews/pr-1", 200, "preview/pr-1"},
		{"ci", "DELETE /previews/pr-1", 404, "AG0202"},
	} {
		w := m.ask(c.who, c.what)
		var got struct{ Status, Name, Branch, Code string }
		if err := json.Unmarshal(w.Body.Bytes(), &got); err != nil {
			t.Errorf("%s: %.60s: %d, no JSON: %v", c.who, c.what, w.Code, err)
			continue
		}
		if w.Code != c.code || got.Status != c.want && got.Name != c.want && got.Branch != c.want && got.Code != c.want {
			t.Errorf("%s: %.60s: %d %s", c.who, c.what, w.Code, w.Body)
		}
	}
	if k, _, err := m.Ledger().Contract("", "shop"); err != nil || k.Source != shop {
		t.Errorf("the contract of main has changed: %v", err)
	}
}

// The CI writes what a deploy on a preview runs, so the server's time limit applies, although the owner's key signs.
func TestDeployOnAPreviewHasATimeLimit(t *testing.T) {
	m := open(t)
	m.change(dd.Grant{Role: dd.Writer, Pattern: preview.Folder + "*", Account: accountOf("ci")})
	m.Repository = m.With(repo.Options{Patience: time.Millisecond})
	m.ask("ci", "POST /previews/pr-1")
	w := m.ask("ci", "POST /previews/pr-1/shop "+shop+`MIGRATION FROM 1 AS BEGIN
  LET :n = (WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 500000) SELECT count(*) FROM n);
END;`)
	if !strings.Contains(w.Body.String(), "AG0439") {
		t.Errorf("%d %s", w.Code, w.Body)
	}
}

// A proof publishes only what a fetch of the same reader would publish. So a reader cannot fix the blocks of another's draft.
func TestProofsPublishNoDrafts(t *testing.T) {
	m := open(t)
	m.change(dd.Grant{Role: dd.Reader, Pattern: "*", Account: accountOf("erin")})
	if _, err := m.CreateBranch("draft", "", keyOf("alice"), false); err != nil {
		t.Fatal(err)
	}
	m.call("draft", "sell", map[string]any{"sku": "tea", "n": 1})
	const prove = "GET /proofs/rows/shop.item?key=tea&at=draft"
	if w := m.ask("erin", prove); w.Code != 403 {
		t.Errorf("a reader: %d", w.Code)
	}
	if _, err := m.Undo(ctx, keyOf("alice"), "draft", 1, ""); err != nil {
		t.Error(err)
	}
	m.call("draft", "sell", map[string]any{"sku": "tea", "n": 2})
	for _, who := range []string{"alice", "erin"} {
		if w := m.ask(who, prove); w.Code != 200 {
			t.Errorf("%s: %d %s", who, w.Code, w.Body)
		}
	}
}
