package repo_test

import (
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// What merges by cell make of calls, and what people who choose cells make of them.

// slipped is a ledger with slips on main, eu and us. us pays slip 1, eu picks it, and main merges eu while
// its gate is shut: on main the payment does not count. Then eu merges us for slip 2.
func slipped(t *testing.T) (l *later, paid string) {
	l = newLater(t, 930)
	l.deploy("", "shop", slips)
	l.branch("eu", "us")
	paid = l.call("us", "shop", "pay", args{"id": int64(1)}).Transaction.String()
	if p, err := l.CherryPick(ctx, l.key, "us", repo.PickOptions{Into: "eu"}); err != nil || p.Included != 1 {
		t.Fatalf("%+v %v", p, err)
	}
	l.call("", "shop", "gate", args{"open": int64(0)})
	if m := l.merge("eu", "main", byReplay); m.Excluded != 1 {
		t.Fatalf("%+v", m.Verdicts)
	}
	l.call("", "shop", "gate", args{"open": int64(1)})
	l.call("us", "shop", "pay", args{"id": int64(2)})
	l.merge("us", "eu", byReplay)
	return l, paid
}

// slip gives how often a slip counts on a branch.
func (l *later) slip(branch, id string) string {
	l.Helper()
	return l.query(branch, "SELECT n FROM shop.slip WHERE id = "+id)
}

// TestExcludedOnceIsNoQuestion: eu has paid before main merged it, and nothing new about that payment has
// happened since. That eu has merged the branch where the payment was made first is no new payment.
func TestExcludedOnceIsNoQuestion(t *testing.T) {
	l, paid := slipped(t)
	m := l.merge("eu", "main", byCell)
	if m.Block.IsZero() || l.slip("main", "1") != "0\n" || l.slip("main", "2") != "1\n" {
		t.Fatalf("conflicts %q, slips %s and %s", conflictsOf(m), l.slip("main", "1"), l.slip("main", "2"))
	}
	if p, err := l.CherryPick(ctx, l.key, "", repo.PickOptions{Transactions: []string{paid}}); err != nil || p.Included != 1 {
		t.Errorf("picking what main had excluded: %+v %v", p, err)
	}
	if n := l.slip("main", "1"); n != "1\n" {
		t.Errorf("slip 1 counts %s times", n)
	}
	l.verify()
}

// TestAChosenCellBringsItsCalls: main has excluded a payment, and takes the cell with it from eu because of
// another payment to the same slip. It counts on main then, at once and when it has expired.
func TestAChosenCellBringsItsCalls(t *testing.T) {
	tier.Slow(t)
	for _, days := range []int{0, 100} {
		l, paid := slipped(t)
		other := l.call("eu", "shop", "pay", args{"id": int64(1)}).Transaction.String()
		if p, err := l.CherryPick(ctx, l.key, "", repo.PickOptions{Transactions: []string{other}}); err != nil || p.Included != 1 {
			t.Fatalf("%+v %v", p, err)
		}
		if m := l.merge("eu", "main", byCell); conflictsOf(m) != "twice slip[1] n" {
			t.Fatalf("conflicts %q", conflictsOf(m))
		}
		if _, err := l.Settle(ctx, l.key, "", request.Choice{Take: merge.Theirs, GiveUp: true}); err != nil || l.slip("main", "1") != "2\n" {
			t.Fatal(err, l.slip("main", "1"))
		}
		l.now = l.now.Add(time.Duration(days) * day)
		p, err := l.CherryPick(ctx, l.key, "", repo.PickOptions{Transactions: []string{paid}, Empty: true})
		if code(err) != "AG0720" || l.slip("main", "1") != "2\n" {
			t.Errorf("%d days later picked again: %+v %v, slip 1 counts %s times", days, p, err, l.slip("main", "1"))
		}
		l.verify()
	}
}

// TestAFastForwardGoesOverAMergeByCell: eu merges by cell what main has given up, and the merge shows it. A
// branch that fast-forwards to eu has that merge on its line.
func TestAFastForwardGoesOverAMergeByCell(t *testing.T) {
	l := newLater(t, 931)
	l.deploy("", "shop", slips)
	l.branch("eu")
	l.call("eu", "shop", "pay", args{"id": int64(1)})
	if _, err := l.CreateBranch("us", "eu", l.key, false); err != nil {
		t.Fatal(err)
	}
	l.call("", "shop", "gate", args{"open": int64(0)})
	if m := l.merge("eu", "main", byReplay); m.Excluded != 1 {
		t.Fatalf("%+v", m.Verdicts)
	}
	m := l.merge("main", "us", byCell)
	if len(m.Changes) != 2 || l.slip("us", "1") != "0\n" {
		t.Fatalf("changes %+v, conflicts %q", m.Changes, conflictsOf(m))
	}
	if m := l.merge("us", "eu", repo.MergeOptions{}); m.Kind != "fast-forward" || l.slip("eu", "1") != "0\n" {
		t.Errorf("%s, slip 1 counts %s times", m.Kind, l.slip("eu", "1"))
	}
	l.verify()
}

// TestOverAThirdBranch: mallory may write on m/*. main has excluded what she paid in, and eu, which has it,
// has merged main. It does not come to main by way of eu without a question.
func TestOverAThirdBranch(t *testing.T) {
	s := begin(t, fixed(85))
	s.deploy("", "box", box)
	s.grant(dd.Writer, "m/*", "mallory")
	s.play("main put id=a n=10")
	if _, err := s.CreateBranch("m/x", "main", keyOf("mallory"), false); err != nil {
		t.Fatal(err)
	}
	s.play("mallory@m/x spend id=a n=-4\nbranch eu m/x\nmain flag id=x v=1")
	s.merge("m/x", "main", repo.MergeOptions{Disclose: true})
	s.play("replay main eu\neu flag id=y v=1")
	m := s.merge("eu", "main", repo.MergeOptions{Consistent: true, Disclose: true})
	if want := "not permitted box[a] n"; conflictsOf(m) != want {
		t.Errorf("%q, want %q; n is %s", conflictsOf(m), want, s.query("", "SELECT n FROM box.box"))
	}
}
