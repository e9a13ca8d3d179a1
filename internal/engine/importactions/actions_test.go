package importactions

import (
	"strings"
	"testing"
)

var item = Table{Name: "item", Columns: []Column{
	{Name: "shop", Type: "TEXT", InKey: true},
	{Name: "order", Type: "INTEGER", InKey: true},
	{Name: "price", Type: "DECIMAL(18,2)"},
	{Name: "since", Type: "TIMESTAMPTZ"},
	{Name: "photo", Type: "BLOB"},
}}

func TestGeneratedActionsAreRecognised(t *testing.T) {
	for _, table := range []Table{item, {Name: "select", Columns: item.Columns[:2]}} {
		actions := In(table.Actions(true))
		for _, verb := range []string{"load", "add", "remove"} {
			if name, ok := actions.Generated(table.ActionName(verb)); !ok || name != table.Name {
				t.Errorf("%s of %s: got %q, %v", verb, table.Name, name, ok)
			}
		}
	}
}

func TestAnEditedActionIsNotGenerated(t *testing.T) {
	source := item.Actions(true)
	for _, edit := range [][2]string{
		{"price = excluded.price", "price = excluded.price + price"},
		{"price = excluded.price", "price = max(price, excluded.price)"},
		{"WHERE true", "WHERE value ->> 2 > 0"},
		{"value ->> 1", "value ->> 1 + 1"},
		{"DEFAULT 0) OWNER AS\nBEGIN", "DEFAULT 0) OWNER AS\nBEGIN REQUIRE :update = 0 ELSE 'no';"},
	} {
		edited := strings.Replace(source, edit[0], edit[1], 1)
		if _, ok := In(edited).Generated("load_item"); ok {
			t.Errorf("load_item with %q counts as generated", edit[1])
		}
	}
}

func TestRefreshAddsAColumn(t *testing.T) {
	narrow, wide := Table{Name: "item", Columns: item.Columns[:3]}, item
	source := narrow.Actions(true)
	got, edited := In(source).Refresh(source, wide)
	if edited || len(In(got)["load_item"].Inserts("item")) != len(wide.Columns) {
		t.Errorf("edited: %v; source:\n%s", edited, got)
	}
}
