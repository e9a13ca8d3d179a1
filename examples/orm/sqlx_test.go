package orm

import (
	"database/sql"
	"reflect"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/sqldriver"
	"github.com/jmoiron/sqlx"
)

func TestSqlxStructs(t *testing.T) {
	type item struct {
		Name  string
		Price sql.NullFloat64
		Sold  bool
		Photo []byte
		Added time.Time
	}
	l := newLedger(t)
	db := sqlx.NewDb(l.db, sqldriver.Name)
	items := []item{{Name: "soup"}, {"tea", sql.NullFloat64{Float64: 0.1, Valid: true}, true, []byte{0, 255}, time.Now().UTC()}}
	l.signs(2, func() error { // the commit, and the grant that gives the new database to the team
		tx := db.MustBegin()
		tx.MustExec("CREATE TABLE item (name TEXT PRIMARY KEY, price REAL, sold BOOLEAN, photo BLOB, added TIMESTAMP)")
		_, err := tx.NamedExec("INSERT INTO item (name, price, sold, photo, added) VALUES (:name, :price, :sold, :photo, :added)", items)
		l.ok(err)
		return tx.Commit()
	})
	query, args, err := sqlx.In("SELECT * FROM item WHERE name IN (?) ORDER BY name", []string{"tea", "soup"})
	l.ok(err)
	var got []item
	if l.ok(db.Select(&got, db.Rebind(query), args...)); !reflect.DeepEqual(got, items) {
		t.Errorf("%v, want %v", got, items)
	}
	l.has("main", "SELECT price FROM item WHERE sold", "0.1")
}
