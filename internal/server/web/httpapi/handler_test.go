package httpapi

import (
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

const shop = `DIALECT 1;
CREATE TABLE item (
  sku   TEXT PRIMARY KEY,
  stock INTEGER NOT NULL CHECK (stock >= 0)
);
CREATE ACTION add_item(:sku TEXT, :stock INTEGER) OWNER AS
BEGIN
  INSERT INTO item VALUES (:sku, :stock);
END;
CREATE ACTION sell(:sku TEXT, :n INTEGER) PUBLIC RETURNS (stock INTEGER) AS
BEGIN
  UPDATE item SET stock = stock - :n WHERE sku = :sku;
  EMIT sold(sku => :sku, n => :n);
  RETURN SELECT stock FROM item WHERE sku = :sku;
END;
CREATE ACTION receive(:message TEXT, :from TEXT DEFAULT '') PUBLIC AS
BEGIN
  REQUIRE json_extract(:message, '$.order') > 0 ELSE 'no order';
  EMIT ordered(id => json_extract(:message, '$.order'));
END;
`

var ctx = context.Background()

func keyOf(name string) crypto.Signer {
	seed := sha256.Sum256([]byte(name))
	return ed25519.NewKeyFromSeed(seed[:])
}

func accountOf(name string) objectstore.Account { return keys.Account(keyOf(name)) }

// market is a ledger of alice with a shop, and the API that serves it at /api/v1/shop/. The token bob is that of bob.
type market struct {
	*testing.T
	*repo.Repository
	http.Handler
}

func open(t *testing.T) *market {
	t.Helper()
	now := time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)
	r, err := repo.InMemory(keyOf("alice"), repo.Options{
		Now:    func() time.Time { now = now.Add(time.Second); return now },
		Random: rand.NewChaCha8([32]byte{7}),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	m := &market{T: t, Repository: r}
	m.Handler = Handler(gateway.New(m.options()))
	if _, err := r.Deploy(ctx, keyOf("alice"), "", "shop", shop); err != nil {
		t.Fatal(err)
	}
	m.call("", "add_item", map[string]any{"sku": "tea", "stock": 100})
	m.call("", "sell", map[string]any{"sku": "tea", "n": 2})
	return m
}

func (m *market) options() gateway.Options {
	return gateway.Options{
		Find: func(path string, _ []byte) (l gateway.Ledger, rest string, err error) {
			place, rest, _ := strings.Cut(path, "/")
			if place != "shop" {
				return l, "", sync.Denied()
			}
			return gateway.Ledger{Repository: m.Repository, Producer: keyOf("alice")}, "/" + rest, nil
		},
		Authenticate: func(r *http.Request) (c gateway.Client, err error) {
			name, _, ok := r.BasicAuth()
			if ok {
				c.Signer = keyOf(name)
				c.Key = c.Signer.Public().(ed25519.PublicKey)
				c.Proposes = name == "bot"
				c.May = func(contract, action string) error {
					if name == "ci" || c.Proposes || name != "till" && contract == token.All { // all others may ask for previews
						return nil
					}
					return token.Token{Calls: []string{"shop.sell", "shop.receive"}}.May(contract, action)
				}
			}
			return c, nil
		},
		Failed: func(path string, err error) { m.Errorf("%s: %v", path, err) },
	}
}

func (m *market) call(branch, action string, args map[string]any) repo.Result {
	m.Helper()
	res, err := m.Call(ctx, keyOf("alice"), repo.Call{Branch: branch, Contract: "shop", Action: action, Args: args})
	if err != nil {
		m.Fatal(err)
	}
	return res
}

func (m *market) change(what dd.Change) {
	m.Helper()
	if err := m.Change(ctx, keyOf("alice"), what); err != nil {
		m.Fatal(err)
	}
}

// ask sends a request. what is "GET /log" or "POST /query BODY"; who may be empty.
func (m *market) ask(who, what string, headers ...string) *httptest.ResponseRecorder {
	m.Helper()
	method, path, _ := strings.Cut(what, " ")
	path, body, _ := strings.Cut(path, " ")
	r := httptest.NewRequest(method, "/api/v1/shop"+path, strings.NewReader(body))
	if who != "" {
		r.SetBasicAuth(who, "secret")
	}
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		r.Header.Set(name, value)
	}
	w := httptest.NewRecorder()
	m.ServeHTTP(w, r)
	return w
}

// get reads an answer, which must be good, into v.
func (m *market) get(v any, what string) {
	m.Helper()
	w := m.ask("alice", what)
	if w.Code != http.StatusOK {
		m.Fatalf("%s: %d %s", what, w.Code, w.Body)
	}
	if err := json.Unmarshal(w.Body.Bytes(), v); err != nil {
		m.Fatalf("%s: %v: %s", what, err, w.Body)
	}
}

// TestPages reads the log in pages while the ledger goes on, and compares it with the whole.
func TestPages(t *testing.T) {
	m := open(t)
	for _, sku := range []string{"coffee", "milk", "sugar"} {
		m.call("", "add_item", map[string]any{"sku": sku, "stock": 5})
	}
	for _, list := range []string{"GET /log?", "GET /log?at=main~4..main&"} {
		type answer struct {
			Next   string
			Blocks []json.RawMessage
		}
		var whole answer
		m.get(&whole, strings.TrimRight(list, "&?"))
		if len(whole.Blocks) < 4 || whole.Next != "" {
			t.Fatalf("%s has %d entries, next %q", list, len(whole.Blocks), whole.Next)
		}
		got := 0
		for page := ""; ; {
			var part answer
			m.get(&part, list+"limit=2&page="+page)
			for i, entry := range part.Blocks {
				if got+i >= len(whole.Blocks) || string(entry) != string(whole.Blocks[got+i]) && !strings.Contains(string(entry), `"refs"`) {
					t.Fatalf("%s: entry %d is %s", list, got+i, entry)
				}
			}
			got += len(part.Blocks)
			m.call("", "sell", map[string]any{"sku": "tea", "n": 1})
			if page = part.Next; page == "" {
				break
			}
		}
		if got != len(whole.Blocks) {
			t.Errorf("%s: %d of %d entries in pages", list, got, len(whole.Blocks))
		}
	}
}

// TestLongAnswer: a query gives all its rows in one answer, without a limit, and the server does not hold them. If
// it fails on the way, the client sees that rows are missing.
func TestLongAnswer(t *testing.T) {
	tier.Slow(t)
	m := open(t)
	server := httptest.NewServer(m)
	defer server.Close()
	ask := func(format, sql string) (string, error) {
		t.Helper()
		r, err := http.NewRequest("GET", server.URL+"/api/v1/shop/query?format="+format+"&sql="+url.QueryEscape(sql), nil)
		if err != nil {
			t.Fatal(err)
		}
		r.SetBasicAuth("alice", "secret")
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		return string(text), err
	}
	const count = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i < 100000) SELECT i FROM n"
	text, err := ask("json", count)
	var got struct{ Rows []struct{ I int } }
	if err := errors.Join(err, json.Unmarshal([]byte(text), &got)); err != nil || len(got.Rows) != 100_000 || got.Rows[99_999].I != 100_000 {
		t.Errorf("%d rows, %v", len(got.Rows), err)
	}
	if text, err := ask("csv", count); err != nil || strings.Count(text, "\n") != 100_001 || !strings.HasSuffix(text, "\n100000\n") {
		t.Errorf("%d lines, %v", strings.Count(text, "\n"), err)
	}
	broken := strings.Replace(count, "SELECT i FROM n", "SELECT abs(-9223372036854775807 - (i = 90000)) FROM n", 1)
	if text, err := ask("csv", broken); err == nil || strings.Count(text, "\n") < 50_000 {
		t.Errorf("a query that fails in row 90,000 gives %d lines and no error", strings.Count(text, "\n"))
	}
}

