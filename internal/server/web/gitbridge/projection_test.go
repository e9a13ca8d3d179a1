package gitbridge_test

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-git/go-git/v5"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gitstore"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/web/gitbridge"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

var ctx = context.Background()

const shop = `DIALECT 1;
CREATE TABLE item (sku TEXT PRIMARY KEY, stock INTEGER NOT NULL);
CREATE TABLE ledger (n INTEGER PRIMARY KEY, note TEXT);
CREATE ACTION add(:from INTEGER, :to INTEGER) PUBLIC AS
BEGIN
  WITH RECURSIVE i(x) AS (SELECT :from UNION ALL SELECT x + 1 FROM i WHERE x + 1 < :to) INSERT INTO item SELECT 'sku ' || x, 1000 FROM i WHERE true ON CONFLICT DO NOTHING;
END;
CREATE ACTION sell(:sku TEXT, :n INTEGER) PUBLIC RETURNS (left INTEGER) AS
BEGIN
  UPDATE item SET stock = stock - :n WHERE sku = :sku;
  REQUIRE EXISTS (SELECT 1 FROM item WHERE sku = :sku) ELSE 'no such item: ' || :sku;
  SELECT stock FROM item WHERE sku = :sku;
END;
CREATE ACTION clear(:from INTEGER, :to INTEGER) PUBLIC AS
BEGIN DELETE FROM item WHERE cast(substr(sku, 5) AS INTEGER) BETWEEN :from AND :to - 1; END;
`

// erin asks instead of the owner if a request says so.
var erin = ed25519.NewKeyFromSeed([]byte(strings.Repeat("e", 32)))

// world is a served ledger and a folder for clones.
type world struct {
	*testing.T
	*repo.Repository
	key  ed25519.PrivateKey
	url  string
	home string
	git  *gitbridge.Server
	late atomic.Int64 // so much time has passed for the ledger, beyond the time of the test
}

func newWorld(t *testing.T) *world {
	tier.Needs(t, "git")
	key := ed25519.NewKeyFromSeed([]byte(strings.Repeat("k", 32)))
	w := &world{T: t, key: key, home: t.TempDir()}
	r, err := repo.Init(filepath.Join(t.TempDir(), "shop"), key, repo.Options{Now: func() time.Time { return time.Now().Add(time.Duration(w.late.Load())) }})
	if err != nil {
		t.Fatal(err)
	}
	w.Repository = r
	w.git = gitbridge.NewServer(gateway.New(gateway.Options{
		Find: func(string, []byte) (gateway.Ledger, string, error) {
			return gateway.Ledger{Repository: r, Producer: key}, "/", nil
		},
		Authenticate: func(r *http.Request) (gateway.Client, error) {
			if r.Header.Get("Who") == "erin" {
				return gateway.Client{Key: erin.Public().(ed25519.PublicKey)}, nil
			}
			return gateway.Client{Key: key.Public().(ed25519.PublicKey)}, nil
		},
		Failed: func(path string, err error) { t.Errorf("%s: %v", path, err) },
	}))
	s := httptest.NewServer(w.git)
	t.Cleanup(func() {
		s.Close()
		if err := w.git.Close(); err != nil {
			t.Error(err)
		}
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	})
	w.url = s.URL + "/shop.git"
	if _, err := r.Deploy(ctx, key, "", "shop", shop); err != nil {
		t.Fatal(err)
	}
	return w
}

func (w *world) head(branch string) objectstore.Hash {
	w.Helper()
	head, err := w.Ledger().Resolve(branch)
	if err != nil {
		w.Fatal(err)
	}
	return head
}

// begin makes a branch.
func (w *world) begin(name, from string) {
	w.Helper()
	if _, err := w.CreateBranch(name, from, w.key, false); err != nil {
		w.Fatal(err)
	}
}

func (w *world) call(branch, action string, args map[string]any) {
	w.Helper()
	if _, err := w.Call(ctx, w.key, repo.Call{Branch: branch, Contract: "shop", Action: action, Args: args}); err != nil && fault.Of(err) == nil {
		w.Fatal(err) // a refused call is in the block, too
	}
}

func (w *world) sell(branch string, n int) {
	w.Helper()
	for i := range n {
		w.call(branch, "sell", map[string]any{"sku": fmt.Sprintf("sku %d", i%7), "n": 1})
	}
}

