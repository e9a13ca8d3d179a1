package importactions

import (
	"slices"
	"strings"
	"testing"
)

func column(name, typ string, inKey bool) Column {
	return Column{Name: name, StoredAs: name, Type: typ, InKey: inKey}
}

var counted = Table{Name: "t", Columns: []Column{
	column("row_number", "INTEGER", true), column("order", "TEXT", false), column("price", "DECIMAL(18,2)", false), column("photo", "BLOB", false),
}}

func followed(source string, before, after Table) string {
	for _, d := range In(source).Drafted(before) {
		source = d.Follow(d.Suspend(source), before, after)
	}
	return source
}

func TestActionsFollowANewKey(t *testing.T) {
	keyed := Table{Name: "t", Columns: []Column{column("order", "TEXT", true), column("price", "REAL", false)}}
	for _, form := range []func(string) string{strings.TrimSpace, Share} {
		got, want := In(followed(form(counted.Actions(true)), counted, keyed)), In(form(keyed.Actions(true)))
		for name, a := range want {
			if got[name].Text != a.Text {
				t.Errorf("got\n%s\nwant\n%s", got[name].Text, a.Text)
			}
		}
	}
}

func TestActionsKeepTheirNamesAndParameters(t *testing.T) {
	renamed := Table{Name: "u", Columns: slices.Clone(counted.Columns)}
	renamed.Columns[2].Name = "cost"
	source := followed(counted.Actions(true), counted, renamed)

	wider := Table{Name: "u", Columns: append(slices.Clone(renamed.Columns), Column{Name: "price", StoredAs: "price_2", Type: "TEXT", NotNull: true}, column("note", "TEXT", false))}
	actions := In(followed(source, renamed, wider))
	wider.Suffix = actions.Suffix("u")
	if wider.Suffix != "t" || actions.Suffix("t") != "t_2" {
		t.Errorf("the suffixes are %s for u and %s for a new t", wider.Suffix, actions.Suffix("t"))
	}
	if got := actions.Parameters(wider, "add", []string{"cost", "price"}); !slices.Equal(got, []string{"price", "price_2"}) {
		t.Errorf("add_t takes cost and price as %v", got)
	}
	if listed := actions["load_t"].Inserts("u"); slices.Contains(listed, "note") {
		t.Errorf("load_t would clear the new column: it lists %v", listed)
	}
}

func TestAnEditedActionIsNotDrafted(t *testing.T) {
	for _, edit := range [][2]string{
		{":price DECIMAL(18,2) DEFAULT NULL", ":price DECIMAL(18,2) DEFAULT 1"},
		{":price, :photo)", ":price + 1, :photo)"},
		{"coalesce(:price, price)", ":price"},
		{"  DELETE FROM t WHERE", "  DELETE FROM t WHERE price = 0 AND"},
		{"price = excluded.price, ", ""},
		{"value ->> 1", "value ->> 0"},
		{") OWNER AS", ") PUBLIC AS"},
	} {
		source := strings.Replace(counted.Actions(true), edit[0], edit[1], 1)
		if n := len(In(source).Drafted(counted)); n != 3 {
			t.Errorf("with %q, %d of 4 actions count as drafted", edit[1], n)
		}
	}

	byHand := In(counted.action("add").Text + ";")
	if len(byHand.Drafted(counted)) > 0 {
		t.Error("add_t counts as drafted in a contract without load_t")
	}
}

func TestRemoveLeavesNothing(t *testing.T) {
	source := "DIALECT 2;\n" + counted.Actions(true) + "\n-- Next\n"
	for _, d := range In(source).Drafted(counted) {
		source = d.Remove(source)
	}
	if want := "DIALECT 2;\n\n-- Next\n"; source != want {
		t.Errorf("got %q, want %q", source, want)
	}
}
