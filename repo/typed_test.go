package repo_test

import (
	"fmt"
	"testing"

	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
)

// typed runs a statement as somebody types it, and gives the rows that it returns.
func (s *story) typed(branch, sql string, args ...any) string {
	s.Helper()
	call, err := s.Typed(ctx, branch, sql, args...)
	if err != nil {
		s.Fatalf("%s: %v", sql, err)
	}
	res, err := s.Call(ctx, s.key, call)
	if err != nil {
		return code(err)
	}
	return fmt.Sprint(res.Receipt.Rows)
}

// in runs a statement in a transaction.
func (s *story) in(t *repo.Transaction, sql string, args ...any) string {
	s.Helper()
	rows, err := t.Query(ctx, s.Repository, sql, args...)
	if err != nil {
		return code(err)
	}
	defer rows.Close()
	var all [][]any
	for rows.Next() {
		all = append(all, rows.Values())
	}
	if rows.Err() != nil {
		return code(rows.Err())
	}
	return fmt.Sprint(all)
}

func (s *story) gives(got, want string) {
	s.Helper()
	if got != want {
		s.Errorf("got %s, want %s", got, want)
	}
}

func TestTransactionLosesNoUpdate(t *testing.T) {
	s := begin(t, fixedAt(1, 1))
	s.deploy("", "shop", shop)
	s.typed("", "INSERT INTO shop.item VALUES ('tea', 400, 10), ('milk', 90, 5)")
	open := func() *repo.Transaction {
		t.Helper()
		tx, err := s.Begin("", keys.Account(s.key))
		if err != nil {
			t.Fatal(err)
		}
		return tx
	}
	commit := func(tx *repo.Transaction) string {
		t.Helper()
		_, err := tx.Commit(ctx, s.Repository, s.key)
		return code(err)
	}

	a, b, c := open(), open(), open()
	for _, tx := range []*repo.Transaction{a, b} { // both read 10, and write what they computed
		s.gives(s.in(tx, "SELECT stock FROM item WHERE sku = 'tea'"), "[[10]]")
		s.gives(s.in(tx, "UPDATE item SET stock = ? WHERE sku = 'tea'", 9), "[]")
		s.gives(s.in(tx, "SELECT stock FROM item WHERE sku = 'tea'"), "[[9]]") // its own write
	}
	s.gives(s.in(c, "SELECT stock FROM item WHERE sku = 'milk'"), "[[5]]")
	s.gives(s.in(c, "DELETE FROM item WHERE sku = 'milk' RETURNING price"), "[[90]]")
	s.gives(commit(a), "")
	s.gives(commit(b), "AG0444") // in most versioned databases it would win silently
	s.gives(commit(c), "")       // it read another row
	s.gives(s.in(open(), "SELECT sku, stock FROM shop.item"), "[[tea 9]]")

	// Many programs read before BEGIN, and take the number of changed rows for the answer.
	x, y := open(), open()
	s.gives(s.in(x, "UPDATE item SET stock = 8 WHERE sku = 'tea' AND stock = 9"), "[]")
	s.gives(s.in(y, "UPDATE item SET stock = 7 WHERE sku = 'tea' AND stock = 9"), "[]")
	s.gives(commit(x), "")
	s.gives(commit(y), "AG0444") // nothing would have changed, without a word
	s.gives(s.typed("", "UPDATE item SET stock = 9 RETURNING stock"), "[[9]]")

	// Who only reads signs nothing, and asks what he likes.
	d := open()
	s.gives(s.in(d, "SELECT avg(price), count(*) FROM shop.item"), "[[400 1]]")
	s.gives(s.in(d, "SELECT count(*) FROM log()"), "[[7]]")
	s.gives(s.in(d, "UPDATE item SET stock = 1"), "AG0445") // nobody could check the avg again
	s.gives(commit(d), "")
	e := open()
	s.gives(s.in(e, "UPDATE item SET stock = -1"), "AG0411")
	s.gives(s.in(e, "UPDATE item SET stock = 8"), "[]")
	s.gives(s.in(e, "SELECT avg(price) FROM shop.item"), "AG0445")
	s.gives(commit(e), "")

	// Nobody could check an answer with the time in it. Without the answer the time is welcome.
	e = open()
	s.in(e, "UPDATE item SET stock = @time % 2 + @time / 1000 RETURNING stock")
	s.gives(commit(e), "AG0445")
	e = open()
	s.gives(s.in(e, "UPDATE item SET stock = min(8, @time)"), "[]")
	s.gives(s.in(e, "SELECT stock FROM item"), "[[8]]")
	s.gives(commit(e), "")

	// What must hold at the end of a transaction is asked at its end.
	s.deploy("", "books", `DIALECT 1;
CREATE TABLE entry (id INTEGER PRIMARY KEY, amount INTEGER NOT NULL);
INVARIANT balanced ON entry TOTAL sum(amount) CHECK (total = 0);`)
	g := open()
	s.gives(s.in(g, "INSERT INTO entry VALUES (1, 100)"), "[]")
	s.gives(commit(g), "AG0415")
	s.gives(s.in(g, "INSERT INTO entry VALUES (2, -100)"), "[]")
	s.gives(commit(g), "")

	// A merge asks the same.
	if _, err := s.CreateBranch("eu", "main", s.key, false); err != nil {
		t.Fatal(err)
	}
	f := open()
	f.Branch = "eu"
	s.gives(s.in(f, "SELECT stock FROM item"), "[[8]]")
	s.gives(s.in(f, "UPDATE item SET stock = 7"), "[]")
	s.gives(commit(f), "")
	s.typed("eu", "UPDATE item SET price = price + 10")
	s.typed("main", "UPDATE item SET stock = 100")
	res, err := s.Merge(ctx, s.key, "eu", repo.MergeOptions{Automatic: true})
	if err != nil || len(res.Verdicts) != 2 || res.Verdicts[0].Code != "AG0444" || res.Verdicts[1].Code != "" {
		t.Errorf("%+v %v", res.Verdicts, err)
	}
	s.gives(s.in(open(), "SELECT * FROM shop.item"), "[[tea 410 100]]")
	if _, err := s.Verify(ctx, audit.Options{Full: true}); err != nil {
		t.Error(err)
	}
}
