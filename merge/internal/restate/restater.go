package restate

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/filemerge"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/judge"
	"github.com/aergo-git/aergo-git/merge/internal/tablepair"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Stages has the earlier stages of a plan, which a restater asks about each step.
type Stages struct {
	incoming.Sides
	Pairs     *tablepair.Matcher
	Comparer  *effects.Comparer
	Files     *filemerge.Merger
	Judge     *judge.Judge
	Decided   *effects.Decisions // the restater writes them, and the comparer reads them
	Contracts *incoming.AdoptedContracts
}

// A Restater brings the steps of the source into a session, one after the other.
type Restater struct {
	Stages
	resolver
	s           *sqlcontract.Session
	in          model.Restating
	replay      Replayer
	isUnguarded bool // while a step runs that the guard has checked already, or that a person has accepted

	cancelled    map[objectstore.Hash]bool // the edits and reverts that are left out together, so that their rows stay as they are
	restatedRows map[string]bool           // the state keys of the rows that restated edits have inserted

	stepChoices        map[*incoming.Step]stepChoices
	unconvertedDefault map[*incoming.Step]bool // see MissesConversion

	Script  Script
	accepts map[*incoming.Unit]bool // by the units that have a choice: false leaves the unit out
	brought map[string]bool         // the state keys of the rows that steps have changed
	// undeleted has the state keys of the rows whose deletion the target has left out before. No choice on the source deletes them.
	undeleted map[string]bool
	// declinedCells has the values of the edits that the target has left out before, by state key. No choice on the source brings them.
	declinedCells map[string][]tablerow.CellChange
	rejoined      map[string]bool      // the state keys under which the source has given up its own row for that of the target
	chosenRows    map[string]chosenRow // by state key
	adoptions     map[objectstore.Hash]*adoption

	returned       tablerow.Family           // the rows that the target has deleted, and that choices have brought back
	casualties     []tablerow.Row            // the rows that it has deleted together with them, and that are not back
	readDeletions  map[objectstore.Hash]bool // the transactions that have deleted them
	unconverted    map[string]bool           // tells of each, by state key, whether it cannot follow the later migrations
	countsChildren map[countingCell]bool     // see resetTotals
	madeUp         map[stepAndTable]bool     // cache of mayMakeUp
	copiers        map[stepAndTable]bool     // cache of mayHaveCopied

	// deferred has the steps that have failed beside an open conflict, whose choice may let them succeed.
	deferred []failedStep

	Departs bool // choices make the result differ from the source
}

// New returns a restater for a session of a picked block.
func New(earlier Stages, s *sqlcontract.Session, in model.Restating, replay Replayer) (*Restater, error) {
	r := &Restater{
		Stages: earlier, resolver: newResolver(in.Choices), s: s, in: in, replay: replay,
		cancelled: map[objectstore.Hash]bool{}, restatedRows: map[string]bool{}, stepChoices: map[*incoming.Step]stepChoices{}, unconvertedDefault: map[*incoming.Step]bool{},
		accepts: map[*incoming.Unit]bool{}, brought: map[string]bool{}, undeleted: map[string]bool{}, rejoined: map[string]bool{},
		declinedCells: map[string][]tablerow.CellChange{}, adoptions: map[objectstore.Hash]*adoption{}, readDeletions: map[objectstore.Hash]bool{},
		chosenRows: map[string]chosenRow{}, unconverted: map[string]bool{}, countsChildren: map[countingCell]bool{},
		madeUp: map[stepAndTable]bool{}, copiers: map[stepAndTable]bool{},
	}
	if err := r.chooseFiles(); err != nil {
		return nil, err
	}
	for _, c := range in.Units {
		if e := r.Source.Steps[c.Transaction]; e != nil {
			r.accepts[e.Unit], r.Departs = c.Accept, true
		}
	}
	return r, nil
}

// BringAll brings the steps, and for a merge also the files and the choices of the source. hasRestored tells that it has kept these choices.
func (r *Restater) BringAll(ctx context.Context) (hasRestored bool, err error) {
	steps := r.Source.InOrder
	if err := r.findCancelled(steps); err != nil {
		return false, err
	}
	if err := r.chooseUnderEarlierKeys(steps); err != nil {
		return false, err
	}

	for _, e := range steps {
		if err := ctx.Err(); err != nil {
			return false, err
		}
		if err := r.bring(e); err != nil {
			return false, fmt.Errorf("planning for %s: %w", e.ID.Short(), err)
		}
		if err := r.endSparing(e); err != nil {
			return false, err
		}
	}

	if err := r.listClearedReferences(); err != nil {
		return false, err
	}
	if isPick := r.Terms.Source.IsZero(); isPick {
		return false, nil
	}
	if err := r.finishFiles(); err != nil {
		return false, err
	}
	return r.restoreChoices()
}

