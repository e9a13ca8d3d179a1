package sqldriver_test

import (
	"context"
	"crypto"
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqldriver"
)

// site is a ledger in memory with the plain database "site", whose table t has the row (1, 0).
type site struct {
	*testing.T
	repo *repo.Repository
	key  crypto.Signer
	db   *sql.DB
}

func newSite(t *testing.T) site {
	s := site{T: t}
	s.repo, s.key = ledger(t, "")
	t.Cleanup(func() {
		s.verify()
		s.ok(s.repo.Close())
	})
	s.create()
	return s
}

func (s *site) create() {
	s.db = s.open(sqldriver.Options{Key: s.key})
	s.exec(s.db, "CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, n); INSERT INTO t VALUES (1, 0)")
}

func (s site) open(o sqldriver.Options) *sql.DB {
	o.Database = "site"
	db := sql.OpenDB(sqldriver.Connector(s.repo, o))
	s.Cleanup(func() { s.ok(db.Close()) })
	return db
}

func (s site) verify() {
	s.Helper()
	_, err := s.repo.Verify(context.Background(), audit.Options{Full: true})
	s.ok(err)
}

func (s site) ok(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// runner is a DB, a Conn or a Tx.
type runner interface {
	ExecContext(context.Context, string, ...any) (sql.Result, error)
	QueryContext(context.Context, string, ...any) (*sql.Rows, error)
}

func (s site) exec(q runner, query string, args ...any) {
	s.Helper()
	_, err := q.ExecContext(s.Context(), query, args...)
	s.ok(err)
}

func (s site) refused(q runner, query, code string, args ...any) {
	s.Helper()
	if _, err := q.ExecContext(s.Context(), query, args...); coded(err) != code {
		s.Errorf("%s: %v (%s), want %s", query, err, coded(err), code)
	}
}

func (s site) begin(script string) *sql.Tx {
	s.Helper()
	tx, err := s.db.BeginTx(s.Context(), nil)
	s.ok(err)
	s.exec(tx, script)
	return tx
}

func (s site) conn(db *sql.DB) *sql.Conn {
	s.Helper()
	conn, err := db.Conn(s.Context())
	s.ok(err)
	s.Cleanup(func() { conn.Close() })
	return conn
}

// printRows returns the result of a query, with a semicolon between the rows. It calls between after each of them.
func printRows(q runner, between func(), query string, args ...any) (string, error) {
	rows, err := q.QueryContext(context.Background(), query, args...)
	if err != nil {
		return "", err
	}
	defer rows.Close()
	var lines []string
	columns, err := rows.Columns()
	for ; err == nil && rows.Next(); between() {
		values, targets := make([]any, len(columns)), make([]any, len(columns))
		for i := range values {
			targets[i] = &values[i]
		}
		err = rows.Scan(targets...)
		lines = append(lines, strings.TrimSpace(fmt.Sprintln(values...)))
	}
	return strings.Join(lines, ";"), errors.Join(err, rows.Err())
}

func (s site) rows(q runner, query string, args ...any) string {
	s.Helper()
	text, err := printRows(q, func() {}, query, args...)
	s.ok(err)
	return text
}

func (s site) want(q runner, query, want string, args ...any) {
	s.Helper()
	if got := s.rows(q, query, args...); got != want {
		s.Errorf("%s: %q, want %q", query, got, want)
	}
}

func (s site) head() string {
	head, err := s.repo.Ledger().Resolve("main")
	s.ok(err)
	return head.String()
}

// stored checks a query on the DB, and on a file that is made from the ledger.
func (s site) stored(query, want string) {
	s.Helper()
	s.want(s.db, query, want)
	s.want(s.open(sqldriver.Options{At: s.head()}), query, want)
}

// mergeIn runs a script on a new branch, and merges that after meanwhile.
func (s site) mergeIn(script string, meanwhile func()) {
	s.Helper()
	_, err := s.repo.CreateBranch("side", "main", s.key, false)
	s.ok(err)
	s.exec(s.open(sqldriver.Options{Branch: "side", Key: s.key}), script)
	meanwhile()
	_, err = s.repo.Merge(s.Context(), s.key, "side", repo.MergeOptions{})
	s.ok(err)
}

func TestPlainValues(t *testing.T) {
	s := newSite(t)
	s.want(s.db, "SELECT quote(?), quote(?), quote(?), quote(?), quote(?), quote(?)", "1 1.0 '' X'' NULL 7", true, 1.0, "", []byte{}, []byte(nil), uint8(7))
	s.want(s.db, "SELECT $2, $1", "b a", "a", "b")
	s.want(s.db, "SELECT :y, @x, :y", "2 1 2", sql.Named("x", 1), sql.Named("y", 2))
	s.want(s.db, "UPDATE t SET n = ?; SELECT n + ? FROM t", "5", 2, 3)
	s.refused(s.db, "SELECT ?, ?", fault.ArgumentMismatch, 1)

	at, got := time.Date(2026, 1, 2, 3, 4, 5, 6, time.FixedZone("", 3600)), time.Time{}
	s.exec(s.db, "CREATE TABLE event (at datetime); INSERT INTO event VALUES (?)", at)
	s.stored("SELECT datetime(at) FROM event", "2026-01-02 02:04:05")
	if s.ok(s.db.QueryRow("SELECT at FROM event").Scan(&got)); !got.Equal(at) {
		t.Errorf("%v comes back as %v", at, got)
	}
}

func TestPlainDataSource(t *testing.T) {
	s, dir, keyFile := site{T: t}, t.TempDir(), filepath.Join(t.TempDir(), "key")
	key, err := keys.New(nil)
	s.ok(err)
	r, err := repo.Init(dir, key, repo.Options{})
	s.ok(err)
	s.ok(errors.Join(r.Close(), keys.Save(keyFile, key, "", nil)))
	for _, want := range []string{"1", "2"} { // the keys go on after a restart
		writer, err1 := sql.Open("aergo", dir+"?database=site&_txlock=immediate&_pragma=journal_mode(DELETE)&_pragma=foreign_keys(1)&key="+keyFile)
		reader, err2 := sql.Open("aergo", dir+"/.?database=site")
		s.ok(errors.Join(err1, err2))
		s.want(writer, "PRAGMA foreign_keys", "1")
		s.exec(writer, "CREATE TABLE IF NOT EXISTS t (id INTEGER PRIMARY KEY AUTOINCREMENT); INSERT INTO t DEFAULT VALUES")
		s.want(reader, "SELECT id FROM t", want)
		s.exec(writer, "DELETE FROM t")
		s.ok(errors.Join(writer.Close(), reader.Close()))
	}
	for _, options := range []string{"?_pragma=foreign_keys(1)", "?_txlock=immediate", "?database=site&_txlock=soon"} {
		if _, err := sql.Open("aergo", dir+options); coded(err) != fault.InvalidDataSource {
			t.Errorf("%s: %v", options, err)
		}
	}
}

func TestPlainSignsOnlyChanges(t *testing.T) {
	s := newSite(t)
	before := s.head()
	s.exec(s.db, `UPDATE t SET n = n; CREATE TABLE IF NOT EXISTS t (x); DROP TABLE IF EXISTS u; CREATE TEMP TABLE u AS SELECT 1; REINDEX; VACUUM;
		BEGIN; DELETE FROM t; EXPLAIN COMMIT; ROLLBACK`)
	if s.head() != before {
		t.Error("there is a new block")
	}
}

// A connection prepares a statement with the schema that it knows, and finds a newer one when it runs it.
func TestPlainSchemaChangesUnderStatement(t *testing.T) {
	s := newSite(t)
	conn := s.conn(s.db)
	s.want(conn, "SELECT * FROM t", "1 0")
	s.exec(s.db, "ALTER TABLE t ADD x DEFAULT 5")
	s.want(conn, "SELECT * FROM t", "1 0 5")
	s.exec(s.db, "CREATE TRIGGER g AFTER INSERT ON t BEGIN SELECT 1; END")
	s.exec(conn, "DROP TRIGGER IF EXISTS g")
	s.stored("SELECT name FROM sqlite_schema WHERE type = 'trigger'", "")
}

func TestPlainSignsTheRowsOfManyAndRebuiltTables(t *testing.T) {
	s := newSite(t)
	conn := s.conn(s.db)
	for i := range 70 { // more than a connection keeps lookups for
		s.exec(conn, fmt.Sprintf("CREATE TABLE u%d (id INTEGER PRIMARY KEY, a); INSERT INTO u%[1]d VALUES (1, 'old')", i))
	}

	s.exec(conn, "DROP TABLE u69; CREATE TABLE u69 (a, id INTEGER PRIMARY KEY); INSERT INTO u69 VALUES ('new', 1)")
	s.exec(conn, "UPDATE u0 SET a = 'new'")
	s.stored("SELECT count(*) FROM u0 JOIN u69 USING (id, a) WHERE a = 'new'", "1")
}

func TestPlainFailedStatementIsAtomic(t *testing.T) {
	s := newSite(t)
	s.refused(s.db, "REPLACE INTO t VALUES (1, 1), ('no key', 2)", fault.UnstorableValue)
	s.refused(s.db, "CREATE TABLE u (n INT) STRICT; INSERT INTO u VALUES (1), ('text')", fault.UnstorableValue)
	s.refused(s.db, "INSERT OR FAIL INTO t VALUES (2, 2), (1, 1)", fault.UniqueViolation)
	s.stored("SELECT n FROM t UNION ALL SELECT n FROM u", "0;2")
}

func TestPlainGuardsItsFile(t *testing.T) {
	s := newSite(t)
	path := filepath.Join(t.TempDir(), "other")
	for _, query := range []string{"ATTACH '" + path + "' AS other", "VACUUM INTO '" + path + "'", "PRAGMA writable_schema = ON", "PRAGMA locking_mode = EXCLUSIVE"} {
		s.refused(s.db, query, fault.UnsupportedDatabase)
	}
	s.want(s.db, "PRAGMA journal_mode = OFF", "wal")

	// Only a signed transaction writes the file.
	s.exec(s.db, "CREATE INDEX by_n ON t (n)")
	reader := s.open(sqldriver.Options{})
	s.exec(reader, "SELECT * FROM pragma_optimize(0x10002)")
	s.exec(s.open(sqldriver.Options{Pragmas: "optimize = 0x10002"}), "SELECT 1")
	s.refused(s.open(sqldriver.Options{Pragmas: "user_version = 5"}), "SELECT 1", fault.UnsupportedDatabase)
	s.refused(s.open(sqldriver.Options{Pragmas: "foreign_keys; user_version = 5"}), "SELECT 1", fault.UnsupportedDatabase)
	s.stored("SELECT name FROM sqlite_schema WHERE name LIKE '%stat%'", "")
	s.stored("SELECT * FROM t, pragma_user_version", "1 0 0")

	// Maintenance does not collide with a writer.
	tx := s.begin("UPDATE t SET n = 1")
	s.exec(reader, "VACUUM; PRAGMA incremental_vacuum; PRAGMA wal_checkpoint(TRUNCATE)")
	s.ok(tx.Commit())
}

func TestPlainReadOnly(t *testing.T) {
	s := newSite(t)
	s.exec(s.db, "UPDATE t SET n = 1")
	tx, err := s.open(sqldriver.Options{Key: s.key, Immediate: true}).BeginTx(t.Context(), &sql.TxOptions{ReadOnly: true})
	s.ok(err)
	defer tx.Rollback()
	past := s.open(sqldriver.Options{Key: s.key, At: "main~1"})
	for q, want := range map[runner]string{tx: "1", s.open(sqldriver.Options{}): "1", past: "0"} {
		for _, write := range []string{"DELETE FROM t", "DROP TABLE t", "PRAGMA user_version = 1", "ANALYZE"} {
			if _, err := q.ExecContext(t.Context(), write); err == nil {
				t.Errorf("%s was not refused", write)
			}
		}
		s.want(q, "SELECT n FROM t", want)
	}
	s.exec(s.db, "UPDATE t SET n = 2")
	s.want(tx, "SELECT n FROM t", "1")
	s.want(past, "SELECT n FROM t", "1")
}

func TestPlainKeyWithoutRights(t *testing.T) {
	s := newSite(t)
	stranger, err := keys.New(nil)
	s.ok(err)
	db, before := s.open(sqldriver.Options{Key: stranger}), s.head()
	for _, write := range []string{"DELETE FROM t", "DROP TABLE t", "INSERT INTO t (n) VALUES (1) RETURNING id", "BEGIN; UPDATE t SET n = 1; COMMIT"} {
		if _, err := db.Exec(write); !errors.Is(err, repo.ErrDenied) || s.head() != before {
			t.Errorf("%s: %v", write, err)
		}
		s.want(db, "SELECT * FROM t", "1 0")
	}
	s.exec(s.db, "INSERT INTO t (n) VALUES (5)")
	s.stored("SELECT * FROM t", "1 0;2 5")
}

func TestPlainNames(t *testing.T) {
	s := newSite(t)
	for _, name := range []string{"books", "temp", "main", "no name"} { // books is a contract
		db := sql.OpenDB(sqldriver.Connector(s.repo, sqldriver.Options{Key: s.key, Database: name}))
		if _, err := db.Exec("CREATE TABLE x (y)"); fault.Of(err) == nil {
			t.Errorf("%s: %v", name, err)
		}
		s.ok(db.Close())
	}
}

func TestPlainFollowsMerge(t *testing.T) {
	s := newSite(t)
	s.mergeIn("INSERT INTO t (n) VALUES ('side'); CREATE TABLE u AS SELECT 7 AS x", func() { s.exec(s.db, "INSERT INTO t (n) VALUES ('main')") })
	s.exec(s.db, "INSERT INTO t (n) SELECT x FROM u")
	s.stored("SELECT n FROM t", "0;main;side;7")
}

func TestPlainAfterRepositoryIsClosed(t *testing.T) {
	s := site{T: t}
	s.repo, s.key = ledger(t, t.TempDir())
	s.create()
	rows, err := s.db.Query("SELECT n FROM t UNION ALL SELECT 1")
	s.ok(err)
	writer, unused := s.begin("UPDATE t SET n = 1"), s.begin("")
	s.ok(s.repo.Close())
	for rows.Next() {
	}
	s.ok(errors.Join(rows.Err(), unused.Rollback()))
	if err := writer.Commit(); err == nil {
		t.Error("a closed repository takes a commit")
	}
	if _, err := s.db.Exec("DELETE FROM t"); err == nil {
		t.Error("a closed repository takes a statement")
	}
	s.repo, err = repo.Open(s.repo.Dir(), repo.Options{})
	s.ok(err)
	defer s.repo.Close()
	s.want(s.open(sqldriver.Options{}), "SELECT * FROM t", "1 0")
}
