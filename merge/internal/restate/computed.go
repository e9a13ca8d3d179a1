package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablepair"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The branch sells seven jars with stock = stock - 7, and main has sold eight of the ten. Such a statement means a difference, not a value. If the
// target refuses it, or its condition no longer holds, neither side's stock is right: the source's value undoes main's sale, and the target's value
// brings the rest of the transaction without taking the jars. So the conflict is about the whole unit, and only somebody who has accepted the unit
// gets to choose a value (findLostDifference).
//
// If the statement could not run for an unrelated reason, such as a changed key, its difference is simply added here (addDifferences).

// findLostDifference returns a finding if a step computes a number from its old value, and that cell collides. ok is false otherwise.
func (r *Restater) findLostDifference(step *incoming.Step, effect *effects.Effect) (f finding.Finding, ok bool, err error) {
	if step.Class != incoming.AdHoc || r.accepts[step.Unit] {
		return f, false, nil
	}
	var rows []tablerow.Row
	for _, row := range effect.Rows {
		loses, err := r.collidesInComputedNumber(step, row)
		if err != nil {
			return f, false, err
		}
		if loses {
			rows = append(rows, row)
		}
	}

	if len(rows) == 0 {
		return f, false, nil
	}

	if effect.Failure.Code == "" {
		f = finding.Finding{Kind: model.Omitted, Text: "would not make the change that it computes", Rows: rows}
		if effect.MissesMoved {
			f.IfAccepted = "change its rows under their new keys"
		}
		return f, true, nil
	}
	cause, err := r.causeOf(step, effect.Failure)
	return finding.Finding{Kind: model.Omitted, Text: "would be excluded", Receipt: cause, Rows: rows}, true, err
}

// collidesInComputedNumber tells whether a row has a conflict in a number that a step computes from its old value.
func (r *Restater) collidesInComputedNumber(step *incoming.Step, row tablerow.Row) (bool, error) {
	if len(row.Conflicts) == 0 {
		return false, nil
	}
	if row.Base == nil {
		return row.Conflicts[0].Kind == model.KindKey && step.AddsOnConflict(), nil
	}
	pair, err := r.Pairs.Of(r.session, step, row.Key)
	if pair == nil || pair.Here != row.Table {
		return false, err
	}

	text := step.SQL()
	return slices.ContainsFunc(row.Conflicts, func(c model.Conflict) bool {
		if c.Kind != model.KindCell || r.isOpen(row, c) { // the step may fit once somebody has chosen about an earlier one
			return false
		}
		name := pair.NameOnSource(c.Column)
		_, isExact := sqlvalue.Exact(row.Base[c.Column])
		_, isReal := row.Base[c.Column].(float64)
		mayComputeItsInput := name == "" && pair.IsConverted(c.Column) && text.ComputesAny() // a migration has filled it from another column
		if !isExact && !isReal {
			return false
		}
		computesFromItself := pair.Manner(step, c.Column)&tablepair.Computing != 0 && text.Reads(name) && !text.OnlyChooses(name)
		return computesFromItself || mayComputeItsInput
	}), nil
}

// causeOf returns the failure of the statements of a step, such as a broken CHECK. The receipt of a SQL transaction only says that its
// statements have other results.
func (r *Restater) causeOf(step *incoming.Step, receipt sqlcontract.Receipt) (sqlcontract.Receipt, error) {
	if !verdict.IsStale(receipt.Code) {
		return receipt, nil
	}
	request, ok, err := r.statementsAgain(step, receipt)
	if !ok {
		return receipt, err
	}

	request.Preconditions = nil
	_, failure, err := r.tryUnsigned(request)
	if failure.Code == "" || verdict.IsRefusal(failure.Code) { // the signer may lack a right that the author has
		return receipt, err
	}
	return failure, err
}

// addDifferences ends the conflicts of the cells to which a step only adds, by adding to the target's values. That needs a step whose
// conditions hold here as on the source, and whose own run has not been refused for its values.
func (r *Restater) addDifferences(step *incoming.Step, effect *effects.Effect) error {
	if step.Class != incoming.AdHoc || effect.ReadsChanged || step.SQL().Queries || !step.SQL().ComputesAny() {
		return nil
	}
	cause, err := r.causeOf(step, effect.Failure)
	if err != nil {
		return err
	}
	unrelatedCodes := []string{"", sqlcontract.CodeMeaningChanged, fault.ForeignKeyViolation}
	mayBeAboutValues := !verdict.IsStale(cause.Code) && !slices.Contains(unrelatedCodes, cause.Code)
	if mayBeAboutValues {
		return nil
	}

	for i := range effect.Rows {
		row := &effect.Rows[i]
		pair, err := r.Pairs.Of(r.session, step, row.KeyThere)
		if err != nil {
			return err
		}
		row.Conflicts = slices.DeleteFunc(slices.Clone(row.Conflicts), func(c model.Conflict) bool {
			return c.Kind == model.KindCell && pair.AddsBlindly(step, c.Column) && row.AddDifference(c.Column)
		})
	}
	return nil
}