// run runs git, and gives what it printed.
func (w *world) run(dir string, args ...string) string {
	w.Helper()
	out, err := w.try(dir, args...)
	if err != nil {
		w.Fatalf("git %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

func (w *world) try(dir string, args ...string) (string, error) {
	cmd := exec.Command("git", args...)
	cmd.Dir = filepath.Join(w.home, dir)
	cmd.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL=/dev/null", "GIT_CONFIG_NOSYSTEM=1", "GIT_TERMINAL_PROMPT=0", "HOME="+w.home)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (w *world) has(text, part string) {
	w.Helper()
	if !strings.Contains(text, part) {
		w.Errorf("%q is missing in:\n%s", part, text)
	}
}

func TestClone(t *testing.T) {
	w := newWorld(t)
	w.call("", "add", map[string]any{"from": 0, "to": 20})
	w.sell("", 30)
	w.call("", "sell", map[string]any{"sku": "nothing", "n": 1})
	if out := w.run("", "clone", "-q", w.url, "a"); out != "" {
		t.Error("a quiet clone says:", out)
	}
	w.run("a", "fsck", "--full", "--strict")
	w.has(w.run("a", "log", "-2", "--format=%s"), "Refused: shop.sell(sku => 'nothing', n => 1)\nshop.sell(sku => 'sku 1', n => 1)")
	w.has(w.run("a", "show", "HEAD:README.md"), fmt.Sprint("version ", gitbridge.Version))
	w.sell("", 100)
	w.has(w.run("a", "fetch"), "main")
	w.run("a", "merge", "-q", "--ff-only")
	w.run("a", "fsck", "--full", "--strict")
	w.run("", "clone", "-q", "--depth", "3", w.url, "b")
	w.run("b", "fsck", "--full", "--strict")
	if got := w.run("b", "rev-list", "--count", "HEAD"); got != "3\n" {
		t.Errorf("a clone of depth 3 has %s commits", got)
	}
	w.sell("", 5)
	w.run("b", "pull", "-q")
	if got := w.run("b", "rev-list", "--count", "HEAD"); got != "8\n" {
		t.Errorf("after a pull it has %s", got)
	}
	w.run("b", "fetch", "-q", "--depth", "20")
	if got := w.run("b", "rev-list", "--count", "HEAD"); got != "20\n" {
		t.Errorf("after a fetch of depth 20 it has %s", got)
	}
	w.run("b", "fetch", "-q", "--unshallow")
	w.run("b", "fsck", "--full", "--strict")
	w.run("", "clone", "-q", "--filter=blob:none", w.url, "c")
	w.has(w.run("c", "log", "-p", "--", "shop/item.csv"), "+sku 1,999")
	w.run("", "-c", "protocol.version=0", "clone", "-q", w.url, "d")
	w.sell("", 5)
	w.run("d", "-c", "protocol.version=0", "fetch", "-q")
	w.run("d", "fsck", "--full", "--strict")
	w.run("", "-c", "protocol.version=0", "clone", "-q", "--depth", "3", w.url, "e")
	w.run("e", "-c", "protocol.version=0", "fetch", "-q", "--depth", "20")
	if got := w.run("e", "rev-list", "--count", "HEAD"); got != "20\n" {
		t.Errorf("after a fetch of depth 20 by version 0 it has %s", got)
	}
	w.run("e", "-c", "protocol.version=0", "fetch", "-q", "--unshallow")
	w.run("e", "fsck", "--full", "--strict")
	w.goGit()
	if out, err := w.try("a", "push", "origin", "HEAD:x"); err == nil || !strings.Contains(out, "aergo push") {
		t.Errorf("a push: %v %s", err, out)
	}
}

// goGit clones and fetches with a client that shares no code with git.
func (w *world) goGit() {
	w.Helper()
	dir := filepath.Join(w.home, "go-git")
	r, err := git.PlainClone(dir, false, &git.CloneOptions{URL: w.url})
	if err != nil {
		w.Fatal(err)
	}
	w.sell("", 5)
	if err := r.Fetch(&git.FetchOptions{}); err != nil {
		w.Fatal(err)
	}
	w.run("go-git", "fsck", "--full", "--strict")
}

// verify does what aergo git verify does.
func (w *world) verify(dir string) error {
	c, err := gitbridge.OpenClone(ctx, filepath.Join(w.home, dir))
	if err != nil {
		return err
	}
	r, did, err := repo.Clone(ctx, filepath.Join(w.TempDir(), "back"), w.Ledger().ID(), c, repo.FetchOptions{}, repo.Options{})
	if err != nil {
		return err
	}
	defer r.Close()
	for _, b := range did.Branches {
		if b.Refused != nil {
			return b.Refused
		}
		if head, err := w.Ledger().Resolve(b.Name); err != nil || head != b.Head {
			w.Errorf("branch %s is at block %s, not %s %v", b.Name, b.Head.Short(), head.Short(), err)
		}
	}
	return c.Check(ctx, r, filepath.Join(w.TempDir(), "again"))
}

func TestClonesAreVerified(t *testing.T) {
	w := newWorld(t)
	w.call("", "add", map[string]any{"from": 0, "to": 1500})
	w.sell("", 5)
	if _, err := w.CreateBranch("eu/dev", "main", w.key, false); err != nil {
		t.Fatal(err)
	}
	w.sell("eu/dev", 5)
	w.sell("", 2)
	if _, err := w.Merge(ctx, w.key, "eu/dev", repo.MergeOptions{}); err != nil {
		t.Fatal(err)
	}
	w.sell("eu/dev", 1)
	w.run("", "clone", "-q", "--bare", w.url, "good")
	if err := w.verify("good"); err != nil {
		t.Fatal(err)
	}
	refuse := func(what, dir string) {
		t.Helper()
		if err := w.verify(dir); fault.Of(err) == nil || fault.IsLocalFailure(err) {
			t.Errorf("%s was changed, and the clone passes: %v", what, err)
		}
	}
	// Each file of the newest commit, with all ids of Git made anew.
	w.run("", "clone", "-q", "good", "bad")
	tip := strings.TrimSpace(w.run("bad", "rev-parse", "HEAD"))
	files := strings.Split(strings.TrimSuffix(w.run("bad", "ls-tree", "-r", "-z", "--name-only", "HEAD"), "\x00"), "\x00")
	for _, name := range files {
		path := filepath.Join(w.home, "bad", name)
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		data[len(data)/2] ^= 1
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
		w.run("bad", "-c", "user.name=x", "-c", "user.email=x", "commit", "-q", "-a", "--amend", "--no-edit", "--reset-author")
		refuse(name, "bad")
		w.run("bad", "reset", "-q", "--hard", tip)
	}
	w.run("bad", "-c", "user.name=x", "-c", "user.email=x", "commit", "-q", "--amend", "-m", "shop.sell(sku => 'sku 1', n => 2)")
	refuse("the message", "bad")
	w.run("bad", "reset", "-q", "--hard", tip)
	if err := w.verify("bad"); err != nil {
		t.Errorf("after all was taken back: %v", err)
	}
	// A tag without its signature, or with another text.
	tag := strings.Fields(w.run("bad", "tag"))[0]
	text := w.run("bad", "cat-file", "tag", tag)
	for _, other := range []string{strings.Replace(text, "Head of", "Tail of", 1), strings.Replace(text, "AAAA", "AAAB", 1)} {
		if err := os.WriteFile(filepath.Join(w.home, "tag"), []byte(other), 0o600); err != nil {
			t.Fatal(err)
		}
		id := strings.TrimSpace(w.run("bad", "hash-object", "-w", "-t", "tag", "../tag"))
		w.run("bad", "update-ref", "refs/tags/"+tag, id)
		refuse("a tag", "bad")
	}
	w.run("bad", "update-ref", "refs/tags/"+tag, "HEAD~1")
	refuse("the commit of a tag", "bad")
	w.run("bad", "update-ref", "-d", "refs/tags/"+tag)
	w.run("bad", "update-index", "--chmod=+x", "README.md")
	w.run("bad", "-c", "user.name=x", "-c", "user.email=x", "commit", "-q", "--amend", "--no-edit")
	if err := w.verify("bad"); err == nil || !strings.Contains(err.Error(), "README.md in commit") {
		t.Errorf("a file became a program: %v", err)
	}
	// An old commit, with all later ones made anew.
	for _, change := range []string{"s/x/x/", "s/^sku 1,999$/sku 1,998/", "s/sku => 'sku 2', n => 1/sku => 'sku 2', n => 9/", "s/^author owner/author other/"} {
		w.run("", "init", "-q", "--bare", "forged")
		script := "LC_ALL=C; export LC_ALL; git -C good fast-export --all --signed-tags=strip | sed \"" + change + "\" | git -C forged fast-import --quiet --force"
		cmd := exec.Command("sh", "-c", script)
		cmd.Dir = w.home
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v %s", err, out)
		}
		if change != "s/x/x/" {
			refuse(change, "forged")
		} else if err := w.verify("forged"); err != nil {
			t.Errorf("only written anew: %v", err)
		}
		if err := os.RemoveAll(filepath.Join(w.home, "forged")); err != nil {
			t.Fatal(err)
		}
	}
}

func TestMirrors(t *testing.T) {
	w := newWorld(t)
	w.call("", "add", map[string]any{"from": 0, "to": 5000})
	w.sell("", 5)
	g, done, err := gitbridge.Use(w.Repository)
	if err != nil {
		t.Fatal(err)
	}
	defer done()
	host := filepath.Join(w.home, "host.git")
	w.run("", "init", "-q", "--bare", host)
	open := func(address string) *gitstore.Repository {
		to, err := gitstore.Open(address, gitstore.Options{Cache: t.TempDir()})
		if err != nil {
			t.Fatal(err)
		}
		return to
	}
	to := open(host)
	for i := range 3 {
		m, err := g.Push(ctx, w.Repository, w.key, to, false)
		if err != nil {
			t.Fatal(err)
		}
		t.Log(m.Commits)
		w.run("host.git", "fsck", "--full", "--strict")
		if i == 1 {
			w.sell("", 10)
		}
	}
	if _, err := g.Push(ctx, w.Repository, w.key, open("http://s3cret@127.0.0.1:1/x"), false); err == nil || strings.Contains(fmt.Sprint(err, fault.Of(err).Next), "s3cret") {
		t.Errorf("the error tells the token: %v", err)
	}
	signers, err := gitbridge.AllowedSigners(w.Ledger())
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(w.home, "signers"), []byte(signers), 0o600); err != nil {
		t.Fatal(err)
	}
	tags := strings.Fields(w.run("host.git", "tag"))
	w.has(w.run("host.git", "-c", "gpg.ssh.allowedSignersFile="+filepath.Join(w.home, "signers"), "verify-tag", tags[0]), "Good \"git\" signature")
}

// TestFilesAreTheRows draws histories. The files of each commit must have the rows of its block, and a gate that makes all
// commits at once must make the same ones.
func TestFilesAreTheRows(t *testing.T) {
	seed := seed.New(t)
	draw := rand.New(rand.NewPCG(seed, 0))
	w := newWorld(t)
	g, done, err := gitbridge.Use(w.Repository)
	if err != nil {
		t.Fatal(err)
	}
	defer done()
	branches := []string{"main"}
	heads := map[objectstore.Hash]gitbridge.ID{}
	for i := range 60 {
		on := branches[draw.IntN(len(branches))]
		from := draw.IntN(2500)
		switch draw.IntN(8) {
		case 0, 1:
			w.call(on, "add", map[string]any{"from": from, "to": from + 1 + draw.IntN(1200)})
		case 2:
			w.call(on, "clear", map[string]any{"from": from, "to": from + 1 + draw.IntN(900)})
		case 3:
			if len(branches) < 4 {
				name := fmt.Sprintf("dev%d", i)
				if _, err := w.CreateBranch(name, on, w.key, false); err != nil {
					t.Fatal(err)
				}
				branches = append(branches, name)
			}
		case 4:
			other := branches[draw.IntN(len(branches))]
			if _, err := w.Merge(ctx, w.key, other, repo.MergeOptions{Into: on}); err != nil && fault.Of(err) == nil {
				t.Fatal(err)
			}
		case 5:
			if _, err := w.Deploy(ctx, w.key, on, "shop", strings.Replace(shop, "note TEXT", fmt.Sprintf("note TEXT, extra%d TEXT", i), 1)); err != nil && fault.Of(err) == nil {
				t.Fatal(err)
			}
		default:
			w.sell(on, 3)
		}
		head, err := w.Ledger().Resolve(on)
		if err != nil {
			t.Fatal(err)
		}
		if draw.IntN(2) == 0 { // else several blocks at once
			if heads[head], err = g.Commit(ctx, head); err != nil {
				t.Fatal(err)
			}
		}
	}
	fresh, err := gitbridge.Open(w.Ledger(), filepath.Join(t.TempDir(), "fresh"))
	if err != nil {
		t.Fatal(err)
	}
	defer fresh.Close()
	w.run("", "clone", "-q", w.url, "all")
	for block, commit := range heads {
		if again, err := fresh.Commit(ctx, block); err != nil || again != commit {
			t.Fatalf("block %s: %s, and from a fresh gate %s %v", block.Short(), commit, again, err)
		}
		rows, err := w.Query(ctx, block.String(), "SELECT sku, stock FROM shop.item ORDER BY sku")
		if err != nil {
			t.Fatal(err)
		}
		var want []string
		for rows.Next() {
			want = append(want, fmt.Sprintf("%v,%v", rows.Values()...))
		}
		if err := rows.Close(); err != nil {
			t.Fatal(err)
		}
		var got []string
		for file := range strings.Lines(w.run("all", "ls-tree", "-r", "-z", "--name-only", commit.String(), "shop/")) {
			for _, name := range strings.Split(strings.TrimSuffix(file, "\x00"), "\x00") {
				if name == "shop/item.csv" || strings.HasPrefix(name, "shop/item/") {
					text := strings.Split(strings.TrimSpace(w.run("all", "show", commit.String()+":"+name)), "\n")
					if text[0] != "sku,stock" {
						t.Errorf("%s begins with %s", name, text[0])
					}
					got = append(got, text[1:]...)
				}
			}
		}
		slices.Sort(got)
		slices.Sort(want)
		if !slices.Equal(got, want) {
			t.Fatalf("commit %s has %d rows, its block %d", commit, len(got), len(want))
		}
	}
	w.run("all", "fsck", "--full", "--strict")
}

// TestFetchBringsWhatIsNew fetches a branch that goes on from an old block. The client has that block, and does not get it again.
func TestFetchBringsWhatIsNew(t *testing.T) {
	w := newWorld(t)
	w.call("", "add", map[string]any{"from": 0, "to": 20})
	w.sell("", 40)
	w.run("", "clone", "-q", w.url, "a")
	w.begin("old", "HEAD~35")
	w.sell("old", 2)
	w.has(w.run("a", "fetch", "--progress"), "remote: 2 commits")
	w.run("a", "fsck", "--full", "--strict")
	// The branch disappears from the ledger. The clone still has its commits, and says so.
	if err := w.DeleteBranch("old", true); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Collect(ctx, true, false); err != nil {
		t.Fatal(err)
	}
	w.sell("", 1)
	w.has(w.run("a", "fetch", "--progress"), "remote: 1 commits")
}

// steps counts how often a server looks whether its client has left: once for each block that it reads, or object that it sends.
type steps struct {
	context.Context
	n atomic.Int64
}

func (s *steps) Err() error { s.n.Add(1); return nil }

// TestOldRefsCostNothing fetches one block for a client who also has an old branch. The server does not read the blocks between.
func TestOldRefsCostNothing(t *testing.T) {
	w := newWorld(t)
	w.begin("old", "main")
	w.sell("", 100)
	w.run("", "clone", "-q", w.url, "a")
	ids := strings.Fields(w.run("a", "rev-parse", "main", "main~1", "origin/old~1"))
	asked := fmt.Sprintf("0032want %s\n00000032have %s\n0032have %s\n0009done\n", ids[0], ids[1], ids[2])
	answer, count := httptest.NewRecorder(), &steps{Context: ctx}
	w.git.ServeHTTP(answer, httptest.NewRequestWithContext(count, http.MethodPost, "/shop.git/git-upload-pack", strings.NewReader(asked)))
	w.has(answer.Body.String(), "1 commits")
	if n := count.n.Load(); n > 50 {
		t.Errorf("%d steps for one commit", n)
	}
}

// TestClonesWhileBlocksAreMade has several people clone at once, while the shop sells.
func TestClonesWhileBlocksAreMade(t *testing.T) {
	w := newWorld(t)
	w.call("", "add", map[string]any{"from": 0, "to": 20})
	var clones sync.WaitGroup
	var cloned atomic.Int64
	dirs := []string{"a", "b", "c"}
	for _, dir := range dirs {
		clones.Go(func() {
			defer cloned.Add(1)
			if out, err := w.try("", "clone", "-q", w.url, dir); err != nil {
				t.Error(err, out)
			}
		})
	}
	for cloned.Load() < int64(len(dirs)) {
		w.sell("", 1)
		time.Sleep(5 * time.Millisecond) // or the clones have thousands of blocks
	}
	clones.Wait()
	for _, dir := range dirs {
		w.run(dir, "pull", "-q", "--ff-only")
		w.run(dir, "fsck", "--full", "--strict")
		w.has(w.run(dir, "log", "-1"), w.head("main").String())
	}
}

// TestLastHeadIsSigned has a block that comes within a minute after a tag, and then no more blocks. It gets its tag a minute later.
func TestLastHeadIsSigned(t *testing.T) {
	w := newWorld(t)
	w.run("", "clone", "-q", w.url, "a")
	for _, step := range []struct {
		sales int
		late  time.Duration
		tags  string
	}{{1, 0, "head/main/1\n"}, {0, time.Minute, "head/main/1\nhead/main/2\n"}, {1, time.Minute, "head/main/1\nhead/main/2\n"}} {
		w.late.Store(int64(step.late))
		w.sell("", step.sales)
		w.run("a", "fetch", "-q")
		if tags := w.run("a", "tag"); tags != step.tags {
			t.Errorf("after %v: %q, want %q", step.late, tags, step.tags)
		}
	}
}

// TestReplacedHeadTagCanBeFetched has a client that lists the refs just before the head gets a newer tag.
func TestReplacedHeadTagCanBeFetched(t *testing.T) {
	w := newWorld(t)
	w.run("", "init", "-q", "a")
	listed := strings.Fields(w.run("a", "ls-remote", "--refs", w.url, "refs/tags/head/main/*"))
	w.sell("", 1)
	w.late.Store(int64(time.Minute))
	if refs := w.run("a", "ls-remote", w.url); strings.Contains(refs, listed[0]) {
		t.Fatalf("the tag was not replaced:\n%s", refs)
	}

	w.run("a", "fetch", "-q", w.url, listed[0]+":"+listed[1])
	w.run("a", "fsck", "--full", "--strict")
}

// TestReaderOfOneBranch has a reader of main ask for the commit, the folder and a file of another branch, by their ids.
func TestReaderOfOneBranch(t *testing.T) {
	w := newWorld(t)
	w.begin("vault", "main")
	registration, err := change.Registration(w.Ledger(), "vault")
	if err == nil {
		err = errors.Join(w.Change(ctx, w.key, registration), w.Change(ctx, w.key, dd.Grant{Role: dd.Reader, Pattern: "main", Account: keys.Account(erin)}))
	}
	if err != nil {
		t.Fatal(err)
	}
	w.call("vault", "add", map[string]any{"from": 0, "to": 2})
	w.run("", "clone", "-q", w.url, "owner")
	w.run("", "clone", "-q", "-c", "http.extraHeader=Who: erin", w.url, "erin")
	if refs := w.run("erin", "ls-remote"); strings.Contains(refs, "vault") || !strings.Contains(refs, "refs/heads/main") {
		t.Error(refs)
	}
	headTag := strings.TrimSpace(w.run("owner", "tag", "--list", "head/vault/*"))
	for _, id := range strings.Fields(w.run("owner", "rev-parse", "origin/vault", "origin/vault:shop", "origin/vault:shop/item.csv", headTag)) {
		out, _ := w.try("erin", "fetch", "origin", id)
		w.has(out, "there is no object "+id)
	}
}

// TestErasedValuesAreGone erases what a call was given while the ledger is served. Nobody gets it by Git from then on.
func TestErasedValuesAreGone(t *testing.T) {
	w := newWorld(t)
	w.call("", "add", map[string]any{"from": 0, "to": 20})
	secret, err := w.Call(ctx, w.key, repo.Call{Contract: "shop", Action: "sell", Args: map[string]any{"sku": "sku 3", "n": 777}})
	if err != nil {
		t.Fatal(err)
	}
	w.sell("", 2)
	w.run("", "clone", "-q", w.url, "before")
	w.has(w.run("before", "log", "-p"), "n => 777")
	if err := w.Change(ctx, w.key, dd.Erase{Reason: dd.ReasonPerson, Transactions: []objectstore.Hash{secret.Transaction}}); err != nil {
		t.Fatal(err)
	}
	w.run("", "clone", "-q", w.url, "after")
	text := w.run("after", "log", "-p")
	w.has(text, "shop.sell(erased)")
	if regexp.MustCompile(`\b777\b`).MatchString(text) { // a hash may have 777 in it
		t.Error("a clone still has the erased value")
	}
	w.run("after", "fsck", "--full", "--strict")
	if err := w.verify("after"); err != nil { // no block has come since
		t.Error(err)
	}
	w.sell("", 2)
	w.run("after", "pull", "-q")
	if err := w.verify("after"); err != nil {
		t.Error(err)
	}
}

// TestDirectoryIsAhead changes the directory after the last block. No commit has that change, so no tag can build on it.
func TestDirectoryIsAhead(t *testing.T) {
	w := newWorld(t)
	if err := w.Change(ctx, w.key, dd.SetVisibility{Public: true}); err != nil {
		t.Fatal(err)
	}
	w.run("", "clone", "-q", w.url, "a")
	if err := w.verify("a"); err != nil {
		t.Error(err)
	}
	w.sell("", 1)
	w.has(w.run("a", "fetch"), "head/main/2")
	if err := w.verify("a"); err != nil {
		t.Error(err)
	}
}

// TestNamesThatGitCannotHave has branches and tags whose names begin others. Git would refuse the whole clone.
func TestNamesThatGitCannotHave(t *testing.T) {
	w := newWorld(t)
	for _, name := range []string{"eu", "eu/dev", "eu/1"} {
		w.begin(name, "main")
		w.sell(name, 1)
	}
	main, err := w.Ledger().Record("main")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"head", "head/main", "head/main/1"} {
		if err := w.Change(ctx, w.key, dd.AddTag{Name: name, Block: w.head("main"), Branch: main.ID}); err != nil {
			t.Fatal(err)
		}
	}
	w.sell("", 1) // the commit of this block proves the tags
	w.run("", "clone", "-q", w.url, "a")
	w.has(w.run("a", "tag"), "head/main/_")
	w.has(w.run("a", "branch", "-r"), "origin/eu/_")
	w.has(w.run("a", "branch", "-r"), "origin/eu/dev")
	if err := w.verify("a"); err != nil {
		t.Error(err)
	}
}

