package restate

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file turns the merged rows of an edit into transactions for the merging account.

// restateRows puts the merged change of a step in its place. text is for its receipt, unless choices have changed the rows.
func (r *Restater) restateRows(e *incoming.Step, x *effects.Effect, text string) error {
	f, isFound, err := r.findUnitConflict(e, x)
	if err != nil {
		return err
	}
	if isFound && x.IsTangled {
		delete(r.accepts, e.Unit) // no choice makes its merged rows right
	}
	if isFound {
		r.Judge.Add(e, f)
		return r.Judge.Miss(r.s, e, r.exclude(e))
	}

	if err := r.contestNewChildren(e, x); err != nil {
		return err
	}
	if err := r.addRepairs(e, x); err != nil {
		return err
	}
	settled := r.resolve(e, x.Rows)
	r.joinChosenMoves(e, x.Rows)
	if err := r.noteChoices(e, x.Rows); err != nil {
		return err
	}
	ownRows := len(x.Rows)
	if err := r.returnParents(e, x, r.accepts[e.Unit]); err != nil {
		return err
	}
	settled.chosen = settled.chosen || len(x.Rows) > ownRows // a parent returns only by choice
	if err := r.resetTotals(e, x.Rows); err != nil {
		return err
	}
	changes, err := mergedChanges(x)
	if err != nil {
		return err
	}
	if changes, err = r.spareRelatives(x, changes); err != nil {
		return err
	}
	if x.Here != nil && !settled.open && tablerow.SameChanges(changes, tablerow.OnlyData(x.Here)) { // the choices want what the replay gives
		return r.runAsChosen(e, x)
	}
	isUnasked := !settled.open && !settled.chosen
	if len(changes) == 0 && isUnasked && e.Class == incoming.AdHoc && e.SQL().Calls {
		return r.keepEvents(e, x)
	}

	switch {
	case settled.chosen:
		text = verdict.RestatedWithChoicesText
	case len(x.LostColumns) > 0 && text == verdict.RestatedText:
		text = verdict.RestatedWithDropsText
	}
	result, err := r.runChanges(e, x, changes)
	if err == nil && (r.Decided.Corrected[e] != nil || settled.open) { // a later step may end an open conflict
		result.requests, err = r.withTrace(e, result.requests)
	}
	switch {
	case err != nil:
		return err
	case result.failure.Code == "":
		return r.addRestatedRows(e, x, text, result.requests, result.made)
	case r.accepts[e.Unit] && x.Here != nil:
		return r.runUnguarded(e)
	}

	if verdict.BreaksConstraint(result.failure) && len(result.requests) == 1 { // of several requests, the first ones have taken effect
		if done, err := r.restateCorrected(e, x, text); done || err != nil {
			return err
		}
	}
	if err := r.addUnmergeable(e, x, result.failure, settled); err != nil {
		return err
	}
	r.exclude(e)
	r.Judge.NoteRunsIfAccepted(e, x.Here != nil)
	return r.Judge.Miss(r.s, e, result.failure)
}

// findUnitConflict returns a finding if no choice about single cells or rows can bring a step.
func (r *Restater) findUnitConflict(e *incoming.Step, x *effects.Effect) (f finding.Finding, isFound bool, err error) {
	if x.IsTangled {
		return r.Judge.TangledFinding(), true, nil
	}
	if x.IsTranslated {
		f, isFound, err = r.Judge.FindUnreachable(r.s, e)
	} else if !r.accepts[e.Unit] {
		f, isFound, err = r.Judge.FindRenamed(r.s, e, x.Here)
	}
	if isFound || err != nil {
		return f, isFound, err
	}
	if f, isFound, err = r.findLostDifference(e, x); isFound || err != nil {
		return f, isFound, err
	}
	f, isFound = r.findTakenNumber(e, x)
	return f, isFound, nil
}

