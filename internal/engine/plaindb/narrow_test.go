package plaindb

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// keyKinds has a table for each kind of key, and the key of its row number n. The pages show the deleted rows of the first five.
var keyKinds = []struct{ declaration, key string }{
	{"(k INTEGER PRIMARY KEY, n, v)", "n * 3 - 100"},
	{"(k, n, v)", "n"},
	{"(k TEXT PRIMARY KEY, n, v)", "printf('%04d', n * 7919 % 10007)"},
	{"(v, n, k TEXT, PRIMARY KEY (k, n)) WITHOUT ROWID", "printf('%.*c', n % 7 * 20, 'k')"},
	{"(k BLOB PRIMARY KEY, n, v CHECK (length(v) < 5000), s AS (n + 1) STORED) WITHOUT ROWID", "CAST(n AS BLOB)"},
	{"(k TEXT COLLATE NOCASE PRIMARY KEY, n, v)", "char(65 + n % 26 + n % 2 * 32) || n"},
	{"(k INTEGER, n, v, PRIMARY KEY (k DESC)) WITHOUT ROWID", "n"},
	{"(k REAL PRIMARY KEY, n, v) WITHOUT ROWID", "n / 2.0"},
	{"(k PRIMARY KEY, n, v) WITHOUT ROWID", "CASE n % 4 WHEN 0 THEN n << 30 WHEN 1 THEN -n - 0.5 WHEN 2 THEN n || char(0) ELSE 't' || n END"},
	{"(k TEXT, n, v, PRIMARY KEY (k, k COLLATE NOCASE, n)) WITHOUT ROWID", "n % 5"},
	{"(k INTEGER PRIMARY KEY AUTOINCREMENT, n, v)", "n + 1"},
}

// A trackedDatabase is a database with its last version and its fingerprints.
type trackedDatabase struct {
	t      *testing.T
	conn   *sqlite.Conn
	base   Version
	known  *Fingerprints
	states map[[32]byte]*prolly.Map
	schema map[string]*Schema
}

func newTrackedDatabase(t *testing.T, settings string) *trackedDatabase {
	conn, err := sqlite.OpenTemporary()
	check(t, err)
	t.Cleanup(func() { check(t, conn.Close()) })

	d := &trackedDatabase{t: t, conn: conn, known: DecodeFingerprints("app", nil), states: map[[32]byte]*prolly.Map{}, schema: map[string]*Schema{}}
	d.base = Missing("app", prolly.Empty(prolly.NewCache(nil, 1<<20)))
	check(t, d.conn.Exec("PRAGMA page_size = 512; "+settings))
	return d
}

func (d *trackedDatabase) compile(name, source string) (s *Schema, err error) {
	if d.schema[source] == nil {
		d.schema[source], err = Parse(name, source)
	}
	return d.schema[source], err
}

func (d *trackedDatabase) load(root [32]byte) (*prolly.Map, error) {
	if d.states[root] == nil {
		return nil, fmt.Errorf("no state %x", root)
	}
	return d.states[root], nil
}

// compare uses the fingerprints as another process would find them.
func (d *trackedDatabase) compare(file File) *Comparison {
	data, err := d.known.Encode()
	check(d.t, err)
	d.known = DecodeFingerprints("app", data)

	file.Conn, file.Known, file.Load = d.conn, d.known, d.load
	c, err := CompareFile(file, d.base, d.compile)
	check(d.t, err)
	return c
}

// advance makes the compared rows the base.
func (d *trackedDatabase) advance(c *Comparison) {
	step, _, err := c.Step()
	check(d.t, err)
	d.base, err = d.base.After(step, d.compile)
	check(d.t, err)
	d.states[d.base.Rows.Root()] = d.base.Rows
}

func (d *trackedDatabase) commit(file File) {
	c := d.compare(file)
	d.advance(c)
	check(d.t, c.Learn(d.base))
}

func changesIn(t *testing.T, c *Comparison) []string {
	list := []string{c.New.Source}
	check(t, c.Each(func(r RowChange) error {
		list = append(list, fmt.Sprintf("%q: %q to %q", r.Key, r.Old, r.New))
		return nil
	}))
	return list
}

