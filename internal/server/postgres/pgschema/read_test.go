package pgschema

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func describe(t *testing.T, source string) *Schema {
	t.Helper()
	c, err := sqlcontract.Compile("shop", source)
	if err != nil {
		t.Fatal(err)
	}
	return must(Of(c))
}

// outline lists what a client sees of a schema.
func outline(s *Schema) (lines []string) {
	add := func(words ...any) { lines = append(lines, strings.Join(strings.Fields(fmt.Sprintln(words...)), " ")) }
	for _, t := range s.Tables {
		for _, c := range t.visible() {
			add(t.Name+"."+c.Name, c.Type, t.Defaults[c.Name])
		}
		for _, k := range t.Constraints {
			add(k.Name, k.Columns, k.Check, k.Parent, commas(k.ParentColumns), k.OnDelete)
		}
		for _, x := range t.Indexes {
			if x.stored != "" {
				add(x.Name, x.columns, x.Where, x.Method)
			}
		}
	}
	for _, q := range s.Sequences {
		add(q.Name, q.Start)
	}
	return lines
}

func TestOf(t *testing.T) {
	for source, want := range map[string]string{
		`DIALECT 1; CREATE TABLE Item (sku TEXT NOT NULL PRIMARY KEY, n INTEGER DEFAULT 1 CHECK (n > 0), up TEXT REFERENCES item ON DELETE SET NULL);
		CREATE INDEX few ON item (n DESC, lower(sku)) WHERE n < 5; CREATE VIEW v AS SELECT sku, n + 1 AS m FROM item;`: "item.sku text; item.n bigint 1; item.up text; " +
			"item_pkey [sku]; item_n_check [n] n > 0; item_up_fkey [up] item sku SET NULL; few [n sku n] n < 5; v.sku text; v.m bigint",

		`DIALECT 2; CREATE TABLE t (id SERIAL PRIMARY KEY, "At" DATE DEFAULT '2026-01-01', n DECIMAL(4,1), m DECIMAL AS (n * 2));`: "t.id bigint; " +
			"t.At date '2026-01-01'::date; t.n numeric(4,1); t.m numeric n * 2; t_pkey [id]; t_id_seq 1",

		// Invalid notes count for nothing.
		`DIALECT 2; CREATE TABLE t (a INTEGER PRIMARY KEY POSTGRESQL TYPE 'date' POSTGRESQL HIDDEN 'key', b TEXT POSTGRESQL TYPE 'enum.x[]' POSTGRESQL VALUE '1; DROP TABLE t',
		c TEXT POSTGRESQL TYPE 'bpchar(-1)' POSTGRESQL NAME 'a') POSTGRESQL SEQUENCE 'x'; CREATE INDEX i ON t (b) POSTGRESQL METHOD ';' POSTGRESQL COLUMNS ',,';
		CREATE VIEW v AS SELECT a FROM t POSTGRESQL COLUMNS 'x int4, y int4' POSTGRESQL QUERY 'SELECT 1' POSTGRESQL NAME 't';`: "t.a bigint; t.b text; t.c text; t_pkey [a]; i [b]; v.a bigint",
	} {
		if got := strings.Join(outline(describe(t, source)), "; "); got != want {
			t.Errorf("%s\ngives %s\nnot   %s", source, got, want)
		}
	}
}

func TestNotesKeepAnyText(t *testing.T) {
	for _, text := range []string{`'"`, `\"\`, "\r\n\u202e\x01", "größe); --"} {
		s := describe(t, "DIALECT 2; CREATE TABLE t (a INTEGER PRIMARY KEY) "+sqltext.NoteClause(sqltext.CommentNote, text)+";")
		if got := s.Table("t").Comments[""]; got != text {
			t.Errorf("%q became %q", text, got)
		}
	}
}

func TestReadSharesOnlyUnchangedTables(t *testing.T) {
	const (
		parent = "CREATE TABLE parent (id INTEGER PRIMARY KEY);"
		child  = "CREATE TABLE child (id INTEGER PRIMARY KEY REFERENCES parent);"
		other  = "CREATE TABLE other (id INTEGER PRIMARY KEY);"
		serial = "CREATE TABLE numbered (id SERIAL PRIMARY KEY);" // the name of its sequence depends on the other tables
		enum   = "CREATE VIEW mood (label) AS VALUES ('sad') POSTGRESQL TYPE 'mood';"
	)
	earlier := describe(t, "DIALECT 2;"+parent+child+other+serial)
	for source, want := range map[string]string{
		other + child + parent + serial:                                "other child parent",
		parent + child + other + "CREATE INDEX i ON parent (id DESC);": "child other",
		"CREATE TABLE parent (k INTEGER PRIMARY KEY);" + child + other: "other",
		parent + child + other + enum:                                  "",
	} {
		c := must(sqlcontract.Compile("shop", "DIALECT 2;"+source))
		s := read(c, earlier)
		var shared []string
		for _, table := range s.Tables {
			if table == earlier.Table(table.Name) {
				shared = append(shared, table.Name)
			}
		}
		if got := strings.Join(shared, " "); got != want {
			t.Errorf("%s shares %q, want %q", source, got, want)
		}
		if got, want := fmt.Sprint(outline(s)), fmt.Sprint(outline(read(c, &Schema{}))); got != want {
			t.Errorf("%s is described as %s, want %s", source, got, want)
		}
	}
}
