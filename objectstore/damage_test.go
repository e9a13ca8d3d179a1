package objectstore_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
)

// fill makes a store with some MB in tables, blob files and a log, and returns its
// objects.
func fill(t *testing.T, fs vfs.FS) map[objectstore.Hash][]byte {
	t.Helper()
	held := map[objectstore.Hash][]byte{}
	r := rand.New(rand.NewPCG(1, 1))
	for round := range 3 {
		db, err := open(fs)
		if err != nil {
			t.Fatal(err)
		}
		b := db.NewBatch()
		for i := range 60 {
			data := make([]byte, []int{40, 2500}[i%2])
			for j := range data {
				data[j] = byte(r.Uint32())
			}
			h, err := b.Put(objectstore.KindValue, data)
			if err != nil {
				t.Fatal(err)
			}
			held[h] = data
		}
		if err := errors.Join(b.SetRef(fmt.Sprint("round", round), nil, []byte("x")), b.Commit(), b.Close(), db.Close()); err != nil {
			t.Fatal(err)
		}
	}
	return held
}

func readFile(t *testing.T, fs vfs.FS, name string) []byte {
	f, err := fs.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	data, err := io.ReadAll(f)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// copyStore copies the store's files and changes one of them.
func copyStore(t *testing.T, fs vfs.FS, changed string, change func([]byte) []byte) *vfs.MemFS {
	names, err := fs.List("store")
	if err != nil {
		t.Fatal(err)
	}
	to := vfs.NewMem()
	if err := to.MkdirAll("store", 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		data := readFile(t, fs, "store/"+name)
		if name == changed {
			data = change(data)
		}
		f, err := to.Create("store/"+name, vfs.WriteCategoryUnspecified)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := f.Write(data); err != nil {
			t.Fatal(err)
		}
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
	}
	return to
}

// soak returns how long these tests continue after their usual rounds.
func soak() time.Duration {
	d, _ := time.ParseDuration(os.Getenv("AERGO_SOAK"))
	return d
}

// rounds says how many rounds of n a test draws. A run with -short, as with the race detector, takes a tenth: it looks
// for races, which a few rounds show.
func rounds(n int) int {
	if testing.Short() {
		return n / 10
	}
	return n
}

// TestDamagedFiles damages, truncates or removes files of a store. Each time the store
// must report the damage or work as before. It must never panic, return wrong bytes or
// forget confirmed batches. The test does this for a closed store, and for a killed one
// with several logs.
func TestDamagedFiles(t *testing.T) {
	if testing.Short() {
		t.Skip("-short leaves this out, as the run under the race detector does: one goroutine damages one file after the other. It runs without -short, as in CI")
	}
	seed := seed.New(t)
	r := rand.New(rand.NewPCG(seed, 0))
	fs := vfs.NewCrashableMem()
	held := fill(t, fs)
	list := func(fs vfs.FS) []string {
		names, err := fs.List("store")
		if err != nil {
			t.Fatal(err)
		}
		return names
	}
	old := list(fs)
	flush := make(chan struct{}) // while flush is open, logs are not flushed into tables
	db, err := open(errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpCreate && slices.Contains([]string{".sst", ".blob"}, filepath.Ext(op.Path)) {
			<-flush
		}
		return nil
	})))
	if err != nil {
		t.Fatal(err)
	}
	logs := func() (n int) {
		for _, name := range list(fs) {
			if filepath.Ext(name) == ".log" && !slices.Contains(old, name) {
				n++
			}
		}
		return n
	}
	for i := 0; logs() < 3; i++ { // they hold many blocks of 32 KB
		b := db.NewBatch()
		data := bytes.Repeat([]byte{byte(i), byte(i >> 8)}, 125<<(i%8))
		h, err := b.Put(objectstore.KindValue, data)
		if err := errors.Join(err, b.Commit(), b.Close()); err != nil {
			t.Fatal(err)
		}
		held[h] = data
	}
	killed := fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: r})
	close(flush)
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	for how, fs := range map[string]*vfs.MemFS{"closed": fs, "killed": killed} {
		names := list(fs)
		newest := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name != "CONFIRMED" && slices.Contains(old, name) })
		noticed := map[string]int{}
		until := time.Now().Add(soak() / 4)
		for round := 0; round < 100 || time.Now().Before(until); round++ {
			from := newest
			if round%4 == 0 {
				from = names
			}
			name := from[r.IntN(len(from))]
			size, kind := len(readFile(t, fs, "store/"+name)), filepath.Ext(name)
			at, what := r.IntN(size+1), []string{"flipped", "flipped", "cut", "zeroed", "gone"}[r.IntN(5)]
			where := fmt.Sprintf("%s: %s %s at %d of %d", how, name, what, at, size)
			bad := copyStore(t, fs, name, func(data []byte) []byte {
				data = bytes.Clone(data)
				switch {
				case what == "cut":
					return data[:at]
				case what == "zeroed":
					clear(data[at:min(size, at+512)])
				case at < size:
					data[at] ^= byte(1 + r.IntN(255))
				}
				return data
			})
			if what == "gone" {
				if err := bad.Remove("store/" + name); err != nil {
					t.Fatal(err)
				}
			}
			if err := readAll(t, bad, held); err != nil {
				noticed[kind]++
				var corrupt *objectstore.CorruptError
				var lost *objectstore.LostError
				if errors.Is(err, objectstore.ErrNotFound) || !errors.As(err, &corrupt) && !errors.As(err, &lost) {
					t.Errorf("%s: this is not called damage: %v", where, err)
				}
				if what == "flipped" && (kind == ".sst" || kind == ".blob") && !strings.Contains(err.Error(), strings.TrimSuffix(name, kind)) {
					t.Errorf("%s: the file is not named: %v", where, err)
				}
			}
		}
		t.Logf("%s, newest %v, noticed: %v", how, newest, noticed)
		if how == "closed" && (noticed[".sst"] == 0 || noticed[".blob"] == 0) || how == "killed" && noticed[".log"] == 0 {
			t.Errorf("%s: no damage was noticed in some kind of file: the test is too tame", how)
		}
	}
}

