package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/model"
)

// A revert applies only to the rows as its edits have left them. If these edits are restated, it no longer fits, and the mistake would arrive
// without it. So edits and their revert cancel out, and where they do not, the edits are a conflict.

// findCancelled notes the steps of the CancellingGroups of which the target has none.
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
		for _, e := range group {
			r.cancelled[e.ID] = r.cancelled[e.ID] || areNew
		}
	}
	return nil
}

func (r *Restater) areNewToTarget(steps []*incoming.Step) (bool, error) {
	for _, e := range steps {
		status, err := r.Past.Status(r.s, e.Transaction)
		if err != nil || status != 0 {
			return false, err
		}
		repeats, err := r.Past.HasChangeOf(e.Pick)
		if err != nil || repeats {
			return false, err
		}
	}
	return true, nil
}

// noteLostRevert adds a finding about the first edit that has arrived in this script, although its revert is excluded.
// It tells whether there is one.
func (r *Restater) noteLostRevert(revert *incoming.Step) bool {
	edits, _ := r.Source.RevertedSteps(revert)
	for _, e := range edits {
		hasArrived := slices.ContainsFunc(r.Script.Outcomes, func(o model.Outcome) bool { return o.Transaction.ID() == e.ID && len(o.Changes) > 0 })
		if hasArrived {
			r.Judge.Add(e, finding.Finding{Kind: model.Dependent, Text: "was reverted, but would arrive without its revert, which does not fit the rows of " + r.Terms.Target})
			return true
		}
	}
	return false
}

// bringExcludedRevert decides about a revert that has failed. It restates the rows of one that concerns a single contract.
func (r *Restater) bringExcludedRevert(e *incoming.Step, o model.Outcome) error {
	if r.noteLostRevert(e) { // the conflict is about its edit
		r.addAsItRan(e, o)
		return r.Judge.Miss(r.s, e, o.Receipt)
	}
	if !r.Terms.Careful && e.Header.IsRevert() { // row changes that do not fit stop every push
		return r.keep(e, o)
	}
	contracts, err := r.Judge.LostContracts(r.s, e, o.Receipt)
	if err != nil {
		return err
	}
	isSecond, err := r.Source.IsSecondRevert(e)
	if err != nil {
		return err
	}
	if isSecond {
		r.addAsItRan(e, o)
		return r.Judge.ExcludedCall(r.s, e, o.Receipt)
	}
	if len(contracts) != 1 {
		return r.keep(e, o)
	}

	edit := *e
	edit.Class, edit.Header.Contract = incoming.SignedRows, contracts[0]
	allowed, err := r.mayRestate(&edit, o.Receipt)
	if err != nil {
		return err
	}
	if !allowed {
		return r.keep(e, o)
	}
	return r.restateFromSource(&edit, &o)
}
