package repo_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// numbers is a contract whose action fill inserts the rows from :from to :to.
const numbers = `
DIALECT 1;
CREATE TABLE number (n INTEGER PRIMARY KEY);
CREATE ACTION fill(:from INTEGER, :to INTEGER) PUBLIC AS
BEGIN
  INSERT INTO number WITH RECURSIVE up(n) AS (SELECT :from UNION ALL SELECT n + 1 FROM up WHERE n < :to) SELECT n FROM up;
END;
`

// transactionOf returns the story's transaction for a call or a deploy.
func (s *story) transactionOf(what repo.RequestBody) sqlcontract.Transaction {
	s.Helper()
	st, err := s.Ask(ctx, s.key, what, "")
	if err != nil {
		s.Fatal(err)
	}
	return st.Transaction()
}

// signedAhead returns a call on main of the story's own contract, which need not be deployed yet.
func (s *story) signedAhead(contract, action string, with args) sqlcontract.Transaction {
	s.Helper()
	main, err := s.Ledger().Record("main")
	if err != nil {
		s.Fatal(err)
	}
	me := keys.Account(s.key)
	t, err := s.Ledger().Verifier().Sign(sqlcontract.Request{ // the verifier orders the transactions of one millisecond
		Kind: sqlcontract.KindCall, Ledger: s.Ledger().ID(), Branch: main.ID, Contract: contract, Action: action, Args: with,
		Account: me, Owners: []objectstore.Account{me}, Created: s.Ledger().Now(),
	}, s.key, nil)
	if err != nil {
		s.Fatal(err)
	}
	return t.Raw()
}

func (s *story) fills(from, to int64) sqlcontract.Transaction {
	s.Helper()
	return s.signedAhead("numbers", "fill", args{"from": from, "to": to})
}

func (s *story) deploysNumbers() sqlcontract.Transaction {
	s.Helper()
	return s.transactionOf(repo.Deploy{Branch: "main", Contract: "numbers", Source: numbers})
}

func (s *story) unitOf(members ...sqlcontract.Transaction) request.Request {
	s.Helper()
	q, err := request.OfUnit(members)
	if err != nil {
		s.Fatal(err)
	}
	return q
}

func (s *story) unitOfSales(amounts ...int64) request.Request {
	s.Helper()
	var members []sqlcontract.Transaction
	for _, n := range amounts {
		members = append(members, s.transactionOf(sells(n)))
	}
	return s.unitOf(members...)
}

func (s *story) answerTo(q request.Request) repo.Answer {
	s.Helper()
	answers, err := s.Node(s.key).Accept(ctx, "", []request.Request{q})
	if err != nil {
		s.Fatal(err)
	}
	return answers[0]
}

func (s *story) keepsRequest(q request.Request) {
	s.Helper()
	if _, err := s.Keep(q); err != nil {
		s.Fatal(err)
	}
}

// stockedShop returns a ledger with 100 units of tea, on which bob may write.
func stockedShop(t *testing.T) *story {
	s := begin(t, fixed(720))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	s.grant(dd.Writer, "main", "bob")
	return s
}

