package plainmerge_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// versionOf returns the version of the database that some SQL makes.
func versionOf(t *testing.T, sql string) plaindb.Version {
	t.Helper()
	conn := must(sqlite.OpenTemporary())
	defer conn.Close()
	if err := conn.Exec(sql); err != nil {
		t.Fatal(err)
	}

	none := plaindb.Missing("app", prolly.Empty(prolly.NewCache(nil, 1<<20)))
	step, _, err := must(plaindb.Compare(conn, none, nil, plaindb.Parse)).Step()
	if err != nil {
		t.Fatal(err)
	}
	return must(none.After(step, plaindb.Parse))
}

func rowsOf(t *testing.T, v plaindb.Version, query string) string {
	t.Helper()
	conn, _, err := v.Excerpt(query)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	var rows []string
	err = conn.Each(query, func(row *sqlite.Stmt) error {
		var cells []string
		for i := range row.ColumnCount() {
			cells = append(cells, row.ColumnText(i))
		}
		rows = append(rows, strings.Join(cells, "|"))
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(rows, " ")
}

const shop = `CREATE TABLE customer (id INTEGER PRIMARY KEY, name, active); INSERT INTO customer VALUES (1, 'ann', 0), (2, 'ben', 0);
CREATE TABLE card (id INTEGER PRIMARY KEY REFERENCES customer, code);
CREATE TABLE likes (customer REFERENCES customer, what, PRIMARY KEY (customer, what));
CREATE TABLE seen (id INTEGER PRIMARY KEY, name UNIQUE, times);
CREATE TABLE log (who, n); INSERT INTO log VALUES ('a', 0), ('b', 0), ('c', 0);`

func joins(name string) string {
	return fmt.Sprintf("INSERT INTO customer VALUES (3, '%s', 0); INSERT INTO card VALUES (3, 'of %[1]s'); INSERT INTO likes VALUES (3, 'tea');", name)
}

func counts(name string, times int) string {
	return fmt.Sprintf("INSERT INTO seen (name, times) VALUES ('%s', %d);", name, times)
}

func TestMerge(t *testing.T) {
	const families = "SELECT name, code, what FROM customer JOIN card USING (id) JOIN likes ON customer = id ORDER BY id"
	for name, c := range map[string]struct {
		ours, theirs string
		take         plainmerge.Take
		query, want  string
		conflicts    int
		finding      string
	}{
		"two rows with one key are a conflict": {ours: joins("cat"), theirs: joins("dan"), conflicts: 1},
		"keys that consist of a number follow it": {
			ours: joins("cat"), theirs: joins("dan"), take: plainmerge.TakeBoth, query: families, want: "cat|of cat|tea dan|of dan|tea",
		},
		"equal rows with one number are a conflict": {ours: joins("cat"), theirs: joins("cat"), conflicts: 1},
		"a side makes one row of them":              {ours: joins("cat"), theirs: joins("cat"), take: plainmerge.TakeOurs, query: families, want: "cat|of cat|tea"},
		"equal rows of migrations are one row": {
			ours: "CREATE TABLE a (b);" + joins("cat"), theirs: "CREATE TABLE a (b);" + joins("cat"), query: families, want: "cat|of cat|tea",
		},
		"equal rows with one name are one row": {ours: counts("tea", 0), theirs: counts("tea", 0), query: "SELECT count(*) FROM seen", want: "1"},
		"a column without a foreign key has the key that one of them loses": {
			ours: counts("tea", 0), theirs: "INSERT INTO seen VALUES (9100001, 'tea', 0); INSERT INTO log VALUES ('d', 9100001)", finding: "log.n has the key 9100001",
		},
		"their equal counts are a conflict": {ours: counts("tea", 1), theirs: counts("tea", 1), conflicts: 1},
		"equal rows with different children are a conflict": {
			ours: joins("cat"), theirs: joins("cat") + "INSERT INTO likes VALUES (3, 'jam')", conflicts: 1,
		},
		"equal rows without a key are two rows": {
			ours: "INSERT INTO log VALUES ('d', 1)", theirs: "INSERT INTO log VALUES ('d', 1)", query: "SELECT sum(n) FROM log", want: "2",
		},
		"a deletion follows a row that has moved": {
			ours: "DELETE FROM log WHERE who = 'a'; VACUUM", theirs: "DELETE FROM log WHERE who = 'b'", query: "SELECT who FROM log", want: "c",
		},
		"a row that has moved and was edited is still one row": {
			ours: "DELETE FROM log WHERE who = 'a'; UPDATE log SET n = 1 WHERE who = 'c'; VACUUM", theirs: "UPDATE log SET n = 2 WHERE who = 'c'", conflicts: 1,
		},
		"a row that has moved up and was edited is still one row": {
			ours: "UPDATE log SET rowid = 9, n = 1 WHERE who = 'c'", theirs: "UPDATE log SET n = 2 WHERE who = 'c'", take: plainmerge.TakeTheirs,
			query: "SELECT n FROM log WHERE who = 'c'", want: "2",
		},
		"edits of different columns of a row without a key merge": {
			ours: "UPDATE log SET who = 'B' WHERE who = 'b'", theirs: "UPDATE log SET n = 2 WHERE who = 'b'", query: "SELECT * FROM log", want: "a|0 B|2 c|0",
		},
		"they are a conflict if the next row may have taken its place": {
			ours: "DELETE FROM log WHERE who = 'b'; UPDATE log SET who = 'C' WHERE who = 'c'; VACUUM", theirs: "UPDATE log SET n = 2 WHERE who = 'b'", conflicts: 1,
		},
		"an edit follows a renamed column": {
			ours: "ALTER TABLE customer RENAME name TO title", theirs: "UPDATE customer SET name = 'Ann' WHERE id = 1", query: "SELECT title FROM customer", want: "Ann ben",
		},
		"a new flag is no other name for a dropped one": {
			ours: "ALTER TABLE customer DROP active; ALTER TABLE customer ADD admin DEFAULT 0", theirs: "UPDATE customer SET active = 1", finding: "dropped the column customer.active",
		},
		"the rename of a constant last column cannot be told from that": {
			ours: "ALTER TABLE customer RENAME active TO live", theirs: "UPDATE customer SET active = 1", finding: "if it was renamed to live, rename it back",
		},
		"two new names for one column": {
			ours: "ALTER TABLE customer RENAME name TO a", theirs: "ALTER TABLE customer RENAME name TO b", finding: "renamed name to a",
		},
		"a child of a deleted row": {ours: "DELETE FROM customer WHERE id = 2", theirs: "INSERT INTO likes VALUES (2, 'tea')", finding: "row 2 of customer"},
	} {
		t.Run(name, func(t *testing.T) {
			merged := must(plainmerge.Merge(plainmerge.Input{
				Base: versionOf(t, shop), Ours: plainmerge.Side{versionOf(t, shop+c.ours), plainmerge.NoHistory{}}, Theirs: plainmerge.Side{versionOf(t, shop+c.theirs), plainmerge.NoHistory{}},
				Compile: plaindb.Parse, Choose: func(plainmerge.Conflict) plainmerge.Choice { return plainmerge.Choice{Take: c.take} },
			}))

			findings := strings.Join(slices.Concat(merged.Obstacles, merged.Problems, merged.Orphans), "; ")
			if (findings == "") != (c.finding == "") || !strings.Contains(findings, c.finding) {
				t.Fatalf("the findings are %q", findings)
			}
			if len(merged.Conflicts) != c.conflicts {
				t.Fatalf("the conflicts are %+v", merged.Conflicts)
			}
			if c.query == "" {
				return
			}
			if got := rowsOf(t, merged.Version, c.query); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}
