package repo_test

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// TestCallAhead calls on a copy. The calls have their effect there at once, and count when the producer
// has them.
func TestCallAhead(t *testing.T) {
	tier.Slow(t)
	s := begin(t, fixed(98))
	s.deploy("", "shop", shop+"CREATE ACTION set_price(:price INTEGER) OWNER AS BEGIN UPDATE item SET price = :price; END;")
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	s.grant(dd.Writer, "main", "bob")
	to := s.asks(s.serve(), keyOf("bob"))
	c, _ := s.clone(keyOf("bob"), to, full)
	const stock = "SELECT stock FROM shop.item"
	sees := func(ahead, sealed string) {
		t.Helper()
		view := *c
		view.Repository = c.Repository.Ahead()
		if got := view.query("main", stock); got != ahead+"\n" {
			t.Errorf("ahead %s, want %s", got, ahead)
		}
		if got := c.query("main", stock); got != sealed+"\n" {
			t.Errorf("the newest block has %s, want %s", got, sealed)
		}
	}
	calls := func(call repo.Call, want string) (request.Status, repo.Result) {
		t.Helper()
		st, res, err := c.CallAhead(ctx, c.key, call)
		if code(err) != want {
			t.Errorf("%v, want %q", err, want)
		}
		return st, res
	}
	sees("100", "100")
	if _, res := calls(sells(5), ""); len(res.Changes) != 1 || !res.Block.IsZero() {
		t.Errorf("%+v", res)
	}
	sees("95", "100")
	calls(sells(96), "AG0411") // after the first one, too many
	if n := c.waiting(); n != 1 {
		t.Errorf("%d requests wait, but the second one was refused here", n)
	}
	once := sells(40)
	once.IdempotencyKey = "order 7"
	_, first := calls(once, "")
	if _, again := calls(once, ""); !again.Repeated || again.Transaction != first.Transaction {
		t.Errorf("%+v, first %+v", again, first)
	}
	other := sells(41)
	other.IdempotencyKey = once.IdempotencyKey
	calls(other, "AG0434")
	sees("55", "100")
	waiting := func(want ...string) {
		t.Helper()
		answers, err := c.Waiting(ctx, "")
		if err != nil || len(answers) != len(want) {
			t.Fatalf("%+v %v", answers, err)
		}
		for i, a := range answers {
			if a.Receipt.Code != want[i] || a.Err != nil || a.Summary.Text == "" {
				t.Errorf("answer %d: %+v, want %q", i, a, want[i])
			}
		}
	}
	waiting("", "")

	// Meanwhile the producer sells, and the second call does not fit any more.
	s.call("", "shop", "sell", args{"sku": "tea", "n": int64(70)})
	if _, err := c.Fetch(ctx, to, full); err != nil {
		t.Fatal(err)
	}
	sees("25", "30")
	waiting("", "AG0411")
	answers, _, err := c.push(to)
	if err != nil || len(answers) != 2 || answers[0].Receipt.Code != "" || answers[1].Receipt.Code != "AG0411" {
		t.Fatalf("%+v %v", answers, err)
	}
	sees("25", "25")
	waiting()
	if answers[0].Ahead != nil {
		t.Errorf("the answer is the same as before, not %+v", answers[0].Ahead)
	}
	calls(sells(2), "")
	s.call("", "shop", "set_price", args{"price": int64(500)})
	if answers, err = c.Meet(ctx, keyOf("bob"), to); err != nil || len(answers) != 1 || answers[0].Ahead == nil || answers[0].Ahead.Rows[0][0] != int64(800) || answers[0].Receipt.Rows[0][0] != int64(1000) {
		t.Errorf("%+v %v", answers, err)
	}
	sees("23", "23")
	if _, again := calls(once, "AG0411"); !again.Repeated || again.Block == (objectstore.Hash{}) {
		t.Errorf("the ledger has the first answer: %+v", again)
	}
	c.verify()
}

// TestWriterAhead loads many calls on a copy.
func TestWriterAhead(t *testing.T) {
	tier.Slow(t)
	s := begin(t, fixed(103))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	s.grant(dd.Writer, "main", "bob")
	to := s.asks(s.serve(), keyOf("bob"))
	c, _ := s.clone(keyOf("bob"), to, full)
	var got []string
	w, err := c.Repository.Ahead().NewWriter(c.key, "main", 20, func(line int, res repo.Result, err error) {
		got = append(got, code(err))
		if line != len(got) || !res.Block.IsZero() {
			t.Errorf("line %d, the result is %+v", line, res)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	for i := range 52 {
		if err := w.Add(ctx, i+1, sells(2)); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(ctx); err != nil {
		t.Fatal(err)
	}
	if len(got) != 52 || got[49] != "" || got[50] != "AG0411" || got[51] != "AG0411" || c.waiting() != 50 {
		t.Errorf("%q, %d wait", got, c.waiting())
	}
	if answers, _, err := c.push(to); err != nil || len(answers) != 50 || c.waiting() != 0 {
		t.Errorf("%d answers %v", len(answers), err)
	}
	if got := s.query("main", "SELECT stock FROM shop.item"); got != "0\n" {
		t.Errorf("stock %s", got)
	}
}

// TestAheadLarge deploys a contract with a source of 250 KB from a copy.
func TestAheadLarge(t *testing.T) {
	tier.Slow(t)
	s := begin(t, fixed(105))
	s.grant(dd.Writer, "main", "bob")
	to := s.asks(s.serve(), keyOf("bob"))
	c, _ := s.clone(keyOf("bob"), to, full)
	source := shop + "-- " + strings.Repeat("x", 250<<10) + "\n"
	if _, _, err := c.CallAhead(ctx, c.key, repo.Deploy{Contract: "shop", Source: source}); err != nil {
		t.Fatal(err)
	}
	if answers, _, err := c.push(to); err != nil || len(answers) != 1 || answers[0].Err != nil || answers[0].Block.IsZero() {
		t.Errorf("%d answers %v", len(answers), err)
	}
}
