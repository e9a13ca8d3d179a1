package restate

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file has the script, and the functions that add a decided step to it. There are three ways to add one: with the verdict of its own replay
// (addAsItRan), excluded and replaced by requests of the signer (addRestated), or excluded without a replacement (exclude).

// A Script has the steps that bring the source, as far as they are decided.
type Script struct {
	Steps    []Step
	Outcomes []model.Outcome // one for each step
	// Renumbered has the tables in which rows of the source get other numbers.
	Renumbered []string
	// Adopted has the signer of each adopted transaction.
	Adopted []model.Orphan
}

// A Step is a transaction of a picked block. After its block, the signer signs and runs Requests.
type Step struct {
	model.Pick
	Included bool // the verdict that it must get
	Requests []sqlcontract.Request

	choices    stepChoices
	placements []lineage.PlacementClaim
	isAdopted  bool
	isGivenUp  bool // it is a deploy that fails, and somebody has accepted that
}

// IsSettled tells whether the transaction is restated, or given up by choice.
func (s Step) IsSettled() bool {
	return s.isGivenUp || s.Exclusion() == verdict.LeftOutText || verdict.IsRestatedText(s.Exclusion())
}

// addAndJudge adds a step with the verdict of its own replay, and lets the judge look for what that loses.
func (r *Restater) addAndJudge(step *incoming.Step, o model.Outcome) error {
	if o.IsExcluded() && r.session.IsUndecided(step.ID) {
		return r.excludeUndecided(step, o)
	}
	r.addAsItRan(step, o)
	switch {
	case step.Args == nil: // its arguments were erased
		return nil
	case o.Conflicting():
		r.Judge.Add(step, finding.Finding{Kind: model.Omitted, Text: "would be excluded", Receipt: o.Receipt})
		return r.Judge.Miss(r.session, step, o.Receipt)
	case o.IsExcluded():
		return r.Judge.Excluded(r.session, step, o.Receipt)
	}
	return r.Judge.Included(r.session, step, o.Changes)
}

// excludeUndecided makes a conflict of a step whose failure no block can record.
func (r *Restater) excludeUndecided(step *incoming.Step, o model.Outcome) error {
	rows, err := r.Judge.UnfitRows(r.session, step)
	if err != nil {
		return err
	}
	r.Judge.Add(step, finding.Finding{Kind: model.Omitted, Text: "does not finish here", Receipt: o.Receipt, Rows: rows})
	return r.excludeAsMissing(step)
}

// addAsItRan adds a step to the script with the verdict that it has got by itself.
func (r *Restater) addAsItRan(step *incoming.Step, o model.Outcome) {
	pick := step.Pick
	if o.Receipt.Code == sqlcontract.CodeMeaningChanged { // the script runs without the guard
		pick = pick.Excluding(o.Receipt.Said.Text)
	}
	isGivenUp := o.IsExcluded() && step.Class == incoming.Deployment && r.Terms.IsWaiting && r.accepts[step.Unit]
	r.addStep(Step{Pick: pick, Included: !o.IsExcluded(), isGivenUp: isGivenUp}, o)
}

// addRestated adds a step to the script that is excluded with a text, and whose change the requests make.
func (r *Restater) addRestated(step *incoming.Step, text string, requests []sqlcontract.Request, changes []sqlcontract.RowChange) {
	pick := step.Excluding(text)
	o := restatedOutcome(step, changes)
	o.InPart, o.IsNeedless = verdict.IsInPart(text), text == verdict.NeedlessText
	r.addStep(Step{Pick: pick, Requests: requests, choices: r.stepChoices[step], placements: r.placementClaims[step]}, o)
}

// addNeedless adds a step to the script whose change the target has already, or that a revert cancels.
func (r *Restater) addNeedless(step *incoming.Step) {
	r.addRestated(step, verdict.NeedlessText, nil, nil)
	r.uncountAdoption(step)
}

// restatedOutcome returns the outcome of a step whose changes other transactions have made.
func restatedOutcome(step *incoming.Step, changes []sqlcontract.RowChange) model.Outcome {
	return model.Outcome{
		Verdict:     branch.Verdict{Transaction: step.ID, Block: step.Block, Code: branch.Included},
		Transaction: step.Transaction, Receipt: sqlcontract.Receipt{Transaction: step.ID, Status: sqlcontract.StatusOK}, Changes: changes, Restated: true,
	}
}

// exclude adds a step to the script that does not arrive.
func (r *Restater) exclude(step *incoming.Step) sqlcontract.Receipt {
	pick := step.Excluding(verdict.LeftOutText)
	receipt := sqlcontract.Receipt{Transaction: step.ID, Status: sqlcontract.StatusExcluded, Code: sqlcontract.CodeMeaningChanged}
	receipt.Said.Text = verdict.LeftOutText
	r.addStep(Step{Pick: pick}, step.ExcludedOutcome(receipt))
	return receipt
}

// excludeAsMissing excludes a step and tells the judge, which then finds the later steps that depend on it.
func (r *Restater) excludeAsMissing(step *incoming.Step) error {
	receipt := r.exclude(step)
	return r.Judge.Miss(r.session, step, receipt)
}

func (r *Restater) addStep(step Step, o model.Outcome) {
	if a := r.adoptions[step.Transaction.ID()]; a != nil {
		step = a.inPlaceOf(step)
	}
	r.Script.Steps = append(r.Script.Steps, step)
	r.Script.Outcomes = append(r.Script.Outcomes, o)
	for _, c := range o.Changes {
		r.brought[string(c.Key)] = true
	}
}

// noteInserted notes the rows that the signer has inserted in the place of a step. The guard then knows that they are the source's own rows, see
// HasBroughtRow.
func (r *Restater) noteInserted(made []sqlcontract.RowChange) {
	for _, c := range made {
		if len(c.Old) == 0 {
			r.restatedRows[string(c.Key)] = true
		}
	}
}
