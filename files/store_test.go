package files

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// machine is a store on a disk in memory, with a clock.
type machine struct {
	*Store
	db  *objectstore.DB
	now time.Time
}

func start(t *testing.T, on vfs.FS) *machine {
	t.Helper()
	m, err := tryStart(on)
	must(t, err)
	return m
}

func tryStart(on vfs.FS) (*machine, error) {
	db, err := objectstore.Open("db", objectstore.Options{FS: on})
	if err != nil {
		return nil, err
	}
	m := &machine{db: db, now: time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)}
	m.Store = New("files", on, db, func() time.Time { return m.now })
	m.grows = 3 << 20
	return m, nil
}

// random returns bytes that cannot be compressed.
func random(r *rand.Rand, n int) []byte {
	var seed [32]byte
	binary.BigEndian.PutUint64(seed[:], r.Uint64())
	data := make([]byte, n)
	_, _ = rand.NewChaCha8(seed).Read(data) // it never fails
	return data
}

// write stores a file durably.
func (m *machine) write(data []byte) (Info, error) {
	w := m.NewWriter()
	f, err := w.Write(bytes.NewReader(data))
	if err == nil {
		err = w.Flush()
	}
	return f, err
}

func (m *machine) read(name objectstore.Hash) ([]byte, error) {
	f, err := m.Open(name)
	if err != nil {
		return nil, err
	}
	var all bytes.Buffer
	_, err = f.WriteTo(&all)
	return all.Bytes(), err
}

func (m *machine) collect(named, erased []objectstore.Hash) (Garbage, error) {
	return m.Collect(context.Background(), func() (_, _ []objectstore.Hash, err error) { return named, erased, nil }, false)
}

// TestCuts has the name of a file for ever: another version of the library must not cut elsewhere.
func TestCuts(t *testing.T) {
	data := make([]byte, 0, 6<<20)
	for sum := sha256.Sum256(nil); len(data) < cap(data); sum = sha256.Sum256(sum[:]) {
		data = append(data, sum[:]...)
	}
	for _, c := range []struct {
		size int
		want string
	}{{0, "c3641f8544d7c02f"}, {1000, "93f21afdad8a6c4c"}, {6 << 20, "819feff00576ad4b"}} {
		f, err := NameOf(bytes.NewReader(data[:c.size]))
		must(t, err)
		if f.Size != int64(c.size) || f.Name.String()[:16] != c.want {
			t.Errorf("%d bytes are named %s", f.Size, f.Name)
		}
	}
}

// TestFiles writes files of all sizes, and reads parts of them. A second version costs its change.
func TestFiles(t *testing.T) {
	tier.Slow(t)
	r := rand.New(rand.NewPCG(1, 2))
	m := start(t, vfs.NewMem())
	for _, size := range []int{0, 1, 100, 64 << 10, minChunk - 1, minChunk, minChunk + 1, 2 << 20, 9 << 20} {
		data := random(r, size)
		f, err := m.write(data)
		must(t, err)
		if again, err := NameOf(bytes.NewReader(data)); err != nil || again != f || f.Size != int64(size) {
			t.Errorf("%d bytes: %v and %v %v", size, f, again, err)
		}
		if got, err := m.read(f.Name); err != nil || !bytes.Equal(got, data) {
			t.Errorf("%d bytes: %d come back, %v", size, len(got), err)
		}
		file, err := m.Open(f.Name)
		must(t, err)
		for range 20 {
			from := r.IntN(size + 1)
			part := make([]byte, r.IntN(size+2-from))
			n, err := file.ReadAt(part, int64(from))
			if want := data[from:min(size, from+len(part))]; !bytes.Equal(part[:n], want) || (err == io.EOF) != (n < len(part)) {
				t.Errorf("%d bytes from %d of %d: %d %v", len(part), from, size, n, err)
			}
		}
	}
	before, err := m.Size()
	must(t, err)
	data := random(r, 9<<20)
	_, err = m.write(data)
	must(t, err)
	middle, err := m.Size()
	must(t, err)
	f, err := m.write(slices.Concat(data[:5<<20], []byte("a word"), data[5<<20:]))
	must(t, err)
	after, err := m.Size()
	must(t, err)
	if after-middle > (middle-before)/2 {
		t.Errorf("a word more in %d bytes takes %d bytes", middle-before, after-middle)
	}
	if missing, err := m.Lacks(f.Name); err != nil || len(missing) > 0 {
		t.Errorf("missing %v %v", missing, err)
	}
	must(t, m.db.Close())
}