// TestCaches: what has not changed is not sent again, and only what a block id names is kept.
func TestCaches(t *testing.T) {
	m := open(t)
	block := m.call("", "sell", map[string]any{"sku": "tea", "n": 1}).Block.String()
	m.change(dd.SetVisibility{Public: true})
	for _, what := range []string{"/status", "/branches", "/branches/main", "/log", "/blocks/main", "/query?sql=SELECT+*+FROM+shop.item", "/query?format=csv&sql=SELECT+*+FROM+shop.item", "/contracts/shop"} {
		first := m.ask("", "GET "+what)
		if first.Code != http.StatusOK || first.Header().Get("Cache-Control") != "no-cache" {
			t.Errorf("%s: %d %v", what, first.Code, first.Header())
		}
		again := m.ask("", "GET "+what, "If-None-Match: \"x\", "+first.Header().Get("ETag"))
		if again.Code != http.StatusNotModified || again.Body.Len() > 0 {
			t.Errorf("%s again: %d %s", what, again.Code, again.Body)
		}
	}
	tag := m.ask("", "GET /branches/main").Header().Get("ETag")
	for _, what := range []string{"/blocks/" + block, "/contracts?at=" + block, "/diff?from=" + block + "&to=" + block} {
		before := m.ask("", "GET "+what)
		if got := before.Header().Get("Cache-Control"); got != "public, "+immutableCache {
			t.Errorf("%s: %s", what, got)
		}
		if got := m.ask("bob", "GET "+what).Header().Get("Cache-Control"); got != "private, "+immutableCache {
			t.Errorf("%s for bob: %s", what, got)
		}
		m.call("", "sell", map[string]any{"sku": "tea", "n": 1})
		if after := m.ask("", "GET "+what); after.Body.String() != before.Body.String() {
			t.Errorf("%s has changed: %s\n%s", what, before.Body, after.Body)
		}
	}
	if w := m.ask("", "GET /branches/main", "If-None-Match: "+tag); w.Code != http.StatusOK {
		t.Error("a new head has the old tag")
	}
	if w := m.ask("", "GET /nothing"); w.Header().Get("Cache-Control") != "no-store" {
		t.Error("an error may be kept:", w.Header())
	}
}

