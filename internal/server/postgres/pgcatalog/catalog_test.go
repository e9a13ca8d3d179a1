package pgcatalog_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

func TestSession(t *testing.T) {
	l := serve(t)
	_, err := l.Deploy(t.Context(), l.key, "", "first", read(t, "testdata/first.sql"))
	ok(t, err)
	ask := connect(t, l.url)
	const tables = "SELECT tablename FROM pg_tables WHERE schemaname = 'public'"
	for _, step := range [][2]string{
		{"SELECT current_user, current_schema, current_database()", "app|public|site"},
		{"SELECT has_table_privilege('first.item', 'select'), has_table_privilege('first.item', 'insert'), has_table_privilege('pg_class', 'insert')", "t|f|f"},
		{"SELECT oid::regproc, prokind FROM pg_proc WHERE pronamespace = 'first'::regnamespace", "first.fill|p"},
		{"SELECT pg_get_constraintdef(oid, true) FROM pg_constraint WHERE NOT convalidated", "CHECK (typeof(photo) <> 'text')"},
		{"SELECT pg_get_viewdef('first.cheap')", " SELECT sku, price, CAST(price AS TEXT) AS label FROM first.item WHERE price < 100;"},
		{"SELECT count(*) FROM pg_trigger", "0"},
		{"SELECT * FROM pg_locks", "0A000 the relation pg_catalog.pg_locks is not supported"},
		{"SELECT typname FROM pg_type WHERE typlen = 64::float8 AND typlen = 64.0", "name"},

		// An open result keeps its rows, and a rollback takes a table away.
		{"CREATE TABLE a (id int)", ""},
		{"BEGIN; DECLARE c CURSOR FOR " + tables + "; FETCH c", "a"},
		{"CREATE TABLE b (id int); " + tables, "a\nb"},
		{"FETCH c", ""},
		{"ROLLBACK; " + tables, "a"},
	} {
		same(t, step[0], ask(step[0]), step[1])
	}
	oid := ask("SELECT 'a'::regclass::oid")
	same(t, "in another session", connect(t, l.url)("CREATE TABLE b (id int); SELECT "+oid+"::regclass"), "a")
	same(t, "a timeout", ask("SET statement_timeout = 20; SELECT count(*) FROM pg_attribute a, pg_attribute b, pg_attribute c")[:5], "57014")
}

func TestEveryRelationAnswersOrRefuses(t *testing.T) {
	tier.Slow(t)
	ask := connect(t, serve(t).url)
	same(t, "application.sql", ask(read(t, "testdata/application.sql")), "")
	names := strings.Fields(ask("SELECT oid::regclass FROM pg_class WHERE oid < 16384"))
	var refused []string
	for _, name := range names {
		if got := ask("SELECT * FROM " + name + "; SELECT 'the end'"); strings.HasPrefix(got, "0A000 the relation") {
			refused = append(refused, name)
		} else if !strings.HasSuffix(got, "the end") {
			t.Errorf("%s: %s", name, got)
		}
	}
	if t.Logf("%d of %d are refused: %s", len(refused), len(names), refused); len(names)-len(refused) < 140 {
		t.Error("too few answer")
	}
}

// BenchmarkReflect reads the columns and keys of one of 200 tables.
func BenchmarkReflect(b *testing.B) {
	ask := connect(b, serve(b).url)
	var script strings.Builder
	for i := range 200 {
		fmt.Fprintf(&script, "CREATE TABLE t%d (id serial PRIMARY KEY, a text UNIQUE, b int DEFAULT 0 CHECK (b >= 0), c date, d int REFERENCES t0);", i)
	}
	same(b, "tables", ask(script.String()), "")
	const query = `SELECT count(*) FROM information_schema.columns c JOIN pg_class ON relname = table_name JOIN pg_attribute ON attrelid = oid AND attname = column_name
		LEFT JOIN pg_constraint k ON conrelid = attrelid AND attnum = ANY (conkey) WHERE table_name = 't100'`
	for name, before := range map[string]string{"filled": "", "anew": "SET search_path = ''; SELECT current_schema WHERE current_schema = ''; RESET search_path;"} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				same(b, query, ask(before+query), "5")
			}
		})
	}
}
