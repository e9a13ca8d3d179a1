package repo_test

import (
	"crypto"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// machine makes a machine the producer of main and of the directory. The story goes on with its key
// beside that of whoever acts.
func (s *story) machine() crypto.Signer {
	s.Helper()
	key := keyOf("machine")
	s.grant(dd.Machine, "*", "machine")
	b, err := s.Ledger().Branch("main")
	if err != nil {
		s.Fatal(err)
	}
	for _, c := range []dd.Change{
		dd.BeginEpoch{Branch: b.ID, Producer: accountOf("machine"), Block: b.Head, Number: b.Number},
		dd.SetProducer{Account: accountOf("machine")},
	} {
		if err := s.Change(ctx, s.key, c); err != nil {
			s.Fatal(err)
		}
	}
	s.Repository = s.With(repo.Options{Sealer: key})
	return key
}

// TestMachine has a machine make the blocks of main. People sign what happens in them.
func TestMachine(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := begin(t, fixed(101))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	for _, who := range []string{"bob", "carol", "mallory"} {
		s.grant(dd.Writer, "*", who)
	}
	s.grant(dd.Admin, "*", "carol")
	key := s.machine()
	by := func(name string) *story { c := *s; c.key = keyOf(name); return &c }

	s.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	by("bob").call("", "shop", "sell", args{"sku": "tea", "n": int64(2)})
	if e, err := s.Ledger().Block("main"); err != nil || e.Producer != accountOf("machine") || e.Calls[0].Account != accountOf("bob") {
		t.Errorf("%+v %v", e, err)
	}
	s.grant(dd.Reader, "*", "dave") // the machine makes the directory's block

	// A merge needs a person who may merge, and the record says who it was.
	for _, name := range []string{"eu", "us", "asia"} {
		s.branch(name)
		s.call(name, "shop", "sell", args{"sku": "tea", "n": int64(10)})
	}
	s.call("us", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	for who, want := range map[string]string{"machine": "AG0501", "mallory": "AG0501", "zoe": "AG0501"} {
		if _, err := s.Merge(ctx, keyOf(who), "eu", repo.MergeOptions{Into: "main"}); code(err) != want {
			t.Errorf("%s merges: %v, want %s", who, err, want)
		}
		if _, err := s.Merge(ctx, keyOf(who), "eu", repo.MergeOptions{Into: "main", Consistent: true}); code(err) != want {
			t.Errorf("%s merges by cell: %v, want %s", who, err, want)
		}
		if _, err := s.CherryPick(ctx, keyOf(who), "eu", repo.PickOptions{Into: "main"}); code(err) != want {
			t.Errorf("%s picks: %v, want %s", who, err, want)
		}
	}
	asks := func(who string) {
		t.Helper()
		_, rec, state := s.lastMerge()
		if m, err := request.VerifyMerging(state, rec.Request, rec.RequestSeal); err != nil || m.Account != accountOf(who) {
			t.Errorf("the request is of %s (%v), want %s", m.Account, err, who)
		}
	}
	if _, err := s.Merge(ctx, keyOf("carol"), "eu", repo.MergeOptions{Into: "main"}); err != nil {
		t.Fatal(err)
	}
	asks("carol")
	m, err := s.Merge(ctx, s.key, "us", repo.MergeOptions{Into: "main", Consistent: true})
	if err != nil || len(m.Conflicts) != 1 {
		t.Fatalf("%+v %v", m.Conflicts, err)
	}
	if m, err = s.Settle(ctx, s.key, "main", request.Choice{Take: merge.Theirs}); err != nil || m.Block.IsZero() {
		t.Fatalf("%+v by request %v %v", m.Conflicts, m.ByRequest, err)
	}
	asks("alice")
	if _, err := s.CherryPick(ctx, s.key, "asia", repo.PickOptions{Into: "main"}); err != nil {
		t.Fatal(err)
	}
	asks("alice")
	if got := s.query("main", "SELECT stock FROM shop.item"); got != "76\n" {
		t.Errorf("main has %s", got)
	}
	if _, err := s.Rebase(ctx, s.key, "eu", "main", false); code(err) != "AG0726" {
		t.Errorf("rebase: %v", err)
	}
	s.verify()

	// A request that somebody who may merge has signed runs without him.
	s.branch("late")
	s.call("late", "shop", "sell", args{"sku": "tea", "n": int64(3)})
	c, _ := s.clone(keyOf("carol"), s.asks(s.serve(), s.key), full)
	c.keeps(repo.Merge{Source: "late", MergeOptions: repo.MergeOptions{Into: "main"}})
	s.key = key // the owner is away
	to := s.asks(s.serve(), keyOf("carol"))
	if answers, _, err := c.push(to); err != nil || len(answers) != 1 || answers[0].Waiting || answers[0].Err != nil {
		t.Errorf("%+v %v", answers, err)
	}
	asks("carol")
	s.verify()
}

// TestMachineMergesByCell has a machine make a merge by cell while everybody is away. It can make only the choices that were
// signed with the request.
func TestMachineMergesByCell(t *testing.T) {
	tier.Slow(t)
	s := begin(t, fixed(103))
	s.deploy("", "bank", bank)
	s.call("", "bank", "open", args{"id": "a", "balance": int64(100)})
	s.branch("eu")
	s.call("eu", "bank", "credit", args{"id": "a", "n": int64(20)})
	s.deploy("eu", "shop", shop)
	s.call("", "bank", "credit", args{"id": "a", "n": int64(30)})
	machine := s.machine()
	ask := func(credit int64) request.Status {
		st, err := s.Ask(ctx, s.key, repo.Merge{Source: "eu", MergeOptions: repo.MergeOptions{Consistent: true},
			Choices: []request.Choice{{Contract: "bank", Table: "account", Column: "credit", Take: merge.Value, Value: credit}}}, "")
		if err != nil {
			t.Fatal(err)
		}
		return st
	}
	send := func(q request.Request) repo.Answer {
		answers, err := s.Node(machine).Accept(ctx, "", []request.Request{q})
		if err != nil {
			t.Fatal(err)
		}
		return answers[0]
	}
	wanted, other := ask(25), ask(26)
	mixed := wanted.Request
	mixed.Blind, mixed.Arguments = other.Request.Blind, other.Request.Arguments
	if a := send(mixed); code(a.Err) != "AG0602" {
		t.Errorf("with the choices of another request: %+v", a)
	}
	if a := send(wanted.Request); a.Err != nil || a.Merge == nil {
		t.Fatalf("%+v", a)
	}
	if got := s.query("", "SELECT credit FROM bank.account"); got != "25\n" {
		t.Errorf("the credit is %s", got)
	}
	if e, err := s.Ledger().Block("main"); err != nil || e.Producer != accountOf("machine") || e.Calls[1].Account != accountOf("alice") || e.Calls[1].Transaction != wanted.ID {
		t.Errorf("%+v %v", e, err)
	}
	if st, err := request.Look(s.Ledger(), wanted.Request); err != nil || !st.Ran() {
		t.Errorf("the request could run again: %v %v", st.Problem, err)
	}
	s.verify()

	// A thief of the machine puts another patch of alice beside her request.
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	c := newForger(t, s.dir).takeApart(branch.Main)
	c.swap(other.Transaction())
	id := c.put(machine)
	c.must(errors.Join(c.batch.Commit(), c.batch.Close(), c.db.Close()))
	o := fixed(104)
	o.Moved = true
	r, err := repo.Open(s.dir, o)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	indexes(r, id)
	if _, err := r.Verify(ctx, audit.Options{}); err == nil || !strings.Contains(err.Error(), "is not the request in the merge record") {
		t.Errorf("verify: %v", err)
	}
}

// lastMerge gives the newest block of main, its merge record, and the state of the directory.
func (s *story) lastMerge() (branch.Block, branch.MergeRecord, dd.State) {
	s.Helper()
	id, err := s.Ledger().Resolve("main")
	if err != nil {
		s.Fatal(err)
	}
	b, err1 := s.Ledger().History().Read(id)
	rec, err2 := branch.ReadMergeRecord(s.Ledger().Store(), b.MergeRecord)
	state, err3 := s.Ledger().DD().Head()
	if err := errors.Join(err1, err2, err3); err != nil {
		s.Fatal(err)
	}
	return b, rec, state
}

// TestMachineAlone checks that no merge of a machine is valid without the request of a person for exactly
// that merge.
func TestMachineAlone(t *testing.T) {
	s := begin(t, fixed(102))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	s.grant(dd.Writer, "*", "bob")
	s.machine()
	s.branch("eu")
	s.call("eu", "shop", "sell", args{"sku": "tea", "n": int64(10)})
	s.merge("eu", "main", repo.MergeOptions{Strict: true})
	b, was, state := s.lastMerge()
	asked := func(who string, change func(*request.Merging)) func(*branch.Header, *branch.MergeRecord) {
		return func(_ *branch.Header, rec *branch.MergeRecord) {
			var m request.Merging
			err := wire.Unmarshal(was.Request, &m)
			if err != nil {
				t.Fatal(err)
			}
			m.Account = accountOf(who)
			if change != nil {
				change(&m)
			}
			if rec.Request, err = wire.Marshal(m); err != nil {
				t.Fatal(err)
			}
			sig := signature(t, who, m.Account, sign.PurposeMerge, s.Ledger().ID(), request.New(request.Merge, rec.Request).ID())
			if rec.RequestSeal, err = state.SealOf(sig); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, c := range []struct {
		what string
		ok   bool
		by   func(*branch.Header, *branch.MergeRecord)
	}{
		{"as it is", true, func(*branch.Header, *branch.MergeRecord) {}},
		{"signed again", true, asked("alice", nil)},
		{"no request", false, func(_ *branch.Header, r *branch.MergeRecord) { r.Request, r.RequestSeal = nil, nil }},
		{"no seal", false, func(_ *branch.Header, r *branch.MergeRecord) { r.RequestSeal = nil }},
		{"by the machine", false, asked("machine", nil)},
		{"by somebody who may only write", false, asked("bob", nil)},
		{"by a stranger", false, asked("zoe", nil)},
		{"another source", false, asked("alice", func(m *request.Merging) { m.Source = b.Parents[0] })},
		{"another branch", false, asked("alice", func(m *request.Merging) { m.Branch = m.Source })},
		{"another ledger", false, asked("alice", func(m *request.Merging) { m.Ledger = m.Source })},
		{"by cell", false, asked("alice", func(m *request.Merging) { m.ByCell, m.Strict = true, false })},
		{"not strict", false, asked("alice", func(m *request.Merging) { m.Strict = false })},
		{"a pick", false, asked("alice", func(m *request.Merging) {
			m.Picks, m.Target, m.Source, m.Strict = []objectstore.Hash{m.Source}, m.Source, objectstore.Hash{}, false
		})},
		{"years later", false, func(h *branch.Header, _ *branch.MergeRecord) { h.Time += 2 * dd.MaxOperationLife }},
		{"a person who needs none", false, func(h *branch.Header, _ *branch.MergeRecord) { h.Producer = accountOf("alice") }},
	} {
		h, rec := b.Header, was
		c.by(&h, &rec)
		if by, err := audit.AskedBy(state, h, rec); (err == nil) != c.ok || c.ok && by != accountOf("alice") {
			t.Errorf("%s: %v %v", c.what, by, err)
		}
	}
}

// TestAStolenMachineAppliesNoOutdatedChoice: alice signs a choice, main goes on, and a thief of the machine makes the merge without
// looking at the block that she saw. The merge is valid exactly if an honest machine would have made it.
func TestAStolenMachineAppliesNoOutdatedChoice(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	credit := func(s *story, n int64) { s.call("", "bank", "credit", args{"id": "a", "n": n}) }
	pay := func(s *story) { s.call("", "bank", "pay", args{"id": "a", "n": int64(1)}) }
	for _, c := range []struct {
		what      string
		meanwhile func(s *story)
		sawFork   bool // the machine showed alice a block that main does not have
		erase     bool // the row that alice saw is erased after the merge
		valid     bool
	}{
		{what: "the cell changes", meanwhile: func(s *story) { credit(s, 40) }},
		{what: "she saw a fork", meanwhile: pay, sawFork: true},
		{what: "another cell changes", meanwhile: pay, valid: true},
		{what: "the cell changes and comes back", meanwhile: func(s *story) { credit(s, 40); credit(s, 30) }, valid: true},
		{what: "many blocks follow", meanwhile: func(s *story) { pay(s); pay(s); pay(s); pay(s) }, valid: true},
		{what: "the row that she saw is erased", meanwhile: pay, erase: true, valid: true},
	} {
		t.Run(c.what, func(t *testing.T) {
			s := begin(t, fixed(105).Losing(nil))
			s.deploy("", "bank", bank)
			s.call("", "bank", "open", args{"id": "a", "balance": int64(100)})
			s.branch("eu")
			s.call("eu", "bank", "credit", args{"id": "a", "n": int64(20)})
			seen := s.call("", "bank", "credit", args{"id": "a", "n": int64(30)})
			s.branch("fork")
			for range 2 { // so that fork keeps neither the row that alice sees, nor its state in a shallow copy
				s.call("fork", "bank", "pay", args{"id": "a", "n": int64(2)})
			}
			machine := s.machine()
			early, _ := s.clone(keyOf("bob"), s.asks(s.serve(), s.key), full)

			m := sure(s.Ask(ctx, s.key, repo.Merge{Source: "eu", MergeOptions: repo.MergeOptions{Consistent: true}, Choices: []request.Choice{{Take: merge.Theirs}}}, "")).Merging()
			if c.sawFork {
				m.Target = mustBlock(s, "fork").ID
			}
			patch := sure(m.Patch())
			patch.Ledger, patch.Branch, patch.Account, patch.Created = m.Ledger, m.Branch, m.Account, time.UnixMilli(m.Created)
			q := sure(request.Of(sure(sqlcontract.Unsigned(patch, nil))))
			q = signedBy(q, signature(t, "alice", m.Account, sign.PurposeTransaction, m.Ledger, q.ID()))
			c.meanwhile(s)

			if answers, err := s.Repository.Run(ctx, machine, q); err != nil || c.valid && answers[0].Err != nil || !c.valid && code(answers[0].Err) != "AG0734" {
				t.Fatalf("an honest machine: %+v, %v", answers, err)
			}
			if !c.valid {
				sure(s.MergeUnseen(machine, q))
			}
			if c.erase {
				for _, erase := range sure(change.EraseTransaction(s.Ledger(), dd.ReasonMistake, seen.Transaction)).Changes {
					if err := s.Direct(s.key, erase); err != nil {
						t.Fatal(err)
					}
				}
			}
			right := func(err error) bool {
				return c.valid && err == nil || !c.valid && err != nil && strings.Contains(err.Error(), "has not seen")
			}
			if _, err := s.Verify(ctx, audit.Options{}); !right(err) {
				t.Errorf("verify: %v", err)
			}
			did, err := early.Fetch(ctx, s.asks(s.serve(), s.key), repo.FetchOptions{})
			for _, b := range did.Branches {
				err = errors.Join(err, b.Refused)
			}
			if took := mustBlock(early, "main").ID == mustBlock(s, "main").ID; !right(err) || took != c.valid {
				t.Errorf("a copy took the merge: %v, %v", took, err)
			}
			if !c.valid {
				return
			}
			s.verify()
			for depth := 1; depth <= 3; depth++ { // a shallow copy may have the merge, but not the rows that alice saw
				shallow, _ := s.clone(keyOf("bob"), s.asks(s.serve(), s.key), repo.FetchOptions{Depth: depth})
				if _, err := shallow.Verify(ctx, audit.Options{}); err != nil || mustBlock(shallow, "main").ID != mustBlock(s, "main").ID {
					t.Errorf("a copy of depth %d: %v", depth, err)
				}
			}
		})
	}
}