func insertion(kind, first, count int) string {
	return fmt.Sprintf(`WITH r(n) AS (SELECT %d UNION ALL SELECT n + 1 FROM r LIMIT %d)
		INSERT OR REPLACE INTO t%d (k, n, v) SELECT %s, n, printf('%%.*c', iif(n %% 40, 9, 1500), 'v') FROM r`, first, count, kind, keyKinds[kind].key)
}

var newColumns = []string{
	"", "TEXT DEFAULT 'a''b'", "INTEGER NOT NULL DEFAULT -7", "DEFAULT (true)", "REAL DEFAULT 2", "DATE DEFAULT '2020-01-01'", "INTEGER DEFAULT '5'",
	"TEXT DEFAULT 1.50", "DEFAULT x'00'", "TEXT DEFAULT false", "DEFAULT 0x10", "DEFAULT -'1'", "AS (n)",
}

// randomChange returns SQL that changes the table of a kind. id is different in each call.
func randomChange(r *rand.Rand, kind, id int) string {
	table, n := fmt.Sprint("t", kind), r.IntN(400)
	rows := fmt.Sprintf(" WHERE n BETWEEN %d AND %d", n, n+[]int{0, 0, 3, 40}[r.IntN(4)])
	switch r.IntN(22) {
	case 0, 1, 2, 3:
		return insertion(kind, n, 1+r.IntN(30))
	case 4, 5, 6, 7:
		return "DELETE FROM " + table + rows
	case 8, 9: // only the end of an overflow chain changes
		return fmt.Sprintf("UPDATE %s SET v = substr(v, 1, length(v) - 1) || '%d' WHERE n = %d", table, id%10, n/40*40)
	case 10:
		return fmt.Sprintf("UPDATE %s SET v = zeroblob(%d) WHERE n = %d", table, r.IntN(3000), n)
	case 11: // the number of rows stays
		return fmt.Sprintf("DELETE FROM %s WHERE n = %d; %s", table, n, insertion(kind, 400+id, 1))
	case 12:
		return "VACUUM"
	case 13:
		return "PRAGMA incremental_vacuum(5)"
	case 14:
		return fmt.Sprintf("ALTER TABLE %s ADD COLUMN c%d %s", table, id, newColumns[r.IntN(len(newColumns))])
	case 15:
		return fmt.Sprintf("CREATE INDEX i%d ON %s (n)", id, table)
	case 16:
		return fmt.Sprintf("DROP TABLE %s; CREATE TABLE %[1]s %s; %s", table, keyKinds[kind].declaration, insertion(kind, 0, 400))
	case 17:
		if kind == 2 && r.IntN(3) == 0 {
			return "UPDATE t2 SET k = NULL" + rows
		}
		return "ANALYZE " + table
	}
	return fmt.Sprintf("UPDATE %s SET v = %d%s", table, id, rows)
}

func TestPagesShowTheSameChangesAsAllRows(t *testing.T) {
	tier.Slow(t)
	r := rand.New(rand.NewPCG(seed.New(t), 0))
	narrowed := 0
	for kind := range keyKinds {
		d := newTrackedDatabase(t, fmt.Sprint("PRAGMA auto_vacuum = ", r.IntN(3)))
		check(t, d.conn.Exec(fmt.Sprintf("CREATE TABLE t%d %s; %s", kind, keyKinds[kind].declaration, insertion(kind, 0, 400))))
		d.commit(File{})

		var history []string
		versions := []Version{d.base}
		for id := range 25 {
			history = append(history, randomChange(r, kind, id))
			check(t, d.conn.Exec(history[id]))

			fast := d.compare(File{})
			full, err := Compare(d.conn, d.base, nil, d.compile)
			check(t, err)
			if got, want := changesIn(t, fast), changesIn(t, full); !slices.Equal(got, want) {
				t.Fatalf("%s after\n%s\n got %q\nwant %q", keyKinds[kind].declaration, strings.Join(history, "\n"), got, want)
			}
			if keys, _ := fast.changedKeys(fast.New.Tables[0]); len(keys) > 0 {
				narrowed++
			}

			switch r.IntN(10) {
			case 0: // the changes stay uncommitted
			case 1: // the process ends before it has stored the fingerprints
				d.advance(fast)
				continue
			case 2: // commits are dropped
				d.base = versions[r.IntN(len(versions))]
			case 3:
				d.advance(fast)
				check(t, fast.Learn(d.base))
				d.write(versions[r.IntN(len(versions))])
				continue
			default:
				d.advance(fast)
				versions = append(versions, d.base)
			}
			check(t, fast.Learn(d.base))
		}
	}
	if narrowed < 2*len(keyKinds) {
		t.Errorf("the pages have shown the changes only %d times", narrowed)
	}
}

