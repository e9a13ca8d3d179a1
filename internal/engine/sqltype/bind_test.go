package sqltype_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

const billTable = "CREATE TABLE bill (id INTEGER PRIMARY KEY, net TEXT COLLATE aergo_decimal, due TEXT, note TEXT)"

// bills has the table bill of dialect 2, besides the tables of schema.
type bills struct{ schema }

func (s bills) Table(in, name, revision string) *sqltype.Table {
	if name != "bill" {
		return s.schema.Table(in, name, revision)
	}
	columns := []sqltype.Column{
		{Name: "id", Type: sqltype.Integer}, {Name: "net", Type: sqltype.Decimal, Declared: "DECIMAL(12,2)"}, {Name: "due", Type: sqltype.Date, Declared: "DATE"}, {Name: "note", Type: sqltype.Text},
	}
	return &sqltype.Table{Schema: "main", Name: name, Dialect: 2, Columns: columns, Key: columns[:1]}
}

// replayed has statements with what SQLite gets for them in a contract, without blanks, or with a part of their error.
var replayed = map[string]string{
	"SELECT note FROM bill WHERE id = :id AND net > 5":                    "SELECTnoteFROMbillWHEREid=:idANDnet>(('5')COLLATEaergo_decimal)",
	"UPDATE bill SET due = '2026-1-31' WHERE id = 1":                      "UPDATEbillSETdue='2026-01-31'WHEREid=1",
	"DELETE FROM bill WHERE note = 'x'":                                   "DELETEFROMbillWHERE(id)IN(SELECTidFROMbillASbillWHEREnote='x')",
	"SELECT note FROM bill ORDER BY due LIMIT 1":                          "SELECTnoteFROMbillORDERBYdue,bill.idLIMIT1",
	"SELECT 1 FROM bill WHERE EXISTS (SELECT 1 FROM bill) AND id = 2":     "SELECT1FROMbillWHEREEXISTS(SELECT1FROMbill)ANDid=2",
	"SELECT net / 3 FROM bill GROUP BY 1":                                 "can be written in several ways",
	"SELECT DISTINCT net / 3 FROM bill":                                   "can be written in several ways",
	"INSERT INTO bill (id, due) SELECT id, net FROM bill":                 "bill.due is DATE, but the value is DECIMAL",
	"SELECT due + :text FROM bill":                                        "not clear which types",
	"SELECT DEFAULT":                                                      "whole value",
	"CREATE INDEX recent ON bill (id) WHERE due > current_date":           "differs from one transaction to the next",
	"SELECT row_number() OVER w FROM bill WINDOW w AS (ORDER BY due)":     "depends on the order",
	"SELECT sum(net) OVER (ORDER BY due RANGE 1 PRECEDING) FROM bill":     "RANGE with a distance",
	"SELECT CAST(id AS NUMERIC(39)), INTERVAL '1' DAY, 1::date FROM bill": "1 to 38 digits",
}

func bindBills(sql string, replays bool) (sqltype.Bound, error) {
	return sqltype.Bind(sql, sqltype.Env{Schema: bills{}, Replayed: replays, Param: func(name string, _ int) sqltype.Type {
		return map[string]sqltype.Type{":id": sqltype.Integer, ":text": sqltype.Open}[name]
	}})
}

func TestBind(t *testing.T) {
	for sql, want := range replayed {
		b, err := bindBills(sql, true)
		if got := strings.ReplaceAll(b.SQL, " ", ""); err == nil && got != want || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngives %s, %v\nnot   %s", sql, got, err, want)
		}
	}
}

// An error of SQLite must point into the statement as it was written.
func TestOrigin(t *testing.T) {
	const sql = "SELECT net * 2.5 + 1, oops FROM bill"
	b, err := bindBills(sql, false)
	if got := b.Origin(strings.Index(b.SQL, "oops")); err != nil || got != strings.Index(sql, "oops") {
		t.Errorf("%s: %d, %v", b.SQL, got, err)
	}
}

func TestOutline(t *testing.T) {
	const sql = "WITH x AS (SELECT 1) INSERT INTO shop.bill SELECT b.*, extract(day FROM due), 2::numeric(5,1) FROM x, bill b ORDER BY 1 ON CONFLICT (id) WHERE id > 3 DO NOTHING"
	o, err := sqltype.OutlineOf(sql, bills{})
	if got := fmt.Sprint(o.Tables, len(o.Values), o.Stars[0].Columns, o.Fills[0].Columns, err); got != "[{shop bill} { bill}] 2 [b.id b.net b.due b.note] [id net due note] <nil>" {
		t.Error(got)
	}
}

// FuzzBind checks that a query without extended types reaches SQLite unchanged, and that rewriting leaves a valid statement valid.
func FuzzBind(f *testing.F) {
	for _, seeds := range []map[string]string{described, rewritten, replayed} {
		for sql := range seeds {
			f.Add(sql, false)
			f.Add(sql, true)
		}
	}
	db, err := sqlite.Open(":memory:", sqlite.Options{})
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { _ = db.Close() })
	for _, err := range []error{sqlvalue.Register(db), db.Exec(table + ";" + view + ";" + billTable)} {
		if err != nil {
			f.Fatal(err)
		}
	}
	prepare := func(sql string) error {
		st, _, err := db.Prepare(sql)
		if st != nil {
			_ = st.Finalize()
		}
		return err
	}
	f.Fuzz(func(t *testing.T, sql string, replays bool) {
		_, _ = sqltype.OutlineOf(sql, bills{})
		b, err := bindBills(sql, replays)
		if err != nil {
			return
		}
		if !replays && !b.Extended && b.SQL != sql {
			t.Errorf("%q became %q", sql, b.SQL)
		}
		if err := prepare(b.SQL); err != nil && prepare(sql) == nil && strings.Contains(err.Error(), "syntax error") {
			t.Errorf("%q became %q: %v", sql, b.SQL, err)
		}
	})
}
