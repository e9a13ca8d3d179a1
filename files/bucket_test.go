package files

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/storetest"
)

// smallDisk has room for so many bytes of volumes. What Pebble writes does not count.
type smallDisk struct {
	vfs.FS
	total uint64
}

func (d smallDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	use := vfs.DiskUsage{TotalBytes: d.total}
	names, _ := d.List("files") // it may not be there yet
	for _, name := range names {
		if info, err := d.Stat("files/" + name); err == nil {
			use.UsedBytes += uint64(info.Size())
		}
	}
	use.AvailBytes = d.total - min(d.total, use.UsedBytes)
	return use, nil
}

// attached opens the store of a machine that is kept in a bucket.
func attached(t *testing.T, name string, on vfs.FS, b objectstore.Bucket, first bool) *machine {
	t.Helper()
	key := ed25519.NewKeyFromSeed([]byte(fmt.Sprintf("%-32s", name)))
	db, err := objectstore.Open("db", objectstore.Options{FS: on, Remote: &objectstore.Remote{
		Bucket: b, Name: "the test's bucket", Host: key.Public().(ed25519.PublicKey), New: first,
		Sign: func(id objectstore.Hash) ([]byte, error) { return ed25519.Sign(key, id[:]), nil },
		Check: func(host, signature []byte, id objectstore.Hash) error {
			if !ed25519.Verify(host, id[:], signature) {
				return errors.New("a bad signature")
			}
			return nil
		},
		Admit: func(*objectstore.DB, []byte, []byte) error { return nil },
	}})
	must(t, err)
	m := &machine{db: db, now: time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)}
	m.Store = New("files", on, db, func() time.Time { return m.now })
	m.grows = 3 << 20
	return m
}

// TestFilesInABucket tells of a machine whose disk is too small for its files, and of another one that goes on when the first one is lost.
func TestFilesInABucket(t *testing.T) {
	tier.Slow(t)
	r := rand.New(rand.NewPCG(1, 2))
	bucket, disk := &storetest.Memory{}, smallDisk{vfs.NewMem(), 100 << 20}
	m := start(t, disk)
	contents := map[objectstore.Hash][]byte{}
	write := func(m *machine, data []byte) objectstore.Hash {
		t.Helper()
		f, err := m.write(data)
		must(t, err)
		contents[f.Name] = data
		return f.Name
	}
	write(m, random(r, 5<<20)) // before the store gets a bucket
	must(t, m.db.Close())

	m = attached(t, "first", disk, bucket, true)
	must(t, m.db.Take([]byte("by the test")))
	must(t, m.Send(t.Context(), false))
	for range 12 {
		write(m, random(r, 5<<20))
	}
	secret := []byte("a secret of somebody, who wants it to go")
	hidden := write(m, secret)
	write(m, secret[:20])
	if use, _ := disk.GetDiskUsage(""); use.UsedBytes > 40<<20 {
		t.Errorf("the volumes have %d MB", use.UsedBytes>>20)
	}
	readAll := func(m *machine) {
		t.Helper()
		for name, want := range contents {
			if missing, err := m.Lacks(name); err != nil || len(missing) > 0 {
				t.Fatalf("%v is missing: %v", missing, err)
			}
			if got, err := m.read(name); err != nil || !bytes.Equal(got, want) {
				t.Fatalf("a file has %d bytes, want %d: %v", len(got), len(want), err)
			}
		}
	}
	readAll(m)

	// The first machine is lost. Another one has the files without their volumes.
	second := attached(t, "second", vfs.NewMem(), bucket, false)
	readAll(second)
	must(t, second.db.Take([]byte("by the test")))
	write(second, random(r, 1<<20))
	if _, err := m.write([]byte("too late")); err == nil {
		t.Error("the machine that was replaced still writes")
	}

	// What is erased goes from the bucket, and what nobody names, too.
	delete(contents, hidden)
	second.now = second.now.Add(2 * Unnamed)
	named := make([]objectstore.Hash, 0, len(contents))
	for name := range contents {
		if len(named) < len(contents)/2 {
			named = append(named, name)
		} else {
			delete(contents, name)
		}
	}
	for range 2 {
		_, err := second.Collect(t.Context(), func() (_, _ []objectstore.Hash, _ error) { return named, []objectstore.Hash{hidden}, nil }, false)
		must(t, err)
	}
	names, err := bucket.List(context.Background(), "", "")
	must(t, err)
	size, wanted := 0, 0
	for _, name := range names {
		data, err := bucket.Get(context.Background(), name)
		must(t, err)
		if bytes.Contains(data, secret) {
			t.Errorf("%s still has the secret", name)
		}
		if strings.HasPrefix(name, "blob/") {
			size += len(data)
		}
	}
	for _, data := range contents {
		wanted += len(data)
	}
	if size > wanted*2 {
		t.Errorf("the bucket has %d MB for %d MB", size>>20, wanted>>20)
	}
	readAll(second)
	must(t, second.db.Close())
	readAll(attached(t, "third", vfs.NewMem(), bucket, false))
}

