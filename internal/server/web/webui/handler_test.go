package webui

import (
	"bytes"
	"context"
	"crypto"
	"encoding/binary"
	"encoding/csv"
	"encoding/json"
	"hash/crc32"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/output/changelog"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

func keyOf(name string) crypto.Signer { return ledgertest.Key(name) }

// shop is a ledger with pages.
type shop struct {
	testing.TB
	*repo.Repository
	pages *Pages
}

const source = `DIALECT 1; -- <script>alert(2)</script>
CREATE TABLE item (sku TEXT PRIMARY KEY, name TEXT, stock INTEGER NOT NULL CHECK (stock >= 0));
CREATE TABLE sale (sku TEXT REFERENCES item, day INTEGER, n INTEGER NOT NULL, PRIMARY KEY (sku, day));
CREATE ACTION add_item(:sku TEXT, :name TEXT DEFAULT NULL, :stock INTEGER) OWNER AS BEGIN INSERT INTO item VALUES (:sku, :name, :stock); END;
CREATE ACTION left(:sku TEXT) PUBLIC READONLY RETURNS (stock INTEGER) AS BEGIN SELECT stock FROM item WHERE sku = :sku; END;
CREATE ACTION sell(:sku TEXT, :day INTEGER, :n INTEGER) PUBLIC AS BEGIN
  UPDATE item SET stock = stock - :n WHERE sku = :sku;
  INSERT INTO sale VALUES (:sku, :day, :n);
END;`

func open(t testing.TB) *shop {
	t.Helper()
	r, err := repo.InMemory(keyOf("alice"), repo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	s := &shop{TB: t, Repository: r}
	s.pages = New(Options{
		Gateway: gateway.New(gateway.Options{
			Find: func(path string, key []byte) (gateway.Ledger, string, error) {
				if place, rest, _ := strings.Cut(path, "/"); place == "shop" {
					return gateway.Ledger{Repository: r, Producer: keyOf("alice")}, "/" + rest, nil
				}
				return gateway.Ledger{}, "", sync.Denied()
			},
			Failed: func(path string, err error) { t.Errorf("%s: %v", path, err) },
		}),
		Clone: func(place string, _ objectstore.Hash) string { return "https://host/" + place },
		Copies: func(_ *ledger.Ledger, who func(objectstore.Account) string) ([]jsonview.Copy, error) {
			return []jsonview.Copy{{Name: who(keys.Account(keyOf("bob"))), Address: "10.9.8.7", Follower: true}}, nil
		},
	})
	if _, err := r.Deploy(context.Background(), keyOf("alice"), "", "shop", source); err != nil {
		t.Fatal(err)
	}
	return s
}

func (s *shop) call(branch, action string, args map[string]any) repo.Result {
	s.Helper()
	res, err := s.Call(context.Background(), keyOf("alice"), repo.Call{Branch: branch, Contract: "shop", Action: action, Args: args})
	if err != nil {
		s.Fatal(err)
	}
	return res
}

func (s *shop) change(c dd.Change) {
	s.Helper()
	if err := s.Change(context.Background(), keyOf("alice"), c); err != nil {
		s.Fatal(err)
	}
}

// get asks for a page as somebody, or as nobody in particular.
func (s *shop) get(who, path string) (status int, text string) {
	s.Helper()
	r := httptest.NewRequest("GET", path, nil)
	if strings.HasPrefix(path, postPrefix) {
		r.Method = "POST"
	}
	if who != "" {
		invited := httptest.NewRecorder()
		s.pages.ServeHTTP(invited, httptest.NewRequest("GET", s.pages.Invite(must(keys.PublicKey(keyOf(who))), nil, "shop"), nil))
		for _, c := range invited.Result().Cookies() {
			r.AddCookie(c)
		}
	}
	w := httptest.NewRecorder()
	s.pages.ServeHTTP(w, r)
	return w.Code, w.Body.String()
}

// asks has somebody ask for something that waits.
func (s *shop) asks(who string, what repo.RequestBody) {
	s.Helper()
	st, err := s.Ask(context.Background(), keyOf(who), what, "")
	if err == nil {
		_, err = s.Keep(st.Request)
	}
	if err != nil {
		s.Fatal(err)
	}
}

// TestPages reads each page in each format.
func TestPages(t *testing.T) {
	tier.Slow(t)
	s := open(t)
	s.call("", "add_item", map[string]any{"sku": "tea", "name": "<script>alert(1)</script>", "stock": 10})
	s.call("", "add_item", map[string]any{"sku": "찻잔", "stock": 1})
	if _, err := s.CreateBranch("eu/west", "main", keyOf("alice"), false); err != nil {
		t.Fatal(err)
	}
	sale := s.call("eu/west", "sell", map[string]any{"sku": "tea", "day": 1, "n": 8})
	s.call("", "sell", map[string]any{"sku": "tea", "day": 1, "n": 5})
	s.call("", "sell", map[string]any{"sku": "tea", "day": 3, "n": 0})
	ctx := context.Background()
	merge, err := s.Merge(ctx, keyOf("alice"), "eu/west", repo.MergeOptions{Automatic: true})
	if err != nil {
		t.Fatal(err)
	}
	s.call("eu/west", "sell", map[string]any{"sku": "tea", "day": 2, "n": 1})
	s.call("eu/west", "sell", map[string]any{"sku": "tea", "day": 3, "n": 1})
	s.change(dd.Grant{Role: dd.Writer, Pattern: "*", Account: keys.Account(keyOf("bob"))})
	s.asks("bob", repo.Merge{Source: "eu/west", MergeOptions: repo.MergeOptions{Consistent: true}, Choices: []request.Choice{{Column: "stock", Take: 1}, {Column: "n", Take: 2}}})
	pages := map[string]string{
		"/shop/":                               ">item<",
		"/shop/history":                        "left out",
		"/shop/history/eu/west":                "shop.sell(sku=tea, day=1, n=8)",
		"/shop/blocks/" + merge.Block.String(): "✗ left out",
		"/shop/blocks/main":                    "<b>owner</b> merged the branch eu/west",
		"/shop/transactions/" + sale.Transaction.String(): "✗ left out: CHECK would break: stock &gt;= 0",
		"/shop/tables":            ">sale<",
		"/shop/tables?at=eu/west": `<a href="/shop/tables/shop/item?at=eu%2Fwest">`,
		"/shop/tables/shop/item?column=stock&sign=at+least&value=5&sort=-stock": "&lt;script&gt;alert(1)&lt;/script&gt;",
		"/shop/tables/shop/item?column=name&sign=is&value=":                     "찻잔",
		"/shop/tables/shop/item?column=sku&sign=contains&value=%25":             "There are no such rows.",
		"/shop/rows/shop/item?key=tea":                                          "stock: 10 at first, 5 now",
		"/shop/rows/shop/sale?key=tea&key=1":                                    "day=1",
		"/shop/rows/shop/item?key=coffee":                                       "has never existed",
		"/shop/compare/main...eu/west":                                          "1 call fits",
		"/shop/compare/main...eu/west?kind=consistent":                          `value="theirs" checked`,
		"/shop/compare/main...eu/west?kind=automatic":                           "It waits for owner, who makes the blocks of main",
		"/shop/contracts/shop/left?arg.sku=tea":                                 `<td class="number">5</td>`,
		"/shop/requests":                                                        "as on eu/west",
		"/shop/contracts":                                                       "shop",
		"/shop/contracts/shop":                                                  "sku names a row of item",
		"/shop/sql":                                                             "One SELECT",
		"/shop/sql?q=SELECT+sum(n)+AS+sold+FROM+shop.sale":                      "sold",
		"/shop/people":                                                          "admin",
		"/shop/people/" + string(keys.Account(keyOf("alice"))):                  "admin",
		"/shop/trust":                                                           "Only admins see this list.",
		"/shop/activity":                                                        "<td class=\"number\">6</td><td class=\"number\">1</td></tr>\n</tbody></table>\n<h2>Why",
	}
	for path, says := range pages {
		status, text := s.get("alice", path)
		if status != http.StatusOK || !strings.Contains(text, says) || strings.Contains(text, "<script>alert") || !strings.HasSuffix(text, "</html>\n") {
			t.Errorf("%s: %d, and it does not say %q:\n%s", path, status, says, text)
		}
		path, query, _ := strings.Cut(path, "?")
		if path == "/shop/" {
			path += "index"
		}
		status, text = s.get("alice", path+".json?"+query)
		if status != http.StatusOK || !json.Valid([]byte(text)) {
			t.Errorf("%s.json: %d %s", path, status, text)
		}
		status, text = s.get("alice", path+".csv?"+query)
		if rows, err := csv.NewReader(strings.NewReader(text)).ReadAll(); status != http.StatusOK || err != nil || len(rows) == 0 && query+path != "/shop/sql" {
			t.Errorf("%s.csv: %d %v %s", path, status, err, text)
		}
	}
	for path, leads := range map[string]string{"shop.item": "tables/shop/item", "eu/west": "history/eu/west", "shop": "contracts/shop", sale.Transaction.Short(): "transactions/" + sale.Transaction.String()} {
		w := httptest.NewRecorder()
		r := httptest.NewRequest("GET", "/shop/search?q="+url.QueryEscape(path), nil)
		s.change(dd.SetVisibility{Public: true})
		if s.pages.ServeHTTP(w, r); w.Code != http.StatusSeeOther || w.Header().Get("Location") != "/shop/"+leads {
			t.Errorf("%s leads to %d %s", path, w.Code, w.Header().Get("Location"))
		}
	}
	for path, says := range map[string]string{
		"/shop/tables/shop/nothing": "contract shop has no table nothing", "/shop/blocks/nothing": "there is no branch, tag or block", "/shop/search?q=nothing": "nothing in this ledger is called",
		"/shop/sql?q=DELETE+FROM+shop.item": "alert", "/shop/rows/shop/item": "the key of table item has 1 values, not 0", "/shop/nothing": "this ledger has no page /nothing",
	} {
		if status, text := s.get("", path); status < 400 || status >= 500 || !strings.Contains(text, says) {
			t.Errorf("%s: %d %s", path, status, text)
		}
	}
}

// TestSessions has links and cookies that do not count any more.
func TestSessions(t *testing.T) {
	s := open(t)
	s.pages.Authenticate = func(r *http.Request) (c gateway.Client, err error) {
		if r.Header.Get("Authorization") != "" {
			err = fault.New("AG0803", "", "the session has expired")
		}
		return c, err
	}
	ask := func(path, session string) *http.Response {
		r := httptest.NewRequest("GET", path, nil)
		if session != "" {
			r.AddCookie(&http.Cookie{Name: cookieOf(r), Value: session})
		}
		w := httptest.NewRecorder()
		s.pages.ServeHTTP(w, r)
		return w.Result()
	}
	link := s.pages.Invite(must(keys.PublicKey(keyOf("alice"))), nil, "shop")
	first, second := ask(link, ""), ask(link, "")
	if len(first.Cookies()) != 1 || len(second.Cookies()) != 0 {
		t.Errorf("a link is valid once: %v %v", first.Cookies(), second.Cookies())
	}
	if status := ask("/shop/", "old").StatusCode; status != http.StatusNotFound {
		t.Error("an old session shows a private ledger:", status)
	}
	s.change(dd.SetVisibility{Public: true})
	if status := ask("/shop/", "old").StatusCode; status != http.StatusOK {
		t.Error("an old session hides a public ledger:", status)
	}
	for _, other := range []string{"%5Cevil.example", "%2Fevil.example/", "%2F%2F%2Fevil.example", "%2F%5Cevil.example"} {
		to := ask("/-/open/x/"+other, "").Header.Get("Location")
		if u, err := url.Parse(to); err != nil || u.Host != "" || strings.HasPrefix(to, "//") || strings.HasPrefix(to, `/\`) {
			t.Errorf("the link %s leads elsewhere: %s", other, to)
		}
	}
}

// TestCookies has browsers that visit several servers, and sites that want to begin a session for somebody.
func TestCookies(t *testing.T) {
	s := open(t)
	s.pages.Greeted = func(http.ResponseWriter, *http.Request) ([]byte, error) { return []byte("token"), nil }
	greet := func(host, origin string) []*http.Cookie {
		r := httptest.NewRequest("POST", "http://"+host+"/-/session", nil)
		r.Header.Set("Origin", origin)
		w := httptest.NewRecorder()
		s.pages.ServeHTTP(w, r)
		return w.Result().Cookies()
	}
	one, two := greet("localhost:7070", "http://localhost:7070"), greet("localhost:7071", "http://localhost:7071")
	if len(one) != 1 || len(two) != 1 || one[0].Name == two[0].Name {
		t.Errorf("a second server on the same host ends the session of the first one: %v %v", one, two)
	}
	if c := greet("host", "https://host"); len(c) != 1 || !c[0].Secure { // open says that others reach the server at https://host
		t.Errorf("the cookie of a proxy also travels without encryption: %v", c)
	}
	if c := greet("host", "https://evil.example"); len(c) != 0 {
		t.Errorf("another site begins a session: %v", c)
	}
}

// TestScriptsAreOfThisProgram has a browser that keeps a script, and a server that starts again.
func TestScriptsAreOfThisProgram(t *testing.T) {
	ask := func(p *Pages, has string) *httptest.ResponseRecorder {
		w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/-/static/page.js", nil)
		r.Header.Set("If-None-Match", has)
		p.ServeHTTP(w, r)
		return w
	}
	p := New(Options{})
	first := ask(p, "").Header()
	if same, next := ask(p, first.Get("ETag")).Code, ask(New(Options{}), first.Get("ETag")).Code; first.Get("Cache-Control") != "no-cache" || same != http.StatusNotModified || next != http.StatusOK {
		t.Error(first, same, next)
	}
}

func TestPlaceIn(t *testing.T) {
	for path, want := range map[string]string{"/": "NAME", "/shop": "shop", "/shop/": "shop", "/acme/books/history/eu/west": "acme/books", "/shop/rows/shop/item": "shop", "/shop/trust": "shop"} {
		if got := placeIn(path); got != want {
			t.Errorf("%s: %s, want %s", path, got, want)
		}
	}
}

func must(key []byte, err error) []byte {
	if err != nil {
		panic(err)
	}
	return key
}

// TestHistoryGoesOn reads a history in parts, and finds each block once.
func TestHistoryGoesOn(t *testing.T) {
	s := open(t)
	s.call("", "add_item", map[string]any{"sku": "tea", "stock": 1000})
	if _, err := s.CreateBranch("eu", "main", keyOf("alice"), false); err != nil {
		t.Fatal(err)
	}
	for day := range 2 * logLines {
		s.call([]string{"main", "eu"}[day%2], "sell", map[string]any{"sku": "tea", "day": day, "n": 1})
	}
	seen := map[string]bool{}
	for at := "/shop/history.json"; at != ""; {
		var l Log
		_, text := s.get("alice", at)
		if err := json.Unmarshal([]byte(text), &l); err != nil || len(l.Blocks) == 0 {
			t.Fatal(err, text)
		}
		for _, b := range l.Blocks {
			if seen[b.Block] {
				t.Errorf("block %d of %s comes twice", b.Number, b.Branch)
			}
			seen[b.Block] = true
		}
		if at = ""; l.Next != "" {
			at = "/shop/history.json?from=" + url.QueryEscape(l.Next)
		}
	}
	if len(seen) != 2*logLines+3 {
		t.Errorf("%d blocks", len(seen))
	}
}

// TestColoursStay draws two parts of a history, in which the branches come in another order.
func TestColoursStay(t *testing.T) {
	block := func(id byte, branch string) changelog.Line {
		return changelog.Line{Block: objectstore.Hash{id}, Branch: branch, Parents: []objectstore.Hash{{}}}
	}
	one := draw([]changelog.Line{block(1, "eu"), block(2, "us"), block(3, "main")})
	two := draw([]changelog.Line{block(4, "main"), block(5, "us")})
	if one.Dots[2].X != two.Dots[0].X || one.Dots[2].Color != two.Dots[0].Color || one.Dots[1].Color != two.Dots[1].Color || one.Dots[0].Color == one.Dots[1].Color {
		t.Errorf("%v\n%v", one.Dots, two.Dots)
	}
}

// TestEndlessQuery has a query that never ends. The server gives it up when the time of the page is over.
func TestEndlessQuery(t *testing.T) {
	s := open(t)
	s.change(dd.SetVisibility{Public: true})
	ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond) // instead of patience
	defer cancel()
	q := url.QueryEscape("WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c) SELECT count(*) FROM c")
	w := httptest.NewRecorder()
	s.pages.ServeHTTP(w, httptest.NewRequestWithContext(ctx, "GET", "/shop/sql?q="+q, nil))
	if w.Code != http.StatusServiceUnavailable || !strings.Contains(w.Body.String(), "takes too long") {
		t.Error(w.Code, w.Body)
	}
}

// TestLongValues has a query make values that would not fit into memory.
func TestLongValues(t *testing.T) {
	tier.Slow(t)
	s := open(t)
	s.change(dd.SetVisibility{Public: true})
	q := url.QueryEscape("WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c LIMIT 90) SELECT hex(zeroblob(1000000)) FROM c")
	for _, format := range []string{"", ".json", ".csv"} {
		if status, text := s.get("", "/shop/sql"+format+"?q="+q); status != http.StatusBadRequest || !strings.Contains(text, "more than 32 MB") {
			t.Errorf("%q: %d with %d bytes", format, status, len(text))
		}
	}
}

// timed notes until when a server reads what somebody sends.
type timed struct {
	*httptest.ResponseRecorder
	until time.Time
}

func (w *timed) SetReadDeadline(t time.Time) error { w.until = t; return nil }

// TestSlowUpload sends a proof file that may never end.
func TestSlowUpload(t *testing.T) {
	s := open(t)
	s.change(dd.SetVisibility{Public: true})
	w := &timed{ResponseRecorder: httptest.NewRecorder()}
	s.pages.ServeHTTP(w, httptest.NewRequest("POST", "/-/post/shop/trust", nil))
	if wait := time.Until(w.until); wait <= 0 || wait > formTimeout {
		t.Errorf("the server reads for %v", wait)
	}
}

// TestFormulas has texts that a spreadsheet would run, and others that only begin like them.
func TestFormulas(t *testing.T) {
	s := open(t)
	s.change(dd.SetVisibility{Public: true})
	for text, cell := range map[string]string{
		"=1+1": "'=1+1", "@SUM(A1)": "'@SUM(A1)", "-1+cmd|x": "'-1+cmd|x", "+82 10-1234": "+82 10-1234", "-5": "-5", "tea": "tea",
		"+1-2": "'+1-2", "+(1) - 2": "'+(1) - 2", "+4930123": "'+4930123", "-1:2": "'-1:2", "-02:00:00": "-02:00:00",
	} {
		if _, got := s.get("", "/shop/sql.csv?q="+url.QueryEscape("SELECT '"+text+"' AS x")); got != "x\n"+cell+"\n" {
			t.Errorf("%s becomes %q", text, got)
		}
	}
}

// TestProofs takes the proof files of a row and of a call from their pages, and has the page of trust check them.
func TestProofs(t *testing.T) {
	s := open(t)
	s.change(dd.SetVisibility{Public: true})
	added := s.call("", "add_item", map[string]any{"sku": "찻잔", "stock": 12345})
	check := func(file string) string {
		var form bytes.Buffer
		m := multipart.NewWriter(&form)
		if file != "" {
			part, err := m.CreateFormFile("proof", "row.proof")
			if err != nil {
				t.Fatal(err)
			}
			_, _ = part.Write([]byte(file))
		}
		_ = m.Close()
		w, r := httptest.NewRecorder(), httptest.NewRequest("POST", "/-/post/shop/trust", &form)
		r.Header.Set("Content-Type", m.FormDataContentType())
		s.pages.ServeHTTP(w, r)
		return w.Body.String()
	}
	ofRow, ofCall := "/shop/rows/shop/item.proof?key="+url.QueryEscape("찻잔"), "/shop/transactions/"+added.Transaction.String()+".proof"
	for _, path := range []string{ofRow, ofCall, "/shop/rows/shop/item?code=yes&key=" + url.QueryEscape("찻잔"), ofRow} {
		if status, text := s.get("", path); status != http.StatusForbidden || !strings.Contains(text, "POST to /-/post/shop/") {
			t.Errorf("a GET of %s has published the head: %d %s", path, status, text)
		}
	}
	_, row := s.get("", postPrefix+ofRow)
	_, call := s.get("", ofCall) // now the head is published
	for file, says := range map[string]string{row: "12345", call: "This call ran", "": "the proof file is missing", row[:len(row)-1]: "alert", strings.Repeat("a", maxProof+1): "did not arrive"} {
		if text := check(file); !strings.Contains(text, says) || !strings.Contains(text, "Check a proof") {
			t.Errorf("it does not say %q: %s", says, text)
		}
	}
}

// TestNobodySeesMore has a reader of one branch ask for another one in each way. The answers are those about what does not
// exist.
func TestNobodySeesMore(t *testing.T) {
	tier.Slow(t)
	s := open(t)
	s.change(dd.Grant{Role: dd.Reader, Pattern: "main", Account: keys.Account(keyOf("erin"))})
	if _, err := s.CreateBranch("vault", "main", keyOf("alice"), false); err != nil {
		t.Fatal(err)
	}
	registration, err := change.Registration(s.Ledger(), "vault")
	if err != nil {
		t.Fatal(err)
	}
	s.change(registration)
	gold := s.call("vault", "add_item", map[string]any{"sku": "gold", "stock": 7})
	s.put("vault", "/gold", "7")
	s.asks("alice", repo.Merge{Source: "vault", MergeOptions: repo.MergeOptions{Disclose: true}})
	s.asks("alice", repo.Approve{Source: "vault"})
	s.asks("alice", repo.Call{Branch: "vault", Contract: "shop", Action: "sell", Args: map[string]any{"sku": "gold", "day": 1, "n": 1}})
	secrets := []string{"vault", "gold", gold.Block.String(), gold.Transaction.String()}
	nothing := []string{"nihil", "void", strings.Repeat("ab", 32), strings.Repeat("cd", 32)}
	var hide, none, same []string
	for i, name := range []string{"BRANCH", "ROW", "BLOCK", "CALL"} {
		hide, none = append(hide, name, secrets[i]), append(none, name, nothing[i])
		same = append(same, secrets[i], "X", nothing[i], "X", secrets[i][:min(7, len(secrets[i]))], "X", nothing[i][:min(7, len(nothing[i]))], "X")
	}
	for _, sku := range []string{secrets[1], nothing[1]} { // a proof repeats the key that was asked for, with its checksum
		key, err := wire.AppendKey(nil, "shop", "item", sku)
		if err != nil {
			t.Fatal(err)
		}
		same = append(same, string(binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE(key))), "X")
	}
	asked := map[string]bool{}
	for _, path := range []string{
		"/settings", "/tables/shop/item/settings?at=BRANCH", "/history?blocks=all",
		"/merge-requests", "/merge-requests/1", "/revert/BLOCK", "/revert/main?at=BRANCH", "/revert/main?tx=CALL", "/import", "/import?at=BRANCH",
		"/", "/history", "/history/BRANCH", "/history?from=BLOCK", "/history?from=BLOCK+BLOCK", "/blocks/BLOCK", "/blocks/BRANCH", "/transactions/CALL", "/tables?at=BRANCH", "/files", "/files?path=/ROW", "/files?at=BRANCH", "/files?path=/ROW&at=BRANCH",
		"/tables/shop/item", "/tables/shop/item?at=BLOCK", "/rows/shop/item?key=ROW", "/rows/shop/item?key=ROW&at=BRANCH", "/compare/main...BRANCH", "/compare/BRANCH...main", "/compare/main...BLOCK?kind=consistent", "/requests",
		"/sql?q=SELECT+count(*)+FROM+shop.item&chart=history&at=BLOCK", "/sql?saved=stock&at=BRANCH",
		"/contracts?at=BRANCH", "/contracts/shop?at=BLOCK", "/contracts/shop/left?arg.sku=ROW&at=BRANCH", "/sql?q=SELECT+*+FROM+log('BRANCH')", "/sql?q=SELECT+*+FROM+shop.item&at=BRANCH", "/branches", "/people", "/people/BRANCH", "/nodes", "/trust", "/check", "/check?at=BRANCH", "/rows/shop/item?key=ROW&code=yes", "/activity", "/activity?at=BRANCH", "/search?q=BRANCH", "/search?q=BLOCK", "/search?q=CALL",
	} {
		asked[strings.FieldsFunc(path+"/home", func(r rune) bool { return r == '/' || r == '?' })[0]] = true
		for _, who := range []string{"erin", ""} {
			for _, format := range []string{"", ".json", ".csv", ".proof", "POST .proof"} {
				page, query, _ := strings.Cut("/shop"+path, "?")
				format, post := strings.CutPrefix(format, "POST ")
				if post {
					page = postPrefix + page
				}
				at := page + format + "?" + query
				status, secret := s.get(who, strings.NewReplacer(hide...).Replace(at))
				other, void := s.get(who, strings.NewReplacer(none...).Replace(at))
				if plain := strings.NewReplacer(same...); status != other || plain.Replace(secret) != plain.Replace(void) {
					t.Errorf("%q asks for %s: %d %s\nand where there is nothing: %d %s", who, at, status, secret, other, void)
				}
				for _, hidden := range append(secrets, gold.Block.Short()) {
					directory := path == "/trust" && hidden == "vault" // members know the names of all branches
					if strings.NewReplacer(hide...).Replace(path) == path && strings.Contains(secret, hidden) && !directory {
						t.Errorf("%s tells %q of %s: %s", at, who, hidden, secret)
					}
				}
			}
		}
	}
	for pattern := range pages {
		_, name, _ := strings.Cut(pattern, "/")
		name, _, _ = strings.Cut(name, "/")
		if !asked[name] && !strings.HasPrefix(name, "{") {
			t.Errorf("nobody asks for %s", pattern)
		}
	}
	if status, _ := s.get("", "/shop/"); status != http.StatusNotFound {
		t.Error("a stranger sees that there is a ledger:", status)
	}
}

// TestKeywords reads, filters and sorts a table whose names are keywords of SQL.
func TestKeywords(t *testing.T) {
	s := open(t)
	ctx := context.Background()
	if _, err := s.Deploy(ctx, keyOf("alice"), "", "group", `DIALECT 1; CREATE TABLE "order" ("index" INTEGER PRIMARY KEY, "from" TEXT);`); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Exec(ctx, keyOf("alice"), "", `INSERT INTO "order" VALUES (1, 'seoul'), (2, 'busan'), (3, 'jeju')`); err != nil {
		t.Fatal(err)
	}
	status, text := s.get("alice", "/shop/tables/group/order.csv?column=from&sign=is+not&value=jeju&sort=-index")
	if want := "index,from\n2,busan\n1,seoul\n"; status != 200 || text != want {
		t.Errorf("%d %q, want %q", status, text, want)
	}
	for _, path := range []string{"/shop/tables/group/order", "/shop/rows/group/order?key=2", "/shop/contracts/group"} {
		if status, text := s.get("alice", path); status != 200 || !strings.Contains(text, "order") {
			t.Errorf("%s: %d %s", path, status, text)
		}
	}
}
