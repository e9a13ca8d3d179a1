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

// This file decides about a step whose replay does not do what it has done on the source: it is stopped, is excluded, or makes other changes.

// bringStopped decides about a step that the guard has stopped, because a key means another row here.
func (r *Restater) bringStopped(e *incoming.Step, cause string) error {
	there, err := e.Changes()
	if err != nil {
		return err
	}
	wasSettled, err := r.Comparer.ChangesSettledRow(e)
	if err != nil {
		return err
	}
	switch {
	case r.accepts[e.Unit]:
		return r.runUnguarded(e)
	case e.EditsRows() && (wasSettled || r.Comparer.Redirects(e, there)):
		return r.restateFromSource(e, nil)
	}
	r.Judge.Add(e, finding.Finding{Kind: model.Misplaced, Text: "would have another meaning: " + cause})
	return r.Judge.Miss(r.s, e, r.exclude(e))
}

// bringChanged decides about a step that succeeds with other changes than on the source.
func (r *Restater) bringChanged(e *incoming.Step, held []sqlcontract.RowChange) error {
	there, err := e.Changes()
	if err != nil {
		return err
	}
	if r.unconvertedDefault[e] {
		r.Decided.Converts[e] = true
		return r.restateFromSource(e, nil)
	}
	mayReachOtherRows := e.Class == incoming.AdHoc || e.Removes() // the removal of an import can cascade
	if r.Comparer.Redirects(e, there) || r.concerns(there) && (!mayReachOtherRows || tablerow.SameChanges(there, held)) {
		return r.restateFromSource(e, nil)
	}
	x, err := r.Comparer.Compare(r.s, e, held)
	if err != nil {
		return err
	}
	r.markCopied(x)
	hitsOtherRows := x.OtherRows && x.Overwrites && !e.Sweeps()
	if needed := r.Judge.Missed.InserterOf(there); needed != nil && hitsOtherRows && !r.accepts[e.Unit] {
		r.Judge.AddDependent(e, needed, "would change other rows in the place of its own")
		return r.Judge.Miss(r.s, e, r.exclude(e))
	}
	followsMoves, err := r.followsMoves(e, x)
	if err != nil {
		return err
	}
	if x.Stranger == nil && (x.OtherParent || r.takesSkippedRow(e, x, there) || followsMoves) {
		return r.restateFromSource(e, nil)
	}
	if x.Stranger != nil || x.IsTangled || len(x.Troubled) == 0 && !r.concerns(there) {
		return r.runUnguarded(e)
	}
	r.deferOtherRows(e, x, there)
	skipsRow := x.SkipsUnfit && !e.Sweeps()
	dropsRow := x.Unfit != "" && e.Class != incoming.AdHoc // its merged change lacks the row
	if skipsRow || dropsRow {
		r.Judge.AddSkipped(e, x)
	}
	return r.restateRows(e, x, verdict.RestatedText)
}

// bringExcluded decides about a step that has failed.
func (r *Restater) bringExcluded(e *incoming.Step, o model.Outcome) error {
	if r.Source.IsRevert(e.Header) {
		return r.bringExcludedRevert(e, o)
	}
	if e.Class == incoming.Action || e.Class == incoming.Tracked || verdict.IsRefusal(o.Receipt.Code) {
		return r.keep(e, o)
	}
	if e.Class == incoming.Deployment {
		return r.restateDeploy(e, o)
	}
	allowed, err := r.mayRestate(e, o.Receipt)
	if err != nil {
		return err
	}
	isIdle, err := e.HasChangedNothing()
	if err != nil {
		return err
	}

	if r.Terms.IsWaiting && !verdict.IsStale(o.Receipt.Code) && (allowed || isIdle) {
		arrived, err := r.Judge.HasArrived(r.s, e)
		if err != nil {
			return err
		}
		if arrived {
			return r.bringArrived(e, o)
		}
	}
	if !allowed && r.Decided.Converts[e] {
		r.Judge.Add(e, finding.Finding{Kind: model.Omitted, Cause: finding.Refusal, Text: "could be converted, but its author lacks the role to write " + e.Contract()})
	}
	if !allowed {
		return r.keep(e, o)
	}

	isRedirected, err := r.usesRedirected(e)
	if err != nil {
		return err
	}
	if e.Class == incoming.AdHoc && !isRedirected {
		if done, err := r.signAgain(e, o.Receipt); done || err != nil {
			return err
		}
		if done, err := r.signForOtherKey(e, o.Receipt); done || err != nil {
			return err
		}
	}
	if r.s.IsUndecided(e.ID) {
		return r.excludeUndecided(e, o)
	}
	wasSettled, err := r.Comparer.ChangesSettledRow(e)
	if err != nil {
		return err
	}
	needsKeptParent, err := r.Comparer.RefersToSettledRow(r.s, e)
	if err != nil {
		return err
	}
	accepted := r.accepts[e.Unit]
	isMinded := r.Terms.Careful || accepted || wasSettled || needsKeptParent || e.IsGenerated() || o.Conflicting() || len(e.Unit.Steps) > 1
	needsItsSQL := e.Class == incoming.AdHoc && (e.SQL().Calls || e.Unit.Migrates() && !accepted)
	hasNothingToRestate := e.Class == incoming.AdHoc && isIdle && !r.Terms.IsWaiting
	if !isMinded || needsItsSQL || hasNothingToRestate {
		return r.keep(e, o)
	}
	return r.restateFromSource(e, &o)
}

