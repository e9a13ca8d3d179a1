package repo_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/objectstore/storetest"
	"github.com/aergo-git/aergo-git/repo"
)

// TestMachinesReplaceEachOther keeps a ledger in a bucket behind a bad network. Again and again a new machine takes over
// under load, while the one before does not know it and goes on. No acknowledged call is lost, and there is one line.
func TestMachinesReplaceEachOther(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	seed := seed.New(t)
	memory := &storetest.Memory{}
	replaceMachines(t, seed, 12, func(round int) objectstore.Bucket { return storetest.NewFaulty(memory, seed+uint64(round), 8) })
}

// TestMachinesReplaceEachOtherOnS3 is the same story with a real engine. A proxy spoils the requests.
func TestMachinesReplaceEachOtherOnS3(t *testing.T) {
	tier.Slow(t)
	address, seed := storetest.Engine(t)+"/books", seed.New(t)
	sound, err := bucket.Open(address)
	if err != nil {
		t.Fatal(err)
	}
	spoiled := storetest.Proxy(t, seed, 5)
	b, err := bucket.Open(address)
	if err != nil {
		t.Fatal(err)
	}
	replaceMachines(t, seed, 3, func(round int) objectstore.Bucket {
		if round == 0 {
			return sound
		}
		return b
	})
	if spoiled() == 0 {
		t.Error("the proxy has spoiled no request")
	}
}