// addUnmergeable adds the finding for a step whose merged change fails.
func (r *Restater) addUnmergeable(e *incoming.Step, x *effects.Effect, failure sqlcontract.Receipt, settled settlement) (err error) {
	f := finding.Finding{Kind: model.Omitted, Text: "cannot be merged with the rows of " + r.Terms.Target, Receipt: failure, Rows: x.Troubled}
	if settled.chosen {
		f.Text += " and the values that were chosen"
	}
	if failure.Code == fault.ForeignKeyViolation && !r.accepts[e.Unit] {
		if f.IfAccepted, err = r.offerParents(e, x); err != nil {
			return err
		}
	}

	if settled.open {
		r.deferred = append(r.deferred, failedStep{e, f})
	} else {
		r.addFailure(failedStep{e, f})
	}
	return nil
}

// A failedStep is a step whose merged change fails.
type failedStep struct {
	*incoming.Step
	finding finding.Finding
}

func (r *Restater) addFailure(failed failedStep) {
	if len(failed.Unit.Steps) == 1 {
		r.addUnacceptable(failed.Step, failed.finding)
	} else {
		r.Judge.Add(failed.Step, failed.finding)
	}
}

// keepEvents decides about a step with a CALL or an EMIT whose merged change is empty. Restating would drop its events.
func (r *Restater) keepEvents(e *incoming.Step, x *effects.Effect) error {
	if r.accepts[e.Unit] {
		return r.runUnguarded(e)
	}
	r.Judge.Add(e, finding.Finding{Kind: model.Omitted, Text: "has a CALL or an EMIT, so it cannot arrive without its changes of rows", Receipt: x.Failure, Rows: x.Troubled})
	r.Judge.NoteRunsIfAccepted(e, x.Here != nil)
	return r.Judge.Miss(r.s, e, r.exclude(e))
}

// addRestatedRows adds a step to the script whose merged change the requests have made.
func (r *Restater) addRestatedRows(e *incoming.Step, x *effects.Effect, text string, requests []sqlcontract.Request, made []sqlcontract.RowChange) error {
	for _, row := range x.Rows {
		isChosen := row.Base == nil && row.Merged != nil && tablerow.Same(row.Merged, row.Theirs) && r.choices[string(row.Key)] != nil
		if row.Ours == nil && row.Merged != nil || row.IsRekeyed || isChosen {
			r.restatedRows[string(row.Key)] = true
		}
	}
	r.noteInserted(x.Unchanged)
	collides := slices.ContainsFunc(x.Rows, func(row tablerow.Row) bool { return len(row.Conflicts) > 0 })
	if len(requests) == 0 && !collides && text == verdict.RestatedText && r.adoptions[e.ID] == nil {
		text = verdict.NeedlessText
	}
	r.addRestated(e, text, requests, made)
	if err := r.returnChildren(e, x); err != nil {
		return err
	}
	x.Here = made
	return r.Judge.Arrive(r.s, e, x)
}

// runAsChosen runs a step as it was signed, after somebody has chosen all of its values.
func (r *Restater) runAsChosen(e *incoming.Step, x *effects.Effect) error {
	o, err := r.runWithoutGuard(e)
	if err != nil {
		return err
	}
	r.addStep(Step{Pick: e.Pick, Included: !o.IsExcluded(), choices: r.stepChoices[e]}, o)
	return r.Judge.Arrive(r.s, e, x)
}

// mergedChanges returns the merged change of an effect, in key order.
func mergedChanges(x *effects.Effect) ([]sqlcontract.RowChange, error) {
	changes := tablerow.OnlyData(x.Unchanged)
	for _, row := range x.Rows {
		if tablerow.Same(row.Merged, row.Ours) && !row.IsRekeyed {
			continue
		}
		change := sqlcontract.RowChange{Key: row.Key, Old: row.Stored}
		if row.Merged != nil {
			var err error
			if change.New, err = row.Table.AppendRow(nil, row.Merged); err != nil {
				return nil, err
			}
		}
		if !bytes.Equal(change.Old, change.New) { // a moved row may take the place of an equal one
			changes = append(changes, change)
		}
	}
	slices.SortFunc(changes, func(a, b sqlcontract.RowChange) int { return bytes.Compare(a.Key, b.Key) })
	return changes, nil
}

