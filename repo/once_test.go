package repo_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const day = 24 * time.Hour

const wallet = `DIALECT 1;
CREATE TABLE acc (id INTEGER PRIMARY KEY, n INTEGER NOT NULL CHECK (n >= 0));
CREATE TABLE flag (id INTEGER PRIMARY KEY, open INTEGER NOT NULL);
MERGE RULE ON acc (n) BY DELTA;
MERGE RULE ON flag (open) BY MAX;
CREATE ACTION start() CONSTRUCTOR AS BEGIN INSERT INTO acc VALUES (1, 100), (2, 0), (3, 0); INSERT INTO flag VALUES (1, 1); END;
CREATE ACTION pay(:a INTEGER, :b INTEGER, :n INTEGER) PUBLIC AS BEGIN
  REQUIRE :n > 0; UPDATE acc SET n = n - :n WHERE id = :a; UPDATE acc SET n = n + :n WHERE id = :b; END;
CREATE ACTION reward(:a INTEGER) PUBLIC AS BEGIN
  REQUIRE (SELECT open FROM flag) = 1; UPDATE acc SET n = n + 100 WHERE id = :a; END;
CREATE ACTION flag(:open INTEGER) PUBLIC AS BEGIN UPDATE flag SET open = :open; END;
`

// later is a ledger with a wallet whose clock the test moves.
type later struct {
	*story
	now time.Time
}

func newLater(t *testing.T, seed uint64) *later {
	l := &later{now: time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)}
	o := fixed(seed)
	o.Now = func() time.Time { l.now = l.now.Add(time.Second); return l.now }
	l.story = begin(t, o)
	l.deploy("", "bank", wallet)
	return l
}

func (l *later) branch(names ...string) {
	l.Helper()
	for _, name := range names {
		if _, err := l.CreateBranch(name, "", l.key, false); err != nil {
			l.Fatal(err)
		}
	}
}

func (l *later) pay(branch string, from, to, n int) repo.Result {
	l.Helper()
	return l.call(branch, "bank", "pay", args{"a": int64(from), "b": int64(to), "n": int64(n)})
}

func (l *later) merge(from, into string, o repo.MergeOptions) repo.MergeResult {
	l.Helper()
	o.Into = into
	m, err := l.Merge(ctx, l.key, from, o)
	if err != nil {
		l.Fatalf("merging %s into %s: %v", from, into, err)
	}
	return m
}

// has holds the balances of accounts 1, 2 and 3 against what they must be.
func (l *later) has(branch, want string) {
	l.Helper()
	if got := strings.Fields(l.query(branch, "SELECT n FROM bank.acc ORDER BY id")); strings.Join(got, " ") != want {
		l.Errorf("%s has %v, want %s", branch, got, want)
	}
}

var (
	byReplay = repo.MergeOptions{NoFF: true, Automatic: true}
	byCell   = repo.MergeOptions{NoFF: true, Consistent: true}
)

// TestAnIdempotencyKeyStays: years later, and on another branch, the same key is the
// same call.
func TestAnIdempotencyKeyStays(t *testing.T) {
	l := newLater(t, 921)
	l.branch("eu", "cells")
	invoice := repo.Call{Contract: "bank", Action: "pay", Args: args{"a": int64(1), "b": int64(2), "n": int64(10)}, IdempotencyKey: "invoice 4711"}
	first, err := l.Call(ctx, l.key, invoice)
	if err != nil {
		t.Fatal(err)
	}
	for _, days := range []int{0, 1, 91, 1000} {
		l.now = l.now.Add(time.Duration(days) * day)
		l.pay("", 1, 3, 1) // a block, so that the state forgets what it may
		if r, err := l.Call(ctx, l.key, invoice); err != nil || !r.Repeated || r.Transaction != first.Transaction {
			t.Errorf("%d days later: %+v %v", days, r, err)
		}
		other := invoice
		other.Args = args{"a": int64(1), "b": int64(2), "n": int64(11)}
		if _, err := l.Call(ctx, l.key, other); code(err) != "AG0434" {
			t.Errorf("%d days later another call by the same key: %v", days, err)
		}
	}
	l.has("main", "86 10 4")
	if got := l.query("main", "SELECT count(*) FROM aergo_seen.seen"); got != "2\n" {
		t.Errorf("the state remembers %s calls, want the invoice and the last payment", got)
	}

	// Sites that do not know of it pay it, too. Merged, it has happened once.
	for _, c := range []struct {
		branch string
		how    repo.MergeOptions
	}{{"eu", byReplay}, {"cells", byCell}} {
		invoice.Branch = c.branch
		if r, err := l.Call(ctx, l.key, invoice); err != nil || r.Repeated {
			t.Fatalf("on %s: %+v %v", c.branch, r, err)
		}
		m := l.merge(c.branch, "main", c.how)
		if c.how.Consistent {
			if len(m.Conflicts) != 2 || m.Conflicts[0].Kind != "twice" {
				t.Errorf("merged by cell: %+v", m.Conflicts)
			}
			continue
		}
		if m.Included != 0 || len(m.Verdicts) != 1 || m.Verdicts[0].Code != "AG0434" {
			t.Errorf("merged: %+v", m.Verdicts)
		}
	}
	l.has("main", "86 10 4")
	l.verify()
}

