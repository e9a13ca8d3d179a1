package sqldriver_test

import (
	"cmp"
	"database/sql"
	"testing"

	"github.com/aergo-git/aergo-git/sqldriver"
)

func TestLastInsertId(t *testing.T) {
	r, key := ledger(t, "")
	defer r.Close()
	db := sql.OpenDB(sqldriver.Connector(r, sqldriver.Options{Key: key}))
	defer db.Close()
	if _, err := r.Deploy(t.Context(), key, "", "app", `DIALECT 2;
		CREATE TABLE note (id INTEGER PRIMARY KEY AUTOINCREMENT, body TEXT UNIQUE);
		CREATE TABLE audit (id INTEGER GENERATED ALWAYS AS IDENTITY (START WITH 500) PRIMARY KEY);
		CREATE TRIGGER audited AFTER INSERT ON note BEGIN INSERT INTO audit (id) VALUES (DEFAULT); END;`); err != nil {
		t.Fatal(err)
	}
	inserts := func(exec func(string, ...any) (sql.Result, error), statement string, want int64) {
		t.Helper()
		res, err := exec(statement)
		if err != nil {
			t.Fatal(err)
		}
		if id, err := res.LastInsertId(); id != want || (err == nil) != (want != 0) {
			t.Errorf("%s: %d, %v", statement, id, err)
		}
	}
	inserts(db.Exec, "INSERT INTO app.note (body) VALUES ('a'), ('b')", 2)
	inserts(db.Exec, "INSERT INTO app.note VALUES (7, 'c')", 7)
	inserts(db.Exec, "UPDATE app.note SET body = 'x' WHERE id = 1", 0)
	tx := begin(db)
	inserts(tx.Exec, "SET LOCAL aergo.message = 'One more'", 0)
	inserts(tx.Exec, "INSERT INTO app.note (body) VALUES ('d')", 8)
	var message string
	if err := cmp.Or(tx.Commit(), db.QueryRow("SELECT message FROM txs() LIMIT 1").Scan(&message)); err != nil || message != "One more" {
		t.Error(message, err)
	}
}
