package importer

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// TestHostileCSV: Open refuses each file with the place of its error.
func TestHostileCSV(t *testing.T) {
	for text, want := range map[string]string{
		"":                                  "is empty",
		"a,b\n1,2\n3\n":                     "line 3 of x.csv: it has 1 field, but the first line has 2",
		"a\nx\x00y\n":                       "line 2 of x.csv: a holds a NUL byte",
		"a\n\x81\n":                         "line 2 of x.csv is not UTF-8",
		"\xff\né\n":                         "line 1 of x.csv is not UTF-8",
		"a\n\"x\n":                          "line 2 of x.csv: a quote is not closed",
		"a\n\"x\"y\n":                       "line 2 of x.csv: text follows the closing quote",
		"a\n" + strings.Repeat("x", 64<<10): "line 2 of x.csv: a has 65536 bytes",
		"a,b\n" + strings.Repeat("x", 40<<10) + "," + strings.Repeat("y", 40<<10): "line 2 of x.csv: the row has",
		"a\n\"" + strings.Repeat("x\n", 2<<20):                                    "line 2 of x.csv: a quote is not closed",
		" id | name\n----+------\n  1 | a\n":                                      "is formatted text with drawn borders",
		"| id |\n|----|\n| 1 |\n":                                                 "is formatted text with drawn borders",
		"+----+\n| id |\n+----+\n|  1 |\n":                                        "is formatted text with drawn borders",
		strings.Repeat("a,", 256) + "\n":                                          "x.csv has 257 columns",
		"a" + strings.Repeat(",a", 70) + "\n" + strings.Repeat(",", 69) + "," + strings.Repeat("\"\"", 35<<10) + "\n": "line 2 of x.csv",
	} {
		path := filepath.Join(t.TempDir(), "x.csv")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		f, err := Open(context.Background(), path, Options{Dialect: 1})
		if err == nil {
			_ = f.Close()
			t.Errorf("%.40q was taken", text)
		} else if !strings.Contains(err.Error(), want) || !fault.Is(err, "AG0122") {
			t.Errorf("%.40q: %v", text, err)
		}
	}
}

