package facts_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

var shop = must(sqlcontract.Compile("shop", `DIALECT 2;
CREATE TABLE customer (id INTEGER PRIMARY KEY, credit INTEGER, total INTEGER, latest INTEGER);
CREATE TABLE sale (id INTEGER PRIMARY KEY, customer INTEGER, total INTEGER);
CREATE TABLE shelf (id INTEGER PRIMARY KEY, size INTEGER);
CREATE TABLE box (id INTEGER PRIMARY KEY, shelf INTEGER REFERENCES shelf ON DELETE CASCADE);
CREATE TRIGGER sold AFTER INSERT ON sale BEGIN UPDATE customer SET total = total + NEW.total, latest = NEW.total WHERE id = NEW.customer; END;`))

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func key(table string, id int64) []byte { return must(wire.AppendKey(nil, "shop", table, id)) }

func row(table string, numbers ...int64) []byte {
	var cells []any
	for _, n := range numbers {
		cells = append(cells, n)
	}
	return must(shop.Table(table).AppendRow(nil, cells))
}

func TestMannersOfAssignments(t *testing.T) {
	for sql, want := range map[string]sqltype.Manner{
		"UPDATE customer SET total = :p1;":                                  sqltype.Sets,
		"UPDATE customer SET total = credit;":                               sqltype.Derives,
		"UPDATE customer SET total = (SELECT sum(total) FROM sale);":        sqltype.Derives,
		"UPDATE customer AS c SET total = 1 + c.total - :p1 * 2;":           sqltype.Adds,
		"UPDATE customer SET (credit, total) = (1, total - 1);":             sqltype.Adds,
		"UPDATE customer SET total = 100 - total;":                          sqltype.Computes,
		"UPDATE customer SET total = total + total;":                        sqltype.Computes,
		"UPDATE customer SET total = @time;":                                sqltype.Computes,
		"UPDATE sale SET total = total + 1; UPDATE customer SET total = 0;": sqltype.Sets,
		"UPDATE sale SET total = 0;":                                        0,

		"UPDATE customer SET total = 0; UPDATE customer SET total = total + 1;":                      sqltype.Sets | sqltype.Adds,
		"INSERT INTO customer (id) VALUES (1) ON CONFLICT DO UPDATE SET total = excluded.total;":     sqltype.Sets,
		"INSERT INTO customer (id) VALUES (1) ON CONFLICT DO UPDATE SET total = customer.total + 1;": sqltype.Adds,
	} {
		if got := (facts.Programs{}).Of(shop, sql).Manner("customer", "total"); got != want {
			t.Errorf("%s has the manner %04b, want %04b", sql, got, want)
		}
	}

	triggers := facts.Programs{}.Of(shop, "")
	for column, want := range map[string]sqltype.Manner{"credit": 0, "total": sqltype.Adds, "latest": sqltype.Sets} {
		if got := triggers.TriggerManner("customer", column); got != want {
			t.Errorf("triggers assign %s in the manner %04b, want %04b", column, got, want)
		}
	}
}

func TestOnlyAmbiguousListsNeedASecondRun(t *testing.T) {
	updated := func(table string, id int64) sqlcontract.RowChange {
		return sqlcontract.RowChange{Key: key(table, id), Old: []byte{1}, New: []byte{2}}
	}
	for _, c := range []struct {
		sql  string
		list []sqlcontract.RowChange
		want bool
	}{
		{"UPDATE shelf SET size = 1;", []sqlcontract.RowChange{updated("shelf", 1), updated("shelf", 2)}, false},
		{"UPDATE shelf SET id = 1, size = 1 WHERE id = 1;", []sqlcontract.RowChange{updated("shelf", 1)}, false},
		{"UPDATE shelf SET id = 3 - id;", []sqlcontract.RowChange{updated("shelf", 1), updated("shelf", 2)}, true},
		{"DELETE FROM shelf;", []sqlcontract.RowChange{updated("box", 1), updated("shelf", 1)}, true},
		{"INSERT INTO sale VALUES (1, 1, 1);", []sqlcontract.RowChange{updated("customer", 1)}, true},
		{"UPDATE customer SET credit = 1;", []sqlcontract.RowChange{updated("customer", 1)}, false},
	} {
		if got := must(facts.Programs{}.Of(shop, c.sql).NeedsLog(c.list)); got != c.want {
			t.Errorf("%s needs a log: %v, want %v", c.sql, got, c.want)
		}
	}
}

func TestAProgramTellsTheWritersIfEachTableHasOneKind(t *testing.T) {
	sale := sqlcontract.RowChange{Key: key("sale", 1), New: row("sale", 1, 40)}
	total := sqlcontract.RowChange{Key: key("customer", 1), Old: row("customer", 0, 0, 0), New: row("customer", 0, 40, 40)}
	list := []sqlcontract.RowChange{total, sale}

	const sells = "INSERT INTO sale VALUES (1, 1, 40);"
	change := must(facts.Derive(facts.Programs{}.Of(shop, sells), list))
	if change == nil || change.IsInferred || !change.After(total.Key).IsIndirect() || change.After(sale.Key).IsIndirect() {
		t.Errorf("the change is %+v", change)
	}
	for _, doubt := range []string{"UPDATE customer SET credit = 0;", "UPDATE sale SET id = 1;", "CALL recount();"} {
		if change := must(facts.Derive(facts.Programs{}.Of(shop, sells+doubt), list)); change != nil {
			t.Errorf("%s leaves no doubt", doubt)
		}
	}
}

