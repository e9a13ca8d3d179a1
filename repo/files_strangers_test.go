package repo_test

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/dd"
	chunks "github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// TestFilesOfOthers asks a server for files as somebody who may read main, but not alice's draft.
func TestFilesOfOthers(t *testing.T) {
	tier.Slow(t)
	s := begin(t, fixed(1))
	bob := keyOf("bob")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	pub, err := keys.PublicKey(bob)
	must(err)
	must(s.put("main", "/open", []byte("open")))
	_, err = s.CreateBranch("draft", "main", s.key, false)
	must(err)
	must(s.put("draft", "/secret", []byte("secret")))
	open, secret := chunks.ChunkID([]byte("open")), chunks.ChunkID([]byte("secret"))
	served := s.Node(s.key)
	if _, err := served.Files(pub, false); code(err) != "AG0501" {
		t.Errorf("a stranger gets %v", err)
	}
	must(s.Change(ctx, s.key, dd.Grant{Role: dd.Writer, Pattern: "main", Account: keys.Account(bob)}))
	must(s.Change(ctx, s.key, dd.EditorGrant(keys.Account(bob))))
	his, err := served.Files(pub, true)
	must(err)
	if _, data, err := his.Read(open, open); err != nil || string(data) != "open" {
		t.Errorf("the file of main: %q %v", data, err)
	}
	for _, by := range []objectstore.Hash{secret, open} {
		if _, _, err := his.Read(by, secret); !errors.Is(err, objectstore.ErrNotFound) {
			t.Errorf("the file of a draft: %v", err)
		}
		// Nor does he learn that somebody has it.
		if lacks, err := his.Lacks([]sync.Parts{{File: by, Chunks: []objectstore.Hash{secret}}}); err != nil || len(lacks) != 1 {
			t.Errorf("the server tells that it has the file: %v %v", lacks, err)
		}
	}
	if err := his.Write(objectstore.KindFile, []byte("no list")); code(err) != "AG0805" {
		t.Errorf("a wrong part: %v", err)
	}
	// A call that names bytes which nobody has sent leaves no trace. He signs it at home.
	home, err := repo.Open(copyOf(t, s), s.o)
	must(err)
	defer home.Close()
	w := home.Files().NewWriter()
	_, err = w.Write(strings.NewReader("new"))
	must(errors.Join(err, w.Flush()))
	his, err = s.Node(s.key).Files(pub, true)
	must(err)
	call, err := aergofs.Put(s.Repository, "main", aergofs.File{Path: "/new", Info: chunks.Info{Name: chunks.ChunkID([]byte("new")), Size: 3}}, aergofs.File{})
	must(err)
	st, err := home.Ask(ctx, bob, *call, "")
	must(err)
	for _, want := range []string{"AG0228", ""} {
		answers, err := s.Node(s.key).Accept(ctx, keys.Account(bob), []request.Request{st.Request})
		must(err)
		if code(answers[0].Err) != want {
			t.Errorf("the producer says %v, want %q", answers[0].Err, want)
		}
		must(his.Write(objectstore.KindChunk, []byte("new")))
		must(his.Flush())
	}
	// The hash of the secret is not enough to get it: neither by a file that has it, nor by one of which it is a part.
	list := chunks.List{{Length: 6, ID: secret}, {Length: 4, ID: open}}
	must(his.Write(objectstore.KindFile, list.Encode()))
	must(his.Flush())
	must(errors.Join(w.Put(list.Name(), objectstore.KindFile, list.Encode()), w.Flush())) // home takes no call without it
	for _, f := range []chunks.Info{{Name: secret, Size: 6}, {Name: list.Name(), Size: 10}} {
		call, err := aergofs.Put(s.Repository, "main", aergofs.File{Path: "/mine", Info: f}, aergofs.File{})
		must(err)
		st, err := home.Ask(ctx, bob, *call, "")
		must(err)
		answers, err := s.Node(s.key).Accept(ctx, keys.Account(bob), []request.Request{st.Request})
		must(err)
		if code(answers[0].Err) != "AG0228" {
			t.Errorf("he takes the secret by its hash: %v", answers[0].Err)
		}
	}
	// A contract can put the text of a file together, but this does not open the file to anybody.
	s.deploy("main", "thief", `DIALECT 1;
USE aergofs AS f;
CREATE TABLE loot (file FILE PRIMARY KEY);
CREATE ACTION steal(:hash TEXT) PUBLIC AS BEGIN
  INSERT INTO loot VALUES ('6-' || :hash);
  CALL f.put('/mine', '6-' || :hash);
END;`)
	s.call("main", "aergo_role", "grant", args{"contract": "aergofs", "role": "editor", "account": "thief"})
	if _, err := s.Call(ctx, s.key, repo.Call{Branch: "main", Contract: "thief", Action: "steal", Args: args{"hash": secret.String()}}); err != nil {
		t.Fatal(err)
	}
	his, err = s.Node(s.key).Files(pub, false)
	must(err)
	if _, _, err := his.Read(secret, secret); !errors.Is(err, objectstore.ErrNotFound) {
		t.Errorf("a contract opens a file by its hash: %v", err)
	}
	// A source that sends other bytes is found out, and the clone stays without them.
	from, err := repo.OpenFolder(copyOf(t, s), s.key, s.o)
	must(err)
	defer from.Close()
	if _, _, err := repo.Clone(ctx, t.TempDir(), objectstore.Hash{}, liesAboutFiles{from}, repo.FetchOptions{}, repo.Options{}); code(err) != "AG0805" {
		t.Errorf("false bytes: %v", err)
	}
}

