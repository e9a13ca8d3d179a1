package httpapi

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"text/template"

	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

func documented() *document {
	api := humago.New(http.NewServeMux(), config())
	routes(api)
	return describe(api.OpenAPI())
}

// TestManual: each operation has its entry, and each entry its operation.
func TestManual(t *testing.T) {
	api := humago.New(http.NewServeMux(), config())
	routes(api)
	there := map[string]bool{}
	for _, op := range operationsOf(api.OpenAPI()) {
		there[op.OperationID] = true
		if !strings.HasPrefix(manual[op.OperationID].curl, "curl ") {
			t.Errorf("operation %s has no line for curl in manual", op.OperationID)
		}
	}
	listed := 0
	for _, g := range documented().Groups {
		listed += len(g.Operations)
	}
	if listed != len(there) || len(manual) != len(there) {
		t.Errorf("%d operations, %d entries, and the reference lists %d", len(there), len(manual), listed)
	}
}

// untilBlock ends the server's streams after so many blocks.
type untilBlock struct {
	http.ResponseWriter
	left int
	end  chan struct{}
}

func (u *untilBlock) Write(p []byte) (int, error) {
	if strings.Contains(string(p), "event: block") {
		if u.left--; u.left == 0 {
			close(u.end)
		}
	}
	return u.ResponseWriter.Write(p)
}

func (u *untilBlock) Unwrap() http.ResponseWriter { return u.ResponseWriter }

// varies matches what another format of the ledger, or another clock, changes in the examples.
var varies = regexp.MustCompile(`ag1[a-z0-9]{50,}|[0-9a-f]{64}|[A-Za-z0-9+/]{40,}=*|2026-[0-9T:.-]+Z|"gas": \d+`)

// TestCurl plays the line for curl of each operation, and compares the answers with the examples of the
// reference. UPDATE=1 writes them.
func TestCurl(t *testing.T) {
	tier.Needs(t, "curl")
	m, dir := open(t), t.TempDir()
	o := m.options()
	ending := make(chan struct{})
	o.Ending = ending
	api := Handler(gateway.New(o))
	head, err := m.Ledger().Branch("")
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") == "" {
			r.SetBasicAuth("alice", "secret")
		}
		if strings.HasSuffix(r.URL.Path, "/events") {
			w = &untilBlock{w, int(head.Number) + 1, ending}
		}
		api.ServeHTTP(w, r)
	}))
	defer server.Close()

	st, err := m.Ask(ctx, keyOf("alice"), repo.Call{Contract: "shop", Action: "sell", Args: map[string]any{"sku": "tea", "n": 1}}, "")
	if err != nil {
		t.Fatal(err)
	}
	line, err := st.Request.Encode()
	if err != nil {
		t.Fatal(err)
	}
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("requests.txt", line)
	write("shop.sql", shop+"\nCREATE TABLE sale (id INTEGER PRIMARY KEY);")

	call, err := m.Ledger().Block("")
	if err != nil {
		t.Fatal(err)
	}
	s := exampleSample
	s.url, s.public, s.transaction = server.URL+"/api/v1/shop", base64.StdEncoding.EncodeToString(keyOf("alice").(ed25519.PrivateKey).Public().(ed25519.PublicKey)), call.Calls[0].Transaction.String()
	for _, g := range documented().Groups {
		user := "alice"
		if g.Name == "Propose" {
			user = "bot"
			m.admitBot()
		}
		for _, op := range g.Operations {
			if op.ID == "open-merge-request" {
				sale := repo.Call{Branch: "bot/prices", Contract: "shop", Action: "sell", Args: map[string]any{"sku": "tea", "n": 1}}
				if _, err := m.Call(ctx, keyOf("bot"), sale); err != nil {
					t.Fatal(err)
				}
			}
			if op.ID == "approve-merge-request" {
				s.reviewed = m.askBotToMerge("eu")
			}
			if op.ID == "prepare-merge" {
				if _, err := m.CreateBranch("eu", "main", keyOf("alice"), false); err != nil {
					t.Fatal(err)
				}
				m.call("eu", "sell", map[string]any{"sku": "tea", "n": 3})
			}
			cmd := exec.Command("sh", "-c", strings.Replace(s.in(op.Curl), "curl ", "curl -sS --fail-with-body ", 1))
			cmd.Dir, cmd.Env = dir, append(os.Environ(), "TOKEN="+user+":secret")
			out, err := cmd.CombinedOutput()
			if err != nil {
				t.Errorf("%s: %v\n%s", s.in(op.Curl), err, out)
				continue
			}
			if op.ID == "prepare" {
				write("signed.json", signed(t, out))
			}
			file, got := filepath.Join("examples", op.ID), strings.ReplaceAll(string(out), server.URL, "http://localhost:7070")
			want, _ := os.ReadFile(file) // none: the answer is a file
			switch {
			case varies.ReplaceAllString(got, "…") == varies.ReplaceAllString(string(want), "…"):
			case os.Getenv("UPDATE") != "" && got != "":
				if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
					t.Fatal(err)
				}
			default:
				t.Errorf("%s\n%s\nthe example is\n%s\nTo write it: UPDATE=1 go test ./internal/server/web/httpapi, twice", s.in(op.Curl), got, want)
			}
		}
	}
}

