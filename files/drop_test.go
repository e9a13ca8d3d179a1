package files

import (
	"bytes"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/objectstore"
)

func TestDrop(t *testing.T) {
	r, disk := rand.New(rand.NewPCG(1, 2)), vfs.NewMem()
	m := start(t, disk)
	m.grows = volumeSize // a small drop must rewrite the volume, too
	store := func(data []byte) objectstore.Hash {
		f, err := m.write(data)
		must(t, err)
		return f.Name
	}
	drop := func(name objectstore.Hash, keep ...objectstore.Hash) bool {
		dropped, err := m.Drop(t.Context(), []objectstore.Hash{name}, keep)
		must(t, err)
		return len(dropped) == 1
	}

	common, secret := random(r, 5<<20), random(r, 1000)
	old := store(slices.Concat(common, secret))
	upload := store(slices.Concat(common, random(r, 1000))) // nothing names it yet
	if drop(old) {
		t.Error("a file is dropped whose chunks were just written again")
	}
	m.now = m.now.Add(2 * usedFor)
	must(t, m.Fetch(old))
	if drop(old) {
		t.Error("a file is dropped that somebody reads")
	}

	m.now = m.now.Add(2 * Unnamed)
	parts, err := m.Parts(old)
	must(t, err)
	if !drop(old) {
		t.Fatal("the file stays")
	}
	if _, err := m.read(upload); err != nil {
		t.Errorf("the file that shares its chunks: %v", err)
	}
	names, err := disk.List("files")
	must(t, err)
	for _, name := range names {
		f, err := disk.Open("files/" + name)
		must(t, err)
		data, err := io.ReadAll(f)
		must(t, err)
		if bytes.Contains(data, secret) {
			t.Errorf("%s still has the dropped bytes", name)
		}
	}

	m.now = m.now.Add(2 * usedFor)
	chunk := parts[1]
	if !drop(upload, chunk) {
		t.Fatal("the second file stays")
	}
	if _, err := m.read(chunk); err != nil {
		t.Errorf("the kept file that is one of its chunks: %v", err)
	}
}
