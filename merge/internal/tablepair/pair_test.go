package tablepair_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/merge/internal/tablepair"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func itemTable(t *testing.T, columns string) *sqlcontract.Table {
	t.Helper()
	c, err := sqlcontract.Compile("shop", "DIALECT 2; CREATE TABLE item (id INTEGER PRIMARY KEY, "+columns+");")
	if err != nil {
		t.Fatal(err)
	}
	return c.Table("item")
}

// migratedItem is a table in which the target has renamed label, dropped colour, made size a number, and added stock.
func migratedItem(t *testing.T) *tablepair.Pair {
	t.Helper()
	return &tablepair.Pair{
		Contract: "shop",
		There:    itemTable(t, "label TEXT, colour TEXT, size TEXT"),
		Here:     itemTable(t, "size INTEGER, title TEXT, stock INTEGER DEFAULT 5"),
		Source:   []int{2, 0, -1},
		Lost:     []int{1},
	}
}

func TestARowOfTheSourceInTheColumnsOfTheTarget(t *testing.T) {
	for _, c := range []struct {
		story       string
		there, want []any
		err         error
	}{
		{"a missing row stays missing", nil, nil, nil},
		{"values follow their columns", []any{"cup", "red", "12"}, []any{int64(12), "cup", int64(5)}, nil},
		{"NULL fits every type", []any{nil, nil, nil}, []any{nil, nil, int64(5)}, nil},
		{"a word does not fit a number", []any{"cup", "red", "large"}, nil, tablerow.ErrUnreadable},
	} {
		got, err := migratedItem(t).Placed(c.there, nil, true)
		if !errors.Is(err, c.err) || !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, %v", c.story, got, err)
		}
	}
}

func TestChangesOfADroppedColumnAreLost(t *testing.T) {
	row := func(label string, colour any) []any { return []any{label, colour, "12"} }
	for _, c := range []struct {
		story         string
		before, after []any
		isLost        bool
	}{
		{"an insert with a colour", nil, row("cup", "red"), true},
		{"an insert without one", nil, row("cup", nil), false},
		{"an update of the colour", row("cup", "red"), row("cup", "blue"), true},
		{"an update that clears it", row("cup", "red"), row("cup", nil), true},
		{"an update of another column", row("cup", "red"), row("mug", "red"), false},
		{"a deletion", row("cup", "red"), nil, false},
	} {
		var want []string
		if c.isLost {
			want = []string{"shop.item.colour"}
		}
		if got := migratedItem(t).LostChanges(c.before, c.after); !slices.Equal(got, want) {
			t.Errorf("%s: got %q", c.story, got)
		}
	}
}
