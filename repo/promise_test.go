package repo_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// promises has somebody sell one by one, and gives the promises and the answers.
func (s *story) promises(n int) (list []proof.Promise, answers []repo.Answer) {
	s.Helper()
	r := s.Node(s.key).WithPromises(func(o repo.Ordered) {
		p, err := proof.ReadPromise(o.Promise)
		if err != nil || p.Block != o.Block || p.Transaction != o.Transaction || p.Receipt.Status != o.Receipt.Status {
			s.Errorf("%+v, %v", p, err)
		}
		list = append(list, p)
	})
	for range n {
		tx, err := s.Sign(s.key, sells(1))
		if err != nil {
			s.Fatal(err)
		}
		q, err := request.Of(tx)
		if err != nil {
			s.Fatal(err)
		}
		answer, err := r.Accept(ctx, "", []request.Request{q})
		if err != nil || answer[0].Err != nil {
			s.Fatal(err, answer)
		}
		answers = append(answers, answer...)
	}
	return list, answers
}

// TestPromises: a producer promises a place and a result, and keeps it. If he makes another block instead
// and goes on, two of his promises show it. A process that died before it could keep a promise is not
// accused.
func TestPromises(t *testing.T) {
	s := begin(t, fixed(107))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(1000)})
	given, answers := s.promises(3)
	for i, p := range given {
		if p.Block != answers[i].Block || p.Number != uint64(i+1) {
			t.Errorf("promise %d is %+v, the block %s", i, p.Word, answers[i].Block)
		}
	}
	header := s.Ledger().History().Read
	broken := func(p, q proof.Promise, want bool, fails string) {
		t.Helper()
		if is, err := proof.Broken(p, q, header); is != want || code(err) != fails {
			t.Errorf("broken: %v, %v; want %v, %q", is, err, want, fails)
		}
	}
	broken(given[0], given[2], false, "")
	broken(given[2], given[0], false, "")
	broken(given[1], given[1], false, "")

	// He takes the calls back, and sells to others instead.
	if _, err := s.Undo(ctx, s.key, "", 2, ""); err != nil {
		t.Fatal(err)
	}
	later, _ := s.promises(2)
	broken(given[0], later[0], false, "")
	broken(given[1], later[0], true, "")
	broken(later[1], given[2], true, "")

	// The same after a restart proves nothing.
	if _, err := s.Undo(ctx, s.key, "", 2, ""); err != nil {
		t.Fatal(err)
	}
	s.reopen(func(string) {})
	header = s.Ledger().History().Read
	after, _ := s.promises(1)
	broken(later[0], after[0], false, "AG0604")

	var missing objectstore.Hash
	if _, err := proof.Broken(given[0], later[1], func(id objectstore.Hash) (branch.Block, error) {
		missing = id
		return branch.Block{}, objectstore.ErrNotFound
	}); err == nil || missing.IsZero() {
		t.Error("without the headers between two promises, they say something")
	}
}

// TestPromiseLies changes each byte of a promise.
func TestPromiseLies(t *testing.T) {
	s := begin(t, fixed(108))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(1000)})
	tx, err := s.Sign(s.key, sells(1))
	if err != nil {
		t.Fatal(err)
	}
	q, err := request.Of(tx)
	if err != nil {
		t.Fatal(err)
	}
	var data []byte
	if _, err := s.Node(s.key).WithPromises(func(o repo.Ordered) { data = o.Promise }).Accept(ctx, "", []request.Request{q}); err != nil {
		t.Fatal(err)
	}
	for i := range data {
		data[i] ^= 1
		if _, err := proof.ReadPromise(data); err == nil {
			t.Errorf("byte %d of %d is changed, and the promise counts", i, len(data))
		}
		data[i] ^= 1
	}
}