func TestUnitLandsWholeOrNotAtAll(t *testing.T) {
	t.Parallel()
	s := begin(t, repo.Options{})
	before := mustBlock(s, "main")
	deploy, large := s.deploysNumbers(), s.fills(1, 20_000) // it fills a block

	failing := s.unitOf(deploy, large, s.fills(0, 0), s.fills(5, 5), s.fills(-1, -1))
	if a := s.answerTo(failing); code(a.Err) != fault.KeyCollision && code(a.Err) != fault.UniqueViolation || !a.Block.IsZero() {
		t.Errorf("a unit that inserts a row twice: %v, in block %s", a.Err, a.Block.Short())
	}
	if mustBlock(s, "main").ID != before.ID {
		t.Fatal("the refused unit has moved the head")
	}

	q := s.unitOf(deploy, large, s.fills(0, 0))
	s.keepsRequest(q)
	first := s.answerTo(q)
	head := mustBlock(s, "main")
	if first.Err != nil || first.Block != head.ID || first.Transaction != q.ID() || head.Number != before.Number+2 || s.waiting() != 0 {
		t.Fatalf("%+v, head %d, %d waiting", first, head.Number, s.waiting())
	}
	if want := "deploy contract numbers, and 2 calls, as one unit on branch main"; first.Summary.Text != want {
		t.Errorf("the text is %q", first.Summary.Text)
	}
	if again := s.answerTo(q); again.Err != nil || !again.Repeated || again.Block != first.Block {
		t.Errorf("the same unit again: %+v", again)
	}
	if got := s.query("", "SELECT count(*) FROM numbers.number"); got != "20001\n" {
		t.Errorf("%s rows", got)
	}
}

