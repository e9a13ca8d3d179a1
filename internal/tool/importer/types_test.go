package importer

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
)

// csvOf writes a file for the contract and table called file.
func csvOf(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file.csv")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// query returns the rows of a query, with blanks between values and | between rows.
func query(t *testing.T, r *repo.Repository, sql string) string {
	t.Helper()
	rows, err := r.Query(context.Background(), "", sql)
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	var list []string
	for rows.Next() {
		list = append(list, strings.TrimSpace(fmt.Sprintln(rows.Values()...)))
	}
	if err := rows.Err(); err != nil {
		t.Fatal(err)
	}
	return strings.Join(list, "|")
}

// loadTwice loads a file, and checks that a second import finds all its rows.
func loadTwice(t *testing.T, r *repo.Repository, o LoadOptions, path string) *File {
	t.Helper()
	f := open(t, path, Options{})
	if _, err := f.Load(context.Background(), r, o); err != nil {
		t.Fatalf("%v\n%s", err, f.Draft.Source())
	}
	if l, err := open(t, path, Options{}).Load(context.Background(), r, o); err != nil || l.Repeated != f.Rows() || l.Deployed != 0 {
		t.Fatalf("the second import: %+v, %v", l, err)
	}
	return f
}

func TestValuesChooseTheirType(t *testing.T) {
	const id = "0a1b2c3d-0000-4000-8000-00000000000f"
	columns := []struct{ name, first, second, typ, stored string }{
		{"amount", "12.50", "-3", "DECIMAL(18,2)", "12.50|-3.00"},
		{"comma", "12,50", "1,05", "DECIMAL(18,2)", "12.50|1.05"},
		{"zero", "-0.00", "1.25", "DECIMAL(18,2)", "0.00|1.25"},
		{"large", "123456789012345678901234567890", "0.01", "DECIMAL(38,2)", "123456789012345678901234567890.00|0.01"},
		{"uneven", "12.50", "7.5", "DECIMAL", "12.50|7.5"},
		{"day", "2024-02-29", "", "DATE", "2024-02-29|<nil>"},
		{"local", "2026-01-02T10:00", "2026-01-02 10:00:01.250", "TIMESTAMP", "2026-01-02 10:00:00|2026-01-02 10:00:01.25"},
		{"zoned", "2026-01-02T10:00:00Z", "2026-01-02 01:00:00+02:00", "TIMESTAMPTZ", "2026-01-02 10:00:00+00|2026-01-01 23:00:00+00"},
		{"paid", "TRUE", "false", "BOOLEAN", "true|false"},
		{"token", strings.ToUpper(id), "", "UUID", id + "|<nil>"},
		{name: "version", first: "1.9", second: "1.10"},
		{name: "agent", first: "007", second: "1.5"},
		{name: "phone", first: "+4930123", second: "+4930124"},
		{name: "card", first: "12345678901234567890", second: "1"},
		{"thousands", "1,234,000", "999", "INTEGER", "1234000|999"},
		{name: "points", first: "1.23", second: "12,50"},
		{name: "endless", first: "0." + strings.Repeat("3", 39), second: "1"},
		{"american", "01/02/2026", "02/13/2026", "DATE", "2026-01-02|2026-02-13"},
		{name: "no_day", first: "2026-01-31", second: "2026-02-31"},
		{name: "some_zones", first: "2026-01-02 10:00", second: "2026-01-02 10:00Z"},
		{name: "nanoseconds", first: "2026-01-02 10:00:00.123456789", second: "2026-01-02 10:00:00"},
		{name: "answer", first: "true", second: "1"},
	}
	lines := []string{"id", "1", "2"}
	for _, c := range columns {
		lines[0], lines[1], lines[2] = lines[0]+"\t"+c.name, lines[1]+"\t"+c.first, lines[2]+"\t"+c.second
	}
	r, o := books(t)
	f := loadTwice(t, r, o, csvOf(t, strings.Join(lines, "\n")))
	for i, c := range columns {
		if c.typ == "" {
			c.typ, c.stored = "TEXT", c.first+"|"+c.second
		}
		typ, stored := f.Draft.Tables[0].Columns[i+1].Type, query(t, r, "SELECT "+c.name+" FROM file.file ORDER BY id")
		if typ != c.typ || stored != c.stored {
			t.Errorf("%s is %s with %s, want %s with %s", c.name, typ, stored, c.typ, c.stored)
		}
	}
	if notes := fmt.Sprint(f.Draft.Notes); !strings.Contains(notes, `"2026-02-31" is not a valid DATE`) {
		t.Error(notes)
	}
}

func TestDeclaredTypesStay(t *testing.T) {
	r, o := books(t)
	f := loadTwice(t, r, o, database(t, `
CREATE TABLE t (id INTEGER PRIMARY KEY, price NUMERIC(10, 2), fine DECIMAL(4,1), w REAL, ok BOOLEAN, day DATE, at DATETIME, name NVARCHAR(5),
  long VARCHAR(2), due DATE, doc JSON, exact TEXT DECIMAL(30,2), words TEXT, never NUMERIC(8,3),
  cents INTEGER -- in 1/100
);
INSERT INTO t VALUES (1, 4.5, 1.005, 0.1 + 0.2, 1, '2026-01-02 00:00:00', '2026-01-02', 'Zoë', 'ab  ', 'next week', '{"a": 1.10}',
  '1234567890123456789012.34', '2026-01-02', NULL, 1250);`))
	var types []string
	for _, c := range f.Draft.Tables[0].Columns {
		types = append(types, c.Type)
	}
	if got, want := strings.Join(types, " "), "INTEGER DECIMAL(10,2) DECIMAL(6,3) REAL BOOLEAN DATE TIMESTAMP VARCHAR(5) TEXT TEXT JSON DECIMAL(30,2) TEXT DECIMAL(8,3) DECIMAL(18,2)"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	want := `1 4.50 1.005 0.30000000000000004 true 2026-01-02 2026-01-02 00:00:00 Zoë ab   next week {"a": 1.10} 1234567890123456789012.34 2026-01-02 <nil> 12.50`
	if got := query(t, r, "SELECT * FROM file.t"); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if notes := fmt.Sprint(f.Draft.Notes); !strings.Contains(notes, `t.due: is TEXT: the declared DATE cannot hold "next week"`) {
		t.Error(notes)
	}
}

func TestDumpsKeepTheirTypes(t *testing.T) {
	for file, want := range map[string][2]string{
		"postgresql.sql": {"id INTEGER GENERATED BY DEFAULT AS IDENTITY|name VARCHAR(80)|vip BOOLEAN|born DATE|tags TEXT|uid UUID|amount DECIMAL(10,2)|" +
			"at TIMESTAMPTZ|state TEXT|meta JSONB|w REAL|n DECIMAL,|nan TEXT", `12.50 2026-01-02 10:00:00+00 {"a": 1} 1.5e-07`},
		"dolt.sql": {"id INTEGER GENERATED BY DEFAULT AS IDENTITY|vip BOOLEAN|at TIMESTAMP,|meta JSON,|key DECIMAL(38,0)|y INTEGER|neg DECIMAL(8,3)", `12.50 2026-01-02 10:00:00 {"a":1} 1.5e-07`},
	} {
		r, o := books(t)
		path := filepath.Join("testdata", file)
		f := loadTwice(t, r, o, path)
		schema := strings.Join(strings.Fields(f.Draft.Schema()), " ")
		for part := range strings.SplitSeq(want[0], "|") {
			if !strings.Contains(schema, part) {
				t.Errorf("%s is not in %s", part, schema)
			}
		}
		if got := query(t, r, "SELECT amount, at, meta, w FROM "+f.Draft.Contract+".orders WHERE customer = 1 AND line = 1"); got != want[1] {
			t.Errorf("%s: %s", file, got)
		}
	}
}

func TestLaterFilesWidenColumns(t *testing.T) {
	r, o := books(t)
	for _, c := range []struct{ row, note, stored string }{
		{"1,12.5,3", "", "12.5 3"},
		{"2,7.00,4.0", "", "12.5 3|7.0 4"},
		{"3,7.25,0.5", "file.n: is widened from INTEGER to DECIMAL(20,1), because line 2 of file.csv has 0.5", "12.50 3.0|7.00 4.0|7.25 0.5"},
		{"4,1234567890123456789012,1", "from DECIMAL(19,2) to DECIMAL(38,2)", "12.50 3.0|7.00 4.0|7.25 0.5|1234567890123456789012.00 1.0"},
	} {
		f := loadTwice(t, r, o, csvOf(t, "id,amount,n\n"+c.row))
		if notes := fmt.Sprint(f.Draft.Notes); !strings.Contains(notes, c.note) || (c.note == "") != (f.Change == nil) {
			t.Errorf("%s: %s", c.row, notes)
		}
		if got := query(t, r, "SELECT amount, n FROM file.file ORDER BY id"); got != c.stored {
			t.Errorf("%s: %s", c.row, got)
		}
	}
	if _, err := r.Call(context.Background(), o.Key, repo.Call{Contract: "file", Action: "change_file", Args: map[string]any{"id": 1, "amount": "0.75", "n": "1.5"}}); err != nil {
		t.Fatal(err)
	}
	if got := query(t, r, "SELECT amount, n FROM file.file WHERE id = 1"); got != "0.75 1.5" {
		t.Errorf("the actions were not widened: %s", got)
	}
	if _, err := r.Call(context.Background(), o.Key, repo.Call{Contract: "file", Action: "add_file", Args: map[string]any{"id": 9, "amount": "0.755"}}); err == nil {
		t.Error("add_file has rounded an amount")
	}
	if _, err := r.Verify(context.Background(), audit.Options{Full: true}); err != nil {
		t.Error(err)
	}
}

func TestLongValue(t *testing.T) {
	tier.Slow(t)
	r, o := books(t)
	loadTwice(t, r, o, csvOf(t, "id,amount,text\n1,1.50,"+strings.Repeat("x", 2<<20)))
	if got := query(t, r, "SELECT length(text) FROM file.file"); got != "2097152" {
		t.Error(got)
	}
}

func TestValueThatDoesNotFitIsNamed(t *testing.T) {
	ctx := context.Background()
	const first = "id\tamount\tat\tname\n1\t1.50\t2026-01-02 10:00\ta\n"
	r, o := books(t)
	source := strings.Replace(open(t, csvOf(t, first), Options{}).Draft.Source(), "TEXT\n", "VARCHAR(2)\n", 1) + "OWNER MAY NOT (DEPLOY);\n"
	if _, err := r.Deploy(ctx, o.Key, "", "file", source); err != nil {
		t.Fatal(err)
	}
	for row, want := range map[string]string{
		"2\t1.005\t\t":               `line 3 of file.csv: file.amount is DECIMAL(18,2), which cannot hold "1.005", and the import cannot widen it`,
		"2\tmuch\t\t":                `line 3 of file.csv: file.amount is DECIMAL(18,2), which cannot hold "much"`,
		"2\t1,20\t\t":                "some of its numbers have a decimal point, others a comma",
		"2.5\t\t\t":                  `file.id is INTEGER, which cannot hold "2.5"`,
		"002\t\t\t":                  `file.id is INTEGER, which cannot hold "002"`,
		"2\t\t2026-01-02 10:00Z\t":   `file.at is TIMESTAMP, which cannot hold "2026-01-02 10:00Z"`,
		"2\t\t2026-01-02 10:00\ta  ": `file.name is VARCHAR(2), which cannot hold "a  "`,
	} {
		_, err := open(t, csvOf(t, first+row), Options{}).Load(ctx, r, o)
		if !fault.Is(err, fault.ImportMismatch) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", row, err)
		}
	}
	if got := query(t, r, "SELECT count(*) FROM file.file"); got != "0" {
		t.Errorf("%s rows were written", got)
	}
}