// TestErrors: each error has a code, what happened, and what to do next.
func TestErrors(t *testing.T) {
	m := open(t)
	for what, want := range map[string]struct {
		status int
		code   string
	}{
		"GET /nothing":                                        {404, "AG0113"},
		"GET /log?rev=main":                                   {400, "AG0113"}, // a parameter that it does not have
		"GET /log?limit=0":                                    {400, "AG0113"},
		"GET /log?limit=many":                                 {400, "AG0113"},
		"GET /log?at=--all":                                   {400, "AG01"},
		"GET /diff":                                           {400, "AG0113"},
		"GET /diff?from=main&table=shop.items":                {404, "AG0203"},
		"GET /diff?from=main&table=item":                      {400, "AG0113"},
		"GET /diff?from=main&page=2":                          {400, "AG0113"},
		"GET /blocks/nowhere":                                 {404, "AG02"},
		"GET /transactions/ffffff":                            {404, "AG0201"},
		"GET /contracts/bank":                                 {404, "AG0401"},
		"GET /query?sql=DELETE+FROM+shop.item":                {400, "AG01"},
		"GET /query?sql=SELECT+*+FROM+shop.none":              {404, "AG0203"},
		"GET /query?sql=SELECT+hex(zeroblob(99000000))":       {400, "AG0106"}, // it would take the server's memory
		"GET /query?sql=SELECT+1&page=x":                      {400, "AG0113"},
		"GET /events?branch=nowhere":                          {404, "AG02"},
		"GET /events?since=nowhere":                           {404, "AG02"},
		"GET /proofs/rows/shop.item":                          {400, "AG0113"},
		"GET /proofs/rows/shop.item?key=a&key=b":              {400, "AG0113"},
		"GET /proofs/rows/shop.none?key=a":                    {404, "AG0203"},
		"GET /proofs/transactions/ffffff":                     {404, "AG0201"},
		"POST /proofs/check nonsense":                         {422, "AG06"},
		"POST /query":                                         {400, "AG0113"},
		"POST /query {":                                       {400, "AG0113"},
		`POST /query {"sql":"SELECT`:                          {400, "AG0113"},
		`POST /query {"text":"x"}`:                            {400, "AG0113"},
		"POST /transactions nonsense":                         {400, "AG0523"},
		`POST /calls {"contract":"shop","action":"add_item"}`: {403, "AG0501"},
		`POST /prepare {"contract":"shop","action":"steal","key":"Zsel8QXYZQlFPJ5pRbZ8XkRgz3f2sFqqn9hZlVDSJrQ="}`:   {404, "AG0401"},
		`POST /prepared {"transaction":"","text":"","message":"AA==","request":"","key":"AA==","signature":"AA=="}`: {400, "AG0523"},
	} {
		w := m.ask("alice", what)
		var got problem
		d := json.NewDecoder(w.Body)
		d.DisallowUnknownFields()
		if err := d.Decode(&got); err != nil || w.Code != want.status || !strings.HasPrefix(got.Code, want.code) || got.What == "" || got.Next == "" {
			t.Errorf("%s: %d %+v, %v", what, w.Code, got, err)
		}
	}
}

