package repo_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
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

// lastRequest is a bucket that kills this process at one of its requests.
type lastRequest struct {
	objectstore.Bucket
	mu   sync.Mutex
	left int
}

func (l *lastRequest) count() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.left--; l.left < 0 {
		if p, err := os.FindProcess(os.Getpid()); err == nil {
			_ = p.Kill()
		}
		select {}
	}
}

func (l *lastRequest) Create(ctx context.Context, name string, data []byte) error {
	l.count()
	return l.Bucket.Create(ctx, name, data)
}

func (l *lastRequest) List(ctx context.Context, prefix, after string) ([]string, error) {
	l.count()
	return l.Bucket.List(ctx, prefix, after)
}

// attachOrDie is the process of TestKilledInAttach.
func attachOrDie(t *testing.T, dir string, requests int) {
	fmt.Println("GO")
	r, err := repo.Attach(dir, repo.BucketConfig{Address: os.Getenv(crashFrom)}, keyOf("alice"), repo.Options{Bucket: func(at string) (objectstore.Bucket, error) {
		b, err := bucket.Open(at)
		return &lastRequest{Bucket: b, left: requests}, err
	}})
	if err == nil {
		err = r.Close()
	}
	if err != nil && !fault.Is(err, "AG0914") { // the process before was killed after the last step that counts
		t.Fatal(err)
	}
}

// TestKilledInAttach kills aergo store attach at its first request to the store, the next time at the second one, and so on.
// The next one goes on, until the ledger is there.
func TestKilledInAttach(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := begin(t, repo.Options{})
	s.deploy("", "journal", journal)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	address, kills := t.TempDir(), 0
	for ; ; kills++ {
		if _, ended := kill(t, time.Minute, crashMode+"=attach", crashDir+"="+s.dir, crashFrom+"="+address, fmt.Sprint(crashSeed, "=", kills)); ended {
			break
		}
	}
	if kills < 4 {
		t.Errorf("only %d kills: the test is too tame", kills)
	}
	o := repo.Options{Bucket: bucket.Open}
	var err error
	if s.Repository, err = repo.Open(s.dir, o); err != nil {
		t.Fatal(err)
	}
	s.call("", "journal", "add", args{"id": "after", "n": int64(1)})
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	other := &story{T: t, key: s.key, dir: filepath.Join(t.TempDir(), "other")}
	if other.Repository, err = repo.Restore(other.dir, repo.BucketConfig{Address: address}, s.Ledger().ID(), o); err != nil {
		t.Fatal(err)
	}
	other.whole("main")
	other.same("the entries there", other.lines("", "SELECT id FROM journal.entry"), []string{"after"})
	if err := other.Close(); err != nil {
		t.Fatal(err)
	}
}

// takeOver is a process of TestKilledMachinesAreReplaced: a machine that takes the ledger from the store, and writes until it
// is killed or replaced. Its time runs from its first acknowledged call; if its name begins with "early", from its start.
func takeOver(t *testing.T, dir, name string) {
	if strings.HasPrefix(name, "early") {
		fmt.Println("GO")
	}
	o := repo.Options{Bucket: bucket.Open, Wait: time.Minute}
	r, err := repo.Open(dir, o)
	if fault.Is(err, "AG0204") { // an empty machine
		r, err = repo.Restore(dir, repo.BucketConfig{Address: os.Getenv(crashFrom), Cache: rand.Int64N(2)}, objectstore.Hash{}, o)
	}
	if lostRace(err) {
		return
	}
	if err != nil {
		t.Fatal(err)
	}
	key := keyOf("alice")
	if err = r.Node(key).TakeStore(); err == nil {
		fmt.Println("ACK taken")
	}
	var working sync.Once
	var callers sync.WaitGroup
	if err == nil && rand.IntN(5) == 0 { // the kill may hit a base, the dropping of files, or the deletion of old objects
		callers.Go(func() { _ = r.Ledger().Store().Trim(ctx) })
	}
	for c := range 3 {
		callers.Go(func() {
			for i := 0; err == nil; i++ {
				id := fmt.Sprintf("%s.%d.%d", name, c, i)
				_, err := r.Call(ctx, key, entry("", id, 1))
				if lostRace(err) {
					return
				}
				if err != nil {
					t.Errorf("machine %s: %v", name, err)
					return
				}
				fmt.Println("ACK", id)
				working.Do(func() { fmt.Println("GO") })
				time.Sleep(time.Duration(rand.IntN(40)) * time.Millisecond)
			}
		})
	}
	callers.Wait()
	if err != nil && !lostRace(err) {
		t.Errorf("machine %s takes over: %v", name, err)
	}
	if err := r.Close(); err != nil && !lostRace(err) {
		t.Error(err)
	}
}

