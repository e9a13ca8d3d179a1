package incoming

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func TestWhichStepsMergeTogether(t *testing.T) {
	// A unit of 0 is not recorded, as in the history of an earlier release.
	step := func(class Class, author objectstore.Account, action string, created int64, unit byte) *Step {
		header := sqlcontract.Header{Account: author, Contract: "shop", Action: action, Created: created}
		return &Step{Class: class, Header: header, Claims: claims.Set{Unit: claims.Unit{unit}}}
	}
	const update = "UPDATE item SET price = 1"

	for _, c := range []struct {
		story      string
		last, next *Step
		want       bool
	}{
		{"the first step", nil, step(AdHoc, "ann", update, 1, 7), false},
		{"one recorded unit, whatever the times", step(AdHoc, "ann", update, 1, 7), step(AdHoc, "ann", update, 2, 7), true},
		{"two recorded units in one millisecond", step(Deployment, "ann", "", 1, 7), step(AdHoc, "ann", update, 1, 8), false},
		{"a call of an action stands alone", step(AdHoc, "ann", update, 1, 7), step(Action, "ann", "sell", 1, 7), false},
		{"a commit of a file stands alone", step(Tracked, "ann", "", 1, 7), step(Tracked, "ann", "", 1, 7), false},
		{"a deploy and SQL of one time", step(Deployment, "ann", "", 1, 0), step(AdHoc, "ann", update, 1, 0), true},
		{"a deploy and later SQL", step(Deployment, "ann", "", 1, 0), step(AdHoc, "ann", update, 2, 0), false},
		{"two short statements in one millisecond", step(AdHoc, "ann", update, 1, 0), step(AdHoc, "ann", update, 1, 0), false},
		{"the deploy of an import and its load", step(Deployment, "ann", "", 1, 0), step(Imported, "ann", "load_item", 2, 0), true},
		{"a load and a removal", step(Imported, "ann", "load_item", 1, 0), step(Imported, "ann", "remove_item", 2, 0), true},
		{"a removal and the next load", step(Imported, "ann", "remove_item", 1, 0), step(Imported, "ann", "load_item", 2, 0), false},
		{"two small loads of one table", step(Imported, "ann", "load_item", 1, 0), step(Imported, "ann", "load_item", 2, 0), false},
		{"another author has copied the id", step(AdHoc, "ann", update, 1, 7), step(AdHoc, "bob", update, 1, 7), false},
	} {
		got, err := new(Work).ContinuesUnit(c.last, c.next)
		if err != nil || got != c.want {
			t.Errorf("%s: got %t, %v", c.story, got, err)
		}
	}
}
