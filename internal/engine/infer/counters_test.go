package infer

import (
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func databaseOf(t *testing.T, sql string) plaindb.Version {
	conn := must(sqlite.OpenTemporary())
	defer conn.Close()
	if err := conn.Exec(sql); err != nil {
		t.Fatal(err)
	}
	none := plaindb.Missing("app", prolly.Empty(prolly.NewCache(nil, 1<<20)))
	return plaindb.Version{Schema: must(plaindb.Compare(conn, none, nil, plaindb.Parse)).New, Rows: none.Rows}
}

func TestCounter(t *testing.T) {
	const tables = "CREATE TABLE total (id INTEGER PRIMARY KEY, n); CREATE TABLE sale (id INTEGER PRIMARY KEY, qty);"
	sale := func(qty int64) []any { return []any{int64(1), qty} }
	for name, c := range map[string]struct {
		event, amount  string
		old, new, want []any
	}{
		"an insertion":               {"INSERT", "new.qty", nil, sale(3), []any{int64(13)}},
		"an update":                  {"UPDATE OF qty", "new.qty - old.qty", sale(3), sale(5), []any{int64(12)}},
		"a deletion":                 {"DELETE", "-old.qty", sale(3), nil, []any{int64(7)}},
		"another event":              {"INSERT", "new.qty", sale(3), nil, []any{int64(10)}},
		"a query":                    {"INSERT", "(SELECT count(*) FROM sale)", nil, sale(3), nil},
		"the application's function": {"INSERT", "weight(new.qty)", nil, sale(3), nil},
	} {
		v := databaseOf(t, tables+"CREATE TRIGGER counts AFTER "+c.event+" ON sale BEGIN UPDATE total SET n = n + "+c.amount+"; END")
		counter := Counter{Database: v, Table: v.Table("total"), Cell: 1, Triggers: TriggersOf(v.Schema)}
		if x := counter.Triggers[0]; !x.AddsTo("total", "n") || x.AddsTo("total", "id") {
			t.Errorf("%s: the trigger adds to other columns", name)
		}
		got, err := counter.After([][]any{{int64(1), int64(10)}}, []Edit{{v.Table("sale"), c.old, c.new}})
		if err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, %v, want %v", name, got, err, c.want)
		}
	}
}
