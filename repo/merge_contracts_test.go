package repo_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// till is a contract whose actions give what its version says: pay takes fee.
func till(fee int) string {
	return fmt.Sprintf(`DIALECT 1;
CREATE TABLE till (id INTEGER PRIMARY KEY, amount INTEGER NOT NULL CHECK (amount >= 0));
CREATE ACTION put(:id INTEGER, :n INTEGER) PUBLIC AS BEGIN
  INSERT INTO till VALUES (:id, :n) ON CONFLICT (id) DO UPDATE SET amount = amount + excluded.amount;
END;
CREATE ACTION pay(:id INTEGER, :n INTEGER) PUBLIC AS BEGIN
  UPDATE till SET amount = amount - :n - %d WHERE id = :id;
END;
`, fee)
}

// verdicts is what a merge said, a line each.
func verdicts(m repo.MergeResult) string {
	var b strings.Builder
	for _, v := range m.Verdicts {
		word := "excluded"
		switch {
		case v.Different:
			word = "different"
		case v.Included:
			word = "included"
		}
		text, _, _ := strings.Cut(v.Text, "(source=")
		fmt.Fprintf(&b, "%s: %s %s\n", text, word, v.Code)
	}
	return b.String()
}

func (s *story) branch(name string) {
	s.Helper()
	if _, err := s.CreateBranch(name, "main", s.key, false); err != nil {
		s.Fatal(err)
	}
}

func (s *story) merge(from, into string, o repo.MergeOptions) repo.MergeResult {
	s.Helper()
	o.Into = into
	m, err := s.Merge(ctx, s.key, from, o)
	if err != nil {
		s.Fatal(err)
	}
	return m
}

// replay merges by the plain replay, whatever rows the source has.
func (s *story) replay(from, into string, o repo.MergeOptions) repo.MergeResult {
	s.Helper()
	o.Into = into
	m, err := s.AllowChanged().Merge(ctx, s.key, from, o)
	if err != nil {
		s.Fatal(err)
	}
	return m
}

// mergeLosing wants a merge to stop because transactions would be excluded. Then a person accepts each loss.
func (s *story) mergeLosing(from, into string, o repo.MergeOptions) repo.MergeResult {
	s.Helper()
	o.Into = into
	if _, err := s.Merge(ctx, s.key, from, o); code(err) != "AG0752" {
		s.Fatalf("the merge of %s into %s does not stop: %v", from, into, err)
	}
	open, err := s.Conflicts(ctx, s.key, into)
	if err != nil {
		s.Fatal(err)
	}

	var choices []request.Choice
	for _, c := range open.Conflicts {
		if len(c.Unit) == 0 {
			s.Fatalf("a conflict is about a row: %s", conflictsOf(open))
		}
		choices = append(choices, request.Choice{Transaction: c.Unit[0].Transaction.String(), Take: merge.Theirs})
	}
	m, err := s.Settle(ctx, s.key, into, choices...)
	if err != nil || m.Block.IsZero() {
		s.Fatalf("the merge of %s into %s is not made: %s, %v", from, into, conflictsOf(m), err)
	}
	return m
}

// pickAnyway is mergeAnyway for a cherry-pick onto the current branch.
func (s *story) pickAnyway(rev string, o repo.PickOptions) repo.MergeResult {
	s.Helper()
	_, err := s.CherryPick(ctx, s.key, rev, o)
	s.wants("AG0752", err)
	sure(0, s.AbortMerge(""))
	return sure(s.AllowChanged().CherryPick(ctx, s.key, rev, o))
}

// mergeAnyway wants a merge to stop because it would not give the rows of its source. Then a person allows the replay.
func (s *story) mergeAnyway(from, into string, o repo.MergeOptions) repo.MergeResult {
	s.Helper()
	o.Into = into
	before := s.heads()
	if m, err := s.Merge(ctx, s.key, from, o); code(err) != "AG0752" || s.heads() != before {
		s.Fatalf("the merge of %s into %s does not stop, or moves a head: %v, %+v", from, into, err, m)
	}
	return s.replay(from, into, o)
}

