package repo_test

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
)

// filesWith names the files below a folder that hold a text.
func filesWith(t *testing.T, disk vfs.FS, dir, text string) (files []string) {
	t.Helper()
	names, err := disk.List(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		path := disk.PathJoin(dir, name)
		if info, err := disk.Stat(path); err != nil {
			t.Fatal(err)
		} else if info.IsDir() {
			files = append(files, filesWith(t, disk, path, text)...)
			continue
		}
		f, err := disk.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		data, err := io.ReadAll(f)
		if err != nil {
			t.Fatal(err)
		}
		_ = f.Close() // it was only read
		if bytes.Contains(data, []byte(text)) {
			files = append(files, path)
		}
	}
	return files
}

// TestPowerFailsInErase stops the machine at each operation on the disk while a value is deleted. When the ledger is
// used again, no file keeps the value.
func TestPowerFailsInErase(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const secret = "Xaverl Ypsilon"
	seed := seed.New(t)
	rng := rand.New(rand.NewPCG(seed, 7))
	mem := vfs.NewCrashableMem()
	var mu sync.Mutex // Pebble writes from several goroutines
	var disks []*vfs.MemFS
	failing := false
	fail := func(on bool) {
		mu.Lock()
		defer mu.Unlock()
		failing = on
	}
	s := &story{T: t, key: keyOf("alice"), dir: t.TempDir()}
	var err error
	watched := errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
		mu.Lock()
		defer mu.Unlock()
		if failing && op.Kind.ReadOrWrite() == errorfs.OpIsWrite {
			disks = append(disks, mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: []int{0, 50, 100}[rng.IntN(3)], RNG: rng}))
		}
		return nil
	}))
	if s.Repository, err = repo.InitOn(watched, s.dir, s.key, fixed(seed)); err != nil {
		t.Fatal(err)
	}
	s.deploy("", "people", people)
	s.call("", "people", "add", args{"id": int64(2), "name": secret, "note": "x"})
	s.call("", "people", "rename", args{"id": int64(2), "name": "gone"})
	if err := errors.Join(s.Ledger().Store().Compact(ctx), s.Close()); err != nil { // otherwise only the log has it
		t.Fatal(err)
	}
	if s.Repository, err = repo.OpenOn(watched, s.dir, fixed(seed)); err != nil {
		t.Fatal(err)
	}
	fail(true)
	s.eraseRow(2)
	fail(false)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	erased := 0
	for i, disk := range disks {
		if rng.IntN(3) > 0 {
			continue
		}
		if s.Repository, err = repo.OpenOn(disk, s.dir, fixed(seed+1)); err != nil {
			t.Errorf("operation %d of %d: %v", i, len(disks), err)
			continue
		}
		ids, err := s.Ledger().ErasedIDs()
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		if len(ids) == 0 {
			continue // the machine stopped before the directory said so
		}
		erased++
		if files := filesWith(t, disk, "/", secret); len(files) > 0 {
			t.Errorf("operation %d of %d: %v have the name", i, len(disks), files)
		}
	}
	t.Logf("%d operations, after %d of the tried ones the value was to go", len(disks), erased)
	if erased == 0 {
		t.Error("the test has not stopped the machine in the middle")
	}
}
