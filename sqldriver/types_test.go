package sqldriver_test

import (
	"database/sql"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqldriver"
)

// TestTypes stores Go's values in columns of dialect 2, and reads them back through the driver and through Rows.Scan.
func TestTypes(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	key := ledgertest.Key("alice")
	r, err := repo.InMemory(key, repo.Options{})
	must(err)
	defer r.Close()
	_, err = r.Deploy(t.Context(), key, "", "books", `DIALECT 2;
CREATE TABLE bill (id INTEGER PRIMARY KEY, "Total" DECIMAL(30,2), paid BOOLEAN, due DATE, at TIMESTAMPTZ, weight REAL, note VARCHAR(9), ms INTEGER);
CREATE ACTION echo(:total DECIMAL(30,2), :paid BOOLEAN, :due DATE, :at TIMESTAMPTZ, :weight REAL, :ms INTEGER) PUBLIC
RETURNS (total DECIMAL(30,2), paid BOOLEAN, due DATE, at TIMESTAMPTZ, weight REAL, ms INTEGER) AS BEGIN SELECT :total, :paid, :due, :at, :weight, :ms; END;`)
	must(err)
	db := sql.OpenDB(sqldriver.Connector(r, sqldriver.Options{Key: key}))
	defer db.Close()

	total, due := decimal.MustParse("123456789012345678901234.50"), time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	at := time.Date(2026, 3, 1, 12, 0, 0, 123456000, time.FixedZone("Seoul", 9*3600))
	want := []any{total.String(), true, due, at.UTC(), 0.1, at.UnixMilli()}
	const columns = `"Total", paid, due, at, weight, ms`
	check := func(what string, row *sql.Row) {
		t.Helper()
		got := make([]any, len(want))
		if err := row.Scan(&got[0], &got[1], &got[2], &got[3], &got[4], &got[5]); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s gives %#v, %v", what, got, err)
		}
	}
	const insert = "INSERT INTO books.bill (id, " + columns + ") VALUES (?, ?, ?, ?, ?, ?, ?) RETURNING " + columns
	check("RETURNING", db.QueryRow(insert, 1, total, true, due, at, 0.1, at))
	check("a query", db.QueryRow(`SELECT `+columns+` FROM books.bill WHERE "Total" = ? AND paid = ? AND due = ? AND at >= ? AND ms = ?`, total, true, due, at, at))
	check("a CALL", db.QueryRow("CALL books.echo(?, ?, ?, ?, ?, ?)", total, true, due, at, 0.1, at))
	check("a CALL with literals", db.QueryRow("CALL books.echo(123456789012345678901234.5, TRUE, '2026-03-01', ?1, 0.1, ?2)", at, at))
	tx, err := db.Begin()
	must(err)
	check("RETURNING in a transaction", tx.QueryRow(insert, 2, &total, sql.NullBool{Bool: true, Valid: true}, sql.NullTime{Time: due, Valid: true}, at, 0.1, at))
	check("a query in a transaction", tx.QueryRow("SELECT "+columns+" FROM books.bill WHERE id = 2"))
	must(tx.Commit())
	if _, err := db.Exec("UPDATE books.bill SET note = ?", at); err == nil || !strings.Contains(err.Error(), "a time.Time is passed as") {
		t.Errorf("a time for a text: %v", err)
	}

	_, err = db.Exec(`UPDATE books.bill SET "Total" = ? WHERE id = 2`, 0.1)
	must(err)
	var exact decimal.Decimal
	var text string
	var float float64
	must(db.QueryRow(`SELECT "Total", "Total" * 2, "Total" FROM books.bill WHERE id = 2`).Scan(&exact, &text, &float))
	if got := fmt.Sprint(exact, " ", text, " ", float); got != "0.10 0.20 0.1" {
		t.Error(got)
	}

	rows, err := db.Query(`SELECT "Total", paid, due + 1 AS next, note FROM books.bill`)
	must(err)
	types, err := rows.ColumnTypes()
	must(err)
	must(rows.Close())
	for i, want := range []string{"Total DECIMAL 30 2 0 Null[", "paid BOOLEAN 0 0 0 NullBool", "next DATE 0 0 0 NullTime", "note VARCHAR 0 0 9 NullString"} {
		precision, scale, _ := types[i].DecimalSize()
		length, _ := types[i].Length()
		if got := fmt.Sprintln(types[i].Name(), types[i].DatabaseTypeName(), precision, scale, length, types[i].ScanType().Name()); !strings.HasPrefix(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}

	own, err := r.Query(t.Context(), "", `SELECT "Total", paid, paid, due, due, at FROM books.bill WHERE id = 1`)
	must(err)
	defer own.Close()
	var paid bool
	var one int
	var day sql.NullTime
	var moment time.Time
	own.Next()
	must(own.Scan(&exact, &paid, &one, &text, &day, &moment))
	if exact != total || !paid || one != 1 || text != "2026-03-01" || day.Time != due || moment != at.UTC() {
		t.Error(exact, paid, one, text, day, moment)
	}
}
