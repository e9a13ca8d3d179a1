package objectstore_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/storetest"
)

// values is what a test has stored, in parts of 1 MB.
type values [][][]byte

// add stores another part. Small values stay in tables, the others go to blob files.
func (v *values) add(t *testing.T, db *objectstore.DB, size int) {
	t.Helper()
	random := rand.NewChaCha8([32]byte{byte(len(*v))})
	var part [][]byte
	must(t, write(t, db, func(b objectstore.Batch) error {
		for range 1 << 20 / size {
			data := make([]byte, size)
			_, _ = random.Read(data)
			part = append(part, data)
			if _, err := b.Put(objectstore.KindValue, data); err != nil {
				return err
			}
		}
		return nil
	}))
	*v = append(*v, part)
}

func read(db *objectstore.DB, value []byte) error {
	_, _, err := db.Get(objectstore.Sum(objectstore.KindValue, value)) // it checks the hash
	return err
}

func (v values) check(db *objectstore.DB) error {
	for _, part := range v {
		for i := 0; i < len(part); i += 1 + len(part)/50 {
			if err := read(db, part[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

func isCold(err error) bool { return fault.Shown(err) != nil && fault.Shown(err).ID == "AG0920" }

func onDisk(t *testing.T, fs vfs.FS) (n int64) {
	names, err := fs.List("store")
	must(t, err)
	for _, name := range names {
		if info, err := fs.Stat("store/" + name); err == nil && !strings.HasSuffix(name, ".log") {
			n += info.Size()
		}
	}
	return n
}

// tight is a machine that keeps almost nothing on its disk.
func tight(name string, b objectstore.Bucket) *objectstore.Remote {
	r := machine(name, b)
	r.Cache = 1
	return r
}

// chilled makes a store of some parts, all of them cold.
func chilled(t *testing.T, fs vfs.FS, b objectstore.Bucket, sizes ...int) (db *objectstore.DB, v values) {
	db, err := attach(fs, tight("one", b))
	must(t, err)
	for _, size := range sizes {
		v.add(t, db, size)
		must(t, db.Trim(t.Context()))
	}
	return db, v
}

// limited is a disk of 8 MB that nobody has told its limit.
type limited struct {
	vfs.FS
	t *testing.T
}

func (l limited) GetDiskUsage(string) (vfs.DiskUsage, error) {
	if _, err := l.Stat("store"); err != nil {
		return vfs.DiskUsage{TotalBytes: 8 << 20, AvailBytes: 8 << 20}, nil
	}
	return vfs.DiskUsage{TotalBytes: 8 << 20, AvailBytes: uint64(max(0, 8<<20-onDisk(l.t, l.FS)))}, nil
}

// TestMoreThanFitsOnTheDisk writes with one short process after the other. Nobody asks the store to drop anything.
func TestMoreThanFitsOnTheDisk(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	memory, disk := &storetest.Memory{}, vfs.NewMem()
	far := machine("one", memory)
	far.Cache = 2 << 20
	db, err := attach(disk, far)
	must(t, err)
	var v values
	for i := range 12 {
		v.add(t, db, []int{4000, 4000, 300}[i%3])
		must(t, db.Close())
		if n := onDisk(t, disk); n > 10<<20 {
			t.Fatalf("after %d MB, the disk has %d bytes", i+1, n)
		}
		db, err = openFar(disk, far)
		must(t, err)
	}
	for began := time.Now(); onDisk(t, disk) > 3<<20; { // a compaction may bring some back
		if must(t, db.Trim(t.Context())); time.Since(began) > 2*time.Minute {
			t.Fatalf("%d bytes stay on the disk", onDisk(t, disk))
		}
	}
	must(t, v.check(db))

	// A machine with a small disk takes what fits.
	small := limited{vfs.NewMem(), t}
	two, err := openFar(small, machine("two", memory))
	must(t, err)
	if n := onDisk(t, small); n > 8<<20 {
		t.Errorf("%d bytes were copied to a disk of 8 MB", n)
	}
	must(t, errors.Join(v.check(two), two.Close(), db.Close()))

	// All comes back, and then the store needs no bucket.
	db, err = objectstore.Open("store", objectstore.Options{FS: disk, ReadOnly: true, Remote: &objectstore.Remote{Bucket: memory}})
	must(t, err)
	must(t, errors.Join(db.Recall(t.Context()), db.Close()))
	db, err = objectstore.Open("store", objectstore.Options{FS: disk})
	must(t, err)
	must(t, errors.Join(v.check(db), db.Close()))
}

// moody is a bucket whose ranges can fail, or have other bytes.
type moody struct {
	objectstore.Bucket
	down, lies atomic.Bool
}

func (m *moody) Part(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	if m.down.Load() {
		return nil, errSilent
	}
	data, err := m.Bucket.Part(ctx, name, offset, length)
	if err == nil && m.lies.Load() && length > 1000 { // the list of hashes is right
		data[len(data)-1] ^= 1
	}
	return data, err
}

// TestColdReads: a read costs a range and not a file. A bucket that is down or lies makes an error that nobody can take for a
// missing object, and the read works when the bucket is well again.
func TestColdReads(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b := &moody{Bucket: &storetest.Memory{}}
	bill := &storetest.Bill{Bucket: b}
	db, v := chilled(t, vfs.NewMem(), bill, 4000, 4000, 4000, 300)
	for i, mood := range []*atomic.Bool{&b.down, &b.lies, &b.down} {
		value := v[[]int{0, 1, 3}[i]][100]
		mood.Store(true)
		err := read(db, value)
		var damaged *objectstore.CorruptError
		if i < 2 && !isCold(err) || errors.Is(err, objectstore.ErrNotFound) || errors.As(err, &damaged) {
			t.Errorf("read %d: %v", i, err)
		}
		mood.Store(false)
		must(t, read(db, value))
	}
	requests, received := bill.Requests(), bill.Received.Load()
	must(t, read(db, v[2][100]))
	if n, size := bill.Requests()-requests, bill.Received.Load()-received; n == 0 || n > 6 || size > 400<<10 {
		t.Errorf("one value cost %d requests and %d bytes", n, size)
	}
	must(t, db.Close())
}

// TestColdErasure erases a value of a cold file while others read. A follower whose objects went with it starts again.
func TestColdErasure(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	memory, disk, other := &storetest.Memory{}, vfs.NewMem(), vfs.NewMem()
	one, v := chilled(t, disk, memory, 4000, 4000, 4000)
	two, err := openFar(other, tight("two", memory))
	must(t, errors.Join(err, two.Close()))
	secret := v[0][0]
	v[0] = v[0][1:]
	found := func() (n int) {
		names, err := memory.List(t.Context(), "", "")
		must(t, err)
		for _, name := range names {
			data, err := memory.Get(t.Context(), name)
			must(t, err)
			n += bytes.Count(data, secret[100:132])
		}
		return n
	}
	if found() == 0 {
		t.Fatal("the test does not find what is there")
	}
	must(t, write(t, one, func(b objectstore.Batch) error { return b.Erase(objectstore.Sum(objectstore.KindValue, secret)) }))
	var readers sync.WaitGroup
	var done atomic.Bool
	readers.Go(func() {
		for !done.Load() {
			if err := v[2:].check(one); err != nil && !isCold(err) { // a read may outlast the object that it began with
				t.Error(err)
				return
			}
		}
	})
	err = one.Compact(t.Context())
	done.Store(true)
	readers.Wait()
	must(t, errors.Join(err, v.check(one), one.Close()))
	if n := found(); n > 0 || onDisk(t, disk) > 1<<20 {
		t.Errorf("the bucket has the erased value %d times, and the disk has %d bytes", n, onDisk(t, disk))
	}
	two, err = openFar(other, tight("two", memory))
	must(t, err)
	if err := read(two, secret); !errors.Is(err, objectstore.ErrNotFound) {
		t.Errorf("the follower and the erased value: %v", err)
	}
	must(t, errors.Join(v.check(two), two.Close()))
}

// slowToDelete is a bucket whose deletions arrive when the test says.
type slowToDelete struct {
	objectstore.Bucket
	holds bool
	names []string
}

func (s *slowToDelete) Delete(ctx context.Context, names ...string) error {
	if !s.holds {
		return s.Bucket.Delete(ctx, names...)
	}
	s.names = append(s.names, names...)
	return nil
}

// TestLateDeletionOfColdFiles: a machine takes the turn with cold files whose objects the first machine is just deleting. If the
// deletion comes after its base, the base must not need them. If it comes before, the machine starts again from the store.
func TestLateDeletionOfColdFiles(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, before := range []bool{false, true} {
		memory, disk := &storetest.Memory{}, vfs.NewMem()
		slow := &slowToDelete{Bucket: memory}
		one, v := chilled(t, vfs.NewMem(), slow, 4000, 4000)
		two, err := openFar(disk, tight("two", memory))
		must(t, err)
		slow.holds = true
		must(t, errors.Join(one.Compact(t.Context()), one.Close()))
		if !slices.ContainsFunc(slow.names, func(name string) bool { return strings.HasPrefix(name, "file/") }) {
			t.Fatal("the first machine deletes no file")
		}
		must(t, two.Close())
		two, err = openFar(disk, tight("two", memory))
		must(t, err)
		one, err = openFar(vfs.NewMem(), machine("one", slow))
		must(t, err)
		must(t, errors.Join(one.Take([]byte("by alice")), one.Rebase(t.Context()), one.Close())) // the same files, in other objects
		must(t, two.Take([]byte("by alice")))
		if before {
			must(t, errors.Join(memory.Delete(t.Context(), slow.names...), two.Close()))
			two, err = openFar(disk, tight("two", memory))
			must(t, err)
		}
		must(t, errors.Join(two.Trim(t.Context()), two.Trim(t.Context()), memory.Delete(t.Context(), slow.names...)))
		three, err := openFar(vfs.NewMem(), machine("three", memory))
		must(t, err)
		must(t, errors.Join(v.check(two), v.check(three), two.Close(), three.Close()))
	}
}

// TestForgedBase signs a base with the key of a stranger. The files in it name the rightful machine and its grant, and could say
// anything else.
func TestForgedBase(t *testing.T) {
	t.Parallel()
	b := &storetest.Memory{}
	first, mallory := machine("one", b), machine("mallory", b)
	one, err := attach(vfs.NewMem(), first)
	must(t, err)
	const name, start = "base/0000000000000001", len("aergo-store 1\n") + 4
	data, err := b.Get(t.Context(), name)
	must(t, err)
	header := data[start+64+4:][:binary.BigEndian.Uint32(data[start+64:])]
	copy(header[bytes.Index(header, first.Host):], mallory.Host)
	signature, err := mallory.Sign(sha256.Sum256(header))
	must(t, err)
	copy(data[start:], signature)
	b.Set(name, data)
	disk := vfs.NewMem()
	for range 2 { // the second time, the files are on the disk already
		if _, err := openFar(disk, machine("two", b)); !fault.Is(err, "AG0912") {
			t.Fatalf("the base of a stranger: %v", err)
		}
	}
	b.Set("base/ffffffffffffffff", data)
	must(t, errors.Join(one.Rebase(t.Context()), one.Close()))
	two, err := openFar(disk, machine("two", b))
	must(t, err)
	must(t, two.Close())
}

// TestForgedEntry lets a stranger sign the last entry: once in the name of the rightful machine, and once in his own.
func TestForgedEntry(t *testing.T) {
	t.Parallel()
	b, st := &storetest.Memory{}, story{1}
	first, mallory := machine("one", b), machine("mallory", b)
	one, err := attach(vfs.NewMem(), first)
	must(t, err)
	must(t, errors.Join(st.commit(one, 0), st.commit(one, 1), one.Close()))
	names, err := b.List(t.Context(), "log/", "")
	must(t, err)
	name, start := names[len(names)-1], len("aergo-store 1\n")+4
	whole, err := b.Get(t.Context(), name)
	must(t, err)
	for _, c := range []struct {
		named, signer *objectstore.Remote
	}{{first, first}, {first, mallory}, {mallory, mallory}} {
		data := bytes.Clone(whole)
		header := data[start+64+4:][:binary.BigEndian.Uint32(data[start+64:])]
		copy(header[bytes.Index(header, first.Host):], c.named.Host)
		signature, err := c.signer.Sign(sha256.Sum256(header))
		must(t, err)
		copy(data[start:], signature)
		b.Set(name, data)
		two, err := openFar(vfs.NewMem(), machine("two", b))
		if c.signer == first {
			must(t, err)
			must(t, errors.Join(st.check(two, 2, 2), two.Close()))
		} else if !fault.Is(err, "AG0912") {
			t.Fatalf("the entry of a stranger: %v", err)
		}
	}
}

// TestMendedFromAnotherCopy damages an entry after the machine that wrote it is lost. A follower that has read it mends the bucket.
func TestMendedFromAnotherCopy(t *testing.T) {
	t.Parallel()
	b, st := &storetest.Memory{}, story{1}
	one, err := attach(vfs.NewMem(), machine("one", b))
	must(t, err)
	must(t, errors.Join(st.commit(one, 0), st.commit(one, 1), st.commit(one, 2), one.Close()))
	two, err := openFar(vfs.NewMem(), machine("two", b))
	must(t, err)
	b.Set("log/0000000000000003", []byte("rot"))
	if _, err := openFar(vfs.NewMem(), machine("three", b)); !fault.Is(err, "AG0912") || !strings.Contains(err.Error(), "log/0000000000000003") {
		t.Fatalf("a damaged entry: %v", err)
	}
	must(t, errors.Join(two.Take([]byte("by alice")), two.Rebase(t.Context()), two.Close()))
	three, err := openFar(vfs.NewMem(), machine("three", b))
	must(t, err)
	must(t, errors.Join(st.check(three, 3, 3), three.Close()))
}
