package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/model"
)

// The branch sets a wrong price and then reverts that edit. A revert applies only to the rows as its edits have left them. So if the edit were
// restated, the revert might no longer fit, and the mistake would arrive without it. Therefore findCancelled, before the first step, leaves edits
// out together with the revert that undoes them completely. Any other revert is replayed, and bringExcludedRevert decides if it fails.

// findCancelled marks each revert and the edits that it undoes completely as cancelled, unless the target has one of them.
func (r *Restater) findCancelled(steps []*incoming.Step) error {
	groups, err := r.Source.CancellingGroups(steps)
	if err != nil {
		return err
	}
	for _, group := range groups {
		areNew, err := r.areNewToTarget(group)
		if err != nil {
			return err
		}
		for _, step := range group {
			r.cancelled[step.ID] = r.cancelled[step.ID] || areNew
		}
	}
	return nil
}

// areNewToTarget tells whether the target has neither a verdict on any of some steps, nor its change in another transaction.
func (r *Restater) areNewToTarget(steps []*incoming.Step) (bool, error) {
	for _, step := range steps {
		status, err := r.Past.Status(r.session, step.Transaction)
		if err != nil || status != 0 {
			return false, err
		}
		repeats, err := r.Past.HasChangeOf(step.Pick)
		if err != nil || repeats {
			return false, err
		}
	}
	return true, nil
}

// bringExcludedRevert decides about a revert that has failed. It restates the rows of one that concerns a single contract.
func (r *Restater) bringExcludedRevert(step *incoming.Step, o model.Outcome) error {
	if r.noteLostRevert(step) { // the conflict is about its edit
		r.addAsItRan(step, o)
		return r.Judge.Miss(r.session, step, o.Receipt)
	}
	if !r.Terms.Careful && step.Header.IsRevert() { // row changes that do not fit stop every push
		return r.addAndJudge(step, o)
	}

	contracts, err := r.Judge.LostContracts(r.session, step, o.Receipt)
	if err != nil {
		return err
	}
	isSecond, err := r.Source.IsSecondRevert(step)
	if err != nil {
		return err
	}
	if isSecond { // the target has reverted the same edit, and merging the rows could subtract a difference twice
		r.addAsItRan(step, o)
		return r.Judge.ExcludedCall(r.session, step, o.Receipt)
	}
	if len(contracts) != 1 {
		return r.addAndJudge(step, o)
	}

	// From here on, the revert is treated as row changes of its one contract.
	edit := *step
	edit.Class, edit.Header.Contract = incoming.SignedRows, contracts[0]
	allowed, err := r.mayRestate(&edit, o.Receipt)
	if err != nil {
		return err
	}
	if !allowed {
		return r.addAndJudge(step, o)
	}
	return r.restateFromSource(&edit, &o)
}

// noteLostRevert adds a finding about the first edit that has arrived in this script, although its revert is excluded.
// It tells whether there is one.
func (r *Restater) noteLostRevert(revert *incoming.Step) bool {
	edits, _ := r.Source.RevertedSteps(revert)
	for _, step := range edits {
		bringsEdit := func(o model.Outcome) bool { return o.Transaction.ID() == step.ID && len(o.Changes) > 0 }
		if slices.ContainsFunc(r.Script.Outcomes, bringsEdit) {
			text := "was reverted, but would arrive without its revert, which does not fit the rows of " + r.Terms.Target
			r.Judge.Add(step, finding.Finding{Kind: model.Dependent, Text: text})
			return true
		}
	}
	return false
}