// write changes the database to another version, and checks that it has exactly that.
func (d *trackedDatabase) write(to Version) {
	w, err := NewWriter(d.conn)
	check(d.t, err)
	check(d.t, d.conn.Exec("BEGIN"))
	check(d.t, w.Update(d.base, to))
	w.Release()
	check(d.t, d.known.NoteWritten(d.conn, d.base, to))
	check(d.t, d.conn.Exec("COMMIT"))
	d.base = to

	full, err := Compare(d.conn, to, nil, d.compile)
	check(d.t, err)
	if hasWork, err := full.HasWork(); err != nil || hasWork {
		d.t.Fatalf("a written database differs: %q, %v", changesIn(d.t, full), err)
	}
}

func TestASmallChangeReadsFewRows(t *testing.T) {
	tier.Slow(t)
	const rows, few = 3000, 400
	for kind := range 5 {
		d := newTrackedDatabase(t, "")
		check(t, d.conn.Exec(fmt.Sprintf("CREATE TABLE t%d %s; %s", kind, keyKinds[kind].declaration, insertion(kind, 0, rows))))
		d.commit(File{Stamp: "first"})

		noCopy := func() (*sqlite.Conn, error) { return nil, fmt.Errorf("t%d is copied", kind) }
		if c := d.compare(File{Stamp: "first", Copy: noCopy}); c.survey.pages.Reads > 1 || c.survey.spent > 0 {
			t.Errorf("untouched t%d: %d pages and %d rows are read", kind, c.survey.pages.Reads, c.survey.spent)
		}

		first := d.base
		changes := []string{"UPDATE t%d SET v = 1 WHERE n = 7", "DELETE FROM t%d WHERE n IN (0, 1500, 2999)"}
		if len(first.Tables[0].formulas) == 0 { // after a change of the schema, formulas are checked in all rows
			changes = append(changes, "ALTER TABLE t%d ADD COLUMN c TEXT DEFAULT 'a'")
		}
		for _, sql := range changes {
			check(t, d.conn.Exec(fmt.Sprintf(sql, kind)))
			if c := d.compare(File{Copy: noCopy}); c.survey.spent > few {
				t.Errorf("%s: %d rows of t%d are read", sql, c.survey.spent, kind)
			}
			d.commit(File{})
		}

		d.write(first)
		if c := d.compare(File{Copy: noCopy}); c.survey.spent > 0 {
			t.Errorf("written t%d: %d rows are read", kind, c.survey.spent)
		}
	}
}

func TestValuesOfAHiddenColumnComeBack(t *testing.T) {
	d := newTrackedDatabase(t, "")
	check(t, d.conn.Exec("CREATE TABLE t0 "+keyKinds[0].declaration+"; "+insertion(0, 0, 400)+"; BEGIN"))
	objects, err := d.conn.Schema()
	check(t, err)
	objects[0].SQL = "CREATE TABLE t0 (k INTEGER PRIMARY KEY, n)"
	check(t, d.conn.SetSchema(objects))
	d.commit(File{})

	check(t, d.conn.Exec("ALTER TABLE t0 ADD COLUMN other"))
	if got := len(changesIn(t, d.compare(File{}))) - 1; got != 400 {
		t.Errorf("%d rows have changed", got)
	}
}

func TestAMismatchInAChangedRowIsFound(t *testing.T) {
	d := newTrackedDatabase(t, "PRAGMA ignore_check_constraints = ON")
	check(t, d.conn.Exec("CREATE TABLE t4 "+keyKinds[4].declaration+"; "+insertion(4, 0, 400)))
	d.commit(File{})

	check(t, d.conn.Exec("UPDATE t4 SET v = zeroblob(6000) WHERE n = 7"))
	found, err := d.compare(File{}).Mismatches()
	if err != nil || len(found) != 1 {
		t.Errorf("got %v, %v", found, err)
	}
}
