package repo_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// attic is a place for an archive, in memory.
type attic struct {
	name   string
	data   []byte
	stored func() // runs between writing and reading
}

func (a *attic) String() string { return a.name }

func (a *attic) Create(write func(io.Writer) error) error {
	if a.data != nil {
		return fs.ErrExist
	}
	var b bytes.Buffer
	err := write(&b)
	if a.data = b.Bytes(); a.stored != nil {
		a.stored()
	}
	return err
}

func (a *attic) Open() (io.ReadSeekCloser, error) {
	return struct {
		io.ReadSeeker
		io.Closer
	}{bytes.NewReader(a.data), io.NopCloser(nil)}, nil
}

func (a *attic) source() repo.Source {
	file, _ := a.Open()
	return repo.ReadBundle(file)
}

func (s *story) archive(before string, to *attic) repo.Archived {
	s.Helper()
	did, err := s.Archive(ctx, s.key, before, to, true)
	if err != nil {
		s.Fatal(err)
	}
	return did
}

// fetchAll fetches, and expects that all branches move.
func (s *story) fetchAll(from repo.Source, f repo.FetchOptions) {
	s.Helper()
	if did, err := s.Fetch(ctx, from, f); err != nil || did.Err() != nil {
		s.Fatal(err, did.Err())
	}
}

// verifyExcept verifies in full, and expects no other gaps.
func (s *story) verifyExcept(gaps audit.Gaps) {
	s.Helper()
	if _, err := audit.Accept(ctx, s.Ledger(), s.verify(), gaps); err != nil {
		s.Fatal(err)
	}
}

func (s *story) asSource() repo.Source { return liar{from: s.Node(s.key), key: publicOf(s.key)} }

// Branches merge each other while their producer archives. A replica with the full history judges all new blocks.
func TestArchiveWhileMerging(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	rng := rand.New(rand.NewPCG(seed.New(t), 16))
	s := begin(t, fixed(161).Losing(nil))
	s.deploy("", "people", people)
	s.branch("eu")
	names, rows, last := []string{"main", "eu"}, map[string][]int64{}, int64(0)
	live := func(steps int) {
		for range steps {
			i := rng.IntN(2)
			switch on := names[i]; {
			case rng.IntN(4) == 0:
				if _, err := s.Merge(ctx, s.key, names[1-i], repo.MergeOptions{Into: on, Consistent: rng.IntN(2) == 0}); err != nil && !strings.HasPrefix(code(err), "AG07") {
					t.Fatal(err)
				}
				_ = s.AbortMerge(on) // most merges have no conflict
			case rng.IntN(8) == 0: // a replay will exclude one of these
				clash := args{"id": -rng.Int64N(1 << 40), "name": "twin", "note": ""}
				s.call("main", "people", "add", clash)
				s.call(names[1], "people", "add", clash)
			case len(rows[on]) > 0 && rng.IntN(2) == 0: // some blocks have equal changes
				s.call(on, "people", "rename", args{"id": rows[on][0], "name": fmt.Sprint("name ", rng.IntN(2))})
			default:
				last++
				rows[on] = append(rows[on], last)
				s.call(on, "people", "add", args{"id": last, "name": "somebody", "note": ""})
			}
		}
	}
	judge, _ := s.clone(s.key, s.asSource(), full)
	var archives []*attic
	live(10)
	for round := 0; len(archives) < 3; round++ {
		if err := s.DeleteBranch(names[1], true); err != nil {
			t.Fatal(err)
		}
		names[1] = fmt.Sprint("eu", round)
		s.branch(names[1])
		live(15)
		judge.fetchAll(s.asSource(), full)
		to := &attic{name: fmt.Sprint("attic-", len(archives)), stored: func() { live(3) }}
		if s.archive(fmt.Sprint("main~", rng.IntN(2)), to).Blocks > 0 {
			archives = append(archives, to)
		}
		s.collect(true, false)
		s.reopen(func(string) {})
		s.verifyExcept(audit.Gaps{Archived: true})
	}
	late, _ := s.clone(s.key, s.asSource(), full)
	live(10)
	auditor, _ := s.clone(s.key, archives[0].source(), full)
	for _, a := range archives[1:] {
		auditor.fetchAll(a.source(), full)
	}
	for _, c := range []*story{judge, auditor, late} {
		c.fetchAll(s.asSource(), full)
		c.verifyExcept(audit.Gaps{Archived: c == late})
		for _, name := range names {
			const q = "SELECT * FROM people.person ORDER BY id"
			if got, want := c.query(name, q), s.query(name, q); got != want {
				t.Errorf("%s has %s, want %s", name, got, want)
			}
		}
	}
	for _, i := range rng.Perm(len(archives)) {
		s.fetchAll(archives[i].source(), repo.FetchOptions{Unshallow: true})
	}
	s.verifyExcept(audit.Gaps{})
}

