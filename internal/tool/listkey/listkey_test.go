package listkey

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

// list returns a table whose rows a function writes, with commas between the cells.
func list(header string, rows int, line func(i int) string) Table {
	return Table{Name: "list", Columns: strings.Split(header, ","), Scan: func(visit func([]string) error) error {
		for i := range rows {
			if err := visit(strings.Split(line(i), ",")); err != nil {
				return err
			}
		}
		return nil
	}}
}

func TestPropose(t *testing.T) {
	const many = 3 * surveyedRows
	for name, c := range map[string]struct {
		table Table
		want  string // the candidates, with ! after a likely one
	}{
		"translations": {
			list("thing_id,local_language_id,name", 4, func(i int) string { return fmt.Sprintf("%d,%d,Thing %d", i/2, i%2, i) }),
			"[0 1]! [2]",
		},
		"one language so far": {
			list("thing_id,local_language_id,effect", 20, func(i int) string { return fmt.Sprintf("%d,9,None", i) }),
			"[0 1]! [0]",
		},
		"three columns": {
			list("userId,movieId,year,rating", 64, func(i int) string { return fmt.Sprintf("%d,%d,%d,%d.5", i/16, i/4%4, 2000+i%4, i) }),
			"[0 1 2]!",
		},
		"a column repeats late": {
			list("thing_id,shop_id", many, func(i int) string { return fmt.Sprintf("%d,%d", i%(many/2), i/(many/2)) }),
			"[0 1]!",
		},
		"the last row repeats the first": {
			list("thing_id,shop_id", many+1, func(i int) string { return fmt.Sprintf("%d,%d", i%many/10, i%10) }),
			"",
		},
		"a late empty cell": {
			list("id", many, func(i int) string { return strings.TrimPrefix(fmt.Sprint(many-1-i), "0") }),
			"",
		},
		"unique by chance": {
			list("customer_id,product_id,quantity", 40, func(i int) string { return fmt.Sprintf("%d,%d,%d", i%35, i/2, i) }),
			"[0 1]",
		},
		"amounts and prose": {
			list("remark,price", 2000, func(i int) string { return fmt.Sprintf("this is remark number %d,$%d.50", i, i) }),
			"[0]",
		},
		"addresses": {
			list("url,category_code", 9, func(i int) string { return fmt.Sprintf("https://example.org/%040d,NEWS", i) }),
			"[0]!",
		},
		"aligned columns": {
			list("name,  tag,  code", 9, func(i int) string { return fmt.Sprintf("sha%d,  hash,  0x0%d", i, i) }),
			"[2]! [0]!",
		},
	} {
		candidates, err := Propose(c.table)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		var got []string
		for _, k := range candidates {
			got = append(got, fmt.Sprint(k.Columns)+map[bool]string{true: "!"}[k.IsLikely])
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %v, want %s", name, got, c.want)
		}
	}
}

func TestBadTable(t *testing.T) {
	_, err := Propose(list("a,b", 1, func(int) string { return "1" }))
	if err == nil || !strings.Contains(err.Error(), "row 1 of list has 1 cells") {
		t.Errorf("a short row: %v", err)
	}

	broken := errors.New("broken")
	_, err = Propose(Table{Scan: func(func([]string) error) error { return broken }})
	if !errors.Is(err, broken) {
		t.Errorf("a failing scan: %v", err)
	}
}

func BenchmarkPropose(b *testing.B) {
	for _, rows := range []int{100_000, 1_000_000} {
		table := list("thing_id,version_id,language_id,name", rows, func(i int) string { return fmt.Sprintf("%d,%d,%d,n%d", i/100, i/10%10, i%10, i/3) })
		b.Run(fmt.Sprint(rows), func(b *testing.B) {
			for b.Loop() {
				if _, err := Propose(table); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