func TestALogTellsRowsApartInASwap(t *testing.T) {
	move := func(from, to, size int64) sqlcontract.RowWrite {
		return sqlcontract.RowWrite{OldKey: key("shelf", from), Old: row("shelf", size), NewKey: key("shelf", to), New: row("shelf", size)}
	}
	change := facts.FromLog([]sqlcontract.RowWrite{move(1, 9, 10), move(2, 1, 20), move(9, 2, 10)})
	if len(change.Moved()) != 2 || change.Before(key("shelf", 1)) != change.After(key("shelf", 2)) || change.After(key("shelf", 9)) != nil {
		t.Errorf("the rows are %+v", change.Rows)
	}
	if change.Explains([]sqlcontract.RowChange{{Key: key("shelf", 1), Old: row("shelf", 10), New: row("shelf", 30)}}) {
		t.Error("the log explains a value that it has not written")
	}
}

func TestALogShowsWhatTheChangeListHides(t *testing.T) {
	write := func(table string, from, to, old, new int64, depth int) sqlcontract.RowWrite {
		w := sqlcontract.RowWrite{OldKey: key(table, from), Old: row(table, old), Depth: depth}
		if to != 0 {
			w.NewKey, w.New = key(table, to), row(table, new)
		}
		return w
	}
	for name, c := range map[string]struct {
		log              []sqlcontract.RowWrite
		deletions, edits int
	}{
		"a move":                           {[]sqlcontract.RowWrite{write("shelf", 1, 9, 5, 5, 0)}, 0, 0},
		"a move onto a deleted row":        {[]sqlcontract.RowWrite{write("shelf", 2, 0, 6, 0, 0), write("shelf", 1, 2, 5, 5, 0)}, 1, 0},
		"a statement undoes a cascade":     {[]sqlcontract.RowWrite{write("box", 1, 1, 1, 2, 1), write("box", 1, 1, 2, 1, 0)}, 0, 1},
		"a statement undoes a statement":   {[]sqlcontract.RowWrite{write("box", 1, 1, 1, 2, 0), write("box", 1, 1, 2, 1, 0)}, 0, 0},
		"a cascade undoes another cascade": {[]sqlcontract.RowWrite{write("box", 1, 1, 1, 2, 1), write("box", 1, 1, 2, 1, 1)}, 0, 0},
	} {
		change := facts.FromLog(c.log)
		if len(change.HiddenDeletions()) != c.deletions || len(change.HiddenEdits()) != c.edits {
			t.Errorf("%s hides the deletions %v and the edits %v", name, change.HiddenDeletions(), change.HiddenEdits())
		}
	}
}

func TestALogTellsWhoHasWrittenEachCell(t *testing.T) {
	k := key("customer", 1)
	change := facts.FromLog([]sqlcontract.RowWrite{
		{OldKey: k, Old: row("customer", 0, 0, 0), NewKey: k, New: row("customer", 0, 40, 40), Depth: 1},
		{OldKey: k, Old: row("customer", 0, 40, 40), NewKey: k, New: row("customer", 5, 40, 7)},
	})
	want := []facts.Writers{facts.Direct, facts.Indirect, facts.Direct | facts.Indirect}
	if got := must(change.After(k).Cells(shop.Table("customer"))); !slices.Equal(got, want) {
		t.Errorf("the writers are %v, want %v", got, want)
	}
}

func TestInferenceAdmitsWhatItCannotKnow(t *testing.T) {
	var list []sqlcontract.RowChange
	for id, size := range map[int64]int64{1: 10, 2: 20, 3: 20} {
		list = append(list,
			sqlcontract.RowChange{Key: key("shelf", id), Old: row("shelf", size)},
			sqlcontract.RowChange{Key: key("shelf", 10*id), New: row("shelf", size)})
	}
	change := must(facts.Infer(facts.Programs{}.Of(shop, "UPDATE shelf SET id = id * 10;"), list))
	if moved := change.Moved(); len(moved) != 1 || !bytes.Equal(moved[0].To, key("shelf", 10)) || len(change.Untraced) != 2 {
		t.Errorf("moved: %+v, untraced: %q", moved, change.Untraced)
	}
}

func TestOnlyTheParameterMakesAnActionReadItsCaller(t *testing.T) {
	for body, want := range map[string]bool{
		"INSERT INTO call VALUES (1, 'a caller')":                                 false,
		"INSERT INTO call VALUES (1, @caller)":                                    true,
		"REQUIRE @caller <> ''":                                                   true,
		"IF 1 THEN LET :who = @caller; INSERT INTO call VALUES (1, :who); END IF": true,
	} {
		source := "DIALECT 2; CREATE TABLE call (id INTEGER PRIMARY KEY, caller TEXT); CREATE ACTION add() PUBLIC AS BEGIN " + body + "; END;"
		if got := facts.ActionsMayReadCaller(must(sqlcontract.Compile("phone", source))); got != want {
			t.Errorf("%s: got %v", body, got)
		}
	}
}