// TestDamage changes a byte on the disk. The reader learns it, and the next copy that arrives replaces the bytes.
func TestDamage(t *testing.T) {
	disk := vfs.NewMem()
	m := start(t, disk)
	data := random(rand.New(rand.NewPCG(3, 4)), 5000)
	f, err := m.write(data)
	must(t, err)
	volume, err := disk.OpenReadWrite(m.path(1), vfs.WriteCategoryUnspecified)
	must(t, err)
	_, err = volume.WriteAt([]byte{data[100] + 1}, needleHead+100)
	must(t, err)
	if _, err := m.read(f.Name); err == nil {
		t.Fatal("damaged bytes are read")
	}
	if missing, err := m.Lacks(f.Name); err != nil || len(missing) != 1 {
		t.Errorf("the damaged part is not missing: %v %v", missing, err)
	}
	_, err = m.write(data)
	must(t, err)
	if got, err := m.read(f.Name); err != nil || !bytes.Equal(got, data) {
		t.Errorf("the file is not mended: %v", err)
	}
	_, err = m.collect([]objectstore.Hash{f.Name}, nil)
	must(t, err)
	if size, err := m.Size(); err != nil || size != needleHead+5000 {
		t.Errorf("the damaged bytes stay: %d bytes, %v", size, err)
	}
	must(t, m.db.Close())
}

// story is a random history of a store: which files a caller has named, and erased.
type story struct {
	r      *rand.Rand
	files  map[objectstore.Hash][]byte // named by the caller, who has seen Flush return
	erased []objectstore.Hash
	last   []byte
}

// step writes, changes, forgets, erases or collects.
func (s *story) step(m *machine) error {
	m.now = m.now.Add(time.Duration(s.r.IntN(20)) * time.Hour)
	names := slices.SortedFunc(maps.Keys(s.files), func(a, b objectstore.Hash) int { return bytes.Compare(a[:], b[:]) })
	switch s.r.IntN(8) {
	case 0, 1, 2:
		s.last = random(s.r, s.r.IntN(1000))
	case 3:
		s.last = random(s.r, 1<<20+s.r.IntN(1<<20))
	case 4:
		if len(s.last) > 0 {
			at := s.r.IntN(len(s.last))
			s.last = slices.Concat(s.last[:at], []byte("new"), s.last[at:])
		}
	case 5:
		if len(names) > 0 {
			delete(s.files, names[s.r.IntN(len(names))])
		}
		return nil
	case 6:
		if len(names) > 0 {
			gone := names[s.r.IntN(len(names))]
			s.erased = append(s.erased, gone)
			delete(s.files, gone)
		}
		fallthrough
	default:
		_, err := m.collect(slices.Collect(maps.Keys(s.files)), s.erased)
		return err
	}
	f, err := m.write(s.last)
	if err == nil && !slices.Contains(s.erased, f.Name) {
		s.files[f.Name] = bytes.Clone(s.last)
	}
	return err
}

func (s *story) check(m *machine) error {
	for name, data := range s.files {
		if got, err := m.read(name); err != nil || !bytes.Equal(got, data) {
			return fmt.Errorf("file %s of %d bytes: %d bytes, %w", name.Short(), len(data), len(got), err)
		}
	}
	return nil
}

// TestStory compares random histories with a map of files.
func TestStory(t *testing.T) {
	tier.Slow(t)
	seed := seed.New(t)
	disk := vfs.NewMem()
	s := &story{r: rand.New(rand.NewPCG(seed, 1)), files: map[objectstore.Hash][]byte{}}
	m := start(t, disk)
	for range 60 {
		must(t, s.step(m))
		if s.r.IntN(10) == 0 {
			now := m.now
			must(t, m.db.Close())
			m = start(t, disk)
			m.now = now
		}
	}
	must(t, s.check(m))
	// Nothing is left of what was erased.
	all := slices.Collect(maps.Keys(s.files))
	for name := range s.files {
		_, err := m.collect(nil, all)
		must(t, err)
		names, err := disk.List("files")
		must(t, err)
		for _, volume := range names {
			f, err := disk.Open("files/" + volume)
			must(t, err)
			info, err := f.Stat()
			must(t, err)
			data := make([]byte, info.Size())
			if len(data) > 0 {
				_, err = f.ReadAt(data, 0)
				must(t, err)
			}
			if bytes.Contains(data, name[:]) {
				t.Errorf("erased bytes of %s are in %s", name.Short(), volume)
			}
			must(t, f.Close())
		}
	}
	must(t, m.db.Close())
}

