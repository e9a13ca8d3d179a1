package edit

import (
	"bytes"
	"crypto"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/internal/tool/tablefile"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

const source = `DIALECT 1;
CREATE TABLE note (id INTEGER PRIMARY KEY);
CREATE ACTION add(:id INTEGER) PUBLIC RETURNS (id INTEGER) AS BEGIN INSERT INTO note VALUES (:id); RETURN :id; END;`

// office is alice's server. Bob and carol are writers, and rita reads.
type office struct {
	*testing.T
	repo *repo.Repository
	url  string
}

type input = map[string]any

type event struct {
	Summary signing.Summary
	Digest  string
	Result  signing.Result
	Error   struct{ What string }
	Sign    struct {
		ID      string
		Message []byte
	}
}

func newOffice(t *testing.T) office {
	alice := ledgertest.Key("alice")
	r, err := repo.Init(t.TempDir(), alice, repo.Options{})
	o := office{T: t, repo: r}
	o.check(err)
	t.Cleanup(func() { o.check(r.Close()) })
	_, err = r.Deploy(t.Context(), alice, "", "notes", source)
	o.check(err)
	for who, role := range map[string]dd.Role{"bob": dd.Writer, "carol": dd.Writer, "rita": dd.Reader} {
		o.check(r.Change(t.Context(), alice, dd.Grant{Role: role, Pattern: "*", Account: keys.Account(ledgertest.Key(who))}))
	}
	g := gateway.New(gateway.Options{
		Find: func(path string, _ []byte) (gateway.Ledger, string, error) {
			return gateway.Ledger{Repository: r, Producer: alice}, strings.TrimPrefix(path, "office"), nil
		},
		Authenticate: func(r *http.Request) (gateway.Client, error) {
			key, err := keys.PublicKey(ledgertest.Key(r.URL.RawQuery))
			return gateway.Client{Key: key}, err
		},
		Failed: func(path string, err error) { t.Errorf("%s: %v", path, err) },
	})
	mux := http.NewServeMux()
	(&signing.Server{Restricted: []string{"save-rows"}, Gateway: g, Changes: Changes(tablefile.ReadTyped)}).Mount(mux)
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	o.url = server.URL
	return o
}

// withEditors returns an office in which bob and carol are editors, so that they can store files.
func withEditors(t *testing.T) office {
	o := newOffice(t)
	for _, who := range []string{"bob", "carol"} {
		o.check(o.repo.Change(t.Context(), ledgertest.Key("alice"), dd.EditorGrant(keys.Account(ledgertest.Key(who)))))
	}
	return o
}

func (o office) check(err error) {
	o.Helper()
	if err != nil {
		o.Fatal(err)
	}
}

func (o office) post(path string, body []byte) io.ReadCloser {
	response, err := http.Post(o.url+path, "", bytes.NewReader(body))
	o.check(err)
	return response.Body
}

// exchange plays a browser, and returns the last event. signer names the key that signs a message, or returns "" to stay silent.
func (o office) exchange(who, name string, in input, digest string, signer func(message string) string) event {
	form, err := json.Marshal(input{"input": in, "confirmed": digest})
	o.check(err)
	body := o.post("/-/change/office/"+name+"?"+who, form)
	defer body.Close()
	for lines := json.NewDecoder(body); ; {
		var e event
		if o.check(lines.Decode(&e)); e.Sign.ID == "" {
			return e
		}
		if key := signer(string(e.Sign.Message)); key != "" {
			signature, err := ledgertest.Key(key).Sign(nil, e.Sign.Message, crypto.Hash(0))
			o.check(err)
			o.check(o.post("/-/signature/"+e.Sign.ID, signature).Close())
		}
	}
}

func always(who string) func(string) string { return func(string) string { return who } }

func (o office) describe(who, name string, in input) event { return o.exchange(who, name, in, "", nil) }

// does makes a change, and expects a text in its result or error.
func (o office) does(who, name string, in input, want string) {
	o.Helper()
	e := o.describe(who, name, in)
	if e.Digest != "" {
		e = o.exchange(who, name, in, e.Digest, always(who))
	}
	o.expect(e, want)
}

func (o office) expect(e event, want string) {
	o.Helper()
	if !strings.Contains(e.Result.Text+e.Error.What, want) || e.Result.Warning != "" {
		o.Errorf("got %+v %+v, want %q", e.Result, e.Error, want)
	}
}

func note(branch, id string) input {
	return input{"branch": branch, "action": "notes.add", "args": input{"id": id}}
}

var draft = input{"name": "draft", "from": "main"}

func TestABranchBelongsToItsCreator(t *testing.T) {
	o := newOffice(t)
	o.does("rita", "create-branch", draft, "may not")
	o.does("bob", "create-branch", draft, "is created")
	o.does("bob", "call", note("draft", "9007199254740993"), "id: 9007199254740993")
	o.does("bob", "call", note("draft", "9007199254740993"), "key is taken")
	o.does("carol", "call", note("draft", "2"), "belongs to")
	o.does("carol", "delete-branch", input{"name": "draft"}, "needs the role admin")
	o.does("alice", "delete-branch", input{"name": "main"}, "a shared branch")
	o.does("bob", "enable-merge-requests", input{}, "only the owner")
	o.does("alice", "enable-merge-requests", input{}, "are on")

	b, err := o.repo.Ledger().Branch("draft")
	o.check(err)
	if published, _, err := o.repo.Ledger().DD().LatestStatement(b.ID); err != nil || published.Block != b.Head {
		t.Errorf("the head is not published: %v", err)
	}
	if err := o.repo.Node(ledgertest.Key("carol")).PublishHead("draft"); err == nil {
		t.Error("carol has published the branch of bob")
	}
	if e := o.describe("bob", "delete-branch", input{"name": "draft"}); !strings.Contains(e.Summary.Warning, "not merged") {
		t.Errorf("no warning: %+v", e)
	}
	o.does("bob", "delete-branch", input{"name": "draft"}, "is deleted")
	o.does("bob", "create-branch", draft, "is created")
}

func TestOnlyTheConfirmedChangeRuns(t *testing.T) {
	o := newOffice(t)
	o.does("bob", "create-branch", draft, "is created")
	in := input{"name": "draft"}
	digest := o.describe("bob", "delete-branch", in).Digest
	o.expect(o.exchange("bob", "delete-branch", in, digest, always("mallory")), "valid signature")
	o.does("bob", "call", note("draft", "1"), "Done")
	o.expect(o.exchange("bob", "delete-branch", in, digest, always("bob")), "has changed since")
	o.does("bob", "delete-branch", input{"name": "draft", "force": true}, "unknown field")
	o.does("bob", "call", note("draft", "2"), "Done")
}

func TestOthersWriteWhileABrowserIsSilent(t *testing.T) {
	tier.Slow(t)
	o := newOffice(t)
	o.does("bob", "create-branch", draft, "is created")
	in := note("draft", "1")
	o.expect(o.exchange("bob", "call", in, o.describe("bob", "call", in).Digest, func(message string) string {
		if !strings.Contains(message, "\nblock\n") {
			return "bob"
		}
		o.does("carol", "call", note("main", "2"), "Done")
		o.does("bob", "call", note("main", "3"), "another change of yours") // so carol has not waited for its end
		return ""
	}), "in time")
	o.does("bob", "call", in, "Done")
}

// A change of the directory needs all locks of the ledger. If it had to wait for one, the browser's signature would come too late.
func TestNoLockIsHeldWhileABrowserSigns(t *testing.T) {
	tier.Slow(t)
	o := withEditors(t)
	o.does("bob", "create-branch", draft, "is created")
	grant := func(guest string) {
		o.check(o.repo.Change(t.Context(), ledgertest.Key("alice"), dd.Grant{Role: dd.Reader, Pattern: "*", Account: keys.Account(ledgertest.Key(guest))}))
	}
	for _, branch := range []string{"main", "draft"} {
		in := input{"branch": branch, "path": "/a.txt", "text": "The first file deploys a contract."}
		seen := map[string]bool{}
		o.expect(o.exchange("bob", "save-file", in, o.describe("bob", "save-file", in).Digest, func(message string) string {
			if purpose := strings.Split(message, "\n")[1]; !seen[purpose] {
				seen[purpose] = true
				grant(branch + purpose)
			}
			return "bob"
		}), "Done")
	}

	in := note("draft", "1")
	o.expect(o.exchange("bob", "call", in, o.describe("bob", "call", in).Digest, func(message string) string {
		grant(message)
		return "bob"
	}), "changed each time")
	o.does("bob", "call", in, "Done")
}

func TestTextFiles(t *testing.T) {
	o := withEditors(t)
	o.does("bob", "create-branch", draft, "is created")
	for _, branch := range []string{"draft", "main"} {
		file := func(text string) input { return input{"branch": branch, "path": "/a.txt", "text": text} }
		o.does("rita", "save-file", file("no"), map[string]string{"draft": "belongs to", "main": "may not"}[branch])
		o.does("bob", "save-file", file("one"), "Done")
		o.does("bob", "save-file", file("three"), "Done")
		o.does("bob", "save-file", file(strings.Repeat("x", 1<<20)), "more than 1 MB")
		if f, err := aergofs.Find(t.Context(), o.repo, branch, "/a.txt"); err != nil || f.Size != 5 {
			t.Errorf("%s has %+v: %v", branch, f, err)
		}
		o.does("bob", "delete-file", input{"branch": branch, "path": "/a.txt"}, "Done")
		if _, err := aergofs.Find(t.Context(), o.repo, branch, "/a.txt"); !fault.Is(err, fault.NoSuchPath) {
			t.Errorf("%s keeps the file: %v", branch, err)
		}
	}
}

func TestAMergeRequestTakesOnlyWhatWasReviewed(t *testing.T) {
	tier.Slow(t)
	o := newOffice(t)
	o.does("alice", "enable-merge-requests", input{}, "are on")
	o.does("bob", "create-branch", draft, "is created")
	write := func(id string) (comparison, decision input) {
		o.does("bob", "call", note("draft", id), "Done")
		b, err := o.repo.Ledger().Branch("draft")
		o.check(err)
		return input{"from": "draft", "into": "main", "source": b.Head}, input{"number": "1", "from": "draft", "into": "main", "source": b.Head}
	}
	first, outdated := write("1")
	o.does("bob", "open-request", first, "number: 1")
	second, current := write("2")
	o.does("bob", "open-request", first, "has changed since")
	o.does("bob", "open-request", second, "Done")
	o.does("alice", "approve-request", outdated, "has changed since")
	o.does("alice", "finish-request", outdated, "has changed since")
	_, newest := write("3") // the request follows its branch
	o.does("alice", "finish-request", current, "has changed since")
	o.does("alice", "finish-request", newest, "Done")
	o.does("alice", "call", note("main", "3"), "key is taken")
}
