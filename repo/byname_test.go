package repo_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
)

// A MIGRATION may give a table other columns, another order or another key. Diffs and
// history go by the names of columns, whatever the stored bytes are.
func TestHistoryGoesByNames(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const filled = "(id INTEGER, debit INTEGER, credit INTEGER, PRIMARY KEY (id))"
	const wide = "(year INTEGER, id INTEGER, sum INTEGER, PRIMARY KEY (year, id))"
	for _, c := range []struct {
		name, old, new, copy string
		diff, history, blame string // rows since the deploy, newest first; who wrote the row last
	}{
		{"columns change their names", filled, "(id INTEGER, credit INTEGER, debit INTEGER, PRIMARY KEY (id))", "(id, credit, debit) SELECT id, debit, credit FROM old.entry",
			"id=1 credit 20→10 debit 10→20", `update {"id":1,"debit":10,"credit":20} {"id":1,"credit":10,"debit":20}`, "deploy"},
		{"a column moves with its value", filled, "(id INTEGER, credit INTEGER, debit INTEGER, PRIMARY KEY (id))", "(id, credit, debit) SELECT id, credit, debit FROM old.entry",
			"", "", "put"},
		{"a column comes between", filled, "(id INTEGER, debit INTEGER, fee INTEGER DEFAULT 0, credit INTEGER, PRIMARY KEY (id))", "(id, debit, credit) SELECT id, debit, credit FROM old.entry",
			"", "", "put"},
		{"a column comes with values", filled, "(id INTEGER, fee INTEGER, debit INTEGER, credit INTEGER, PRIMARY KEY (id))", "SELECT id, 5, debit, credit FROM old.entry",
			"id=1 fee <nil>→5", `update {"id":1,"debit":10,"credit":20} {"id":1,"fee":5,"debit":10,"credit":20}`, "deploy"},
		{"a column goes", filled, "(id INTEGER, credit INTEGER, PRIMARY KEY (id))", "SELECT id, credit FROM old.entry",
			"id=1 debit 10→<nil>", `update {"id":1,"debit":10,"credit":20} {"id":1,"credit":20}`, "deploy"},
		{"a key changes its order", wide, "(year INTEGER, id INTEGER, sum INTEGER, PRIMARY KEY (id, year))", "SELECT * FROM old.entry",
			"", "", "put"},
		{"a key changes its order and the row its value", wide, "(year INTEGER, id INTEGER, sum INTEGER, PRIMARY KEY (id, year))", "SELECT year, id, sum + 1 FROM old.entry",
			"id=10 year=1 sum 20→21", `update {"year":1,"id":10,"sum":20} {"id":10,"year":1,"sum":21}`, "deploy"},
		{"a key changes its name", filled, "(number INTEGER, debit INTEGER, credit INTEGER, PRIMARY KEY (number))", "SELECT * FROM old.entry",
			"id=1 gone | number=1 new", `insert  {"number":1,"debit":10,"credit":20} | delete {"id":1,"debit":10,"credit":20} `, "deploy"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := begin(t, fixed(3))
			put := "CREATE ACTION put() PUBLIC AS BEGIN INSERT INTO entry VALUES (1, 10, 20); END;\n"
			s.deploy("", "books", "DIALECT 1;\nCREATE TABLE entry "+c.old+";\n"+put)
			s.call("", "books", "put", args{})
			s.deploy("", "books", "DIALECT 1;\nCREATE TABLE entry "+c.new+";\nMIGRATION FROM 1 AS BEGIN INSERT INTO entry "+c.copy+"; END;\n")
			var list []string
			if err := s.Ledger().Diff(ctx, "main~1", "main", func(d ledger.RowDiff) error { list = append(list, byName(d)); return nil }); err != nil {
				t.Fatal(err)
			}
			if got := strings.Join(list, " | "); got != c.diff {
				t.Errorf("diff %q, want %q", got, c.diff)
			}
			head, err := s.Ledger().Resolve("")
			if err != nil {
				t.Fatal(err)
			}
			info, err := s.ChangesAt(head, 0)
			if err != nil {
				t.Fatal(err)
			}
			list = nil
			for _, d := range info {
				list = append(list, byName(d))
			}
			if got := strings.Join(list, " | "); got != c.diff {
				t.Errorf("changes of the deploy %q, want %q", got, c.diff)
			}
			const row = "op || ' ' || coalesce(old, '') || ' ' || coalesce(new, '')"
			if got := strings.Join(s.lines("", "SELECT "+row+" FROM history('books.entry') WHERE number = 3"), " | "); got != c.history {
				t.Errorf("history %q, want %q", got, c.history)
			}
			if n := s.lines("", "SELECT count(*) FROM diff('books.entry', 'main~1')")[0]; n != fmt.Sprint(strings.Count(c.diff, "|")+min(1, len(c.diff))) {
				t.Errorf("diff() has %s rows", n)
			}
			if got := s.lines("", "SELECT coalesce(t.action, t.kind) FROM blame('books.entry') JOIN txs() t USING (tx)"); fmt.Sprint(got) != "["+c.blame+"]" {
				t.Errorf("blame %v, want %s", got, c.blame)
			}
			s.verify()
		})
	}
}

// The key that is asked for is that of today; older rows are found by its names.
func TestHistoryOfAKeyInAnotherOrder(t *testing.T) {
	s := begin(t, fixed(4))
	s.deploy("", "books", `DIALECT 1;
CREATE TABLE entry (year INTEGER, id INTEGER, sum INTEGER, PRIMARY KEY (year, id));
CREATE ACTION put(:year INTEGER, :id INTEGER) PUBLIC AS BEGIN INSERT INTO entry VALUES (:year, :id, 7); END;`)
	s.call("", "books", "put", args{"year": int64(1), "id": int64(2)})
	s.call("", "books", "put", args{"year": int64(2), "id": int64(1)})
	s.deploy("", "books", `DIALECT 1;
CREATE TABLE entry (year INTEGER, id INTEGER, sum INTEGER, PRIMARY KEY (id, year));
MIGRATION FROM 1 AS BEGIN INSERT INTO entry SELECT * FROM old.entry; END;`)
	s.same("by the whole key", s.lines("", "SELECT number, new FROM history('books.entry', 2, 1)"), []string{`2 {"year":1,"id":2,"sum":7}`})
	s.same("by its first column", s.lines("", "SELECT number FROM history('books.entry', 1)"), []string{"3"})
	s.same("blame", s.lines("", "SELECT key, number FROM blame('books.entry', 2)"), []string{`{"id":2,"year":1} 2`})
}

// byName is "id=1 debit 10→20", or that a row is gone or new.
func byName(d ledger.RowDiff) string {
	var parts []string
	for i := range d.Key {
		parts = append(parts, fmt.Sprintf("%s=%v", d.Columns[i], d.Key[i]))
	}
	switch {
	case d.New == nil:
		return strings.Join(append(parts, "gone"), " ")
	case d.Old == nil:
		return strings.Join(append(parts, "new"), " ")
	}
	for i := len(d.Key); i < len(d.Columns); i++ {
		if d.Old[i] != d.New[i] {
			parts = append(parts, fmt.Sprintf("%s %v→%v", d.Columns[i], d.Old[i], d.New[i]))
		}
	}
	return strings.Join(parts, " ")
}