func TestUnitIsNotSpoiled(t *testing.T) {
	t.Parallel()
	s := stockedShop(t)
	relay, _ := s.clone(keyOf("bob"), s.asks(s.serve(), keyOf("bob")), full)
	first, excessive, last := relay.transactionOf(sells(1)), relay.transactionOf(sells(1000)), relay.transactionOf(sells(2))
	genuine, other := relay.unitOf(first, last), relay.unitOf(excessive, last)
	relay.keepsRequest(genuine)
	for what, q := range map[string]request.Request{"other members": other, "the last member": relay.unitOf(last)} {
		if _, err := relay.Keep(q); code(err) != fault.InvalidRequest {
			t.Errorf("storing %s: %v", what, err)
		}
	}

	data, err := other.Bytes()
	if err != nil {
		t.Fatal(err)
	}
	err = relay.asks(s.serve(), relay.key).Push(ctx, [][]byte{data}, func(v sync.Verdict) (err error) {
		other.Refused, err = request.ParseRefusal(v.Refusal)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	forged := genuine
	forged.Refused = other.Refused
	relay.answerTo(other)
	relay.answerTo(forged)
	if kept, err := request.Kept(relay.Ledger()); err != nil || len(kept) != 1 || !kept[0].Ready {
		t.Errorf("after the refusal of another unit: %+v, %v", kept, err)
	}

	first.Seal = last.Seal
	if a := s.answerTo(relay.unitOf(first, last)); a.Err == nil {
		t.Error("a member with the signature of another one has run")
	}
	s.answerTo(relay.unitOf(last))
	if a := s.answerTo(genuine); code(a.Err) != fault.InvalidRequest {
		t.Errorf("after its last member has run alone: %+v", a)
	}
}

func TestWaitingSteps(t *testing.T) {
	t.Parallel()
	s := stockedShop(t)
	l := s.Ledger()
	main, err := l.Record("main")
	if err != nil {
		t.Fatal(err)
	}
	var txs []sqlcontract.Transaction
	for n := range int64(6) {
		txs = append(txs, s.transactionOf(sells(n+1)))
	}
	expect := func(want string, change func(objectstore.Batch) error) {
		t.Helper()
		if err := l.Store().Update(change); err != nil {
			t.Fatal(err)
		}
		steps, err := request.WaitingSteps(l, main.ID)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, step := range steps {
			last := slices.IndexFunc(txs, func(t sqlcontract.Transaction) bool { return t.ID() == step.ID })
			got = append(got, fmt.Sprintf("%d to #%d %t", len(step.Transactions), last, step.IsUnit))
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("the steps are %q, want %q", got, want)
		}
	}

	expect("2 to #2 false", func(b objectstore.Batch) error {
		return request.KeepTogether(l, b, []request.Request{s.unitOf(txs[1]), s.unitOf(txs[2])})
	})
	expect("2 to #0 true, 2 to #2 false, 1 to #3 false", func(b objectstore.Batch) error {
		return request.KeepNew(l, b, []request.Request{s.unitOf(txs[4], txs[0]), s.unitOf(txs[3])})
	})
	expect("2 to #0 true, 1 to #1 false, 2 to #2 true, 1 to #5 false", func(b objectstore.Batch) error {
		return request.Replace(l, b, []objectstore.Hash{txs[2].ID(), txs[3].ID()}, []request.Request{s.unitOf(txs[3], txs[2]), s.unitOf(txs[5])})
	})
	if waiting, err := request.Waiting(l, main.ID); err != nil || len(waiting) != 6 || waiting[0].ID() != txs[4].ID() {
		t.Errorf("%d transactions wait, %v", len(waiting), err)
	}
}

// asLaterVersion gives version 3 to the units and the merges with terms in a message.
func asLaterVersion(message []byte) []byte {
	message = bytes.ReplaceAll(message, []byte{0xa4, 1, 2, 2, 5, 3}, []byte{0xa4, 1, 3, 2, 5, 3})
	return bytes.ReplaceAll(message, []byte{0xa5, 1, 2, 2, 4, 3}, []byte{0xa5, 1, 3, 2, 4, 3})
}

func TestUnitIsPushed(t *testing.T) {
	t.Parallel()
	s := stockedShop(t)
	server := s.asks(s.serve(), keyOf("bob"))
	bob, _ := s.clone(keyOf("bob"), server, full)
	bob.keepsRequest(bob.unitOfSales(1, 2))
	bob.keepsRequest(bob.unitOfSales(4, 1000))
	answers, _, err := bob.push(server)
	if err != nil || answers[0].Err != nil || answers[0].Block != mustBlock(s, "main").ID || code(answers[1].Err) != fault.CheckViolation {
		t.Errorf("%+v, %v", answers, err)
	}
	if got := bob.query("", stockOf); got != "97\n" || bob.waiting() != 0 {
		t.Errorf("the stock is %s, and %d requests wait", got, bob.waiting())
	}
	bob.verify()
}

func TestUnitIsForwarded(t *testing.T) {
	t.Parallel()
	s := stockedShop(t)
	s.grant(dd.Reader, "main", "eve")
	mirror, _ := s.clone(keyOf("eve"), s.asks(s.serve(), keyOf("eve")), full)
	at := mirror.serveAs(nil)
	bob, _ := mirror.clone(keyOf("bob"), mirror.asks(at, keyOf("bob")), full)
	bob.keepsRequest(bob.unitOfSales(1, 2))
	bob.keepsRequest(bob.unitOfSales(4, 1000, 8))
	s.follows(s.key, at)
	bob.follows(keyOf("bob"), at)

	until(t, "one unit lands, and the other comes back refused", func() bool {
		kept, err := request.Kept(bob.Ledger())
		if err != nil {
			t.Fatal(err)
		}
		return len(kept) == 1 && code(kept[0].Problem) == fault.CheckViolation
	})
	if got := bob.query("", stockOf); got != "97\n" {
		t.Errorf("the stock is %s", got)
	}
}

// asksForSales makes a branch that sells 60, and returns the request to merge it into main.
func (s *story) asksForSales(name string) request.Request {
	s.Helper()
	s.branch(name)
	s.call(name, "shop", "sell", args{"sku": "tea", "n": int64(60)})
	return s.askedBy(s.key, repo.Merge{Source: name, MergeOptions: repo.MergeOptions{Into: "main", Automatic: true, NoFF: true, Disclose: true}})
}

// checkTerms sends two merges with terms, of which only the first one can run.
func (s *story) checkTerms() {
	s.Helper()
	first, second := s.asksForSales("first"), s.asksForSales("second")
	if a := s.answerTo(first.With(request.Terms{AllOrNothing: true, FastForward: true})); a.Err != nil || a.Merge == nil {
		s.Errorf("a merge that meets its terms: %+v", a)
	}
	if a := s.answerTo(second.With(request.Terms{FastForward: true})); code(a.Err) != fault.NotFastForward {
		s.Errorf("a fast-forward after main has moved: %+v", a)
	}
	if a := s.answerTo(second.With(request.Terms{AllOrNothing: true})); code(a.Err) != fault.CallsExcluded {
		s.Errorf("all or nothing, without enough tea: %+v", a)
	}
}

func TestTermsOfARequestedMerge(t *testing.T) {
	t.Parallel()
	s := stockedShop(t)
	s.checkTerms()

	s.execOn("main", "CREATE TABLE notes.note (id INTEGER PRIMARY KEY, body TEXT)")
	s.execOn("main", "INSERT INTO notes.note VALUES (1, 'first')")
	s.branch("edit")
	s.execOn("edit", "UPDATE notes.note SET body = 'theirs' WHERE id = 1")
	q := s.askedBy(s.key, repo.Merge{Source: "edit", MergeOptions: repo.MergeOptions{Into: "main", Disclose: true}})
	s.execOn("main", "UPDATE notes.note SET body = 'ours' WHERE id = 1")
	if a := s.answerTo(q); code(a.Err) != fault.ReplayDiffers {
		t.Errorf("a merge that would overwrite a value: %+v", a)
	}
	s.verify()
}

func TestUnitsUnderBFT(t *testing.T) {
	t.Parallel()
	virtually(t, func(t *testing.T) {
		_, c, machines := gatherLate(t, repo.Options{}, func(s *story) { s.grant(dd.Writer, "*", "acme") }, "acme", "bolt", "cargo", "dock")
		acme, older := machines["acme"], accountsOf("dock")[0]
		publicKeys := map[objectstore.Account][]byte{}
		for name, m := range machines {
			pub, err := keys.PublicKey(m.key)
			if err != nil {
				t.Fatal(err)
			}
			publicKeys[accountsOf(name)[0]] = pub
		}
		c.mu.Lock()
		c.speak = func(from, to objectstore.Account, message []byte) {
			c.mu.Lock()
			m := c.on[to]
			c.mu.Unlock()
			if to == older {
				message = asLaterVersion(message)
			}
			if m != nil {
				_ = m.Node(m.key).Hear(publicKeys[from], message) // it may have stopped
			}
		}
		c.mu.Unlock()

		list := []request.Request{
			acme.unitOfSales(1), acme.unitOf(acme.deploysNumbers(), acme.fills(1, 10)), acme.unitOf(acme.fills(11, 11)),
			acme.unitOfSales(2, 1000, 4), acme.unitOfSales(8, 16),
		}
		answers, err := acme.FinalAnswers(ctx, list...)
		if err != nil {
			t.Fatal(err)
		}
		for i, a := range answers {
			if want := map[int]string{3: fault.CheckViolation}[i]; code(a.Err) != want || a.Err == nil && (!a.Final || a.ReceiptError() != nil) {
				t.Errorf("request %d: %+v", i, a)
			}
		}
		if b := mustBlock(acme, answers[1].Block.String()); b.Transactions != 2 {
			t.Errorf("the block of a unit of two has %d transactions", b.Transactions)
		}
		if a := machines["bolt"].answerTo(acme.unitOfSales(1, 2)); a.Err != nil || !a.Final {
			t.Errorf("a unit that is sent to a validator: %+v", a)
		}
		c.stands(machines, "72")
		if again, err := acme.FinalAnswers(ctx, list[1]); err != nil || again[0].Block != answers[1].Block {
			t.Errorf("the same unit again: %+v, %v", again, err)
		}

		acme.checkTerms()
		machines["dock"].verify()

		head := mustBlock(acme, "main").ID
		acme.SetBudget(1, 1) // a block holds one transaction
		if a := acme.answerTo(acme.unitOfSales(1, 2)); code(a.Err) != fault.UnitTooLarge || mustBlock(acme, "main").ID != head {
			t.Errorf("a unit that needs two blocks: %+v", a)
		}
	})
}
