package sqlcontract

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
)

const forkedShop = `DIALECT 2;
CREATE TABLE client (region TEXT, id INTEGER, email TEXT UNIQUE, score INTEGER DEFAULT 0, PRIMARY KEY (region, id));
CREATE TABLE sale (id INTEGER PRIMARY KEY, client INTEGER, amount DECIMAL(10,2), note TEXT);
CREATE TABLE tally (id INTEGER PRIMARY KEY, n INTEGER, twice INTEGER GENERATED ALWAYS AS (n * 2) STORED);
CREATE INDEX sale_client ON sale (client);
CREATE VIEW noted AS SELECT client, count(*) AS sales FROM sale WHERE note > 'n5' GROUP BY client;
CREATE TRIGGER counted AFTER DELETE ON sale BEGIN UPDATE tally SET n = n + 1 WHERE id = 1; END;
CREATE ACTION spent(:client INTEGER) PUBLIC READONLY RETURNS (id INTEGER, note TEXT) AS
BEGIN SELECT id, note FROM sale WHERE client = :client ORDER BY id; END;
`

// newForkedShop has n sales, 150 clients and 150 tallies.
func newForkedShop(t *testing.T, n int) *world {
	w := newAlterWorld(t, forkedShop)
	const numbers = "WITH RECURSIVE n(i) AS (SELECT %d UNION ALL SELECT i + 1 FROM n WHERE i < %d) "
	w.write(fmt.Sprintf(numbers, 1, 150) + "INSERT INTO crm.client (region, id, email) SELECT 'r' || (i % 3), i, 'e' || i FROM n")
	w.write(fmt.Sprintf(numbers, 1, 150) + "INSERT INTO crm.tally (id, n) SELECT i, i FROM n")
	for first := 1; first <= n; first += 500 {
		w.write(fmt.Sprintf(numbers, first, min(n, first+499)) + "INSERT INTO crm.sale SELECT i, i % 150, i, 'n' || i FROM n")
	}
	return w
}

// beside returns a tree in memory that reads a state through forks of the world's tree.
func (w *world) beside(root objectstore.Hash) *Tree {
	tree := w.open("", root)
	w.t.Cleanup(func() { tree.Close() })
	if err := tree.ForkFrom(w.tree); err != nil {
		w.t.Fatal(err)
	}
	return tree
}

// forkFor returns the fork that has served the last query of a state.
func (w *world) forkFor(root objectstore.Hash) *queryFork {
	for _, state := range w.tree.others.kept {
		if state.root == root {
			return state.forks["crm"]
		}
	}
	return nil
}

