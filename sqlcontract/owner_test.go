package sqlcontract

import (
	"bytes"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

const journal = `DIALECT 1;
CREATE TABLE account (id TEXT PRIMARY KEY, note TEXT);
CREATE TABLE entry (id INTEGER PRIMARY KEY, account TEXT NOT NULL REFERENCES account, amount INTEGER NOT NULL) APPEND ONLY;
MERGE RULE ON account (note) BY OURS RESOLVE ROLE (clerk);
CREATE ACTION open(:id TEXT) PUBLIC AS BEGIN INSERT INTO account VALUES (:id, NULL); END;
CREATE ACTION book(:id INTEGER, :account TEXT, :amount INTEGER) ROLE (clerk) AS BEGIN INSERT INTO entry VALUES (:id, :account, :amount); END;
CREATE ACTION again(:id INTEGER, :account TEXT, :amount INTEGER) PUBLIC AS BEGIN REPLACE INTO entry VALUES (:id, :account, :amount); END;
`

// change is a signed change of one row without an action, as a revert makes it.
func (w *world) change(who, contract, table string, row PatchRow, key ...any) VerifiedTransaction {
	w.t.Helper()
	var err error
	if row.Key, err = wire.AppendKey(statetable.TablePrefix(contract, table), key...); err != nil {
		w.t.Fatal(err)
	}
	a, err := RevertArguments([]PatchRow{row}, []objectstore.Hash{objectstore.Sum(objectstore.KindBlock, row.Key)})
	if err != nil {
		w.t.Fatal(err)
	}
	r := w.request(who, contract, "", a)
	r.Kind = KindPatch
	return w.sign(who, r)
}

// Rows of an APPEND ONLY table come, and never change or go: not by a REPLACE, a
// revert or a merge. The compiler refuses the other statements that would, see testdata/refused/owner.
func TestAppendOnly(t *testing.T) {
	w := newWorld(t, "")
	w.deploy("alice", "books", journal)
	w.good(w.tx("bob", "books.open", args{"id": "cash"}))
	w.good(w.tx("alice", "books.book", args{"id": int64(1), "account": "cash", "amount": int64(5)}))
	w.good(w.tx("bob", "books.again", args{"id": int64(2), "account": "cash", "amount": int64(6)}))
	w.bad(w.tx("bob", "books.again", args{"id": int64(1), "account": "cash", "amount": int64(7)}), "AG0418", "entry")
	amount := func(was, is any) []PatchCell { return []PatchCell{{Column: "amount", Old: was, New: is}} }
	w.bad(w.change("alice", "books", "entry", PatchRow{Op: RowUpdate, Cells: amount(int64(5), int64(6))}, int64(1)), "AG0418", "entry")
	w.bad(w.change("alice", "books", "entry", PatchRow{Op: RowDelete, Cells: append([]PatchCell{{Column: "account", Old: "cash"}}, amount(int64(5), nil)...)}, int64(1)), "AG0418", "entry")
	w.want("books", "entry", "[1] [cash 5]\n[2] [cash 6]\n")

	s, err := w.tree.Begin(Block{Branch: w.branch, Number: w.number + 1, Time: w.now + 1000, Merge: true, Cells: true})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Rollback()
	l := statetable.NewLayout("books", must(t, w, "books").Table("entry"))
	row := RowChange{Key: wire.AppendKeyInt(bytes.Clone(l.Prefix), 1)}
	for _, v := range []struct {
		into   *[]byte
		amount int64
	}{{&row.Old, 5}, {&row.New, 6}} {
		if *v.into, err = l.AppendRow(nil, []any{"cash", v.amount}); err != nil {
			t.Fatal(err)
		}
	}
	r := w.request("bob", "aergo_merge", "", nil)
	r.Kind = KindPatch
	found, err := s.Patch(w.sign("bob", r), []RowChange{row}, [][]byte{row.Key})
	if err != nil || len(found) != 1 || found[0].Code != "AG0418" {
		t.Errorf("violations %+v, %v", found, err)
	}
}

func must(t *testing.T, w *world, contract string) *Contract {
	t.Helper()
	c, _, _, err := w.tree.Contract(contract)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// A contract takes rights from its owner, for ever.
func TestOwnerMayNot(t *testing.T) {
	w := newWorld(t, "")
	grant := func(who, account string) VerifiedTransaction {
		return w.tx(who, "aergo_role.grant", args{"contract": "books", "role": "clerk", "account": string(w.person(account).account)})
	}
	book := func(who string, id int64) VerifiedTransaction {
		return w.tx(who, "books.book", args{"id": id, "account": "cash", "amount": int64(5)})
	}
	note := func(was, is any) VerifiedTransaction {
		return w.change("alice", "books", "account", PatchRow{Op: RowUpdate, Cells: []PatchCell{{Column: "note", Old: was, New: is}}}, "cash")
	}
	w.deploy("alice", "books", journal)
	w.good(w.tx("bob", "books.open", args{"id": "cash"}))
	w.good(grant("alice", "bob"))
	w.good(book("alice", 1))
	w.good(note(nil, "mine"))

	w.deploy("alice", "books", journal+"OWNER MAY NOT (GRANT clerk, WRITE);\n")
	w.good(book("bob", 2)) // he keeps his role
	w.bad(book("alice", 3), "AG0402", "clerk")
	w.bad(grant("alice", "alice"), "AG0402", "OWNER MAY NOT (GRANT clerk)")
	w.bad(w.tx("alice", "aergo_role.revoke", args{"contract": "books", "role": "clerk", "account": string(w.person("bob").account)}), "AG0402", "OWNER MAY NOT (GRANT clerk)")
	w.refuse(Block{Branch: w.branch, Number: w.number + 1, Time: w.now}, note("mine", "yours"), "AG0501")
	w.bad(w.deployTx("alice", "books", journal+"OWNER MAY NOT (WRITE);\n", nil), "AG0441", "")
	w.bad(w.deployTx("alice", "books", journal, nil), "AG0441", "")

	w.deploy("alice", "books", journal+"OWNER MAY NOT (DEPLOY, GRANT clerk, WRITE);\n")
	w.bad(w.deployTx("alice", "books", journal+"OWNER MAY NOT (DEPLOY, GRANT clerk, WRITE); -- as before\n", nil), "AG0441", "")
}
