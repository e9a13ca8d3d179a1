package restate

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
)

// The branch sets a wrong price and then reverts that edit. A revert applies only to the rows as its edits have left them. So if the edit were
// restated, the revert might no longer fit, and the mistake would arrive without it. Therefore findCancelled, before the first step, leaves edits
// out together with the revert that undoes them completely. Any other revert is replayed, and bringExcludedRevert decides if it fails.

// findCancelled marks each revert and the steps that it undoes completely as cancelled, unless the target has one of them.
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
		if call := slices.IndexFunc(group, (*incoming.Step).IsCall); areNew && call >= 0 {
			for _, between := range steps[group[call].Index+1 : group[len(group)-1].Index] {
				r.cancelledBefore[between] = group[call]
			}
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

// skipBaseless leaves out a revert whose originals the target has excluded, and makes a conflict of one that would undo a missing call. It
// tells whether it has decided about the step.
func (r *Restater) skipBaseless(step *incoming.Step) (bool, error) {
	basis, err := r.Judge.BasisOf(r.session, step)
	if err != nil {
		return false, err
	}
	if basis.IsExcluded {
		r.addNeedless(step)
		return true, nil
	}
	if basis.MissingCall == nil || r.accepts[step.Unit] {
		return false, nil
	}
	r.Judge.AddBaseless(step, basis.MissingCall)
	return true, r.excludeAsMissing(step)
}

// skipRevertOfCall makes a conflict of a call that has arrived, although its revert has failed. A merge of the revert's rows would offer only
// wrong values. It tells whether it has decided about the revert.
func (r *Restater) skipRevertOfCall(revert *incoming.Step) (bool, error) {
	basis, err := r.Judge.BasisOf(r.session, revert)
	if err != nil || basis.ArrivedCall == nil || r.accepts[basis.ArrivedCall.Unit] {
		return false, err
	}
	r.Judge.AddUnreverted(basis.ArrivedCall)
	return true, r.excludeAsMissing(revert)
}

// noteNeedsCancelled makes a conflict of a call that has run between a cancelled call and its revert, and now changes other rows. It may have
// read what the cancelled call wrote.
func (r *Restater) noteNeedsCancelled(step *incoming.Step, o model.Outcome) error {
	cancelled := r.cancelledBefore[step]
	if cancelled == nil || !step.IsCall() {
		return nil
	}
	there, err := step.Changes()
	if err != nil {
		return err
	}
	if !maps.Equal(tablerow.KeysOf(tablerow.OnlyData(there)), tablerow.KeysOf(tablerow.OnlyData(o.Changes))) {
		text := "fails or changes other rows here, and may depend on the call " + cancelled.ID.Short() + ", which is left out with its revert"
		r.Judge.Add(step, finding.Finding{Kind: model.Dependent, Text: text})
	}
	return nil
}

// bringExcludedRevert decides about a revert that has failed. It restates the rows of one that concerns a single contract.
func (r *Restater) bringExcludedRevert(step *incoming.Step, o model.Outcome) error {
	if r.noteLostRevert(step) { // the conflict is about its edit
		r.addAsItRan(step, o)
		return r.Judge.Miss(r.session, step, o.Receipt)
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

	// The rows cannot tell that the target has undone the same transactions, so their merge would refund a payment twice.
	reverted, all, err := r.Past.CountReverted(step.Header)
	if err != nil {
		return err
	}
	if reverted > 0 && reverted < all {
		return r.addAndJudge(step, o)
	}
	if reverted > 0 {
		r.addNeedless(step)
		return nil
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
			r.Judge.AddUnreverted(step)
			return true
		}
	}
	return false
}
