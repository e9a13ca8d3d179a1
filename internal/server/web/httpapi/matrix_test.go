package httpapi

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
)

// sql is a question to /query.
func sql(text string) string { return "GET /query?sql=" + url.QueryEscape(text) }

// questions ask each operation for something of a branch: BRANCH is its name, BLOCK a block, CALL a transaction
// and TAG a tag.
var questions = map[string][]string{
	"branches":    {"GET /branches"},
	"branch":      {"GET /branches/BRANCH"},
	"log":         {"GET /log?at=BRANCH", "GET /log?at=main..BRANCH", "GET /log?at=BLOCK", "GET /log?at=TAG", "GET /log?page=BLOCK", "GET /log"},
	"block":       {"GET /blocks/BRANCH", "GET /blocks/BRANCH~1", "GET /blocks/BLOCK", "GET /blocks/TAG", "GET /blocks/BRANCH%231"},
	"transaction": {"GET /transactions/CALL"},
	"diff":        {"GET /diff?from=main&to=BRANCH", "GET /diff?from=BRANCH&to=main", "GET /diff?from=main&to=BLOCK", "GET /diff?from=%230&to=BLOCK"},
	"contracts":   {"GET /contracts?at=BRANCH"},
	"contract":    {"GET /contracts/shop?at=BLOCK"},
	"query":       {`POST /query {"sql":"SELECT * FROM shop.item","at":"BRANCH"}`, `POST /query {"sql":"SELECT * FROM shop.item","at":"BLOCK"}`},
	"query-table": {
		sql("SELECT * FROM shop.item") + "&at=BRANCH", sql("SELECT * FROM shop.item") + "&at=BLOCK",
		sql("SELECT * FROM log('BRANCH')"), sql("SELECT * FROM log() WHERE block = 'BLOCK'"), sql("SELECT * FROM log('main..BRANCH')"),
		sql("SELECT * FROM txs('BLOCK')"), sql("SELECT * FROM txs() WHERE tx = 'CALL'"), sql("SELECT * FROM txs() WHERE block = 'BLOCK'"),
		sql("SELECT * FROM events('BRANCH')"), sql("SELECT * FROM events() WHERE tx = 'CALL'"), sql("SELECT t.tx FROM log() AS l, txs(l.block) AS t"),
		sql("SELECT * FROM history('shop.item') WHERE block = 'BLOCK'"), sql("SELECT * FROM blame('shop.item')"),
		sql("SELECT * FROM diff('shop.item', 'BRANCH')"), sql("SELECT * FROM diff('shop.item', 'main', 'BRANCH')"), sql("SELECT * FROM diff('shop.item', 'BLOCK', 'TAG')"),
		sql("SELECT name FROM dd.branches WHERE head = 'BLOCK'"),
	},
	"events":             {"GET /events?branch=BRANCH&since=0", "GET /events?since=BLOCK", "GET /events?since=BRANCH"},
	"prepare":            {`POST /prepare {"contract":"shop","action":"sell","args":{"sku":"tea","n":1},"account":"` + string(accountOf("erin")) + `","branch":"BRANCH"}`},
	"prepare-merge":      {`POST /prepare/merge {"source":"BRANCH","key":"` + publicOf("wanda") + `"}`, `POST /prepare/merge {"source":"BLOCK","key":"` + publicOf("alice") + `"}`, `POST /prepare/merge {"source":"main","into":"BRANCH","key":"` + publicOf("alice") + `"}`},
	"prepare-approval":   {`POST /prepare/approval {"source":"BRANCH","key":"` + publicOf("wanda") + `"}`, `POST /prepare/approval {"source":"main","into":"BRANCH","key":"` + publicOf("alice") + `"}`},
	"call":               {`POST /calls {"contract":"shop","action":"sell","args":{"sku":"tea","n":1},"branch":"BRANCH"}`},
	"receive":            {`POST /in/shop.receive?branch=BRANCH {"order":1}`},
	"preview":            {"POST /previews/pr-41"},
	"preview-deploy":     {`POST /previews/pr-41/shop DIALECT 1;`},
	"preview-end":        {"DELETE /previews/pr-41"},
	"create-branch":      {`POST /branches {"name":"BRANCH"}`, `POST /branches {"name":"copy","from":"BLOCK"}`},
	"open-merge-request": {`POST /merge-requests {"from":"BRANCH"}`},
	"prove-row":          {"GET /proofs/rows/shop.item?key=gold&at=BRANCH", "GET /proofs/rows/shop.item?key=gold&at=BLOCK"},
	"prove-consistency":  {"GET /proofs/consistency?from=BLOCK&branch=BRANCH"},
	"prove-transaction":  {"GET /proofs/transactions/CALL"},
}

