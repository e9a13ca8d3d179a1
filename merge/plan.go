package merge

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file has the decision of every merge, pull, rebase and cherry-pick. The caller replays the source without signing anything, and a
// Planner compares each edit with what it did on the source. Then Decide says which block the caller may make.
//
// No verifier needs the plan. It decides only which of several valid blocks a producer makes.

// Terms are the demands on one merge or cherry-pick.
type Terms struct {
	Target    string           // name of the branch, for the texts of findings
	Source    objectstore.Hash // head of the source; zero for a cherry-pick
	Contained objectstore.Hash // the head of the target, if the source has that block

	Careful      bool // mind also the losses that the result would list
	AllowChanged bool // mind no loss at all
	AllOrNothing bool // mind every excluded transaction
	OnlyReplay   bool // a request or an option has fixed the kind of merge
	Restart      bool // the source is the branch itself, which begins again at its upstream
	Update       bool // the restart is that of a pull, which can merge the upstream instead
	UnitChoices  bool // somebody has made a UnitChoice or has chosen Both, which only restating can follow
	CanRestate   bool // a merge by cell is tried in the place of a replay, and restating comes next
	IsWaiting    bool // the source is the waiting work of a clone, so its transactions follow one another
	IsBeside     bool // the cherry-pick is made on a side branch, which is then merged into the branch
	FirstRelease bool // the caller expects the verdicts of release 1.0, and no stop before them

	// SecondRelease only lists the losses of imports and of reverted edits, with which release 1.1 completed a merge.
	SecondRelease bool

	// LaterWork has the waiting transactions that follow the source, and were made on the target or on a later block.
	LaterWork []sqlcontract.Transaction

	// Orphan returns the signer of a transaction that is to be adopted, or nil. Without it, the merge adopts nothing.
	Orphan func(sqlcontract.VerifiedTransaction) (*Orphan, error)
	// Admits tells whether the target admits the signer of a transaction. Without it, no work follows an adopted contract.
	Admits func(sqlcontract.VerifiedTransaction) (bool, error)
}

// isPick tells whether somebody has selected the transactions, so that earlier ones may be missing.
func (t Terms) isPick() bool { return t.Source.IsZero() && !t.Restart }

// A Way is a method to bring the work of the source.
type Way int

const (
	Replay  Way = iota + 1 // run the transactions again, as they were signed
	ByCell                 // compare the rows three-way, see Consistent
	Restate                // replay, but sign the merged change in place of each edit with a finding, see Planner.Restate
)

// A Decision is the result of a plan.
type Decision struct {
	// Ways has the methods to try, the best one first. If none succeeds, the merge stops and changes nothing.
	Ways []Way
	// Findings say why the merge is not simply a replay.
	Findings []Finding
	// Listed has the losses that only a careful merge minds.
	Listed []Finding
	// IsSettled tells that the source has seen all work of the target, and has left none out. Its rows are then the right result, so a
	// merge by cell is better than a question.
	IsSettled bool
}

// Replays tells whether the replay can be signed as it is.
func (d Decision) Replays() bool { return len(d.Ways) > 0 && d.Ways[0] == Replay }

// AboutEdits tells whether a replay would lose an edit, and not only depart from the source as a whole.
func (d Decision) AboutEdits() bool { return slices.ContainsFunc(d.Findings, Finding.AboutEdit) }

// Adopts tells whether the way is to adopt transactions. The replay then says nothing about those that follow them.
func (d Decision) Adopts() bool {
	return len(d.Ways) > 0 && len(d.Findings) > 0 && d.Findings[0].Kind == Orphaned
}

// A Planner watches one replay. It serves one session, in one goroutine.
type Planner struct {
	terms Terms
	past  *Past
	judge judge

	hasRestored bool // restating has kept the choices of the source
	hasRetry    bool // see judge.isRetry
	isSettled   bool // see Decision.IsSettled
}

// NewPlanner returns a planner that watches the next call of Automatic, Picks or Consistent with past. It reads the source through
// guard, which must be past.Guard unless that is nil.
func NewPlanner(past *Past, guard *Guard, terms Terms) *Planner {
	past.planner = &Planner{terms: terms, past: past, judge: newJudge(past, guard, terms)}
	if past.planner.judgesEdits() {
		guard.isReused = past.planner.judge.refersToReusedKey
	}
	return past.planner
}

// Decide decides about the outcomes of a replay in s. part is the last block of the source that was replayed, or zero for a cherry-pick.
func (p *Planner) Decide(s *sqlcontract.Session, part objectstore.Hash, outcomes []Outcome) (Decision, error) {
	if err := p.judge.judgeFiles(s, outcomes); err != nil {
		return Decision{}, err
	}
	replaysUndone := p.terms.FirstRelease || p.terms.SecondRelease
	if s.MergesSchemas() && !replaysUndone && !p.judge.guard.Skip {
		if err := p.judge.judgeUndone(); err != nil {
			return Decision{}, err
		}
	}
	losses, listed, err := p.judge.conclude(s, outcomes)
	if err != nil {
		return Decision{}, err
	}
	departure, err := p.compareWithSource(s, part, outcomes)
	if err != nil {
		return Decision{}, err
	}

	adoption, err := p.findAdoption(s, outcomes)
	if err != nil {
		return Decision{}, err
	}
	if adoption != nil { // the other findings may only follow from the exclusions
		return p.decideAdoption(s, *adoption), nil
	}

	d := Decision{Findings: losses, Listed: listed, IsSettled: p.isSettled && !p.terms.Restart}
	if departure != nil {
		d.Findings = slices.Insert(losses, 0, *departure)
	}
	if len(d.Findings) == 0 {
		d.Findings = p.unmetDemands(outcomes)
	}

	if len(d.Findings) == 0 && !p.terms.UnitChoices {
		return p.decideByLaws(s, outcomes, listed)
	}

	switch {
	case p.terms.UnitChoices:
		d.Ways = []Way{Restate}
	case p.canOnlyReplay(s):
	case p.judge.restatesFile:
		d.Ways = []Way{Restate}
	case departure != nil:
		d.Ways, err = p.waysToRowsOfSource(*departure, len(losses) > 0)
	case len(losses) > 0:
		d.Ways = p.waysWithoutLoss()
	}
	return d, err
}

