package restate

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/filemerge"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/judge"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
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
	isDependent, err := r.Judge.HandedOver(e)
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

// bringRepeated decides about a step whose change the target has already, in another transaction. Only the choices in it are new.
func (r *Restater) bringRepeated(e *incoming.Step) error {
	r.addNeedless(e)
	if err := r.noteArrivedRows(e); err != nil {
		return err
	}
	if err := r.rejoinRows(e); err != nil {
		return err
	}
	return r.repeatChoices(e)
}

// noteArrivedRows tells the guard which new rows of a restatement the target has got from its original, or from another restatement of that.
func (r *Restater) noteArrivedRows(e *incoming.Step) error {
	original, restates := e.Header.Restates()
	if !restates {
		return nil
	}
	changes, err := e.Changes()
	if err != nil {
		return err
	}

	for _, change := range tablerow.OnlyData(changes) {
		if len(change.Old) > 0 {
			continue
		}
		own, err := r.Target.LastWrite(r.Past.Target, change.Key, lineage.Write.Inserts)
		if err != nil {
			return err
		}
		if own == nil || !change.Same(own.RowChange) {
			continue
		}
		other, _ := own.Header.Restates()
		if own.Id == original.Transaction || other.Transaction == original.Transaction {
			r.restatedRows[string(change.Key)] = true
		}
	}
	return nil
}

// bringKnown decides about a step on which the target has a verdict already. It repeats the changes of Comparer.UndoneRows.
func (r *Restater) bringKnown(e *incoming.Step) error {
	r.Judge.NoteKnown(e)
	if err := r.noteDeclined(e); err != nil {
		return err
	}
	mayBeUndone := len(r.Script.Steps) > 0
	if !mayBeUndone || !r.Terms.Careful && !e.IsGenerated() {
		return nil
	}
	rows, err := r.Comparer.UndoneRows(r.s, e)
	if err != nil {
		return err
	}
	rows = slices.DeleteFunc(rows, func(row tablerow.Row) bool { return row.Merged != nil && r.choices[string(row.Key)] != nil })
	if len(rows) == 0 {
		return nil
	}

	repeated, err := r.restore(e.Contract(), &effects.Effect{Rows: rows}, lineage.SettledBy{Transaction: e.ID})
	if err == nil && !repeated {
		r.Judge.Add(e, finding.Finding{Kind: model.Omitted, Text: "was picked before earlier edits, and cannot be repeated after them", Rows: rows})
	}
	return err
}

// noteDeclined notes the rows that a step deletes and the cells that it changes, if the target has left that step out.
func (r *Restater) noteDeclined(e *incoming.Step) error {
	if !e.EditsRows() {
		return nil
	}
	if has, err := r.Past.HasRun(e.ID); err != nil || has {
		return err
	}
	return r.Pairs.EachChangeOnSource(r.s, e, func(c tablerow.Change) error {
		key := string(c.Key)
		if c.New == nil {
			r.undeleted[key] = true
		}
		r.declinedCells[key] = append(r.declinedCells[key], c.UpdatedCells()...)
		return nil
	})
}

// A Replayer runs or excludes a transaction in the session of a restater. accept is that of Session.RunIf, and may be nil. If the guard
// stops the transaction, the error is a *StopError.
type Replayer func(pick model.Pick, isGuarded bool, accept func([]sqlcontract.RowChange) string) (model.Outcome, error)

// A StopError tells that the guard has stopped a step.
type StopError struct{ Cause string }

func (e *StopError) Error() string { return "the guard has stopped the transaction: " + e.Cause }

// try runs a step. If its changes need a closer look, it undoes them, and returns them with sqlcontract.ErrDeclined.
func (r *Restater) try(e *incoming.Step) (o model.Outcome, held []sqlcontract.RowChange, err error) {
	if !e.EditsRows() {
		o, err = r.run(e, nil)
		return o, nil, err
	}
	there, err := e.Changes()
	if err != nil {
		return o, nil, err
	}
	if r.unconvertedDefault[e], err = r.Pairs.MissesConversion(r.s, e); err != nil {
		return o, nil, err
	}
	isDecided := r.unconvertedDefault[e] || r.Comparer.Redirects(e, there) || r.concerns(there) || e.MayBringBack(there)
	isRevoked, err := r.Comparer.HasRevokedDeletion(r.s, e)
	if err != nil {
		return o, nil, err
	}
	mayDiffer := e.Class == incoming.AdHoc && !r.Terms.Careful && !isRevoked
	if mayDiffer {
		doublesRow, err := r.Comparer.UpsertsMovedRow(r.s, e)
		if err != nil {
			return o, nil, err
		}
		mayDiffer = !doublesRow
	}

	o, err = r.run(e, func(written []sqlcontract.RowChange) string {
		if held = tablerow.OnlyChanged(written); !isDecided && (mayDiffer || tablerow.SameChanges(there, held)) {
			return ""
		}
		return sqlcontract.Decline
	})
	return o, held, err
}

// run runs a step, or the transactions that adopt it.
func (r *Restater) run(e *incoming.Step, accept func([]sqlcontract.RowChange) string) (model.Outcome, error) {
	if r.adoptions[e.ID] != nil && e.Args != nil {
		return r.runAdopted(e, accept)
	}
	return r.runOriginal(e, accept)
}

// runOriginal runs a step as it was signed.
func (r *Restater) runOriginal(e *incoming.Step, accept func([]sqlcontract.RowChange) string) (model.Outcome, error) {
	return r.replay(e.Pick, !r.isUnguarded, accept)
}