// publicOf is the public key of somebody, as JSON has it.
func publicOf(name string) string {
	return base64.StdEncoding.EncodeToString(keyOf(name).Public().(ed25519.PublicKey))
}

// unasked are the other operations, with the reason.
var unasked = map[string]string{
	"status":                "it tells nothing of a branch",
	"submit":                "the matrix of package repo asks Accept",
	"submit-prepared":       "the same",
	"token-key":             "it tells nothing of a branch",
	"token-sign":            "the same",
	"merge-requests":        "it reads the branch merge-requests in the client's view, as the pages do",
	"merge-request":         "the same",
	"comment-merge-request": "the same",
	"approve-merge-request": "the same",
	"merge-merge-request":   "the same",
	"close-merge-request":   "the same",
	"check-proof":           "who has a proof knows what is in it",
}

// vault has a branch that only some may read.
func vault(t *testing.T) (m *market, hidden *strings.Replacer, secrets []string) {
	m = open(t)
	for _, g := range []dd.Grant{
		{Role: dd.Reader, Pattern: "main", Account: accountOf("erin")}, {Role: dd.Writer, Pattern: "main", Account: accountOf("wanda")},
		{Role: dd.Reader, Pattern: "*", Account: accountOf("dave")}, {Role: dd.Admin, Pattern: "*", Account: accountOf("adam")},
	} {
		m.change(g)
	}
	if _, err := m.CreateBranch("vault", "main", keyOf("alice"), false); err != nil {
		t.Fatal(err)
	}
	registration, err := change.Registration(m.Ledger(), "vault")
	if err != nil {
		t.Fatal(err)
	}
	m.change(registration) // only then it can have a tag
	m.call("vault", "add_item", map[string]any{"sku": "gold", "stock": 7})
	res := m.call("vault", "sell", map[string]any{"sku": "gold", "n": 1})
	tag, err := change.Tag(m.Ledger(), "sealed", "vault", "")
	if err != nil {
		t.Fatal(err)
	}
	m.change(tag)
	return m, strings.NewReplacer("BRANCH", "vault", "BLOCK", res.Block.String(), "CALL", res.Transaction.String(), "TAG", "sealed"),
		[]string{"vault", "gold", "sealed", res.Block.String(), res.Transaction.String()}
}

// TestNobodySeesMore asks every operation as each kind of reader, on a private and on a public ledger. To who may
// not read a branch, each answer is the same as if there was none.
func TestNobodySeesMore(t *testing.T) {
	tier.Slow(t)
	m, hidden, secrets := vault(t)
	ended := make(chan struct{})
	close(ended) // streams end at once
	o := m.options()
	o.Ending = ended
	m.Handler = Handler(gateway.New(o))

	nothing := []string{"nowhere", "void", "nothing", strings.Repeat("ab", 32), strings.Repeat("cd", 32)}
	none := strings.NewReplacer("BRANCH", nothing[0], "BLOCK", nothing[3], "CALL", nothing[4], "TAG", nothing[2])
	var same []string // an answer may repeat the question
	for i := range secrets {
		same = append(same, secrets[i], "X", nothing[i], "X")
		if len(secrets[i]) == 64 {
			same = append(same, secrets[i][:7], "X", nothing[i][:7], "X")
		}
	}
	as := func(who, what string, x *strings.Replacer) (code int, text string) {
		w := m.ask(who, x.Replace(what))
		return w.Code, w.Body.String()
	}
	var known []string
	for id := range manual {
		known = append(known, id)
	}
	slices.Sort(known)
	for _, public := range []bool{false, true} {
		if public {
			m.change(dd.SetVisibility{Public: true})
		}
		for _, id := range known {
			if len(questions[id]) == 0 && unasked[id] == "" {
				t.Errorf("operation %s is new: add it to questions, or to unasked with a reason", id)
			}
			for _, q := range questions[id] {
				reads := strings.HasPrefix(q, "GET") || strings.HasPrefix(q, "POST /query")
				_, whole := as("alice", q, hidden)
				for _, who := range []string{"dave", "adam", "erin", "wanda", "zoe", ""} {
					code, text := as(who, q, hidden)
					if public && reads || who == "dave" || who == "adam" {
						if reads && id != "events" && !strings.HasPrefix(id, "prove") && text != whole || reads && code != http.StatusOK {
							t.Errorf("public %v: %s for %s: %d %s\nwant %s", public, q, who, code, text, whole)
						}
						continue
					}
					if public { // what is written asks for a role
						continue
					}
					got, want := strings.NewReplacer(same...).Replace(text), ""
					if _, want = as(who, q, none); got != strings.NewReplacer(same...).Replace(want) {
						t.Errorf("%s tells %q that there is something:\n%s\nof what is not there:\n%s", q, who, text, want)
					}
					if code == http.StatusOK {
						for _, secret := range secrets {
							if strings.Contains(text, secret) && !strings.Contains(hidden.Replace(q), secret) {
								t.Errorf("%s shows %s to %q: %s", q, secret, who, text)
							}
						}
					}
					if (who == "zoe" || who == "") && code != http.StatusNotFound && code != http.StatusUnauthorized {
						t.Errorf("%s answers %q, who may read nothing: %d %s", q, who, code, text)
					}
				}
			}
		}
	}
}

