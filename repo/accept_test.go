package repo_test

import (
	"fmt"
	"testing"

	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// TestAcceptTheSameKey: a program that lost an answer, and the signed call with it, signs the call again with
// the same idempotency key. It gets the first answer, and the call counts once.
func TestAcceptTheSameKey(t *testing.T) {
	s := begin(t, fixed(108))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(10)})
	order := func(n int64) request.Request {
		c := sells(n)
		c.IdempotencyKey = "order 1017"
		tx, err := s.Sign(s.key, c)
		if err != nil {
			t.Fatal(err)
		}
		q, err := request.Of(tx)
		if err != nil {
			t.Fatal(err)
		}
		return q
	}
	accept := func(list ...request.Request) []repo.Answer {
		answers, err := s.Node(s.key).Accept(ctx, "", list)
		if err != nil {
			t.Fatal(err)
		}
		return answers
	}
	first := accept(order(2), order(2))
	for i, a := range append(first, accept(order(2))...) {
		if a.Err != nil || a.Repeated != (i > 0) || a.Transaction != first[0].Transaction || a.Block != first[0].Block || len(a.Receipt.Rows) != 1 {
			t.Errorf("answer %d is %+v", i, a)
		}
	}
	if a := accept(order(3))[0]; code(a.Err) != "AG0434" {
		t.Errorf("another call with the same key gets %+v", a)
	}
	if got := s.lines("", "SELECT stock FROM shop.item"); len(got) != 1 || got[0] != "8" {
		t.Errorf("the stock is %v", got)
	}
}

// TestAcceptKeepsTheOrder: a call is refused because it comes before the deploy for which it was made. It does not run after that deploy.
func TestAcceptKeepsTheOrder(t *testing.T) {
	s := begin(t, fixed(109))
	s.deploy("", "counter", counterAdding(1))
	deploy := s.keeps(repo.Deploy{Branch: "main", Contract: "counter", Source: counterAdding(5)})
	call, err := s.Ahead().Ask(ctx, s.key, repo.Call{Branch: "main", Contract: "counter", Action: "add"}, "")
	if err != nil {
		t.Fatal(err)
	}

	answers, err := s.Node(s.key).Accept(ctx, "", []request.Request{call.Request, deploy})
	if err != nil {
		t.Fatal(err)
	}
	if !repo.MeaningChanged(answers[0].Err) || answers[1].Block.IsZero() {
		t.Errorf("the call gets %v, and the deploy %v", answers[0].Err, answers[1].Err)
	}
	if got := s.query("", "SELECT count(*) FROM counter.added"); got != "0\n" {
		t.Errorf("the call has added %s rows", got)
	}
}

func counterAdding(n int) string {
	return fmt.Sprintf(`DIALECT 1;
CREATE TABLE added (n INTEGER PRIMARY KEY);
CREATE ACTION add() PUBLIC AS BEGIN INSERT INTO added VALUES (%d); END;`, n)
}
