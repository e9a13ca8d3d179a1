package sqldriver_test

import (
	"context"
	"database/sql"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqldriver"
)

const randomSchema = `PRAGMA foreign_keys = ON; BEGIN;
CREATE TABLE parent (k INTEGER PRIMARY KEY AUTOINCREMENT, v UNIQUE);
CREATE TABLE child (k REFERENCES parent ON DELETE CASCADE ON UPDATE SET NULL, v);
CREATE TABLE late (k REFERENCES parent DEFERRABLE INITIALLY DEFERRED, v);
CREATE VIRTUAL TABLE words USING fts5(k, v);
CREATE TABLE a <shape>; CREATE TABLE b <shape>; CREATE TABLE c <shape>; COMMIT`

// grammar has the choices for each <name>.
var grammar = map[string][]string{
	"statement": {"<insert>", "<insert>", "<insert>", "<change>", "<change>", "<ddl>", "<control>"},
	"insert": {
		"INSERT <or> INTO <table> (k, v) VALUES (<n>, <value>), (<value>, <value>)", "REPLACE INTO <table> (k, v) VALUES (<n>, <value>)",
		"INSERT INTO <table> (v) VALUES (<value>) RETURNING quote(k)", "INSERT <or> INTO <table> (k, v) SELECT <n>, <n> FROM <table> LIMIT 3",
		"INSERT INTO <table> (k, v) VALUES (<value>, <value>) ON CONFLICT DO UPDATE SET v = <value>",
	},
	"change": {
		"UPDATE <or> <table> SET v = <value> WHERE k > <n>", "UPDATE <or> <table> SET k = <value> WHERE k = <value>", "UPDATE <or> <table> SET k = upper(k)",
		"UPDATE <or> <table> SET rowid = rowid + <n>", "DELETE FROM <table> WHERE k < <n>", "DELETE FROM <table>", "INSERT INTO words (words) VALUES ('optimize')",
		"SELECT rowid FROM words WHERE words MATCH 'tea'", "SELECT * FROM <name> ORDER BY quote(k), quote(v)",
	},
	"ddl": {
		"CREATE TABLE IF NOT EXISTS <name> <shape>", "DROP TABLE IF EXISTS a; CREATE TABLE a <shape>", "DROP TABLE IF EXISTS <name>", "CREATE TABLE <name> AS SELECT k, v FROM <table>",
		"CREATE TEMP TABLE <name> (k, v)", "CREATE VIRTUAL TABLE <name> USING fts5(k, v)", "ALTER TABLE <name> RENAME TO <name>",
		"ALTER TABLE a RENAME TO z; ALTER TABLE b RENAME TO a; ALTER TABLE z RENAME TO B", "ALTER TABLE <name> ADD x DEFAULT <value>", "ALTER TABLE <name> DROP x",
		"ALTER TABLE <name> RENAME x TO y", "CREATE UNIQUE INDEX i<n> ON <name> (v)", "DROP INDEX IF EXISTS i<n>", "CREATE VIEW w<n> AS SELECT k FROM parent", "DROP VIEW IF EXISTS w<n>",
		"CREATE TRIGGER g<n> AFTER INSERT ON <table> BEGIN INSERT INTO words VALUES (new.k, new.v); END", "DROP TRIGGER IF EXISTS g<n>",
		"CREATE TRIGGER g<n> BEFORE DELETE ON <table> BEGIN UPDATE child SET v = old.v; SELECT RAISE(FAIL, 'kept') WHERE old.k = <n>; END",
		"PRAGMA user_version = <n>", "ANALYZE",
	},
	"control": {"BEGIN", "BEGIN IMMEDIATE", "COMMIT", "COMMIT", "COMMIT", "ROLLBACK", "SAVEPOINT p", "SAVEPOINT q", "RELEASE P", "RELEASE q", "ROLLBACK TO p", "ROLLBACK TO q"},
	"shape": {
		"(k, v)", "(k INTEGER PRIMARY KEY, v REAL CHECK (v IS NOT 3))", "(k INTEGER PRIMARY KEY AUTOINCREMENT, v)", "(k TEXT PRIMARY KEY COLLATE NOCASE, v NOT NULL)", "(k PRIMARY KEY, v)",
		"(v, k REAL PRIMARY KEY) WITHOUT ROWID", "(k COLLATE NOCASE, v, PRIMARY KEY (v DESC, k)) WITHOUT ROWID", "(k INT PRIMARY KEY, v ANY) STRICT",
		"(g AS (typeof(v)), v, k NUMERIC PRIMARY KEY, h AS (length(v)) STORED)", "(g AS (typeof(v)), v REAL, k PRIMARY KEY) WITHOUT ROWID",
	},
	"table": {"<name>", "<name>", "<name>", "<name>", "<name>", "parent", "parent", "child", "late", "words"},
	"name":  {"a", "A", "b", "b", "c", "d"},
	"or":    {"", "OR REPLACE", "OR IGNORE", "OR FAIL"},
	"value": {"<n>", "<n>", "<n>", "NULL", "<n>.0", "-<n>.5", "'<n>'", "'tea'", "'TEA'", "''", "x'00ff'", "x''"},
	"n":     {"1", "2", "3", "4", "5"},
}

var placeholder = regexp.MustCompile(`<\w+>`)

