package sqlsession_test

import (
	"context"
	"crypto"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqldriver"
)

var ctx = context.Background()

// fixture is an empty ledger in memory, with its owner's key.
type fixture struct {
	*testing.T
	*repo.Repository
	key crypto.Signer
}

func open(t *testing.T) *fixture {
	key, err := keys.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	r, err := repo.InMemory(key, repo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	return &fixture{t, r, key}
}

func (l *fixture) db() *sql.DB {
	db := sql.OpenDB(sqldriver.Connector(l.Repository, sqldriver.Options{Key: l.key}))
	l.Cleanup(func() { _ = db.Close() })
	return db
}

type execer interface {
	Exec(string, ...any) (sql.Result, error)
}

func must(t *testing.T, db execer, text string, args ...any) {
	t.Helper()
	if _, err := db.Exec(text, args...); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
}

// refused checks that a statement fails with an error whose code and text begin with want.
func refused(t *testing.T, db execer, want, text string, args ...any) {
	t.Helper()
	if _, err := db.Exec(text, args...); err == nil || !strings.HasPrefix(coded(err).Error(), want) {
		t.Errorf("%s: got %v, want %s", text, coded(err), want)
	}
}

// gives checks the rows of a query.
func gives(t *testing.T, db interface {
	Query(string, ...any) (*sql.Rows, error)
}, want, text string, args ...any) {
	t.Helper()
	rows, err := db.Query(text, args...)
	var list []string
	if err == nil {
		list, err = lines(rows)
	}
	if got := strings.Join(list, " "); err != nil || got != want {
		t.Errorf("%s: got %q, %v, want %q", text, got, err, want)
	}
}

// coded puts the code of an error before its text.
func coded(err error) error {
	if f := fault.Of(err); f != nil {
		return fmt.Errorf("%s %w", f.ID, err)
	}
	return err
}

func line(values []any) string {
	cells := make([]string, len(values))
	for i, v := range values {
		if v != nil {
			cells[i] = fmt.Sprint(v)
		}
	}
	return strings.Join(cells, ",")
}

func lines(rows *sql.Rows) (list []string, err error) {
	defer rows.Close()
	columns, err := rows.Columns()
	for err == nil && rows.Next() {
		values, places := make([]any, len(columns)), make([]any, len(columns))
		for i := range values {
			places[i] = &values[i]
		}
		err = rows.Scan(places...)
		list = append(list, line(values))
	}
	return list, errors.Join(err, rows.Err())
}

func TestSplit(t *testing.T) {
	t.Parallel()
	want := []string{
		"SELECT ';', \"a;\" /* ; */;",
		"create trigger t after insert on a begin update b set n = case when 1 then 2 end; delete from c; end;",
		"CREATE TABLE trigger (begin INT);",
		"CREATE TRIGGER t AFTER INSERT ON a EXECUTE FUNCTION f();",
		"BEGIN;",
		"CREATE ACTION a() PUBLIC AS BEGIN IF 1 THEN DELETE FROM c; END IF; END;",
		"END;",
	}
	script := strings.Join(want, " ;\n-- ;\n") + " CREATE TRIGGER open BEGIN DELETE FROM c;"
	spans, rest := sqlsession.Split(script)
	var got []string
	for _, s := range spans {
		got = append(got, script[s.Start:s.End])
	}
	if !slices.Equal(got, want) || script[rest:] != " CREATE TRIGGER open BEGIN DELETE FROM c;" {
		t.Errorf("got %q and the rest %q", got, script[rest:])
	}
}

func TestControlStatementsAreReadToTheEnd(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]sqlsession.Kind{
		"begin immediate transaction": sqlsession.Begin, "START TRANSACTION ISOLATION LEVEL READ COMMITTED, READ WRITE": sqlsession.Begin,
		"END WORK AND NO CHAIN;": sqlsession.Commit, "ABORT": sqlsession.Rollback, "ROLLBACK TRANSACTION TO a": sqlsession.RollbackTo,
		"WITH replace AS (SELECT 1) SELECT replace('a', 'b', 'c')": sqlsession.Query, "WITH x(n) AS (SELECT 1) DELETE FROM t": sqlsession.Write,
	} {
		if st, err := sqlsession.Parse(text); err != nil || st.Kind != want {
			t.Errorf("%s: kind %d, %v, want %d", text, st.Kind, err, want)
		}
	}
	for _, text := range []string{
		"BEGIN READ ONYL", "BEGIN DELETE FROM t", "START", "COMMIT TO a", "COMMIT AND CHAIN", "ROLLBACK a", "ROLLBACK PREPARED 'a'", "ROLLBACK TO",
		"ROLLBACK TO a b", "SAVEPOINT", "SAVEPOINT a, b", "RELEASE a b", "SET TRANSACTION SNAPSHOT '1'", "BEGIN READ ONLY,", "PRAGMA foreign_keys = 0",
	} {
		if _, err := sqlsession.Parse(text); err == nil {
			t.Errorf("%s is accepted", text)
		}
	}
}

