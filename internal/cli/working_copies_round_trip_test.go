package cli_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
)

var oddValues = []string{
	"NULL", "0", "1", "-1", "1.0", "0.1", "-0.0", "1e999", "-1e999", "5e-324", "9223372036854775807", "-9223372036854775808", "9223372036854775808", "-9223372036854775808.0", "9007199254740993", "1e18",
	"''", "'a'", "'A'", "'a '", "'1'", "' 1 '", "'1e5'", "'1e'", "'0x10'", "'.'", "'1e999'", "'é😀'", "char(65535)", "char(65535)||'-0'", "'a'||char(0)||'b'", "CAST(x'ff' AS TEXT)", "char(13,10)", "x''", "x'00'", "x'31'",
}

var odd = "(VALUES (" + strings.Join(oddValues, "), (") + "))"

// histories has the SQL of the commits of some databases.
var histories = map[string][]string{
	"values": {
		"CREATE TABLE t (a, b INT, c REAL, d TEXT, e DECIMAL(5,2)); INSERT INTO t SELECT column1, column1, column1, column1, column1 FROM " + odd,
		"UPDATE t SET a = c, b = d, c = a, d = b, e = a; CREATE TABLE s (a ANY, b INT) STRICT; INSERT INTO s SELECT a, 1 FROM t",
	},
	"keys": {
		"CREATE TABLE a (k PRIMARY KEY, v) WITHOUT ROWID; CREATE TABLE b (k TEXT COLLATE NOCASE PRIMARY KEY DESC, v); CREATE TABLE c (k REAL, v, PRIMARY KEY (v, k COLLATE RTRIM, v)) WITHOUT ROWID;" +
			"CREATE TABLE d (k INTEGER PRIMARY KEY DESC, v); CREATE TABLE e (k INTEGER PRIMARY KEY, v) WITHOUT ROWID; INSERT OR IGNORE INTO a SELECT column1, 1 FROM " + odd +
			"; INSERT OR IGNORE INTO b SELECT * FROM a; INSERT OR IGNORE INTO c SELECT * FROM a; INSERT OR IGNORE INTO d SELECT * FROM a; INSERT OR IGNORE INTO e SELECT * FROM a",
		"UPDATE a SET k = 1.0 WHERE k = 1; UPDATE OR IGNORE b SET k = upper(k); UPDATE c SET v = 2; DELETE FROM d WHERE rowid % 2; UPDATE e SET v = k",
		"INSERT INTO b VALUES (NULL, 1), (NULL, 2); INSERT INTO d VALUES (zeroblob(9000), 1); VACUUM",
	},
	"names": {
		`CREATE TABLE "a ""b"".c" ([select], "x;y", '', rowid, "Ü", "ü"); INSERT INTO "a ""b"".c" VALUES (1, 2, 3, 4, 5, 6); CREATE TABLE Ü (a); CREATE TABLE ü (a); INSERT INTO Ü VALUES (1);
		CREATE TABLE IF NOT EXISTS main.Mixed /* ; */ (begin, end -- ;` + "\r" + `
		); INSERT INTO mixed VALUES (1, 2); CREATE TABLE a$b AS SELECT 1 + 1; CREATE TABLE "@fee" (a); CREATE TABLE app (app); CREATE TABLE trigger (a);
		CREATE TRIGGER mixed AFTER INSERT ON MIXED BEGIN SELECT CASE 1 WHEN 1 THEN ';' END; UPDATE mixed SET end = begin; END;
		CREATE INDEX i ON mixed (end) -- why
		; CREATE INDEX j ON mixed (begin)  ; CREATE INDEX k ON mixed (begin)
		; CREATE VIEW v AS SELECT "text" /* end */ ; CREATE TABLE w (a PRIMARY KEY) WITHOUT ROWID /* ) */ ;`,
		"DROP VIEW v; ALTER TABLE mixed RENAME TO other; ALTER TABLE other RENAME TO MIXED",
	},
	"migrations": {
		"CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, a UNIQUE, b); CREATE INDEX i ON t (b); INSERT INTO t (a, b) VALUES (1, '1'), (2, 'y'), (3, NULL); DELETE FROM t WHERE a = 3",
		"ALTER TABLE t ADD c TEXT NOT NULL DEFAULT 1.50; ALTER TABLE t ADD d REAL DEFAULT -1; ALTER TABLE t ADD e DEFAULT x'00'; ALTER TABLE t ADD f INT DEFAULT '7'; PRAGMA user_version = -2",
		"ALTER TABLE t RENAME b TO z; ALTER TABLE t DROP d; UPDATE t SET a = -a; UPDATE t SET a = 3 + a; PRAGMA application_id = 7",
		"CREATE TABLE new (z INT, a TEXT PRIMARY KEY); INSERT INTO new SELECT z, a FROM t; DROP TABLE t; ALTER TABLE new RENAME TO t",
		"DROP TABLE t; CREATE VIEW t AS SELECT * FROM missing",
		"DROP VIEW t",
	},
	"constraints": {
		`CREATE TABLE c (p REFERENCES p ON DELETE CASCADE, q REFERENCES nowhere, at DEFAULT CURRENT_TIMESTAMP, r DEFAULT (random()), j CHECK (json_valid(j) OR j IS NULL), d CHECK (d IS date(d)));
		CREATE TABLE p (twice AS (id * 2) STORED, id INTEGER PRIMARY KEY, name UNIQUE ON CONFLICT REPLACE, low AS (lower(name)) UNIQUE, root AS (sqrt(id)));
		CREATE UNIQUE INDEX i ON p (length(name) DESC) WHERE id > 1; CREATE TABLE log (a); CREATE TRIGGER t AFTER DELETE ON c BEGIN INSERT INTO log VALUES (random()); END;
		CREATE VIEW v AS SELECT name FROM p; CREATE TRIGGER u INSTEAD OF INSERT ON v BEGIN INSERT INTO p (name) VALUES (new.name); END;
		INSERT INTO v VALUES ('A'), ('Bb'); INSERT INTO c (p, j, d) VALUES (1, '{}', '2020-01-01'), (99, NULL, NULL); ANALYZE`,
		"DELETE FROM c WHERE p = 1; INSERT INTO v VALUES ('Ccc'); DROP INDEX i; ANALYZE",
		"VACUUM",
	},
	"virtual tables": {
		`PRAGMA page_size = 1024; PRAGMA auto_vacuum = 2; PRAGMA journal_mode = WAL; CREATE VIRTUAL TABLE f USING fts5 (a, tokenize = 'porter'); CREATE VIRTUAL TABLE g USING fts4 (a);
		CREATE VIRTUAL TABLE r USING rtree (id, x, y); CREATE VIRTUAL TABLE n USING fts5 (a, content = ''); CREATE VIRTUAL TABLE words USING fts5vocab (f, row);
		INSERT INTO f VALUES ('running dogs'); INSERT INTO g VALUES ('cats'); INSERT INTO r VALUES (1, 2, 3); INSERT INTO n VALUES ('x')`,
		"INSERT INTO f VALUES ('more'); INSERT INTO f (f) VALUES ('optimize'); ALTER TABLE g RENAME TO h; DROP TABLE n; INSERT INTO r VALUES (2, 2, 3); VACUUM",
	},
	"empty": {"VACUUM", "CREATE TABLE t (a); INSERT INTO t (rowid) VALUES (-9223372036854775808), (0), (9223372036854775807)"},
}

