package repo_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// fat is a contract with a call that is as heavy as one likes.
const fat = `DIALECT 1;
CREATE TABLE ok (k INTEGER PRIMARY KEY);
CREATE TABLE t (k INTEGER PRIMARY KEY, s TEXT);
CREATE ACTION good(:k INTEGER) PUBLIC AS BEGIN INSERT INTO ok VALUES (:k); END;
CREATE ACTION fat(:from INTEGER, :n INTEGER, :s TEXT) PUBLIC AS BEGIN
  INSERT INTO t WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r LIMIT :n) SELECT :from + i, :s FROM r;
END;
`

// fatCall writes n rows of size bytes.
func fatCall(from, n int64, size int) repo.Call {
	return repo.Call{Contract: "fat", Action: "fat", Args: args{"from": from, "n": n, "s": strings.Repeat("a", size)}, GasLimit: sqlcontract.MaxGas}
}

func goodCall(k int64) repo.Call {
	return repo.Call{Contract: "fat", Action: "good", Args: args{"k": k}}
}

// signed gives calls as transactions that somebody else submits.
func (s *story) signed(calls ...repo.Call) []sqlcontract.Transaction {
	s.Helper()
	txs := make([]sqlcontract.Transaction, len(calls))
	for i, c := range calls {
		var err error
		if txs[i], err = s.Sign(s.key, c); err != nil {
			s.Fatal(err)
		}
	}
	return txs
}

// answers says in how many blocks transactions came, and what became of each.
func answers(got []repo.Answer) string {
	blocks := map[objectstore.Hash]bool{}
	said := ""
	for _, a := range got {
		blocks[a.Block] = true
		said += " " + a.Receipt.Status.String() + a.Receipt.Code + a.Receipt.Text
		if a.Err != nil {
			said += a.Err.Error()
		}
	}
	return fmt.Sprint(len(blocks), said)
}

// TestHeavyCallAmongOthers: one signer asks for more than any block takes. His call
// is refused, with the number of rows that fit, and those of the others run.
func TestHeavyCallAmongOthers(t *testing.T) {
	tier.Slow(t)
	s := begin(t, fixed(8))
	s.deploy("", "fat", fat)
	got, err := s.Submit(ctx, s.key, "", s.signed(goodCall(1), fatCall(0, 4600, 60_000), goodCall(2)))
	if err != nil {
		t.Fatal(err)
	}
	if said := answers(got); said != "3 ok status 0it changes more rows than the 64 MiB of one block can hold: only 1094 of them fit ok" {
		t.Error(said)
	}
	if got := s.query("", "SELECT (SELECT count(*) FROM fat.ok), (SELECT count(*) FROM fat.t)"); got != "2|0\n" {
		t.Errorf("rows: %s", got)
	}
	s.verify()
}

// TestCallsWaitForTheNextBlock: a block takes what fits, in order, and the next one
// goes on; so does a Writer.
func TestCallsWaitForTheNextBlock(t *testing.T) {
	s := begin(t, fixed(8))
	s.deploy("", "fat", fat)
	s.SetBudget(sqlcontract.BlockGas, 60_000)
	got, err := s.Submit(ctx, s.key, "", s.signed(goodCall(1), fatCall(0, 40, 1000), goodCall(2), fatCall(100, 40, 1000), goodCall(3), fatCall(200, 100, 1000), goodCall(4)))
	if err != nil {
		t.Fatal(err)
	}
	if said := answers(got); said != "4 ok ok ok ok ok ok ok" {
		t.Error(said)
	}
	blocks := map[objectstore.Hash]bool{}
	w, err := s.NewWriter(s.key, "", 0, func(line int, res repo.Result, err error) {
		if err != nil {
			t.Errorf("line %d: %v", line, err)
		}
		blocks[res.Block] = true
	})
	if err != nil {
		t.Fatal(err)
	}
	for i := range int64(10) {
		if err := w.Add(ctx, int(i), fatCall(1000+100*i, 20, 1000)); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(ctx); err != nil || len(blocks) != 5 {
		t.Errorf("%d blocks, %v", len(blocks), err)
	}
	if got := s.query("", "SELECT (SELECT count(*) FROM fat.ok), (SELECT count(*) FROM fat.t)"); got != "4|380\n" {
		t.Errorf("rows: %s", got)
	}
	s.SetBudget(sqlcontract.BlockGas, sqlcontract.BlockBytes)
	s.verify()
	s.SetBudget(sqlcontract.BlockGas, 30_000)
	if _, err := s.Verify(ctx, audit.Options{}); code(err) != "AG0603" || !strings.Contains(err.Error(), "exceeds its budget") {
		t.Errorf("blocks over the budget: %v", err)
	}
}
