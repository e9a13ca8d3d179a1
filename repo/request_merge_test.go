package repo_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// TestRequestMerge: bob may write on main and does not make its blocks. He settles a merge
// by cell and asks for it; alice makes it with his choices, and only while they fit.
func TestRequestMerge(t *testing.T) {
	s := begin(t, fixed(71))
	s.deploy("", "box", box)
	s.play("main put id=a n=100\nmain put id=b n=100\nbranch eu main\neu bare id=a v=1\nmain bare id=a v=2")
	s.grant(dd.Writer, "*", "bob")
	bob, mallory := keyOf("bob"), keyOf("mallory")
	byCell := repo.Merge{Source: "eu", MergeOptions: repo.MergeOptions{Consistent: true}}
	ask := func(what repo.Merge, want string) request.Request {
		t.Helper()
		st, err := s.Ask(ctx, bob, what, "")
		if code(err) != want {
			t.Fatalf("bob asks: %v, want %q", err, want)
		}
		return st.Request
	}
	submit := func(q request.Request, want string) *repo.MergeResult {
		t.Helper()
		answers, err := s.Repository.Run(ctx, s.key, q)
		if err != nil || code(answers[0].Err) != want {
			t.Fatalf("alice submits: %+v, %v, want %q", answers, err, want)
		}
		return answers[0].Merge
	}

	if _, err := s.Ask(ctx, mallory, byCell, ""); code(err) != "AG0501" {
		t.Errorf("mallory asks: %v", err)
	}
	ask(byCell, "AG0710")
	for what, err := range map[string]error{
		"mallory settles":                  second(s.Settle(ctx, mallory, "", request.Choice{Take: merge.Theirs})),
		"alice settles what bob signs":     second(s.Settle(ctx, s.key, "", request.Choice{Take: merge.Theirs})),
		"bob sets a value of his own":      second(s.Settle(ctx, bob, "", request.Choice{Table: "box", Key: []string{"a"}, Column: "bare", Take: merge.Value, Value: int64(9)})),
		"bob makes the block":              second(s.Settle(ctx, bob, "")),
		"bob asks while something is open": second(s.Ask(ctx, bob, repo.Merge{}, "")),
	} {
		if err == nil {
			t.Errorf("%s: no error", what)
		}
	}
	if m, err := s.Settle(ctx, bob, "", request.Choice{Take: merge.Theirs}); err != nil || len(m.Conflicts) != 0 || !m.Block.IsZero() || !m.ByRequest {
		t.Fatalf("%+v, %v", m, err)
	}
	stale := ask(repo.Merge{}, "")
	if err := s.AbortMerge(""); err != nil {
		t.Fatal(err)
	}

	// Another conflict, then none of the first one: nothing is merged.
	head := mustBlock(s, "main").ID
	s.play("eu bare id=b v=1")
	ask(byCell, "AG0710")
	if _, err := s.Settle(ctx, bob, "", request.Choice{Take: merge.Theirs}); err != nil {
		t.Fatal(err)
	}
	good := ask(repo.Merge{}, "")
	if err := s.AbortMerge(""); err != nil {
		t.Fatal(err)
	}
	s.play("main bare id=b v=2")
	submit(good, "AG0734")
	s.play("main bare id=a v=3")
	submit(stale, "AG0734")
	s.play("main bare id=a v=2")
	submit(stale, "")
	if got := s.query("", "SELECT id, bare FROM box.box"); got != "a|1\nb|2\n" {
		t.Errorf("rows %s", got)
	}
	submit(stale, "AG0705")
	if mustBlock(s, "main").ID == head {
		t.Error("nothing was merged")
	}
	if _, err := s.Repository.Run(ctx, bob, good); code(err) != "AG0502" {
		t.Errorf("bob submits: %v", err)
	}

	// What bob signs may be anything.
	row, err := wire.AppendKey(nil, "box", "box", "a")
	if err != nil {
		t.Fatal(err)
	}
	system, err := wire.AppendKey(nil, "aergo_contract", "contract", "box")
	if err != nil {
		t.Fatal(err)
	}
	s.play("eu bare id=a v=5\nmain bare id=a v=6")
	main, eu := mustBlock(s, "main").ID, mustBlock(s, "eu").ID
	for what, c := range map[string]struct {
		source, target objectstore.Hash
		choice         merge.Choice
		want           string
	}{
		"no block":          {hashOf("none"), main, merge.Choice{Key: row, Column: "bare", Take: merge.Theirs}, "AG0202"},
		"another object":    {s.Ledger().ID(), main, merge.Choice{Key: row, Column: "bare", Take: merge.Theirs}, "AG0202"},
		"no target":         {eu, hashOf("none"), merge.Choice{Key: row, Column: "bare", Take: merge.Theirs}, "AG0202"},
		"a value":           {eu, main, merge.Choice{Key: row, Column: "bare", Take: merge.Value, Value: int64(9)}, "AG0501"},
		"no such column":    {eu, main, merge.Choice{Key: row, Column: "none", Take: merge.Theirs}, "AG0734"},
		"a system contract": {eu, main, merge.Choice{Key: system, Take: merge.Theirs}, "AG0734"},
	} {
		patch, err := request.Merging{
			Version: 1, Ledger: s.Ledger().ID(), Branch: idOf(s, "main"), Source: c.source, Target: c.target, Account: accountOf("bob"), Created: s.o.Now().UnixMilli(), ByCell: true, Choices: []merge.Choice{c.choice},
		}.Patch()
		if err != nil {
			t.Fatal(err)
		}
		patch.Ledger, patch.Branch, patch.Account, patch.Created = s.Ledger().ID(), idOf(s, "main"), accountOf("bob"), s.o.Now()
		tx, err := sqlcontract.Unsigned(patch, nil)
		if err != nil {
			t.Fatal(err)
		}
		q, err := request.Of(tx)
		if err != nil {
			t.Fatal(err)
		}
		answers, err := s.Repository.Run(ctx, s.key, signedBy(q, signature(t, "bob", accountOf("bob"), sign.PurposeTransaction, s.Ledger().ID(), q.ID())))
		if err != nil || code(answers[0].Err) != c.want {
			t.Errorf("%s: %+v, %v, want %s", what, answers, err, c.want)
		}
		answers, err = s.Repository.Run(ctx, s.key, signedBy(q, signature(t, "bob", accountOf("bob"), sign.PurposeApproval, s.Ledger().ID(), q.ID())))
		if err != nil || answers[0].Err == nil {
			t.Errorf("%s, signed as an approval: %+v, %v", what, answers, err)
		}
	}

	// A merge shows nobody what he may not read: carol knows main only.
	s.grant(dd.Writer, "main", "carol")
	for disclose, want := range map[bool]string{false: "AG0730", true: "AG0501"} {
		if _, err := s.Ask(ctx, keyOf("carol"), repo.Merge{Source: "eu", MergeOptions: repo.MergeOptions{Automatic: true, Disclose: disclose}}, ""); code(err) != want {
			t.Errorf("carol asks for what she may not read, disclose %v: %v, want %s", disclose, err, want)
		}
	}
	if err := s.Change(ctx, s.key, dd.Revoke{Role: dd.Writer, Pattern: "main", Account: accountOf("carol")}); err != nil {
		t.Fatal(err)
	}

	// Without conflicts there is nothing to settle: the request is made at once.
	s.play("branch us main\nus put id=c n=1\nmain put id=d n=1")
	if m := submit(ask(repo.Merge{Source: "us"}, ""), ""); m.Included != 1 {
		t.Errorf("%+v", m)
	}
	ask(repo.Merge{Source: "us"}, "AG0705")

	// What bob may not do any more, he does not get by a request of before.
	s.play("us put id=e n=1\nmain put id=f n=1")
	late := ask(repo.Merge{Source: "us"}, "")
	if err := s.Change(ctx, s.key, dd.Revoke{Role: dd.Writer, Pattern: "*", Account: accountOf("bob")}); err != nil {
		t.Fatal(err)
	}
	submit(late, "AG0501")
	s.verify()
}

