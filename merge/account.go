package merge

import (
	"fmt"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/account"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A plan without findings is checked once more, by package account. This file gives it the session and all that people have chosen or will
// be told, and turns its violations into findings. account_facts.go reads the ledger for it.

// checksLaws tells whether the result in a session is checked. Engine 1 and the modes of earlier releases keep their results.
func (p *Planner) checksLaws(s *sqlcontract.Session) bool {
	return s.MergesSchemas() && !p.terms.AllowChanged && !p.terms.FirstRelease && !p.terms.SecondRelease
}

// accountFor returns a finding for each transaction that breaks a law in a replay or a script. in has the choices.
func (p *Planner) accountFor(s *sqlcontract.Session, outcomes []Outcome, listed []Finding, in Restating) ([]Finding, error) {
	j := &p.judge
	if !p.checksLaws(s) || len(j.steps) == 0 {
		return nil, nil
	}
	steps := slices.SortedFunc(maps.Values(j.steps), func(a, b *step) int { return a.index - b.index })

	fates := j.fates(outcomes, listed, in.Units)
	ledger := newAccountLedger(j, s)
	source := make([]*account.Transaction, len(steps))
	for i, e := range steps {
		source[i] = ledger.transactionOf(e, e.Transaction.Raw())
		source[i].Fate = fates[e.id]
	}
	violations, err := ledger.check(source, in.Choices)
	if err != nil {
		return nil, err
	}

	var findings []Finding
	for _, v := range violations {
		if v.By == nil { // the script repeats a choice of an earlier merge
			continue
		}
		e, f := j.steps[v.By.ID], findingOf(v)
		f.Transaction, f.Unit, f.OfImport = e.Transaction, e.unit.picks(), e.unit.imports()
		findings = append(findings, f)
	}
	return findings, nil
}

// fates returns what the result of the merge says about each step.
func (j *judge) fates(outcomes []Outcome, listed []Finding, units []UnitChoice) map[objectstore.Hash]account.Fate {
	fates := make(map[objectstore.Hash]account.Fate, len(j.steps))
	for id := range j.steps {
		fates[id] = account.Shared
	}
	for _, o := range outcomes {
		fates[o.Transaction.ID()] = account.Arrives
		if o.excluded() {
			fates[o.Transaction.ID()] = account.Listed
		}
	}
	for _, f := range listed {
		fates[f.Transaction.ID()] = account.Listed
	}
	for _, choice := range units {
		if chosen := j.steps[choice.Transaction]; chosen != nil {
			for _, e := range chosen.unit.steps {
				fates[e.id] = account.Decided
			}
		}
	}
	return fates
}

// accountForPatch is accountFor after the patch of a merge by cell that stands in for a replay. A finding leaves the merge to restating.
func (p *Planner) accountForPatch(s *sqlcontract.Session, plan Plan) ([]Finding, error) {
	if !p.checksLaws(s) || !p.terms.CanRestate {
		return nil, nil
	}
	ledger := newAccountLedger(&p.judge, s)
	ledger.isByCell = true
	source, err := ledger.candidates()
	if err != nil {
		return nil, err
	}
	violations, err := ledger.check(source, plan.choices)
	if err != nil || len(violations) == 0 {
		return nil, err
	}
	f := findingOf(violations[0])
	f.Text = "a merge by cell " + f.Text
	return []Finding{f}, nil
}

func findingOf(v account.Violation) Finding {
	text := fmt.Sprintf("would break law %d of merging (%s)", v.Law, v.Law)
	if v.Column != "" {
		text += " in column " + v.Column
	}
	return Finding{Kind: Invalid, Text: text, Rows: []Row{{Key: v.Key, Contract: v.Table.Program.Contract.Name, Table: v.Table.Table}}}
}

// check checks the session. It finds nothing if this replica lacks the history for that.
func (l *accountLedger) check(source []*account.Transaction, choices []Choice) ([]account.Violation, error) {
	runs, err := runsOf(l.session, source)
	if err != nil {
		return nil, err
	}
	m := account.Merge{Ledger: l, Source: source, Session: runs}
	takes := map[Side]account.State{Ours: account.Target, Theirs: account.Source, Value: account.Result, Both: account.Result}
	for _, c := range choices {
		m.Choices = append(m.Choices, account.Choice{Key: c.Key, Column: c.Column, Take: takes[c.Take.plain()], Value: c.Value})
	}

	violations, err := account.Check(m)
	if isUnavailable(err) {
		return nil, nil
	}
	return violations, err
}

// runsOf returns the transactions of a session, each with that of the source for which it has run.
func runsOf(s *sqlcontract.Session, source []*account.Transaction) ([]account.Run, error) {
	byID := make(map[objectstore.Hash]*account.Transaction, len(source))
	for _, t := range source {
		byID[t.ID] = t
	}
	restated := map[objectstore.Hash]*account.Transaction{}
	err := s.Restatements(func(tx, original objectstore.Hash) error {
		restated[tx] = byID[original]
		return nil
	})
	if err != nil {
		return nil, err
	}

	runs := make([]account.Run, s.Len())
	for i, id := range s.IDs() {
		runs[i] = account.Run{For: byID[id], Changes: s.Changes(i), Writes: s.Writes(i)}
		if runs[i].For == nil {
			runs[i].For, runs[i].IsNew = restated[id], true
		}
	}
	return runs, nil
}