// TestBrowsers: a page of another site may use the API, and the reference needs nothing from elsewhere.
func TestBrowsers(t *testing.T) {
	m := open(t)
	w := m.ask("", "OPTIONS /query")
	if w.Code != http.StatusNoContent || w.Header().Get("Access-Control-Allow-Origin") != "*" || !strings.Contains(w.Header().Get("Access-Control-Allow-Headers"), "Authorization") {
		t.Errorf("%d %v", w.Code, w.Header())
	}
	if w := m.ask("alice", "GET "); w.Code != http.StatusTemporaryRedirect || w.Header().Get("Location") != "/api/v1/shop/" {
		t.Errorf("without a slash: %d %v", w.Code, w.Header())
	}
	page := m.ask("alice", "GET /")
	for _, part := range []string{"curl http://example.com/api/v1/shop/blocks/main", "shop.item", string(accountOf("alice"))} {
		if !strings.Contains(page.Body.String(), part) {
			t.Errorf("the reference lacks %s:\n%s", part, page.Body)
		}
	}
	for _, bad := range []string{"<script", "src=", "@import", "url(", "http-equiv", " style="} {
		if strings.Contains(page.Body.String(), bad) {
			t.Errorf("the reference has %s", bad)
		}
	}
	if !strings.HasPrefix(page.Header().Get("Content-Security-Policy"), "default-src 'none'; style-src 'sha256-") {
		t.Error(page.Header())
	}
	for _, link := range []string{"/api/v1/$(reboot)/", "/api/v1/;reboot/", "/api/v1/'x/", "/api/v1/a%0Ab&c/"} { // a line to paste
		w := httptest.NewRecorder()
		m.ServeHTTP(w, httptest.NewRequest("GET", link, nil))
		if w.Code != http.StatusUnauthorized {
			t.Errorf("%s: %d %s", link, w.Code, w.Body)
		}
	}
	hidden, none := m.ask("", "GET /"), httptest.NewRecorder()
	m.ServeHTTP(none, httptest.NewRequest("GET", "/api/v1/nope/", nil))
	if got, want := strings.ReplaceAll(hidden.Body.String(), "v1/shop", "v1/nope"), strings.ReplaceAll(none.Body.String(), "v1/shop", "v1/nope"); got != want {
		t.Error("the reference tells strangers that there is a ledger")
	}
}

