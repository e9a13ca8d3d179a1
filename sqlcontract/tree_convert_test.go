package sqlcontract

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
)

// crmOf returns the database of the contract crm in a tree.
func (w *world) crmOf(tree *Tree) *database {
	w.t.Helper()
	db, err := tree.reader("crm")
	if err != nil {
		w.t.Fatal(err)
	}
	return db
}

// contentOf returns the schema and all rows of a database, and the result of SQLite's check of its indexes.
func (w *world) contentOf(db *database) string {
	w.t.Helper()
	var content strings.Builder
	queries := []string{"PRAGMA integrity_check", "SELECT type, name, tbl_name FROM sqlite_schema ORDER BY rowid"}
	for _, l := range db.tables {
		queries = append(queries, "SELECT "+aergosql.Names(l.Names(l.Stored())...)+" FROM "+aergosql.Name(l.Name)+" ORDER BY "+aergosql.Names(l.KeyNames()...))
	}
	for _, sql := range queries {
		err := db.each(sql, func(row *sqlite.Stmt) error {
			for i := range row.ColumnCount() {
				fmt.Fprintf(&content, "%#v ", row.Column(i))
			}
			content.WriteByte('\n')
			return nil
		})
		if err != nil {
			w.t.Fatal(err)
		}
	}
	return content.String()
}

// writtenBy returns how many rows the connection of a database has written.
func (w *world) writtenBy(db *database) int64 {
	w.t.Helper()
	n, err := db.conn.Value("SELECT total_changes()")
	if err != nil {
		w.t.Fatal(err)
	}
	return n.(int64)
}

// movesTo moves a tree to a state, and wants it to equal one that is built there. It returns how many rows SQLite has written.
func (w *world) movesTo(tree *Tree, state objectstore.Hash) int64 {
	w.t.Helper()
	var conn *sqlite.Conn
	var before int64
	if db := tree.open["crm"]; db != nil {
		conn, before = db.conn, w.writtenBy(db)
	}
	if err := tree.MoveTo(state); err != nil {
		w.t.Fatal(err)
	}
	db := w.crmOf(tree)
	if conn != nil && db.conn != conn {
		w.t.Fatal("the tree was rebuilt")
	}

	built := w.open("", state)
	defer built.Close()
	if got, want := w.contentOf(db), w.contentOf(w.crmOf(built)); got != want {
		w.t.Fatalf("the tree has\n%.3000s\nbut a new one has\n%.3000s", got, want)
	}
	return w.writtenBy(db) - before
}

// Several branches change schemas and rows at random. A tree jumps between any of their states, and is never rebuilt.
func TestTreeMovesBetweenVersions(t *testing.T) {
	tier.Slow(t)
	random := rand.New(rand.NewPCG(seed.New(t), 3))
	w := newAlterWorld(t, `DIALECT 2;
			CREATE TABLE seat (name TEXT PRIMARY KEY, place INTEGER UNIQUE ON CONFLICT REPLACE, price DECIMAL(6,2), twice INTEGER AS (place * 2));
			CREATE INDEX seat_twice ON seat (twice);
			CREATE TABLE moved (name TEXT PRIMARY KEY REFERENCES seat (name) ON DELETE CASCADE, n INTEGER);
			CREATE TRIGGER moves AFTER UPDATE ON seat BEGIN INSERT OR REPLACE INTO moved VALUES (new.name, new.place); END;`)
	states := []objectstore.Hash{w.tree.Root()}
	for range 3 {
		if err := w.tree.MoveTo(states[0]); err != nil {
			t.Fatal(err)
		}
		var tables []*modelTable
		for step := range 10 {
			statements := []string{randomChange(random, &tables), randomChange(random, &tables)}
			if len(tables) > 0 && len(tables[0].columns) > 0 && random.IntN(2) == 0 {
				statements = append(statements, fmt.Sprintf("CREATE UNIQUE INDEX i%d ON %s (%s, id)", step, tables[0].name, tables[0].columns[0].name))
			}
			w.alter(statements...)
			for _, table := range tables {
				w.write(table.randomWrite(random))
				w.write(table.randomWrite(random))
			}
			w.write(fmt.Sprintf("INSERT INTO seat (name, place, price) VALUES ('s%d', %d, %d.5) ON CONFLICT DO NOTHING", random.IntN(4), random.IntN(4), step))
			w.write(fmt.Sprintf("UPDATE seat SET place = %d WHERE name = 's%d'", random.IntN(4), random.IntN(4)))
			states = append(states, w.tree.Root())
		}
	}

	dir := t.TempDir()
	tree := w.open(dir, states[0])
	for range 60 {
		w.movesTo(tree, states[random.IntN(len(states))])
		if random.IntN(5) == 0 {
			tree.Close()
			tree = w.open(dir, states[0])
		}
	}
	tree.Close()
}

