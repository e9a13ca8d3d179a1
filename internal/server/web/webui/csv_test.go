package webui

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestDownloadsAreWhole downloads lists that are longer than their pages.
func TestDownloadsAreWhole(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := open(t)
	s.change(dd.SetVisibility{Public: true})
	const items = tableLines + 1
	for i := range items {
		s.call("", "add_item", map[string]any{"sku": fmt.Sprint(i), "stock": 1})
	}
	count := func(n int, column string) string {
		return "/shop/sql.csv?q=" + url.QueryEscape(fmt.Sprintf("WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c LIMIT %d) SELECT %s FROM c", n, column))
	}
	for path, rows := range map[string]int{"/shop/tables/shop/item.csv": items, "/shop/history.csv": items + 2, count(csvLines+20, "n"): csvLines + 20} {
		if status, text := s.get("", path); status != http.StatusOK || strings.Count(text, "\n") != rows+1 {
			t.Errorf("%s: status %d with %d lines, want %d rows", path, status, strings.Count(text, "\n"), rows)
		}
	}
	if _, text := s.get("", "/shop/tables/shop/item?page=2"); !strings.Contains(text, `href="/shop/tables/shop/item.csv"`) {
		t.Error("the second page does not link to the whole table")
	}
	for _, path := range []string{"/shop/tables/shop/item.csv?page=2", "/shop/tables/shop/item.csv?raw=perhaps", count(9000, "json(iif(n < 9000, '1', '{'))")} {
		if status, text := s.get("", path); status == http.StatusOK {
			t.Errorf("%s is answered with %.100s", path, text)
		}
	}
}

func TestRawDownload(t *testing.T) {
	t.Parallel()
	s := open(t)
	s.change(dd.SetVisibility{Public: true})
	q := "/shop/sql.csv?q=" + url.QueryEscape(`SELECT '=1+1' AS "@a", -5 AS n`)
	for path, want := range map[string]string{q: "'@a,n\n'=1+1,-5\n", q + "&raw=1": "@a,n\n=1+1,-5\n"} {
		if _, got := s.get("", path); got != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
}

// TestUnits reads a column that counts hundredths. Its CSV must import back as the same amounts.
func TestUnits(t *testing.T) {
	t.Parallel()
	s := open(t)
	s.change(dd.SetVisibility{Public: true})
	_, err1 := s.Deploy(t.Context(), keyOf("alice"), "", "till", "DIALECT 1;\nCREATE TABLE bill (\n  id INTEGER PRIMARY KEY,\n  total INTEGER -- in 1/100\n);")
	_, err2 := s.Exec(t.Context(), keyOf("alice"), "", "INSERT INTO till.bill VALUES (1, 198), (2, 1386), (3, -5), (4, NULL)")
	res, err3 := s.Exec(t.Context(), keyOf("alice"), "", "UPDATE till.bill SET total = 52306 WHERE id = 2")
	if err := errors.Join(err1, err2, err3); err != nil {
		t.Fatal(err)
	}
	const table = "/shop/tables/till/bill"
	for path, want := range map[string]string{
		table + ".csv": "id,total\n1,1.98\n2,523.06\n3,-0.05\n4,\n",
		table + ".csv?column=total&sign=more+than&value=2":   "id,total\n2,523.06\n",
		table + ".csv?column=total&sign=contains&value=-0.0": "id,total\n3,-0.05\n",
	} {
		if _, got := s.get("", path); got != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
	for path, want := range map[string]string{
		table:           `class="number">523.06<`,
		table + ".json": "52306",
		table + "?column=total&sign=is&value=1.985":              "which has 2 decimals",
		"/shop/rows/till/bill?key=2":                             "<del>13.86</del> → <ins>523.06</ins>",
		"/shop/transactions/" + res.Receipt.Transaction.String(): "<del>13.86</del> → <ins>523.06</ins>",
	} {
		if _, got := s.get("", path); !strings.Contains(got, want) {
			t.Errorf("%s lacks %q:\n%s", path, want, got)
		}
	}
}