// TestPrepareMerge settles a conflict with another value, and merges.
func TestPrepareMerge(t *testing.T) {
	m := open(t)
	if _, err := m.CreateBranch("eu", "main", keyOf("alice"), false); err != nil {
		t.Fatal(err)
	}
	m.call("eu", "sell", map[string]any{"sku": "tea", "n": 3})
	m.call("", "sell", map[string]any{"sku": "tea", "n": 5})
	prepare := func(choices string) *httptest.ResponseRecorder {
		return m.ask("alice", `POST /prepare/merge {"source":"eu","kind":"consistent","choices":[`+choices+`],"key":"`+publicOf("alice")+`"}`)
	}
	for choices, code := range map[string]string{
		"": "AG0710", `{"path":"shop.item[tea].stock","take":"set","value":"many"}`: "AG04", `{"path":"shop.item[tea].stock","take":"set"}`: "AG0403",
		`{"path":"shop.item[tea].stock","take":"set","value":"-1"}`: "AG0710", `{"path":"shop.item[jam]","take":"ours"}`: "AG0711", `{"path":"shop..stock","take":"ours"}`: "AG0105",
	} {
		if w := prepare(choices); w.Code < 400 || w.Code >= 500 || !strings.Contains(w.Body.String(), code) {
			t.Errorf("%s: %d %s", choices, w.Code, w.Body)
		}
	}
	if _, err := m.Merge(t.Context(), keyOf("alice"), "eu", repo.MergeOptions{Consistent: true}); err != nil { // she settles it at the server
		t.Fatal(err)
	}
	if w := m.ask("alice", `POST /prepare/merge {"source":"","choices":[{"path":"shop.item","take":"theirs"}],"key":"`+publicOf("alice")+`"}`); w.Code != http.StatusBadRequest {
		t.Errorf("somebody goes on with the open merge of another one: %d %s", w.Code, w.Body)
	}
	if err := m.AbortMerge(""); err != nil {
		t.Fatal(err)
	}
	w := prepare(`{"path":"shop.item[tea].stock","take":"set","value":"90"}`)
	if !strings.Contains(w.Body.String(), "by cell, with 1 choice") {
		t.Fatal(w.Body)
	}
	if w = m.ask("alice", "POST /prepared "+signed(t, w.Body.Bytes())); !strings.Contains(w.Body.String(), `"status":"ok"`) {
		t.Fatal(w.Body)
	}
	var rows Rows
	if m.get(&rows, sql("SELECT stock FROM shop.item")); fmt.Sprint(rows.Rows) != "[map[stock:90]]" {
		t.Errorf("%v", rows.Rows)
	}
}

// TestPrepareMergeWithConflict settles an overwritten value, and is told who can restate an edit.
func TestPrepareMergeWithConflict(t *testing.T) {
	m := open(t)
	run := func(on, statement string) {
		t.Helper()
		if _, err := m.Exec(t.Context(), keyOf("alice"), on, statement); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(fields, want string) {
		t.Helper()
		w := m.ask("alice", `POST /prepare/merge {"source":"eu",`+fields+`"key":"`+publicOf("alice")+`"}`)
		if !strings.Contains(w.Body.String(), want) {
			t.Errorf("%s: %d %s", fields, w.Code, w.Body)
		}
	}
	run("main", "CREATE TABLE d.t (id INTEGER PRIMARY KEY, n INTEGER)")
	run("main", "INSERT INTO d.t VALUES (1, 1)")
	if _, err := m.CreateBranch("eu", "main", keyOf("alice"), false); err != nil {
		t.Fatal(err)
	}
	run("eu", "UPDATE d.t SET n = 2")
	run("main", "UPDATE d.t SET n = 3")

	expect(``, "1 open conflict, d.t[1].n")
	expect(`"careful":true,`, "1 open conflict, d.t[1].n")
	expect(`"careful":false,`, "1 open conflict, d.t[1].n")
	expect(`"choices":[{"path":"d.t[1].n","take":"ours"}],`, "by cell, with 1 choice")
	run("main", "ALTER TABLE d.t RENAME n TO m")
	expect(``, "aergo rebase main")
}

// TestIdempotencyHeader: a tool repeats a call with the usual header.
func TestIdempotencyHeader(t *testing.T) {
	m := open(t)
	sell := func() (r struct{ Block string }) {
		w := m.ask("alice", `POST /calls {"contract": "shop", "action": "sell", "args": {"sku": "tea", "n": 1}}`, "Idempotency-Key: 7")
		if err := json.Unmarshal(w.Body.Bytes(), &r); err != nil || w.Code != http.StatusOK {
			t.Fatalf("%d %s: %v", w.Code, w.Body, err)
		}
		return r
	}
	if first, second := sell(), sell(); first.Block != second.Block {
		t.Errorf("the call ran twice, in blocks %s and %s", first.Block, second.Block)
	}
}