const ordersSource = `DIALECT 2;
CREATE TABLE orders (id INTEGER PRIMARY KEY, email VARCHAR(20), note TEXT, n INTEGER);
CREATE INDEX orders_n ON orders (n);`

func newOrdersWorld(t *testing.T, rows int) *world {
	w := newAlterWorld(t, ordersSource)
	w.addOrders(0, rows)
	return w
}

func (w *world) addOrders(first, rows int) {
	w.write(fmt.Sprintf(`WITH RECURSIVE s(i) AS (SELECT %d UNION ALL SELECT i + 1 FROM s WHERE i < %d)
		INSERT INTO orders (id, email, note, n) SELECT i, 'e' || (i %% 700), 'note', i %% 7 FROM s`, first, first+rows-1))
}

// A small change of the schema writes no stored row again: in an open tree, after a restart, and in a copy.
func TestSmallChangesKeepRows(t *testing.T) {
	const few = 50 // rows of sqlite_schema
	w := newOrdersWorld(t, 300)
	dir := t.TempDir()
	tree := w.open(dir, w.tree.Root())
	defer func() { tree.Close() }()
	w.crmOf(tree)

	for i, sql := range []string{
		"ALTER TABLE orders ADD coupon TEXT DEFAULT 'none'", "ALTER TABLE orders RENAME note TO remark", "CREATE TABLE crm.other (id INTEGER PRIMARY KEY)",
		"CREATE INDEX orders_email ON orders (email)", "DROP INDEX orders_n", "ALTER TABLE orders DROP remark",
	} {
		w.alter(sql)
		w.write(fmt.Sprintf("UPDATE orders SET n = 9 WHERE id = %d", i))
		if i%2 == 1 {
			tree.Close()
			tree = w.open(dir, objectstore.Hash{})
		}

		copied := w.open(t.TempDir(), objectstore.Hash{})
		copied.from = tree
		inCopy := w.movesTo(copied, w.tree.Root())
		copied.Close()
		if inPlace := w.movesTo(tree, w.tree.Root()); inPlace > few || inCopy > few {
			t.Errorf("%s: %d rows were written, and %d in a copy", sql, inPlace, inCopy)
		}
	}
}

// A table that grows or shrinks by most of its rows is loaded again.
func TestTreeMovesFar(t *testing.T) {
	tier.Slow(t)
	w := newOrdersWorld(t, 10)
	small := w.tree.Root()
	w.addOrders(10, bulkRows+1)
	large := w.tree.Root()

	tree := w.open(t.TempDir(), small)
	defer tree.Close()
	for _, state := range []objectstore.Hash{small, large, small} {
		w.movesTo(tree, state)
	}
	if got := w.contentOf(w.crmOf(w.tree)); got != w.contentOf(w.loaded(large)) {
		t.Error("loading gives other rows than running the transactions")
	}
}

func (w *world) loaded(state objectstore.Hash) *database {
	tree := w.open("", state)
	w.t.Cleanup(func() { tree.Close() })
	return w.crmOf(tree)
}

