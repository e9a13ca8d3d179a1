package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// If a step's own run is of no use, the rows that it changed on the source still tell what its author meant. The branch sets the price of 'jam',
// and main has renamed that row to 'plum jam': the change of the price is merged into 'plum jam' without running the SQL.
//
// But SQL also reads. If a failed statement has read rows that are different here, its old result may be wrong, and it gets a finding.

// restateFromSource restates a step by the changes that it made on the source. failed is its outcome if it has failed here.
func (r *Restater) restateFromSource(step *incoming.Step, failed *model.Outcome) error {
	effect, err := r.Comparer.MergeRows(r.session, step, nil)
	if err != nil {
		return err
	}
	r.markCopied(effect)
	if failed != nil {
		effect.Failure = failed.Receipt
	}
	if effect.Unfit != "" {
		r.Judge.Add(step, finding.Finding{Kind: model.Omitted, Text: "cannot arrive: " + effect.Unfit})
		return r.excludeAsMissing(step)
	}

	if err := r.closeEqualFiles(step, effect); err != nil {
		return err
	}
	if err := r.addDifferences(step, effect); err != nil {
		return err
	}
	if len(effect.LostColumns) > 0 {
		text := "sets " + effect.LostColumns[0] + ", a column that " + r.Terms.Target + " does not have"
		r.Judge.Add(step, finding.Finding{Kind: model.Dropped, Text: text})
	}
	if err := r.checkStaleReads(step, effect, failed); err != nil {
		return err
	}
	return r.restateRows(step, effect, verdict.RestatedText)
}

// checkStaleReads adds a finding if failed SQL may have read rows that are different here, and nobody would notice otherwise.
func (r *Restater) checkStaleReads(step *incoming.Step, effect *effects.Effect, failed *model.Outcome) error {
	wasSettled, err := r.Comparer.ChangesSettledRow(step)
	if err != nil {
		return err
	}
	// A person who resolves a collision, or merges the target into the source, sees that the rows have changed.
	sourceHasTarget := !r.Terms.Contained.IsZero()
	isReviewed := r.collisionsShowRead(step, effect) || wasSettled || sourceHasTarget

	mayReachMore, err := r.mayReachUnseenRows(step)
	if err != nil {
		return err
	}
	if !mayReachMore && !sourceHasTarget {
		if mayReachMore, err = r.queriesEditedTable(step); err != nil {
			return err
		}
	}

	isFailedSQL := failed != nil && step.Class == incoming.AdHoc
	if !isFailedSQL || isReviewed && !mayReachMore {
		return nil
	}
	hasUncheckedRead := r.Comparer.IsConverted(step) && effect.ReadsChanged || mayReachMore // its SQL has not run here
	if !hasUncheckedRead && !r.mayBeStale(step, failed.Receipt) {
		return nil
	}

	text := "has read rows that are different on "
	if !verdict.IsStale(failed.Receipt.Code) {
		text = "has read rows that may be different on "
	}
	r.Judge.Add(step, finding.Finding{Kind: model.Stale, Text: text + r.Terms.Target, Receipt: failed.Receipt})
	return nil
}

// collisionsShowRead tells whether the choices about a step's collisions also decide about all that it may have concluded from its reads.
func (r *Restater) collisionsShowRead(step *incoming.Step, effect *effects.Effect) bool {
	collides := func(row tablerow.Row) bool { return len(row.Conflicts) > 0 }
	arrivesUnasked := func(row tablerow.Row) bool { return !collides(row) || !tablerow.Same(row.Merged, row.Ours) }
	reads := step.Class == incoming.AdHoc && (step.SQL().Queries || effect.ReadsChanged)
	if reads && slices.ContainsFunc(effect.Rows, arrivesUnasked) {
		return false
	}
	return slices.ContainsFunc(effect.Rows, collides) || r.Comparer.UsesPlacedRow(step) // the choice to place that row was about a collision
}

// mayBeStale tells whether an excluded transaction has read other rows than the target has, or could not check that.
func (r *Restater) mayBeStale(step *incoming.Step, receipt sqlcontract.Receipt) bool {
	unchecked := len(step.Header.Preconditions) > 0 && step.SQL().Queries
	return verdict.IsStale(receipt.Code) || unchecked
}

// mayReachUnseenRows tells whether a step might compute values in more rows here than on the source: the target has new rows, or other values in
// the columns of its WHERE. It asks only about a step whose rows a migration of the target converts, because that SQL cannot run here.
func (r *Restater) mayReachUnseenRows(step *incoming.Step) (bool, error) {
	if !r.Comparer.IsConverted(step) || step.Class != incoming.AdHoc || !step.SQL().ComputesAny() {
		return false, nil
	}
	theirs, err := step.ContractAfter(step.Contract())
	if theirs == nil {
		return false, err
	}

	text := step.SQL()
	isFree := func(name string) bool { return !text.SelectsBy(name) }
	for _, name := range text.Targets {
		t := theirs.Table(name)
		if t == nil || !slices.ContainsFunc(t.KeyNames(), isFree) {
			continue
		}
		selecting := slices.DeleteFunc(slices.Clone(t.Columns), func(c sqlcontract.Column) bool { return isFree(c.Name) })
		mayReach, err := r.Target.HasUnseenValues(step.Block, step.Contract(), t.StoredAs(), selecting)
		if err != nil || mayReach {
			return mayReach, err
		}
	}
	return false, nil
}

// queriesEditedTable tells whether a converted step has a subquery or a join, and the target has edited one of its tables. Its SQL
// cannot run here, so nothing shows whether it would read other values.
func (r *Restater) queriesEditedTable(step *incoming.Step) (bool, error) {
	if !r.Comparer.IsConverted(step) || step.Class != incoming.AdHoc {
		return false, nil
	}
	text := step.SQL()
	if !text.HasSource {
		return false, nil
	}
	theirs, err := step.ContractAfter(step.Contract())
	if theirs == nil {
		return false, err
	}

	for _, t := range theirs.Tables {
		if !text.MentionsTable(t.Name) {
			continue
		}
		isEdited, err := r.Target.HasEditedTable(step.Block, step.Contract(), t.StoredAs())
		if err != nil || isEdited {
			return isEdited, err
		}
	}
	return false, nil
}
