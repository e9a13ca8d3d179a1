package restate

import (
	"testing"

	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
)

func TestALaterStepCanMakeAChoiceNeedless(t *testing.T) {
	price := func(value int64) []any { return []any{value} }
	cell, wholeRow := model.Conflict{Kind: model.KindCell}, model.Conflict{Kind: model.KindRow, Column: model.WholeRow}

	// The price was 4. The target has set 5, and the first step of the source has collided with that.
	for _, c := range []struct {
		story        string
		conflict     model.Conflict
		ours, theirs []any // at the later step
		hasSparedRow bool
		needsChoice  bool
	}{
		{"it sets a third price", cell, price(5), price(7), false, true},
		{"it returns to the old price", cell, price(5), price(4), false, false},
		{"it returns to the old price, but a step between has computed from ours", cell, price(10), price(4), false, true},
		{"it brings back the old row", wholeRow, price(5), price(4), false, false},
		{"it makes the row that the target has", wholeRow, price(5), price(5), false, false},
		{"it makes a third row", wholeRow, price(5), price(7), false, true},
		{"it brings back the old row, but not a child that was spared", wholeRow, price(5), price(4), true, true},
	} {
		open := collision{Row: tablerow.Row{Base: price(4), Ours: price(5)}, spares: [][]string{{"child"}}}
		later := &incoming.Step{Class: incoming.Imported}
		open.update(later, tablerow.Row{Ours: c.ours, Theirs: c.theirs}, c.conflict)

		isSpared := func(string) bool { return c.hasSparedRow }
		if got := open.needsChoice(isSpared); got != c.needsChoice {
			t.Errorf("%s: got %t", c.story, got)
		}
	}
}
