package merge

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge/internal/restate"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Restating is the way to merge edits whose replay would lose data. If main has changed the key jam to plum jam, the branch's UPDATE of jam
// is excluded, and a new transaction makes its change to plum jam. Package restate works that out. This file runs it in a trial session,
// checks the result, and returns a Script: the steps that the caller must then run and sign.

// A Script says how to bring the source without a loss.
type Script struct {
	Steps    []ScriptStep
	Outcomes []Outcome // one for each step
	// Findings has the conflicts that need a choice, or else a finding about the whole result. With findings, the script must not run.
	Findings []Finding
	// Renumbered has the tables in which rows of the source get other numbers.
	Renumbered []string
	// Adopted has the signer of each adopted transaction.
	Adopted []Orphan
}

// Restate plans the merge in s, a session for a picked block that the caller rolls back afterwards.
func (p *Planner) Restate(ctx context.Context, s *sqlcontract.Session, in Restating) (Script, error) {
	s.LiftLimits()
	p.watch(s)
	p.sides.Facts.RequireOrder() // restated writes keep it
	if err := p.sides.Offer(in.Picks, nil); err != nil {
		return Script{}, err
	}
	if len(in.Picks) > 0 {
		p.guard.expect(in.Picks[len(in.Picks)-1].Block)
	}

	earlier := restate.Stages{Sides: p.sides, Pairs: p.pairs, Comparer: p.comparer, Files: p.files, Judge: p.judge, Contracts: p.contracts}
	r, err := restate.New(earlier, s, in, p.replayerFor(s, in.Branch))
	if err != nil {
		return Script{}, err
	}
	p.guard.restater = r
	if p.hasRestored, err = r.BringAll(ctx); err != nil {
		return Script{}, err
	}
	return p.concludeScript(s, r, in)
}

// replayerFor returns the function with which a restater runs transactions in a session for a branch.
func (p *Planner) replayerFor(s *sqlcontract.Session, onto branch.ID) restate.Replayer {
	return func(pick Pick, isGuarded bool, accept func([]sqlcontract.RowChange) string) (Outcome, error) {
		g := p.guard
		allowsAll, stops := g.Allow, len(g.Stopped)
		g.Allow = allowsAll || !isGuarded
		o, err := p.past.pickOne(s, onto, pick, accept)
		g.Allow = allowsAll

		if len(g.Stopped) > stops {
			return o, &restate.StopError{Cause: g.Stopped[len(g.Stopped)-1].Cause}
		}
		return o, err
	}
}

// concludeScript returns the script of a restater with its findings. It asks first about conflicts, then about the rows of the source, and
// then about the laws.
func (p *Planner) concludeScript(s *sqlcontract.Session, r *restate.Restater, in Restating) (Script, error) {
	conflicts, err := r.Conclude()
	if err != nil {
		return Script{}, err
	}

	mustArriveAtSource := !p.terms.Source.IsZero() && !r.Departs
	if len(conflicts) == 0 && mustArriveAtSource {
		departure, err := p.arriveAtSource(s, r)
		if err != nil {
			return Script{}, err
		}
		if departure != nil {
			return scriptOf(r.Script, []Finding{*departure}), nil
		}
	}

	if len(conflicts) == 0 {
		decided := decisions{choices: in.Choices, units: slices.Concat(in.Units, r.StepsBeyondLaws()), ruled: r.RuledCells()}
		if conflicts, err = p.accountFor(s, r.Script.Outcomes, decided); err != nil {
			return Script{}, err
		}
	}
	if len(conflicts) == 0 {
		return scriptOf(r.Script, p.unmetDemands(r.Script.Outcomes)), nil
	}
	if err := r.MarkIndependent(conflicts); err != nil {
		return Script{}, err
	}
	return scriptOf(r.Script, publish(conflicts)), nil
}

func scriptOf(draft restate.Script, findings []Finding) Script {
	var steps []ScriptStep
	for _, s := range draft.Steps {
		steps = append(steps, ScriptStep{Pick: s.Pick, Included: s.Included, Requests: s.Requests, planned: s})
	}
	return Script{
		Steps: steps, Outcomes: draft.Outcomes, Renumbered: draft.Renumbered, Adopted: draft.Adopted,
		Findings: findings,
	}
}

// arriveAtSource makes sure that a script gives the rows of the source, as far as they must be equal. It returns a finding if that is impossible.
func (p *Planner) arriveAtSource(s *sqlcontract.Session, r *restate.Restater) (*Finding, error) {
	const rounds = 3 // the triggers of restored rows may write others, which the next round restores
	for round := 1; ; round++ {
		departure, err := p.compareWithSource(s, p.terms.Source, r.Script.Outcomes)
		if err != nil || departure == nil || departure.Kind == Unfit || departure.onlyTimes() {
			return nil, err
		}
		if departure.Kind != Differs || len(departure.Differences) == 0 || round > rounds {
			return departure, nil
		}

		transactions := s.Len()
		restored, err := r.RestoreSource(stateKeysOf(departure.Differences))
		if err != nil || !restored {
			return departure, err
		}
		if s.Len() == transactions { // the remaining rows differ with good reason
			return nil, nil
		}
	}
}

// Restating is the input of Planner.Restate.
type Restating = model.Restating

// A ScriptStep is a transaction for Picks, with a Past that has no Guard. After its block, the signer signs and runs Requests.
type ScriptStep struct {
	Pick
	Included bool // the verdict that Picks must give
	Requests []sqlcontract.Request

	planned restate.Step
}

// IsExcluded tells whether the transaction does not run at all.
func (s ScriptStep) IsExcluded() bool { return s.Exclusion() != "" }

// IsSettled tells whether the transaction is restated, or given up by choice.
func (s ScriptStep) IsSettled() bool { return s.internal().IsSettled() }

// internal returns the step as the restater has made it, with the exported fields that it has now.
func (s ScriptStep) internal() restate.Step {
	s.planned.Pick, s.planned.Included, s.planned.Requests = s.Pick, s.Included, s.Requests
	return s.planned
}

// RecordChoices notes in the record of a picked block in which rows somebody has resolved conflicts. steps has one step for each verdict.
func RecordChoices(record *branch.MergeRecord, steps []ScriptStep) (err error) {
	return restate.RecordChoices(record, slicesx.Map(steps, ScriptStep.internal))
}