func TestScripts(t *testing.T) {
	t.Parallel()
	db := open(t).db()
	const note = "CREATE TABLE IF NOT EXISTS note (id INTEGER PRIMARY KEY);"
	must(t, db, note)
	must(t, db, note+"CREATE TABLE IF NOT EXISTS tag (id INTEGER PRIMARY KEY); INSERT INTO tag VALUES (1); INSERT INTO note VALUES (1)")
	must(t, db, "DROP TABLE tag; CREATE TABLE tag (name TEXT PRIMARY KEY); INSERT INTO tag VALUES ('new')")
	gives(t, db, "new", "SELECT * FROM tag")

	// Neighbouring writes take effect together, and so does a transaction of the script.
	refused(t, db, "AG0412", "INSERT INTO note VALUES (?); INSERT INTO note VALUES (?)", 2, 1)
	refused(t, db, "AG0412", "BEGIN; INSERT INTO note VALUES (2); SAVEPOINT a; INSERT INTO note VALUES (1); COMMIT")
	must(t, db, "BEGIN; INSERT INTO note VALUES (3); SAVEPOINT a; INSERT INTO note VALUES (4); ROLLBACK TO a; COMMIT")
	gives(t, db, "1 3", "SELECT id FROM note")

	refused(t, db, "AG0134", "BEGIN")
	refused(t, db, "AG0131", "SAVEPOINT a")
	refused(t, db, "AG0107 a ledger has no PRAGMA", "PRAGMA foreign_keys = ON")
	refused(t, db, "AG0107 a ledger has no pragma functions", "SELECT * FROM pragma_table_info('note')")
	refused(t, db, "AG0403", note, 1)
	refused(t, db, "AG0403", note+"DELETE FROM note WHERE id = ?", 1)
	tx, err := db.Begin()
	if err != nil {
		t.Fatal(err)
	}
	must(t, tx, "DELETE FROM note; SAVEPOINT a")
	must(t, tx, note)
	refused(t, tx, "AG0134", "COMMIT")
	if err := tx.Rollback(); err != nil {
		t.Error(err)
	}
	if tx, err = db.BeginTx(ctx, &sql.TxOptions{ReadOnly: true}); err != nil {
		t.Fatal(err)
	}
	refused(t, tx, "AG0107 the transaction is READ ONLY", "DELETE FROM note")
	gives(t, tx, "1 3", "SELECT id FROM note")
	refused(t, tx, "AG0107", "SET TRANSACTION READ WRITE")
	if err := tx.Commit(); err != nil {
		t.Error(err)
	}
}