// TestPowerCuts cuts the power with a random part of the unsynced pages on the disk. All
// confirmed batches must be there, and the store must not report damage. Half of the cuts
// happen while a log is written.
func TestPowerCuts(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	seed := seed.New(t)
	r := rand.New(rand.NewPCG(seed, 1))
	torn := 0
	until := time.Now().Add(soak() / 4)
	for round := 0; torn < rounds(200) || time.Now().Before(until); round++ {
		mem := vfs.NewCrashableMem()
		var disk *vfs.MemFS
		var ops, confirmed, then atomic.Int64
		at, file := r.Int64N(260), ""
		if round%2 == 0 {
			at, file = r.Int64N(25), ".log"
		}
		percent, cut := r.IntN(101), rand.New(rand.NewPCG(seed, uint64(round)+2)) // cut draws in another goroutine
		fs := errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind.ReadOrWrite() == errorfs.OpIsWrite && strings.HasSuffix(op.Path, file) && ops.Add(1)-1 == at {
				then.Store(confirmed.Load())
				disk = mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: cut})
			}
			return nil
		}))
		for range 4 {
			db, err := open(fs)
			if err != nil {
				t.Fatal(err)
			}
			for range 1 + r.IntN(4) {
				i := confirmed.Load()
				b := db.NewBatch()
				_, err := b.Put(objectstore.KindValue, bytes.Repeat([]byte{byte(i)}, 10+r.IntN(20_000)))
				if err := errors.Join(err, b.SetRef(fmt.Sprint(i), nil, []byte("x")), b.Commit(), b.Close()); err != nil {
					t.Fatal(err)
				}
				confirmed.Add(1)
			}
			if err := db.Close(); err != nil {
				t.Fatal(err)
			}
		}
		if disk == nil || then.Load() == 0 {
			continue
		}
		torn++
		db, err := open(disk)
		if err != nil {
			t.Fatalf("round %d, operation %d, %d %%: %v", round, at, percent, err)
		}
		for i := range then.Load() {
			if _, err := db.Ref(fmt.Sprint(i)); err != nil {
				t.Errorf("round %d, operation %d, %d %%: batch %d of %d: %v", round, at, percent, i, then.Load(), err)
			}
		}
		if err := db.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// readAll reads the objects up to the first error, in random order, and then all keys. It returns the first error.
