package gitbridge_test

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ed25519"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/web/gitbridge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// TestSignedTagsTravel has a copy of a copy show the producer's signature to Git. Neither copy has the producer's key.
func TestSignedTagsTravel(t *testing.T) {
	w := newWorld(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	reader := w.key.Public().(ed25519.PublicKey)
	from := func(r *repo.Repository, producer crypto.Signer) repo.Source {
		s := httptest.NewServer(sync.Handler(sync.Options{
			Find: func(string, []byte) (sync.Repository, bool) { return r.Node(producer), true }, Now: time.Now,
		}))
		c := &sync.Client{Address: sync.Address{URL: s.URL + "/shop", Ledger: w.Ledger().ID()}, Key: w.key, Now: time.Now}
		t.Cleanup(func() { c.Close(); s.Close() })
		return c
	}
	w.call("", "add", map[string]any{"from": 0, "to": 3})
	producer := gateway.Ledger{Repository: w.Repository, Producer: w.key}
	must(w.git.Sign(ctx, producer))
	if _, err := os.Stat(w.Node(nil).GitDir()); err == nil {
		t.Error("a ledger makes commits, although nobody uses Git")
	}
	w.run("", "ls-remote", w.url)

	first, _, err := repo.Clone(ctx, filepath.Join(w.home, "first"), w.Ledger().ID(), from(w.Repository, w.key), repo.FetchOptions{}, repo.Options{})
	must(err)
	defer first.Close()
	second, _, err := repo.Clone(ctx, filepath.Join(w.home, "second"), w.Ledger().ID(), from(first, nil), repo.FetchOptions{}, repo.Options{})
	must(err)
	defer second.Close()
	door := gitbridge.NewServer(gateway.New(gateway.Options{
		Find: func(string, []byte) (gateway.Ledger, string, error) {
			return gateway.Ledger{Repository: second}, "/", nil
		},
		Authenticate: func(*http.Request) (gateway.Client, error) { return gateway.Client{Key: reader}, nil },
		Failed:       func(path string, err error) { t.Errorf("%s: %v", path, err) },
	}))
	defer door.Close()
	mirror := httptest.NewServer(door)
	defer mirror.Close()

	signers, err := gitbridge.AllowedSigners(second.Ledger())
	must(err)
	must(os.WriteFile(filepath.Join(w.home, "signers"), []byte(signers), 0o600))
	good := func(tag string) {
		t.Helper()
		w.has(w.run("read", "-c", "gpg.ssh.allowedSignersFile="+filepath.Join(w.home, "signers"), "verify-tag", tag), `Good "git" signature`)
	}
	w.run("", "clone", "-q", mirror.URL+"/shop.git", "read")
	good("head/main/2")
	kept := func() (id objectstore.Hash, tag []byte) {
		what, err := second.Node(nil).Readable(reader)
		must(err)
		return objectstore.Sum(objectstore.KindBranch, what.Heads[0].Descriptor), what.Heads[0].GitTag
	}
	main, old := kept()

	// The copies have the new head before its tag. No Git client asks the producer.
	fetch := func(ctx context.Context) {
		_, err := first.Fetch(ctx, from(w.Repository, w.key), repo.FetchOptions{})
		must(err)
		_, err = second.Fetch(ctx, from(first, nil), repo.FetchOptions{})
		must(err)
	}
	w.late.Add(int64(61 * time.Second))
	w.sell("", 1)
	fetch(ctx)
	must(w.git.Sign(ctx, producer))
	fetch(ctx)
	w.run("read", "pull", "-q")
	good("head/main/3")
	must(w.verify("read"))

	_, now := kept()
	text, _, _ := bytes.Cut(now, []byte("-----BEGIN"))
	other, err := sign.SignText(erin, sign.GitNamespace, text)
	must(err)
	for what, tag := range map[string][]byte{
		"an older tag": old, "a tag without a signature": text, "the signature of another key": append(bytes.Clone(text), other...),
		"a changed text": bytes.Replace(now, []byte("Head of"), []byte("Foot of"), 1), "a tag with a tail": append(bytes.Clone(now), "more\n"...),
	} {
		must(second.Node(nil).KeepGitTag(main, tag))
		if _, is := kept(); !bytes.Equal(is, now) {
			t.Errorf("the copy has taken %s", what)
		}
	}
}