func TestForksAnswerLikeTheStateMap(t *testing.T) {
	tier.Slow(t)
	w, random := newForkedShop(t, 300), rand.New(rand.NewPCG(7, 7))
	writes := []string{
		"UPDATE crm.sale SET client = (client + 1) %% 150 WHERE id %% 9 = %d",
		"UPDATE crm.sale SET note = note || 'x' WHERE id %% 2 = %d %% 2",
		"UPDATE crm.sale SET amount = amount + 1 WHERE id %% 40 = %d",
		"DELETE FROM crm.sale WHERE id %% 61 = %d",
		"INSERT INTO crm.sale (id, client, note) SELECT max(id) + 1, %d, NULL FROM crm.sale",
		"UPDATE crm.tally SET n = n + 1 WHERE id %% 9 = %d",
	}
	upgrades := map[int]string{
		5:  "ALTER TABLE crm.sale ADD COLUMN coupon TEXT DEFAULT 'none'",
		9:  "CREATE INDEX sale_note ON crm.sale (note)",
		13: "ALTER TABLE crm.client DROP COLUMN score",
		17: "DROP INDEX crm.sale_client",
	}
	queries := []string{
		"SELECT id FROM sale WHERE client = 3 ORDER BY id",
		"SELECT c.id, count(s.id) FROM client c LEFT JOIN sale s ON s.client = c.id GROUP BY c.id ORDER BY 1",
		"SELECT sum(amount) FROM sale",
		"SELECT * FROM sale ORDER BY id DESC LIMIT 70",
		"SELECT client, sales FROM noted ORDER BY 1",
		"SELECT count(*) FROM sale a JOIN sale b USING (note)",
		"SELECT count(*) FROM sale NATURAL JOIN (SELECT 'n8' AS note)",
		"SELECT count(*), sum(id) FROM client",
		"SELECT id, email FROM client WHERE email < 'e2' ORDER BY email",
		"SELECT * FROM client ORDER BY id",
		"SELECT sum(twice) FROM tally",
		"SELECT count(*), sum(s.id) FROM sale s JOIN sale AS OF 'then' t ON t.client = s.client AND t.note <> s.note JOIN client c ON c.id = s.client",
	}

	roots := []objectstore.Hash{w.tree.Root()}
	for round := range 20 {
		if upgrades[round] != "" {
			w.alter(upgrades[round])
		}
		w.write(fmt.Sprintf(writes[random.IntN(len(writes))], random.IntN(9)))
		// A new row takes the UNIQUE value of one that stays.
		w.write(fmt.Sprintf("UPDATE crm.client SET email = 'old%d' WHERE email = 'e10'", round))
		w.write(fmt.Sprintf("INSERT INTO crm.client (region, id, email) VALUES ('r0', %d, 'e10')", 200+round))
		roots = append(roots, w.tree.Root())

		for range 4 {
			if random.IntN(4) == 0 { // the origin may also be older than the queried state
				if err := w.tree.MoveTo(roots[random.IntN(len(roots))]); err != nil {
					t.Fatal(err)
				}
			}
			root, then := roots[random.IntN(len(roots))], roots[random.IntN(len(roots))]
			past := Past{State: func(string) (objectstore.Hash, error) { return then, nil }}
			for range 3 {
				sql := queries[random.IntN(len(queries))]
				got := w.read(w.beside(root).QueryAt(t.Context(), root, past, sql))
				if want := w.read(w.engine.Snapshot(root).Query(t.Context(), past, sql)); got != want {
					t.Fatalf("round %d: %s\nthe fork gives\n%s\nthe state map gives\n%s", round, sql, got, want)
				}
				if w.forkFor(root) == nil && w.forkFor(then) == nil {
					t.Fatalf("round %d: %s has not used a fork", round, sql)
				}
			}
		}
		if err := w.tree.MoveTo(roots[len(roots)-1]); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAForkWritesOnlyWhatAQueryReads(t *testing.T) {
	w := newForkedShop(t, 1000)
	root := w.tree.Root()
	w.write("UPDATE crm.sale SET note = 'changed' WHERE id <= 300")
	w.write("UPDATE crm.sale SET client = 7 WHERE id = 500")
	w.write("UPDATE crm.tally SET n = 1")
	w.alter("ALTER TABLE crm.sale ADD COLUMN coupon TEXT")

	tree := w.beside(root)
	if got := w.read(tree.Query(t.Context(), "SELECT note FROM sale WHERE id = 1")); got != "n1\n" || w.forkFor(root) != nil {
		t.Errorf("a lookup by key gives %q, and has the fork %v", got, w.forkFor(root))
	}
	if got := w.read(tree.Query(t.Context(), "SELECT count(*) FROM sale WHERE client = 7")); got != "7\n" {
		t.Errorf("the count is %q", got)
	}

	f := w.forkFor(root)
	if written, err := f.db.conn.Value("SELECT total_changes()"); err != nil || written.(int64) > 30 { // with the rows of the schema
		t.Errorf("the fork has written %v rows: %v", written, err)
	}
	if n := len(f.table("sale").unwritten); n != 300 || f.table("tally").state == root {
		t.Errorf("the fork has left %d sales unwritten, or has compared the tallies", n)
	}
}

func TestAForkForgetsManyRowsThatAQueryDoesNotRead(t *testing.T) {
	tier.Slow(t)
	const sales, noteBytes = 900, 10_000
	w := newForkedShop(t, sales)
	setNotes := func(letter string) {
		for part := range 10 {
			w.write(fmt.Sprintf("UPDATE crm.sale SET note = '%s' WHERE id %% 10 = %d", strings.Repeat(letter, noteBytes), part))
		}
	}
	setNotes("a")
	root := w.tree.Root()
	setNotes("b")
	w.write("UPDATE crm.sale SET client = 7 WHERE id = 899")

	tree := w.beside(root)
	if got := w.read(tree.Query(t.Context(), "SELECT count(*) FROM sale WHERE client = 7")); got != "6\n" {
		t.Errorf("the count is %q", got)
	}
	written, err := w.forkFor(root).db.conn.Value("SELECT total_changes()")
	if err != nil || written.(int64) != 1 {
		t.Errorf("the fork has written %v rows: %v", written, err)
	}

	if got := w.read(tree.Query(t.Context(), "SELECT count(*) FROM sale WHERE note < 'b'")); got != fmt.Sprintln(sales) {
		t.Errorf("%q sales have their old note", got)
	}
}

func TestAFarStateGetsItsForkWithTheSecondQuery(t *testing.T) {
	w := newForkedShop(t, 2500)
	root := w.tree.Root()
	w.write("UPDATE crm.sale SET client = client + 1")

	for _, hasFork := range []bool{false, true} {
		got := w.read(w.beside(root).Query(t.Context(), "SELECT min(id) FROM sale WHERE client = 7"))
		if got != "7\n" || (w.forkFor(root) != nil) != hasFork {
			t.Errorf("the query gives %q, and has the fork %v", got, w.forkFor(root))
		}
	}
}

func TestAContractThatTheOriginLacksGetsItsForkWithTheSecondQuery(t *testing.T) {
	w := newForkedShop(t, 300)
	root := w.tree.Root()
	if err := w.tree.MoveTo(EmptyState()); err != nil {
		t.Fatal(err)
	}

	for _, hasFork := range []bool{false, true} {
		got := w.read(w.beside(root).Query(t.Context(), "SELECT max(id) FROM sale WHERE client = 7"))
		if got != "157\n" || (w.forkFor(root) != nil) != hasFork {
			t.Errorf("the query gives %q, and has the fork %v", got, w.forkFor(root))
		}
	}
}

func TestAJoinOnTheStateMapIsNotQuadratic(t *testing.T) {
	w := newForkedShop(t, 600)
	state := w.engine.pastState(prolly.Load(w.engine.nodes, w.tree.Root()))
	state.MaxRows = 4 * 600

	const sql = "SELECT count(s.id) FROM client c LEFT JOIN sale s ON s.client = c.id"
	if got := w.read(w.engine.states().Query(t.Context(), state, Past{}, sql)); got != "596\n" {
		t.Errorf("the count is %q", got)
	}
}

func TestAReadOnlyActionOnAForkCostsTheSameGas(t *testing.T) {
	w := newForkedShop(t, 300)
	root := w.tree.Root()
	w.write("UPDATE crm.sale SET note = 'changed', client = 3 WHERE id < 50")

	call := ReadCall{Contract: "crm", Action: "spent", Args: args{"client": int64(3)}, Block: Block{Parent: root, Engine: 2}}
	whole := w.open("", root)
	defer whole.Close()
	want, err := whole.CallReadOnly(call)
	if err != nil {
		t.Fatal(err)
	}
	got, err := w.beside(root).CallReadOnly(call)
	if err != nil || fmt.Sprint(got) != fmt.Sprint(want) || w.forkFor(root) == nil {
		t.Errorf("the fork %v gives %v, %v; want %v", w.forkFor(root), got, err, want)
	}
}

func TestWorkspacesKeepTheirChangesOverOneTree(t *testing.T) {
	w := newForkedShop(t, 300)
	block := Block{Parent: w.tree.Root(), Branch: w.branch, Number: w.number + 1, Time: w.now, Engine: 2}
	var open []*Workspace
	for i := range 6 {
		space, err := OpenWorkspace(Options{Engine: w.engine, Dir: t.TempDir(), Ledger: w.ledger})
		if err != nil {
			t.Fatal(err)
		}
		defer space.Close()
		if err := space.MoveTo(block, rowset.Log{}, w.tree); err != nil {
			t.Fatal(err)
		}

		typed, _, err := space.Typed(fmt.Sprintf("UPDATE crm.sale SET client = 1000 WHERE id = %d", i+1))
		if err != nil {
			t.Fatal(err)
		}
		q := Request{Kind: KindCall, Contract: "crm", Action: typed.Text, Args: typed.Args, Account: w.person("alice").account, Ledger: w.ledger}
		if e, err := space.Run(t.Context(), Input{Request: q}); err != nil || e.Receipt.Status != StatusOK {
			t.Fatal(err, e.Receipt)
		}
		open = append(open, space)
	}
	w.write("UPDATE crm.sale SET client = 1000")

	for i, space := range open {
		got := w.read(space.Query(t.Context(), Past{}, "SELECT id FROM sale WHERE client = 1000"))
		if got != fmt.Sprintln(i+1) || !space.tree.open["crm"].conn.IsFork() {
			t.Errorf("workspace %d finds %q, or is no fork", i, got)
		}
	}
}
