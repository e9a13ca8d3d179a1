package webui

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// sqlShows checks the status and some texts of the SQL page with these parameters, and that markup stays text.
func (s *shop) sqlShows(params string, status int, texts ...string) {
	s.Helper()
	got, page := s.get("alice", "/shop/sql?"+params)
	if got != status || strings.Contains(page, "<marquee") {
		s.Fatalf("%s: status %d, want %d and no markup of users:\n%s", params, got, status, page)
	}
	for _, text := range texts {
		if !strings.Contains(page, text) {
			s.Errorf("%s lacks %q:\n%s", params, text, page)
		}
	}
}

func TestAChartHasAllRowsOrSaysWhyNot(t *testing.T) {
	tier.Slow(t)
	s := open(t)
	squares := func(rows string) string {
		return "q=" + url.QueryEscape("WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c LIMIT "+rows+") SELECT '<marquee>' || n AS name, n, n * n AS square FROM c")
	}
	s.sqlShows(squares("3")+"&chart=bars", http.StatusOK, "A chart of n, square by name", "&lt;marquee&gt;3 · square: 9<")
	s.sqlShows(squares("150")+"&chart=lines&x=n&y=square", http.StatusOK, "A chart of square by n.", ">150 · square: 22500<")
	s.sqlShows(squares("150")+"&chart=columns&x=n&page=2", http.StatusOK, ">1 · square: 1<")
	s.sqlShows(squares("1001")+"&chart=lines", http.StatusOK, "at most 1000 rows", "&lt;marquee&gt;100<")
	s.sqlShows(squares("3")+"&chart=bars&y=cube", http.StatusOK, "no column cube")
	s.sqlShows(squares("3")+"&chart=pie", http.StatusOK, "not a kind of chart")
	s.sqlShows(squares("3")+"&chart=history", http.StatusOK, "a history follows one row")
}

func TestAValueOverTheHistory(t *testing.T) {
	tier.Slow(t)
	s := open(t)
	s.call("", "add_item", map[string]any{"sku": "tea", "stock": 100})
	first := s.call("", "sell", map[string]any{"sku": "tea", "day": 0, "n": 30})
	for day := range historySamples {
		s.call("", "sell", map[string]any{"sku": "tea", "day": day + 1, "n": 1})
	}
	const stock = "chart=history&q=SELECT+stock+FROM+shop.item"
	s.sqlShows(stock+"&at="+first.Block.String(), http.StatusOK, "stock: 100<", "stock: 70<", "at each block")
	s.sqlShows(stock, http.StatusOK, "stock: 100<", "stock: 30<", "at 40 of 44 blocks")

	// The earlier blocks lack a new column.
	wider := strings.Replace(source, "(stock >= 0)", "(stock >= 0), price INTEGER DEFAULT 9", 1)
	wider = strings.Replace(wider, "INTO item", "INTO item (sku, name, stock)", 1)
	if _, err := s.Deploy(t.Context(), keyOf("alice"), "", "shop", wider); err != nil {
		t.Fatal(err)
	}
	s.sqlShows("chart=history&q=SELECT+price+FROM+shop.item", http.StatusOK, "price: 9<")
	s.sqlShows("chart=history&q=SELECT+*+FROM+shop.item", http.StatusOK, "other columns at block 43")
}

func TestASavedQueryOpensWithItsChart(t *testing.T) {
	tier.Slow(t)
	s := open(t)
	before := s.call("", "add_item", map[string]any{"sku": "tea", "stock": 7})
	s.put("", "/queries/<marquee>.sql", "-- chart=bars&y=twice\r\nSELECT sku, stock, stock * 2 AS twice FROM shop.item")
	s.put("", "/queries/long.sql", strings.Repeat(" ", maxText)+"SELECT 1")
	const saved = "saved=%3Cmarquee%3E"
	s.sqlShows("", http.StatusOK, saved)
	s.sqlShows(saved, http.StatusOK, "A chart of twice by sku", "tea · twice: 14<")
	s.sqlShows(saved+"&q=SELECT+4321*2", http.StatusOK, "8642")
	s.sqlShows(saved+"&at="+before.Block.String(), http.StatusNotFound, "no saved query")
	s.sqlShows("saved=long", http.StatusBadRequest, "larger than 64 KB")
	if _, got := s.get("alice", "/shop/sql.csv?"+saved); got != "sku,stock,twice\ntea,7,14\n" {
		t.Errorf("the download is %q", got)
	}
}