func TestDamagedArchiveRemovesNothing(t *testing.T) {
	t.Parallel()
	s := steady(begin(t, fixed(162)))
	s.deploy("", "people", people)
	s.call("", "people", "add", args{"id": int64(1), "name": "Annabel", "note": ""})
	s.call("", "people", "add", args{"id": int64(2), "name": "Bertram", "note": ""})
	for name, damage := range map[string]func([]byte) []byte{
		"cut off": func(b []byte) []byte { return b[:len(b)-1] },
		"changed": func(b []byte) []byte { return bytes.Replace(b, []byte("Annabel"), []byte("Annabal"), 1) },
	} {
		to := &attic{name: name}
		to.stored = func() { to.data = damage(to.data) }
		if _, err := s.Archive(ctx, s.key, "main", to, false); err == nil {
			t.Errorf("%s: the archive was accepted", name)
		}
	}
	s.verifyExcept(audit.Gaps{})
}

// What depends on archived blocks is refused, and the producer goes on.
func TestArchivedPastIsRefused(t *testing.T) {
	t.Parallel()
	s := begin(t, fixed(163).Losing(nil))
	s.deploy("", "people", people)
	once := repo.Call{Contract: "people", Action: "add", Args: args{"id": int64(1), "name": "Annabel", "note": ""}, IdempotencyKey: "once"}
	if _, err := s.Call(ctx, s.key, once); err != nil {
		t.Fatal(err)
	}
	offline, _ := s.clone(s.key, s.asSource(), full)
	offline.branch("old")
	offline.call("old", "people", "rename", args{"id": int64(1), "name": "offline"})
	for _, name := range []string{"first", "second", "third"} {
		s.call("", "people", "rename", args{"id": int64(1), "name": name})
	}
	to := &attic{name: "the-attic"}
	s.archive("main", to)
	_, retried := s.Call(ctx, s.key, once)
	_, reverted := s.Revert(ctx, s.key, "main~2", repo.RevertOptions{})
	fetched, err := s.Fetch(ctx, offline.asSource(), full)
	for i, err := range []error{retried, reverted, errors.Join(err, fetched.Err())} {
		if code(err) != branch.ShallowCode || !strings.Contains(err.Error(), to.name) {
			t.Errorf("case %d: %v", i, err)
		}
	}
	s.call("", "people", "rename", args{"id": int64(1), "name": "fourth"})
	s.fetchAll(to.source(), repo.FetchOptions{Unshallow: true})
	s.fetchAll(offline.asSource(), full)
}

// The state at the cut cannot be computed again, so an erasure takes the value out of it, and keeps the other rows.
func TestEraseFromTheStateOfAnArchive(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const secret = "Xaverl Ypsilon"
	s := begin(t, fixed(164).Losing(nil))
	s.deploy("", "people", people)
	long := strings.Repeat("long ", 2000) // such a value is an object of its own, which rows 2 and 3 share
	for id, row := range []args{{"name": secret, "note": ""}, {"name": secret, "note": long}, {"name": "twin", "note": long}, {"name": "twin", "note": long}, {"name": "last", "note": ""}} {
		row["id"] = int64(id)
		s.call("", "people", "add", row)
	}
	s.archive("main", &attic{name: "attic"})
	early, _ := s.clone(s.key, s.asSource(), full)
	for id := range int64(3) {
		s.call("", "people", "rename", args{"id": id, "name": "gone"})
		if e := s.eraseRow(id); e.Unread != 1 || len(e.Archives) != 1 {
			t.Errorf("%+v", e)
		}
	}
	early.fetchAll(s.asSource(), full)
	late, _ := s.clone(s.key, s.asSource(), full)
	for i, c := range []*story{s, early, late} {
		if stored, files := c.stored(secret), c.onDisk(secret); stored || len(files) > 0 {
			t.Errorf("replica %d: %v have the name, stored: %v", i, files, stored)
		}
		if got := c.query("main~3", "SELECT name FROM people.person WHERE id = 3"); got != "twin\n" {
			t.Errorf("replica %d: %q", i, got)
		}
		c.verifyExcept(audit.Gaps{Erased: true, Archived: true})
	}
}

