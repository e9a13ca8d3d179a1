package objectstore

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

func TestDamageNamesTheBlobFileThatAReadHasMet(t *testing.T) {
	dir := t.TempDir()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	db, err := Open(dir, Options{})
	check(err)
	b := db.NewBatch()
	id, err := b.Put(KindCode, bytes.Repeat([]byte("a long value "), 400))
	check(err)
	check(b.Commit())
	check(db.Close())

	blobs, err := filepath.Glob(filepath.Join(dir, "*.blob"))
	if err != nil || len(blobs) != 1 {
		t.Fatalf("the blob files are %v: %v", blobs, err)
	}
	data, err := os.ReadFile(blobs[0])
	check(err)
	data[10]++
	check(os.WriteFile(blobs[0], data, 0o600))

	db, err = Open(dir, Options{})
	check(err)
	defer db.Close()
	if found := db.Damage(); found != nil {
		t.Errorf("before the read: %v", found)
	}
	if _, _, err := db.Get(id); err == nil {
		t.Fatal("the read has succeeded")
	}
	if found := db.Damage(); found == nil || found.File != blobs[0] {
		t.Errorf("the damage is %v, and not in %s", found, blobs[0])
	}
}
