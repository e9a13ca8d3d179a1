package effects

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablepair"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file has the entry point of the package, and what it remembers from one step to the next.

// A Comparer compares what the steps did on the source with what they do on the target. It must get the steps in their order, because it
// remembers what earlier ones have done.
type Comparer struct {
	incoming.Sides
	pairs *tablepair.Matcher

	hazards Hazards

	// What earlier steps have done with rows, by state key:
	twins     map[string]tablerow.Row   // the rows that both sides have inserted with equal values
	agreed    map[string][]tablerow.Row // the cells that both sides have set to the same value
	converted map[string]bool           // the rows that have followed a migration of the target
	rekeyed   map[string]bool           // the new keys of the rows that statements have moved with values of the target

	hasTwin map[*incoming.Step]bool              // the steps that have inserted a twin, whose revert would delete the target's row
	newKeys map[*incoming.Step]map[string][]byte // the keys that each step gives to rows, by their old keys

	sessionMoves lineage.Moves // of the transactions that have run so far; TrailOf adds to them

	copies
	decisions
	placedRows
}

// Hazards has the reasons why a merge by cell cannot take the place of a replay.
type Hazards struct {
	NeedsReplay bool // it would skip a check, a refusal, or a computation on the target's rows
	ReusesKey   bool // it would take two rows with one key for the same row
}

// NewComparer returns the comparer for one run through the steps.
func NewComparer(s incoming.Sides, pairs *tablepair.Matcher) *Comparer {
	return &Comparer{
		Sides: s, pairs: pairs, decisions: newDecisions(),
		twins: map[string]tablerow.Row{}, agreed: map[string][]tablerow.Row{}, converted: map[string]bool{}, rekeyed: map[string]bool{},
		hasTwin: map[*incoming.Step]bool{}, newKeys: map[*incoming.Step]map[string][]byte{},
		placedRows: newPlacedRows(),
		copies:     copies{carriers: map[CarrierName]*carrier{}, copied: map[tablerow.StoredColumn]map[string]tablerow.Row{}},
	}
}

// Compare returns the effect of a step. here has the changes of its replay, which the session may or may not contain yet.
func (comp *Comparer) Compare(s *sqlcontract.Session, e *incoming.Step, here []sqlcontract.RowChange) (*Effect, error) {
	there, err := e.Changes()
	if err != nil {
		return nil, err
	}

	needsNoComparison := tablerow.SameChanges(there, here) && !comp.Redirects(e, there) && !e.MayBringBack(there)
	switch {
	case needsNoComparison:
		return &Effect{Here: here, Unchanged: here}, nil
	case e.Class != incoming.AdHoc:
		return comp.MergeRows(s, e, here)
	}
	return comp.CompareStatement(s, e, here)
}

// Redirects tells whether a step uses a placed row, or changes a row for which Keep holds, so that the earlier choice for that row applies to
// the step too. That does not hold for a sweeping statement, which is meant for the target's row as well.
func (comp *Comparer) Redirects(e *incoming.Step, changes []sqlcontract.RowChange) bool {
	if comp.UsesPlacedRow(e) {
		return true
	}
	if len(comp.kept) == 0 || e.Sweeps() {
		return false
	}
	return slices.ContainsFunc(changes, func(c sqlcontract.RowChange) bool { return comp.kept[string(c.Key)] })
}

// NewKeyOf returns the state key that a compared step gives to a row, or nil.
func (comp *Comparer) NewKeyOf(e *incoming.Step, key []byte) []byte {
	return comp.newKeys[e][string(key)]
}

// MovesRows tells whether a compared step changes the key of a row.
func (comp *Comparer) MovesRows(e *incoming.Step) bool { return len(comp.newKeys[e]) > 0 }

// Hazards returns what the comparisons so far have found.
func (comp *Comparer) Hazards() Hazards { return comp.hazards }