// lostRace tells whether a machine has failed because of the network, or because another machine has gone on meanwhile.
func lostRace(err error) bool {
	f := fault.Shown(err)
	return errors.Is(err, objectstore.ErrReplaced) || f != nil && slices.Contains([]string{"AG0910", "AG0911", "AG0920"}, f.ID)
}

// TestKilledMachinesAreReplaced kills the machine that writes a ledger, under load, and another one takes over from the
// store. Often the first one is still alive then and does not know. Some machines come back with what they had on their
// disk. No acknowledged call is lost, and there is one line.
//
// AERGO_KILLS is how many machines are killed under load. Then the store is an S3 engine behind a bad network.
func TestKilledMachinesAreReplaced(t *testing.T) {
	tier.Slow(t)
	address, kills := t.TempDir(), 4
	spoil := func() {}
	if n, err := strconv.Atoi(os.Getenv("AERGO_KILLS")); err == nil {
		address, kills = storetest.Engine(t)+"/books", n
		spoil = func() { storetest.Proxy(t, seed.New(t), 2) }
	}
	rng := rand.New(rand.NewPCG(seed.New(t), 3))
	s := begin(t, repo.Options{})
	s.deploy("", "journal", journal)
	id := s.Ledger().ID()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	o := repo.Options{Bucket: bucket.Open}
	first, err := repo.Attach(s.dir, repo.BucketConfig{Address: address}, s.key, o)
	if err != nil {
		t.Fatal(err)
	}
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}

	direct, err := bucket.Open(address)
	if err != nil {
		t.Fatal(err)
	}
	o.Bucket = func(string) (objectstore.Bucket, error) { return direct, nil }
	spoil()

	const disks = 3
	free := make(chan string, disks)
	for i := range disks {
		free <- filepath.Join(t.TempDir(), fmt.Sprint("disk", i))
	}
	acknowledged, took, killed, early := map[string]bool{}, 0, 0, 0
	var mu sync.Mutex // guards them
	var running sync.WaitGroup
	// look waits until all machines are dead, and reads what the store has from an empty one.
	look := func(round int, full bool) {
		running.Wait()
		last := &story{T: t, key: s.key, dir: filepath.Join(t.TempDir(), "look")}
		var err error
		if last.Repository, err = repo.Restore(last.dir, repo.BucketConfig{Address: address}, id, o); err != nil {
			t.Fatalf("round %d: %v", round, err)
		}
		there := map[string]bool{}
		for _, name := range strings.Fields(last.query("", "SELECT id FROM journal.entry")) {
			there[name] = true
		}
		for name := range acknowledged {
			if !there[name] {
				t.Fatalf("round %d: call %s was acknowledged and is lost", round, name)
			}
		}
		last.whole("main")
		_, err = last.Verify(ctx, audit.Options{Full: full})
		if err := errors.Join(err, last.Close(), os.RemoveAll(last.dir)); err != nil {
			t.Fatalf("round %d: %v", round, err)
		}
		t.Logf("%d machines started, %d took over, %d killed under load and %d before; %d calls acknowledged, %d there", round, took, killed, early, len(acknowledged), len(there))
	}
	round := 0
	tame := func() bool {
		mu.Lock()
		defer mu.Unlock()
		return killed < kills || took < 2 || len(acknowledged) < took
	}
	more := func() bool {
		if !tame() {
			running.Wait() // the machines that still run count too
		}
		return tame() && round < 50*kills
	}
	for until := time.Now().Add(soak()); (time.Now().Before(until) || more()) && !t.Failed(); round++ {
		if round%100 == 99 {
			look(round, false)
		}
		dir := <-free
		if rng.IntN(3) == 0 {
			if err := os.RemoveAll(dir); err != nil {
				t.Fatal(err)
			}
		}
		name, after := fmt.Sprint("m", round), time.Duration(rng.IntN(150))*time.Millisecond
		if rng.IntN(8) == 0 { // it dies while it reads the store, or takes the turn
			name = fmt.Sprint("early", round)
		}
		dead := make(chan struct{})
		running.Go(func() {
			defer func() { free <- dir }()
			defer close(dead)
			acked, ended := kill(t, after, crashMode+"=take", crashDir+"="+dir, crashFrom+"="+address, crashSeed+"="+name)
			mu.Lock()
			defer mu.Unlock()
			if !ended && len(acked) > 1 {
				killed++
			} else if !ended {
				early++
			}
			for _, id := range acked {
				if id == "taken" {
					took++
				} else {
					acknowledged[id] = true
				}
			}
		})
		if rng.IntN(4) > 0 { // otherwise the next machine races with this one
			<-dead
		}
	}
	look(round, true)
	if tame() {
		t.Errorf("%d machines took over: the test is too tame", took)
	}
}