// A deploy that only builds an index has the receipt of one that inserts all rows again, as it must if a type changes too.
func TestNewIndexHasTheSameReceipt(t *testing.T) {
	w := newOrdersWorld(t, 800)
	base := w.tree.Root()
	for index, status := range map[string]Status{
		"CREATE INDEX i ON orders (email);":                                            StatusOK,
		"CREATE UNIQUE INDEX a ON orders (email, n, id);":                              StatusOK,
		"CREATE INDEX i ON orders (lower(email)) WHERE n > 2;":                         StatusOK,
		"CREATE INDEX a ON orders (note); CREATE UNIQUE INDEX i ON orders (email);":    StatusFailed,
		"CREATE UNIQUE INDEX z ON orders (n); CREATE UNIQUE INDEX a ON orders (note);": StatusFailed,
		"CREATE INDEX i ON orders (abs(id - 500 - 9223372036854775308));":              StatusFailed,
	} {
		var receipts [2]Receipt
		for i, source := range []string{ordersSource, strings.Replace(ordersSource, "(20)", "(21)", 1)} {
			w.movesTo(w.tree, base)
			before := w.writtenBy(w.crmOf(w.tree))
			receipts[i] = w.block(w.deployTx("alice", "crm", source+index, nil))[0]
			w.checkTree("crm")

			written := w.writtenBy(w.crmOf(w.tree)) - before
			if reloads := written >= 800; status == StatusOK && reloads != (i == 1) {
				t.Errorf("%s: %d rows were written", index, written)
			}
		}
		fast, slow := receipts[0], receipts[1]
		if fast.Status != status || fast.Status != slow.Status || fast.Gas != slow.Gas || fast.Code != slow.Code || fast.Text != slow.Text {
			t.Errorf("%s\ngives %+v\nnot %+v", index, fast, slow)
		}
	}
}

// The remembered size of a table does not count if the block has changed its rows.
func TestNewIndexAfterChangedRows(t *testing.T) {
	w := newOrdersWorld(t, 100)
	base := w.tree.Root()
	gasAfter := func(source string, earlier ...VerifiedTransaction) uint64 {
		w.movesTo(w.tree, base)
		deploy := w.deployTx("alice", "crm", source+"CREATE INDEX i ON orders (email);", nil)
		return w.block(append(earlier, deploy)...)[len(earlier)].Gas
	}

	removal := w.typedTx("alice", "DELETE FROM orders WHERE n = 3")
	whole, fast := gasAfter(ordersSource), gasAfter(ordersSource, removal)
	if slow := gasAfter(strings.Replace(ordersSource, "(20)", "(21)", 1), removal); fast != slow || fast >= whole {
		t.Errorf("the gas is %d, not %d; for all rows it is %d", fast, slow, whole)
	}
}

// Damage in a large file is found when a statement reads the page. That is no verdict, and the next use rebuilds the file.
func TestLateDamageIsALocalFailure(t *testing.T) {
	tier.Slow(t)
	w := newOrdersWorld(t, 300)
	w.write("UPDATE orders SET note = 'rot' || hex(zeroblob(2500))")
	root, path := w.tree.Root(), w.crmOf(w.tree).path
	const count = "SELECT count(*) FROM orders WHERE note LIKE 'rot%'"

	for what, use := range map[string]func() error{
		"a query": func() error {
			rows, err := w.tree.Query(t.Context(), count)
			if err != nil {
				return err
			}
			defer rows.Close()
			rows.Next()
			return rows.Err()
		},
		"a transaction": func() error {
			tx := w.typedTx("alice", "DELETE FROM orders WHERE note NOT LIKE 'rot%'")
			s := w.begin(w.tree)
			defer s.Rollback()
			_, err := s.Run(tx)
			return err
		},
	} {
		w.tree.Close()
		rotQuietly(t, path)
		w.tree = w.open(w.dir, root)
		if err := use(); !fault.IsLocalFailure(err) || sqlite.ErrorCode(err) != sqlite.CodeDamagedPage {
			t.Errorf("%s: %v", what, err)
		}
		w.shows(count, "300")
	}
}

// rotQuietly changes each text "rot" in a file, but not its time of modification.
func rotQuietly(t *testing.T, path string) {
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, bytes.ReplaceAll(data, []byte("rot"), []byte("rat")), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chtimes(path, time.Time{}, info.ModTime()); err != nil {
		t.Fatal(err)
	}
}