// decideByLaws decides about a replay without findings. If it breaks a law, restating gives a right result or a conflict.
func (p *Planner) decideByLaws(s *sqlcontract.Session, outcomes []Outcome, listed []Finding) (Decision, error) {
	violations, err := p.accountFor(s, outcomes, listed, Restating{})
	if err != nil {
		return Decision{}, err
	}
	d := Decision{Findings: violations, Listed: listed}
	switch {
	case len(violations) == 0:
		d.Ways = []Way{Replay}
	case !p.canOnlyReplay(s):
		d.Ways = []Way{Restate}
	}
	return d, nil
}

// canOnlyReplay tells whether the way is fixed, or the ledger has engine 1, which has no other.
func (p *Planner) canOnlyReplay(s *sqlcontract.Session) bool {
	return p.terms.OnlyReplay || p.judge.guard.Skip || !s.MergesSchemas()
}

// decideAdoption returns the decision for a finding of findAdoption.
func (p *Planner) decideAdoption(s *sqlcontract.Session, f Finding) Decision {
	d := Decision{Findings: []Finding{f}}
	if !p.canOnlyReplay(s) {
		d.Ways = []Way{Restate}
	}
	return d
}

// Unfinished is the error of a replay that has ended early, because a statement or a migration fails on the target's rows in a way that
// no block can record. For example, it needs more gas than it was signed with, or cannot convert a value.
type Unfinished struct {
	Decision
	cause error
}

func (u *Unfinished) Error() string { return u.cause.Error() }
func (u *Unfinished) Unwrap() error { return u.cause }

// observeError returns the error of a transaction's replay, as an *Unfinished if restating may help. The planner may be nil.
func (p *Planner) observeError(tx objectstore.Hash, err error) error {
	if p == nil || p.terms.OnlyReplay || !errors.Is(err, sqlcontract.ErrUndecided) {
		return err
	}
	if e := p.judge.steps[tx]; e == nil || e.class != adHoc && e.class != deployment {
		return err
	}
	return &Unfinished{Decision{Ways: []Way{Restate}}, err}
}

// waysWithoutLoss returns the ways to bring edits whose replay would lose data. A merge by cell comes first, because it makes one block
// and needs no right to write the tables.
func (p *Planner) waysWithoutLoss() []Way {
	isMerge := !p.terms.Source.IsZero() && !p.terms.Restart
	if isMerge && p.judge.suitsMergeByCell() {
		return []Way{ByCell, Restate}
	}
	return []Way{Restate}
}

// waysToRowsOfSource returns the ways to go on if a replay does not give rows that the source shows. A merge by cell brings exactly these rows.
func (p *Planner) waysToRowsOfSource(departure Finding, hasLosses bool) ([]Way, error) {
	j := &p.judge
	isPick := p.terms.Source.IsZero()
	canRestate := hasLosses || departure.Kind == Unfit
	keepsReleasedWay := !p.terms.Careful && !j.hasRestated
	needsReplay := hasLosses || j.backfills || (j.needsReplay || j.reusesKey) && !keepsReleasedWay
	restating := []Way{Restate}
	if !p.terms.Contained.IsZero() { // the target has no row that the source has not seen
		restating = []Way{ByCell, Restate}
	}

	if departure.Kind == Undone && !j.hasTracked {
		follows, err := j.target.followsChoices()
		if err != nil {
			return nil, err
		}
		if j.backfills || follows && (needsReplay && len(j.steps) > 0 || j.target.settled.byRestating()) {
			return restating, nil
		}
	}
	if departure.Kind == Differs && !j.hasTracked {
		if isLeftOut, err := j.differsByLeftOut(departure.Differences); err != nil || isLeftOut {
			return []Way{Restate}, err
		}
	}

	switch {
	case departure.Kind == Refused: // no other way may get round the refusal
		return nil, nil
	case isPick && !canRestate:
		return nil, nil
	case isPick, j.reusesKey && hasLosses && !j.hasTracked, departure.Kind == Unfit && needsReplay && !j.hasTracked:
		return restating, nil
	case canRestate:
		return []Way{ByCell, Restate}, nil
	case departure.onlyTimes():
		return []Way{ByCell, Replay}, nil
	case departure.Kind == Differs && len(j.steps) > 0 && !j.hasTracked: // the engine may refuse a merge by cell, as after a rebuild
		return []Way{ByCell, Restate}, nil
	case j.areAllInFiles(departure.Differences):
		return []Way{ByCell, Restate}, nil
	}
	return []Way{ByCell}, nil
}

// DecideByCell returns the findings that forbid a merge by cell, after Consistent has computed it in s.
func (p *Planner) DecideByCell(s *sqlcontract.Session, plan Plan) ([]Finding, error) {
	losses, err := p.judge.concludeByCell(s, plan)
	if err != nil || len(losses) > 0 {
		return losses, err
	}
	if p.terms.CanRestate && (plan.mayHaveMovedChildren(Ours, Theirs) || plan.mayHaveMovedChildren(Theirs, Ours)) {
		return []Finding{{Kind: Misplaced, Text: "a merge by cell could double the rows that have moved to another parent"}}, nil
	}
	return p.unmetDemands(plan.Outcomes), p.judge.markIndependentByCell(s, plan.Rows)
}
