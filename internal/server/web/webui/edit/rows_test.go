package edit

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/aergo-git/aergo-git/internal/server/web/webui/browse"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/rowedit"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/internal/tool/tablefile"
	"github.com/aergo-git/aergo-git/keys"
)

const storeSource = `DIALECT 2;
CREATE TABLE maker (id INTEGER PRIMARY KEY);
CREATE TABLE item (
  id SERIAL PRIMARY KEY, name TEXT NOT NULL UNIQUE, price DECIMAL(30,2) CHECK (price > 0), stock INTEGER DEFAULT 7,
  maker INTEGER REFERENCES maker(id), "order" TEXT, day DATE, fresh BOOLEAN, weight REAL, photo BLOB, facts JSON, seen TIMESTAMPTZ,
  fee INTEGER -- in 1/100
);
INVARIANT short FOR EACH item CHECK (length(name) < 10);
CREATE ACTION setup() CONSTRUCTOR AS BEGIN INSERT INTO item (name, price) VALUES ('tea', 4), ('cup', 9); END;
CREATE ACTION reprice(:item INTEGER, :to DECIMAL(30,2)) PUBLIC AS BEGIN UPDATE item SET price = :to WHERE id = :item; END;
CREATE ACTION retire(:id INTEGER) PUBLIC AS BEGIN DELETE FROM maker WHERE id = :id; END;
CREATE ACTION move(:from INTEGER, :to INTEGER, :n INTEGER) PUBLIC AS BEGIN
  UPDATE item SET stock = stock + :n WHERE id = :to;
  UPDATE item SET stock = stock - :n WHERE id = :from;
END;`

const cheaperTea = `{"old": {"id": "1", "price": "4.00"}, "new": {"price": "3"}}`

func newStore(t *testing.T) (office, rowedit.Editor) {
	o, alice := newOffice(t), ledgertest.Key("alice")
	_, err := o.repo.Deploy(t.Context(), alice, "", "store", storeSource)
	o.check(err)
	c, err := o.repo.Ledger().ActiveContract("main", "store")
	o.check(err)
	return o, rowedit.Editor{Selection: browse.All(c, c.Table("item")), View: o.repo, Branch: "main", Account: keys.Account(alice), Read: tablefile.ReadTyped}
}

func itemEdits(branch string, edits ...string) input {
	return input{"branch": branch, "contract": "store", "table": "item", "message": "Why", "edits": json.RawMessage("[" + strings.Join(edits, ",") + "]")}
}

func (o office) hasItems(branch, columns, want string) {
	o.Helper()
	rows, err := o.repo.Query(o.Context(), branch, "SELECT "+columns+" FROM store.item ORDER BY id")
	o.check(err)
	var got string
	for rows.Next() {
		got += fmt.Sprint(rows.Values())
	}
	if o.check(errors.Join(rows.Err(), rows.Close())); got != want {
		o.Errorf("%s has %s, want %s", branch, got, want)
	}
}

func TestEditedValuesStayExact(t *testing.T) {
	o, _ := newStore(t)
	const pot = `"name": "pot", "price": "12345678901234567890.10", "stock": "9007199254740993", "maker": null, "order": "", "day": "2026-02-28",
		"fresh": "true", "weight": "0.1", "photo": "0x00ff", "facts": "{\"a\":  1}", "seen": "2026-02-28 10:00:00+00", "fee": "12.50"`
	o.does("alice", "save-rows", itemEdits("main", cheaperTea, `{"new": {`+pot+`}}`), "Saved")
	o.hasItems("main", `id, price, stock, "order" IS NULL, fee`, "[1 3.00 7 1 <nil>][2 9.00 7 1 <nil>][3 12345678901234567890.10 9007199254740993 0 1250]")

	// A deletion compares all values, and frees the unique name before the new row takes it.
	o.does("alice", "save-rows", itemEdits("main", `{"new": {"name": "pot"}}`, `{"old": {"id": "3", `+pot+`}}`), "Saved")
	o.hasItems("main", "name, stock", "[tea 7][cup 7][pot 7]")
}

