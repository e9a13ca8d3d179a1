package merge

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A verifier computes the verdicts of a merge again, so a merge cannot exclude an edit that succeeds, and cannot change one. But a picked
// block may exclude any transaction. So an edit whose replay would lose data is restated: a picked block excludes it, and the merging account
// signs the merged change in its place. This file goes through the source once more, and decides that for each edit.

// Restating is the input of Planner.Restate.
type Restating struct {
	Picks  []Pick    // the transactions of the source, in order
	Branch branch.ID // of the new blocks
	Ledger objectstore.Hash
	// Signer will sign the restated edits. If it is empty, as in a preview, the plan assumes the owner of each contract.
	Signer objectstore.Account
	// Complete adds what the signer's transactions on the branch need, such as the mark of a proposal. It may be nil.
	Complete func(*sqlcontract.Request) error

	Choices []Choice
	Units   []UnitChoice
}

// A Script says how to bring the source without a loss.
type Script struct {
	Steps    []ScriptStep
	Outcomes []Outcome // one for each step
	// Findings has the conflicts that need a choice, or else a finding about the whole result. With findings, the script must not run.
	Findings []Finding
	Listed   []Finding
	// Renumbered has the tables of plain databases in which rows of the source get other numbers.
	Renumbered []string
	// Adopted has the signer of each adopted transaction.
	Adopted []Orphan
}

// A ScriptStep is a transaction for Picks, with a Past that has no Guard. After its block, the signer signs and runs Requests.
type ScriptStep struct {
	Pick
	Included bool // the verdict that Picks must give
	Requests []sqlcontract.Request

	choices   stepChoices
	isAdopted bool
	isGivenUp bool // it is a deploy that fails, and somebody has accepted that
}

// IsExcluded tells whether the transaction does not run at all.
func (s ScriptStep) IsExcluded() bool { return s.exclusion != "" }

// IsSettled tells whether the transaction is restated, or given up by choice.
func (s ScriptStep) IsSettled() bool {
	return s.isGivenUp || s.exclusion == leftOutText || isRestatedText(s.exclusion)
}

// Restate plans the merge in s, a session for a picked block that the caller rolls back afterwards.
func (p *Planner) Restate(ctx context.Context, s *sqlcontract.Session, in Restating) (Script, error) {
	s.LiftLimits()
	p.watch(s)
	p.judge.guard.facts.needsOrder = true // restated writes keep it
	steps, err := p.judge.prepare(in.Picks, nil)
	if err != nil {
		return Script{}, err
	}
	if len(steps) > 0 {
		p.judge.guard.expect(in.Picks[len(in.Picks)-1].Block)
	}

	r, err := newRestater(&p.judge, s, in)
	if err != nil {
		return Script{}, err
	}
	if err := r.findCancelled(steps); err != nil {
		return Script{}, err
	}
	if err := r.chooseUnderEarlierKeys(steps); err != nil {
		return Script{}, err
	}
	for _, e := range steps {
		if err := ctx.Err(); err != nil {
			return Script{}, err
		}
		if err := r.bring(e); err != nil {
			return Script{}, fmt.Errorf("planning for %s: %w", e.id.Short(), err)
		}
		if err := r.endSparing(e); err != nil {
			return Script{}, err
		}
	}

	if err := r.listClearedReferences(); err != nil {
		return Script{}, err
	}

	isMerge := !p.terms.Source.IsZero()
	if isMerge {
		if err := r.finishFiles(); err != nil {
			return Script{}, err
		}
		if p.hasRestored, err = r.restoreChoices(); err != nil {
			return Script{}, err
		}
	}

	findings, listed, err := r.conclude()
	if err != nil {
		return Script{}, err
	}
	if len(findings) == 0 && isMerge && !r.departs {
		if findings, err = p.arriveAtSource(r); err != nil {
			return Script{}, err
		}
		if len(findings) > 0 && len(listed) > 0 { // these losses are the cause, and a choice about each is the way out
			findings, listed = listed, nil
		}
	}
	if len(findings) == 0 {
		if findings, err = p.accountFor(s, r.script.Outcomes, listed, in); err != nil {
			return Script{}, err
		}
	}
	script := r.script
	if script.Findings, script.Listed = findings, listed; len(findings) > 0 {
		return script, r.markIndependent(findings)
	}
	script.Findings = p.unmetDemands(script.Outcomes)
	return script, nil
}

