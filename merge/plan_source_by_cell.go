package merge

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A merge by cell brings rows without running transactions. A replay of a source that has such a merge excludes its patch, and runs the
// transactions behind it instead. That is right only if it runs all that are in effect on the source, and if they give the rows that the
// patch gave. This file checks both.

// undoneMergeByCell returns a finding if a replay loses something that a merge by cell has given the source, or nil. rows are those in
// which the replay differs from the source.
func (p *Planner) undoneMergeByCell(source objectstore.Hash, rows []Difference, outcomes []Outcome) (*Finding, error) {
	if !p.sourceHasPatch(outcomes) {
		return nil, nil
	}
	entries, err := history.AllEntries(p.past.History, source, p.past.Target)
	if err != nil {
		return nil, err
	}

	skipped, err := p.firstSkipped(source, entries, outcomes)
	if err != nil {
		return nil, err
	}
	if !skipped.IsZero() {
		text := fmt.Sprintf("a replay would skip transaction %s, which is in effect on the source, because another branch has excluded it", skipped.Short())
		return &Finding{Kind: Differs, Text: text}, nil
	}

	reordered, err := p.reorderedRows(source, entries, rows, outcomes)
	if err != nil || len(reordered) == 0 {
		return nil, err
	}
	return &Finding{Kind: Differs, Text: "a replay would not give the rows of a consistent merge that the source has made", Differences: reordered}, nil
}

// firstSkipped returns a transaction that is in effect on the source, and that neither the target nor the replay has. It returns zero if
// there is none.
//
// The last execution of a transaction decides whether it is a candidate, and verifiers repeat that rule. If a merge by cell has brought
// the transaction to the source, that execution can be an exclusion on another branch.
func (p *Planner) firstSkipped(source objectstore.Hash, entries []history.Entry, outcomes []Outcome) (objectstore.Hash, error) {
	past := p.past.reader()
	for _, entry := range entries {
		if entry.Status != sqlcontract.StatusExcluded || entry.OfMerge {
			continue
		}
		id := entry.Transaction.ID()
		isOnSource, err := past.CountsAt(id, source)
		if err != nil {
			return objectstore.Hash{}, err
		}
		if !isOnSource || bringsCopyOf(outcomes, id) {
			continue
		}
		isOnTarget, err := past.HasRun(id)
		if err != nil {
			return objectstore.Hash{}, err
		}
		if !isOnTarget {
			return id, nil
		}
	}
	return objectstore.Hash{}, nil
}

// bringsCopyOf tells whether one of the outcomes is about a transaction that restates another one, and so arrives in its place.
func bringsCopyOf(outcomes []Outcome, id objectstore.Hash) bool {
	return slices.ContainsFunc(outcomes, func(o Outcome) bool {
		original, isCopy := o.Transaction.Header().Restates()
		return isCopy && original.Transaction == id
	})
}

// wouldBypassRefusal tells whether a departure comes from undoneMergeByCell although the target refuses the call of an action. A merge by
// cell would bring the rows of that call too, so only the user may choose it.
func (p *Planner) wouldBypassRefusal(departure Finding, outcomes []Outcome) bool {
	isRefusedCall := func(o Outcome) bool { return o.IsExcluded() && !isPatch(o) && !MayBeEdit(o.Transaction.Header()) }
	return departure.Kind == Differs && p.terms.Contained.IsZero() && slices.ContainsFunc(outcomes, isRefusedCall)
}

// isPatch tells whether an outcome is that of the patch of a merge by cell on the source.
func isPatch(o Outcome) bool { return o.Transaction.Header().OfMerge() }

// sourceHasPatch tells whether the source brings such a patch. A replay has an outcome for it, but a script has only its step.
func (p *Planner) sourceHasPatch(outcomes []Outcome) bool {
	isPatchStep := func(step *incoming.Step) bool { return step.Header.OfMerge() }
	return slices.ContainsFunc(outcomes, isPatch) || slices.ContainsFunc(p.sides.Source.InOrder, isPatchStep)
}