func TestSchemaStatementsAreReadToTheEnd(t *testing.T) {
	t.Parallel()
	l := open(t)
	db := l.db()
	must(t, db, schema+"CREATE VIEW parts AS SELECT id FROM part; INSERT INTO item VALUES (1, 1, 'tea')")
	for text, want := range map[string]string{
		"DROP TABLE IF EXISTS nosuch, tally":                          "AG0301 DROP takes one table",
		"DROP TABLE tally item":                                       "AG0301 expected the end",
		"DROP TABLE IF NOT EXISTS tally":                              "AG0301",
		"DROP TABLE IF EXISTS parts":                                  "AG0304 parts is not a table",
		"DROP INDEX item_by_name ON part":                             "AG0304 the index item_by_name belongs to item",
		"DROP INDEX nosuch":                                           "AG0203 there is no index nosuch",
		"CREATE TABLE IF NOT EXISTS item AS SELECT 1":                 "AG0301",
		"CREATE TABLE t (a TEXT PRIMARY KEY) COLLATE=utf8_general_ci": "AG0304 a table cannot have the option COLLATE",
		"CREATE TABLE t (a TEXT PRIMARY KEY) AS SELECT 1 WHERE 1 = 1": "AG03",
	} {
		refused(t, db, want, text)
	}
	for _, text := range []string{"DROP TABLE tally; DROP VIEW parts", "CREATE TABLE IF NOT EXISTS item (id INTEGER PRIMARY KEY); CREATE TABLE t (id INTEGER PRIMARY KEY)"} {
		if _, err := l.Exec(ctx, l.key, "", text); !fault.Is(err, "AG0301") {
			t.Errorf("%s: %v", text, err)
		}
	}
	if _, err := db.Exec("DROP TABLE part"); err == nil || !strings.Contains(err.Error(), "the rest of contract db needs it") {
		t.Error(err)
	}
	must(t, db, "DROP TABLE IF EXISTS nosuch.item")
	if _, _, err := l.Ledger().Contract("", "nosuch"); err == nil {
		t.Error("DROP has deployed a contract")
	}
	must(t, db, "DROP VIEW parts; DROP TABLE part; DROP TABLE item CASCADE") // with its index, its trigger and its row
	refused(t, db, "AG0203", "SELECT * FROM item")
	gives(t, db, "0", "SELECT count(*) FROM tally")
}

func TestEveryArgumentIsUsed(t *testing.T) {
	t.Parallel()
	db := open(t).db()
	must(t, db, "CREATE TABLE patient (id INTEGER PRIMARY KEY, height INTEGER)")
	must(t, db, "INSERT INTO patient VALUES (@id, @height)", sql.Named("id", 1), sql.Named("height", 180))
	must(t, db, "INSERT INTO patient VALUES (@id, @height)", sql.Named("id", 2)) // the number of the block
	must(t, db, "INSERT INTO patient (height, id) VALUES (?2 + ?, ?1)", 3, 100, 70)
	gives(t, db, "1,180 2,3 3,170", "SELECT * FROM patient")
	gives(t, db, "3", "SELECT id FROM patient WHERE height = $2 AND id = $1", 3, 170)
	const one = "DELETE FROM patient WHERE id = :id"
	refused(t, db, "AG0403", one)
	refused(t, db, "AG0403", one, sql.Named("id", 1), sql.Named("height", 180))
	refused(t, db, "AG0403", one, sql.Named("id", 1), sql.Named("id", 2))
	refused(t, db, "AG0403", one, sql.Named("id", 1), 2)
	refused(t, db, "AG0403", "DELETE FROM patient WHERE id = ?2", 1, 2)
	refused(t, db, "AG0403", "UPDATE patient SET height = :time WHERE id < @time", sql.Named("time", 1))
}

func TestTimesMeetOnlyIntegers(t *testing.T) {
	t.Parallel()
	db := open(t).db()
	must(t, db, "CREATE TABLE visit (id INTEGER PRIMARY KEY, day TEXT, at INTEGER)")
	when := time.Date(2026, 3, 1, 10, 0, 0, 0, time.UTC)
	must(t, db, "INSERT INTO visit VALUES (1, ?, ?)", when.UTC().Format(time.DateTime), when)
	must(t, db, "INSERT INTO visit (at, day, id) VALUES (:t, '', 2), (:t, '', 3)", sql.Named("t", when.Add(time.Hour)))
	must(t, db, "UPDATE visit SET day = 'none', at = ? WHERE id = 3", when.Add(-time.Hour))
	gives(t, db, "1,2026-03-01 10:00:00", "SELECT id, day FROM visit v WHERE v.at BETWEEN ?1 AND ?1 AND ?1 = at AND at IN (0, ?1)", when)
	gives(t, db, "3", "SELECT id FROM visit WHERE coalesce(at, 0) < ? - 1", when)
	gives(t, db, "1", "SELECT id FROM visit WHERE day > '' AND coalesce(at, 0) = ?", when.UnixMilli())
	for _, text := range []string{
		"INSERT INTO visit VALUES (4, ?, 0)", "INSERT INTO visit SELECT 4, ?, 0", "UPDATE visit SET day = ?", "DELETE FROM visit WHERE day < ?",
		"DELETE FROM visit WHERE ? > day", "DELETE FROM visit WHERE day BETWEEN 0 AND ?", "DELETE FROM visit WHERE coalesce(day, at) > ?",
		"DELETE FROM visit WHERE day || at > ?", "SELECT 1 FROM (SELECT day AS at FROM visit) WHERE at > ?", "SELECT datetime(at) > ? FROM visit",
	} {
		refused(t, db, "AG0136", text, when)
	}
}

