package effects

import "github.com/aergo-git/aergo-git/merge/internal/tablerow"

// A subquery that finds no row gives NULL, and its statement succeeds. So a value that its author has looked up by a name is lost if the
// target has corrected that name.

// noteEmptyLookup notes a cell that the replay leaves NULL, although the statement has given it a value on the source. A reference can
// arrive as its author has found it. Any other value may be outdated, so it needs a choice.
func (c *statementComparer) noteEmptyLookup(r RowStates) {
	if !r.replayed || r.Theirs == nil || r.Result == nil || !c.text.LooksUp || c.text.Sweeps() || c.step.Unit.Migrates() {
		return
	}
	for i, result := range r.Result {
		wasEmptied := r.Ours != nil && r.Ours[i] == nil && r.Base != nil && r.Base[i] != nil // by the target
		if result != nil || r.Theirs[i] == nil || wasEmptied || r.pair.NameOnSource(i) == "" {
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
