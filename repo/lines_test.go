package repo_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// lasting remembers of each branch its head, and what was ok there: rows of
// aergo_seen that say so.
type lasting map[string]struct {
	head objectstore.Hash
	ok   []string
}

// check holds that what was ok on a branch is ok there, and that its head has the
// one before on its line, so that the rows of then are what the rows of now go on from.
func (l lasting) check(s *story, name string) {
	s.Helper()
	was, now := l[name], l[name]
	now.head, now.ok = mustBlock(s, name).ID, strings.Fields(s.query(name, "SELECT hex(id) FROM aergo_seen.seen WHERE verdict = 1 ORDER BY 1"))
	if !was.head.IsZero() {
		if on, err := branch.NewHistory(s.Store(), s.Store().Index).OnLine(was.head, now.head); err != nil || !on {
			s.Fatalf("%s moved from %s to %s, which does not have it on its line: %v", name, was.head.Short(), now.head.Short(), err)
		}
	}
	for _, id := range was.ok {
		if _, ok := slices.BinarySearch(now.ok, id); !ok {
			s.Fatalf("%s was ok on %s, and is not any more", id, name)
		}
	}
	l[name] = now
}

const giro = `
DIALECT 1;
CREATE TABLE account (id TEXT PRIMARY KEY, balance INTEGER NOT NULL CHECK (balance >= 0));
MERGE RULE ON account (balance) BY DELTA;
CREATE ACTION open(:id TEXT, :balance INTEGER DEFAULT 0) PUBLIC AS BEGIN INSERT INTO account VALUES (:id, :balance); END;
CREATE ACTION pay(:from TEXT, :to TEXT, :n INTEGER) PUBLIC AS
BEGIN
  UPDATE account SET balance = balance - :n WHERE id = :from;
  UPDATE account SET balance = balance + :n WHERE id = :to;
END;
`

// giros is a ledger whose main knows mallory with 100, carol and a friend with
// nothing, and somebody's branch m/x.
func giros(t *testing.T, o repo.Options, who string) *story {
	t.Helper()
	s := begin(t, o)
	s.deploy("", "bank", giro)
	for who, balance := range map[string]int64{"mallory": 100, "carol": 0, "friend": 0} {
		s.call("", "bank", "open", args{"id": who, "balance": balance})
	}
	s.grant(dd.Writer, "m/*", "mallory")
	if _, err := s.CreateBranch("m/x", "", keyOf(who), false); err != nil {
		t.Fatal(err)
	}
	return s
}

func pays(to string, n int64) args { return args{"from": "mallory", "to": to, "n": n} }

// A branch that takes main in judges main's calls anew. When main merges that
// branch it stops, or keeps its own judgement: what it has paid stays paid.
func TestMainKeepsWhatABranchExcluded(t *testing.T) {
	tier.Slow(t)
	for _, who := range []string{"alice", "mallory"} { // who syncs the branch with main
		for _, later := range []time.Duration{0, 91 * 24 * time.Hour} { // then main's payment has expired on the branch
			now := time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)
			o := fixed(121)
			o.Now = func() time.Time { now = now.Add(time.Second); return now }
			s := giros(t, o, who)
			s.call("", "bank", "pay", pays("carol", 60))
			now = now.Add(later)
			if _, err := s.Call(ctx, keyOf(who), repo.Call{Branch: "m/x", Contract: "bank", Action: "pay", Args: pays("friend", 50)}); err != nil {
				t.Fatal(err)
			}
			before := mustBlock(s, "main")
			if m, err := s.Merge(ctx, keyOf(who), "main", repo.MergeOptions{Into: "m/x", Disclose: true}); err != nil || m.Kind != "automatic" || m.Excluded != 1 {
				t.Fatalf("merge main into m/x: %+v %v", m, err)
			}
			if m := s.mergeAnyway("m/x", "main", repo.MergeOptions{Disclose: true}); m.Kind != "automatic" || m.Excluded != 1 {
				t.Fatalf("merge m/x into main: %+v", m)
			}
			if got, want := s.query("main", "SELECT * FROM bank.account ORDER BY id"), "carol|60\nfriend|0\nmallory|40\n"; got != want {
				t.Errorf("main holds\n%swant\n%s", got, want)
			}
			if after := mustBlock(s, "main"); after.Number != before.Number+1 {
				t.Errorf("main went from block %d to block %d", before.Number, after.Number)
			}
			s.verify()
		}
	}
}

// Who moves a head in the store to a block that has the old head among its
// ancestors, but not on its line, is refused: by Open, which knows where the head
// stood, and by Verify, which sees who made the blocks.
func TestHeadMovedThroughASecondParent(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, quiet := range []bool{false, true} {
		for _, to := range []branch.Name{"eu", "other"} {
			s := giros(t, fixed(122), "alice")
			s.branch("eu")
			s.branch("other")
			s.call("eu", "bank", "open", args{"id": "x"})
			s.call("", "bank", "pay", pays("carol", 60))
			s.merge("main", "eu", repo.MergeOptions{})
			s.call("other", "bank", "open", args{"id": "y"})
			s.merge("eu", "other", repo.MergeOptions{}) // main's block comes by way of eu
			s.verify()
			var opened error
			s.reopen(func(dir string) {
				f := newForger(t, dir)
				f.quiet = quiet
				c := f.open("main")
				c.move("main", c.read(to, 0).ID)
				f.must(f.batch.Commit())
				f.must(f.batch.Close())
				f.must(f.db.Close())
				r, err := repo.Open(dir, s.o)
				if opened = err; err == nil {
					opened = r.Close()
				}
			})
			if quiet != (opened == nil) || !quiet && !strings.Contains(opened.Error(), "which was the head of the branch before") {
				t.Errorf("main moved to %s, quiet %v: open says %v", to, quiet, opened)
			}
			if _, err := s.Verify(ctx, audit.Options{}); code(err) != "AG0603" || !strings.Contains(err.Error(), "back to branch main") {
				t.Errorf("main moved to %s: verify says %v", to, err)
			}
		}
	}
}

// eu has made a payment that main excluded, and then merged main. What eu itself made of
// its payment counts where a third branch merges eu, and so does what eu excluded.
func TestAThirdBranchGetsWhatALineMade(t *testing.T) {
	s := giros(t, fixed(123), "alice")
	s.branch("eu")
	s.branch("third")
	s.call("eu", "bank", "pay", pays("friend", 50))
	s.call("", "bank", "pay", pays("carol", 60))
	s.call("third", "bank", "open", args{"id": "x"})
	for _, way := range [][2]string{{"eu", "main"}, {"main", "eu"}} {
		if m := s.replay(way[0], way[1], repo.MergeOptions{}); m.Excluded != 1 {
			t.Fatalf("%+v", m)
		}
	}
	if m := s.merge("eu", "third", repo.MergeOptions{}); m.Included != 1 || m.Excluded != 0 {
		t.Errorf("%+v", m)
	}
	if got, want := s.query("third", "SELECT * FROM bank.account ORDER BY id"), "carol|0\nfriend|50\nmallory|50\nx|0\n"; got != want {
		t.Errorf("third holds\n%swant\n%s", got, want)
	}
	s.verify()
}