// TestDraftsOpenNoFiles pushes a private branch that names a file of another private branch. Its hash is not enough to get it: who names it has to
// send it.
func TestDraftsOpenNoFiles(t *testing.T) {
	tier.Slow(t)
	s := begin(t, fixed(1))
	bob, secret := keyOf("bob"), chunks.Info{Name: chunks.ChunkID([]byte("secret")), Size: 6}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(s.put("main", "/open", []byte("open")))
	_, err := s.CreateBranch("draft", "main", s.key, false)
	must(err)
	must(s.put("draft", "/secret", []byte("secret")))
	must(s.Change(ctx, s.key, dd.Grant{Role: dd.Writer, Pattern: "bob/*", Account: keys.Account(bob)}))
	must(s.Change(ctx, s.key, dd.Grant{Role: dd.Writer, Pattern: "main", Account: keys.Account(bob)}))
	at := s.serve()
	home, _ := s.clone(bob, s.asks(at, bob), full)
	home.branch("bob/x")
	must(home.put("bob/x", "/new", []byte("secret"))) // a changed program needs only the hash for that
	pub, err := keys.PublicKey(bob)
	must(err)
	reads := func() error {
		his, err := s.Node(s.key).Files(pub, false)
		must(err)
		_, _, err = his.Read(secret.Name, secret.Name)
		return err
	}
	if _, did, err := home.push(struct{ repo.Target }{home.asks(at, bob)}, "bob/x"); err != nil || len(did.Sent) != 1 || code(did.Sent[0].Err) != "AG0228" || code(did.Err()) != "AG0228" || !errors.Is(reads(), objectstore.ErrNotFound) {
		t.Errorf("a hash opens a file: %v %v, %v", did.Sent, err, reads())
	}
	if plan, err := home.PlanPushTo(ctx, home.key, home.asks(at, bob), "", []string{"bob/x"}); err != nil || len(plan.Branches) != 1 || plan.Files != 1 {
		t.Errorf("the plan lacks the branch or its file: %+v, %v", plan, err)
	}
	if _, did, err := home.push(home.asks(at, bob), "bob/x"); err != nil || did.Err() != nil || len(did.Sent) != 1 || did.Sent[0].Err != nil || reads() != nil {
		t.Errorf("who has the file cannot push it: %v %v, %v", did.Sent, err, reads())
	}
}

