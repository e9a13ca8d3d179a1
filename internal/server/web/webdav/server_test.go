package webdav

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
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

func keyOf(name string) crypto.Signer {
	seed := sha256.Sum256([]byte(name))
	return ed25519.NewKeyFromSeed(seed[:])
}

// deals is a served ledger of alice. The token tool is an editor, writes main, and may read no other branch.
type deals struct {
	*testing.T
	*repo.Repository
	url    string
	server *Server
}

var ctx, alice = context.Background(), keyOf("alice")

func (d deals) must(err error) {
	d.Helper()
	if err != nil {
		d.Fatal(err)
	}
}

func serve(t *testing.T) deals { return serveWith(t, repo.Options{}) }

func serveWith(t *testing.T, o repo.Options) deals {
	tool := keyOf("tool")
	r, err := repo.Init(t.TempDir(), alice, o)
	d := deals{T: t, Repository: r}
	d.must(err)
	t.Cleanup(func() { _ = r.Close() })
	d.must(aergofs.Start(ctx, r, alice, ""))
	d.must(r.Change(ctx, alice, dd.Grant{Role: dd.Writer, Pattern: "main", Account: keys.Account(tool)}))
	d.must(r.Change(ctx, alice, dd.EditorGrant(keys.Account(tool))))
	refused := fault.New("AG0501", "", "the token may not call this")
	g := gateway.New(gateway.Options{
		Find: func(path string, _ []byte) (gateway.Ledger, string, error) {
			rest, ok := strings.CutPrefix(path, "deals")
			if !ok {
				return gateway.Ledger{}, "", sync.Denied()
			}
			return gateway.Ledger{Repository: r, Producer: alice}, rest, nil
		},
		Authenticate: func(r *http.Request) (c gateway.Client, err error) {
			if _, err := r.Cookie("session"); err == nil {
				c.Key, err = keys.PublicKey(tool)
				return c, err
			}
			if r.Header.Get("Authorization") == "viewer" {
				c.Key, err = keys.PublicKey(keyOf("viewer"))
			}
			if name := r.Header.Get("Token"); name != "" { // till may call something else, former has lost its role
				c.Signer, c.May = keyOf(name), func(string, string) error { return map[string]error{"till": refused}[name] }
				c.Key, err = keys.PublicKey(c.Signer)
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
	s := NewServer(g, g.Authenticate)
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	d.url, d.server = server.URL+Prefix, s
	return d
}

// do sends a request with the token, unless the first header is Stranger.
func (d deals) do(method, path string, body io.Reader, head ...string) (int, string, http.Header) {
	d.Helper()
	q, err := http.NewRequest(method, d.url+path, body)
	d.must(err)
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

// wants sends a request, and returns the answer if it has a status.
func (d deals) wants(status int, method, path, body string, head ...string) string {
	d.Helper()
	got, text, _ := d.do(method, "deals/"+path, strings.NewReader(body), head...)
	if got != status {
		d.Errorf("%s %s: %d, want %d: %s", method, path, got, status, text)
	}
	return text
}

// has checks which files the ledger has, with their bytes.
func (d deals) has(want string) {
	d.Helper()
	list, err := aergofs.Below(ctx, d.Repository, "", "/")
	d.must(err)
	var got []string
	for _, f := range list {
		got = append(got, f.Path+"="+d.wants(http.StatusOK, "GET", f.Path[1:], ""))
	}
	if strings.Join(got, " ") != want {
		d.Errorf("the ledger has %q, want %s", got, want)
	}
}

// TestDAV reads and writes files as a browser and a file manager do. In the end a private ledger is closed to strangers.
func TestDAV(t *testing.T) {
	r := serve(t)
	do, must := r.do, r.must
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
	is, err := aergofs.Find(ctx, r.Repository, "", "/2026/a b.txt")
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
	if status, text, _ := do("MOVE", "deals/2026", nil, "Destination", r.url+"deals/old"); status != http.StatusCreated {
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
	if list, err := aergofs.Below(ctx, r.Repository, "", "/"); err != nil || len(list) > 0 {
		t.Errorf("%v stay, %v", list, err)
	}
}

// TestFileManager does what Finder and Explorer do: it makes a folder and names it, copies a file, and lists a folder with an erased file.
func TestFileManager(t *testing.T) {
	d := serve(t)
	d.wants(http.StatusCreated, "MKCOL", "untitled", "")
	d.wants(http.StatusCreated, "MOVE", "untitled", "", "Destination", d.url+"deals/new")
	d.wants(http.StatusMultiStatus, "PROPFIND", "new", "", "Depth", "1")
	if text := d.wants(http.StatusMultiStatus, "PROPFIND", "", "", "Depth", "1"); !strings.Contains(text, "/new/") || strings.Contains(text, "untitled") {
		t.Errorf("the new folder: %s", text)
	}
	d.wants(http.StatusCreated, "PUT", "new/cafe\u0301", "one") // as macOS writes é
	d.wants(http.StatusCreated, "PUT", "new/caf\u00e9", "two")
	d.wants(http.StatusCreated, "PUT", "copy", "old")
	d.wants(http.StatusNoContent, "COPY", "new/cafe\u0301", "", "Destination", d.url+"deals/copy")
	d.wants(http.StatusForbidden, "MOVE", "new/cafe\u0301", "", "Destination", d.url+"deals/new/caf%C3%A9", "Overwrite", "T")
	d.has("/copy=two /new/caf\u00e9=two")
	d.wants(http.StatusNoContent, "DELETE", "new/caf\u00e9", "")
	d.wants(http.StatusNoContent, "DELETE", "new", "")
	d.wants(http.StatusNotFound, "PROPFIND", "new", "", "Depth", "0")

	d.wants(http.StatusCreated, "PUT", "a-secret", "secret")
	secret, err := aergofs.Find(ctx, d.Repository, "", "/a-secret")
	d.must(err)
	d.must(d.Change(ctx, alice, dd.Erase{Reason: dd.ReasonSecret, Files: []objectstore.Hash{secret.Name}}))
	if text := d.wants(http.StatusMultiStatus, "PROPFIND", "", "", "Depth", "1"); !strings.Contains(text, "/copy<") || !strings.HasSuffix(text, "multistatus>") {
		t.Errorf("a folder with an erased file: %s", text)
	}
	if text := d.wants(http.StatusNotFound, "GET", "a-secret", ""); !strings.Contains(text, "was erased") {
		t.Errorf("an erased file: %s", text)
	}
}

// TestRefusals holds that a client hears of a call that the contract refuses, and loses no file by it.
func TestRefusals(t *testing.T) {
	d := serve(t)
	c, _, err := d.Ledger().Contract("", "aergofs")
	d.must(err)
	_, err = d.Deploy(ctx, alice, "", "aergofs", strings.Replace(c.Source, "  LET :now", "REQUIRE :path NOT GLOB '/closed/*' ELSE 'closed'; LET :now", 1))
	d.must(err)
	d.wants(http.StatusCreated, "PUT", "a", "one")
	d.wants(http.StatusMethodNotAllowed, "PUT", "closed/a", "one")
	d.wants(http.StatusForbidden, "MOVE", "a", "", "Destination", d.url+"deals/closed/a")
	d.has("/a=one")
}

// TestOtherBranches holds that no address shows a file of a branch that the token may not read.
func TestOtherBranches(t *testing.T) {
	d := serve(t)
	_, err := d.CreateBranch("board", "", alice, false)
	d.must(err)
	w := d.Files().NewWriter()
	info, err := w.Write(strings.NewReader("the bonus"))
	d.must(errors.Join(err, w.Flush()))
	call, err := aergofs.Put(d.Repository, "board", aergofs.File{Path: "/bonus.txt", Info: info}, aergofs.File{})
	d.must(err)
	res, err := d.Call(ctx, alice, *call)
	d.must(err)
	addresses := []string{"bonus.txt?at=board", "bonus.txt?at=" + res.Block.String(), "?at=board", "?file=" + sqlcontract.File{Size: info.Size, Name: info.Name}.String()}
	for _, address := range addresses {
		for _, method := range []string{"GET", "PROPFIND", "COPY", "MOVE"} {
			if status, text, _ := d.do(method, "deals/"+address, nil, "Depth", "0", "Destination", d.url+"deals/mine"); status < http.StatusBadRequest || strings.Contains(text, "bonus") {
				t.Errorf("%s %s: %d %s", method, address, status, text)
			}
		}
	}
	d.has("")
	d.must(d.Change(ctx, alice, dd.Grant{Role: dd.Reader, Pattern: "board", Account: keys.Account(keyOf("tool"))}))
	for _, address := range addresses {
		if text := d.wants(http.StatusOK, "GET", address, ""); !strings.Contains(text, "bonus") {
			t.Errorf("a reader of the branch gets %s: %s", address, text)
		}
	}
}

// TestCDN holds that a shared cache may keep what everybody can read, and nothing else.
func TestCDN(t *testing.T) {
	d := serve(t)
	d.must(d.Change(ctx, alice, dd.SetVisibility{Public: true}))
	d.wants(http.StatusCreated, "PUT", "a", "one")
	f, err := aergofs.Find(ctx, d.Repository, "", "/a")
	d.must(err)
	main, err := d.Ledger().Branch("")
	d.must(err)
	for _, address := range []string{"deals/a?at=" + main.Head.String(), "deals/?file=" + sqlcontract.File{Size: f.Size, Name: f.Name}.String()} {
		for who, want := range map[string]string{"Stranger": "public", "Token": "private"} {
			if _, text, head := d.do("GET", address, nil, who, "1"); text != "one" || head.Get("Cache-Control") != want+", max-age=31536000, immutable" {
				t.Errorf("%s gets %s: %s, %v", who, address, text, head)
			}
		}
	}
}

// TestJudges has rclone copy a folder into a ledger, change it there, and read it back.
func TestJudges(t *testing.T) {
	tier.Needs(t)
	if _, err := exec.LookPath("rclone"); err != nil && os.Getenv("AERGO_REQUIRE_ALL_JUDGES") == "" {
		t.Skip("NOT JUDGED: rclone is not installed. This runs where it is, and make judges fails without it")
	}
	d := serve(t)
	cmd := exec.Command("sh", "-exc", `
export RCLONE_WEBDAV_USER=tool RCLONE_WEBDAV_PASS=$(rclone obscure secret)
mkdir -p in/deep; echo one > 'in/a b'; echo two > in/deep/c; head -c 3000000 /dev/urandom > in/long
rclone copy in :webdav:in
rclone check --download in :webdav:in
tail -c +2000001 in/long | head -c 9 > part; rclone cat --offset 2000000 --count 9 :webdav:in/long | cmp - part
rm in/long; echo ONE > 'in/a b'
rclone sync --ignore-times in :webdav:in
rclone copyto ':webdav:in/a b' :webdav:copy
rclone move :webdav:in/deep :webdav:moved`)
	cmd.Dir = t.TempDir()
	cmd.Env = append(os.Environ(), "HOME="+cmd.Dir, "RCLONE_RETRIES=1", "RCLONE_LOW_LEVEL_RETRIES=1", "RCLONE_WEBDAV_URL="+d.url+"deals")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
	d.has("/copy=ONE\n /in/a b=ONE\n /moved/c=two\n")
}

type failing struct{}

func (failing) Read([]byte) (int, error) { return 0, fmt.Errorf("the client has left") }

// A token that may not write files cannot keep others from writing by a lock.
func TestReadersLockNothing(t *testing.T) {
	d := serve(t)
	const lock = `<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope><locktype><write/></locktype></lockinfo>`
	d.must(d.Change(ctx, alice, dd.Grant{Role: dd.Writer, Pattern: "main", Account: keys.Account(keyOf("till"))}))
	d.must(d.Change(ctx, alice, dd.Grant{Role: dd.Reader, Pattern: "main", Account: keys.Account(keyOf("former"))}))
	for _, who := range []string{"till", "former"} {
		if status, text, _ := d.do("LOCK", "deals/", strings.NewReader(lock), "Stranger", "1", "Token", who); status != http.StatusForbidden {
			t.Errorf("%s: %d %s", who, status, text)
		}
	}
	d.wants(http.StatusCreated, "PUT", "a", "one")
}

// TestNoFileIsLost holds that a request which cannot be honoured in full changes nothing.
func TestNoFileIsLost(t *testing.T) {
	d := serve(t)
	d.wants(http.StatusCreated, "PUT", "a", "foobar", "If-None-Match", "*")
	d.wants(http.StatusCreated, "PUT", "d/b", "old")
	_, _, head := d.do("HEAD", "deals/a", nil)
	seen := head.Get("ETag")
	d.wants(http.StatusBadRequest, "PUT", "a", "bar", "Content-Range", "bytes 3-5/6")
	d.wants(http.StatusPreconditionFailed, "PUT", "a", "x", "If-Match", `"other"`)
	d.wants(http.StatusPreconditionFailed, "PUT", "a", "x", "If-None-Match", "*")
	d.wants(http.StatusPreconditionFailed, "PUT", "new", "x", "If-Match", "*")
	d.wants(http.StatusPreconditionFailed, "DELETE", "a", "", "If-Match", `"other"`)
	d.wants(http.StatusNotFound, "MOVE", "missing", "", "Destination", d.url+"deals/d", "Overwrite", "T")
	d.wants(http.StatusMethodNotAllowed, "PUT", "d", "a file in place of a folder")
	d.wants(http.StatusMethodNotAllowed, "PUT", "a/x/y", "a folder in place of a file")
	d.has("/a=foobar /d/b=old")

	// Somebody else writes while the bytes of a conditional PUT are on their way.
	between := &meanwhile{Reader: strings.NewReader("late"), do: func() {
		list, err := aergofs.Below(ctx, d.Repository, "", "/")
		d.must(err)
		call, err := aergofs.Put(d.Repository, "", aergofs.File{Path: "/a", Info: list[1].Info}, list[0])
		d.must(err)
		_, err = d.Call(ctx, alice, *call)
		d.must(err)
	}}
	q := httptest.NewRequest("PUT", d.url+"deals/a", between)
	q.Header.Set("If-Match", seen)
	q.SetBasicAuth("tool", "secret")
	d.server.ServeHTTP(httptest.NewRecorder(), q)
	d.has("/a=old /d/b=old")
	_, _, head = d.do("HEAD", "deals/a", nil)
	d.wants(http.StatusCreated, "PUT", "a", "first", "If-Match", `"other", `+head.Get("ETag"))

	c, _, err := d.Ledger().Contract("", "aergofs")
	d.must(err)
	_, err = d.Deploy(ctx, alice, "", "aergofs", strings.Replace(c.Source, "  LET :now", "REQUIRE :path <> '/d/b' ELSE 'closed'; LET :now", 1))
	d.must(err)
	d.wants(http.StatusForbidden, "MOVE", "a", "", "Destination", d.url+"deals/d/b", "Overwrite", "T")
	d.has("/a=first /d/b=old")
}

// TestAFailedMoveKeepsItsDestination: the contract refuses one of the calls that a MOVE or COPY needs.
func TestAFailedMoveKeepsItsDestination(t *testing.T) {
	d := serve(t)
	for _, path := range []string{"file", "from/a", "from/closed", "pinned", "to/a", "to/b"} {
		d.wants(http.StatusCreated, "PUT", path, path)
	}
	c, _, err := d.Ledger().Contract("", "aergofs")
	d.must(err)
	stricter := strings.NewReplacer("  LET :now", "REQUIRE :path NOT IN ('/to', '/to/closed', '/file/closed') ELSE 'closed'; LET :now",
		"  DELETE FROM", "REQUIRE :path <> '/pinned' ELSE 'pinned'; DELETE FROM")
	_, err = d.Deploy(ctx, alice, "", "aergofs", stricter.Replace(c.Source))
	d.must(err)
	for _, q := range [][4]string{
		{"MOVE", "from", "to", "Delete"}, {"COPY", "from", "to", "Delete"}, {"MOVE", "from", "file", "Delete"}, {"COPY", "from", "file", "Delete"},
		{"MOVE", "file", "to", "Delete"}, {"COPY", "file", "to", "Delete"}, {"MOVE", "pinned", "file", "pinned"},
	} {
		if text := d.wants(http.StatusForbidden, q[0], q[1], "", "Destination", d.url+"deals/"+q[2], "Overwrite", "T"); !strings.Contains(text, q[3]) {
			t.Errorf("%v: the answer is %q", q, text)
		}
		d.has("/file=file /from/a=from/a /from/closed=from/closed /pinned=pinned /to/a=to/a /to/b=to/b")
	}
	d.wants(http.StatusCreated, "MKCOL", "empty", "")
	d.wants(http.StatusNoContent, "MOVE", "from", "", "Destination", d.url+"deals/empty", "Overwrite", "T")
	d.wants(http.StatusNoContent, "MOVE", "file", "", "Destination", d.url+"deals/to/a", "Overwrite", "T")
	d.has("/empty/a=from/a /empty/closed=from/closed /pinned=pinned /to/a=file /to/b=to/b")
}

// meanwhile is a body that does something before its first byte.
type meanwhile struct {
	io.Reader
	do func()
}

func (m *meanwhile) Read(p []byte) (int, error) {
	if do := m.do; do != nil {
		m.do = nil
		do()
	}
	return m.Reader.Read(p)
}