// TestExpiredElsewhere: a branch that takes main in after a payment of main has
// expired excludes it. Merged back, the payment still counts on main.
func TestExpiredElsewhere(t *testing.T) {
	l := newLater(t, 901)
	l.branch("eu")
	l.pay("", 1, 2, 60)
	l.now = l.now.Add(91 * day)
	l.pay("eu", 1, 3, 1)
	if m := l.merge("main", "eu", repo.MergeOptions{}); m.Excluded != 1 || m.Verdicts[0].Code != "AG0431" {
		t.Errorf("%+v", m.Verdicts)
	}
	if m := l.mergeAnyway("eu", "main", repo.MergeOptions{}); m.Included != 1 {
		t.Errorf("%s, %+v", m.Kind, m.Verdicts)
	}
	l.has("main", "39 60 1")
	l.verify()
}

// TestAPartOfTheHistoryIsNotHere: whether a call has run that the state has forgotten is
// told by all blocks that list it. A copy that lacks one says so and merges nothing.
func TestAPartOfTheHistoryIsNotHere(t *testing.T) {
	l := newLater(t, 925)
	l.branch("eu", "gone")
	l.pay("gone", 1, 2, 60)
	if _, err := l.CherryPick(ctx, l.key, "gone", repo.PickOptions{Into: "eu"}); err != nil {
		t.Fatal(err)
	}
	l.now = l.now.Add(91 * day)
	before := l.pay("", 1, 3, 1).Block
	b, gone := l.Store().NewBatch(), mustBlock(l.story, "gone").ID
	if err := errors.Join(l.DeleteBranch("gone", true), b.Erase(gone), b.Commit(), b.Close()); err != nil {
		t.Fatal(err)
	}
	l.reopen(func(string) {})
	if _, err := l.Merge(ctx, l.key, "eu", repo.MergeOptions{Into: "main"}); code(err) != "AG0731" {
		t.Error(err)
	}
	if now := mustBlock(l.story, "main").ID; now != before {
		t.Errorf("main went on to block %s", now.Short())
	}
	l.has("main", "99 0 1")
}

// TestOldTimes: who makes a branch's blocks cannot go back to a time when a call
// that main has run and forgotten was still valid.
func TestOldTimes(t *testing.T) {
	l := newLater(t, 903)
	start := l.now
	l.branch("m")
	l.pay("", 1, 2, 10)
	l.now = start.Add(100 * day)
	l.pay("", 1, 3, 1)
	l.now = start.Add(day)
	l.pay("m", 1, 3, 2)
	if _, err := l.Merge(ctx, l.key, "main", repo.MergeOptions{Into: "m", Consistent: true}); code(err) != "AG0508" {
		t.Errorf("taking in what lies ahead: %v", err)
	}
	l.now = start.Add(100 * day)
	l.merge("main", "m", byCell)
	l.has("m", "87 10 3")
	l.now = start.Add(day)
	if _, err := l.CherryPick(ctx, l.key, "main~1", repo.PickOptions{Into: "m"}); code(err) != "AG0508" {
		t.Errorf("going on with an old time: %v", err)
	}
	l.now = start.Add(101 * day)
	if p, err := l.CherryPick(ctx, l.key, "main~1", repo.PickOptions{Into: "m"}); err == nil && p.Included > 0 {
		t.Errorf("the payment ran twice on m: %+v", p)
	}
	l.merge("m", "main", byCell)
	l.has("main", "87 10 3")
	l.verify()
}