// hidden is a ledger with the file secret on a branch that bob may not read. He writes on main and on his drafts, and has a clone.
func hidden(t *testing.T) (s, home *story, at sync.Address) {
	s = begin(t, fixed(1))
	s.branch("draft")
	if err := errors.Join(s.put("main", "/open", []byte("open")), s.put("draft", "/secret", []byte("secret"))); err != nil {
		t.Fatal(err)
	}
	s.grant(dd.Writer, "bob/*", "bob")
	s.grant(dd.Writer, "main", "bob")
	at = s.serve()
	home, _ = s.clone(keyOf("bob"), s.asks(at, keyOf("bob")), full)
	home.branch("bob/x")
	return s, home, at
}

// bobReads tells whether the server gives bob the secret as a part of a file.
func (s *story) bobReads(file objectstore.Hash) bool {
	his, err := s.Node(s.key).Files(keyOf("bob").Public().(ed25519.PublicKey), false)
	if err != nil {
		s.Fatal(err)
	}
	_, _, err = his.Read(file, chunks.ChunkID([]byte("secret")))
	return err == nil
}

// naming returns a call for any branch that names a file. A changed program needs no bytes for that.
func (s *story) naming(path, content string) request.Request {
	s.Helper()
	q := sqlcontract.Request{
		Kind: sqlcontract.KindCall, Ledger: s.Ledger().ID(), Account: keys.Account(s.key), Created: s.Ledger().Now(), Contract: "aergofs", Action: "put",
		Args: args{"path": path, "version": sqlcontract.File{Size: int64(len(content)), Name: chunks.ChunkID([]byte(content))}.String()},
	}
	state, err1 := s.Ledger().HeadState(s.head("main").ID)
	err2 := s.Ledger().Engine().Complete(state, &q)
	t, err3 := s.Ledger().Verifier().Sign(q, s.key, nil)
	signed, err4 := request.Of(t.Raw())
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		s.Fatal(err)
	}
	return signed
}

// TestListsOpenNoFiles pushes a draft that names an unknown file, and then the list of this file, in which the secret is a chunk.
func TestListsOpenNoFiles(t *testing.T) {
	tier.Slow(t)
	s, home, at := hidden(t)
	list := chunks.List{{Length: 6, ID: chunks.ChunkID([]byte("secret"))}, {Length: 4, ID: chunks.ChunkID([]byte("open"))}}
	w := home.Files().NewWriter()
	_, err1 := w.Write(strings.NewReader("secret")) // only so that this program signs the call; the bytes are never sent
	err2 := errors.Join(w.Put(list.Name(), objectstore.KindFile, list.Encode()), w.Flush())
	call, err3 := aergofs.Put(home.Repository, "bob/x", aergofs.File{Path: "/mine", Info: chunks.Info{Name: list.Name(), Size: 10}}, aergofs.File{})
	_, err4 := home.Call(ctx, home.key, *call)
	to := home.asks(at, home.key)
	for range 2 {
		_, _, err5 := home.push(struct{ repo.Target }{to}, "bob/x")
		err6 := to.GiveFiles(ctx, func(send func(objectstore.Kind, []byte) error) error {
			return send(objectstore.KindFile, list.Encode())
		})
		if err := errors.Join(err1, err2, err3, err4, err5, err6); err != nil {
			t.Fatal(err)
		}
	}
	if s.bobReads(list.Name()) {
		t.Error("a list opens the files whose hashes it has")
	}
}