// mergeChanged merges calls whose action has changed: the merge would stop or exclude them, and then a person allows them.
func (s *story) mergeChanged(from, into string, o repo.MergeOptions) repo.MergeResult {
	s.Helper()
	o.Into = into
	dry := o
	dry.DryRun = true
	if m, err := s.Merge(ctx, s.key, from, dry); code(err) != "AG0750" && !strings.Contains(verdicts(m), "excluded AG0750") {
		s.Fatalf("the merge does not find the change: %v", err)
	}
	return s.replay(from, into, o)
}

func (s *story) wantMerge(m repo.MergeResult, want string) {
	s.Helper()
	if got := verdicts(m); got != want {
		s.Errorf("the merge is\n%s\nwant\n%s", got, want)
	}
}

// TestMergeOfOneNameDeployedTwice: two branches deploy a contract of one name.
// The target keeps its own, and the source's calls run under that only if a person allows it.
func TestMergeOfOneNameDeployedTwice(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, c := range []struct {
		name, eu, want, rows string
		strict               bool
	}{
		{"equal", till(1), "deploy till: included \ntill.put(id=2, n=20): included \ntill.pay(id=2, n=5): included \n", "1|9\n2|14\n", false},
		{"other fee", till(2), "deploy till: excluded AG0729\ntill.put(id=2, n=20): included \ntill.pay(id=2, n=5): different \n", "1|9\n2|14\n", false},
		{"other table", strings.ReplaceAll(till(2), "amount INTEGER", "amount TEXT"), "deploy till: excluded AG0729\ntill.put(id=2, n=20): different \ntill.pay(id=2, n=5): different \n", "1|9\n2|14\n", false},
		{"strict", till(2), "deploy till: excluded AG0729\ntill.put(id=2, n=20): included \ntill.pay(id=2, n=5): excluded AG0437\n", "1|9\n2|20\n", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := begin(t, fixed(31))
			s.branch("eu")
			s.deploy("main", "till", till(1))
			s.call("main", "till", "put", args{"id": int64(1), "n": int64(10)})
			s.call("main", "till", "pay", args{"id": int64(1), "n": int64(0)})
			s.deploy("eu", "till", c.eu)
			s.call("eu", "till", "put", args{"id": int64(2), "n": int64(20)})
			s.call("eu", "till", "pay", args{"id": int64(2), "n": int64(5)})
			there, back := s.mergeChanged, s.mergeChanged
			if c.name == "equal" {
				there, back = s.merge, s.merge
			} else if c.name == "other fee" {
				back = s.mergeAnyway // eu would exclude the deploy of main
			}
			s.wantMerge(there("eu", "main", repo.MergeOptions{Strict: c.strict}), c.want)
			if got := s.query("main", "SELECT id, amount FROM till.till ORDER BY id"); got != c.rows {
				t.Errorf("main holds\n%s\nwant\n%s", got, c.rows)
			}
			back("main", "eu", repo.MergeOptions{}) // eu is behind now
			if s.query("main", "SELECT * FROM aergo_contract.current") != s.query("eu", "SELECT * FROM aergo_contract.current") {
				t.Error("after a fast-forward the branches have other versions")
			}
			s.verify()
		})
	}
}