// bringArrived decides about a waiting step that fails although the target has all that it would bring. An import is done then. The author
// of a statement must choose, because two equal rows may be two sales of one seat. That does not hold if it has changed nothing.
func (r *Restater) bringArrived(e *incoming.Step, o model.Outcome) error {
	isIdle, err := e.HasChangedNothing()
	if err != nil {
		return err
	}
	if e.Class == incoming.AdHoc && !isIdle && !r.accepts[e.Unit] {
		return r.keep(e, o)
	}
	r.addNeedless(e)
	return nil
}

// restateFromSource restates a step by the changes that it made on the source. failed is its outcome if it has failed here.
func (r *Restater) restateFromSource(e *incoming.Step, failed *model.Outcome) error {
	x, err := r.Comparer.MergeRows(r.s, e, nil)
	if err != nil {
		return err
	}
	r.markCopied(x)
	if failed != nil {
		x.Failure = failed.Receipt
	}
	if x.Unfit != "" {
		r.Judge.Add(e, finding.Finding{Kind: model.Omitted, Text: "cannot arrive: " + x.Unfit})
		return r.Judge.Miss(r.s, e, r.exclude(e))
	}
	if err := r.runAdditions(e, x); err != nil {
		return err
	}
	if len(x.LostColumns) > 0 {
		r.Judge.Add(e, finding.Finding{Kind: model.Dropped, Text: "sets " + x.LostColumns[0] + ", a column that " + r.Terms.Target + " does not have"})
	}

	// Whoever resolves a collision, or merges the target into the source, sees that the rows have changed. Otherwise a stale read needs a choice of its own.
	wasSettled, err := r.Comparer.ChangesSettledRow(e)
	if err != nil {
		return err
	}
	isSeen := r.collisionsShowRead(e, x) || wasSettled || !r.Terms.Contained.IsZero()
	mayReachMore, err := r.mayReachUnseenRows(e)
	if err != nil {
		return err
	}
	if !mayReachMore && r.Terms.Contained.IsZero() {
		if mayReachMore, err = r.queriesEditedTable(e); err != nil {
			return err
		}
	}
	isSeen = isSeen && !mayReachMore
	hasUncheckedRead := r.Decided.Converts[e] && x.ReadsChanged || mayReachMore // its SQL has not run here
	if failed != nil && e.Class == incoming.AdHoc && !isSeen && (hasUncheckedRead || r.mayBeStale(e, failed.Receipt)) {
		text := "has read rows that are different on "
		if !verdict.IsStale(failed.Receipt.Code) {
			text = "has read rows that may be different on "
		}
		r.Judge.Add(e, finding.Finding{Kind: model.Stale, Text: text + r.Terms.Target, Receipt: failed.Receipt})
	}
	return r.restateRows(e, x, verdict.RestatedText)
}

// collisionsShowRead tells whether the choices about a step's collisions also decide about all that it may have concluded from its reads.
func (r *Restater) collisionsShowRead(e *incoming.Step, x *effects.Effect) bool {
	collides := func(row tablerow.Row) bool { return len(row.Conflicts) > 0 }
	arrivesUnasked := func(row tablerow.Row) bool { return !collides(row) || !tablerow.Same(row.Merged, row.Ours) }
	reads := e.Class == incoming.AdHoc && (e.SQL().Queries || x.ReadsChanged)
	if reads && slices.ContainsFunc(x.Rows, arrivesUnasked) {
		return false
	}
	return slices.ContainsFunc(x.Rows, collides)
}

// mayBeStale tells whether an excluded transaction has read other rows than the target has, or could not check that.
func (r *Restater) mayBeStale(e *incoming.Step, receipt sqlcontract.Receipt) bool {
	unchecked := len(e.Header.Preconditions) > 0 && e.SQL().Queries
	return verdict.IsStale(receipt.Code) || unchecked
}