// TestASourceAheadOfTheClock: its blocks are not merged, its calls can be picked.
func TestASourceAheadOfTheClock(t *testing.T) {
	l := newLater(t, 922)
	start := l.now
	l.branch("m", "near")
	l.now = start.Add(300 * day)
	l.pay("m", 1, 2, 1)
	l.now = start.Add(time.Hour)
	for _, o := range []repo.MergeOptions{{}, byReplay, byCell, {DryRun: true}} {
		_, err := l.Merge(ctx, l.key, "m", o)
		l.wants("AG0508", err)
		if !strings.Contains(hint(err), "aergo cherry-pick ..") {
			t.Errorf("the way on: %s", hint(err))
		}
	}
	if p, err := l.CherryPick(ctx, l.key, "..m", repo.PickOptions{}); err != nil || p.Included != 1 {
		t.Errorf("picking: %+v %v", p, err)
	}
	l.pay("", 1, 3, 1)
	l.has("main", "98 1 1")

	// Clocks differ by seconds: the merge has the later of the times.
	l.now = l.now.Add(time.Minute)
	l.pay("near", 1, 2, 1)
	l.now = l.now.Add(-time.Minute)
	m := l.merge("near", "main", byReplay)
	if made, from := mustBlock(l.story, "main"), mustBlock(l.story, "near"); m.Included != 1 || made.Time.Before(from.Time) {
		t.Errorf("a merge of %s takes in a block of %s", made.Time, from.Time)
	}
	if err := l.DeleteBranch("m", true); err != nil { // nobody takes its blocks; main's name one of them
		t.Fatal(err)
	}
	l.verify()
}

// TestABaseWithoutTheCall: a reward counts on a and on b, and the line of c had
// excluded it. Merging b into a by cell adds it once, on the same day and when all
// states have forgotten it; also where a and b took it in by a fourth branch, whose
// state never knew it.
func TestABaseWithoutTheCall(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, days := range []int{0, 92} {
		for _, over := range []string{"c", "d"} {
			t.Run(fmt.Sprint(days, " days, over ", over), func(t *testing.T) {
				l := newLater(t, 902)
				l.branch("a", "b", "c", "d")
				l.call("a", "bank", "reward", args{"a": int64(2)})
				if p, err := l.CherryPick(ctx, l.key, "a", repo.PickOptions{Into: "b"}); err != nil || p.Included != 1 {
					t.Fatalf("%+v %v", p, err)
				}
				l.call("c", "bank", "flag", args{"open": int64(0)})
				if m := l.merge("a", "c", byReplay); m.Excluded != 1 {
					t.Fatalf("%+v", m)
				}
				l.call("c", "bank", "flag", args{"open": int64(1)})
				if over == "d" {
					l.merge("c", "d", byReplay)
				}
				l.mergeAnyway(over, "a", byReplay)
				l.merge(over, "b", byReplay)
				l.now = l.now.Add(time.Duration(days) * day)
				l.pay("a", 1, 3, 1)
				l.pay("b", 1, 3, 2)
				m := l.merge("b", "a", byCell)
				if len(m.Conflicts) != 1 || m.Conflicts[0].Kind != "twice" || m.Conflicts[0].Key[0] != int64(2) {
					t.Fatalf("block %s, conflicts %+v; a has %s", m.Block.Short(), m.Conflicts, l.query("a", "SELECT id, n FROM bank.acc"))
				}
				if _, err := l.Settle(ctx, l.key, "a", request.Choice{Take: merge.Ours, GiveUp: true}); err != nil {
					t.Fatal(err)
				}
				l.has("a", "97 100 3")
				l.verify()
			})
		}
	}
}

