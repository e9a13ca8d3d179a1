package merge

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A subquery that finds no row gives NULL, and its statement succeeds. So a value that its author has looked up by a name is lost if the
// target has corrected that name.

// noteEmptyLookup notes a cell that the replay leaves NULL, although the statement has given it a value on the source. A reference can
// arrive as its author has found it. Any other value may be outdated, so it needs a choice.
func (c *statementJudge) noteEmptyLookup(r rowStates) {
	if !r.replayed || r.b == nil || r.d == nil || !c.text.LooksUp() || c.text.Sweeps() || c.step.unit.migrates() {
		return
	}
	for i, result := range r.d {
		wasEmptied := r.c != nil && r.c[i] == nil && r.a != nil && r.a[i] != nil // by the target
		if result != nil || r.b[i] == nil || wasEmptied || r.pair.nameOnSource(i) == "" {
			continue
		}
		name := r.pair.column(i).Name
		if isReference(r.pair.here, name) {
			c.otherParent = true
		} else {
			c.emptyLookup = r.pair.name() + "." + name
		}
	}
}

func isReference(t *sqlcontract.Table, column string) bool {
	isColumn := func(name string) bool { return strings.EqualFold(name, column) }
	return slices.ContainsFunc(sqlcontract.ForeignKeys(t), func(k sqlcontract.ForeignKey) bool { return slices.ContainsFunc(k.From, isColumn) })
}
