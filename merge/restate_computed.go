package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A statement such as stock = stock - 7 means a difference. If the target refuses it, or its condition no longer holds, neither side's value
// is right: the source's value undoes the target's sale, and the target's value brings the rest of the transaction without its price. So the
// conflict is about the whole unit. Only somebody who has accepted the unit gets to choose a value.

// findLostDifference returns a finding if a step computes a number from its old value, and that cell collides. ok is false otherwise.
func (r *restater) findLostDifference(e *step, x *effect) (f Finding, ok bool, err error) {
	if e.class != adHoc || r.accepts[e.unit] {
		return f, false, nil
	}
	var rows []Row
	for _, row := range x.rows {
		loses, err := r.collidesInComputedNumber(e, row)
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

	if x.failure.Code == "" {
		f = Finding{Kind: Omitted, Text: "would not make the change that it computes", Rows: rows}
		if x.missesMoved {
			f.IfAccepted = "change its rows under their new keys"
		}
		return f, true, nil
	}
	cause, err := r.causeOf(e, x.failure)
	return Finding{Kind: Omitted, Text: "would be excluded", Receipt: cause, Rows: rows}, true, err
}

// causeOf returns the failure of the statements of a step, such as a broken CHECK. The receipt of a SQL transaction only says that its
// statements have other results.
func (r *restater) causeOf(e *step, receipt sqlcontract.Receipt) (sqlcontract.Receipt, error) {
	if !isStale(receipt.Code) {
		return receipt, nil
	}
	q, ok, err := r.statementsAgain(e, receipt)
	if !ok {
		return receipt, err
	}

	q.Preconditions = nil
	_, failure, err := r.tryUnsigned(q)
	if failure.Code == "" || isRefusal(failure.Code) { // the signer may lack a right that the author has
		return receipt, err
	}
	return failure, err
}

// collidesInComputedNumber tells whether a row has a conflict in a number that a step computes from its old value.
func (r *restater) collidesInComputedNumber(e *step, row Row) (bool, error) {
	if len(row.Conflicts) == 0 {
		return false, nil
	}
	if row.Base == nil {
		return row.Conflicts[0].Kind == KindKey && r.addsOnConflict(e), nil
	}
	pair, err := r.pairOf(r.s, e, row.Key)
	if pair == nil || pair.here != row.Table {
		return false, err
	}

	text := r.textOf(e)
	return slices.ContainsFunc(row.Conflicts, func(c Conflict) bool {
		if c.Kind != KindCell || r.isOpen(row, c) { // the step may fit once somebody has chosen about an earlier one
			return false
		}
		name := pair.nameOnSource(c.Column)
		_, isExact := sqlvalue.Exact(row.Base[c.Column])
		_, isReal := row.Base[c.Column].(float64)
		mayComputeItsInput := name == "" && pair.isConverted(c.Column) && text.ComputesAny() // a migration has filled it from another column
		return (isExact || isReal) && (r.mannerOf(e, pair, c.Column)&computing != 0 && text.Reads(name) && !text.OnlyChooses(name) || mayComputeItsInput)
	}), nil
}

// addsOnConflict tells whether a step may be an upsert that computes from the row which it finds.
func (j *judge) addsOnConflict(e *step) bool {
	return e.class == adHoc && j.textOf(e).Mentions("conflict") && j.textOf(e).ComputesAny()
}

// runAdditions ends the conflicts of the cells to which a step only adds, by adding to the target's values. That needs a step whose
// conditions hold here as on the source, and whose own run has not been refused for its values.
func (r *restater) runAdditions(e *step, x *effect) error {
	if e.class != adHoc || x.readsChanged || r.textOf(e).Queries || !r.textOf(e).ComputesAny() {
		return nil
	}
	cause, err := r.causeOf(e, x.failure)
	if err != nil {
		return err
	}
	isAboutOtherThings := isStale(cause.Code) || slices.Contains([]string{"", sqlcontract.CodeMeaningChanged, fault.ForeignKeyViolation}, cause.Code)
	if !isAboutOtherThings {
		return nil
	}

	for i := range x.rows {
		row := &x.rows[i]
		pair, err := r.pairOf(r.s, e, row.keyThere)
		if err != nil {
			return err
		}
		row.Conflicts = slices.DeleteFunc(slices.Clone(row.Conflicts), func(c Conflict) bool {
			return c.Kind == KindCell && r.addsBlindly(e, pair, c.Column) && row.addDifference(c.Column)
		})
	}
	return nil
}

// addsBlindly tells whether a step only adds to a cell, and nothing else in it depends on the cell's value.
func (j *judge) addsBlindly(e *step, pair *tablePair, i int) bool {
	text, name := j.textOf(e), pair.nameOnSource(i)
	return j.mannerOf(e, pair, i) == sqltype.Adds && !pair.isConverted(i) && !text.SelectsBy(name) && !text.DerivesFrom(name)
}

// addDifference sets a cell of Merged to the target's value plus the source's difference, and tells whether that is possible.
func (r *Row) addDifference(i int) bool {
	typ := sqlvalue.Of(r.Table.Columns[r.Table.Values[i]].Type)
	sum, conflict := shift(typ, r.Ours[i], r.Base[i], r.Theirs[i])
	if conflict == "" {
		r.Merged[i] = sum
	}
	return conflict == ""
}