// arriveAtSource makes sure that a script gives the rows of the source, as far as they must be equal. It returns a finding if that is impossible.
func (p *Planner) arriveAtSource(r *restater) ([]Finding, error) {
	departure, err := p.compareWithSource(r.s, p.terms.Source, r.script.Outcomes)
	if err != nil || departure == nil || departure.Kind == Unfit || departure.onlyTimes() {
		return nil, err
	}
	if departure.Kind == Differs && len(departure.Differences) > 0 {
		if restored, err := r.restoreSource(departure.Differences); err != nil || restored {
			return nil, err
		}
	}
	return []Finding{*departure}, nil
}

// A restater brings the steps of the source into a session, one after the other.
type restater struct {
	*judge
	resolver
	s  *sqlcontract.Session
	in Restating

	script  Script
	accepts map[*unit]bool  // by the units that have a choice: false leaves the unit out
	brought map[string]bool // the state keys of the rows that steps have changed
	// undeleted has the state keys of the rows whose deletion the target has left out before. No choice on the source deletes them.
	undeleted map[string]bool
	// declinedCells has the values of the edits that the target has left out before, by state key. No choice on the source brings them.
	declinedCells map[string][]declinedCell
	rejoined      map[string]bool      // the state keys under which the source has given up its own row for that of the target
	chosenRows    map[string]chosenRow // by state key
	adoptions     map[objectstore.Hash]*adoption

	returned       family                    // the rows that the target has deleted, and that choices have brought back
	casualties     []Row                     // the rows that it has deleted together with them, and that are not back
	readDeletions  map[objectstore.Hash]bool // the transactions that have deleted them
	unconverted    map[string]bool           // tells of each, by state key, whether it cannot follow the later migrations
	countsChildren map[countingCell]bool     // see resetTotals
	madeUp         map[stepAndTable]bool     // cache of mayMakeUp
	copiers        map[stepAndTable]bool     // cache of mayHaveCopied

	// deferred has the steps that have failed beside an open conflict, whose choice may let them succeed.
	deferred []failedStep

	departs bool // choices make the result differ from the source
}

type declinedCell struct {
	column   sqlcontract.Column
	old, new any
}

func newRestater(j *judge, s *sqlcontract.Session, in Restating) (*restater, error) {
	r := &restater{
		judge: j, resolver: newResolver(in.Choices), s: s, in: in,
		accepts: map[*unit]bool{}, brought: map[string]bool{}, undeleted: map[string]bool{}, rejoined: map[string]bool{},
		declinedCells: map[string][]declinedCell{}, adoptions: map[objectstore.Hash]*adoption{}, readDeletions: map[objectstore.Hash]bool{},
		chosenRows: map[string]chosenRow{}, unconverted: map[string]bool{}, countsChildren: map[countingCell]bool{},
		madeUp: map[stepAndTable]bool{}, copiers: map[stepAndTable]bool{},
	}
	if err := r.chooseFiles(); err != nil {
		return nil, err
	}
	for _, c := range in.Units {
		if e := j.steps[c.Transaction]; e != nil {
			r.accepts[e.unit], r.departs = c.Accept, true
		}
	}
	j.kept, j.guard.restatedRows = map[string]bool{}, map[string]bool{}
	j.corrected, j.spared = corrections{}, map[string]bool{}
	return r, nil
}

// conclude returns the conflicts that no choice settles, and the losses that the merge only lists.
func (r *restater) conclude() (conflicts, listed []Finding, err error) {
	if err := r.judgeChildren(); err != nil {
		return nil, nil, err
	}
	if len(r.openCollisions(r.spared)) == 0 { // later steps have ended those conflicts
		for _, failed := range r.deferred {
			r.addFailure(failed)
		}
	}
	minded, listed, err := r.judge.conclude(r.s, r.script.Outcomes)
	if err != nil {
		return nil, nil, err
	}
	minded = slices.DeleteFunc(minded, func(f Finding) bool {
		_, isChosen := r.accepts[r.steps[f.Transaction.ID()].unit]
		return isChosen
	})
	if err := r.addSeenBases(); err != nil {
		return nil, nil, err
	}
	return append(r.openCollisions(r.spared), minded...), listed, nil
}

