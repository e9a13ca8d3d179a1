package effects

import "github.com/aergo-git/aergo-git/merge/internal/tablerow"

// The branch inserts an order with (SELECT id FROM customer WHERE name = 'Jon'), and main has corrected that name to 'John'. The replay
// succeeds, but its subquery finds no row and gives NULL. This file notices such cells while a statement is compared.

// noteEmptyLookup notes a cell that the replay leaves NULL, although the statement has given it a value on the source. A reference can
// arrive as its author has found it. Any other value may be outdated, so it needs a choice.
func (c *statementComparer) noteEmptyLookup(r RowStates) {
	writesOnBothSides := r.replayed && r.Theirs != nil && r.Result != nil
	if !writesOnBothSides || !c.sql.LooksUp || c.isConversion() {
		return
	}
	for i, result := range r.Result {
		isClearedByTarget := r.Ours != nil && r.Ours[i] == nil && r.Base != nil && r.Base[i] != nil
		if result != nil || r.Theirs[i] == nil || isClearedByTarget || r.pair.NameOnSource(i) == "" {
			continue
		}
		name := r.pair.Column(i).Name
		if tablerow.IsReference(r.pair.Here, name) {
			c.OtherParent = true
		} else {
			c.EmptyLookup = r.pair.Name() + "." + name
		}
	}
}
