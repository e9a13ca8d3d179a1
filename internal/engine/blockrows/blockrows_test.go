package blockrows_test

import (
	"crypto"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/blockrows"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// shop is a ledger with the branches main and side, whose rows are so long that a few of them fill a leaf of a change list.
type shop struct {
	t *testing.T
	*repo.Repository
	key crypto.Signer
}

func newShop(t *testing.T) *shop {
	s := &shop{t: t}
	var err error
	s.key, err = keys.New(nil)
	s.check(err)
	s.Repository, err = repo.InMemory(s.key, repo.Options{})
	s.check(err)
	t.Cleanup(func() { s.check(s.Close()) })

	s.exec("main", "CREATE TABLE shop.item (id INTEGER PRIMARY KEY, main INTEGER, side INTEGER, body TEXT)")
	s.exec("main", "WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < 300) INSERT INTO item SELECT i, 0, 0, ? FROM c", strings.Repeat("x", 900))
	_, err = s.CreateBranch("side", "main", s.key, false)
	s.check(err)
	return s
}

func (s *shop) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *shop) exec(branch, sql string, args ...any) {
	s.t.Helper()
	_, err := s.Exec(s.t.Context(), s.key, branch, sql, args...)
	s.check(err)
}

func (s *shop) head(name string) branch.Block {
	id, err := s.Ledger().Resolve(name)
	s.check(err)
	b, err := s.Ledger().History().Read(id)
	s.check(err)
	return b
}

func (s *shop) state(b branch.Block) *prolly.Map {
	return prolly.Load(prolly.Shared(s.Ledger().Engine()), b.State)
}

// change makes blocks on both branches that a merge by cell can join. Some rows get their first value back.
func (s *shop) change(random *rand.Rand, firstNewID int) {
	for i, name := range []string{"main", "side"} {
		s.exec(name, fmt.Sprintf("UPDATE item SET %s = %[1]s + 1 WHERE id %% 3 <> ? AND id <= 280", name), random.IntN(3))
		s.exec(name, fmt.Sprintf("UPDATE item SET %s = %[1]s - 1 WHERE id %% 5 = ? AND id <= 280", name), random.IntN(5))
		s.exec(name, "INSERT INTO item (id) VALUES (?)", firstNewID+i)
		s.exec(name, "DELETE FROM item WHERE id = ?", 281+random.IntN(20))
	}
}

// visited describes the rows of a walk, without those that no change list has.
type visited []string

func (v *visited) add(key []byte, values ...[]byte) error {
	if !(sqlcontract.RowChange{Key: key}).Derived() {
		*v = append(*v, fmt.Sprintf("%x %x", key, values))
	}
	return nil
}

func (v *visited) addThree(key, base, ours, theirs []byte) error {
	return v.add(key, base, ours, theirs)
}

func (s *shop) checkBetween(from, to branch.Block) {
	s.t.Helper()
	rows, ok, err := blockrows.Between(s.Ledger().History(), from, to)
	s.check(err)
	var listed, compared visited
	for _, c := range rows {
		s.check(listed.add(c.Key, c.Old, c.New))
	}
	s.check(prolly.Diff(s.state(from), s.state(to), nil, nil, func(key, old, new []byte) error { return compared.add(key, old, new) }))
	if !ok || !slices.Equal(listed, compared) {
		s.t.Errorf("from block %d to block %d, the lists (used: %t) give %d rows, and the states %d others", from.Number, to.Number, ok, len(listed), len(compared))
	}
}

func TestListsGiveWhatStatesGive(t *testing.T) {
	s := newShop(t)
	random := rand.New(rand.NewPCG(seed.New(t), 0))
	base := s.head("main")
	for round := range 2 { // the second base is not a first parent of main
		s.change(random, 1000+10*round)
		ours, theirs := s.head("main"), s.head("side")
		s.checkBetween(ours, theirs)
		s.checkBetween(base, ours)
		s.checkBetween(ours, base)

		sides, err := blockrows.SidesSince(s.Ledger().History(), base.ID, ours.ID, theirs.ID)
		s.check(err)
		if sides == nil {
			t.Fatal("the merge would compare the states")
		}
		var listed, compared visited
		s.check(sides.Walk(listed.addThree))
		s.check(prolly.Walk3(s.state(base), s.state(ours), s.state(theirs), compared.addThree))
		if !slices.Equal(listed, compared) {
			t.Errorf("the lists give %d rows, and the states %d others", len(listed), len(compared))
		}

		_, err = s.Merge(t.Context(), s.key, "side", repo.MergeOptions{Into: "main", Consistent: true})
		s.check(err)
		base = theirs
	}
	_, err := s.Verify(t.Context(), audit.Options{Full: true})
	s.check(err)
}

func TestStatesAreComparedAcrossADeploy(t *testing.T) {
	s := newShop(t)
	base := s.head("main")
	s.change(rand.New(rand.NewPCG(seed.New(t), 0)), 1000)
	s.exec("side", "ALTER TABLE item ADD COLUMN note TEXT")

	h, ours, theirs := s.Ledger().History(), s.head("main"), s.head("side")
	if _, ok, err := blockrows.Between(h, ours, theirs); ok || err != nil {
		t.Errorf("Between: %t, %v", ok, err)
	}
	if sides, err := blockrows.SidesSince(h, base.ID, ours.ID, theirs.ID); sides != nil || err != nil {
		t.Errorf("SidesSince: %t, %v", sides != nil, err)
	}
}
