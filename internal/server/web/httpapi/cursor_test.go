package httpapi

import (
	"fmt"
	"net/http"
	"net/url"
	"reflect"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/server/gateway"
)

// A client reads a table in pages while others write, the server restarts and responses get lost.
func TestPagesOfAQuery(t *testing.T) {
	m := open(t)
	for i := range 29 {
		m.call("", "add_item", map[string]any{"sku": fmt.Sprint("item", i), "stock": i % 4})
	}
	query := "GET /query?p=0&sql=" + url.QueryEscape("SELECT * FROM shop.item WHERE stock >= ?1 ORDER BY stock DESC, sku")
	for _, limit := range []int{1, 3, 7, 30, 31} {
		var whole, read Rows
		m.get(&whole, query)
		for n := 0; n == 0 || read.Next != ""; n++ {
			var page Rows
			request := fmt.Sprintf("%s&limit=%d&page=%s", query, limit, read.Next)
			switch n {
			case 3:
				m.ask("alice", request)
			case 5:
				m.Handler = Handler(gateway.New(m.options()))
			}
			if m.get(&page, request); len(page.Rows) == 0 || len(page.Rows) != min(limit, len(whole.Rows)-len(read.Rows)) {
				t.Fatalf("page %d of %d rows has %d", n, limit, len(page.Rows))
			}
			page.Rows = append(read.Rows, page.Rows...)
			read = page
			m.call("", "sell", map[string]any{"sku": "tea", "n": 1})
		}
		if !reflect.DeepEqual(read, whole) {
			t.Errorf("pages of %d give\n%v, want\n%v", limit, read, whole)
		}
	}

	var first, second Rows
	m.get(&first, query+"&limit=2")
	m.get(&second, query+"&limit=2&page="+first.Next)
	for request, want := range map[string]string{
		strings.Replace(query, "p=0", "p=1", 1) + "&limit=2&page=" + second.Next: "no longer begins",
		query + "&page=" + second.Next[4:]:                                       "is not a page",
		query + "&page=" + second.Next + "AAAA":                                  "is not a page",
		query + "&limit=2&format=csv":                                            "CSV has no pages",
		query + "&limit=-1":                                                      "limit",
	} {
		if w := m.ask("alice", request); w.Code/100 != 4 || !strings.Contains(w.Body.String(), want) {
			t.Errorf("%s: %d %s", request, w.Code, w.Body)
		}
	}
	if w := m.ask("stranger", query+"&limit=2&page="+second.Next); w.Code != http.StatusNotFound {
		t.Errorf("a stranger with the cursor gets %d %s", w.Code, w.Body)
	}
}
