package incoming_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func TestWhichStepsMergeTogether(t *testing.T) {
	// A unit of 0 is not recorded, as in the history of an earlier release.
	step := func(class incoming.Class, author objectstore.Account, action string, created int64, unit byte) *incoming.Step {
		header := sqlcontract.Header{Account: author, Contract: "shop", Action: action, Created: created}
		return &incoming.Step{Class: class, Header: header, Claims: claims.Set{Unit: claims.Unit{unit}}}
	}
	const update = "UPDATE item SET price = 1"

	for _, c := range []struct {
		story      string
		last, next *incoming.Step
		want       bool
	}{
		{"the first step", nil, step(incoming.AdHoc, "ann", update, 1, 7), false},
		{"one recorded unit, whatever the times", step(incoming.AdHoc, "ann", update, 1, 7), step(incoming.AdHoc, "ann", update, 2, 7), true},
		{"two recorded units in one millisecond", step(incoming.Deployment, "ann", "", 1, 7), step(incoming.AdHoc, "ann", update, 1, 8), false},
		{"a call of an action stands alone", step(incoming.AdHoc, "ann", update, 1, 7), step(incoming.Action, "ann", "sell", 1, 7), false},
		{"a commit of a file stands alone", step(incoming.Tracked, "ann", "", 1, 7), step(incoming.Tracked, "ann", "", 1, 7), false},
		{"a deploy and SQL of one time", step(incoming.Deployment, "ann", "", 1, 0), step(incoming.AdHoc, "ann", update, 1, 0), true},
		{"a deploy and later SQL", step(incoming.Deployment, "ann", "", 1, 0), step(incoming.AdHoc, "ann", update, 2, 0), false},
		{"two short statements in one millisecond", step(incoming.AdHoc, "ann", update, 1, 0), step(incoming.AdHoc, "ann", update, 1, 0), false},
		{"the deploy of an import and its load", step(incoming.Deployment, "ann", "", 1, 0), step(incoming.Imported, "ann", "load_item", 2, 0), true},
		{"a load and a removal", step(incoming.Imported, "ann", "load_item", 1, 0), step(incoming.Imported, "ann", "remove_item", 2, 0), true},
		{"a removal and the next load", step(incoming.Imported, "ann", "remove_item", 1, 0), step(incoming.Imported, "ann", "load_item", 2, 0), false},
		{"two small loads of one table", step(incoming.Imported, "ann", "load_item", 1, 0), step(incoming.Imported, "ann", "load_item", 2, 0), false},
		{"another author has copied the id", step(incoming.AdHoc, "ann", update, 1, 7), step(incoming.AdHoc, "bob", update, 1, 7), false},
	} {
		got, err := new(incoming.Work).ContinuesUnit(c.last, c.next)
		if err != nil || got != c.want {
			t.Errorf("%s: got %t, %v", c.story, got, err)
		}
	}
}