func TestTheGridReadsWhatAnImportReads(t *testing.T) {
	o, _ := newStore(t)
	in := itemEdits("main",
		`{"new": {"name": "1,300.00", "price": "1,300.00", "stock": "1,250,000", "day": "30.01.2026", "weight": "1.234", "fee": "$900.00"}}`,
		`{"new": {"name": "pot", "price": "1.234,50 €", "stock": "-5", "day": "30 Jan 2026", "weight": "1e+300", "fee": "(0.05)"}}`)
	if summary := fmt.Sprint(o.describe("alice", "save-rows", in)); !strings.Contains(summary, `price: "1300.00"`) {
		t.Errorf("the person does not see the value that is signed: %s", summary)
	}
	o.does("alice", "save-rows", in, "Saved")
	o.hasItems("main", "name, price, stock, day, weight, fee", "[tea 4.00 7 <nil> <nil> <nil>][cup 9.00 7 <nil> <nil> <nil>]"+
		"[1,300.00 1300.00 1250000 2026-01-30 1.234 90000][pot 1234.50 -5 2026-01-30 1e+300 -5]")
}

func TestRefusalNamesItsCell(t *testing.T) {
	o, editor := newStore(t)
	for _, c := range []struct{ edit, column, text string }{
		{`{"new": {"name": "pot", "price": "-1"}}`, "price", "price > 0"},
		{`{"new": {"name": "pot", "price": "1.0051"}}`, "price", "1.0051"},
		{`{"new": {"name": "pot", "fee": "1.0051"}}`, "fee", "2 decimals"},
		{`{"new": {"name": "pot", "stock": "1,250"}}`, "stock", "may mean 1250 or 1.25"},
		{`{"new": {"name": "pot", "stock": "2,5"}}`, "stock", "whole number"},
		{`{"new": {"name": "pot", "price": "1.200"}}`, "price", "may mean 1.2 or 1200"},
		{`{"new": {"name": "pot", "weight": "1.200"}}`, "weight", "may mean 1.2 or 1200"},
		{`{"new": {"name": "pot", "day": "03/04/2026"}}`, "day", "3 April 2026 or 4 March 2026"},
		{`{"new": {"name": "pot", "day": "2026-02-30"}}`, "day", "2026-02-30"},
		{`{"new": {"name": "pot", "maker": "5"}}`, "maker", "missing"},
		{`{"new": {"name": "tea", "price": "1"}}`, "name", "taken"},
		{`{"new": {"price": "1"}}`, "name", "missing"},
		{`{"old": {"id": "2", "name": "cup"}, "new": {"name": "a very long name"}}`, "name", "short"},
		{`{"old": {"id": "2", "price": "8.00"}, "new": {"price": "1"}}`, "price", `changed this to "9.00"`},
		{`{"old": {"id": "2", "order": ""}, "new": {"order": "x"}}`, "order", "changed this to no value"},
		{`{"old": {"id": "9", "price": "8.00"}, "new": {"price": "1"}}`, "", "deleted"},
	} {
		var edits []rowedit.Edit
		o.check(json.Unmarshal([]byte("["+cheaperTea+","+c.edit+"]"), &edits))
		plan, err := editor.Plan(t.Context(), edits)
		if err == nil {
			_, err = plan.Call(t.Context(), "")
		}
		got, _ := errors.AsType[rowedit.Refusals](err)
		if len(got) != 1 || got[0].Edit != 1 || got[0].Column != c.column || !strings.Contains(got[0].Text, c.text) {
			t.Errorf("%s: got %#v (%v), want %q at %q", c.edit, got, err, c.text, c.column)
		}
	}
	for _, edit := range []string{`{"old": {"id": "1"}}`, `{"old": {"id": "1"}, "new": {"price": "1"}}`, `{"new": {"colour": "red"}}`} {
		o.does("alice", "save-rows", itemEdits("main", edit), "do not fit")
	}
	o.does("alice", "save-rows", itemEdits("main", slices.Repeat([]string{cheaperTea}, rowedit.MaxEdits+1)...), "at most")
	o.hasItems("main", "price", "[4.00][9.00]")
}