func expand(random *rand.Rand, text string) string {
	return placeholder.ReplaceAllStringFunc(text, func(name string) string {
		choices := grammar[strings.Trim(name, "<>")]
		return expand(random, choices[random.IntN(len(choices))])
	})
}

// decoration is what the drivers add to a message of SQLite.
var decoration = regexp.MustCompile(`^(SQL logic error|constraint failed|database table is locked): | \((SQLite )?\d+\)$`)

// outcome runs a statement, and describes all that its caller can see.
func outcome(q runner, query string) (text string) {
	var err error
	var res sql.Result
	if strings.HasPrefix(query, "SELECT") || strings.Contains(query, "RETURNING") {
		text, err = printRows(q, func() {}, query)
	} else if res, err = q.ExecContext(context.Background(), query); err == nil && strings.Contains("INSERT REPLACE UPDATE DELETE", strings.Fields(query)[0]) {
		text = fmt.Sprint(res.RowsAffected()) + fmt.Sprint(res.LastInsertId())
	}
	if err != nil {
		return "error: " + decoration.ReplaceAllString(err.Error(), "")
	}
	return text
}

// outcomeWhileReading runs a statement after the first row of a query.
func outcomeWhileReading(q runner, query string) string {
	var outcomes []string
	rows, err := printRows(q, func() {
		if outcomes == nil {
			outcomes = append(outcomes, outcome(q, query))
		}
	}, "SELECT k FROM parent ORDER BY k LIMIT 5")
	return fmt.Sprint(outcomes, rows, err != nil)
}

// dump returns the schema and all rows with their types and rowids. It leaves out the objects whose names match a pattern.
func (s site) dump(q runner, except string) []string {
	s.Helper()
	lines := []string{s.rows(q, "PRAGMA user_version"), s.rows(q, "SELECT sql FROM main.sqlite_schema WHERE name NOT GLOB ? ORDER BY name", except), outcome(q, "SELECT rowid FROM words('tea')")}
	queries := s.rows(q, `SELECT printf('SELECT %s%s FROM main.%s ORDER BY 1', iif(wr, '', 'rowid||'' ''||'),
		(SELECT group_concat('quote(' || name || ')', '||'' ''||') FROM pragma_table_info(t.name, 'main')), name)
		FROM pragma_table_list t WHERE schema <> 'temp' AND type <> 'view' AND name NOT GLOB ? ORDER BY name`, except)
	for query := range strings.SplitSeq(queries, ";") {
		lines = append(lines, query+": "+s.rows(q, query))
	}
	return lines
}

// TestPlainSameAsSQLite runs random statements through this driver and modernc's, and compares each outcome and what the ledger has stored.
func TestPlainSameAsSQLite(t *testing.T) {
	first := seed.New(t)
	for round := range uint64(tier.Rounds(1, 6)) {
		t.Run(fmt.Sprint("seed ", first+round), func(t *testing.T) { playRandom(site{T: t}, rand.New(rand.NewPCG(first+round, 1))) })
	}
}

func playRandom(s site, random *rand.Rand) {
	s.repo, s.key = ledger(s, s.TempDir())
	defer func() { s.ok(s.repo.Close()) }()
	reference, err := sql.Open("sqlite", ":memory:")
	s.ok(err)
	defer reference.Close()
	ours, theirs := s.conn(s.open(sqldriver.Options{Key: s.key})), s.conn(reference)
	var script []string
	same := func(got, want string) {
		if s.Helper(); got != want {
			s.Fatalf("after\n%s\ngot:    %s\nSQLite: %s", strings.Join(script, ";\n"), got, want)
		}
	}
	both := func(run func(runner, string) string, query string) {
		script = append(script, query)
		want := run(theirs, query)
		same(run(ours, query), want)
		if (query == "COMMIT" || strings.HasPrefix(query, "RELEASE")) && strings.Contains(want, "FOREIGN KEY") { // a failed commit ends our transaction
			s.exec(theirs, "ROLLBACK")
		}
		// Our connections plan without the samples of STAT4. The plan decides which rows an UPDATE OR FAIL changes before it fails.
		if query == "ANALYZE" {
			s.exec(theirs, "DELETE FROM sqlite_stat4; ANALYZE sqlite_schema")
		}
	}
	// Statistics and the segments of an index depend on when SQLite reloads its schema, so only the ledger must have the same.
	const internal, unstored = "*_*", "sqlite_s[ce]*"
	compare := func(q, with runner, except string) {
		s.Helper()
		got := s.dump(q, except)
		for i, want := range s.dump(with, except) {
			same(got[i], want)
		}
	}
	both(outcome, expand(random, randomSchema))
	for range 4 {
		for range 5 {
			for range 15 {
				both(outcome, expand(random, "<statement>"))
			}
			both(outcomeWhileReading, expand(random, "<insert>"))
		}
		both(outcome, "COMMIT")
		compare(ours, theirs, internal)
		compare(s.open(sqldriver.Options{At: s.head()}), ours, unstored)
	}
	s.verify() // it also deletes the SQLite files, so the rows below come from the ledger
	s.ok(s.repo.Close())
	s.repo, err = repo.Open(s.repo.Dir(), repo.Options{})
	s.ok(err)
	compare(s.open(sqldriver.Options{}), theirs, internal)
}