// bring decides about one step.
func (r *restater) bring(e *step) error {
	status, err := r.Status(r.s, e.Transaction)
	if err != nil {
		return err
	}
	isPick := r.terms.Source.IsZero()
	if e.header.OfMerge() {
		return r.repeatChoices(e)
	}
	isRetry, err := r.isRetry(r.s, e.Pick, status)
	if err != nil {
		return err
	}
	if status != 0 && !isRetry && !(isPick && status == sqlcontract.StatusExcluded) {
		return r.bringKnown(e)
	}
	if r.guard.cancelled[e.id] {
		r.addNeedless(e)
		return nil
	}
	if err := r.noteAdoption(e, isRetry); err != nil {
		return err
	}

	if accepted, isChosen := r.accepts[e.unit]; isChosen && !accepted {
		return r.leaveOut(e)
	}
	isUnrecorded, err := r.repeatsUnrecorded(e.Pick)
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
	if _, restates := e.header.Restates(); e.class != action || restates || r.adoptions[e.id] != nil {
		repeats, err := r.hasChangeOf(e.Pick)
		if err != nil {
			return err
		}
		if repeats {
			return r.bringRepeated(e)
		}
	}

	if r.corrected[e] != nil {
		return r.bringCorrection(e)
	}
	isDependent, err := r.judgeHandedOver(e)
	if err != nil {
		return err
	}
	if isDependent {
		delete(r.accepts, e.unit) // accepting it would change another row
		return r.miss(r.s, e, r.exclude(e))
	}

	outcome, held, err := r.try(e)
	switch {
	case errors.Is(err, errStopped):
		return r.bringStopped(e)
	case errors.Is(err, sqlcontract.ErrDeclined):
		return r.bringChanged(e, held)
	case err != nil:
		return err
	case outcome.excluded():
		return r.bringExcluded(e, outcome)
	}
	return r.keep(e, outcome)
}

