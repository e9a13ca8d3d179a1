package apply_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/apply"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

var shop = must(sqlcontract.Compile("shop", `DIALECT 2;
CREATE TABLE client (id INTEGER PRIMARY KEY, credit INTEGER, total INTEGER);
CREATE TABLE bill (id INTEGER PRIMARY KEY, client INTEGER REFERENCES client ON UPDATE CASCADE, qty INTEGER);
CREATE TRIGGER counts AFTER INSERT ON bill BEGIN UPDATE client SET total = total + NEW.qty WHERE id = NEW.client; END;`))

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// A row has a key and two values. It is nil if it does not exist.
type row []int64

func (r row) in(table string) (key, value []byte, cells []any) {
	if r == nil {
		return nil, nil, nil
	}
	cells = []any{r[1], r[2]}
	return must(wire.AppendKey(nil, "shop", table, r[0])), must(shop.Table(table).AppendRow(nil, cells)), cells
}

func write(depth int, table string, old, new row) (w sqlcontract.RowWrite) {
	w.OldKey, w.Old, _ = old.in(table)
	w.NewKey, w.New, _ = new.in(table)
	w.Depth = depth
	return w
}

func edit(table string, old, new row, roles ...apply.Role) apply.Edit {
	e := apply.Edit{Table: shop.Table(table), Roles: make([]apply.Role, 2)}
	copy(e.Roles, roles)
	e.Key, _, e.Old = old.in(table)
	if new != nil {
		e.Key, _, e.New = new.in(table)
	}
	return e
}

func sqlOf(statements ...apply.Statement) string {
	call := must(apply.Calls(statements))[0]
	sql := regexp.MustCompile(`:p\d+`).ReplaceAllStringFunc(call.SQL(), func(name string) string { return fmt.Sprint(call.Args[name[1:]]) })
	sql = regexp.MustCompile(`\([^)]*\) VALUES `).ReplaceAllString(sql, "")
	return strings.NewReplacer(`"`, "", "\n", " ").Replace(sql)
}

func TestStatements(t *testing.T) {
	type writes = []sqlcontract.RowWrite
	sale := writes{write(0, "bill", nil, row{7, 1, 40}), write(1, "client", row{1, 0, 0}, row{1, 0, 40})}
	newBill := edit("bill", nil, row{7, 1, 40})

	for name, c := range map[string]struct {
		log   writes
		edits []apply.Edit
		want  string
	}{
		"the write of a trigger is left to it": {
			append(sale, write(0, "client", row{1, 0, 40}, row{1, 5, 40})),
			[]apply.Edit{newBill, edit("client", row{1, 2, 3}, row{1, 9, 43})},
			"INSERT INTO bill (7, 1, 40); UPDATE client SET credit = 9 WHERE id = 1;",
		},
		"a new row starts without what triggers add": {
			append(writes{write(0, "client", nil, row{1, 0, 0})}, sale...),
			[]apply.Edit{newBill, edit("client", nil, row{1, 0, 40})},
			"INSERT INTO client (1, 0, 0); INSERT INTO bill (7, 1, 40);",
		},
		"an addition stays one beside a trigger": {
			append(sale, write(0, "client", row{1, 0, 40}, row{1, 0, 45})),
			[]apply.Edit{newBill, edit("client", row{1, 0, 3}, row{1, 0, 48}, 0, apply.Added)},
			"INSERT INTO bill (7, 1, 40); UPDATE client SET total = total + 5 WHERE id = 1;",
		},
		"a moved row is updated, and its children follow": {
			writes{write(0, "client", row{1, 0, 0}, row{2, 0, 0}), write(1, "bill", row{7, 1, 4}, row{7, 2, 4})},
			[]apply.Edit{edit("bill", row{7, 1, 4}, row{7, 2, 4}), edit("client", row{1, 8, 0}, nil), edit("client", nil, row{2, 8, 0})},
			"UPDATE client SET id = 2 WHERE id = 1;",
		},
		"a row comes back after its parent": {
			writes{write(0, "bill", row{7, 1, 4}, row{7, 1, 40})},
			[]apply.Edit{newBill, edit("client", nil, row{1, 0, 0})},
			"INSERT INTO client (1, 0, 0); INSERT INTO bill (7, 1, 40);",
		},
		"a temporary row runs its triggers": {
			append(sale, write(0, "bill", row{7, 1, 40}, nil)),
			[]apply.Edit{edit("client", row{1, 0, 3}, row{1, 0, 43})},
			"INSERT INTO bill (7, 1, 40); DELETE FROM bill WHERE id = 7;",
		},
		"a child leaves before its parent is deleted": {
			nil,
			[]apply.Edit{edit("client", row{1, 0, 0}, nil), edit("bill", row{7, 1, 4}, row{7, 2, 4})},
			"UPDATE bill SET client = 2 WHERE id = 7; DELETE FROM client WHERE id = 1;",
		},
	} {
		log := apply.Log{Change: facts.FromLog(c.log), Tables: map[*facts.Row]*sqlcontract.Table{}}
		for _, r := range log.Rows {
			log.Tables[r] = shop.Table(must(wire.DecodeKey(r.Key()))[1].(string))
		}
		if got := sqlOf(must(apply.Statements(shop, c.edits, log))...); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
		}
	}
}

func TestACorrectionRestoresOnlyHeldCells(t *testing.T) {
	e := edit("client", row{1, 7, 0}, row{1, 7, 0}, apply.Held)
	if _, isNeeded := e.Correction([]any{int64(7), int64(40)}); isNeeded {
		t.Error("a cell that nobody has chosen is corrected")
	}
	s, _ := e.Correction([]any{int64(50), int64(40)})
	if got := sqlOf(s); got != "UPDATE client SET credit = 7 WHERE id = 1;" {
		t.Error(got)
	}
}