// runWithoutGuard is run for a step that the guard need not check.
func (r *Restater) runWithoutGuard(e *incoming.Step) (model.Outcome, error) {
	r.isUnguarded = true
	defer func() { r.isUnguarded = false }()
	return r.run(e, nil)
}

// runUnguarded runs a step that the guard has checked already, or that a person has accepted, and adds it to the script.
func (r *Restater) runUnguarded(e *incoming.Step) error {
	o, err := r.runWithoutGuard(e)
	if err != nil {
		return err
	}
	return r.keep(e, o)
}

// addAsItRan adds a step to the script with the verdict that it has got by itself.
func (r *Restater) addAsItRan(e *incoming.Step, o model.Outcome) {
	pick := e.Pick
	if o.Receipt.Code == sqlcontract.CodeMeaningChanged { // the script runs without the guard
		pick = pick.Excluding(o.Receipt.Said.Text)
	}
	isGivenUp := o.IsExcluded() && e.Class == incoming.Deployment && r.Terms.IsWaiting && r.accepts[e.Unit]
	r.addStep(Step{Pick: pick, Included: !o.IsExcluded(), isGivenUp: isGivenUp}, o)
}

// keep is addAsItRan, and judges the step.
func (r *Restater) keep(e *incoming.Step, o model.Outcome) error {
	if o.IsExcluded() && r.s.IsUndecided(e.ID) {
		return r.excludeUndecided(e, o)
	}
	r.addAsItRan(e, o)
	switch {
	case e.Args == nil:
		return nil
	case o.Conflicting():
		r.Judge.Add(e, finding.Finding{Kind: model.Omitted, Text: "would be excluded", Receipt: o.Receipt})
		return r.Judge.Miss(r.s, e, o.Receipt)
	case o.IsExcluded():
		return r.Judge.Excluded(r.s, e, o.Receipt)
	}
	return r.Judge.Included(r.s, e, o.Changes)
}

// excludeUndecided makes a conflict of a step whose failure no block can record.
func (r *Restater) excludeUndecided(e *incoming.Step, o model.Outcome) error {
	rows, err := r.Judge.UnfitRows(r.s, e)
	if err != nil {
		return err
	}
	r.Judge.Add(e, finding.Finding{Kind: model.Omitted, Text: "does not finish here", Receipt: o.Receipt, Rows: rows})
	return r.Judge.Miss(r.s, e, r.exclude(e))
}

func (r *Restater) addStep(step Step, o model.Outcome) {
	if a := r.adoptions[step.Transaction.ID()]; a != nil {
		step = a.inPlaceOf(step)
	}
	r.Script.Steps, r.Script.Outcomes = append(r.Script.Steps, step), append(r.Script.Outcomes, o)
	for _, c := range o.Changes {
		r.brought[string(c.Key)] = true
	}
}

// addRestated adds a step to the script that is excluded with a text, and whose change the requests make.
func (r *Restater) addRestated(e *incoming.Step, text string, requests []sqlcontract.Request, changes []sqlcontract.RowChange) {
	pick := e.Excluding(text)
	o := restatedOutcome(e, changes)
	o.InPart, o.IsNeedless = verdict.IsInPart(text), text == verdict.NeedlessText
	r.addStep(Step{Pick: pick, Requests: requests, choices: r.stepChoices[e]}, o)
}

// addNeedless adds a step to the script whose change the target has already, or that a revert cancels.
func (r *Restater) addNeedless(e *incoming.Step) {
	r.addRestated(e, verdict.NeedlessText, nil, nil)
	r.uncountAdoption(e)
}

// restatedOutcome returns the outcome of a step whose changes other transactions have made.
func restatedOutcome(e *incoming.Step, changes []sqlcontract.RowChange) model.Outcome {
	return model.Outcome{
		Verdict:     branch.Verdict{Transaction: e.ID, Block: e.Block, Code: branch.Included},
		Transaction: e.Transaction, Receipt: sqlcontract.Receipt{Transaction: e.ID, Status: sqlcontract.StatusOK}, Changes: changes, Restated: true,
	}
}

// noteInserted tells the guard the rows that transactions of the signer have inserted in the place of a step.
func (r *Restater) noteInserted(made []sqlcontract.RowChange) {
	for _, c := range made {
		if len(c.Old) == 0 {
			r.restatedRows[string(c.Key)] = true
		}
	}
}

// exclude adds a step to the script that does not arrive.
func (r *Restater) exclude(e *incoming.Step) sqlcontract.Receipt {
	pick := e.Excluding(verdict.LeftOutText)
	receipt := sqlcontract.Receipt{Transaction: e.ID, Status: sqlcontract.StatusExcluded, Code: sqlcontract.CodeMeaningChanged}
	receipt.Said.Text = verdict.LeftOutText
	r.addStep(Step{Pick: pick}, e.ExcludedOutcome(receipt))
	return receipt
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
	r.noteReads(x)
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
	r.noteReads(x)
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

// HasBroughtRow tells whether a restated edit has inserted the row under a state key. The restater may be nil.
func (r *Restater) HasBroughtRow(key string) bool { return r != nil && r.restatedRows[key] }

// HasCancelled tells whether a transaction is left out together with its revert or its edits. The restater may be nil.
func (r *Restater) HasCancelled(tx objectstore.Hash) bool { return r != nil && r.cancelled[tx] }