// checkHistory commits after each of n edits. Each version must come back in a clone, both in a new file and in one that has another version.
func (s site) checkHistory(n int, edit func(i int)) {
	var dumps []string
	for i := range n {
		edit(i)
		dumps = append(dumps, s.dump())
		if i == 0 {
			s.aergo("track", s.file)
		} else {
			s.aergo("commit", "--delete-all") // some edits drop the last table
		}
		s.aergo("branch", fmt.Sprint("v", i))
	}
	s.checkClean()
	s.aergo("verify", "--full")
	clone := s.clone()
	for i, want := range dumps {
		name := fmt.Sprint("v", i)
		s.equal("checkout at "+name, clone.checkedOut(name).dump(), want)
		s.aergo("switch", name)
		s.equal("switch to "+name, s.dump(), want)
		s.aergo("diff", "main", name)
	}
}

func TestRoundTrips(t *testing.T) {
	for name, commits := range histories {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			s.checkHistory(len(commits), func(i int) { s.sql(commits[i]) })
		})
	}
}

// randomSQL returns statements, of which SQLite refuses some. One in every few changes the schema.
func randomSQL(rng *rand.Rand, statements, few int) string {
	pick := func(list ...string) string { return list[rng.IntN(len(list))] }
	kind := func() string {
		return pick("", "INT", "REAL", "TEXT", "TEXT COLLATE NOCASE") + pick("", "", "", " UNIQUE", " DEFAULT 1", " DEFAULT '2'", " REFERENCES t")
	}
	columns := func() string {
		rest := ", b " + kind() + ", c " + kind()
		return "(a " + pick(kind()+rest+")", "INTEGER PRIMARY KEY"+pick("", " AUTOINCREMENT")+rest+")", kind()+rest+", PRIMARY KEY ("+pick("a", "b, a")+"))"+pick("", " WITHOUT ROWID"))
	}
	var b strings.Builder
	for range statements {
		table, column, value := pick("t", "u", "v"), pick("a", "b", "c", "d"), pick(oddValues...)
		sql := pick(
			fmt.Sprintf("INSERT INTO %s (b) VALUES (%s)", table, value),
			fmt.Sprintf("REPLACE INTO %s (a, b) VALUES (%d, %s)", table, rng.IntN(20), value),
			fmt.Sprintf("INSERT INTO %s (a, b, c) VALUES (%s, %s, %s)", table, pick(oddValues...), pick(oddValues...), value),
			fmt.Sprintf("UPDATE OR IGNORE %s SET %s = %s WHERE length(b) %% 3 = %d", table, column, value, rng.IntN(3)),
			fmt.Sprintf("DELETE FROM %s WHERE length(%s) %% 5 = %d", table, column, rng.IntN(5)))
		if rng.IntN(few) == 0 {
			sql = pick("ALTER TABLE "+table+" ADD "+column+" "+kind(), "ALTER TABLE "+table+" DROP "+column, "ALTER TABLE "+table+" RENAME c TO d",
				"DROP TABLE v; ALTER TABLE "+table+" RENAME TO v", "CREATE "+pick("", "UNIQUE")+" INDEX "+table+column+" ON "+table+" ("+column+")", "DROP INDEX "+table+column, "VACUUM", "ANALYZE",
				fmt.Sprintf("CREATE TABLE new %s;\nINSERT OR IGNORE INTO new (a, b) SELECT a, b FROM %s;\nDROP TABLE %[2]s; ALTER TABLE new RENAME TO %[2]s", columns(), table))
		}
		fmt.Fprintf(&b, "CREATE TABLE IF NOT EXISTS %s %s;\n%s;\n", table, columns(), sql)
	}
	return b.String()
}

