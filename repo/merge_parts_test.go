package repo_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// heavyBranch has 12 heavy calls on eu, each in a block of its own, and one on main.
// Six of them fit a block.
func heavyBranch(t *testing.T, seed uint64) *story {
	s := begin(t, fixed(seed))
	s.deploy("", "fat", fat)
	s.branch("eu")
	s.SetBudget(sqlcontract.BlockGas, 85_000)
	for i := range int64(12) {
		c := fatCall(100*i, 10, 1000)
		c.Branch = "eu"
		if _, err := s.Call(ctx, s.key, c); err != nil {
			t.Fatal(err)
		}
	}
	s.call("", "fat", "good", args{"k": int64(1)})
	return s
}

func (s *story) fatRows(want string) {
	s.Helper()
	if got := s.query("main", "SELECT count(*), (SELECT count(*) FROM fat.ok) FROM fat.t"); got != want+"\n" {
		s.Errorf("rows: %s, want %s", got, want)
	}
}

// TestMergeInParts: what does not fit one block comes in several; asked for again
// there is nothing left.
func TestMergeInParts(t *testing.T) {
	s := heavyBranch(t, 310)
	if m := s.merge("eu", "", repo.MergeOptions{DryRun: true}); m.Part.IsZero() || m.Included != 6 {
		t.Errorf("dry run: %d included up to %s", m.Included, m.Part.Short())
	}
	if m := s.merge("eu", "", repo.MergeOptions{}); m.Blocks != 2 || m.Included != 12 || m.Excluded != 0 || len(m.Verdicts) != 12 {
		t.Errorf("%d blocks: %d included, %d excluded", m.Blocks, m.Included, m.Excluded)
	}
	s.fatRows("120|1")
	if m := s.merge("eu", "", repo.MergeOptions{}); m.Kind != "up to date" {
		t.Error(m.Kind)
	}
	s.SetBudget(sqlcontract.BlockGas, sqlcontract.BlockBytes)
	s.verify()
}

// TestPartsChangeNoRow draws histories with branches and merges twice: with the usual
// budget, and with one that has room for one transaction. All branches hold the same.
//
// All merges are replays. Otherwise the small budget would turn a merge back into a merge by cell, which brings several
// transactions in one block, and no later merge could split that block.
func TestPartsChangeNoRow(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	play := func(t *testing.T, seed uint64) {
		wide, tight := begin(t, fixed(seed)), begin(t, fixed(seed))
		tight.SetBudget(1, 1)
		both := func(do func(s *story)) { do(wide); do(tight) }
		both(func(s *story) { s.deploy("", "purse", purse) })
		rng := rand.New(rand.NewPCG(seed, 2))
		names := []string{"main"}
		for step := range 50 {
			name, from := names[rng.IntN(len(names))], names[rng.IntN(len(names))]
			call, _ := purseCall(rng.Int64N(4), 4+rng.Int64N(3), rng.Int64N(50)+1)
			call.Branch = name
			kind := rng.IntN(10)
			if kind == 0 && len(names) < 5 {
				names = append(names, fmt.Sprintf("b%d", step))
			}
			both(func(s *story) {
				switch {
				case kind == 0 && names[len(names)-1] == fmt.Sprintf("b%d", step):
					if _, err := s.CreateBranch(names[len(names)-1], name, s.key, false); err != nil {
						t.Fatal(err)
					}
				case kind < 3:
					s.replay(from, name, repo.MergeOptions{})
				default:
					_, _ = s.Call(ctx, s.key, call) // refused or not, as the rows will say
				}
			})
			rows := func(s *story) string { return s.query(name, "SELECT id, amount FROM purse.purse ORDER BY id") }
			if a, b := rows(wide), rows(tight); a != b {
				t.Fatalf("step %d: %s holds\n%s\nand with merges in parts\n%s", step, name, a, b)
			}
		}
		tight.SetBudget(sqlcontract.BlockGas, sqlcontract.BlockBytes)
		both(func(s *story) { s.verify() })
	}
	t.Run("a merge back is merged into a third branch", func(t *testing.T) { play(t, 108576595955036) })
	manyTimes(t, 2, play)
}

// stopped is a context that ends when the head of main has moved.
type stopped struct {
	context.Context
	s    *story
	head string
}

func (c stopped) Err() error {
	if c.s.log("main") != c.head {
		return context.Canceled
	}
	return nil
}

func (s *story) log(rev string) string {
	id, err := s.Ledger().Resolve(rev)
	if err != nil {
		s.Fatal(err)
	}
	return id.String()
}