// Wrong bytes fail the test.
func readAll(t *testing.T, fs vfs.FS, held map[objectstore.Hash][]byte) error {
	db, err := open(fs)
	if err != nil {
		return err
	}
	defer db.Close()
	var first error
	note := func(err error) {
		if first == nil {
			first = err
		}
	}
	for h, want := range held {
		_, got, err := db.Get(h)
		if err == nil && !bytes.Equal(got, want) {
			t.Errorf("object %s has other bytes", h)
		}
		if note(err); err != nil && soak() == 0 {
			break // at each read of a damaged block, Pebble tries all its bits to find one that has flipped
		}
	}
	_, err = db.Prefix("", 1<<20)
	note(err)
	note(db.Refs("", func(string, []byte) error { return nil }))
	return first
}

// TestTruncatedFiles checks that a truncated file is reported too.
func TestTruncatedFiles(t *testing.T) {
	fs := vfs.NewMem()
	held := fill(t, fs)
	names, err := fs.List("store")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		ext := filepath.Ext(name)
		if ext != ".sst" && ext != ".blob" {
			continue
		}
		bad := copyStore(t, fs, name, func(data []byte) []byte { return data[:len(data)/2] })
		if err := readAll(t, bad, held); err == nil {
			t.Errorf("nobody notices that half of %s is gone", name)
		}
	}
}