// Conclude returns the conflicts that no choice settles, and the losses that the merge only lists.
func (r *Restater) Conclude() (conflicts, listed []finding.Finding, err error) {
	if err := r.judgeChildren(); err != nil {
		return nil, nil, err
	}
	if len(r.openCollisions(r.Decided.Spared)) == 0 { // later steps have ended those conflicts
		for _, failed := range r.deferred {
			r.addFailure(failed)
		}
	}
	minded, listed, err := r.Judge.Conclude(r.s, r.Script.Outcomes)
	if err != nil {
		return nil, nil, err
	}
	minded = slices.DeleteFunc(minded, func(f finding.Finding) bool {
		_, isChosen := r.accepts[f.Step.Unit]
		return isChosen
	})
	if err := r.addSeenBases(); err != nil {
		return nil, nil, err
	}
	return append(r.openCollisions(r.Decided.Spared), minded...), listed, nil
}

// bring decides about one step.
func (r *Restater) bring(e *incoming.Step) error {
	status, err := r.Past.Status(r.s, e.Transaction)
	if err != nil {
		return err
	}
	isPick := r.Terms.Source.IsZero()
	if e.Header.OfMerge() {
		return r.repeatChoices(e)
	}
	isRetry, err := r.Source.IsRetry(r.s, e.Pick, status)
	if err != nil {
		return err
	}
	if status != 0 && !isRetry && !(isPick && status == sqlcontract.StatusExcluded) {
		return r.bringKnown(e)
	}
	if r.cancelled[e.ID] {
		r.addNeedless(e)
		return nil
	}
	if err := r.noteAdoption(e, isRetry); err != nil {
		return err
	}

	if accepted, isChosen := r.accepts[e.Unit]; isChosen && !accepted {
		return r.leaveOut(e)
	}
	isUnrecorded, err := r.Past.RepeatsUnrecorded(e.Pick)
	if err != nil {
		return err
	}
	if isUnrecorded {
		return r.bringRepeated(e)
	}
	f, err := r.restatedFileOf(e)
	if err != nil {
		return err
	}
	if f != nil {
		return r.bringCommit(f, e)
	}
	if _, restates := e.Header.Restates(); e.Class != incoming.Action || restates || r.adoptions[e.ID] != nil {
		repeats, err := r.Past.HasChangeOf(e.Pick)
		if err != nil {
			return err
		}
		if repeats {
			return r.bringRepeated(e)
		}
	}

	if r.Decided.Corrected[e] != nil {
		return r.bringCorrection(e)
	}
	isDependent, err := r.Judge.HandedOver(r.s, e)
	if err != nil {
		return err
	}
	if isDependent {
		delete(r.accepts, e.Unit) // accepting it would change another row
		return r.Judge.Miss(r.s, e, r.exclude(e))
	}

	outcome, held, err := r.try(e)
	stop, isStopped := errors.AsType[*StopError](err)
	switch {
	case isStopped:
		return r.bringStopped(e, stop.Cause)
	case errors.Is(err, sqlcontract.ErrDeclined):
		return r.bringChanged(e, held)
	case err != nil:
		return err
	case outcome.IsExcluded():
		return r.bringExcluded(e, outcome)
	}
	return r.keep(e, outcome)
}

// leaveOut excludes a step by choice. If the target has run the same migration, only the rows that this merge has brought still need it.
func (r *Restater) leaveOut(e *incoming.Step) error {
	repeats, err := r.repeatsMigration(e.Unit)
	if err != nil {
		return err
	}
	if repeats && e.Class == incoming.AdHoc {
		x, err := r.Comparer.MergeRows(r.s, e, nil)
		if err != nil {
			return err
		}
		if x.Rows = r.ownUpdates(x.Rows); len(x.Rows) > 0 {
			return r.restateRows(e, x, verdict.RestatedWithChoicesText)
		}
	}

	receipt := r.exclude(e)
	if repeats || e.Args == nil {
		return nil
	}
	return r.Judge.Miss(r.s, e, receipt)
}

// repeatsMigration tells whether a unit is a migration, and the target has run one of its statements by itself.
func (r *Restater) repeatsMigration(u *incoming.Unit) (bool, error) {
	for _, e := range u.Steps {
		if e.Class != incoming.AdHoc || !u.Migrates() {
			continue
		}
		if has, err := r.Target.HasRun(e.Header.Action); has || err != nil {
			return has, err
		}
	}
	return false, nil
}

// ownUpdates keeps the changed cells of the rows that earlier steps have brought.
func (r *Restater) ownUpdates(rows []tablerow.Row) []tablerow.Row {
	var own []tablerow.Row
	for _, row := range rows {
		row.Conflicts = nil
		if r.brought[string(row.Key)] && row.Ours != nil && row.Merged != nil && !tablerow.Same(row.Merged, row.Ours) {
			own = append(own, row)
		}
	}
	return own
}

// HasBroughtRow tells whether a restated edit has inserted the row under a state key. The restater may be nil.
func (r *Restater) HasBroughtRow(key string) bool { return r != nil && r.restatedRows[key] }

// HasCancelled tells whether a transaction is left out together with its revert or its edits. The restater may be nil.
func (r *Restater) HasCancelled(tx objectstore.Hash) bool { return r != nil && r.cancelled[tx] }