// TestMergeGoesOn: a merge in parts ends in between, and the same one goes on. What
// was approved is the block that was asked for: that holds for each part, and for no
// other block.
func TestMergeGoesOn(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := heavyBranch(t, 311)
	s.grant(dd.Writer, "main", "bob")
	s.grant(dd.Reader, "*", "bob")
	s.protect("main", ledger.Protection{Approvals: 1})
	_, err := s.Merge(ctx, s.key, "eu", repo.MergeOptions{})
	s.wants("AG0551", err)
	if _, err := s.approve("bob", "eu", "main"); err != nil {
		t.Fatal(err)
	}
	m, err := s.Merge(stopped{ctx, s, s.log("main")}, s.key, "eu", repo.MergeOptions{})
	if err == nil || m.Included != 6 || !strings.Contains(err.Error(), "To continue, merge again") {
		t.Errorf("stopped: %d included, %v", m.Included, err)
	}
	s.fatRows("60|1")
	s.verify()
	s.reopen(func(string) {})
	s.SetBudget(sqlcontract.BlockGas, 85_000)
	_, err = s.Merge(ctx, s.key, "eu~2", repo.MergeOptions{})
	s.wants("AG0551", err)
	s.merge("eu", "", repo.MergeOptions{})
	s.fatRows("120|1")
	s.verify()
}

// TestMergeTooHeavyHere: one block of the source takes more on the target than a
// block has. What does not fit is excluded with a code, and picked afterwards.
func TestMergeTooHeavyHere(t *testing.T) {
	s := begin(t, fixed(312))
	s.deploy("", "fat", fat+`
CREATE TABLE size (n INTEGER PRIMARY KEY);
CREATE ACTION grow(:n INTEGER) PUBLIC AS BEGIN INSERT INTO size VALUES (:n); END;
CREATE ACTION many(:from INTEGER, :s TEXT) PUBLIC AS BEGIN
  INSERT INTO t WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r WHERE i < (SELECT max(n) FROM size)) SELECT :from + i, :s FROM r;
END;
`)
	s.call("", "fat", "grow", args{"n": int64(1)})
	s.branch("eu")
	s.SetBudget(sqlcontract.BlockGas, 60_000)
	many := func(from int64) repo.Call {
		return repo.Call{Contract: "fat", Branch: "eu", Action: "many", Args: args{"from": from, "s": strings.Repeat("a", 1000)}}
	}
	if _, err := s.Submit(ctx, s.key, "eu", s.signed(many(0), many(100), many(200), many(300))); err != nil {
		t.Fatal(err)
	}
	s.call("", "fat", "grow", args{"n": int64(20)})
	m := s.merge("eu", "", repo.MergeOptions{})
	if m.Blocks != 1 || m.Included != 2 || m.Excluded != 2 || m.Verdicts[3].Code != "AG0423" {
		t.Errorf("%d blocks: %s", m.Blocks, verdicts(m))
	}
	s.fatRows("40|0")
	m = s.pick("eu", repo.PickOptions{Transactions: []string{m.Verdicts[2].Transaction.String(), m.Verdicts[3].Transaction.String()}})
	if m.Included != 2 {
		t.Error(verdicts(m))
	}
	s.fatRows("80|0")
	s.verify()
}

// TestPicksInParts: a cherry-pick and a rebase take as many blocks as they need, and
// the branch moves once: stopped in between, nothing has changed.
func TestPicksInParts(t *testing.T) {
	tier.Slow(t)
	s := heavyBranch(t, 313)
	before := s.log("eu")
	if res, err := s.Rebase(ctx, s.key, "main", "eu", true); err != nil || res.Included != 6 || res.Left != 6 {
		t.Errorf("dry run: %d included, %d left, %v", res.Included, res.Left, err)
	}
	res, err := s.Rebase(ctx, s.key, "main", "eu", false)
	if err != nil || res.Included != 12 || res.Blocks != 2 || s.log("eu~1") != s.log("main") {
		t.Errorf("rebase: %d included in %d blocks, %v", res.Included, res.Blocks, err)
	}
	if m := s.pick(s.log("main")+".."+before, repo.PickOptions{}); m.Included != 12 || m.Blocks != 2 {
		t.Errorf("pick: %d included in %d blocks", m.Included, m.Blocks)
	}
	s.fatRows("120|1")
	s.SetBudget(sqlcontract.BlockGas, sqlcontract.BlockBytes)
	s.verify()
}