// TestLockedByAnotherProcess checks for ErrLocked, so that a command can wait for the
// other process.
func TestLockedByAnotherProcess(t *testing.T) {
	const variable = "OBJECTSTORE_TEST_HOLD"
	if dir := os.Getenv(variable); dir != "" {
		db, err := objectstore.Open(dir, objectstore.Options{})
		if err != nil {
			fmt.Println(err)
			return
		}
		fmt.Println("held")
		_, _ = io.ReadAll(os.Stdin) // until the parent closes it
		_ = db.Close()
		return
	}
	dir := t.TempDir()
	child := exec.Command(os.Args[0], "-test.run=^TestLockedByAnotherProcess$")
	child.Env = append(os.Environ(), variable+"="+dir)
	in, err := child.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := child.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	line := make([]byte, 4)
	if _, err := io.ReadFull(out, line); err != nil || string(line) != "held" {
		t.Fatalf("%q %v", line, err)
	}
	if _, err := objectstore.Open(dir, objectstore.Options{}); !errors.Is(err, objectstore.ErrLocked) {
		t.Errorf("%v, want ErrLocked", err)
	}
	if err := in.Close(); err != nil {
		t.Fatal(err)
	}
	if err := child.Wait(); err != nil {
		t.Fatal(err)
	}
	db, err := objectstore.Open(dir, objectstore.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
}

func TestReadOnly(t *testing.T) {
	fs := vfs.NewMem()
	if _, err := objectstore.Open("store", objectstore.Options{FS: fs, ReadOnly: true}); err == nil {
		t.Fatal("a store that is not there is opened for reading")
	}
	held := fill(t, fs)
	db, err := objectstore.Open("store", objectstore.Options{FS: fs, ReadOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	for h := range held {
		if _, _, err := db.Get(h); err != nil {
			t.Fatal(err)
		}
	}
	b := db.NewBatch()
	defer b.Close()
	if err := errors.Join(b.SetRef("a", nil, []byte("x")), b.Commit()); err == nil || errors.Is(err, objectstore.ErrStateUnknown) {
		t.Errorf("writing: %v", err)
	}
}

// TestNoNodeHash checks that a store without NodeHash can read everything except nodes.
func TestNoNodeHash(t *testing.T) {
	db, err := objectstore.Open("store", objectstore.Options{FS: vfs.NewMem()})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	b := db.NewBatch()
	defer b.Close()
	if _, err := b.Put(objectstore.KindLeaf, []byte("x")); err == nil || !strings.Contains(err.Error(), "NodeHash") {
		t.Error(err)
	}
}

// BenchmarkOpenClose measures how long a command needs for opening its store.
func BenchmarkOpenClose(b *testing.B) {
	for _, size := range []int{0, 20_000} {
		b.Run(fmt.Sprintf("%d objects", size), func(b *testing.B) {
			dir := b.TempDir()
			db, err := objectstore.Open(dir, objectstore.Options{NodeHash: nodeHash})
			if err != nil {
				b.Fatal(err)
			}
			batch := db.NewBatch()
			for i := range size {
				if _, err := batch.Put(objectstore.KindValue, bytes.Repeat([]byte{byte(i), byte(i >> 8)}, 1000)); err != nil {
					b.Fatal(err)
				}
			}
			if err := errors.Join(batch.Commit(), batch.Close(), db.Close()); err != nil {
				b.Fatal(err)
			}
			for b.Loop() {
				db, err := objectstore.Open(dir, objectstore.Options{NodeHash: nodeHash})
				if err != nil {
					b.Fatal(err)
				}
				if err := db.Close(); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// BenchmarkCommitBlock writes and syncs what a block needs: 30 nodes of 2 KB, a few small
// objects, one ref. It also reports the longest commit.
func BenchmarkCommitBlock(b *testing.B) {
	db, err := objectstore.Open(b.TempDir(), objectstore.Options{NodeHash: nodeHash})
	if err != nil {
		b.Fatal(err)
	}
	defer db.Close()
	r := rand.New(rand.NewPCG(1, 1))
	node := make([]byte, 2000)
	var old []byte
	var longest time.Duration
	n := 0
	for b.Loop() {
		n++
		batch := db.NewBatch()
		for range 30 {
			for j := 0; j < len(node); j += 4 {
				node[j] = byte(r.Uint32())
			}
			if _, err := batch.Put(objectstore.KindValue, node); err != nil {
				b.Fatal(err)
			}
		}
		ref := fmt.Append(nil, n)
		start := time.Now()
		if err := errors.Join(batch.SetRef("heads/main", old, ref), batch.Commit()); err != nil {
			b.Fatal(err)
		}
		longest = max(longest, time.Since(start))
		if err := batch.Close(); err != nil {
			b.Fatal(err)
		}
		old = ref
	}
	b.ReportMetric(float64(longest.Milliseconds()), "ms-longest")
}

func BenchmarkGet(b *testing.B) {
	fs := vfs.NewMem()
	db, err := open(fs)
	if err != nil {
		b.Fatal(err)
	}
	defer db.Close()
	batch := db.NewBatch()
	var ids []objectstore.Hash
	for i := range 10_000 {
		h, err := batch.Put(objectstore.KindValue, bytes.Repeat([]byte{byte(i), byte(i >> 8)}, 1000))
		if err != nil {
			b.Fatal(err)
		}
		ids = append(ids, h)
	}
	if err := errors.Join(batch.Commit(), batch.Close()); err != nil {
		b.Fatal(err)
	}
	i := 0
	b.Run("2 KB verified", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if _, _, err := db.Get(ids[i*7919%len(ids)]); err != nil {
				b.Fatal(err)
			}
			i++
		}
	})
	b.Run("absent", func(b *testing.B) {
		for b.Loop() {
			if _, err := db.Has(objectstore.Hash{byte(i), byte(i >> 8), 1}); err != nil {
				b.Fatal(err)
			}
			i++
		}
	})
}
