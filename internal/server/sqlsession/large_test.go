package sqlsession_test

import (
	"database/sql"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/sqldriver"
)

func inTransaction(t *testing.T, db *sql.DB, fn func(*sql.Tx)) error {
	t.Helper()
	tx, err := db.Begin()
	if err != nil {
		t.Fatal(err)
	}
	fn(tx)
	return tx.Commit()
}

func (l *fixture) commits(db *sql.DB, fn func(*sql.Tx)) {
	l.Helper()
	if err := inTransaction(l.T, db, fn); err != nil {
		l.Fatal(err)
	}
}

func (l *fixture) verifies() {
	l.Helper()
	if _, err := l.Verify(ctx, audit.Options{Full: true}); err != nil {
		l.Error(err)
	}
}

const signedAsRows = "SELECT count(*) FROM txs() WHERE action = 'ROW CHANGES;'"

func TestWhatCannotBeReplayedRunsOnce(t *testing.T) {
	t.Parallel()
	l := open(t)
	db := l.db()
	must(t, db, "CREATE TABLE draw (id SERIAL PRIMARY KEY, n INTEGER)")
	l.commits(db, func(tx *sql.Tx) { must(t, tx, "INSERT INTO draw (n) VALUES (1), (2)") })
	gives(t, db, "0", signedAsRows)

	var drawn string
	l.commits(db, func(tx *sql.Tx) {
		if err := tx.QueryRow("INSERT INTO draw (n) VALUES (random()) RETURNING n").Scan(&drawn); err != nil {
			t.Fatal(err)
		}
		must(t, tx, "SAVEPOINT drawn; UPDATE draw SET n = random(); ROLLBACK TO drawn")
		gives(t, tx, "1", "SELECT count(*) > 0 FROM log()")
	})
	gives(t, db, "1 2 "+drawn, "SELECT n FROM draw ORDER BY id")
	gives(t, db, "1", signedAsRows)

	l.commits(db, func(tx *sql.Tx) {
		for n := range 3000 {
			must(t, tx, "INSERT INTO draw (n) VALUES (?)", n)
		}
	})
	gives(t, db, "3003,3003", "SELECT count(*), max(id) FROM draw")
	gives(t, db, "2", signedAsRows)
	l.verifies()
}

func TestTablesAndRowsCommitTogether(t *testing.T) {
	t.Parallel()
	l := open(t)
	db := l.db()
	migration := func(town string) func(*sql.Tx) {
		return func(tx *sql.Tx) {
			must(t, tx, "CREATE TABLE map.town (name TEXT PRIMARY KEY); INSERT INTO town VALUES ('Ulm')")
			must(t, tx, "SAVEPOINT s; ALTER TABLE town ADD gone TEXT; UPDATE town SET gone = 'x'; ROLLBACK TO s")
			must(t, tx, "CREATE TABLE app.version (n INTEGER PRIMARY KEY); INSERT INTO version VALUES (1)")
			must(t, tx, "CREATE TABLE map.street (name TEXT PRIMARY KEY, town TEXT REFERENCES town DEFERRABLE INITIALLY DEFERRED)")
			must(t, tx, "INSERT INTO street VALUES ('High', ?)", town)
		}
	}
	if err := inTransaction(t, db, migration("Nowhere")); err == nil || !strings.HasPrefix(coded(err).Error(), "AG0414") {
		t.Errorf("a street without a town: %v", err)
	}
	gives(t, db, "1", "SELECT count(*) FROM log()")
	l.commits(db, migration("Ulm"))
	gives(t, db, "Ulm,High,Ulm,1", "SELECT * FROM town, street, version")
	gives(t, db, "2", "SELECT count(*) FROM log()")
	l.verifies()
}

func TestATransactionOfSeveralBlocks(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	l := open(t)
	db := l.db()
	must(t, db, "CREATE TABLE page (id INTEGER PRIMARY KEY, body TEXT)")
	l.commits(db, func(tx *sql.Tx) {
		for id := range 20 {
			must(t, tx, "INSERT INTO page VALUES (?, ?)", id, strings.Repeat("x", 1<<20))
		}
	})
	gives(t, db, "20,20971520", "SELECT count(*), sum(length(body)) FROM page")
	gives(t, db, "2", signedAsRows)
	l.verifies()
}

// plain gives the ledger the plain database site.
func (l *fixture) plain(schema string) {
	db := sql.OpenDB(sqldriver.Connector(l.Repository, sqldriver.Options{Key: l.key, Database: "site"}))
	defer db.Close()
	must(l.T, db, schema)
}

func TestNoTransactionOnAContendedRowFails(t *testing.T) {
	tier.Slow(t)
	const schema = "CREATE TABLE counter (id INTEGER PRIMARY KEY, n INTEGER); INSERT INTO counter VALUES (1, 0)"
	contract, plain := open(t), open(t)
	must(t, contract.db(), schema)
	plain.plain(schema)
	for _, l := range []*fixture{contract, plain} {
		var clients sync.WaitGroup
		for i := range 8 {
			c, query := l.connect(), "SELECT n FROM counter WHERE id = $1"+strings.Repeat(" FOR UPDATE", i%2)
			clients.Go(func() {
				for range 25 {
					if err := pgx.BeginFunc(ctx, c, func(tx pgx.Tx) (err error) {
						var n int64
						if err = tx.QueryRow(ctx, query, 1).Scan(&n); err == nil {
							_, err = tx.Exec(ctx, "UPDATE counter SET n = $1", n+1)
						}
						return err
					}); err != nil {
						t.Error(err)
						return
					}
				}
			})
		}
		clients.Wait()
		gives(t, l.db(), "200", "SELECT n FROM counter")
	}
}

func TestThePortReadsAPlainDatabase(t *testing.T) {
	t.Parallel()
	l := open(t)
	l.plain(`CREATE TABLE Post (id INTEGER PRIMARY KEY AUTOINCREMENT, author REFERENCES missing, score REAL, at DATETIME, title VARCHAR(5));
		CREATE VIRTUAL TABLE search USING fts5(title); INSERT INTO search VALUES ('green tea');
		INSERT INTO post VALUES (1, 7, 0.5, 'yesterday', 'too long'); CREATE TABLE tag (id INTEGER); ANALYZE`)
	c := l.connect()
	for query, want := range map[string]string{
		"SELECT * FROM post WHERE score < 1":                                        "1,7,0.5,yesterday,too long",
		"INSERT OR REPLACE INTO tag VALUES (2) RETURNING id":                        "2",
		"SELECT title FROM search WHERE search MATCH 'tea'":                         "green tea",
		"SELECT count(*) FROM information_schema.columns WHERE table_name = 'Post'": "5",
	} {
		rows, _ := c.Query(ctx, query)
		got, err := pgx.CollectOneRow(rows, func(row pgx.CollectableRow) ([]any, error) { return row.Values() })
		if line(got) != want || err != nil {
			t.Errorf("%s: %v, %v", query, got, err)
		}
	}
}
