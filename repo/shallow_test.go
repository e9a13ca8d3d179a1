package repo_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// steady are options for a copy that cannot make all its states again.
func steady(s *story) *story {
	same := *s
	same.o = same.o.Losing(nil)
	return &same
}

// TestShallowCopy copies the newest blocks of a ledger whose branches merge each other, follows it, and completes
// the copy in the end. At each time the copy verifies, and has the rows of all heads.
func TestShallowCopy(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	seed := seed.New(t)
	rng := rand.New(rand.NewPCG(seed, 15))
	s := steady(harbour(t, 151))
	names := []string{"main", "eu"}
	live := func(steps int) {
		for range steps {
			on, other := names[rng.IntN(2)], names[rng.IntN(2)]
			if rng.IntN(4) == 0 && on != other {
				if _, err := s.Merge(ctx, s.key, other, repo.MergeOptions{Into: on, Consistent: rng.IntN(2) == 0}); err != nil && code(err)[:4] != "AG07" {
					t.Fatal(err)
				}
				_ = s.AbortMerge(on) // most merges have no conflict
				continue
			}
			s.call(on, "shop", "sell", args{"sku": "tea", "n": int64(1)})
		}
	}
	live(20)
	same := func(c *story) {
		t.Helper()
		for _, name := range names {
			const q = "SELECT * FROM shop.item ORDER BY sku"
			if got, want := c.query(name, q), s.query(name, q); got != want {
				t.Errorf("%s has %s, want %s", name, got, want)
			}
			const log = "SELECT number, block, transactions FROM log()"
			if got, want := c.query(name, log), s.query(name, log); got != want {
				t.Errorf("%s has the blocks %s, want %s", name, got, want)
			}
		}
	}
	from := liar{from: s.Node(s.key), key: publicOf(s.key)}
	for range 2 {
		f := full
		f.Depth = rng.IntN(12) + repo.StateOnly
		if f.Depth == 0 {
			f.Depth = 100
		}
		c, did := s.clone(s.key, from, f)
		same(c)
		report := c.verify()
		t.Logf("depth %d: %d blocks came, %d verified, %d headers, %d merges not judged", f.Depth, did.Blocks, report.Blocks, report.Shallow, report.Unjudged)
		for range 3 {
			live(rng.IntN(5))
			f := full
			if rng.IntN(3) == 0 {
				f.Depth = rng.IntN(8) + repo.StateOnly
			}
			did, err := c.Fetch(ctx, from, f)
			if err != nil {
				t.Fatal(err)
			}
			for _, b := range did.Branches {
				if b.Refused != nil {
					t.Errorf("%s: %v", b.Name, b.Refused)
				}
			}
			same(c)
			c.verify()
			if _, err := c.Collect(ctx, true, false); err != nil {
				t.Fatal(err)
			}
		}
		f = full
		f.Unshallow = true
		if _, err := c.Fetch(ctx, from, f); err != nil {
			t.Fatal(err)
		}
		if lacks, err := c.Ledger().Shallow(); err != nil || lacks != nil {
			t.Errorf("it still lacks %+v, %v", lacks, err)
		}
		same(c)
		if report := c.verify(); report.Shallow+report.Unjudged+report.Unexecuted > 0 {
			t.Errorf("%+v", report)
		}
		for _, name := range names {
			const q = "SELECT tx, block, status FROM txs()"
			if got, want := c.query(name, q), s.query(name, q); got != want {
				t.Errorf("%s has the transactions %s, want %s", name, got, want)
			}
		}
	}
}