// TestWhoWrites calls an action as each kind of reader.
func TestWhoWrites(t *testing.T) {
	m, _, _ := vault(t)
	for _, c := range []struct {
		who             string
		private, public int
		code            string
	}{
		{"", 401, 401, "AG0501"}, {"zoe", 404, 403, "AG0501"}, {"erin", 403, 403, "AG0501"}, {"wanda", 200, 200, ""}, {"alice", 200, 200, ""},
	} {
		for _, public := range []bool{false, true} {
			m.change(dd.SetVisibility{Public: public})
			want := c.private
			if public {
				want = c.public
			}
			w := m.ask(c.who, `POST /calls {"contract":"shop","action":"sell","args":{"sku":"tea","n":1}}`)
			var got struct{ Code, Status string }
			if err := json.Unmarshal(w.Body.Bytes(), &got); err != nil || w.Code != want || got.Code != c.code || want == 200 && got.Status != "ok" {
				t.Errorf("%q on a public ledger (%v): %d %s", c.who, public, w.Code, w.Body)
			}
		}
	}
}

// TestMissingRole: a refusal says how the caller gets the role that the action asks for.
func TestMissingRole(t *testing.T) {
	m, _, _ := vault(t)
	if _, err := m.Deploy(ctx, keyOf("alice"), "", "shop", strings.Replace(shop, "PUBLIC", "ROLE (cashier)", 1)); err != nil {
		t.Fatal(err)
	}
	w := m.ask("wanda", `POST /calls {"contract":"shop","action":"sell","args":{"sku":"tea","n":1}}`)
	var got struct{ Code, Next string }
	want := "aergo grant cashier --contract shop --to " + string(accountOf("wanda"))
	if err := json.Unmarshal(w.Body.Bytes(), &got); err != nil || w.Code != http.StatusUnprocessableEntity || got.Code != "AG0402" || !strings.HasSuffix(got.Next, want) {
		t.Errorf("%v %+v, want %s", err, got, want)
	}
}

// TestOneDenial: a hidden ledger answers like none.
func TestOneDenial(t *testing.T) {
	m := open(t)
	for _, what := range []string{"GET /status", "GET /nothing", "POST /query {}", "GET /openapi.json", "POST /transactions x", "POST /transactions #", "POST /transactions", "POST /transactions?until=x x", "POST /prepared {}", "HEAD /log"} {
		hidden, none := m.ask("zoe", what), httptest.NewRecorder()
		method, path, _ := strings.Cut(what, " ")
		path, body, _ := strings.Cut(path, " ")
		r := httptest.NewRequest(method, "/api/v1/nope"+path, strings.NewReader(body))
		r.SetBasicAuth("zoe", "secret")
		m.ServeHTTP(none, r)
		if got := strings.ReplaceAll(hidden.Body.String(), "v1/shop", "v1/nope"); got != none.Body.String() || hidden.Code != none.Code {
			t.Errorf("%s: %d %s\nwithout a ledger: %d %s", what, hidden.Code, hidden.Body, none.Code, none.Body)
		}
	}
	role := dd.Grant{Role: dd.Writer, Pattern: "*", Account: keys.Account(keyOf("zoe"))}
	if err := m.Change(ctx, keyOf("alice"), role); err != nil {
		t.Fatal(err)
	}
	st, err := m.Ask(ctx, keyOf("zoe"), repo.Call{Contract: "shop", Action: "sell", Args: map[string]any{"sku": "tea", "n": 1}}, "")
	if err != nil {
		t.Fatal(err)
	}
	line, err := st.Request.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if err := m.Change(ctx, keyOf("alice"), dd.Revoke(role)); err != nil {
		t.Fatal(err)
	}
	answers := map[string]string{}
	for _, place := range []string{"shop", "nope"} {
		w := httptest.NewRecorder()
		m.ServeHTTP(w, httptest.NewRequest("POST", "/api/v1/"+place+"/transactions", strings.NewReader(line)))
		answers[place] = strconv.Itoa(w.Code) + strings.ReplaceAll(w.Body.String(), place, "")
	}
	if answers["shop"] != answers["nope"] {
		t.Errorf("a call that zoe has signed gets %s\nwithout a ledger: %s", answers["shop"], answers["nope"])
	}
}