// TestHostileNeighbours: what lies beside a database is opened only if it is a regular file. A pipe would take forever,
// and /dev/zero the whole disk. The database may be a link.
func TestHostileNeighbours(t *testing.T) {
	for _, mode := range []string{"DELETE", "WAL"} {
		path := database(t, "COMMIT; PRAGMA journal_mode="+mode+"; BEGIN; CREATE TABLE a (id INTEGER PRIMARY KEY); INSERT INTO a VALUES (1)")
		link := filepath.Join(t.TempDir(), "link.db")
		if err := os.Symlink(path, link); err != nil {
			t.Skipf("it needs links, which this system does not let everybody make: %v", err)
		}
		_ = open(t, link, Options{})
		for _, end := range []string{"-journal", "-wal", "-shm"} {
			_ = os.Remove(path + end)
			if err := os.Mkdir(path+end, 0o700); err != nil {
				t.Fatal(err)
			}
			for _, from := range []string{path, link} {
				f, err := Open(context.Background(), from, Options{})
				if err == nil {
					_ = f.Close()
				}
				if !fault.Is(err, "AG0220") || !strings.Contains(err.Error(), end) {
					t.Errorf("%s, a folder as %s: %v", mode, end, err)
				}
			}
			if err := os.Remove(path + end); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestCopyEnds: Ctrl-C ends the copy of a large file.
func TestCopyEnds(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if err := copyFile(ctx, database(t, "CREATE TABLE a (b)"), filepath.Join(t.TempDir(), "copy")); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

// TestForeignKeys: those that the contract cannot keep are left out, and the rows load.
func TestForeignKeys(t *testing.T) {
	f := open(t, database(t, `CREATE TABLE p (a INTEGER, b TEXT, c, PRIMARY KEY (b, a), UNIQUE (a), UNIQUE (c)); INSERT INTO p VALUES (1, 'x', 1), (2, 'y', '1');
CREATE TABLE kept (x INTEGER REFERENCES p(a) ON DELETE SET NULL ON UPDATE CASCADE, y TEXT, FOREIGN KEY (y, x) REFERENCES p ON DELETE SET DEFAULT, FOREIGN KEY (x, y) REFERENCES p(a, b) ON DELETE RESTRICT);
INSERT INTO kept VALUES (1, 'x'), (NULL, NULL);
CREATE TABLE mixed (z REFERENCES p(c)); INSERT INTO mixed VALUES ('1');
CREATE TABLE no_key (z TEXT REFERENCES p(b)); INSERT INTO no_key VALUES ('x');
CREATE TABLE null_key (k INT PRIMARY KEY, up INT REFERENCES null_key); INSERT INTO null_key VALUES (NULL, NULL), (1, 1), (2, 1);`), Options{})
	want := map[string]int{"p": 0, "kept": 3, "mixed": 0, "no_key": 0, "null_key": 1}
	for _, table := range f.Draft.Tables {
		if len(table.Foreign) != want[table.Name] {
			t.Errorf("%s has %d foreign keys, want %d: %v", table.Name, len(table.Foreign), want[table.Name], f.Draft.Notes)
		}
	}
	r, o := books(t)
	if _, err := f.Load(context.Background(), r, o); err != nil {
		t.Fatal(err)
	}
}

// TestFixedKey: a table without a rowid is refused if its key does not fit.
func TestFixedKey(t *testing.T) {
	path := database(t, "CREATE TABLE a (k PRIMARY KEY) WITHOUT ROWID; INSERT INTO a VALUES (1), ('1')")
	if _, err := Open(context.Background(), path, Options{}); !fault.Is(err, "AG0122") || !strings.Contains(err.Error(), "row 2 of a: k is the same") {
		t.Error(err)
	}
}

// TestNames: whatever a file calls its columns, the contract compiles.
func TestNames(t *testing.T) {
	head := []string{"", "a", "A", "a ", "select", "Größe (cm)", "case", "rowid", "1", "_", "x'; DROP TABLE x; --", `q"uote`, "*/", "value", "key", "end", "日本", strings.Repeat("long", 30), "row_number", "sqlite_x", "rows", "null", "@caller", "then", "index"}
	var quoted []string
	for _, h := range head {
		quoted = append(quoted, `"`+strings.ReplaceAll(h, `"`, `""`)+`"`)
	}
	path := filepath.Join(t.TempDir(), "json_ 'order'\n--.csv")
	if err := os.WriteFile(path, []byte(strings.Join(quoted, ",")+"\n"+strings.Repeat("1,", len(head)-1)+"1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	f := open(t, path, Options{})
	r, o := books(t)
	if _, err := f.Load(context.Background(), r, o); err != nil {
		t.Fatalf("%v\n%s", err, f.Draft.Source())
	}
	seen := map[string]bool{}
	for _, c := range f.Draft.Tables[0].Columns {
		if seen[c.Name] {
			t.Errorf("%s twice", c.Name)
		}
		seen[c.Name] = true
	}
}

// TestNotes: the report says what a table of the file may not mean.
func TestNotes(t *testing.T) {
	for text, want := range map[string]string{
		"id,n\n1,5\n2,n/a\n":         "x.n: n/a is read as no value",
		"id,n\n1,5\n2,#REF!\n":       `x.n: stays TEXT: "#REF!" in line 3 is not a plain number`,
		"id,n\n1,5 kg\n":             `x.n: stays TEXT: "5 kg" in line 2 is not a plain number`,
		"id,n\n1,1.250\n":            "x.n: 1.250 is read as 1.250: its mark does not separate thousands",
		"id;n\n1;1.250,50\n2;3,00\n": "x.n: 1.250,50 is read as 1250.50",
		"id,n\n1,5\n1,6\n":           "x: id is not the key, because in some line it is the same",
		"id, n\n1, 2.50\n":           "",
		"id,zip\n1,01234\n2,80331":   "",
		"id^name\n1^a\n":             "each line is one field; if a character separates several, add --separator C",
		"id,,name\n1,a,b\n":          `x.column_2: the first line calls it "": does it name the columns?`,
		"ann,5\nbob,7\n":             "x: the file has no header",
	} {
		path := filepath.Join(t.TempDir(), "x.csv")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		var notes []string
		for _, n := range open(t, path, Options{}).Draft.Notes {
			notes = append(notes, n.String())
		}
		if got := strings.Join(notes, "\n"); (want == "") != (got == "") || !strings.Contains(got, want) {
			t.Errorf("%q: %s", text, got)
		}
	}
}

// TestDamagedDatabases flips bytes and cuts files. Each file is loaded or refused: nothing panics,
// hangs or writes the file.
func TestDamagedDatabases(t *testing.T) {
	tier.Slow(t)
	var b strings.Builder
	b.WriteString("CREATE TABLE a (id INTEGER PRIMARY KEY, x TEXT UNIQUE, y REAL CHECK (y > 0)); CREATE INDEX ay ON a(y); CREATE VIEW v AS SELECT x FROM a;")
	for i := range 200 {
		fmt.Fprintf(&b, "INSERT INTO a VALUES (%d, 'text %d', %d.5);", i, i, i)
	}
	good, err := os.ReadFile(database(t, b.String()))
	if err != nil {
		t.Fatal(err)
	}
	seed := seed.New(t)
	rnd := rand.New(rand.NewPCG(seed, 3))
	for range 60 {
		bad := append([]byte(nil), good...)
		switch rnd.IntN(3) {
		case 0:
			bad = bad[:rnd.IntN(len(bad))]
		case 1:
			for range 1 + rnd.IntN(20) {
				bad[16+rnd.IntN(len(bad)-16)] ^= byte(1 << rnd.IntN(8))
			}
		case 2: // the first page has the header and the schema
			for range 1 + rnd.IntN(5) {
				bad[16+rnd.IntN(4080)] = byte(rnd.Uint32())
			}
		}
		path := filepath.Join(t.TempDir(), "x.db")
		if err := os.WriteFile(path, bad, 0o600); err != nil {
			t.Fatal(err)
		}
		f, err := Open(context.Background(), path, Options{})
		if err == nil {
			_ = f.Close()
		} else if fault.Of(err) == nil {
			t.Errorf("seed %d: %v", seed, err)
		}
		if beside, _ := filepath.Glob(path + "*"); len(beside) != 1 {
			t.Errorf("written beside the file: %v", beside)
		}
	}
}

// TestHostileDatabases: SQL that would run for hours, or in place of SQLite's own, is refused.
func TestHostileDatabases(t *testing.T) {
	tier.Slow(t)
	double := "CREATE TABLE a (id INTEGER PRIMARY KEY, g0 INT"
	for i := range 17 {
		double += fmt.Sprintf(", g%d AS (g%d + g%d)", i+1, i, i)
	}
	for sql, want := range map[string]string{
		double + ")": "out of memory",
		`CREATE TABLE a (id INTEGER PRIMARY KEY); INSERT INTO a VALUES (1);
ALTER TABLE a ADD COLUMN g AS (instr(hex(zeroblob(2000000)), hex(zeroblob(1000000)) || 1))`: "too big",
		`CREATE TABLE a (id INTEGER PRIMARY KEY);
CREATE VIEW pragma_table_list AS WITH RECURSIVE c(x) AS (SELECT 1 UNION SELECT x + 1 FROM c) SELECT x FROM c`: "pragma_table_list, which is a name of SQLite",
	} {
		if _, err := Open(context.Background(), database(t, sql), Options{}); !fault.Is(err, "AG0122") || !strings.Contains(err.Error(), want) {
			t.Errorf("%.200s: %v", sql, err)
		}
	}
}

// TestHiddenAction: SQLite reads a view up to a NUL. What follows must not come into the contract.
func TestHiddenAction(t *testing.T) {
	path := database(t, `CREATE TABLE a (id INTEGER PRIMARY KEY);
CREATE VIEW v AS SELECT id FROM a --01; CREATE ACTION take() PUBLIC AS BEGIN DELETE FROM a; END
;`)
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(strings.Replace(string(data), "--01;", "--\x00\n;", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	d := open(t, path, Options{}).Draft
	if strings.Contains(d.Source(), "take") || len(d.Notes) != 1 || !strings.Contains(d.Notes[0].Text, "view (v)") {
		t.Errorf("%v\n%s", d.Notes, d.Source())
	}
}

// TestJournals: the importer reads a write-ahead log without changing it, and does not roll back an
// unfinished journal.
func TestJournals(t *testing.T) {
	path := filepath.Join(t.TempDir(), "x.db")
	c, err := sqlite.Open(path, sqlite.Options{WAL: true})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if err := c.Exec("CREATE TABLE a (id INTEGER PRIMARY KEY); INSERT INTO a VALUES (1), (2)"); err != nil {
		t.Fatal(err)
	}
	before, err := os.ReadFile(path + "-wal")
	if err != nil || len(before) == 0 {
		t.Fatal("no log to read", err)
	}
	if f := open(t, path, Options{}); f.Rows() != 2 {
		t.Errorf("%d rows", f.Rows())
	}
	if after, _ := os.ReadFile(path + "-wal"); string(after) != string(before) {
		t.Error("the log was written")
	}
	other := database(t, "CREATE TABLE a (id INTEGER PRIMARY KEY)")
	if err := os.WriteFile(other+"-journal", []byte("\xd9\xd5\x05\xf9\x20\xa1\x63\xd7"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(context.Background(), other, Options{}); !fault.Is(err, "AG0122") {
		t.Error(err)
	}
}

// TestKept checks which parts of a schema dialect 1 has kept, changed and left out, and the reasons.
func TestKept(t *testing.T) {
	tier.Slow(t)
	path := database(t, `
CREATE TABLE Customer (id INTEGER PRIMARY KEY AUTOINCREMENT, "Full Name" TEXT NOT NULL COLLATE NOCASE, credit DECIMAL(10,2) DEFAULT 1.5 CHECK (credit >= 0), boss INTEGER REFERENCES customer(id), CHECK ("Full Name" <> ''));
INSERT INTO Customer VALUES (1, 'Ann', 12.5, 2), (2, 'Bob', 3, NULL);
CREATE TABLE item (sku TEXT PRIMARY KEY, customer INT REFERENCES Customer ON DELETE CASCADE, price REAL CHECK (price < 10.5), twice INT AS (customer * 2), odd AS (price + 0.5), UNIQUE (sku, customer)) WITHOUT ROWID;
INSERT INTO item VALUES ('t', 1, 1.25), ('u', 2, 2);
CREATE TABLE dangling (id INTEGER PRIMARY KEY, customer REFERENCES Customer); INSERT INTO dangling VALUES (1, 99);
CREATE TABLE log (what TEXT DEFAULT 'x', at TEXT DEFAULT CURRENT_TIMESTAMP);
CREATE TABLE a (id INTEGER PRIMARY KEY, b INTEGER REFERENCES b); CREATE TABLE b (id INTEGER PRIMARY KEY, a INTEGER REFERENCES a(id));
INSERT INTO a VALUES (1, 1), (2, 1); INSERT INTO b VALUES (1, 2);
CREATE INDEX item_price ON item(price DESC); CREATE INDEX part ON Customer("Full Name") WHERE boss > 1;
CREATE VIEW dear AS SELECT sku FROM item WHERE price > 2; CREATE VIEW few AS SELECT sku FROM "item" WHERE customer < 5 -- few
; CREATE VIEW fewer AS SELECT * FROM few; CREATE VIEW now AS SELECT datetime('now');
CREATE TRIGGER note AFTER INSERT ON a BEGIN INSERT INTO log(what) VALUES ('a'); END;
CREATE TRIGGER up AFTER UPDATE ON a BEGIN UPDATE b SET a = NULL WHERE a = old.id; END;
CREATE TABLE mixed (k PRIMARY KEY); INSERT INTO mixed VALUES (1), ('1'); CREATE UNIQUE INDEX apart ON mixed(k); CREATE INDEX together ON mixed(k);
CREATE TABLE whole (id INTEGER PRIMARY KEY, w REAL); INSERT INTO whole VALUES (1, 3); CREATE VIEW half AS SELECT w / 2 FROM whole;
CREATE VIRTUAL TABLE ft USING fts5(x);`)
	f := open(t, path, Options{Contract: "kept", Dialect: 1})
	source := f.Draft.Source()
	for _, want := range []string{
		"-- in 1/100", "FOREIGN KEY (boss) REFERENCES customer (id) DEFERRABLE", "FOREIGN KEY (customer) REFERENCES customer (id) ON DELETE CASCADE",
		"UNIQUE (sku, customer)", "row_number INTEGER PRIMARY KEY", "item_price ON item(price DESC)", "VIEW few ", "VIEW fewer ", "CREATE TRIGGER up ", "INDEX together",
	} {
		if !strings.Contains(source, want) {
			t.Errorf("%s is missing", want)
		}
	}
	var notes []string
	for _, n := range f.Draft.Notes {
		notes = append(notes, n.String())
	}
	report := strings.Join(notes, "\n")
	for _, want := range []string{
		"customer.credit: counts in 1/100: 12.5 becomes 1250",
		"whole.w: is INTEGER: all its numbers are whole",
		"item.twice: is a generated column in the file; the draft stores its values",
		"FOREIGN KEY (customer) REFERENCES Customer is left out: violated by rows of the file: 1", "table ft: left out",
		"table mixed: its PRIMARY KEY is left out", "table mixed: UNIQUE (k) is left out",
		"not translated: ", "CHECK (customer, item)", "DEFAULT (customer, log)", "AUTOINCREMENT (customer)", "index (apart, part)", "view (dear, half, now)", "trigger (note)",
	} {
		if !strings.Contains(report, want) {
			t.Errorf("the report does not say: %s", want)
		}
	}
	if t.Failed() {
		t.Logf("%s\n%s", report, source)
	}
	r, o := books(t)
	if _, err := f.Load(context.Background(), r, o); err != nil {
		t.Fatal(err)
	}
	for _, n := range []string{"customer", "item", "a", "b"} {
		for _, table := range f.Draft.Tables {
			if table.Name == n {
				rowsOf(t, r, "kept", table)
			}
		}
	}
}

// FuzzCSV: a CSV is imported as a whole or refused with a code.
func FuzzCSV(f *testing.F) {
	for _, s := range []string{"a,b\n1,2\n", "a;b\n1,5;\"x\"\n", "a\tb\n-0\t0.10\n", "\ufeffa\n\n1\n", "a,a\n9223372036854775807,1e5\n"} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		path := filepath.Join(t.TempDir(), "x.csv")
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
		file, err := Open(context.Background(), path, Options{})
		if err != nil {
			if fault.Of(err) == nil {
				t.Fatal(err)
			}
			return
		}
		defer file.Close()
		r, o := books(t)
		l, err := file.Load(context.Background(), r, o)
		if file.Rows() == 0 && fault.Is(err, "AG0122") {
			return // only a header
		}
		if err != nil || l.Rows != file.Rows() {
			t.Fatalf("%d rows of %d, %v\n%s", l.Rows, file.Rows(), err, file.Draft.Source())
		}
	})
}

// TestDraftIsLaidOut: formatting a draft does not change it.
func TestDraftIsLaidOut(t *testing.T) {
	f := open(t, database(t, `CREATE TABLE a (id INTEGER PRIMARY KEY, "two words" REAL DEFAULT 2.5, t TEXT NOT NULL, CHECK (id > 0)); INSERT INTO a VALUES (1, 0.25, 'x');
CREATE TABLE b (a INTEGER REFERENCES a, blob BLOB); CREATE INDEX i ON b(a); CREATE VIEW v AS SELECT a FROM b;
CREATE TRIGGER tr AFTER DELETE ON a BEGIN UPDATE b SET a = NULL WHERE a = old.id; END;`), Options{})
	source := f.Draft.Source()
	if laid, err := sqlcontract.Format("draft", source); err != nil || laid != source {
		t.Errorf("%v\n%s\n%s", err, source, laid)
	}
}
