package repo_test

import (
	"errors"
	"maps"
	"path/filepath"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/storetest"
	"github.com/aergo-git/aergo-git/repo"
)

// TestFilesReachTheNextMachine lets a second machine take over a ledger from its bucket. It has all files, stores more, and harms none of the first
// machine, which gets the ledger back.
func TestFilesReachTheNextMachine(t *testing.T) {
	tier.Slow(t)
	memory := &storetest.Memory{}
	at, o := repo.BucketConfig{Address: "the bucket"}, repo.Options{Bucket: func(string) (objectstore.Bucket, error) { return memory, nil }}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	first := begin(t, repo.Options{})
	must(first.put("", "/old", []byte("old")))
	must(first.Close())
	var err error
	first.Repository, err = repo.Attach(first.dir, at, first.key, o)
	must(err)
	must(first.put("", "/contract", []byte("We pay 100.")))
	must(first.Close())

	second := &story{T: t, key: first.key, dir: filepath.Join(t.TempDir(), "second")}
	second.Repository, err = repo.Restore(second.dir, at, objectstore.Hash{}, o)
	must(err)
	must(second.Node(second.key).TakeStore())
	got, err := second.folder("")
	if want := map[string]string{"/old": "old", "/contract": "We pay 100."}; err != nil || !maps.Equal(got, want) {
		t.Errorf("the second machine lacks files: %v %v", got, err)
	}
	if wanted, err := second.Ledger().WantedFiles(); err != nil || len(wanted) != 0 {
		t.Errorf("the second machine would fetch %d files, %v", len(wanted), err)
	}
	must(second.put("", "/copy", []byte("We pay 100.")))
	must(second.put("", "/new", []byte("new")))
	_, err = second.Collect(ctx, true, false)
	must(errors.Join(err, second.Close()))

	first.Repository, err = repo.Open(first.dir, o)
	must(err)
	must(first.Node(first.key).TakeStore())
	_, err = first.Collect(ctx, true, false)
	must(err)
	must(first.put("", "/new", []byte("newer")))
	got, err = first.folder("")
	want := map[string]string{"/old": "old", "/contract": "We pay 100.", "/copy": "We pay 100.", "/new": "newer"}
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("the first machine has lost files: %v %v", got, err)
	}
	must(first.Close())
}

// TestFilesMoveToAnotherBucket takes a ledger from one bucket to the next, of which somebody then deletes the files.
func TestFilesMoveToAnotherBucket(t *testing.T) {
	tier.Slow(t)
	buckets := map[string]*storetest.Memory{"old": {}, "new": {}}
	o := repo.Options{Bucket: func(name string) (objectstore.Bucket, error) { return buckets[name], nil }}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s := begin(t, repo.Options{})
	must(s.put("", "/contract", []byte("We pay 100.")))
	must(s.Close())
	for _, name := range []string{"old", "new"} {
		var err error
		s.Repository, err = repo.Attach(s.dir, repo.BucketConfig{Address: name}, s.key, o)
		must(err)
		must(s.Close())
		if name == "old" {
			must(repo.Detach(s.dir, true, repo.Options{}))
		}
	}
	reads := func(when string) {
		t.Helper()
		next := &story{T: t, key: s.key}
		var err error
		next.Repository, err = repo.Restore(t.TempDir(), repo.BucketConfig{Address: "new"}, objectstore.Hash{}, o)
		must(err)
		defer next.Close()
		if got, err := next.folder(""); err != nil || got["/contract"] != "We pay 100." {
			t.Errorf("%s, the next machine has %v, %v", when, got, err)
		}
	}
	reads("after the move")

	blobs, err := buckets["new"].List(ctx, "blob/", "")
	must(err)
	must(buckets["new"].Delete(ctx, blobs...))
	s.Repository, err = repo.Open(s.dir, o)
	must(err)
	must(s.Node(nil).RepairStore(ctx))
	must(s.Close())
	reads("after store mend")

	// A machine that never had the bytes leaves the bucket without them only on request.
	dir := t.TempDir()
	r, err := repo.Restore(dir, repo.BucketConfig{Address: "new"}, objectstore.Hash{}, o)
	must(err)
	must(r.Close())
	s.wants("AG0766", repo.Detach(dir, true, repo.Options{}))
	must(repo.Detach(dir, false, repo.Options{}))
	// It gets them from another copy, which reads them in the bucket.
	other := t.TempDir()
	r, err = repo.Restore(other, repo.BucketConfig{Address: "new"}, objectstore.Hash{}, o)
	must(err)
	must(r.Close())
	from, err := repo.OpenFolder(other, s.key, o)
	must(err)
	defer from.Close()
	r, err = repo.Open(dir, repo.Options{})
	must(err)
	defer r.Close()
	if did, err := r.Fetch(ctx, from, repo.FetchOptions{}); err != nil || did.Files != 1 {
		t.Errorf("%+v, %v", did, err)
	}
}
