package repo_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
)

// TestRevertOfAnUnknownPayment: main has picked eu's revert and not the payment that it
// takes back. A copy of main lacks that payment's block, and judges the pick as main did.
func TestRevertOfAnUnknownPayment(t *testing.T) {
	l := newLater(t, 7001)
	if err := l.Direct(l.key, dd.SetVisibility{Public: true}); err != nil {
		t.Fatal(err)
	}
	l.branch("eu")
	paid := l.pay("eu", 1, 2, 60).Transaction.String()
	l.revert("", repo.RevertOptions{Into: "eu", Transaction: paid})
	l.pay("", 1, 2, 60)
	if m := l.pickAnyway("eu", repo.PickOptions{Empty: true}); m.Included != 0 {
		t.Error(verdictsOf(m))
	}
	l.has("main", "40 60 0")
	p, _ := l.private("bob", repo.From{})
	p.verify()
}

// TestRevertOfTwoPayments: main has taken one of them back already and made another of
// the same amount since. In which order the two stand in the revert decides nothing.
func TestRevertOfTwoPayments(t *testing.T) {
	tier.Slow(t)
	for seed := range uint64(4) { // other ids, other order
		l := newLater(t, 7100+seed)
		l.branch("eu", "us")
		first := l.pay("eu", 1, 2, 10).Transaction.String()
		l.pay("eu", 1, 2, 20)
		l.merge("eu", "us", byReplay)
		l.revert("us", repo.RevertOptions{Into: "us"})
		l.pick("eu~1", repo.PickOptions{})
		l.revert("", repo.RevertOptions{Transaction: first})
		l.pick("eu", repo.PickOptions{})
		l.pay("", 1, 2, 10)
		if m := l.mergeLosing("us", "main", byReplay); m.Included != 0 {
			t.Error(verdictsOf(m))
		}
		l.has("main", "70 30 0")
		l.verify()
	}
}

// TestPaidAndTakenBackInOneBlock: one merge block has brought main a payment and its
// revert. Neither another branch nor main itself can take the payment back once more.
func TestPaidAndTakenBackInOneBlock(t *testing.T) {
	for _, how := range []repo.MergeOptions{byReplay, byCell} {
		l := newLater(t, 7400)
		l.branch("eu", "us")
		paid := l.pay("eu", 1, 2, 10).Transaction.String()
		l.merge("eu", "us", byReplay)
		l.revert("", repo.RevertOptions{Into: "eu", Transaction: paid})
		l.revert("", repo.RevertOptions{Into: "us", Transaction: paid})
		l.merge("eu", "main", how)
		l.pay("", 1, 2, 10)
		if m := l.merge("us", "main", byReplay); !bringsNothing(m) {
			t.Error(verdictsOf(m))
		}
		if r, err := l.Revert(ctx, l.key, "", repo.RevertOptions{Transaction: paid}); code(err) != "AG0721" {
			t.Errorf("taken back again: %+v %v", r.Changes, err)
		}
		l.has("main", "90 10 0")
		l.verify()
	}
}

// TestRevertOfAMergeComesAlong: a branch without calls of its own takes main in, with a
// merge that excluded one payment and the revert of that merge, and stands where main does.
func TestRevertOfAMergeComesAlong(t *testing.T) {
	for _, how := range []repo.MergeOptions{byReplay, byCell} {
		l := newLater(t, 7700)
		l.branch("eu", "us")
		l.pay("eu", 1, 2, 10)
		if !how.Consistent {
			l.pay("eu", 1, 2, 85)
		}
		l.pay("", 1, 3, 20)
		l.merge("eu", "main", how)
		l.has("main", "70 10 20")
		l.revert("", repo.RevertOptions{})
		l.merge("main", "us", byReplay)
		l.has("main", "80 0 20")
		l.has("us", "80 0 20")
		l.verify()
	}
}

// TestTakenBackByAnotherRevert: a payment was reverted, and brought back by a second revert.
// To revert the payment and to revert the second revert is the same, and happens once: on one
// branch, and where two branches do it and merge.
func TestTakenBackByAnotherRevert(t *testing.T) {
	for _, how := range []repo.MergeOptions{byReplay, byCell} {
		l := newLater(t, 7900)
		paid := l.pay("", 1, 2, 10).Transaction.String()
		l.pay("", 1, 2, 50)
		first := l.revert("", repo.RevertOptions{Transaction: paid})
		second := l.revert("", repo.RevertOptions{Transaction: first.Transaction.String()}).Transaction.String()
		l.has("main", "40 60 0")
		l.branch("eu")
		l.revert("", repo.RevertOptions{Transaction: paid})
		if r, err := l.Revert(ctx, l.key, "", repo.RevertOptions{Transaction: second}); code(err) != "AG0721" {
			t.Errorf("taken back again: %+v %v", r.Changes, err)
		}
		l.has("main", "50 50 0")
		l.revert("", repo.RevertOptions{Into: "eu", Transaction: second})
		l.has("eu", "50 50 0")
		if m := l.merge("eu", "main", how); !bringsNothing(m) || how.Consistent && (len(m.Conflicts) != 2 || m.Conflicts[0].Kind != "twice") {
			t.Errorf("%s, conflicts %+v", verdictsOf(m), m.Conflicts)
		}
		l.has("main", "50 50 0")
		l.verify()
	}
}

// TestRevertOfWhatACellMergeTookAway: main has excluded a payment of eu, and eu takes main in by
// cell. Then eu has nothing of the payment left that a revert could take back.
func TestRevertOfWhatACellMergeTookAway(t *testing.T) {
	l := newLater(t, 7950)
	l.branch("eu")
	paid := l.pay("eu", 1, 2, 60).Transaction.String()
	l.pay("", 1, 3, 50)
	if m := l.merge("eu", "main", byReplay); m.Excluded != 1 {
		t.Fatal(verdictsOf(m))
	}
	l.merge("main", "eu", byCell)
	l.has("eu", "50 0 50")
	l.pay("eu", 3, 2, 50)
	if r, err := l.Revert(ctx, l.key, "", repo.RevertOptions{Into: "eu", Transaction: paid}); code(err) != "AG0721" {
		t.Errorf("taken back again: %+v %v", r, err)
	}
	l.verify()
}

// TestTotalsAreNoDifference: a call changes the same rows on both branches. Only the total that
// an INVARIANT keeps had another value before. So a strict merge includes the call, and its block on the
// other branch can be reverted here.
func TestTotalsAreNoDifference(t *testing.T) {
	s := begin(t, fixed(8100))
	s.deploy("", "box", `DIALECT 1;
CREATE TABLE box (id INTEGER PRIMARY KEY, n INTEGER NOT NULL);
INVARIANT room ON box TOTAL sum(n) CHECK (total <= 20);
CREATE ACTION put(:id INTEGER, :n INTEGER) PUBLIC AS BEGIN INSERT INTO box VALUES (:id, :n); END;
`)
	s.branch("eu")
	there := s.call("eu", "box", "put", args{"id": int64(1), "n": int64(4)})
	s.call("", "box", "put", args{"id": int64(2), "n": int64(5)})
	s.wantMerge(s.merge("eu", "main", repo.MergeOptions{Strict: true}), "box.put(id=1, n=4): included \n")
	if r, err := s.Revert(ctx, s.key, there.Block.String(), repo.RevertOptions{}); err != nil || r.Block.IsZero() {
		t.Fatalf("%+v %v", r, err)
	}
	if got := s.query("", "SELECT id, n FROM box.box"); got != "2|5\n" {
		t.Error(got)
	}
	s.verify()
}