// TestServerMerges: a server merges for who may merge, when others than he have approved it. What somebody else asks for waits
// for a person.
func TestServerMerges(t *testing.T) {
	s := begin(t, fixed(72))
	s.deploy("", "box", box)
	s.play("main put id=a n=100\nbranch eu main\neu bare id=a v=1\nmain bare id=a v=2")
	for who, role := range map[string]dd.Role{"bob": dd.Producer, "carol": dd.Writer, "dave": dd.Writer} {
		s.grant(role, "*", who)
	}
	s.protect("main", ledger.Protection{Approvals: 1})
	asks := func(who string, what repo.RequestBody) repo.Answer {
		t.Helper()
		st, err := s.Ask(ctx, keyOf(who), what, "")
		if err != nil {
			t.Fatal(err)
		}
		answers, err := s.Node(s.key).Accept(ctx, "", []request.Request{st.Request})
		if err != nil || answers[0].Err != nil {
			t.Fatalf("%s: %v %v", who, err, answers[0].Err)
		}
		return answers[0]
	}
	head := func() objectstore.Hash { return mustBlock(s, "main").ID }
	byCell := repo.Merge{Source: "eu", MergeOptions: repo.MergeOptions{Consistent: true}, Choices: []request.Choice{}}
	if _, err := s.Ask(ctx, keyOf("bob"), byCell, ""); code(err) != "AG0710" {
		t.Errorf("with an open conflict: %v", err)
	}
	if _, err := s.Conflicts(ctx, s.key, ""); code(err) != "AG0712" {
		t.Errorf("a merge is open: %v", err)
	}
	byCell.Choices = []request.Choice{{Take: merge.Theirs}}

	before := head()
	if a := asks("bob", byCell); !a.Waiting {
		t.Errorf("without approvals: %+v", a)
	}
	asks("bob", repo.Approve{Source: "eu"})
	if head() != before {
		t.Error("bob has approved what he asks for")
	}
	if by, missing, err := request.Approved(s.Ledger(), "", mustBlock(s, "eu").ID, accountOf("bob")); err != nil || len(by) != 1 || missing != 1 {
		t.Errorf("%v, %d missing: %v", by, missing, err)
	}
	asks("carol", repo.Approve{Source: "eu"})
	if got := s.query("", "SELECT bare FROM box.box"); got != "1\n" {
		t.Errorf("after the approval of carol: %s", got)
	}

	s.play("eu put id=b n=1")
	asks("bob", repo.Approve{Source: "eu"})
	before = head()
	if a := asks("carol", repo.Merge{Source: "eu"}); !a.Waiting || head() != before {
		t.Errorf("carol may not merge: %+v", a)
	}
	asks("dave", repo.Approve{Source: "eu"})
	if head() != before {
		t.Error("carol may not merge")
	}
	if a := asks("bob", repo.Merge{Source: "eu"}); a.Merge == nil || a.Merge.Included != 1 {
		t.Errorf("%+v", a)
	}
	if left, err := request.Kept(s.Ledger()); err != nil || len(left) != 0 {
		t.Errorf("%+v wait for what has happened: %v", left, err)
	}
	s.verify()
}
