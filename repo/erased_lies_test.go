package repo_test

import (
	"crypto"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// club is a ledger with a person, and with 100 on the account a.
func club(t *testing.T) *story {
	s := begin(t, fixed(93))
	s.deploy("", "people", people)
	s.deploy("", "bank", bank)
	s.call("", "bank", "open", args{"id": "a", "balance": int64(100)})
	s.branch("eu")
	s.call("", "people", "add", args{"id": int64(1), "name": "Ann Example", "note": ""})
	return s
}

// forge replaces the block at the head of a branch.
func (s *story) forge(name branch.Name, key crypto.Signer, lie func(c *cells) *cells) {
	s.Helper()
	var id objectstore.Hash
	s.reopen(func(dir string) {
		f := newForger(s.T, dir)
		id = lie(f.open(name)).put(key)
		f.must(f.batch.Commit())
		f.must(f.batch.Close())
		f.must(f.db.Close())
	})
	indexes(s.Repository, id)
}

// mint adds a row to the first transaction of a block, by which the account m has a million.
func (c *cells) mint() *cells {
	c.rows[0] = slices.Insert(c.rows[0], 0, sqlcontract.RowChange{Key: c.key("bank", "account", "m"), New: c.value(int64(1_000_000), int64(10))})
	return c
}

// A producer hands his folder to an auditor, without the arguments of a call whose rows are false.
func TestWithheldArguments(t *testing.T) {
	s := club(t)
	s.forge("main", s.key, func(c *cells) *cells {
		c.txs[0] = c.txs[0].Bare()
		return c.mint()
	})
	for _, full := range []bool{false, true} {
		if _, err := s.Verify(ctx, audit.Options{Full: full}); code(err) != "AG0603" || !strings.Contains(err.Error(), "the directory did not erase them") {
			t.Errorf("full %v: %v", full, err)
		}
	}
}

// One block has a payment, a call of people, and another payment. An erasure hides only what the call of people has done.
func TestLiesBesideAnErasure(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, c := range []struct {
		what, code string
		unproven   []string
		lie        func(c *cells)
	}{
		{"no lie", "AG0746", []string{"people"}, func(*cells) {}},
		{"false gas before it", "AG0603", nil, func(c *cells) { c.receipts[0].Gas++ }},
		{"a false row after it", "AG0603", nil, func(c *cells) { c.rows[2][0].New = c.value(int64(999), int64(10)) }},
		{"a false row in it", "AG0746", []string{"bank", "people"}, func(c *cells) { c.rows[1] = (&cells{forger: c.forger, rows: c.rows[1:]}).mint().rows[0] }},
	} {
		for _, erased := range []string{"its arguments", "a row of its contract"} {
			s := club(t)
			s.call("", "bank", "pay", args{"id": "a", "n": int64(1)})
			s.call("", "people", "add", args{"id": int64(2), "name": "Bob Builder", "note": ""})
			s.call("", "bank", "pay", args{"id": "a", "n": int64(2)})
			s.forge("main", s.key, func(last *cells) *cells {
				all := last.block(last.block(last.parent).parent)
				for _, next := range []*cells{last.block(last.parent), last} {
					all.txs, all.receipts, all.rows = append(all.txs, next.txs...), append(all.receipts, next.receipts...), append(all.rows, next.rows...)
				}
				c.lie(all)
				return all
			})
			executed := 6 // all but the call that adds Bob
			if erased == "its arguments" {
				add := sure(s.Ledger().Block("main")).Calls[1].Transaction
				if err := s.Change(ctx, s.key, dd.Erase{Reason: dd.ReasonPerson, Transactions: []objectstore.Hash{add}}); err != nil {
					t.Fatal(err)
				}
			} else {
				s.call("", "people", "rename", args{"id": int64(1), "name": "nobody"})
				s.eraseRow(1)
				executed-- // nor those that add and rename Ann
			}
			report, err := s.Verify(ctx, audit.Options{Full: true})
			if code(err) != c.code || c.code == "AG0746" && (!slices.Equal(report.Unproven, c.unproven) || report.Executed != executed) {
				t.Errorf("%s, %s erased: %v\n%+v", c.what, erased, err, report)
			}
		}
	}
}

// Once any row is erased, a writer can make a block that nobody can execute: it calls that contract, on an old state. His false
// rows do not come to main, neither at once nor through a later block.
func TestMergeTakesNoRowsThatItCannotCheck(t *testing.T) {
	tier.Slow(t)
	s, mallory := club(t), keyOf("mallory")
	s.grant(dd.Writer, "*", "mallory")
	m, _ := s.clone(mallory, s.asks(s.serve(), mallory), full)
	m.branch("eu") // a forger looks for it
	m.branch("m/x")
	m.call("m/x", "people", "add", args{"id": int64(2), "name": "Mallory", "note": ""})
	m.forge("m/x", mallory, (*cells).mint)
	s.call("", "people", "rename", args{"id": int64(1), "name": "nobody"})
	s.eraseRow(1)

	from := m.serve()
	refused := func(when string) {
		t.Helper()
		if _, err := s.Fetch(ctx, s.asks(from, s.key), repo.FetchOptions{Branches: []string{"m/x"}, Execute: 1 << 30}); err != nil {
			t.Fatal(err)
		}
		res, err := s.Merge(ctx, s.key, "m/x", repo.MergeOptions{Consistent: true, Disclose: true})
		if code(err) != "AG0713" || !strings.Contains(err.Error(), "may be wrong") {
			t.Fatalf("%s, the merge by cell: %v, with %d conflicts\n%s", when, err, len(res.Conflicts), s.query("", "SELECT * FROM bank.account"))
		}
	}
	refused("at first")
	if res := s.merge("m/x", "main", repo.MergeOptions{Disclose: true}); res.Included != 1 {
		t.Errorf("the automatic merge: %+v", res)
	}
	m.call("m/x", "bank", "open", args{"id": "n", "balance": int64(0)}) // an honest block on a false state
	refused("after an automatic merge")

	// The rows of main do not follow from that block.
	s.call("eu", "bank", "pay", args{"id": "a", "n": int64(1)})
	s.merge("eu", "main", repo.MergeOptions{Consistent: true})
	if got := s.query("", "SELECT id, balance FROM bank.account ORDER BY id"); got != "a|99\n" {
		t.Error(got)
	}
}

// A leader proposes a call whose arguments are erased, with rows of his choice.
func TestNobodyVotesForAnErasedCall(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		var tx sqlcontract.Transaction
		s, c, machines := gatherLate(t, repo.Options{}, func(s *story) {
			tx = (&forger{t: t}).sign(s.Ledger().ID(), s.head("main").ID, keyOf("dock"), time.Now())
			if err := s.Change(ctx, s.key, dd.Erase{Reason: dd.ReasonPerson, Transactions: []objectstore.Hash{tx.ID()}}); err != nil {
				t.Fatal(err)
			}
		}, "acme", "bolt", "cargo", "dock")
		dock := machines["dock"]
		dock.works(s, "eu", "main", 10)
		l := &lyingLeader{T: t, story: dock, false: map[simplex.ID]simplex.Proposal{}, left: []func(c *cells){func(c *cells) {
			c.record, c.h.Parents = nil, c.h.Parents[:1]
			c.h.Number, c.h.Generation = branch.Child(c.parent.Header)
			c.txs[0], c.receipts[0] = tx.Bare(), sqlcontract.Receipt{Transaction: tx.ID(), Status: sqlcontract.StatusOK}
		}}}
		c.mu.Lock()
		c.says = l.says
		c.mu.Unlock()
		_, err := dock.Merge(ctx, s.key, "eu", repo.MergeOptions{Into: "main", Disclose: true})
		l.mu.Lock()
		proposed, votes := l.merges, l.votes
		l.mu.Unlock()
		if err != nil || proposed != 1 || votes > 0 {
			t.Fatalf("%d false blocks got %d votes; the honest merge: %v", proposed, votes, err)
		}
		c.stands(machines, "90")
	})
}
