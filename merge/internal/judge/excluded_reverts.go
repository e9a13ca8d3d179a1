package judge

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The branch reverts a wrong update of a hundred rows, and main has changed one of them since. A revert applies whole, and only to the
// values that it expects. So it is excluded, and the mistake stays in all other rows. Unlike the failure of an ordinary call, that loses a
// person's correction. This file reports it, so that a merge brings the rows like those of an edit, or stops.

// ExcludedCall judges a call or a revert that has failed.
func (j *Judge) ExcludedCall(s *sqlcontract.Session, e *incoming.Step, receipt sqlcontract.Receipt) error {
	contracts, err := j.LostContracts(s, e, receipt)
	if err != nil {
		return err
	}
	isSecond, err := j.Source.IsSecondRevert(e)
	if err != nil {
		return err
	}

	if isSecond {
		j.Add(e, finding.Finding{Kind: model.Omitted, Text: "reverts a change that " + j.Terms.Target + " has reverted already"})
	} else if len(contracts) > 0 {
		j.Add(e, finding.Finding{Kind: model.Omitted, Text: "would be excluded", Receipt: receipt})
	}
	return j.Miss(s, e, receipt)
}

// LostContracts returns the contracts whose rows a step would have restored, if it is a revert that no longer fits. It leaves out plain
// databases, which merge by their rows in any case.
func (j *Judge) LostContracts(s *sqlcontract.Session, e *incoming.Step, receipt sqlcontract.Receipt) ([]string, error) {
	doesNotFit := receipt.Code == fault.PatchNotApplicable || receipt.Code == sqlcontract.CodeMeaningChanged
	if j.Terms.IsWaiting { // it would stay in its clone, whichever row or constraint is in its way
		doesNotFit = doesNotFit || !verdict.IsRefusal(receipt.Code)
	}
	if !j.Source.IsRevert(e.Header) || e.Args == nil || !doesNotFit {
		return nil, nil
	}
	if basis, err := j.BasisOf(s, e); err != nil || basis.IsExcluded {
		return nil, err
	}
	edits, isComplete := j.Source.RevertedSteps(e)
	hasArrived := func(edit *incoming.Step) bool { return j.progressOfUnit(edit.Unit).missed == nil }
	if isComplete && !slices.ContainsFunc(edits, hasArrived) { // so there is nothing to correct
		return nil, nil
	}
	if repeats, err := j.Past.HasChangeOf(e.Pick); err != nil || repeats {
		return nil, err
	}
	changes, err := e.Changes()
	if err != nil {
		return nil, err
	}
	byContract, err := tablerow.ByContract(tablerow.OnlyData(changes))
	if err != nil {
		return nil, err
	}

	var names []string
	for _, name := range slices.Sorted(maps.Keys(byContract)) {
		c, err := tablerow.ContractIn(s, name)
		if err != nil {
			return nil, err
		}
		if c != nil && c.Plain() == nil {
			names = append(names, name)
		}
	}
	return names, nil
}