// eachSeed runs a random test a few times, or often if AERGO_SOAK is set.
func eachSeed(t *testing.T, test func(site, *rand.Rand)) {
	first, rounds := seed.New(t), uint64(2)
	if os.Getenv("AERGO_SOAK") != "" {
		rounds = 60
	}
	for i := range rounds {
		t.Run(fmt.Sprint(first+i), func(t *testing.T) { test(newSite(t), rand.New(rand.NewPCG(first+i, 0))) })
	}
}

func TestRandomRoundTrips(t *testing.T) {
	eachSeed(t, func(s site, rng *rand.Rand) {
		s.checkHistory(5, func(int) { _ = s.sqlite3(randomSQL(rng, 30, 8)).Run() })
	})
}

func TestChangesLargerThanATransaction(t *testing.T) {
	s := tracked(t, "CREATE TABLE t (id INTEGER PRIMARY KEY, n UNIQUE, data); INSERT INTO t VALUES (1, 1, zeroblob(9e6)), (2, 2, zeroblob(9e6))")
	s.commit("UPDATE t SET n = -n; UPDATE t SET n = 3 + n, data = id; ALTER TABLE t ADD more")
	s.equal("the clone", s.clone().dump(), s.dump())
}

func TestRefusalsNameTheCause(t *testing.T) {
	s := newSite(t)
	for cause, sql := range map[string]string{
		"UTF-16":       "PRAGMA encoding = 'UTF-16'; CREATE TABLE t (a)",
		"uint":         "CREATE TABLE t (a COLLATE uint)",
		"sha3":         "CREATE TABLE t (a); CREATE INDEX i ON t (sha3(a))",
		"random":       "CREATE TABLE t (a DEFAULT (random()) CHECK (a < random()))",
		"t.n":          "CREATE TABLE t (n); INSERT INTO t VALUES ('1'||char(0)); PRAGMA writable_schema = 1; UPDATE sqlite_schema SET sql = 'CREATE TABLE t (n INT)'",
		"aergo_meta":   "CREATE TABLE aergo_meta (a)",
		"three names":  "CREATE TABLE t (rowid, oid, _rowid_)",
		`table "long"`: "CREATE TABLE long (a PRIMARY KEY) WITHOUT ROWID; INSERT INTO long VALUES (zeroblob(9000))",
		"17 MiB":       "CREATE TABLE t (a); INSERT INTO t VALUES (zeroblob(18e6))",
		"positive":     "CREATE TABLE t (a CONSTRAINT positive CHECK (a > 0)); PRAGMA ignore_check_constraints = 1; INSERT INTO t VALUES (0)",
	} {
		s.sql(sql)
		s.refuses(cause, "track", s.file)
		s.must(os.Remove(s.file))
	}
	s.must(os.WriteFile(s.file, []byte("name,price\ntea,4\n"), 0o600))
	s.refuses("not a database", "track", s.file)
	s.refuses("aergo sql", "commit")
}