// TestExcludedHereTakenBackThere: eu pays, main merges eu and excludes the payment, and eu
// reverts it. Both lines have taken it back, and a merge by cell asks whose cells hold.
func TestExcludedHereTakenBackThere(t *testing.T) {
	for _, into := range []string{"main", "eu"} {
		l := newLater(t, 926)
		l.deploy("", "shop", slips)
		l.branch("eu")
		paid := l.call("eu", "shop", "pay", args{"id": int64(1)})
		l.call("", "shop", "gate", args{"open": int64(0)})
		if m := l.merge("eu", "main", byReplay); m.Excluded != 1 {
			t.Fatalf("%+v", m.Verdicts)
		}
		if r, err := l.Revert(ctx, l.key, paid.Block.String(), repo.RevertOptions{Into: "eu"}); err != nil || r.Block.IsZero() {
			t.Fatal(r, err)
		}
		from := map[string]string{"main": "eu", "eu": "main"}[into]
		if m := l.merge(from, into, byCell); len(m.Conflicts) != 1 || m.Conflicts[0].Kind != "twice" {
			t.Errorf("%s into %s: conflicts %+v, the payment counts %s times", from, into, m.Conflicts, l.query(into, "SELECT n FROM shop.slip WHERE id = 1"))
		}
	}
}

// TestTheAnswerOfItsBranch: a call that is sent again gets the answer of the branch
// that it is sent to, wherever one stands: eu has paid the invoice, main could not.
func TestTheAnswerOfItsBranch(t *testing.T) {
	l := newLater(t, 923)
	l.branch("eu")
	c := repo.Call{Contract: "bank", Action: "pay", Args: args{"a": int64(1), "b": int64(2), "n": int64(60)}, IdempotencyKey: "rent"}
	c.Branch = "eu"
	if _, err := l.Call(ctx, l.key, c); err != nil {
		t.Fatal(err)
	}
	l.pay("", 1, 3, 100)
	if m := l.merge("eu", "main", byReplay); m.Excluded != 1 {
		t.Fatalf("%+v", m.Verdicts)
	}
	for _, at := range []string{"main", "eu"} {
		if err := l.Switch(at); err != nil {
			t.Fatal(err)
		}
		c.Branch = "eu"
		if r, err := l.Call(ctx, l.key, c); err != nil || !r.Repeated {
			t.Errorf("on eu, from %s: %+v %v", at, r, err)
		}
		c.Branch = "main"
		if r, err := l.Call(ctx, l.key, c); code(err) != "AG0411" || !r.Repeated {
			t.Errorf("on main, from %s: %+v %v", at, r, err)
		}
	}

	// In one file, the second line of a key has the answer of the first one.
	c.IdempotencyKey = "twice"
	w, err := l.NewWriter(l.key, "main", 0, func(line int, r repo.Result, err error) {
		if code(err) != "AG0411" || r.Repeated != (line == 2) {
			t.Errorf("line %d: %+v %v", line, r, err)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	for line := 1; line <= 2; line++ {
		if err := w.Add(ctx, line, c); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(ctx); err != nil {
		t.Fatal(err)
	}
	l.has("main", "0 0 100")
}

// TestForgettingIsDivided: a block deletes no more expired rows than it can add, so that
// nobody's call waits for millions that end on one day.
func TestForgettingIsDivided(t *testing.T) {
	tier.Slow(t)
	l := newLater(t, 925)
	for range 25 {
		l.pay("", 1, 2, 1)
	}
	l.now = l.now.Add(95 * day)
	l.SetBudget(sqlcontract.BlockGas, 10<<10)
	for _, want := range []string{"17\n", "8\n", "3\n", "4\n"} { // of 26, and one more for each call
		l.pay("", 1, 3, 1)
		if got := l.query("", "SELECT count(*) FROM aergo_seen.seen"); got != want {
			t.Errorf("%s rows, want %s", got, want)
		}
	}
	l.verify()
	l.reopen(func(string) {})
	l.SetBudget(sqlcontract.BlockGas, 10<<10)
	l.pay("", 1, 3, 1)
	l.verify()
}
