package gitbridge

import (
	"bytes"
	"strings"
	"testing"

	"github.com/go-git/go-git/v5"
	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/filemode"
	"github.com/go-git/go-git/v5/plumbing/object"
	"github.com/go-git/go-git/v5/storage/memory"
)

// FuzzRequest reads what strangers send.
func FuzzRequest(f *testing.F) {
	id := strings.Repeat("0a", len(ID{}))
	for _, text := range []string{
		"0032want " + id + "\n00000032have " + id + "\n0009done\n", "0014command=ls-refs\n0001001bref-prefix refs/heads/0000",
		"000cdeepen 3000ddeepen -1000cdeepen 0", "0015filter blob:none\n", "0000000100020003fffe", "-001+001",
	} {
		f.Add([]byte(text), true)
	}
	f.Fuzz(func(t *testing.T, data []byte, second bool) {
		q, err := readRequest(bytes.NewReader(data), second)
		if err != nil {
			return
		}
		if q.depth < 0 || len(q.prefixes) > maxPrefixes+1 || len(q.exclude) > maxPrefixes || !q.filter.active && q.filter != (filter{}) {
			t.Errorf("%q is the request %+v", data, q)
		}
		if n := len(q.want) + len(q.have) + len(q.shallow); n*2*len(ID{}) > len(data) {
			t.Errorf("%d bytes name %d commits", len(data), n)
		}
	})
}

// FuzzNames gives files names by keys. Two rows must not share one, and no name may leave its folder.
func FuzzNames(f *testing.F) {
	f.Add("a", "A", "b", "")
	f.Add("_", "%5F", "", ",")
	f.Add("../x", "..", "한", strings.Repeat("x", 200))
	f.Fuzz(func(t *testing.T, a, b, c, d string) {
		one, other := nameOfPart([]any{a, b}), nameOfPart([]any{c, d})
		if (one == other) != (a == c && b == d) {
			t.Errorf("%q, %q and %q, %q are called %s and %s", a, b, c, d, one, other)
		}
		if single := nameOfPart([]any{a}); single == firstPart || strings.ContainsAny(single+one, "/\\\x00\n") || single[0] == '-' || len(single) > 255 {
			t.Errorf("%q is called %s", a, single)
		}
	})
}

// FuzzClone reads a commit whose files somebody has made up.
func FuzzClone(f *testing.F) {
	f.Add([]byte("header"), []byte("directory"), uint32(filemode.Regular), "Statement: AAAA\nSeal: AA==\n")
	f.Add([]byte{}, []byte{0x82, 0x41, 0, 0x41, 0}, uint32(filemode.Submodule), "")
	f.Fuzz(func(t *testing.T, header, directory []byte, mode uint32, tag string) {
		store := memory.NewStorage()
		put := func(k plumbing.ObjectType, data []byte) plumbing.Hash {
			o := store.NewEncodedObject()
			o.SetType(k)
			w, _ := o.Writer() // it is in memory
			_, _ = w.Write(data)
			id, err := store.SetEncodedObject(o)
			if err != nil {
				t.Fatal(err)
			}
			return id
		}
		tree := func(name string, mode filemode.FileMode, of plumbing.Hash) plumbing.Hash {
			o := store.NewEncodedObject()
			if err := (&object.Tree{Entries: []object.TreeEntry{{Name: name, Mode: mode, Hash: of}}}).Encode(o); err != nil {
				t.Skip("the fuzzer made a tree that no clone can have. Its other inputs are read, as in CI: ", err)
			}
			id, err := store.SetEncodedObject(o)
			if err != nil {
				t.Fatal(err)
			}
			return id
		}
		r, err := git.Init(store, nil)
		if err != nil {
			t.Fatal(err)
		}
		c := newClone(r.Storer)
		seen := map[plumbing.Hash]bool{}
		_ = c.directory(tree("000000.cbor", filemode.FileMode(mode), put(plumbing.BlobObject, directory)), seen, 2)
		_ = c.findMergeParts(tree("x", filemode.Dir, tree("header.cbor", filemode.FileMode(mode), put(plumbing.BlobObject, header))), seen)
		_, _ = headStatementIn(tag)
		if _, err := c.commit(put(plumbing.CommitObject, header), seen); err == nil {
			t.Error("a made-up commit is valid")
		}
	})
}