// TestPickedCallsAreProved picks calls from a branch that disappears. A clone never had it, and still checks their signatures.
func TestPickedCallsAreProved(t *testing.T) {
	w := newWorld(t)
	w.call("", "add", map[string]any{"from": 0, "to": 20})
	w.begin("dev", "main")
	w.begin("dev2", "main")
	w.sell("dev", 2)
	for _, step := range []struct{ from, to string }{{"dev", "dev2"}, {"dev2", "main"}} { // picked calls are picked again
		if _, err := w.CherryPick(ctx, w.key, step.from, repo.PickOptions{Into: step.to}); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"dev", "dev2"} {
		if err := w.DeleteBranch(name, true); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := w.Collect(ctx, true, false); err != nil {
		t.Fatal(err)
	}
	w.sell("", 1)
	w.run("", "clone", "-q", w.url, "a")
	if err := w.verify("a"); err != nil {
		t.Error(err)
	}
}

// TestClonesOfManyKinds verifies what people make of a clone with Git.
func TestClonesOfManyKinds(t *testing.T) {
	w := newWorld(t)
	w.sell("", 3)
	w.run("", "clone", "-q", w.url, "a")
	w.run("a", "worktree", "add", "-q", "../tree", "HEAD")
	w.run("", "clone", "-q", "--shared", "a", "shared")
	w.run("", "clone", "-q", "--mirror", "a", "mirror")
	w.run("mirror", "repack", "-adfq")
	for _, dir := range []string{"a", "tree", "shared", "mirror"} {
		if err := w.verify(dir); err != nil {
			t.Errorf("%s: %v", dir, err)
		}
	}
	w.run("", "clone", "-q", "--depth", "1", w.url, "short")
	if f := fault.Of(w.verify("short")); f == nil || !strings.Contains(f.Next, "git fetch --unshallow") {
		t.Errorf("a shallow clone: %v", f)
	}
}

// TestPagesStayPages has paths of Git's and of pages.
func TestPagesStayPages(t *testing.T) {
	for path, want := range map[string]bool{
		"/shop.git/info/refs?service=git-upload-pack": true, "/a/shop/git-upload-pack": true, "/shop/tables/info/refs": false, "/shop/history/info/refs": false, "/shop/": false,
	} {
		if got := gitbridge.Is(httptest.NewRequest(http.MethodGet, path, nil)); got != want {
			t.Errorf("%s is for Git: %v", path, got)
		}
	}
}

// impatient is a connection so slow that each part of an answer uses up the time limit for writing.
type impatient struct {
	http.ResponseWriter
	late bool
}

func (w *impatient) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w *impatient) SetWriteDeadline(time.Time) error {
	w.late = false
	return nil
}

