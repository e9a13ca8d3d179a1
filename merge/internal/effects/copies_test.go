package effects

import (
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func TestACopyHoldsTheCellsThatMayComeFromTheTarget(t *testing.T) {
	contract, err := sqlcontract.Compile("crm", "DIALECT 2; CREATE TABLE person (id INTEGER PRIMARY KEY, phone TEXT, mobile TEXT);")
	if err != nil {
		t.Fatal(err)
	}
	const phone, mobile = 0, 1

	for _, c := range []struct {
		story                      string
		base, theirs, ours, merged []any
		want                       []int
	}{
		{"mobile = phone copies the target's number", []any{"1", nil}, []any{"1", "1"}, []any{"2", nil}, []any{"2", "2"}, []int{mobile}},
		{"it copies the number that its author saw", []any{"1", nil}, []any{"1", "1"}, []any{"1", "x"}, []any{"1", "1"}, nil},
		{"it reaches a new row of the target", nil, nil, []any{"2", nil}, []any{"2", "2"}, []int{mobile}},
		{"an insertion has another value than on the source", nil, []any{"1", "m"}, nil, []any{"2", "m"}, []int{phone}},
		{"only the replay inserts the row", nil, nil, nil, []any{"2", "m"}, []int{phone, mobile}},
	} {
		written := tablerow.Row{Table: contract.Table("person"), Base: c.base, Theirs: c.theirs, Ours: c.ours, Merged: c.merged}
		if got := tablerow.UnseenCells(copiedCells(written, tablerow.Row{})); !slices.Equal(got, c.want) {
			t.Errorf("%s: got the cells %v", c.story, got)
		}
	}
}