// admitBot turns on merge requests, and gives the account of the token bot the roles that it needs for them.
func (m *market) admitBot() {
	m.Helper()
	if err := mergerequest.Enable(ctx, m.Repository, keyOf("alice")); err != nil {
		m.Fatal(err)
	}
	mergerequest.EnforceRefusals(m.Repository)
	bot := keys.Account(keyOf("bot"))
	m.change(dd.Grant{Role: dd.Reader, Pattern: "*", Account: bot})
	m.change(dd.Grant{Role: dd.Writer, Pattern: "bot/*", Account: bot})
	m.change(dd.Grant{Role: dd.Writer, Pattern: mergerequest.Branch, Account: bot})
}

// askBotToMerge lets the bot merge into main, and opens alice's request for a branch. It returns the source of that request.
func (m *market) askBotToMerge(name string) string {
	m.Helper()
	m.change(dd.Grant{Role: dd.Producer, Pattern: "main", Account: accountOf("bot")})
	book, err := mergerequest.Open(m.Repository)
	if err != nil {
		m.Fatal(err)
	}
	opening, _, err := book.Ask(ctx, accountOf("alice"), name, "main", "Sales in Europe", "")
	if err != nil {
		m.Fatal(err)
	}
	if _, err := m.Call(ctx, keyOf("alice"), opening); err != nil {
		m.Fatal(err)
	}
	return opening.Args["source"].(string)
}

// signed does what a client does between /prepare and /prepared.
func signed(t *testing.T, prepared []byte) string {
	var p Prepared
	if err := json.Unmarshal(prepared, &p); err != nil {
		t.Fatal(err)
	}
	data, err := json.Marshal(struct {
		Prepared
		Signature []byte `json:"signature"`
	}{p, ed25519.Sign(keyOf("alice").(ed25519.PrivateKey), p.Message)})
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// TestReferencePage holds docs/reference/api.md equal to what the server says of itself.
func TestReferencePage(t *testing.T) {
	d := documented()
	for _, g := range d.Groups {
		for i := range g.Operations {
			g.Operations[i].Curl = exampleSample.in(g.Operations[i].Curl)
		}
	}
	text, err := os.ReadFile("testdata/api.md.tmpl")
	if err != nil {
		t.Fatal(err)
	}
	var want strings.Builder
	if err := template.Must(template.New("").Funcs(pageFuncs(d.Records)).Parse(string(text))).Execute(&want, d.Reference); err != nil {
		t.Fatal(err)
	}
	file := "../../../../docs/reference/api.md"
	if os.Getenv("UPDATE") != "" {
		if err := os.WriteFile(file, []byte(want.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(file); err != nil || string(got) != want.String() {
		t.Errorf("%s is not what the server says: UPDATE=1 go test ./internal/server/web/httpapi, twice (%v)", file, err)
	}
}

// TestLinted lets Redocly judge the document, its examples too.
func TestLinted(t *testing.T) {
	tier.Needs(t, "redocly") // npm install -g @redocly/cli
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "openapi.json"), documented().json, 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("redocly", "lint", "--max-problems=1000", "--format=stylish", "openapi.json")
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "REDOCLY_TELEMETRY=off", "REDOCLY_SUPPRESS_UPDATE_NOTICE=true")
	out, err := cmd.CombinedOutput()
	if err != nil || strings.Contains(string(out), "warning ") {
		t.Errorf("%v\n%s", err, out)
	}
}
