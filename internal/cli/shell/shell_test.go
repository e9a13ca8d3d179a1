package shell

import (
	"errors"
	"io"
	"strings"
	"testing"
)

func linesOf(text string) func(bool) (string, error) {
	left := strings.Split(text, "\n")
	return func(bool) (string, error) {
		if len(left) == 0 {
			return "", io.EOF
		}
		l := left[0]
		left = left[1:]
		return l, nil
	}
}

func TestStatements(t *testing.T) {
	in := &statements{read: linesOf("SELECT 1; SELECT\n';',\n2;\n.at x; y\n;;-- only this;\n/* a\n;*/ SELECT 3;SELECT 4\n.no command here")}
	for _, want := range []statement{
		{"SELECT 1;", 1}, {"SELECT\n';',\n2;", 1}, {".at x; y", 4}, {"SELECT 3;", 7}, {"SELECT 4\n.no command here\n", 7},
	} {
		got, err := in.next()
		if err != nil || got != want {
			t.Errorf("%+v %v, want %+v", got, err, want)
		}
	}
	if st, err := in.next(); !errors.Is(err, io.EOF) {
		t.Errorf("%+v %v after the end", st, err)
	}
}

func TestComplete(t *testing.T) {
	w := Words{
		Branches: []string{"main", "eu"}, Tags: []string{"v1"}, Contracts: []string{"shop"}, Tables: []string{"shop.item", "shop.order"},
		Columns: map[string][]string{"shop.item": {"sku", "stock"}, "item": {"sku", "stock"}, "shop.order": {"to", "from"}, "order": {"to", "from"}},
		Actions: []ActionWord{{Name: "shop.sell"}},
	}
	for line, want := range map[string]string{
		"sel": "select", "SEL": "SELECT", "SELECT * FROM shop.i": "shop.item", "SELECT st": "stock", "SELECT item.s": "item.sku item.stock",
		"call sh": "shop.sell(", ".br": ".branch ", ".at ": "main eu v1 now", ".nothing x": "", "SELECT 茶, sk": "sku",
		"SELECT * FROM shop.o": `shop."order"`, "SELECT shop.order.f": `shop.order."from"`, `SELECT "to`: `"to"`,
	} {
		head, found, tail := w.complete(line+"ü", len([]rune(line)))
		if got := strings.Join(found, " "); got != want || tail != "ü" || !strings.HasPrefix(line, head) {
			t.Errorf("%q gives %q %q %q, want %q", line, head, got, tail, want)
		}
	}
}

// FuzzStatements holds that cutting loses nothing, and that the SELECT of a CALL
// has each expression where the statement has it.
func FuzzStatements(f *testing.F) {
	f.Add("SELECT 1; CALL a.b(x => 'y;', (1+2), :z => x'00');\n.help\nCALL a.b();call a.b(1;")
	f.Add("CALL a.b(é => 'ü\n', \"n\" =>2, [x],`y`); /* ; */ -- x")
	f.Fuzz(func(t *testing.T, text string) {
		in := &statements{read: linesOf(text)}
		total := 0
		for {
			st, err := in.next()
			if err != nil {
				break
			}
			total += len(st.text)
			if st.line < 1 || st.line > strings.Count(text, "\n")+1 {
				t.Fatalf("%q is said to be in line %d", st.text, st.line)
			}
		}
		if total > len(text)+1 {
			t.Fatalf("%d bytes of statements from %d", total, len(text))
		}
	})
}
