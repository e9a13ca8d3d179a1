package sqltext

import (
	"slices"
	"testing"
)

func TestCursorTakesAllWordsOrNone(t *testing.T) {
	c := NewCursor("", `drop /* x */ Column if exists ("a b", t.end) 'c'`)
	check := func(step string, ok bool) {
		t.Helper()
		if !ok {
			t.Fatalf("%s: the cursor is before %q", step, c.Val(c.Next))
		}
	}

	check("half of a phrase", !c.Take("DROP", "TABLE") && c.Next == 0)
	check("words in any case", c.Take("DROP", "COLUMN"))
	check("the second phrase", c.TakeOne("IF NOT EXISTS", "IF EXISTS", "IF"))
	check("an operator is no name", c.TakeName() == "" && c.Take("("))
	check("a quoted name", c.TakeName() == `"a b"`)
	check("no keyword after a dot", c.Take(",", "T", ".") && !c.Sees("END"))
	check("a name after a dot", c.TakeName() == "end" && c.Take(")"))
	check("a text is no name", c.TakeName() == "" && !c.AtEnd())
}

func TestCursorStopsAtItsEnd(t *testing.T) {
	c := NewCursor("", "a (b) c")
	c.End = 3
	if c.Take("A", "(", "B", ")") {
		t.Error("Take has read beyond the end")
	}
	if got := c.UpTo("C"); got != "a (b" {
		t.Errorf("UpTo gave %q, want %q", got, "a (b")
	}
	if !c.AtEnd() || c.Sees(")") {
		t.Errorf("the cursor is at token %d, and should see nothing", c.Next)
	}
}

func TestCursorUpTo(t *testing.T) {
	for text, want := range map[string]string{
		"":                             "",
		"FROM t":                       "",
		"a /* b */ + 1 from t":         "a /* b */ + 1",
		"f(a, (SELECT b FROM t)), c":   "f(a, (SELECT b FROM t))",
		`'from', "from"`:               "'from'",
		"count(*)) FROM t":             "count(*)",
		"f(never closed, so it FROM t": "f(never closed, so it FROM t",
	} {
		if got := NewCursor("", text).UpTo(",", "FROM"); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestCursorList(t *testing.T) {
	for text, want := range map[string][]string{
		"":                  {""},
		"a, f(b, c) d, ','": {"a", "f(b, c) d", "','"},
		",a,":               {"", "a", ""},
		"a), b":             {"a)", "b"},
		"a, (b, c":          {"a", "(b, c"},
	} {
		var got []string
		for _, part := range NewCursor("", text).List() {
			from := part.Next
			part.Next = part.End
			got = append(got, part.TextSince(from))
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