// TestFailedCallsOpenNoFiles lets a call with the hash of the secret fail in a draft, and then sends the same call for main.
func TestFailedCallsOpenNoFiles(t *testing.T) {
	tier.Slow(t)
	s, home, at := hidden(t)
	q := home.naming("/mine", "secret")
	st, err1 := request.Look(home.Ledger(), q)
	err2 := home.put("bob/x", "/mine", []byte("in the way"))
	failed, err3 := home.Submit(ctx, home.key, "bob/x", []sqlcontract.Transaction{st.Transaction()})
	_, did, err4 := home.push(home.asks(at, home.key), "bob/x")
	if err := errors.Join(err1, err2, err3, err4); err != nil || failed[0].Receipt.Status != sqlcontract.StatusFailed || did.Sent[0].Err != nil {
		t.Fatal(err, failed, did.Sent)
	}
	if words := home.pushes(home.asks(at, home.key), q); s.bobReads(chunks.ChunkID([]byte("secret"))) {
		t.Errorf("the call opens the file: %v", words)
	}
}

// TestNobodyGuessesFiles asks for the secret and for a file that is not there. Who may not read the secret gets one answer for both.
func TestNobodyGuessesFiles(t *testing.T) {
	s, _, _ := hidden(t)
	answers := func(content string) string {
		forged := s.naming("/guess", content) // in the owner's name
		forged.Signatures[0].Bytes[0] ^= 1
		stranger, err := s.Node(s.key).Accept(ctx, "", []request.Request{forged})
		if err != nil {
			t.Fatal(err)
		}
		call, err := aergofs.Put(s.Repository, "main", aergofs.File{Path: "/guess", Info: chunks.Info{Name: chunks.ChunkID([]byte(content)), Size: 6}}, aergofs.File{})
		if err != nil {
			t.Fatal(err)
		}
		bob := keys.Account(keyOf("bob"))
		_, prepared := s.As(bob).Ask(ctx, nil, *call, bob)
		return fmt.Sprintf("a stranger gets %q, a reader %q", code(stranger[0].Err), code(prepared))
	}
	if right, wrong := answers("secret"), answers("Secret"); right != wrong {
		t.Errorf("for the right guess %s; for a wrong one %s", right, wrong)
	}
}

// greedy is a server that says that it lacks the secret, whatever it is asked.
type greedy struct {
	*sync.Client
	got []string
}

func (*greedy) FilesLacking(context.Context, []sync.Parts) ([]sync.Parts, error) {
	secret := []objectstore.Hash{chunks.ChunkID([]byte("secret"))}
	return []sync.Parts{{File: secret[0], Chunks: secret}, {File: chunks.ChunkID([]byte("open")), Chunks: slices.Clone(secret)}}, nil
}

func (g *greedy) GiveFiles(_ context.Context, each func(func(objectstore.Kind, []byte) error) error) error {
	return each(func(_ objectstore.Kind, data []byte) error {
		g.got = append(g.got, string(data))
		return nil
	})
}

// TestServersGetNoFilesOfDrafts pushes a branch and a call to a server that asks for the file of another branch, which stays at home.
func TestServersGetNoFilesOfDrafts(t *testing.T) {
	tier.Slow(t)
	_, home, at := hidden(t)
	home.branch("bob/y")
	if err := home.put("bob/y", "/secret", []byte("secret")); err != nil {
		t.Fatal(err)
	}
	if _, err := home.Keep(home.naming("/again", "open")); err != nil {
		t.Fatal(err)
	}
	to := &greedy{Client: home.asks(at, home.key)}
	if _, _, err := home.push(to, "bob/x"); err != nil || len(to.got) > 0 {
		t.Errorf("the server gets %q, %v", to.got, err)
	}
}

// copyOf copies the folder of a closed ledger, and opens the ledger again.
func copyOf(t *testing.T, s *story) (dir string) {
	dir = t.TempDir()
	s.reopen(func(from string) {
		if err := snapshot(dir, from); err != nil {
			t.Fatal(err)
		}
	})
	return dir
}

// liesAboutFiles sends bytes for which nobody has asked.
type liesAboutFiles struct{ repo.Source }

func (liesAboutFiles) Files(_ context.Context, _ []sync.Parts, fn func(objectstore.Kind, []byte) error) error {
	return fn(objectstore.KindChunk, []byte("false"))
}