// A tree jumps between versions of a plain database, and is never rebuilt.
func TestPlainTreeMovesBetweenVersions(t *testing.T) {
	w := newWorld(t, t.TempDir())
	w.tree.unstored = true
	const kept = "CREATE TABLE kept (id INTEGER PRIMARY KEY, n UNIQUE);\n"
	var states []*prolly.Map
	for i, schema := range []string{
		kept,
		kept + "CREATE TABLE t (id INTEGER PRIMARY KEY, n);\n",
		kept + "CREATE TABLE t (id INTEGER PRIMARY KEY, n, m DEFAULT 5);\nCREATE UNIQUE INDEX t_n ON t (n);\n",
		"CREATE TABLE t (id INTEGER PRIMARY KEY, renamed);\n" + kept + "CREATE VIEW v AS SELECT * FROM t;\n",
	} {
		states = append(states, w.plainState(plaindb.Empty+schema, int64(i)))
	}

	w.tree.state = states[0]
	conn := w.crmOf(w.tree).conn
	for _, i := range []int{1, 2, 3, 0, 2, 1, 3, 2, 0} {
		w.tree.state = states[i]
		db := w.crmOf(w.tree)
		built, err := buildDatabase(db.contract, "", states[i])
		if err != nil {
			t.Fatal(err)
		}
		if got, want := w.contentOf(db), w.contentOf(built); got != want || db.conn != conn {
			t.Errorf("version %d: the tree was rebuilt, or has\n%s\nbut a new one has\n%s", i, got, want)
		}
		built.close()
	}
}

// plainState returns a state in which crm is a plain database. Each table has five rows, whose values are rotated by shift.
func (w *world) plainState(source string, shift int64) *prolly.Map {
	w.t.Helper()
	check := func(data []byte, err error) []byte {
		if err != nil {
			w.t.Fatal(err)
		}
		return data
	}
	c, err := w.engine.Compile("crm", source)
	check(nil, err)

	owner := w.person("alice").account
	edits := []prolly.Edit{
		{Key: check(versionKey("crm", 1)), Value: check(version{source, c.Code, owner, w.now, ""}.row())},
		{Key: check(currentKey("crm")), Value: check(current{1, owner}.row())},
	}
	for _, t := range c.Plain().Tables {
		for id := range int64(5) {
			edits = append(edits, prolly.Edit{Key: check(wire.AppendKey(t.Prefix, id)), Value: check(wire.AppendRow(nil, []any{(id + shift) % 5}))})
		}
	}
	state, err := prolly.Empty(w.engine.nodes).Apply(edits)
	check(nil, err)
	return state
}

// After a kill, a file loses the blocks that the store never got, and keeps its rows.
func TestKilledTreeIsAheadOfTheStore(t *testing.T) {
	w := newOrdersWorld(t, 300)
	w.write("UPDATE orders SET n = 100 WHERE id = 1")
	stored := w.tree.Root()
	var unstored []VerifiedTransaction
	for id := range 3 {
		unstored = append(unstored, w.typedTx("alice", fmt.Sprintf("UPDATE orders SET n = 200 WHERE id = %d", id)))
	}
	w.tree.unstored = true // so it keeps its states in memory
	for _, signed := range unstored {
		w.number++
		s := w.begin(w.tree)
		if r, err := s.Run(signed); err != nil || r.Status != StatusOK {
			t.Fatal(r, err)
		}
		if _, err := s.Seal(); err != nil {
			t.Fatal(err)
		}
		if err := s.Commit(); err != nil {
			t.Fatal(err)
		}
	}
	db := w.tree.open["crm"]
	if err := db.suspend(); err != nil {
		t.Fatal(err)
	}

	w.engine = NewEngine(w.store)
	w.tree = w.open(w.dir, stored)
	if written := w.movesTo(w.tree, stored); written >= 300 && runtime.GOOS == "linux" {
		t.Errorf("%d rows were written", written)
	}
}
