package objectstore_test

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/objectstore/storetest"
)

// machine is a machine with a key. All machines of a test may take turns, but mallory.
func machine(name string, b objectstore.Bucket) *objectstore.Remote {
	key := ed25519.NewKeyFromSeed([]byte(fmt.Sprintf("%-32s", name)))
	return &objectstore.Remote{
		Bucket: b, Name: "the test's bucket", Host: key.Public().(ed25519.PublicKey), Patience: time.Minute,
		Sign: func(id objectstore.Hash) ([]byte, error) { return ed25519.Sign(key, id[:]), nil },
		Check: func(host, signature []byte, id objectstore.Hash) error {
			if !ed25519.Verify(host, id[:], signature) {
				return errors.New("a bad signature")
			}
			return nil
		},
		Admit: func(_ *objectstore.DB, _, grant []byte) error {
			if string(grant) != "by alice" {
				return errors.New("nobody lets this machine write")
			}
			return nil
		},
	}
}

func openFar(fs vfs.FS, r *objectstore.Remote) (*objectstore.DB, error) {
	return objectstore.Open("store", objectstore.Options{FS: fs, NodeHash: nodeHash, Remote: r})
}

// attach opens a store whose bucket is new.
func attach(fs vfs.FS, r *objectstore.Remote) (*objectstore.DB, error) {
	first := *r
	first.New = true
	db, err := openFar(fs, &first)
	if err == nil {
		err = db.Take([]byte("by alice"))
	}
	return db, err
}

func TestRemote(t *testing.T) {
	tier.Slow(t)
	suite := func(t *testing.T, fresh func() objectstore.Bucket, behind bool) {
		runCommon(t, func(fs vfs.FS) (store, error) {
			r := machine("one", fresh())
			r.Behind = behind
			db, err := attach(fs, r)
			if err != nil {
				return nil, err
			}
			return db, nil
		})
	}
	memory := func() objectstore.Bucket { return &storetest.Memory{} }
	t.Run("memory", func(t *testing.T) { suite(t, memory, false) })
	t.Run("behind", func(t *testing.T) { suite(t, memory, true) })
	t.Run("faulty", func(t *testing.T) {
		suite(t, func() objectstore.Bucket { return storetest.NewFaulty(&storetest.Memory{}, 1, 20) }, false)
	})
	t.Run("folder", func(t *testing.T) { suite(t, func() objectstore.Bucket { return bucket.Folder(t.TempDir()) }, false) })
	t.Run("s3", func(t *testing.T) {
		address, n := storetest.Engine(t), 0
		storetest.Proxy(t, 1, 5)
		suite(t, func() objectstore.Bucket {
			n++
			b, err := bucket.Open(fmt.Sprint(address, "/", n))
			must(t, err)
			return b
		}, false)
	})
}

// TestAnotherMachineGoesOn loses a machine that is not quite dead.
func TestAnotherMachineGoesOn(t *testing.T) {
	b, st := &storetest.Memory{}, story{1}
	one, err := attach(vfs.NewMem(), machine("one", b))
	must(t, err)
	for i := range 5 {
		must(t, st.commit(one, i))
	}
	disk := vfs.NewMem()
	two, err := openFar(disk, machine("two", b))
	must(t, err)
	must(t, st.check(two, 5, 5))
	if err := st.commit(two, 5); !fault.Is(err, "AG0910") {
		t.Errorf("a machine without the turn writes: %v", err)
	}
	must(t, st.commit(one, 5))
	must(t, two.Take([]byte("by alice")))
	must(t, st.check(two, 6, 6))
	must(t, st.commit(two, 6))
	if err := st.commit(one, 6); !fault.Is(err, "AG0910") || one.Writable() == nil {
		t.Errorf("the first machine writes on: %v", err)
	}
	must(t, errors.Join(one.Close(), two.Close()))
	mallory, err := openFar(vfs.NewMem(), machine("mallory", b))
	must(t, err)
	must(t, mallory.Take([]byte("by himself")))
	must(t, errors.Join(st.commit(mallory, 7), mallory.Close()))
	two, err = openFar(disk, machine("two", b))
	must(t, err)
	far, err := two.BucketStatus()
	must(t, err)
	if !fault.Is(far.Refused, "AG0912") {
		t.Errorf("the turn of a stranger is accepted: %v", far.Refused)
	}
	must(t, errors.Join(st.check(two, 7, 7), two.Close()))
}

