package repo_test

import (
	"bytes"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const people = `DIALECT 1;
CREATE TABLE person (id INTEGER PRIMARY KEY, name TEXT NOT NULL, note TEXT NOT NULL DEFAULT '');
CREATE ACTION add(:id INTEGER, :name TEXT, :note TEXT) PUBLIC RETURNS (hello TEXT) AS BEGIN
  REQUIRE length(:name) > 3 ELSE 'too short: ' || :name;
  INSERT INTO person VALUES (:id, :name, :note);
  EMIT joined(name => :name);
  RETURN 'hello ' || :name;
END;
CREATE ACTION rename(:id INTEGER, :name TEXT) PUBLIC AS BEGIN
  UPDATE person SET name = :name, note = '' WHERE id = :id;
END;
`

// erase has the directory erase the transactions of a block. It gives what the plan said.
func (s *story) erase(rev string) (plans []change.Erasure) {
	s.Helper()
	b, err := s.Ledger().Block(rev)
	if err != nil {
		s.Fatal(err)
	}
	for _, call := range b.Calls {
		e, err := change.EraseTransaction(s.Ledger(), dd.ReasonPerson, call.Transaction)
		if err != nil {
			s.Fatal(err)
		}
		for _, c := range e.Changes {
			if err := s.Direct(s.key, c); err != nil && code(err) != "AG0707" {
				s.Fatal(err)
			}
		}
		plans = append(plans, e)
	}
	return plans
}

// stored tells whether an object of the store holds a text.
func (s *story) stored(text string) (found bool) {
	s.Helper()
	s.reopen(func(dir string) {
		db, err := objectstore.Open(filepath.Join(dir, ".aergo", "db"), objectstore.Options{NodeHash: prolly.NodeHash})
		if err != nil {
			s.Fatal(err)
		}
		defer db.Close()
		ids, err := db.Prefix("", 1<<20)
		if err != nil {
			s.Fatal(err)
		}
		for _, id := range ids {
			kind, data, err := db.Get(id)
			if err != nil {
				s.Fatal(err)
			}
			if bytes.Contains(data, []byte(text)) {
				s.Logf("%v %s has it", kind, id.Short())
				found = true
			}
		}
	})
	return found
}

// What somebody told the ledger about himself can be taken out of it: arguments,
// row values, answers, events and texts. All hashes stay, and so does what rests on
// them: verification, proofs made before, proofs of the rest, and all that comes after.
func TestEraseAPerson(t *testing.T) {
	tier.Slow(t)
	const secret = "Ann Example"
	s := begin(t, fixed(81))
	s.deploy("", "people", people)
	s.call("", "people", "add", args{"id": int64(1), "name": "Bob Builder", "note": "here"})
	joined := s.call("", "people", "add", args{"id": int64(2), "name": secret, "note": strings.Repeat(secret, 200)}).Block.String()
	if _, err := s.Call(ctx, s.key, repo.Call{Contract: "people", Action: "add", Args: args{"id": int64(9), "name": "Ann", "note": ""}}); err == nil {
		t.Fatal("a name of three letters is accepted")
	}
	refused, err := s.Ledger().Resolve("main")
	if err != nil {
		t.Fatal(err)
	}
	s.branch("eu")
	old := map[string][]byte{}
	if old["row"], err = s.ProveRow(ctx, s.key, "", "people", "person", []any{int64(2)}); err != nil {
		t.Fatal(err)
	}
	info, err := s.Ledger().Block(joined)
	if err != nil {
		t.Fatal(err)
	}
	added := info.Calls[0].Transaction.String()
	if old["transaction"], err = s.ProveTransaction(ctx, s.key, added); err != nil {
		t.Fatal(err)
	}
	s.call("", "people", "rename", args{"id": int64(2), "name": "gone"})
	s.call("eu", "people", "add", args{"id": int64(4), "name": "Dora", "note": ""})
	s.call("eu", "people", "rename", args{"id": int64(1), "name": "Bobby"})
	if !s.stored(secret) {
		t.Fatal("the name is nowhere: the test says nothing")
	}
	s.call("eu", "people", "rename", args{"id": int64(2), "name": "gone"})
	if plan := s.erase(joined); plan[0].Check(s.Ledger()) != nil || plan[0].Values != 1 || plan[0].Transactions != 1 {
		t.Errorf("%+v", plan)
	}
	s.erase(refused.String())
	if s.stored(secret) {
		t.Fatal("the name is still in the store")
	}
	for _, full := range []bool{false, true} {
		report, err := s.Verify(ctx, audit.Options{Full: full})
		if !valid(report, err) {
			t.Fatal(err)
		}
		if report.Erased != 2 || full && (report.Unexecuted == 0 || report.Executed == 0) {
			t.Errorf("full %v: %+v", full, report)
		}
	}
	ledgerID := s.Ledger().ID()
	for what, raw := range old {
		if _, err := proof.Verify(raw, &ledgerID); err != nil {
			t.Errorf("the old proof of the %s: %v", what, err)
		}
	}
	if _, err := s.ProveRow(ctx, s.key, joined, "people", "person", []any{int64(2)}); !errors.Is(err, prolly.ErrErased) {
		t.Errorf("a proof of the erased row: %v", err)
	}
	if _, err := s.ProveRow(ctx, s.key, joined, "people", "person", []any{int64(1)}); err != nil {
		t.Error(err)
	}
	raw, err := s.ProveTransaction(ctx, s.key, added)
	if err != nil {
		t.Fatal(err)
	}
	if report, err := proof.Verify(raw, &ledgerID); err != nil || !report.Receipt.Erased() || report.Receipt.Status != sqlcontract.StatusOK {
		t.Errorf("the transaction without its payloads: %+v, %v", report, err)
	}

	// What reads history says what is left.
	tx, err := s.Ledger().Transaction(added)
	if err != nil || len(tx.Changes) != 1 || len(tx.Changes[0].New) != 1 || tx.Changes[0].Old != nil || !tx.Receipt.Erased() {
		t.Errorf("%+v, %v", tx, err)
	}
	for sql, want := range map[string]string{
		"SELECT op, key, old, new FROM history('people.person', 2)": `update {"id":2} {"id":2} {"id":2,"name":"gone","note":""}
insert {"id":2} <nil> {"id":2}`,
		"SELECT count(*) FROM events()":                       "1",
		"SELECT count(*) FROM txs() WHERE args IS NULL":       "2",
		"SELECT op, old FROM diff('people.person', 'main~1')": `update {"id":2}`,
		"SELECT count(*) FROM blame('people.person')":         "2",
		"SELECT name FROM people.person ORDER BY id":          "Bob Builder\ngone",
	} {
		if got := strings.ReplaceAll(strings.TrimSpace(s.query("", sql)), "|", " "); got != want {
			t.Errorf("%s\n%s\nwant\n%s", sql, got, want)
		}
	}
	if err := s.Ledger().Diff(ctx, joined, "main", func(d ledger.RowDiff) error {
		if len(d.Old) != 1 || len(d.New) != 3 {
			t.Errorf("%+v", d)
		}
		return nil
	}); err != nil {
		t.Error(err)
	}
	if _, err := s.Revert(ctx, s.key, "main", repo.RevertOptions{}); !errors.Is(err, prolly.ErrErased) {
		t.Errorf("a revert that would bring the name back: %v", err)
	}

	// What comes after does not need it.
	s.call("", "people", "add", args{"id": int64(3), "name": "Cid Campeador", "note": ""})
	s.merge("eu", "main", repo.MergeOptions{})
	s.call("", "people", "rename", args{"id": int64(3), "name": "El Cid"})
	s.verify()
}