func replaceMachines(t *testing.T, seed uint64, rounds int, reach func(round int) objectstore.Bucket) {
	rng := rand.New(rand.NewPCG(seed, 9))
	round := 0
	o := repo.Options{Bucket: func(string) (objectstore.Bucket, error) { return reach(round), nil }}
	network := func(err error) bool { return fault.Is(err, "AG0911") }
	s := begin(t, repo.Options{})
	s.deploy("", "journal", journal)
	id := s.Ledger().ID()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	// Attach needs a network; without an answer the user tries again, elsewhere.
	first, err := repo.Attach(s.dir, repo.BucketConfig{Address: "the bucket"}, s.key, repo.Options{Bucket: func(string) (objectstore.Bucket, error) {
		if f, ok := reach(0).(*storetest.Faulty); ok {
			return f.Bucket, nil
		}
		return reach(0), nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	acknowledged := map[string]bool{}
	var busy sync.WaitGroup
	work := func(r *repo.Repository, round int) {
		var callers sync.WaitGroup
		for c := range 3 {
			callers.Go(func() {
				for i := range 25 {
					name := fmt.Sprintf("%d.%d.%d", round, c, i)
					_, err := r.Call(ctx, s.key, entry("", name, 1))
					switch {
					case err == nil:
						mu.Lock()
						acknowledged[name] = true
						mu.Unlock()
					case fault.Is(err, "AG0910"):
						return // another machine writes
					case !network(err):
						var conflict *objectstore.ConflictError
						if !errors.As(err, &conflict) {
							t.Errorf("round %d: %v", round, err)
							return
						}
					}
				}
			})
		}
		callers.Wait()
		if err := r.Close(); err != nil {
			t.Errorf("round %d: %v", round, err)
		}
	}
	busy.Go(func() { work(first, 0) })
	dirs := []string{s.dir}
	slowest := time.Duration(0)
	for round = 1; round <= rounds; round++ {
		time.Sleep(time.Duration(20+rng.IntN(80)) * time.Millisecond)
		began := time.Now()
		dir := filepath.Join(t.TempDir(), fmt.Sprint("machine", round))
		r, err := repo.Restore(dir, repo.BucketConfig{Address: "the bucket"}, id, o)
		if err == nil {
			if err = r.Node(s.key).TakeStore(); err != nil {
				err = errors.Join(err, r.Close())
			}
		}
		if network(err) || fault.Is(err, "AG0910") {
			continue
		}
		if err != nil {
			t.Fatalf("round %d: %v", round, err)
		}
		slowest = max(slowest, time.Since(began))
		dirs = append(dirs, dir)
		own := round
		busy.Go(func() { work(r, own) })
	}
	busy.Wait()
	last := &story{T: t, key: s.key, dir: filepath.Join(t.TempDir(), "last")}
	for range 20 {
		if last.Repository, err = repo.Restore(last.dir, repo.BucketConfig{Address: "the bucket"}, id, o); !network(err) {
			break
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	there := map[string]bool{}
	for _, name := range strings.Fields(last.query("", "SELECT id FROM journal.entry")) {
		there[name] = true
	}
	for name := range acknowledged {
		if !there[name] {
			t.Errorf("call %s was acknowledged and is lost", name)
		}
	}
	last.whole("main")
	if _, err := last.Verify(context.Background(), audit.Options{Full: true}); err != nil {
		t.Error(err)
	}
	t.Logf("%d machines, %d calls acknowledged, %d there; a new machine wrote after %v at most", len(dirs), len(acknowledged), len(there), slowest.Round(time.Millisecond))
	if len(dirs) < rounds/3 || len(acknowledged) < rounds {
		t.Error("the test is too tame")
	}
	if err := last.Close(); err != nil {
		t.Error(err)
	}
	// Each machine that was replaced finds the one line when it comes back.
	for _, dir := range dirs[max(0, len(dirs)-3):] {
		r, err := repo.Open(dir, repo.Options{Bucket: func(string) (objectstore.Bucket, error) { return reach(0), nil }})
		if network(err) {
			continue
		}
		if err != nil {
			t.Errorf("opening %s again: %v", dir, err)
			continue
		}
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	}
}

func TestOperationsOnAMissingStore(t *testing.T) {
	t.Parallel()
	s := begin(t, repo.Options{})
	if err := s.Node(s.key).TakeStore(); !errors.Is(err, repo.ErrNoStore) {
		t.Errorf("TakeStore: %v", err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}

	if _, err := repo.SetCache(ctx, s.dir, 0, repo.Options{}); !errors.Is(err, repo.ErrNoStore) {
		t.Errorf("SetCache: %v", err)
	}
	if err := repo.Detach(s.dir, true, repo.Options{}); !errors.Is(err, repo.ErrNoStore) {
		t.Errorf("Detach: %v", err)
	}
}

// TestReplacedMachineCloses has a machine that would store a state at its end, and has been replaced. It has lost nothing.
func TestReplacedMachineCloses(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	memory := &storetest.Memory{}
	o, at := repo.Options{Bucket: func(string) (objectstore.Bucket, error) { return memory, nil }}, repo.BucketConfig{Address: "the bucket"}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s := begin(t, repo.Options{})
	s.deploy("", "journal", journal)
	must(s.Close())
	one, err := repo.Attach(s.dir, at, s.key, o)
	must(err)
	for i := range 501 {
		_, err := one.Call(ctx, s.key, entry("", fmt.Sprint(i), 1))
		must(err)
	}
	two, err := repo.Restore(filepath.Join(t.TempDir(), "two"), at, one.Ledger().ID(), o)
	must(err)
	must(errors.Join(two.Node(s.key).TakeStore(), one.Close(), two.Close()))
}

// TestErasureReachesTheBucket looks for the bytes themselves: random ones, which no compression changes.
func TestErasureReachesTheBucket(t *testing.T) {
	memory := &storetest.Memory{}
	o := repo.Options{Bucket: func(string) (objectstore.Bucket, error) { return memory, nil }}
	s := begin(t, repo.Options{})
	s.deploy("", "people", `DIALECT 1;
CREATE TABLE person (id INTEGER PRIMARY KEY, picture BLOB);
CREATE ACTION add(:id INTEGER, :picture BLOB) PUBLIC AS BEGIN INSERT INTO person VALUES (:id, :picture); END;
CREATE ACTION remove(:id INTEGER) PUBLIC AS BEGIN DELETE FROM person WHERE id = :id; END;`)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(s.Close())
	var err error
	s.Repository, err = repo.Attach(s.dir, repo.BucketConfig{Address: "the bucket"}, s.key, o)
	must(err)
	picture := make([]byte, 4000)
	rng := rand.New(rand.NewPCG(1, 2))
	for i := range picture {
		picture[i] = byte(rng.Uint32())
	}
	found := func() (names []string) {
		all, err := memory.List(ctx, "", "")
		must(err)
		for _, name := range all {
			data, err := memory.Get(ctx, name)
			must(err)
			for at := 0; at+16 <= len(picture); at += 500 {
				if bytes.Contains(data, picture[at:at+16]) {
					names = append(names, name)
					break
				}
			}
		}
		return names
	}
	s.call("", "people", "add", args{"id": int64(1), "picture": picture})
	must(s.Ledger().Store().Rebase(ctx))
	s.call("", "people", "remove", args{"id": int64(1)})
	if len(found()) == 0 {
		t.Fatal("the test does not find what is there")
	}
	s.eraseRow(1)
	must(s.Close()) // it waits for the erasure
	if names := found(); len(names) > 0 {
		t.Errorf("the erased bytes are still in %s", names)
	}
}