// TestEntriesGo checks that old entries are replaced by bases, that no object keeps deleted bytes, and that a machine
// that slept meanwhile neither writes nor is left behind.
func TestEntriesGo(t *testing.T) {
	b := &storetest.Memory{}
	diskOne, diskTwo := vfs.NewMem(), vfs.NewMem()
	one, err := attach(diskOne, machine("one", b))
	must(t, err)
	secret := bytes.Repeat([]byte("the name of a person "), 100)
	var id objectstore.Hash
	must(t, write(t, one, func(b objectstore.Batch) (err error) { id, err = b.Put(objectstore.KindValue, secret); return err }))
	late, err := openFar(vfs.NewMem(), machine("late", b)) // reads the secret, and follows
	must(t, err)
	two, err := openFar(diskTwo, machine("two", b))
	must(t, err)
	must(t, two.Take([]byte("by alice")))
	must(t, write(t, two, func(b objectstore.Batch) error { return b.Erase(id) }))
	must(t, two.Compact(t.Context()))
	names, err := b.List(t.Context(), "", "")
	must(t, err)
	if len(names) > 8 {
		t.Errorf("%d objects are left: %s", len(names), names)
	}
	other := &storetest.Memory{} // a machine that only reads objects finds no secret in them
	for _, name := range names {
		data, err := b.Get(t.Context(), name)
		must(t, errors.Join(err, other.Create(t.Context(), name, data)))
	}
	three, err := openFar(vfs.NewMem(), machine("three", other))
	must(t, err)
	if found, err := three.Has(id); found || err != nil {
		t.Error("the erased object is there", err)
	}
	// The number after the last entry of the first machine stays taken.
	if err := write(t, one, func(b objectstore.Batch) error { return b.SetRef("x", nil, []byte("1")) }); !fault.Is(err, "AG0910") {
		t.Errorf("a machine that slept writes: %v", err)
	}
	must(t, errors.Join(one.Close(), late.Close(), two.Close(), three.Close()))
	one, err = openFar(diskOne, machine("one", b)) // its entries are gone: it begins with the base
	must(t, err)
	if found, err := one.Has(id); found || err != nil {
		t.Error("the old machine keeps the erased object", err)
	}
	must(t, one.Close())
}

// TestSpoiledBucket damages each object in turn. A new machine must get everything or an error, and another one with a
// whole disk mends the bucket.
func TestSpoiledBucket(t *testing.T) {
	b, st := &storetest.Memory{}, story{3}
	one, err := attach(vfs.NewMem(), machine("one", b))
	must(t, err)
	large := make([]byte, 600_000) // its file is an object of its own
	rng := rand.New(rand.NewPCG(seed.New(t), 1))
	for i := range large {
		large[i] = byte(rng.Uint32())
	}
	must(t, write(t, one, func(b objectstore.Batch) error { _, err := b.Put(objectstore.KindValue, large); return err }))
	for i := range 6 {
		must(t, st.commit(one, i))
		if i == 3 {
			must(t, one.Rebase(t.Context()))
		}
	}
	names, err := b.List(t.Context(), "", "")
	must(t, err)
	told := 0
	for _, name := range names {
		whole, err := b.Get(t.Context(), name)
		must(t, err)
		spoiled := bytes.Clone(whole)
		spoiled[rng.IntN(len(spoiled))] ^= 1
		b.Set(name, spoiled)
		two, err := openFar(vfs.NewMem(), machine("two", b))
		if err != nil {
			told++
			if !fault.Is(err, "AG0912") {
				t.Errorf("%s is damaged: %v", name, err)
			}
		} else {
			must(t, errors.Join(st.check(two, 6, 6), two.Close()))
		}
		b.Set(name, whole)
	}
	if told < 3 {
		t.Errorf("only %d of %d damages were told", told, len(names))
	}
	files := 0
	for i, name := range names {
		if strings.HasPrefix(name, "file/") || i == len(names)-1 {
			b.Set(name, []byte("nothing"))
			files++
		}
	}
	if files < 2 {
		t.Error("no file is an object of its own")
	}
	must(t, one.Rebase(t.Context()))
	two, err := openFar(vfs.NewMem(), machine("two", b))
	must(t, err)
	must(t, errors.Join(st.check(two, 6, 6), two.Close(), one.Close()))
}

