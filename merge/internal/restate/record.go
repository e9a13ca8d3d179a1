package restate

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file adds to the script what was decided about a step.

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