// One lawful erasure does not excuse another missing value.
func TestOnlyRecordedErasuresAreAccepted(t *testing.T) {
	t.Parallel()
	s := begin(t, fixed(165))
	s.deploy("", "people", people)
	var added repo.Result
	for id, name := range []string{"Annabel", "Bertram"} {
		added = s.call("", "people", "add", args{"id": int64(id), "name": name, "note": ""})
		s.call("", "people", "rename", args{"id": int64(id), "name": "gone"})
	}
	s.eraseRow(0)
	report := s.verify()
	if a, err := audit.Accept(ctx, s.Ledger(), report, audit.Gaps{Erased: true}); err != nil || len(a.Erasures) != 1 {
		t.Fatalf("%+v, %v", a, err)
	}
	const kind = objectstore.KindChangeList
	if err := s.Ledger().Store().Update(func(batch objectstore.Batch) error {
		b, err1 := s.Ledger().History().Read(added.Block)
		leaves, err2 := s.Ledger().History().Leaves(b, kind)
		bare, err3 := sqlcontract.Erase(kind, leaves[0], func(objectstore.Hash) bool { return true })
		data, err4 := objectstore.EncodeList([]objectstore.Leaf{bare})
		_, err5 := batch.ReplaceBeside(kind, data)
		return errors.Join(err1, err2, err3, err4, err5)
	}); err != nil {
		t.Fatal(err)
	}
	if _, err := audit.Accept(ctx, s.Ledger(), report, audit.Gaps{Erased: true}); code(err) != "AG0603" {
		t.Error(err)
	}
}

// The machine stops at a write to the disk. The ledger stays valid, and the same call completes the work.
func TestPowerFailsInArchive(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	rng := rand.New(rand.NewPCG(seed.New(t), 17))
	mem := vfs.NewCrashableMem()
	var mu sync.Mutex // Pebble writes from several goroutines
	var disks []*vfs.MemFS
	crashes := func() (since []*vfs.MemFS) {
		mu.Lock()
		defer mu.Unlock()
		since, disks = disks, nil
		return since
	}
	s := &story{T: t, key: keyOf("alice"), dir: t.TempDir(), o: fixed(166).Losing(nil)}
	var err error
	s.Repository, err = repo.InitOn(errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
		mu.Lock()
		defer mu.Unlock()
		if op.Kind.ReadOrWrite() == errorfs.OpIsWrite {
			disks = append(disks, mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50 * rng.IntN(3), RNG: rng}))
		}
		return nil
	})), s.dir, s.key, s.o)
	if err != nil {
		t.Fatal(err)
	}
	s.deploy("", "people", people)
	for id := range int64(4) {
		s.call("", "people", "add", args{"id": id, "name": "somebody", "note": ""})
	}
	to := &attic{name: "attic", stored: func() { crashes() }}
	s.archive("main~1", to)
	for i, disk := range crashes() {
		if i > 20 && rng.IntN(8) > 0 { // the later writes are those of the compaction
			continue
		}
		if err = s.Close(); err == nil {
			s.Repository, err = repo.OpenOn(disk, s.dir, s.o)
		}
		if err != nil {
			t.Fatalf("write %d: %v", i, err)
		}
		s.verifyExcept(audit.Gaps{Archived: true})
		s.archive("main~1", to)
		old, err1 := s.Ledger().Resolve("main~2")
		b, err2 := s.Ledger().History().Read(old)
		if kept, err3 := s.Ledger().Store().Has(b.Transactions.Root); kept || errors.Join(err1, err2, err3) != nil {
			t.Fatalf("write %d: the transactions are kept: %v, %v", i, kept, errors.Join(err1, err2, err3))
		}
		s.verifyExcept(audit.Gaps{Archived: true})
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

// A validator archives its old blocks, and still votes: with another one stopped, the quorum needs it.
func TestAValidatorArchives(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		acme := machines["acme"]
		sell := func() {
			for range 4 {
				if _, err := acme.Call(ctx, acme.key, sells(1)); err != nil {
					t.Fatal(err)
				}
			}
		}
		sell()
		c.stops["dock"]()
		sell()
		to := &attic{name: "attic"}
		if did := acme.archive("main", to); did.Blocks < 8 {
			t.Fatalf("%+v", did)
		}
		sell()
		c.stops["acme"]()
		c.sit("acme", acme)
		c.sit("dock", machines["dock"])
		sell()
		until(t, "the stopped validator catches up", func() bool { return machines["dock"].query("", "SELECT stock FROM shop.item") == "84\n" })
		acme.verifyExcept(audit.Gaps{Archived: true})
		auditor, _ := s.clone(acme.key, to.source(), full)
		auditor.fetchAll(acme.asSource(), full)
		auditor.verifyExcept(audit.Gaps{})
	})
}