// TestCrash stops the machine at many moments. Every file whose Flush had returned must be there.
func TestCrash(t *testing.T) {
	tier.Slow(t)
	testFaults(t, false)
}

// TestDiskErrors lets the disk fail again and again. Every file whose Flush has succeeded is there, and the store goes on when the disk works again.
func TestDiskErrors(t *testing.T) {
	tier.Slow(t)
	testFaults(t, true)
}

func testFaults(t *testing.T, fails bool) {
	seed := seed.New(t)
	total := int64(400)
	for run := range uint64(8) {
		r := rand.New(rand.NewPCG(seed, run))
		at := r.Int64N(total)
		mem := vfs.NewCrashableMem()
		var ops atomic.Int64
		var disk *vfs.MemFS
		failing, hit := false, false
		s := &story{r: rand.New(rand.NewPCG(seed, run)), files: map[objectstore.Hash][]byte{}}
		var files map[objectstore.Hash][]byte // at the crash
		cfg := vfs.CrashCloneCfg{UnsyncedDataPercent: []int{0, 50, 100}[r.IntN(3)], RNG: r}
		fs := errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if len(op.Path) < 5 || op.Path[:5] != "files" {
				return nil
			}
			n := ops.Add(1) - 1
			if n == at && !fails {
				files, disk = maps.Clone(s.files), mem.CrashClone(cfg)
			}
			if failing && op.Kind != errorfs.OpFileClose && (n+at)%(30+at%30) <= int64(run%5) {
				hit = true
				return syscall.ENOSPC
			}
			return nil
		}))
		m := start(t, fs)
		for range 25 {
			before := maps.Clone(s.files)
			failing, hit = fails, false
			err := s.step(m)
			if failing = false; err != nil {
				if !fails {
					t.Fatal(err)
				}
				if !errors.Is(err, syscall.ENOSPC) {
					t.Errorf("run %d: the error does not tell of the full disk: %v", run, err)
				}
				for name := range before {
					if !slices.Contains(s.erased, name) {
						s.files[name] = before[name]
					}
				}
			}
			if hit { // now, because a later step may remove the file
				must(t, s.check(m))
			}
		}
		if fails {
			for range 5 { // the disk works again
				must(t, s.step(m))
			}
			must(t, s.check(m))
			must(t, m.db.Close())
			continue
		}
		must(t, m.db.Close())
		total = ops.Load()
		if disk == nil {
			continue
		}
		m = start(t, disk)
		after := &story{r: s.r, files: files}
		for _, gone := range s.erased {
			delete(after.files, gone)
		}
		if err := after.check(m); err != nil {
			t.Errorf("run %d, operation %d of %d: %v", run, at, total, err)
		}
		for range 5 { // it goes on
			must(t, after.step(m))
		}
		if err := after.check(m); err != nil {
			t.Errorf("run %d, after operation %d: %v", run, at, err)
		}
		must(t, m.db.Close())
	}
}

// FuzzList reads the list of a file from anybody.
func FuzzList(f *testing.F) {
	f.Add(List{{1, objectstore.Hash{1}}, {2, objectstore.Hash{2}}}.Encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		if l, err := DecodeList(data); err == nil && !bytes.Equal(l.Encode(), data) {
			t.Errorf("%x becomes %x", data, l.Encode())
		}
	})
}

// FuzzNeedle reads damaged bytes of a volume.
func FuzzNeedle(f *testing.F) {
	for _, data := range [][]byte{nil, []byte("abc"), bytes.Repeat([]byte("abc"), 100)} {
		needle, err := encodeNeedle(ChunkID(data), objectstore.KindChunk, data)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(needle)
	}
	f.Fuzz(func(t *testing.T, needle []byte) {
		if len(needle) < objectstore.HashSize {
			return
		}
		id := objectstore.Hash(needle[:objectstore.HashSize])
		if kind, data, err := decodeNeedle(id, needle); err == nil {
			if err := Check(id, kind, data); err != nil {
				t.Error(err)
			}
		}
	})
}
