package sqlsession_test

import (
	"database/sql"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/compatmode"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/repo"
)

const workshop = `DIALECT 1;
CREATE TABLE part (id INTEGER PRIMARY KEY, size TEXT, message TEXT);
CREATE TABLE screw (id INTEGER PRIMARY KEY, part INTEGER REFERENCES part ON DELETE CASCADE);
CREATE INDEX screw_by_part ON screw (part);
CREATE ACTION put(:id INTEGER, :size TEXT) PUBLIC AS BEGIN
  INSERT INTO part VALUES (:id, :size, 'new');
  INSERT INTO screw VALUES (:id, :id);
END;`

func openWorkshop(t *testing.T, engine uint64) *sql.DB {
	l := openOn(t, engine)
	if _, err := l.Deploy(t.Context(), l.key, "", "shop", workshop); err != nil {
		t.Fatal(err)
	}
	db := l.db()
	must(t, db, "CALL shop.put(1, '40')")
	must(t, db, "CALL shop.put(2, '')")
	return db
}

func affects(t *testing.T, db execer, want int64, text string) {
	t.Helper()
	res, err := db.Exec(text)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	if got, err := res.RowsAffected(); got != want || err != nil {
		t.Errorf("%s: %d rows, %v, want %d", text, got, err, want)
	}
}

func TestProgramOfTheFirstReleaseGetsItsAnswers(t *testing.T) {
	t.Setenv(compatmode.Variable, "1.0")
	db := openWorkshop(t, 0)
	const large = "SELECT count(*) FROM part WHERE CAST(size AS NUMERIC) > 10"
	gives(t, db, "1", large)
	gives(t, db, "40", "SELECT size::int FROM part WHERE id = 1")
	affects(t, db, 2, "CALL shop.put(3, '50')")
	affects(t, db, 0, "UPDATE part SET size = size")
	affects(t, db, 2, "DELETE FROM part WHERE id = 3")

	tx, err := db.Begin()
	if err != nil {
		t.Fatal(err)
	}
	affects(t, tx, 2, "DELETE FROM part WHERE id = 1")
	gives(t, tx, "2", "SELECT CAST(id AS BOOLEAN) FROM (SELECT 2 AS id)")
	if err := tx.Commit(); err != nil {
		t.Fatal(err)
	}

	t.Setenv(compatmode.Variable, "")
	refused(t, db, fault.InvalidQuery, large)
	affects(t, db, 0, "CALL shop.put(3, '50')")
	affects(t, db, 1, "DELETE FROM part WHERE id = 3")
}

func TestEngine2HasNoAnswersOfTheFirstRelease(t *testing.T) {
	t.Setenv(compatmode.Variable, "1.0")
	db := openWorkshop(t, 2)
	gives(t, db, "true", "SELECT CAST(1 AS BOOLEAN)")
	affects(t, db, 0, "CALL shop.put(3, '50')")
}

func TestStatementsOfTheFirstReleaseNeedNoSetting(t *testing.T) {
	db := openWorkshop(t, 1)
	gives(t, db, "new new", "SELECT message FROM part JOIN log() ON number = id")
	gives(t, db, "new new", "SELECT message FROM part JOIN txs() ON number = id")
	refused(t, db, fault.InvalidQuery, "SELECT message FROM log(), txs()")

	const remove = "DELETE FROM part WHERE id = :id"
	refused(t, db, fault.ArgumentMismatch, remove, sql.Named("id", 1), sql.Named("id", 2))
	must(t, db, remove, sql.Named("size", "40"), sql.Named("id", 1))
	gives(t, db, "2", "SELECT id FROM part")
}

func TestOnlyTheFirstReleaseCanBeAskedFor(t *testing.T) {
	key := open(t).key
	t.Setenv(compatmode.Variable, "1")
	if _, err := repo.InMemory(key, repo.Options{}); !fault.Is(err, fault.InvalidValue) {
		t.Errorf("got %v", err)
	}
}
