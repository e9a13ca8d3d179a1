package gitstore

import (
	"bytes"
	"crypto/rand"
	"io"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"filippo.io/age"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// A host is a bare repository, which Git itself makes and inspects.
type host struct {
	t   *testing.T
	dir string
}

func newHost(t *testing.T) host {
	tier.Needs(t, "git")
	t.Parallel()
	h := host{t, filepath.Join(t.TempDir(), "host.git")}
	h.git("", "init", "--quiet", "--bare")
	return h
}

func (h host) git(input string, args ...string) string {
	h.t.Helper()
	cmd := exec.Command("git", append([]string{"--git-dir=" + h.dir, "-c", "user.name=host", "-c", "user.email=host@example.org"}, args...)...)
	cmd.Stdin = strings.NewReader(input)
	output, err := cmd.CombinedOutput()
	if err != nil {
		h.t.Fatalf("git %v: %v\n%s", args, err, output)
	}
	return strings.TrimSpace(string(output))
}

// open returns a store with a cache of its own.
func (h host) open(identity age.Identity) *Store {
	r, err := Open(h.dir, Options{Cache: h.t.TempDir()})
	if err != nil {
		h.t.Fatal(err)
	}
	return NewStore(r, identity)
}

func (h host) update(s *Store, edit func(*Change) error) {
	if err := s.Update(h.t.Context(), edit); err != nil {
		h.t.Error(err)
	}
}

func (h host) read(s *Store, name Name) ([]byte, error) {
	snapshot, err := s.Snapshot(h.t.Context())
	if err != nil {
		return nil, err
	}
	file, err := snapshot.Open(name)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(file)
}

func newIdentity(t *testing.T) *age.HybridIdentity {
	identity, err := age.GenerateHybridIdentity()
	if err != nil {
		t.Fatal(err)
	}
	return identity
}

func TestALargeFileIsManyBlobs(t *testing.T) {
	h := newHost(t)
	content := make([]byte, 2*pieceSize+1)
	rand.Read(content)
	name := Name{Folder: "files"}
	h.update(h.open(nil), func(c *Change) error { return c.Put(name, content) })

	if read, err := h.read(h.open(nil), name); err != nil || !bytes.Equal(read, content) {
		t.Errorf("%d of %d bytes were read: %v", len(read), len(content), err)
	}
	for size := range strings.FieldsSeq(h.git("", "cat-file", "--batch-all-objects", "--batch-check=%(objectsize)")) {
		if n, err := strconv.Atoi(size); err != nil || n > maxObject {
			t.Errorf("an object has %s bytes", size)
		}
	}
	h.git("", "fsck", "--full", "--strict")
}

func TestWritersAtOnceLoseNothing(t *testing.T) {
	const writers = 6
	h := newHost(t)
	var all sync.WaitGroup
	for i := range byte(writers) {
		s := h.open(nil)
		if i%2 == 0 {
			r, err := Open(h.dir, Options{InPlace: true})
			if err != nil {
				t.Fatal(err)
			}
			s = NewStore(r, nil)
		}
		all.Go(func() {
			h.update(s, func(c *Change) error { return c.Put(Name{Folder: "files", ID: [32]byte{i}}, []byte{i}) })
		})
	}
	all.Wait()

	for i := range byte(writers) {
		if read, err := h.read(h.open(nil), Name{Folder: "files", ID: [32]byte{i}}); err != nil || !bytes.Equal(read, []byte{i}) {
			t.Errorf("the file of writer %d is %v: %v", i, read, err)
		}
	}
}

func TestOnlyRecipientsRead(t *testing.T) {
	h := newHost(t)
	ana, ben := newIdentity(t), newIdentity(t)
	name := Name{Folder: "files"}
	h.update(h.open(ana), func(c *Change) error {
		c.EncryptFor([]string{ana.Recipient().String()})
		return c.Put(name, []byte("the salaries"))
	})
	if strings.Contains(h.git("", "cat-file", "--batch-all-objects", "--batch"), "salaries") {
		t.Error("the host can read the file")
	}
	if _, err := h.read(h.open(ben), name); !fault.Is(err, fault.CannotDecrypt) {
		t.Errorf("another key gets %v", err)
	}

	h.update(h.open(ana), func(c *Change) error {
		c.EncryptFor([]string{ben.Recipient().String()})
		return nil
	})
	if read, err := h.read(h.open(ben), name); string(read) != "the salaries" {
		t.Errorf("the new recipient reads %q: %v", read, err)
	}
}

func TestTheHostCannotMoveAnEncryptedFile(t *testing.T) {
	h := newHost(t)
	ana := newIdentity(t)
	s := h.open(ana)
	first, second := Name{Folder: "files", ID: [32]byte{1}}, Name{Folder: "files", ID: [32]byte{2}}
	h.update(s, func(c *Change) error {
		c.EncryptFor([]string{ana.Recipient().String()})
		return c.Put(first, []byte("first"))
	})

	blob := h.git("", "rev-parse", Ref+":"+pathOf(s.key, first))
	h.git("", "read-tree", Ref)
	h.git("100644 "+blob+"\t"+pathOf(s.key, second)+"\n", "update-index", "--add", "--index-info")
	h.git("", "update-ref", Ref, h.git("", "commit-tree", "-m", "Copy a file", "-p", Ref, h.git("", "write-tree")))

	if read, err := h.read(h.open(ana), second); !fault.Is(err, fault.ProtocolViolation) {
		t.Errorf("the copy is read as %q: %v", read, err)
	}
}

func TestNestedTreesAreRefused(t *testing.T) {
	h := newHost(t)
	entry := "100644 blob " + h.git("x", "hash-object", "-w", "--stdin")
	for range fanOut + 1 {
		entry = "040000 tree " + h.git(entry+"\ta\n"+entry+"\tb\n", "mktree")
	}
	root := h.git(entry+"\tfiles\n100644 blob "+h.git(format, "hash-object", "-w", "--stdin")+"\t"+formatFile+"\n", "mktree")
	h.git("", "update-ref", Ref, h.git("", "commit-tree", "-m", "Repeat a tree", root))

	snapshot, err := h.open(nil).Snapshot(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := snapshot.Each("files", func(io.Reader) error { return nil }); !fault.Is(err, fault.ProtocolViolation) {
		t.Errorf("the error is %v", err)
	}
}