// A CALL in a transaction returns no rows of an earlier statement, and none that ignore the transaction's writes.
func TestCallsInATransaction(t *testing.T) {
	t.Parallel()
	l := open(t)
	_, err := l.Deploy(ctx, l.key, "", "shop", `DIALECT 1;
CREATE TABLE item (id INTEGER PRIMARY KEY);
CREATE ACTION clear() PUBLIC AS BEGIN DELETE FROM item; END;
CREATE ACTION size() PUBLIC READONLY RETURNS (n INTEGER) AS BEGIN RETURN SELECT count(*) FROM item; END;`)
	if err != nil {
		t.Fatal(err)
	}
	db := l.db()
	must(t, db, "INSERT INTO item VALUES (7)")
	refused(t, db, "AG0403", "CALL shop.clear()", 7)
	tx, err := db.Begin()
	if err != nil {
		t.Fatal(err)
	}
	gives(t, tx, "7", "SELECT id FROM item")
	gives(t, tx, "", "CALL shop.clear()")
	gives(t, tx, "0", "CALL shop.size()")
	if err := tx.Commit(); err != nil {
		t.Error(err)
	}
	gives(t, db, "0", "CALL shop.size()")
}

// ROLLBACK TO does not make a client forget what it has read.
func TestReadsOutlastARollbackToASavepoint(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, before := range []string{"SAVEPOINT a", "SAVEPOINT a; INSERT INTO item VALUES (2, 0, 'scratch')"} {
		db := open(t).db()
		must(t, db, schema+"INSERT INTO item VALUES (1, 5, 'tea')")
		tx, err := db.Begin()
		if err != nil {
			t.Fatal(err)
		}
		must(t, tx, before)
		gives(t, tx, "5", "SELECT qty FROM item WHERE id = 1")
		must(t, tx, "DELETE FROM item; ROLLBACK TO a; UPDATE item SET qty = 4")
		must(t, db, "UPDATE item SET qty = 9")
		if err := tx.Commit(); !fault.Is(err, "AG0444") {
			t.Errorf("after %s, an update was lost: %v", before, err)
		}
	}
}

// A replica gets only the stored receipt from a remote producer, and other writes may precede the statement in its block.
func TestRowCountFromAStoredBlock(t *testing.T) {
	t.Parallel()
	l := open(t)
	must(t, l.db(), schema)
	submit := func(call repo.Call) (repo.Result, error) {
		other, err := l.Typed(ctx, "", "INSERT INTO item (id) VALUES (1), (2), (3)")
		if err != nil {
			return repo.Result{}, err
		}
		var list []request.Request
		for _, c := range []repo.Call{other, call} {
			st, err := l.Ask(ctx, l.key, c, "")
			if err != nil {
				return repo.Result{}, err
			}
			list = append(list, st.Request)
		}
		answers, err := l.Repository.Run(ctx, l.key, list...)
		if err != nil || answers[0].Block != answers[1].Block {
			t.Fatal(answers, err)
		}
		stored, err := l.Ledger().Find(answers[1].Transaction)
		answers[1].Receipt = stored.Receipt
		return answers[1].Result, err
	}
	update := sqlsession.Statement{Kind: sqlsession.Write, Text: "UPDATE item SET name = name WHERE id > 1"}
	res, err := new(sqlsession.Session).Run(ctx, sqlsession.Target{Repository: l.Repository, Submit: submit}, update)
	if err != nil {
		t.Fatal(err)
	}
	must(t, l.db(), "DELETE FROM item")
	if n, err := res.RowsAffected(); n != 2 || err != nil {
		t.Errorf("%d rows, %v, want 2", n, err)
	}
}
