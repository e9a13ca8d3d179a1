package repo_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/dd"
	chunks "github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// TestFilesOfOthers asks a server for files as somebody who may read main, but not alice's draft.
func TestFilesOfOthers(t *testing.T) {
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
	if _, did, err := home.push(struct{ repo.Target }{home.asks(at, bob)}, "bob/x"); err != nil || len(did.Sent) != 1 || code(did.Sent[0].Err) != "AG0228" || !errors.Is(reads(), objectstore.ErrNotFound) {
		t.Errorf("a hash opens a file: %v %v, %v", did.Sent, err, reads())
	}
	if _, did, err := home.push(home.asks(at, bob), "bob/x"); err != nil || len(did.Sent) != 1 || did.Sent[0].Err != nil || reads() != nil {
		t.Errorf("who has the file cannot push it: %v %v, %v", did.Sent, err, reads())
	}
}

// copyOf copies the folder of a closed ledger, and opens the ledger again.
func copyOf(t *testing.T, s *story) (dir string) {
	dir = t.TempDir()
	s.reopen(func(from string) {
		if err := os.CopyFS(dir, os.DirFS(from)); err != nil {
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
