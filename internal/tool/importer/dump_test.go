package importer

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// The files in testdata are what pg_dump 15 and dolt dump 2.3 wrote.
func dumped(t testing.TB, name string) []byte {
	data, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func openBytes(t *testing.T, data []byte, o Options) (*File, error) {
	path := filepath.Join(t.TempDir(), "shop.sql")
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := Open(context.Background(), path, o)
	if err == nil {
		t.Cleanup(func() { _ = f.Close() })
	}
	return f, err
}

// TestRealDumps compares the rows in a contract of dialect 1 with those that were put into the databases.
func TestRealDumps(t *testing.T) {
	tier.Slow(t)
	type rows = [][]any
	const note = "two\nlines \"q\" \\ x"
	postgres := map[string]rows{
		"audit_log": {{1, "a"}, {2, nil}, {3, ""}},
		"customer":  {{1, "Abt, Anna", "01234", 1, note, "1980-01-02", "{a,b}", nil}, {2, "Bob", "99999", 0, "", nil, nil, nil}, {3, "Zoë", nil, 0, nil, nil, nil, nil}},
		"orders": {
			{1, 1, 1250, "2026-01-02 10:00:00+00", "open", `{"a": 1}`, []byte{0, 0xff, 0x10}, 15},
			{1, 2, 99, nil, "paid", nil, nil, 225000000}, {2, 1, 12000, nil, nil, nil, []byte{}, nil},
		},
		"odd_name": {{-1, 25, "1.50", -30, nil, `\N`, 1<<63 - 1}, {1<<63 - 1, 15, "NaN", 11, "{1,2}", "a'b\tc\rd;\n\\.\n", nil}},
	}
	dolt := map[string]rows{
		"customer": {{1, "Abt, Anna", "01234", 1, note, "1980-01-02"}, {2, "Bob", "99999", 0, "", nil}, {3, "Zoë", nil, 0, nil, nil}},
		"orders": {
			{1, 1, 1250, "2026-01-02 10:00:00", "open", `{"a":1}`, []byte{0, 0xff, 0x10}, 15},
			{1, 2, 99, nil, "paid", nil, nil, 225000000}, {2, 1, 12000, nil, nil, nil, []byte{}, nil},
		},
		"odd_name": {{"1", []byte{}, nil, nil, -30, "NULL", nil}, {"18446744073709551615", []byte{0, 0xff}, "a,b", 2020, 11, "a'b\tc\rd\x1ae%_\\%;", -500}},
	}
	keys := "PRIMARY KEY (customer, line)|UNIQUE (name)|FOREIGN KEY (customer) REFERENCES customer (id)|CHECK (orders)|"
	for _, c := range []struct {
		file, lineEnd string
		tables        int
		want          map[string]rows // other tables are empty
		has           string
	}{
		{"postgresql.sql", "\n", 5, postgres, keys + "ON DELETE CASCADE|ON orders (at)|amount INTEGER -- in 1/100|function (f, g, h)|trigger (t)|view (big)|" +
			"index (customer_lower_idx, customer_zip_idx)|IDENTITY (empty_one)|generated column (Odd \"name.g)|shop.sql shows their SQL"},
		{"postgresql.sql", "\r\n", 5, postgres, keys},
		{"postgresql_inserts.sql", "\n", 4, postgres, keys},
		{"dolt.sql", "\n", 4, dolt, keys + "AUTO_INCREMENT (customer)|KEY (odd name)|views, triggers and procedures (from line"},
	} {
		t.Run(c.file, func(t *testing.T) {
			f, err := openBytes(t, bytes.ReplaceAll(dumped(t, c.file), []byte("\n"), []byte(c.lineEnd)), Options{Dialect: 1})
			if err != nil {
				t.Fatal(err)
			}
			text := f.Draft.Schema() + fmt.Sprint(f.Draft.Notes)
			for part := range strings.SplitSeq(c.has, "|") {
				if !strings.Contains(text, part) || len(f.Draft.Tables) != c.tables {
					t.Errorf("want %d tables and %s in\n%s", c.tables, part, text)
				}
			}
			r, o := books(t)
			if _, err := f.Load(context.Background(), r, o); err != nil {
				t.Fatal(err)
			}
			for _, table := range f.Draft.Tables {
				if got, want := fmt.Sprintf("%#v", rowsOf(t, r, "shop", table)), fmt.Sprintf("%#v", c.want[table.Name]); got != want {
					t.Errorf("%s has\n%s, want\n%s", table.Name, got, want)
				}
			}
		})
	}
}

// TestCutDumps: no beginning of a dump of PostgreSQL passes for the whole one.
func TestCutDumps(t *testing.T) {
	tier.Slow(t)
	data := dumped(t, "postgresql.sql")
	for n := 40; n < bytes.Index(data, []byte("dump complete")); n += 23 {
		if _, err := openBytes(t, data[:n], Options{}); !fault.Is(err, "AG0122") || !strings.Contains(err.Error(), "the end of the dump is missing") {
			t.Fatalf("%d bytes: %v", n, err)
		}
	}
	if _, err := openBytes(t, bytes.TrimSpace(data), Options{}); err != nil {
		t.Errorf("a dump without its last line end: %v", err)
	}
}

func TestRefusedDumps(t *testing.T) {
	tier.Slow(t)
	for _, c := range [][4]string{
		{"postgresql.sql", "--\n", "-- \n", "line ends were changed"},
		{"postgresql.sql", "'UTF8'", "'LATIN1'", "not in UTF-8"},
		{"postgresql.sql", "\tBob\t99999", "\tBob", "a row of customer: it has 7 values for 8 columns"},
		{"postgresql.sql", "\n2\tBob", "\n1\tBob", "a row of customer: UNIQUE"},
		{"postgresql.sql", "\tBob\t", "\t" + strings.Repeat("x", limitsOf(1).read+1) + "\t", "name is too long"},
		{"postgresql.sql", "CREATE TABLE audit.log", "CREATE TABLE audit.other", "not its CREATE TABLE"},
		{"postgresql.sql", "what text\n)", "what text\n) INHERITS (public.customer)", "inherits"},
		{"postgresql.sql", "COPY public.customer", "COPY\u00a0public.customer", "no statement begins with"},
		{"postgresql.sql", "what text\n)", "what text,\n)", "the definition of table audit.log cannot be read"},
		{"dolt.sql", "`y` year", "`y` bit(3)", "odd name.y is BIT"},
		{"dolt.sql", "'Bob'", "upper('Bob')", "plain value"},
		{"dolt.sql", "DROP TABLE IF EXISTS `orders`", "DELETE FROM `customer`", "not expected in a dump"},
	} {
		data := bytes.Replace(dumped(t, c[0]), []byte(c[1]), []byte(c[2]), 1)
		if _, err := openBytes(t, data, Options{Dialect: 1}); !fault.Is(err, "AG0122") || !strings.Contains(err.Error(), c[3]) {
			t.Errorf("want %q, got %v", c[3], err)
		}
		if strings.HasPrefix(c[1], "\t") { // the other tables can be imported
			if f, err := openBytes(t, data, Options{Tables: []string{"audit.log"}}); err != nil || f.Rows() != 3 {
				t.Errorf("%s, with another table: %v", c[3], err)
			}
		}
	}
}

// FuzzDump: a dump gives a draft, or is refused with a code.
func FuzzDump(f *testing.F) {
	f.Add(dumped(f, "postgresql.sql"))
	f.Add(dumped(f, "postgresql_inserts.sql"))
	f.Add(dumped(f, "dolt.sql"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if _, err := openBytes(t, data, Options{}); err != nil && fault.Of(err) == nil {
			t.Fatal(err)
		}
	})
}
