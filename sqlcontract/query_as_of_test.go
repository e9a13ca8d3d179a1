package sqlcontract

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/query"
)

// TestQueryAsOf joins states in one query. A later version of the contract has another layout.
func TestQueryAsOf(t *testing.T) {
	for _, dir := range []string{"", t.TempDir()} {
		w := newWorld(t, dir)
		w.deploy("alice", "bank", bank)
		w.good(w.tx("bob", "bank.put", args{"region": "eu", "id": int64(1), "amount": int64(50)}))
		first := w.tree.Root()
		w.good(w.tx("bob", "bank.put", args{"region": "eu", "id": int64(1), "amount": int64(70)}))
		w.good(w.tx("bob", "bank.put", args{"region": "eu", "id": int64(2), "amount": int64(9)}))
		past := Past{State: func(revision string) (objectstore.Hash, error) {
			switch revision {
			case "it's":
				return first, nil
			case "new":
				return w.tree.Root(), nil
			}
			return first, fault.New("AG0201", "", "there is no branch, tag or block %q", revision)
		}}
		for sql, want := range map[string]string{
			"SELECT a.amount, b.amount FROM bank.plain AS OF 'it''s' a JOIN bank.plain b USING (region, id)":                                                      "50 70\n",
			"SELECT a.amount, b.amount FROM plain as of 'it''s' AS a, plain b WHERE a.id = b.id":                                                                  "50 70\n",
			"SELECT plain.amount FROM \"bank\".\"plain\"\n/* then */ AS OF\n'it''s' WHERE plain.id = 1":                                                           "50\n",
			"SELECT count(*) FROM plain AS OF 'it''s'":                                                                                                            "1\n",
			"SELECT (SELECT sum(amount) FROM plain AS OF'it''s') - sum(amount) FROM plain":                                                                        "-29\n",
			"WITH old AS (SELECT * FROM plain AS OF 'it''s') SELECT p.amount FROM plain p WHERE p.id NOT IN (SELECT id FROM old)":                                 "9\n",
			"SELECT double FROM rich AS OF 'it''s' UNION ALL SELECT double FROM rich AS OF 'new' UNION ALL SELECT double FROM rich":                               "100\n140\n140\n",
			"SELECT o.double, n.double FROM account AS OF 'it''s' o LEFT JOIN account AS OF 'new' n USING (region, id)":                                           "100 140\n",
			"SELECT p.amount + plain.amount FROM plain AS OF 'it''s' p LEFT JOIN plain AS OF 'new' CROSS JOIN plain AS OF 'new' b ON plain.id = 2 WHERE b.id = 1": "59\n",
			"SELECT count(*) FROM aergo_contract.current AS OF 'it''s'":                                                                                           "1\n",
		} {
			if got := w.read(w.tree.QueryAt(t.Context(), w.tree.Root(), past, sql)); got != want {
				t.Errorf("%s: %q, want %q", sql, got, want)
			}
		}
		months := "SELECT count(*) FROM plain" + strings.Repeat(" UNION ALL SELECT count(*) FROM plain AS OF 'it''s' UNION ALL SELECT count(*) FROM account AS OF 'new'", 20)
		if got := w.read(w.tree.QueryAt(t.Context(), w.tree.Root(), past, months)); got != "2\n"+strings.Repeat("1\n2\n", 20) {
			t.Errorf("many tables: %q", got)
		}
		for sql, want := range map[string]string{
			"SELECT * FROM plain AS OF 'gone'":                                "AG0201 27",
			"SELECT * FROM plane AS OF 'new'":                                 "AG0203 15",
			"SELECT * FROM bank.plane AS OF 'new'":                            "AG0203 15",
			"SELECT * FROM (SELECT 1) AS OF 'new'":                            "AG0106 26",
			"SELECT * FROM plain FOR SYSTEM_TIME AS OF 'new'":                 "AG0106 37",
			"SELECT * FROM plain AS OF new":                                   "AG0106 27",
			"SELECT * FROM plain AS OF 'new":                                  "AG0106 27",
			"AS OF 'new'":                                                     "AG0106 1",
			"SELECT x\nFROM plain AS OF 'new' a":                              "AG0106 8",
			"SELECT 1 FROM plain AS OF 'new' a WHERE absent = 1":              "AG0106 41",
			"SELECT 1 UNION ALL SELECT 1 FROM plain AS OF 'new' WHERE absent": "AG0106 58",
		} {
			rows, err := w.tree.QueryAt(t.Context(), w.tree.Root(), past, sql)
			if err == nil {
				rows.Close()
				t.Errorf("%s is no error", sql)
				continue
			}
			code, column, _ := strings.Cut(want, " ")
			lines := strings.Split(err.Error(), "\n")
			_, caret, _ := strings.Cut(lines[len(lines)-1], "| ")
			if strings.Contains(err.Error(), "no such column") && fault.Of(err).Next != "" {
				t.Errorf("%s: the hint is not about the column: %s", sql, fault.Of(err).Next)
			}
			if !fault.Is(err, code) || column != "" && fmt.Sprint(len(caret)) != column {
				t.Errorf("%s: %v\nwant %s", sql, err, want)
			}
		}
	}
}

// TestQueryAsOfIsLimited reads as many states as one query can, and one more.
func TestQueryAsOfIsLimited(t *testing.T) {
	w := newWorld(t, "")
	w.deploy("alice", "bank", bank)
	roots := map[string]objectstore.Hash{}
	sql, want := "SELECT count(*) FROM plain AS OF '0'", ""
	for i := range query.MaxAsOf {
		if i > 0 {
			sql += fmt.Sprintf(" UNION ALL SELECT count(*) FROM plain AS OF '%d'", i)
		}
		w.good(w.tx("bob", "bank.put", args{"region": "eu", "id": int64(i), "amount": int64(1)}))
		roots[fmt.Sprint(i)], want = w.tree.Root(), want+fmt.Sprintln(i+1)
	}
	past := Past{State: func(revision string) (objectstore.Hash, error) { return roots[revision], nil }}
	if got := w.read(w.tree.QueryAt(t.Context(), w.tree.Root(), past, sql)); got != want {
		t.Errorf("%d states: %q", query.MaxAsOf, got)
	}
	if _, err := w.tree.QueryAt(t.Context(), w.tree.Root(), past, sql+" UNION ALL SELECT count(*) FROM rich AS OF '0'"); !fault.Is(err, "AG0306") {
		t.Errorf("one more: %v", err)
	}
}