// runAll runs requests until one fails. It returns their changes, or the receipt of the failure.
func (r *Restater) runAll(requests []sqlcontract.Request) (made []sqlcontract.RowChange, failure sqlcontract.Receipt, err error) {
	for _, q := range requests {
		receipt, err := r.runUnsigned(q, nil)
		if err != nil || receipt.Status != sqlcontract.StatusOK {
			return nil, receipt, err
		}
		_, changes := r.s.Last()
		made = append(made, changes...)
	}
	if len(requests) > 1 {
		made = tablerow.Net(made)
	}
	return made, failure, nil
}

// runUnsigned is Session.RunUnsigned, but also gives a receipt for a transaction that the session refuses.
func (r *Restater) runUnsigned(q sqlcontract.Request, accept func([]sqlcontract.RowChange) string) (sqlcontract.Receipt, error) {
	receipt, err := r.s.RunUnsigned(q, accept)
	if f := fault.Of(err); f != nil && !fault.IsLocalFailure(err) && !errors.Is(err, sqlcontract.ErrDeclined) {
		receipt = sqlcontract.Receipt{Status: sqlcontract.StatusExcluded, Code: f.ID}
		receipt.Said.Text = f.What
		return receipt, nil
	}
	return receipt, err
}

// request returns a transaction of the signer that restates a step.
func (r *Restater) request(e *incoming.Step, kind sqlcontract.TransactionKind, action string, args map[string]any) (sqlcontract.Request, error) {
	account, created := e.Header.Account, e.Header.Created
	_, owner, _, err := r.s.Contract(e.Contract())
	if fault.Is(err, fault.NotDeployed) && r.adoptions[e.ID] != nil { // the step deploys it, or fails
		err = nil
	}
	if err != nil {
		return sqlcontract.Request{}, err
	}
	q := sqlcontract.Request{
		Kind: kind, Ledger: r.in.Ledger, Branch: r.in.Branch, Contract: e.Contract(), Action: action, Args: args,
		Account: r.in.Signer, GasLimit: sqlcontract.MaxGas, Message: e.Header.Message(), Claims: e.RestatedClaims(),
		Created: time.UnixMilli(created), // now() keeps its value
		Expiry:  time.UnixMilli(r.s.Time()).Add(sqlcontract.DefaultLife),
	}
	if !e.ID.IsZero() {
		q.Restates = &sqlcontract.Original{Transaction: e.ID, Account: account, Created: created}
	}
	if q.Account == "" {
		q.Account = cmp.Or(owner, account)
	}
	if kind == sqlcontract.KindDeploy {
		q.Owners = e.Header.Owners
	} else if owner != q.Account {
		q.Owners = append(q.Owners, owner)
	}
	if r.in.Complete != nil {
		err = r.in.Complete(&q)
	}
	return q, err
}

// rowRequests returns changes as signed row changes.
func (r *Restater) rowRequests(e *incoming.Step, changes []sqlcontract.RowChange) ([]sqlcontract.Request, error) {
	c, _, _, err := r.s.Contract(e.Contract())
	if err != nil {
		return nil, err
	}
	var requests []sqlcontract.Request
	parts := rowset.Parts{Whole: true, Emit: func(rows []rowset.Change) error {
		data, err := sqlcontract.EncodeRowChanges(c, rows)
		if err != nil {
			return err
		}
		q, err := r.request(e, sqlcontract.KindCall, sqlcontract.RowChanges, map[string]any{sqlcontract.RowsArg: data})
		requests = append(requests, q)
		return err
	}}
	for _, change := range changes {
		if err := parts.Add(rowset.Change{Key: change.Key, Old: change.Old, New: change.New}); err != nil {
			return nil, err
		}
	}
	err = parts.Flush()
	return requests, err
}