// large is a public ledger with some thousand rows.
func large(t *testing.T, seed uint64) *story {
	t.Helper()
	s := steady(harbour(t, seed))
	w, err := s.NewWriter(s.key, "", 1000, func(_ int, _ repo.Result, err error) {
		if err != nil {
			t.Error(err)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	for i := range 3000 {
		if err := w.Add(ctx, i, repo.Call{Contract: "shop", Action: "add_item", Args: args{"sku": fmt.Sprintf("item %d %d", i%7, i), "price": int64(i + 1)}}); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(ctx); err != nil {
		t.Fatal(err)
	}
	return s
}

// TestStateIsCut cuts the cable while a state comes. The next time it goes on there.
func TestStateIsCut(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	seed := seed.New(t)
	rng := rand.New(rand.NewPCG(seed, 16))
	s := large(t, 152)
	from := &cable{from: s.Node(s.key), left: 1 << 30}
	f := full
	f.Depth = repo.StateOnly
	s.clone(keyOf("bob"), from, f)
	whole := from.all
	from.all = 0
	dir := filepath.Join(t.TempDir(), "copy")
	for cuts := 0; ; cuts++ {
		from.left = whole/4 + rng.IntN(whole/4)
		r, _, err := repo.Clone(ctx, dir, objectstore.Hash{}, from, f, s.o)
		if err == nil {
			c := &story{T: t, Repository: r, key: keyOf("bob"), dir: dir, o: s.o}
			defer c.Close()
			c.verify()
			if c.query("", "SELECT * FROM shop.item") != s.query("", "SELECT * FROM shop.item") {
				t.Error("the copy has other rows")
			}
			t.Logf("%d bytes, cut %d times, %d came", whole, cuts, from.all)
			if from.all > whole+cuts*(sync.MaxFrame+30_000) { // a message, and the directory with the headers
				t.Errorf("%d bytes came in %d parts, %d would be enough", from.all, cuts+1, whole)
			}
			break
		}
		if code(err) != "AG0801" || cuts > 100 {
			t.Fatalf("cut %d after %d bytes: %v", cuts, from.left, err)
		}
		s.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)}) // the branch goes on meanwhile
	}
}

// TestLyingAboutStates takes states from copies that lie. Each is dropped at the false object.
func TestLyingAboutStates(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := large(t, 153)
	f := full
	f.Depth = repo.StateOnly
	type emit = func(data, follows []byte) error
	for what, lie := range map[string]func(n int, data, follows []byte, emit emit) error{
		"a changed row": func(n int, data, follows []byte, emit emit) error {
			if n == 20 {
				data = flipLast(bytes.Clone(data))
			}
			return emit(data, follows)
		},
		"a withheld part": func(n int, data, follows []byte, emit emit) error {
			if n == 0 {
				follows = bytes.Clone(follows)
				follows[0] &^= 2
			}
			return emit(data, follows)
		},
		"no state": func(int, []byte, []byte, emit) error { return nil },
		"half a state": func(n int, data, follows []byte, emit emit) error {
			if n > 30 {
				return nil
			}
			return emit(data, follows)
		},
		"an endless state": func(n int, data, follows []byte, emit emit) error {
			for n == 30 {
				if err := emit(data, follows); err != nil {
					return err
				}
			}
			return emit(data, follows)
		},
	} {
		from := liar{from: s.Node(s.key), lie: func(r *sync.Readable) {
			honest := r.State
			r.State = func(b branch.Block) (sync.SendState, error) {
				send, err := honest(b)
				return func(has branch.Block, after []byte, contract string, emit func(data, follows []byte) error) error {
					n := -1
					return send(has, after, contract, func(data, follows []byte) error { n++; return lie(n, data, follows, emit) })
				}, err
			}
		}}
		dir := filepath.Join(t.TempDir(), "copy")
		_, _, err := repo.Clone(ctx, dir, objectstore.Hash{}, from, f, s.o)
		if code(err) != "AG0805" || !strings.Contains(err.Error(), "the state of block") {
			t.Errorf("%s: %v", what, err)
		}
		t.Logf("%s: %v", what, err)
		from.lie = nil
		r, _, err := repo.Clone(ctx, dir, objectstore.Hash{}, from, f, s.o)
		if err != nil {
			t.Fatalf("after %s: %v", what, err)
		}
		c := &story{T: t, Repository: r, dir: dir, o: s.o}
		c.verify()
		if err := r.Close(); err != nil {
			t.Fatal(err)
		}
	}
	// A whole copy does not become shallow because somebody withholds lists.
	c, _ := s.clone(s.key, liar{from: s.Node(s.key)}, full)
	s.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	shallow, _ := s.clone(s.key, liar{from: s.Node(s.key)}, f)
	did, err := c.Fetch(ctx, liar{from: shallow.Node(s.key)}, full)
	for _, b := range did.Branches {
		err = errors.Join(err, b.Refused)
	}
	if code(err) != "AG0205" {
		t.Errorf("a whole copy takes headers only: %v", err)
	}
}

// TestContractCopyMakesNoBlock: who has the rows of one contract cannot compute the state after a call.
func TestContractCopyMakesNoBlock(t *testing.T) {
	s := steady(harbour(t, 155))
	s.deploy("", "kiosk", shop)
	c, _ := s.clone(s.key, liar{from: s.Node(s.key), key: publicOf(s.key)}, repo.FetchOptions{Depth: repo.StateOnly, Contract: "shop"})
	if _, err := c.CreateBranch("own", "main", c.key, false); err != nil {
		t.Fatal(err)
	}
	for _, contract := range []string{"shop", "kiosk"} {
		call := repo.Call{Branch: "own", Contract: contract, Action: "sell", Args: args{"sku": "tea", "n": int64(1)}}
		if _, err := c.Call(ctx, c.key, call); code(err) != "AG0205" {
			t.Errorf("a call of %s: %v", contract, err)
		}
		if _, _, err := c.CallAhead(ctx, c.key, call); code(err) != "AG0205" {
			t.Errorf("a call of %s ahead: %v", contract, err)
		}
	}
}
