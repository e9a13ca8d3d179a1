package merge

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A revert or a restore applies whole, and only to the values that it expects. So one changed cell excludes it, and the mistake stays in all
// other rows. That is the loss of a person's correction. A careful merge brings its rows like those of an edit, or stops.

// isRevert tells whether a transaction is a patch that reverts, or a waiting revert that an editor has signed as row changes.
func (j *judge) isRevert(h sqlcontract.Header) bool {
	return h.IsRevert() || j.terms.IsWaiting && h.Undoes() != nil
}

// isSecondRevert tells whether a step is a waiting revert of something that the target has reverted meanwhile. A merge of its rows could
// subtract a difference twice.
func (j *judge) isSecondRevert(e *step) (bool, error) {
	isNamed := slicesx.Set(slices.Concat(e.header.TakenBack(), e.header.Undoes()))
	if !j.terms.IsWaiting || len(isNamed) == 0 {
		return false, nil
	}
	unseen, err := Candidates(j.History, j.Target, e.Block)
	if err != nil {
		return false, err
	}

	for _, c := range unseen {
		h, err := sqlcontract.DecodeHeader(c.Transaction.Data)
		if err != nil {
			return false, err
		}
		for _, id := range slices.Concat(h.TakenBack(), h.Undoes()) {
			if isNamed[id] {
				return true, nil
			}
		}
	}
	return false, nil
}

// lostContracts returns the contracts whose rows a step would have restored, if it is a revert that no longer fits. It leaves out plain
// databases, which merge by their rows in any case.
func (j *judge) lostContracts(s *sqlcontract.Session, e *step, receipt sqlcontract.Receipt) ([]string, error) {
	doesNotFit := receipt.Code == fault.PatchNotApplicable || receipt.Code == sqlcontract.CodeMeaningChanged
	if j.terms.IsWaiting { // it would stay in its clone, whichever row or constraint is in its way
		doesNotFit = doesNotFit || !isRefusal(receipt.Code)
	}
	if !j.isRevert(e.header) || e.args == nil || !doesNotFit {
		return nil, nil
	}
	edits, isComplete := j.revertedSteps(e)
	hasArrived := func(edit *step) bool { return edit.unit.missed == nil }
	if isComplete && !slices.ContainsFunc(edits, hasArrived) { // so there is nothing to correct
		return nil, nil
	}
	if repeats, err := j.hasChangeOf(e.Pick); err != nil || repeats {
		return nil, err
	}
	changes, err := j.changesOnSource(e)
	if err != nil {
		return nil, err
	}
	byContract, err := changesByContract(onlyData(changes))
	if err != nil {
		return nil, err
	}

	var names []string
	for _, name := range slices.Sorted(maps.Keys(byContract)) {
		c, err := contractIn(s, name)
		if err != nil {
			return nil, err
		}
		if c != nil && c.Plain() == nil {
			names = append(names, name)
		}
	}
	return names, nil
}

// judgeExcludedCall judges a call or a revert that has failed.
func (j *judge) judgeExcludedCall(s *sqlcontract.Session, e *step, receipt sqlcontract.Receipt) error {
	contracts, err := j.lostContracts(s, e, receipt)
	if err != nil {
		return err
	}
	isSecond, err := j.isSecondRevert(e)
	if err != nil {
		return err
	}

	if isSecond {
		j.add(e, Finding{Kind: Omitted, Text: "reverts a change that " + j.terms.Target + " has reverted already", listed: true})
	} else if len(contracts) > 0 {
		j.add(e, Finding{Kind: Omitted, Text: "would be excluded", Receipt: receipt, listed: true})
	}
	return j.miss(s, e, receipt)
}

// bringExcludedRevert decides about a revert that has failed. It restates the rows of one that concerns a single contract.
func (r *restater) bringExcludedRevert(e *step, o Outcome) error {
	if r.noteLostRevert(e) { // the conflict is about its edit
		r.addAsItRan(e, o)
		return r.miss(r.s, e, o.Receipt)
	}
	if !r.terms.Careful && e.header.IsRevert() { // row changes that do not fit stop every push
		return r.keep(e, o)
	}
	contracts, err := r.lostContracts(r.s, e, o.Receipt)
	if err != nil {
		return err
	}
	isSecond, err := r.isSecondRevert(e)
	if err != nil {
		return err
	}
	if isSecond {
		r.addAsItRan(e, o)
		return r.judgeExcludedCall(r.s, e, o.Receipt)
	}
	if len(contracts) != 1 {
		return r.keep(e, o)
	}

	edit := *e
	edit.class, edit.header.Contract = signedRows, contracts[0]
	allowed, err := r.mayRestate(&edit, o.Receipt)
	if err != nil {
		return err
	}
	if !allowed {
		return r.keep(e, o)
	}
	return r.restateFromSource(&edit, &o)
}
