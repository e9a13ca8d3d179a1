package importer

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// editedDumpOf returns a dump with the table shelf and some statements, below a comment of its editor.
func editedDumpOf(statements string) []byte {
	return []byte("/* Our library */\n-- edited\n\n--\n-- PostgreSQL database dump\n--\n" +
		"CREATE TABLE shelf (id integer PRIMARY KEY); INSERT INTO shelf VALUES (1);\n" + statements + "\n-- PostgreSQL database dump complete\n")
}

func TestEditedDumps(t *testing.T) {
	const foreignKey = "REFERENCES shelf (id)"
	for _, c := range []struct{ statements, rows, has string }{
		{"CREATE TABLE IF NOT EXISTS book (id serial PRIMARY KEY, shelf int REFERENCES Shelf); INSERT INTO Book VALUES (7, +1);", "[7 1]", foreignKey},
		{"CREATE TABLE book (id serial PRIMARY KEY); INSERT INTO book VALUES (7);", "[7]", "id INTEGER"},
		{"CREATE TABLE book (shelf int); ALTER TABLE IF EXISTS ONLY book ADD FOREIGN KEY (shelf) REFERENCES public.shelf ON DELETE CASCADE;", "", foreignKey + " ON DELETE CASCADE"},
		{"CREATE TABLE box (n int); CREATE TABLE book (box int REFERENCES box);", "", "REFERENCES box is left out"},
		{"CREATE TABLE book (id int PRIMARY KEY); /* a /* nested; */ note */ INSERT INTO book VALUES (1), /* and */ (2) ON CONFLICT DO NOTHING;", "[1][2]", ""},
		{`CREATE TABLE book (t text PRIMARY KEY, d date, e date, b boolean, c boolean);
			INSERT INTO book VALUES (E'it\'s\x41\u00e9\\', '2026-01-02'::date, DATE '2026-01-03', TRUE, 'no');`, `[it'sAé\ 2026-01-02 2026-01-03 true false]`, "BOOLEAN"},
		{`SET standard_conforming_strings = off; CREATE TABLE book (t text PRIMARY KEY); INSERT INTO book VALUES ('a\\b');`, `[a\b]`, ""},
		{"CREATE TABLE book (id int); CREATE FUNCTION f() RETURNS void AS $body$ SELECT 1; INSERT INTO book VALUES (9); $body$ LANGUAGE sql;", "", "function (f)"},
		{"CREATE TABLE book (id int); DO $$ BEGIN INSERT INTO book VALUES (9); END $$;", "", "statements that were not run (line 8)"},
	} {
		f, err := openBytes(t, editedDumpOf(c.statements), Options{})
		if err != nil {
			t.Errorf("%s: %v", c.statements, err)
			continue
		}

		rows := ""
		for _, table := range f.Draft.Tables {
			err := f.rows(context.Background(), table, func(_ int64, row []any) error {
				if table.Name == "book" {
					rows += fmt.Sprint(row)
				}
				return nil
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		if draft := f.Draft.Schema() + fmt.Sprint(f.Draft.Notes); rows != c.rows || !strings.Contains(draft, c.has) {
			t.Errorf("%s\ngives %s in\n%s\nwant %s and %s", c.statements, rows, draft, c.rows, c.has)
		}
	}
}

func TestErrorsOfADumpNameTheTable(t *testing.T) {
	for statements, want := range map[string]string{
		"CREATE TABLE book (a int, a int);":                                            "table book",
		"CREATE TABLE book ();":                                                        "table book",
		"CREATE TABLE book (a int REFERENCES shelf (id, other));":                      "table book",
		"CREATE TABLE IF NOT EXISTS book (a int,);":                                    "table book",
		"CREATE TABLE book (a int, b int DEFAULT 5); INSERT INTO book (a) VALUES (1);": "book leave b to its default",
		"INSERT INTO shelf (other) VALUES (2);":                                        "shelf has no column other",
		"INSERT INTO shelf VALUES (1 + 1);":                                            "a row of shelf",
		"INSERT INTO shelf SELECT 2;":                                                  "a row of shelf",
		"COPY shelf FROM stdin WITH (FORMAT csv);\n2\n\\.":                             "the COPY of shelf",
		"DELETE FROM shelf;":                                                           "about shelf",
	} {
		if _, err := openBytes(t, editedDumpOf(statements), Options{}); !fault.Is(err, fault.ImportRefused) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", statements, err, want)
		}
	}
}