// TestMachinesComeAndGo lets machines replace one another, with a bad network and disks that lose what was not synced.
// The replaced ones do not know it and write on. There is one line, and it has all that was acknowledged.
func TestMachinesComeAndGo(t *testing.T) {
	seed := seed.New(t)
	r := rand.New(rand.NewPCG(seed, 5))
	memory := &storetest.Memory{}
	var mu sync.Mutex
	acknowledged := map[string]bool{}
	disks := make([]*vfs.MemFS, 4)
	first, err := attach(vfs.NewMem(), machine("0", memory))
	must(t, errors.Join(err, first.Close()))
	var busy sync.WaitGroup
	add := func(db *objectstore.DB, who string, n int) {
		for i := range n {
			name := fmt.Sprint(who, "-", i)
			old, err := db.Ref("line")
			if err != nil && !errors.Is(err, objectstore.ErrNotFound) { // the store is closed
				return
			}
			b := db.NewBatch()
			next := append(old, name+" "...)
			err = errors.Join(b.SetRef("line", old, next), b.SetRef("own/"+name, nil, []byte("1")), b.Commit(), b.Close())
			var conflict *objectstore.ConflictError
			if err == nil {
				mu.Lock()
				acknowledged[name] = true
				mu.Unlock()
			} else if fault.Is(err, "AG0910") {
				return
			} else if !errors.As(err, &conflict) && !fault.Is(err, "AG0911") && !strings.Contains(err.Error(), "closed") {
				t.Error(err)
				return
			}
		}
	}
	rounds := rounds(20)
	tame := func() bool { // on a slow machine, few writes fit into a round
		busy.Wait()
		return len(acknowledged) < rounds
	}
	for round := 0; round < rounds || tame() && round < rounds+100; round++ {
		n := r.IntN(len(disks))
		fs := vfs.NewCrashableMem()
		if disks[n] != nil && r.IntN(3) > 0 { // the machine comes back, else it is a new one
			fs = disks[n]
		}
		far := machine(fmt.Sprint(n), storetest.NewFaulty(memory, seed+uint64(round), 10))
		far.Patience = 300 * time.Millisecond
		db, err := openFar(fs, far)
		if err == nil {
			err = db.Take([]byte("by alice"))
		}
		if fault.Is(err, "AG0911") || fault.Is(err, "AG0910") { // the network; or another machine was quicker
			if db != nil {
				must(t, db.Close())
			}
			continue
		}
		must(t, err)
		for g := range 3 {
			busy.Go(func() { add(db, fmt.Sprintf("%d.%d", round, g), 12) })
		}
		time.Sleep(time.Duration(r.IntN(15)) * time.Millisecond)
		disks[n] = fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: r.IntN(101), RNG: rand.New(rand.NewPCG(seed, uint64(round)))})
		busy.Go(func() { // the process lives on for a while, as a ghost
			time.Sleep(50 * time.Millisecond)
			_ = db.Close()
		})
	}
	busy.Wait()
	db, err := openFar(vfs.NewMem(), machine("last", memory))
	must(t, err)
	line, err := db.Ref("line")
	must(t, err)
	there := map[string]bool{}
	for _, name := range strings.Fields(string(line)) {
		if there[name] {
			t.Errorf("%s is there twice", name)
		}
		there[name] = true
	}
	for name := range acknowledged {
		if !there[name] {
			t.Errorf("%s was acknowledged and is lost", name)
		}
	}
	if len(acknowledged) < rounds {
		t.Errorf("only %d writes in %d rounds: the test is too tame", len(acknowledged), rounds)
	}
	t.Logf("%d acknowledged, %d there", len(acknowledged), len(there))
	must(t, db.Close())
}

// listing runs a function once, when the bucket is first listed.
type listing struct {
	objectstore.Bucket
	first func()
}

func (l *listing) List(ctx context.Context, prefix, after string) ([]string, error) {
	if first := l.first; first != nil {
		l.first = nil
		first()
	}
	return l.Bucket.List(ctx, prefix, after)
}

func TestOnlyOneProcessRestores(t *testing.T) {
	t.Parallel()
	b, st, disk := &storetest.Memory{}, story{1}, vfs.NewMem()
	one, err := attach(vfs.NewMem(), machine("one", b))
	must(t, err)
	must(t, st.commit(one, 0))
	must(t, one.Close())
	var second error
	two, err := openFar(disk, machine("two", &listing{b, func() { _, second = openFar(disk, machine("two", b)) }}))
	if !errors.Is(second, objectstore.ErrLocked) {
		t.Errorf("opening during a restore: %v, want ErrLocked", second)
	}
	must(t, err)
	must(t, st.check(two, 1, 1))
	must(t, two.Close())
}

func TestLongListReachesTheBucket(t *testing.T) {
	tier.Slow(t)
	shared, list := bucket.Folder(t.TempDir()), objectstore.ListOf(drawLeaves(90, 100_000))
	one, err := attach(vfs.NewMem(), machine("one", shared))
	must(t, err)
	defer one.Close()
	put(t, one, func(b objectstore.Batch) error { return list.Put(b, objectstore.KindChangeList) })
	two, err := openFar(vfs.NewMem(), machine("two", shared))
	must(t, err)
	defer two.Close()
	_, _, err = two.Get(list.Root())
	must(t, err)
}