func TestAPartlyHiddenColumnIsEditableWhereItIsVisible(t *testing.T) {
	o, _ := newStore(t)
	alice := ledgertest.Key("alice")
	_, err := o.repo.Deploy(t.Context(), alice, "", "store", storeSource+`ROLE (clerk) MAY WRITE;
		READ RULE ON item (name) FOR PUBLIC; READ RULE ON item FOR PUBLIC WHERE name = 'tea';`)
	o.check(err)
	_, err = o.repo.Exec(t.Context(), alice, "", "CALL aergo_role.grant(contract => 'store', role => 'clerk', account => ?)", string(keys.Account(ledgertest.Key("bob"))))
	o.check(err)
	o.does("bob", "save-rows", itemEdits("main", cheaperTea, `{"old": {"id": "2", "price": null}, "new": {"price": "1"}}`), "nothing was saved: this account cannot change a row")
	o.does("bob", "save-rows", itemEdits("main", cheaperTea), "Saved")
	o.hasItems("main", "price", "[3.00][9.00]")
}

func TestWriteWhileSigningIsNotLost(t *testing.T) {
	tier.Slow(t)
	many := []string{cheaperTea}
	for i := 1; i < rowedit.MaxEdits; i++ {
		many = append(many, fmt.Sprintf(`{"new": {"name": "pot %d", "price": "1", "stock": "2"}}`, i))
	}
	for _, c := range []struct {
		edits             []string
		set, answer, want string
	}{
		{many, "price = 5", "just changed", "[5.00 7][9.00 7]"},
		{many[:1], "price = 5", "just changed", "[5.00 7][9.00 7]"},
		{many[:1], "stock = 1", "Saved", "[3.00 1][9.00 7]"},
	} {
		o, _ := newStore(t)
		interfere := sync.OnceFunc(func() {
			_, err := o.repo.Exec(t.Context(), ledgertest.Key("alice"), "main", "UPDATE store.item SET "+c.set+" WHERE id = 1")
			o.check(err)
		})
		in := itemEdits("main", c.edits...)
		o.expect(o.exchange("alice", "save-rows", in, o.describe("alice", "save-rows", in).Digest, func(message string) string {
			if !strings.HasPrefix(message, "aergo-git confirmation") { // the edits have been tried by now
				interfere()
			}
			return "alice"
		}), c.answer)
		o.hasItems("main", "price, stock", c.want)
	}
}

func TestWriterProposesRows(t *testing.T) {
	o, _ := newStore(t)
	o.does("bob", "save-rows", itemEdits("main", cheaperTea), "only the owner")
	o.does("bob", "create-branch", input{"name": "sale", "from": "main"}, "created")
	o.does("carol", "save-rows", itemEdits("sale", cheaperTea), "belongs to")
	o.does("bob", "save-rows", itemEdits("sale", cheaperTea, `{"new": {"name": "pot"}}`), "Saved, as a proposal")
	o.hasItems("sale", "price", "[3.00][9.00][<nil>]")
	o.hasItems("main", "price", "[4.00][9.00]")
}

func TestRowFillsInActions(t *testing.T) {
	_, e := newStore(t)
	for action, want := range map[string]map[string]string{"reprice": {"item": "id", "to": "price"}, "move": {"from": "id"}, "retire": nil} {
		if got := rowedit.Arguments(e.Contract, e.Table, e.Contract.Action(action)); !maps.Equal(got, want) {
			t.Errorf("%s gets %v, want %v", action, got, want)
		}
	}
}