// hangsUp is a bucket whose server closes the next connections.
type hangsUp struct {
	objectstore.Bucket
	next int
}

func (h *hangsUp) Part(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	if h.next > 0 {
		h.next--
		return nil, &url.Error{Op: "Get", URL: name, Err: io.EOF}
	}
	return h.Bucket.Part(ctx, name, offset, length)
}

// TestABucketKeepsWhatTheDiskLoses tells of a small disk that drops files, of a server that hangs up, and of a damaged sector.
func TestABucketKeepsWhatTheDiskLoses(t *testing.T) {
	tier.Slow(t)
	r := rand.New(rand.NewPCG(3, 4))
	bucket, disk := &hangsUp{Bucket: &storetest.Memory{}}, smallDisk{vfs.NewMem(), 74 << 20}
	m := attached(t, "first", disk, bucket, true)
	must(t, m.db.Take([]byte("by the test")))
	var all [][]byte
	reads := func(when string) {
		t.Helper()
		for i, want := range all {
			if got, err := m.read(ChunkID(want)); err != nil || !bytes.Equal(got, want) {
				t.Fatalf("%s: file %d has %d bytes, %v", when, i, len(got), err)
			}
		}
	}
	for range 50 { // somebody stores his whole folder again each day, and a new file, for which the disk has to drop old ones
		m.now = m.now.Add(24 * time.Hour)
		all = append(all, random(r, minChunk))
		w := m.NewWriter()
		for _, data := range all {
			_, err := w.Write(bytes.NewReader(data))
			must(t, err)
		}
		must(t, w.Flush())
	}
	reads("when the disk was full")

	bucket.next = 1000
	if _, err := m.read(ChunkID(all[0])); err == nil {
		t.Error("the file was on the disk")
	}
	bucket.next = 1
	reads("when the server hangs up once")

	volume, err := disk.OpenReadWrite(m.path(m.volume), vfs.WriteCategoryUnspecified)
	must(t, err)
	_, err = volume.WriteAt(make([]byte, minChunk), 0)
	must(t, errors.Join(err, volume.Close()))
	reads("when a sector is damaged")

	// Somebody deletes files in the bucket. What is only there is lost, but gc goes on.
	small, err := m.NewWriter().Write(strings.NewReader("small"))
	must(t, err)
	_, err = m.write(random(r, minChunk))
	must(t, err)
	second := attached(t, "second", vfs.NewMem(), bucket, false)
	must(t, second.db.Take([]byte("by the test")))
	blobs, err := bucket.List(t.Context(), "blob/", "")
	must(t, err)
	must(t, bucket.Delete(t.Context(), blobs...))
	const neighbour = "blob/log/0000000000000001" // of another ledger, which is kept in the folder blob
	must(t, bucket.Create(t.Context(), neighbour, []byte("entry")))
	second.now = m.now.Add(2 * Unnamed)
	_, err = second.Collect(t.Context(), func() (_, _ []objectstore.Hash, _ error) { return []objectstore.Hash{small.Name}, nil, nil }, false)
	must(t, err)
	if has, err := second.Has(small.Name); has || err != nil {
		t.Errorf("the next fetch does not bring what the bucket has lost: %v", err)
	}
	if _, err := bucket.Get(t.Context(), neighbour); err != nil {
		t.Errorf("gc has deleted an object of another ledger: %v", err)
	}
}
