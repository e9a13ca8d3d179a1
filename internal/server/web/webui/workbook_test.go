package webui

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"github.com/aergo-git/aergo-git/dd"
)

func TestHeadersAndWorkbook(t *testing.T) {
	t.Parallel()
	s := open(t)
	s.change(dd.SetVisibility{Public: true})
	const source = `DIALECT 1;
CREATE TABLE firm (
  id INTEGER PRIMARY KEY,
  founded INTEGER, -- "<b>創業</b>"
  margin INTEGER, -- "=Margin $" -- in 1/100
  note TEXT
);`
	if _, err := s.Deploy(t.Context(), keyOf("alice"), "", "list", source); err != nil {
		t.Fatal(err)
	}
	first, err := s.Exec(t.Context(), keyOf("alice"), "", "INSERT INTO list.firm VALUES (1, 1998, 120050, '=1+1'), (2, 2005, NULL, '007')")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Exec(t.Context(), keyOf("alice"), "", "INSERT INTO list.firm VALUES (3, 1999, 5, char(1))"); err != nil {
		t.Fatal(err)
	}

	const table = "/shop/tables/list/firm"
	for _, path := range []string{table, "/shop/rows/list/firm?key=1"} {
		_, text := s.get("", path)
		if !strings.Contains(text, "&lt;b&gt;創業") || !strings.Contains(text, ">1998<") || strings.Contains(text, "<b>創業") {
			t.Errorf("%s lacks the header as text, or the year:\n%s", path, text)
		}
	}
	if _, text := s.get("", table+".csv"); !strings.HasPrefix(text, "id,founded,margin,note\n") {
		t.Errorf("the CSV has lost its names: %s", text)
	}

	const header = "[id <b>創業</b> =Margin $ note]"
	for query, want := range map[string]string{
		"?at=" + first.Block.String() + "&sort=-id": "[" + header + " [2 2005  007] [1 1998 1200.50 =1+1]]",
		"?column=founded&sign=is&value=2005":        "[" + header + " [2 2005  007]]",
	} {
		_, data := s.get("", table+".xlsx"+query)
		book, err := excelize.OpenReader(strings.NewReader(data))
		if err != nil {
			t.Fatalf("%v: %.200s", err, data)
		}
		if rows, err := book.GetRows("firm"); err != nil || fmt.Sprint(rows) != want {
			t.Errorf("%s gives %v (%v), want %s", query, rows, err, want)
		}
	}
	for query, want := range map[string]string{"": "list.firm[3].note has the control character", "?page=2": "no page 2"} {
		if status, text := s.get("", table+".xlsx"+query); status == http.StatusOK || !strings.Contains(text, want) {
			t.Errorf("%q gives status %d with %.200q", query, status, text)
		}
	}
}
