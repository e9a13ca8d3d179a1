package encrypted

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/aergo-git/aergo-git/internal/base/agefile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/storetest"
)

var (
	ctx       = context.Background()
	errDenied = fault.New(fault.CannotDecrypt, "", "denied")

	alice, bob = newPerson(), newPerson()
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

type person struct {
	identity age.Identity
	line     string
}

func newPerson() person {
	key := must(keys.New(nil))
	return person{must(agefile.IdentityOf(key)), strings.TrimSpace(keys.PublicLine(key, ""))}
}

// replica returns a bucket that has no keys yet.
func (p person) replica(t testing.TB, inner objectstore.Bucket) *Bucket {
	return &Bucket{Inner: inner, Identity: p.identity, Denied: errDenied, Copy: filepath.Join(t.TempDir(), "keys")}
}

func begin(t testing.TB) (*Bucket, *storetest.Memory) {
	memory := &storetest.Memory{}
	b := alice.replica(t, memory)
	check(b.Init(ctx, []string{alice.line}))
	return b, memory
}

func pattern(size int) []byte {
	data := make([]byte, size)
	for i := range data {
		data[i] = byte(i % 251)
	}
	return data
}

func TestSuite(t *testing.T) {
	b, _ := begin(t)
	storetest.Bucket(t, b)
}

func TestLargeObjectsShareABuffer(t *testing.T) {
	b, _ := begin(t)
	sizes := map[string]int{"a": segmentSize, "b": 2 * segmentSize, "c": segmentSize + 1, "d": 3*segmentSize - 1}
	for name, size := range sizes {
		check(b.Create(ctx, name, pattern(size)))
	}
	for name, size := range sizes {
		if !bytes.Equal(must(b.Get(ctx, name)), pattern(size)) {
			t.Errorf("object %s has changed", name)
		}
	}
}

// The vectors were computed from the specification, with Python's cryptography.
func TestVectors(t *testing.T) {
	var vectors []struct {
		Key, Name, Header, SHA256 string
		Size                      int
	}
	check(json.Unmarshal(must(os.ReadFile("../../../testdata/vectors/encrypted-bucket.json")), &vectors))
	if len(vectors) == 0 {
		t.Fatal("there are no vectors")
	}
	for _, v := range vectors {
		h := newHeader(1, v.Size)
		copy(h[saltOffset:], must(hex.DecodeString(v.Header))[saltOffset:])
		sum := sha256.Sum256(must(newCipher(must(hex.DecodeString(v.Key)), h, v.Name)).seal(nil, pattern(v.Size)))
		if hex.EncodeToString(sum[:]) != v.SHA256 {
			t.Errorf("the format of %d bytes has changed", v.Size)
		}
	}
}

func TestRangesAtTheEdgesOfChunks(t *testing.T) {
	b, _ := begin(t)
	edges := []int64{0, 1, chunkSize - 1, chunkSize, chunkSize + 1, 2 * chunkSize, 3*chunkSize - 1}
	for _, size := range edges { // each object takes the name of the one before, whose header is cached
		data := pattern(int(size))
		check(errors.Join(b.Delete(ctx, "file/a"), b.Create(ctx, "file/a", data)))
		for i, from := range edges {
			for _, to := range edges[i:] {
				got, err := b.Part(ctx, "file/a", from, to-from)
				if (err == nil) != (to <= size) || err == nil && !bytes.Equal(got, data[from:to]) {
					t.Errorf("bytes %d to %d of %d: got %d, %v", from, to, size, len(got), err)
				}
			}
		}
	}
}

func TestEveryChangeOfAnObjectIsFound(t *testing.T) {
	b, memory := begin(t)
	check(errors.Join(b.Create(ctx, "log/1", pattern(2*chunkSize)), b.Create(ctx, "log/2", pattern(2*chunkSize))))
	good, second := must(memory.Get(ctx, "log/1")), headerSize+chunkSize+tagSize
	bad := [][]byte{
		nil, pattern(100), good[:headerSize], good[:second], append(slices.Clone(good), 0),
		slices.Concat(good[:headerSize], good[second:], good[headerSize:second]), must(memory.Get(ctx, "log/2")),
	}
	for i := range headerSize + 1 {
		flipped := slices.Clone(good)
		flipped[i] ^= 0x80
		bad = append(bad, flipped)
	}
	for i, object := range bad {
		memory.Set("log/1", object)
		if _, err := b.Get(ctx, "log/1"); !objectstore.IsAltered(err) {
			t.Errorf("change %d: %v", i, err)
		}
	}
	good[len(beforeVersion)]++
	memory.Set("log/1", good)
	if _, err := b.Get(ctx, "log/1"); !fault.Is(err, fault.NewerFormat) {
		t.Errorf("a later version: %v", err)
	}
}

func TestARemovedRecipientReadsOnlyEarlierObjects(t *testing.T) {
	writer, memory := begin(t)
	check(writer.Create(ctx, "log/1", []byte("early")))
	follower, bobs := alice.replica(t, memory), bob.replica(t, memory)
	must(follower.Get(ctx, "log/1"))
	if _, err := bobs.Get(ctx, "log/1"); !errors.Is(err, errDenied) {
		t.Fatalf("before bob is added: %v", err)
	}
	check(writer.Change(ctx, []string{bob.line + " bob@home"}, nil))
	must(bobs.Get(ctx, "log/1"))

	check(writer.Change(ctx, nil, []string{bob.line}))
	check(writer.Create(ctx, "log/2", []byte("late")))
	must(follower.Get(ctx, "log/2"))
	must(bobs.Get(ctx, "log/1"))
	if _, err := bobs.Get(ctx, "log/2"); !errors.Is(err, errDenied) {
		t.Errorf("after bob is removed: %v", err)
	}
	if names := must(memory.List(ctx, keysPrefix, "")); len(names) != 1 {
		t.Errorf("old key files are left: %v", names)
	}
}

func TestOnlyASuccessorReplacesTheKeyFile(t *testing.T) {
	writer, memory := begin(t)
	check(writer.Change(ctx, []string{bob.line}, nil))
	replayed, knownToBob := must(memory.Get(ctx, keyFileName(2))), writer.keys.Load().Keys[0]
	check(writer.Change(ctx, nil, []string{bob.line}))
	forge := func(number uint64, keys ...[]byte) []byte {
		f := keyFile{1, number, []string{alice.line, bob.line}, keys}
		return must(agefile.Encrypt(must(json.Marshal(f)), f.Recipients))
	}
	for i, file := range [][]byte{forge(10, knownToBob, newDataKey(), newDataKey()), forge(20, knownToBob), replayed, []byte("junk")} {
		memory.Set(keyFileName(10*uint64(i+1)), file)
		restarted := &Bucket{Inner: memory, Identity: alice.identity, Copy: writer.Copy}
		if _, err := restarted.Recipients(ctx); !fault.Is(err, fault.StoreDamaged) {
			t.Errorf("file %d: %v", i, err)
		}
		check(restarted.Repair(ctx))
		if got := must(alice.replica(t, memory).Recipients(ctx)); !slices.Equal(got, []string{alice.line}) {
			t.Errorf("after the repair of file %d: %v", i, got)
		}
	}
}

func TestInitReplacesOnlyItsOwnAttempt(t *testing.T) {
	_, memory := begin(t)
	if err := bob.replica(t, memory).Init(ctx, []string{bob.line}); !fault.Is(err, fault.StoreInUse) {
		t.Errorf("another ledger: %v", err)
	}
	check(alice.replica(t, memory).Init(ctx, []string{alice.line}))
}

func FuzzObject(f *testing.F) {
	b, memory := begin(f)
	data := pattern(40)
	check(b.Create(ctx, "log/1", data))
	f.Add(must(memory.Get(ctx, "log/1")), int64(3), int64(9))
	f.Fuzz(func(t *testing.T, object []byte, offset, length int64) {
		memory.Set("log/1", object)
		if got, err := b.Get(ctx, "log/1"); err == nil && !bytes.Equal(got, data) {
			t.Errorf("the object reads as %x", got)
		}
		if got, _ := b.Part(ctx, "log/1", offset, length); len(got) > 0 && !bytes.Equal(got, data[offset:][:length]) {
			t.Errorf("the part reads as %x", got)
		}
	})
}
