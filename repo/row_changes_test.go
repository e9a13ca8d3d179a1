package repo_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const vaultSource = `DIALECT 2;
CREATE TABLE account (id TEXT PRIMARY KEY, n INTEGER NOT NULL CHECK (n >= 0));
CREATE TABLE card (id TEXT PRIMARY KEY, account TEXT UNIQUE REFERENCES account);
CREATE TABLE entry (id TEXT PRIMARY KEY, n INTEGER) APPEND ONLY;
CREATE TABLE watched (id TEXT PRIMARY KEY, n INTEGER);
CREATE TRIGGER noted AFTER INSERT ON watched BEGIN INSERT INTO entry VALUES (new.id, new.n); END;
INVARIANT bounded ON account TOTAL sum(n) CHECK (total <= 100);
`

// vault has accounts, and a contract sealed whose owner may not write. ben may write on main, and has no role in either.
func vault(t *testing.T) *story {
	s := begin(t, fixed(1))
	s.deploy("", "vault", vaultSource)
	s.deploy("", "sealed", vaultSource+"OWNER MAY NOT (WRITE);")
	s.inOne("main", "INSERT INTO vault.account VALUES ('a', 100), ('b', 0), ('c', 0)", "INSERT INTO vault.card VALUES ('x', 'b')", "INSERT INTO vault.entry VALUES ('e', 1)")
	s.grant(dd.Writer, "*", "ben")
	s.branch("eu")
	return s
}

func (s *story) inOne(branch string, statements ...string) {
	tx := sure(s.Begin(branch, s.Ledger().Owner()))
	for _, sql := range statements {
		_ = sure(tx.Query(ctx, s.Repository, sql)).Close()
	}
	sure(tx.Commit(ctx, s.Repository, s.key))
}

// chosenRow is a change that its signer has made up, and the code that refuses it.
type chosenRow struct {
	code, signer, contract, table, key string
	old, new                           any
}

var chosenRows = []chosenRow{
	{"AG0402", "ben", "vault", "account", "a", int64(100), int64(1)},
	{"AG0402", "alice", "sealed", "account", "a", nil, int64(1)},
	{"AG0411", "alice", "vault", "account", "a", int64(100), int64(-1)},
	{"AG0415", "alice", "vault", "account", "b", int64(0), int64(1)},
	{"AG0416", "alice", "vault", "account", "b", int64(0), "0"},
	{"AG0414", "alice", "vault", "account", "b", int64(0), nil},
	{"AG0414", "alice", "vault", "card", "y", nil, "nobody"},
	{"AG0412", "alice", "vault", "card", "y", nil, "b"},
	{"AG0418", "alice", "vault", "entry", "e", int64(1), int64(2)},
	{"AG0418", "alice", "vault", "entry", "e", int64(1), nil},
	{"AG0459", "alice", "vault", "watched", "w", nil, int64(1)},
}

func (r chosenRow) change() rowset.Change {
	value := func(cell any) []byte {
		if cell == nil {
			return nil
		}
		return sure(wire.AppendRow(nil, []any{cell}))
	}
	return rowset.Change{Key: sure(wire.AppendKey(nil, r.contract, r.table, r.key)), Old: value(r.old), New: value(r.new)}
}

func (r chosenRow) signed(s *story) sqlcontract.Transaction {
	data := sure(sqlcontract.EncodeRowChanges(sure(s.Ledger().Engine().ContractAt(sure(s.Ledger().StateOf("main")), r.contract)), []rowset.Change{r.change()}))
	return sure(s.Sign(keyOf(r.signer), repo.Call{Contract: r.contract, Action: sqlcontract.RowChanges, Args: args{sqlcontract.RowsArg: data}}))
}

func TestRowChangesNeedTheRightToWrite(t *testing.T) {
	t.Parallel()
	s := vault(t)
	for _, r := range append(chosenRows, chosenRow{"AG0444", "alice", "vault", "account", "a", int64(99), int64(1)}) {
		answer := sure(s.Submit(ctx, s.key, "main", []sqlcontract.Transaction{r.signed(s)}))[0]
		if got := code(answer.Err) + answer.Receipt.Code; got != r.code {
			t.Errorf("%v: %s %v", r, got, answer.Err)
		}
	}
	s.verify()
}

func TestAProducerCannotLetBadRowChangesPass(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := vault(t)
	s.inOne("main", "INSERT INTO vault.entry VALUES ('replaced', random())")
	var lies []forged
	for _, r := range chosenRows {
		tx := r.signed(s)
		lies = append(lies, forged{r.code, "", "execut", func(c *cells) objectstore.Hash { return c.only(tx, sqlcontract.RowChange(r.change())).put(s.key) }})
	}
	refuses(t, s, lies)
}

func TestRowChangesSpendNothingTwice(t *testing.T) {
	t.Parallel()
	s := vault(t)
	for branch, to := range map[string]string{"main": "b", "eu": "c"} {
		s.inOne(branch, "UPDATE vault.account SET n = n - 40 WHERE id = 'a'", "UPDATE vault.account SET n = 40 + 0 * random() WHERE id = '"+to+"'")
	}
	if _, err := s.Rebase(ctx, s.key, "main", "eu", false); code(err) != "AG0752" {
		t.Errorf("a rebase would drop the payment: %s %v", code(err), err)
	}
	if m := s.merge("eu", "main", repo.MergeOptions{}); !m.Block.IsZero() || len(m.Conflicts) == 0 {
		t.Errorf("the merge has no conflict: %+v", m)
	}
}

func TestAnAbandonedTransactionLosesItsTurnButNoUpdate(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := vault(t)
	idle := sure(s.Begin("main", s.Ledger().Owner()))
	s.gives(s.in(idle, "SELECT n FROM vault.account WHERE id = 'a'"), "[[100]]")
	s.inOne("main", "UPDATE vault.account SET n = 50 WHERE id = 'a'")
	s.gives(s.in(idle, "INSERT INTO vault.entry VALUES ('seen', 100 + 0 * random())"), "[]")
	if _, err := idle.Commit(ctx, s.Repository, s.key); code(err) != "AG0444" {
		t.Errorf("got %v", err)
	}
}