// bringRepeated decides about a step whose change the target has already, in another transaction. Only the choices in it are new.
func (r *restater) bringRepeated(e *step) error {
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
func (r *restater) noteArrivedRows(e *step) error {
	original, restates := e.header.Restates()
	if !restates {
		return nil
	}
	changes, err := r.changesOnSource(e)
	if err != nil {
		return err
	}

	for _, change := range onlyData(changes) {
		if len(change.Old) > 0 {
			continue
		}
		own, err := r.target.lastWrite(r.Target, change.Key, rowWrite.inserts)
		if err != nil {
			return err
		}
		if own == nil || !change.Same(own.RowChange) {
			continue
		}
		other, _ := own.header.Restates()
		if own.id == original.Transaction || other.Transaction == original.Transaction {
			r.guard.restatedRows[string(change.Key)] = true
		}
	}
	return nil
}

// bringKnown decides about a step on which the target has a verdict already. It repeats the changes of judge.undoneRows.
func (r *restater) bringKnown(e *step) error {
	e.isKnown = true
	if err := r.noteDeclined(e); err != nil {
		return err
	}
	if !r.terms.Careful && !e.isGenerated() {
		return nil
	}
	rows, err := r.undoneRows(r.s, e)
	if err != nil {
		return err
	}
	rows = slices.DeleteFunc(rows, func(row Row) bool { return row.Merged != nil && r.choices[string(row.Key)] != nil })
	if len(rows) == 0 {
		return nil
	}

	repeated, err := r.restore(e.contract(), &effect{rows: rows}, settledBy{e.id})
	if err == nil && !repeated {
		r.add(e, Finding{Kind: Omitted, Text: "was picked before earlier edits, and cannot be repeated after them", Rows: rows})
	}
	return err
}

// noteDeclined notes the rows that a step deletes and the cells that it changes, if the target has left that step out.
func (r *restater) noteDeclined(e *step) error {
	if !e.editsRows() {
		return nil
	}
	if has, err := r.hasRun(e.id); err != nil || has {
		return err
	}
	return r.eachChangeOnSource(r.s, e, func(c sourceChange) error {
		key := string(c.key)
		if c.new == nil {
			r.undeleted[key] = true
		}
		r.declinedCells[key] = append(r.declinedCells[key], c.updatedCells()...)
		return nil
	})
}

// errStopped tells that the guard has stopped a step.
var errStopped = errors.New("the guard has stopped the transaction")

// try runs a step. If its changes need a closer look, it undoes them, and returns them with sqlcontract.ErrDeclined.
func (r *restater) try(e *step) (o Outcome, held []sqlcontract.RowChange, err error) {
	if !e.editsRows() {
		o, err = r.run(e, nil)
		return o, nil, err
	}
	there, err := r.changesOnSource(e)
	if err != nil {
		return o, nil, err
	}
	if e.missesConversion, err = r.missesConversion(r.s, e); err != nil {
		return o, nil, err
	}
	isDecided := e.missesConversion || r.redirects(e, there) || r.concerns(there) || e.mayBringBack(there)
	isRevoked, err := r.hasRevokedDeletion(r.s, e)
	if err != nil {
		return o, nil, err
	}
	mayDiffer := e.class == adHoc && !r.terms.Careful && !isRevoked

	o, err = r.run(e, func(written []sqlcontract.RowChange) string {
		if held = onlyChanged(written); !isDecided && (mayDiffer || sameChanges(there, held)) {
			return ""
		}
		return sqlcontract.Decline
	})
	return o, held, err
}

// run runs a step, or the transactions that adopt it.
func (r *restater) run(e *step, accept func([]sqlcontract.RowChange) string) (Outcome, error) {
	if r.adoptions[e.id] != nil && e.args != nil {
		return r.runAdopted(e, accept)
	}
	return r.runOriginal(e, accept)
}

// runOriginal is Past.pickOne, but tells a stop by the guard from one by accept.
func (r *restater) runOriginal(e *step, accept func([]sqlcontract.RowChange) string) (Outcome, error) {
	stops := len(r.guard.Stopped)
	o, err := r.pickOne(r.s, r.in.Branch, e.Pick, accept)
	if len(r.guard.Stopped) > stops {
		return o, errStopped
	}
	return o, err
}

// runUnguarded runs a step that the guard has checked already, or that a person has accepted, and adds it to the script.
func (r *restater) runUnguarded(e *step) error {
	r.guard.Allow = true
	o, err := r.run(e, nil)
	if r.guard.Allow = false; err != nil {
		return err
	}
	return r.keep(e, o)
}

func onlyChanged(written []sqlcontract.RowChange) []sqlcontract.RowChange {
	return slices.DeleteFunc(slices.Clone(written), func(c sqlcontract.RowChange) bool { return slices.Equal(c.Old, c.New) })
}

func countChanged(written []sqlcontract.RowChange) (n int) {
	for _, c := range written {
		if isData(c.Key) && !slices.Equal(c.Old, c.New) {
			n++
		}
	}
	return n
}

// addAsItRan adds a step to the script with the verdict that it has got by itself.
func (r *restater) addAsItRan(e *step, o Outcome) {
	pick := e.Pick
	if o.Receipt.Code == sqlcontract.CodeMeaningChanged { // the script runs without the guard
		pick.exclusion = o.Receipt.Said.Text
	}
	isGivenUp := o.excluded() && e.class == deployment && r.terms.IsWaiting && r.accepts[e.unit]
	r.addStep(ScriptStep{Pick: pick, Included: !o.excluded(), isGivenUp: isGivenUp}, o)
}

// keep is addAsItRan, and judges the step.
func (r *restater) keep(e *step, o Outcome) error {
	if o.excluded() && r.s.IsUndecided(e.id) {
		return r.excludeUndecided(e, o)
	}
	r.addAsItRan(e, o)
	switch {
	case e.args == nil:
		return nil
	case o.Conflicting():
		r.add(e, Finding{Kind: Omitted, Text: "would be excluded", Receipt: o.Receipt})
		return r.miss(r.s, e, o.Receipt)
	case o.excluded():
		return r.judgeExcluded(r.s, e, o.Receipt)
	}
	return r.judgeIncluded(r.s, e, o.Changes)
}

// excludeUndecided makes a conflict of a step whose failure no block can record.
func (r *restater) excludeUndecided(e *step, o Outcome) error {
	rows, err := r.unfitRows(r.s, e)
	if err != nil {
		return err
	}
	r.add(e, Finding{Kind: Omitted, Text: "does not finish here", Receipt: o.Receipt, Rows: rows})
	return r.miss(r.s, e, r.exclude(e))
}

func (r *restater) addStep(step ScriptStep, o Outcome) {
	if a := r.adoptions[step.Transaction.ID()]; a != nil {
		step = a.inPlaceOf(step)
	}
	r.script.Steps, r.script.Outcomes = append(r.script.Steps, step), append(r.script.Outcomes, o)
	for _, c := range o.Changes {
		r.brought[string(c.Key)] = true
	}
}

// addRestated adds a step to the script that is excluded with a text, and whose change the requests make.
func (r *restater) addRestated(e *step, text string, requests []sqlcontract.Request, changes []sqlcontract.RowChange) {
	pick := e.Pick
	pick.exclusion = text
	o := restatedOutcome(e, changes)
	o.InPart, o.IsNeedless = isInPart(text), text == needlessText
	r.addStep(ScriptStep{Pick: pick, Requests: requests, choices: e.choices}, o)
}

// addNeedless adds a step to the script whose change the target has already, or that a revert cancels.
func (r *restater) addNeedless(e *step) {
	r.addRestated(e, needlessText, nil, nil)
	r.uncountAdoption(e)
}

// restatedOutcome returns the outcome of a step whose changes other transactions have made.
func restatedOutcome(e *step, changes []sqlcontract.RowChange) Outcome {
	return Outcome{
		Verdict:     branch.Verdict{Transaction: e.id, Block: e.Block, Code: branch.Included},
		Transaction: e.Transaction, Receipt: sqlcontract.Receipt{Transaction: e.id, Status: sqlcontract.StatusOK}, Changes: changes, Restated: true,
	}
}

// noteInserted tells the guard the rows that transactions of the signer have inserted in the place of a step.
func (r *restater) noteInserted(made []sqlcontract.RowChange) {
	for _, c := range made {
		if len(c.Old) == 0 {
			r.guard.restatedRows[string(c.Key)] = true
		}
	}
}

// exclude adds a step to the script that does not arrive.
func (r *restater) exclude(e *step) sqlcontract.Receipt {
	pick := e.Pick
	pick.exclusion = leftOutText
	receipt := sqlcontract.Receipt{Transaction: e.id, Status: sqlcontract.StatusExcluded, Code: sqlcontract.CodeMeaningChanged}
	receipt.Said.Text = leftOutText
	r.addStep(ScriptStep{Pick: pick}, excludedOutcome(e.Pick, receipt))
	return receipt
}

// leaveOut excludes a step by choice. If the target has run the same migration, only the rows that this merge has brought still need it.
func (r *restater) leaveOut(e *step) error {
	repeats, err := r.repeatsMigration(e.unit)
	if err != nil {
		return err
	}
	if repeats && e.class == adHoc {
		x, err := r.mergeRows(r.s, e, nil)
		if err != nil {
			return err
		}
		if x.rows = r.ownUpdates(x.rows); len(x.rows) > 0 {
			return r.restateRows(e, x, restatedWithChoicesText)
		}
	}

	receipt := r.exclude(e)
	if repeats || e.args == nil {
		return nil
	}
	return r.miss(r.s, e, receipt)
}

// repeatsMigration tells whether a unit is a migration, and the target has run one of its statements by itself.
func (r *restater) repeatsMigration(u *unit) (bool, error) {
	for _, e := range u.steps {
		if e.class != adHoc || !u.migrates() {
			continue
		}
		if has, err := r.target.hasRun(e.header.Action); has || err != nil {
			return has, err
		}
	}
	return false, nil
}

// ownUpdates keeps the changed cells of the rows that earlier steps have brought.
func (r *restater) ownUpdates(rows []Row) []Row {
	var own []Row
	for _, row := range rows {
		row.Conflicts = nil
		if r.brought[string(row.Key)] && row.Ours != nil && row.Merged != nil && !sameRow(row.Merged, row.Ours) {
			own = append(own, row)
		}
	}
	return own
}

// bringStopped decides about a step that the guard has stopped, because a key means another row here.
func (r *restater) bringStopped(e *step) error {
	stop := r.guard.Stopped[len(r.guard.Stopped)-1]
	there, err := r.changesOnSource(e)
	if err != nil {
		return err
	}
	wasSettled, err := r.changesSettledRow(e)
	if err != nil {
		return err
	}
	switch {
	case r.accepts[e.unit]:
		return r.runUnguarded(e)
	case e.editsRows() && (wasSettled || r.redirects(e, there)):
		return r.restateFromSource(e, nil)
	}
	r.add(e, Finding{Kind: Misplaced, Text: "would have another meaning: " + stop.Cause})
	return r.miss(r.s, e, r.exclude(e))
}

// bringChanged decides about a step that succeeds with other changes than on the source.
func (r *restater) bringChanged(e *step, held []sqlcontract.RowChange) error {
	there, err := r.changesOnSource(e)
	if err != nil {
		return err
	}
	if e.missesConversion {
		e.isConverted = true
		return r.restateFromSource(e, nil)
	}
	mayReachOtherRows := e.class == adHoc || e.removes() // the removal of an import can cascade
	if r.redirects(e, there) || r.concerns(there) && (!mayReachOtherRows || sameChanges(there, held)) {
		return r.restateFromSource(e, nil)
	}
	x, err := r.compare(r.s, e, held)
	if err != nil {
		return err
	}
	r.noteReads(x)
	hitsOtherRows := x.otherRows && x.overwrites && !r.sweeps(e)
	if needed := r.missed.inserterOf(there); needed != nil && hitsOtherRows && !r.accepts[e.unit] {
		r.addDependent(e, needed, "would change other rows in the place of its own")
		return r.miss(r.s, e, r.exclude(e))
	}
	if x.stranger == nil && (x.otherParent || r.takesSkippedRow(e, x, there) || x.missesMoved && r.accepts[e.unit]) {
		return r.restateFromSource(e, nil)
	}
	if x.stranger != nil || x.isTangled || len(x.troubled) == 0 && !r.concerns(there) {
		return r.runUnguarded(e)
	}
	r.deferOtherRows(e, x, there)
	skipsRow := x.skipsUnfit && !r.sweeps(e)
	dropsRow := x.unfit != "" && e.class != adHoc // its merged change lacks the row
	if skipsRow || dropsRow {
		r.addSkipped(e, x)
	}
	return r.restateRows(e, x, restatedText)
}

// bringExcluded decides about a step that has failed.
func (r *restater) bringExcluded(e *step, o Outcome) error {
	if r.isRevert(e.header) {
		return r.bringExcludedRevert(e, o)
	}
	if e.class == action || e.class == tracked || isRefusal(o.Receipt.Code) {
		return r.keep(e, o)
	}
	if e.class == deployment {
		return r.restateDeploy(e, o)
	}
	allowed, err := r.mayRestate(e, o.Receipt)
	if err != nil {
		return err
	}
	isIdle, err := r.hasChangedNothing(e)
	if err != nil {
		return err
	}

	if r.terms.IsWaiting && !isStale(o.Receipt.Code) && (allowed || isIdle) {
		arrived, err := r.hasArrived(r.s, e)
		if err != nil {
			return err
		}
		if arrived {
			return r.bringArrived(e, o)
		}
	}
	if !allowed && e.isConverted {
		r.add(e, Finding{Kind: Omitted, Text: "could be converted, but its author lacks the role to write " + e.contract(), listed: true})
	}
	if !allowed {
		return r.keep(e, o)
	}

	isRedirected, err := r.usesRedirected(e)
	if err != nil {
		return err
	}
	if e.class == adHoc && !isRedirected {
		if done, err := r.signAgain(e, o.Receipt); done || err != nil {
			return err
		}
		if done, err := r.signForOtherKey(e, o.Receipt); done || err != nil {
			return err
		}
	}
	if r.s.IsUndecided(e.id) {
		return r.excludeUndecided(e, o)
	}
	wasSettled, err := r.changesSettledRow(e)
	if err != nil {
		return err
	}
	accepted := r.accepts[e.unit]
	isMinded := r.terms.Careful || accepted || wasSettled || e.isGenerated() || o.Conflicting() || len(e.unit.steps) > 1
	needsItsSQL := e.class == adHoc && (r.textOf(e).Calls || e.unit.migrates() && !accepted)
	hasNothingToRestate := e.class == adHoc && isIdle && !r.terms.IsWaiting
	if !isMinded || needsItsSQL || hasNothingToRestate {
		return r.keep(e, o)
	}
	return r.restateFromSource(e, &o)
}

// bringArrived decides about a waiting step that fails although the target has all that it would bring. An import is done then. The author
// of a statement must choose, because two equal rows may be two sales of one seat. That does not hold if it has changed nothing.
func (r *restater) bringArrived(e *step, o Outcome) error {
	isIdle, err := r.hasChangedNothing(e)
	if err != nil {
		return err
	}
	if e.class == adHoc && !isIdle && !r.accepts[e.unit] {
		return r.keep(e, o)
	}
	r.addNeedless(e)
	return nil
}

// restateFromSource restates a step by the changes that it made on the source. failed is its outcome if it has failed here.
func (r *restater) restateFromSource(e *step, failed *Outcome) error {
	x, err := r.mergeRows(r.s, e, nil)
	if err != nil {
		return err
	}
	r.noteReads(x)
	if failed != nil {
		x.failure = failed.Receipt
	}
	if x.unfit != "" {
		r.add(e, Finding{Kind: Omitted, Text: "cannot arrive: " + x.unfit})
		return r.miss(r.s, e, r.exclude(e))
	}
	if err := r.runAdditions(e, x); err != nil {
		return err
	}
	if err := r.askAboutMovedParent(e, x); err != nil {
		return err
	}
	if len(x.lostColumns) > 0 {
		r.add(e, Finding{Kind: Dropped, Text: "sets " + x.lostColumns[0] + ", a column that " + r.terms.Target + " does not have"})
	}

	// Whoever resolves a collision, or merges the target into the source, sees that the rows have changed. Otherwise a stale read needs a choice of its own.
	wasSettled, err := r.changesSettledRow(e)
	if err != nil {
		return err
	}
	isSeen := r.collisionsShowRead(e, x) || wasSettled || !r.terms.Contained.IsZero()
	mayReachMore, err := r.mayReachUnseenRows(e)
	if err != nil {
		return err
	}
	if !mayReachMore && r.terms.Contained.IsZero() {
		if mayReachMore, err = r.queriesEditedTable(e); err != nil {
			return err
		}
	}
	isSeen = isSeen && !mayReachMore
	hasUncheckedRead := e.isConverted && x.readsChanged || mayReachMore // its SQL has not run here
	if failed != nil && e.class == adHoc && !isSeen && (hasUncheckedRead || r.mayBeStale(e, failed.Receipt)) {
		text := "has read rows that are different on "
		if !isStale(failed.Receipt.Code) {
			text = "has read rows that may be different on "
		}
		r.add(e, Finding{Kind: Stale, Text: text + r.terms.Target, Receipt: failed.Receipt})
	}
	return r.restateRows(e, x, restatedText)
}

// collisionsShowRead tells whether the choices about a step's collisions also decide about all that it may have concluded from its reads.
func (r *restater) collisionsShowRead(e *step, x *effect) bool {
	collides := func(row Row) bool { return len(row.Conflicts) > 0 }
	arrivesUnasked := func(row Row) bool { return !collides(row) || !sameRow(row.Merged, row.Ours) }
	reads := e.class == adHoc && (r.textOf(e).Queries || x.readsChanged)
	if reads && slices.ContainsFunc(x.rows, arrivesUnasked) {
		return false
	}
	return slices.ContainsFunc(x.rows, collides)
}

// mayBeStale tells whether an excluded transaction has read other rows than the target has, or could not check that.
func (r *restater) mayBeStale(e *step, receipt sqlcontract.Receipt) bool {
	unchecked := len(e.header.Preconditions) > 0 && r.textOf(e).Queries
	return isStale(receipt.Code) || unchecked
}
