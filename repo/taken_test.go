package repo_test

import (
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
)

// TestMergeByCellTellsWhatItTakesBack: main has confirmed a payment, and m has excluded it. By cell, m's
// rows would take it back. The merge says so before and after, and refuses to with Keep, or if somebody
// else asks for it.
func TestMergeByCellTellsWhatItTakesBack(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	pay := func(n int64) args { return args{"id": "a", "n": n} }
	for _, way := range []struct {
		what  string
		merge func(s *story) // between the two payments and the merge of m by cell
		taken bool
	}{
		{"excluded since the merge base", func(s *story) { s.merge("main", "m", repo.MergeOptions{}) }, true},
		{"the merge of it was merged", func(s *story) {
			s.merge("main", "m", repo.MergeOptions{})
			s.mergeAnyway("m", "main", repo.MergeOptions{})
			s.replay("main", "m", repo.MergeOptions{NoFF: true})
			s.call("m", "bank", "open", args{"id": "b", "balance": int64(1)})
		}, false},
		{"and main's merge came back", func(s *story) {
			s.merge("main", "m", repo.MergeOptions{})
			s.mergeAnyway("m", "main", repo.MergeOptions{})
			s.call("", "bank", "open", args{"id": "c", "balance": int64(1)})
			s.replay("main", "m", repo.MergeOptions{NoFF: true})
			s.call("m", "bank", "open", args{"id": "b", "balance": int64(1)})
		}, true},
		{"by way of a third branch", func(s *story) {
			s.branch("z")
			s.merge("main", "m", repo.MergeOptions{})
			s.merge("m", "z", repo.MergeOptions{Consistent: true})
		}, true},
	} {
		t.Run(way.what, func(t *testing.T) {
			s := begin(t, fixed(121))
			s.deploy("", "bank", bank)
			s.call("", "bank", "open", args{"id": "a", "balance": int64(100)})
			s.branch("m")
			s.call("m", "bank", "pay", pay(60))
			paid := s.call("", "bank", "pay", pay(70))
			way.merge(s)
			from := "m"
			if way.what == "by way of a third branch" {
				from = "z"
			}
			o := repo.MergeOptions{Consistent: true, Keep: true, NoFF: true}
			before := s.query("", "SELECT balance FROM bank.account WHERE id = 'a'")
			p, err := s.Merge(ctx, nil, from, repo.MergeOptions{DryRun: true, Consistent: true, NoFF: true})
			if err != nil {
				t.Fatal(err)
			}
			m, err := s.Merge(ctx, s.key, from, o)
			if !way.taken {
				if after := s.query("", "SELECT balance FROM bank.account WHERE id = 'a'"); err != nil || len(p.TakenBack)+len(m.TakenBack) > 0 || after != before {
					t.Errorf("%v, %+v, %s", err, m.TakenBack, after)
				}
				return
			}
			if code(err) != "AG0735" || len(m.TakenBack) != 1 || m.TakenBack[0].Transaction != paid.Transaction || m.TakenBack[0].From != paid.Block || m.TakenBack[0].Code != "AG0411" {
				t.Errorf("%v, %+v", err, m.TakenBack)
			}
			if len(p.TakenBack) != 1 {
				t.Errorf("the preview says %+v", p.TakenBack)
			}
			_, err = s.Ask(ctx, s.key, repo.Merge{Source: from, MergeOptions: repo.MergeOptions{Consistent: true, NoFF: true}}, "")
			s.wants("AG0735", err)
			if after := s.query("", "SELECT balance FROM bank.account WHERE id = 'a'"); after != before {
				t.Errorf("the refused merge left %s", after)
			}
			o.Keep = false
			if m, err = s.Merge(ctx, s.key, from, o); err != nil || len(m.TakenBack) != 1 || m.Block.IsZero() {
				t.Errorf("%v, %+v", err, m)
			}
			s.verify()
		})
	}
}

// TestExpiredCallsAreTakenBackWithAWord: the payment that m excludes has expired, before m merged it or after.
func TestExpiredCallsAreTakenBackWithAWord(t *testing.T) {
	tier.Slow(t)
	for _, days := range [][2]time.Duration{{91, 0}, {0, 91}} { // before and after m merges main
		l := newLater(t, 904)
		l.branch("m")
		l.pay("m", 1, 3, 60)
		paid := l.pay("", 1, 2, 60)
		l.now = l.now.Add(days[0] * day)
		l.pay("m", 1, 3, 1)
		if m := l.merge("main", "m", byReplay); m.Excluded != 1 {
			t.Fatalf("%+v", m.Verdicts)
		}
		l.now = l.now.Add(days[1] * day)
		l.pay("m", 1, 3, 1)
		m, err := l.Merge(ctx, l.key, "m", repo.MergeOptions{Consistent: true, Keep: true, NoFF: true})
		if l.wants("AG0735", err); len(m.TakenBack) != 1 || m.TakenBack[0].Transaction != paid.Transaction {
			t.Errorf("%v: it takes back %+v", days, m.TakenBack)
		}
	}
}