func (w *impatient) Write(p []byte) (int, error) {
	if w.late {
		return 0, os.ErrDeadlineExceeded
	}
	w.late = true
	return w.ResponseWriter.Write(p)
}

// TestSlowClones has answers that take longer than the server gives a client for a part of one.
func TestSlowClones(t *testing.T) {
	w := newWorld(t)
	w.call("", "add", map[string]any{"from": 0, "to": 15_000})
	s := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if r.ContentLength != 0 { // the time limit for the request is over, too
			_ = http.NewResponseController(out).SetReadDeadline(time.Now())
		}
		w.git.ServeHTTP(&impatient{ResponseWriter: out}, r)
	}))
	defer s.Close()
	w.run("", "clone", "-q", s.URL+"/shop.git", "slow")
}

// TestCommitsAreKept closes a gate and opens it again. It has the commits then, and needs no time to make them.
func TestCommitsAreKept(t *testing.T) {
	w := newWorld(t)
	head, err := w.Ledger().Resolve("main")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	noTime, cancel := context.WithCancel(ctx)
	cancel()
	for _, with := range []context.Context{ctx, noTime} {
		g, err := gitbridge.Open(w.Ledger(), dir)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := g.Commit(with, head); err != nil {
			t.Error(err)
		}
		if err := g.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// vectors is a ledger in a bundle, and the commits of its branches.
type vectors struct {
	Bundle  []byte            `json:"bundle"`
	Commits map[string]string `json:"commits"`
}

// TestVectors holds the ids of commits: whoever changes them changes the history of all clones, and so gitgate.Version.
// UPDATE=1 writes them anew.
func TestVectors(t *testing.T) {
	const file = "../../../../testdata/vectors/git.json"
	path := filepath.Join(t.TempDir(), "ledger.bundle")
	if os.Getenv("UPDATE") != "" {
		w := newWorld(t)
		w.call("", "add", map[string]any{"from": 0, "to": 1010})
		w.sell("", 2)
		if _, err := w.CreateBranch("dev", "main", w.key, false); err != nil {
			t.Fatal(err)
		}
		w.sell("dev", 2)
		w.call("", "sell", map[string]any{"sku": "tea 'ö'\n\u202e", "n": 1})
		if _, err := w.Merge(ctx, w.key, "dev", repo.MergeOptions{}); err != nil {
			t.Fatal(err)
		}
		w.call("", "clear", map[string]any{"from": 1, "to": 800})
		if _, err := w.Exec(ctx, w.key, "", "INSERT INTO shop.ledger VALUES (1, NULL), (2, ''), (3, 'a, \"b\"')"); err != nil {
			t.Fatal(err)
		}
		f, err := os.Create(path)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(w.WriteBundle(ctx, f, w.key, repo.BundleOptions{}), f.Close()); err != nil {
			t.Fatal(err)
		}
		data, err := os.ReadFile(path)
		if err == nil {
			data, err = json.Marshal(vectors{Bundle: data})
		}
		if err == nil {
			err = os.WriteFile(file, data, 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	data, err := os.ReadFile(file)
	var v vectors
	if err == nil {
		err = json.Unmarshal(data, &v)
	}
	if err == nil {
		err = os.WriteFile(path, v.Bundle, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	from, err := repo.OpenBundle(path)
	if err != nil {
		t.Fatal(err)
	}
	defer from.Close()
	r, did, err := repo.Clone(ctx, filepath.Join(t.TempDir(), "shop"), objectstore.Hash{}, from, repo.FetchOptions{}, repo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	g, err := gitbridge.Open(r.Ledger(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer g.Close()
	got := map[string]string{}
	for _, b := range did.Branches {
		commit, err := g.Commit(ctx, b.Head)
		if err != nil {
			t.Fatal(err)
		}
		got[b.Name] = commit.String()
	}
	if os.Getenv("UPDATE") != "" {
		v.Commits = got
		if data, err = json.MarshalIndent(v, "", "  "); err == nil {
			err = os.WriteFile(file, append(data, '\n'), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if !maps.Equal(got, v.Commits) || len(got) == 0 {
		t.Errorf("commits %v, not %v", got, v.Commits)
	}
}