// TestMergeOfANameOfTwoOwners: the deploy of the other branch is not the
// owner's here, and what it brought does not come.
func TestMergeOfANameOfTwoOwners(t *testing.T) {
	s := begin(t, fixed(32))
	bob := keyOf("bob")
	s.grant(dd.Writer, "*", "bob")
	if _, err := s.CreateBranch("eu", "main", bob, false); err != nil {
		t.Fatal(err)
	}
	s.deploy("main", "till", till(1))
	if _, err := s.Deploy(ctx, bob, "eu", "till", till(7)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []repo.Call{
		{Branch: "eu", Contract: "till", Action: "put", Args: args{"id": int64(2), "n": int64(20)}},
		{Branch: "eu", Contract: "till", Action: "pay", Args: args{"id": int64(2), "n": int64(5)}},
	} {
		if _, err := s.Call(ctx, bob, c); err != nil {
			t.Fatal(err)
		}
	}
	s.wantMerge(s.mergeAnyway("eu", "main", repo.MergeOptions{}), "deploy till: excluded AG0728\ntill.put(id=2, n=20): excluded AG0728\ntill.pay(id=2, n=5): excluded AG0728\n")
	if got := s.query("main", "SELECT id, amount FROM till.till"); got != "" {
		t.Errorf("main's till holds %s of another one", got)
	}
	s.verify()
}

// TestMergeOfAnUpgradeAndCalls: one side upgrades, the other calls. Calls run
// under the version in force where they arrive, if a person allows it; calls that were made under the
// version of the source run under it, because its deploy comes first.
func TestMergeOfAnUpgradeAndCalls(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	start := func(t *testing.T, seed uint64) *story {
		s := begin(t, fixed(seed))
		s.deploy("main", "till", till(0))
		s.call("main", "till", "put", args{"id": int64(1), "n": int64(100)})
		s.branch("eu")
		return s
	}
	pay := func(s *story, branch string, n int64) {
		s.call(branch, "till", "pay", args{"id": int64(1), "n": n})
	}
	t.Run("upgraded here, called there", func(t *testing.T) {
		s := start(t, 33)
		s.deploy("main", "till", till(5))
		pay(s, "eu", 10)
		pay(s, "eu", 20)
		s.wantMerge(s.mergeChanged("eu", "main", repo.MergeOptions{}), "till.pay(id=1, n=10): different \ntill.pay(id=1, n=20): different \n")
		if got := s.query("main", "SELECT amount FROM till.till"); got != "60\n" {
			t.Errorf("main holds %s", got)
		}
		s.verify()
	})
	t.Run("called here, upgraded there", func(t *testing.T) {
		s := start(t, 34)
		pay(s, "main", 10)
		pay(s, "eu", 20) // before the upgrade
		s.deploy("eu", "till", till(5))
		pay(s, "eu", 30)
		s.wantMerge(s.merge("eu", "main", repo.MergeOptions{}), "till.pay(id=1, n=20): included \ndeploy till: included \ntill.pay(id=1, n=30): included \n")
		if got := s.query("main", "SELECT amount FROM till.till"); got != "35\n" {
			t.Errorf("main holds %s", got)
		}
		s.verify()
	})
	t.Run("upgraded on both", func(t *testing.T) {
		s := start(t, 35)
		s.deploy("main", "till", till(1))
		s.deploy("eu", "till", till(2))
		pay(s, "eu", 10)
		s.deploy("eu", "till", till(3))
		s.wantMerge(s.mergeChanged("eu", "main", repo.MergeOptions{}), "deploy till: excluded AG0729\ntill.pay(id=1, n=10): different \ndeploy till: excluded AG0729\n")
		if got := s.query("main", "SELECT name, version FROM aergo_contract.current"); got != "till|2\n" {
			t.Errorf("main has version %s", got)
		}
		pay(s, "main", 10)
		if got := s.query("main", "SELECT amount FROM till.till"); got != "78\n" {
			t.Errorf("main holds %s", got)
		}
		s.verify()
	})
	t.Run("an action that is gone", func(t *testing.T) {
		s := start(t, 36)
		s.deploy("main", "till", strings.ReplaceAll(till(0), "pay(", "take("))
		pay(s, "eu", 10)
		s.call("eu", "till", "put", args{"id": int64(1), "n": int64(1)})
		s.wantMerge(s.merge("eu", "main", repo.MergeOptions{}), "till.pay(id=1, n=10): excluded AG0750\ntill.put(id=1, n=1): included \n")
		s.verify()
	})
	t.Run("a column more", func(t *testing.T) {
		s := start(t, 37)
		note := strings.NewReplacer(">= 0));", ">= 0), note TEXT DEFAULT 'new');", "(:id, :n)", "(:id, :n, 'put')")
		s.deploy("main", "till", note.Replace(till(0)))
		pay(s, "eu", 10)
		s.call("eu", "till", "put", args{"id": int64(2), "n": int64(1)})
		s.wantMerge(s.merge("eu", "main", repo.MergeOptions{}), "till.pay(id=1, n=10): included \ntill.put(id=2, n=1): different \n")
		if got := s.query("main", "SELECT * FROM till.till ORDER BY id"); got != "1|90|new\n2|1|put\n" {
			t.Errorf("main holds %s", got)
		}
		s.verify()
	})
}
