package merge

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file turns the merged rows of an edit into transactions for the merging account.

// restateRows puts the merged change of a step in its place. text is for its receipt, unless choices have changed the rows.
func (r *restater) restateRows(e *step, x *effect, text string) error {
	f, isFound, err := r.findUnitConflict(e, x)
	if err != nil {
		return err
	}
	if isFound && x.isTangled {
		delete(r.accepts, e.unit) // no choice makes its merged rows right
	}
	if isFound {
		r.add(e, f)
		return r.miss(r.s, e, r.exclude(e))
	}

	if err := r.contestNewChildren(e, x); err != nil {
		return err
	}
	if err := r.addRepairs(e, x); err != nil {
		return err
	}
	settled := r.resolve(e, x.rows)
	joinChosenMoves(e, x.rows)
	if err := r.noteChoices(e, x.rows); err != nil {
		return err
	}
	if err := r.returnParents(e, x, r.accepts[e.unit]); err != nil {
		return err
	}
	if err := r.resetTotals(e, x.rows); err != nil {
		return err
	}
	changes, err := mergedChanges(x)
	if err != nil {
		return err
	}
	if changes, err = r.spareRelatives(x, changes); err != nil {
		return err
	}
	if x.here != nil && !settled.open && sameChanges(changes, onlyData(x.here)) { // the choices want what the replay gives
		return r.runAsChosen(e, x)
	}
	isUnasked := !settled.open && !settled.chosen
	if len(changes) == 0 && isUnasked && e.class == adHoc && r.textOf(e).Calls {
		return r.keepEvents(e, x)
	}

	switch {
	case settled.chosen:
		text = restatedWithChoicesText
	case len(x.lostColumns) > 0 && text == restatedText:
		text = restatedWithDropsText
	}
	result, err := r.runChanges(e, x, changes)
	if err == nil && (r.corrected[e] != nil || settled.open) { // a later step may end an open conflict
		result.requests, err = r.withTrace(e, result.requests)
	}
	switch {
	case err != nil:
		return err
	case result.failure.Code == "":
		return r.addRestatedRows(e, x, text, result.requests, result.made)
	case r.accepts[e.unit] && x.here != nil:
		return r.runUnguarded(e)
	}

	if breaksConstraint(result.failure) && len(result.requests) == 1 { // of several requests, the first ones have taken effect
		if done, err := r.restateCorrected(e, x, text); done || err != nil {
			return err
		}
	}
	if err := r.addUnmergeable(e, x, result.failure, settled); err != nil {
		return err
	}
	r.exclude(e)
	e.runsIfAccepted = x.here != nil
	return r.miss(r.s, e, result.failure)
}

// findUnitConflict returns a finding if no choice about single cells or rows can bring a step.
func (r *restater) findUnitConflict(e *step, x *effect) (f Finding, isFound bool, err error) {
	if x.isTangled {
		return r.tangledFinding(), true, nil
	}
	if !r.accepts[e.unit] {
		if f, isFound, err = r.findRenamed(r.s, e, x.here); isFound || err != nil {
			return f, isFound, err
		}
	}
	if f, isFound, err = r.findLostDifference(e, x); isFound || err != nil {
		return f, isFound, err
	}
	f, isFound = r.findTakenNumber(e, x)
	return f, isFound, nil
}

// addUnmergeable adds the finding for a step whose merged change fails.
func (r *restater) addUnmergeable(e *step, x *effect, failure sqlcontract.Receipt, settled settlement) (err error) {
	f := Finding{Kind: Omitted, Text: "cannot be merged with the rows of " + r.terms.Target, Receipt: failure, Rows: x.troubled}
	if settled.chosen {
		f.Text += " and the values that were chosen"
	}
	if failure.Code == fault.ForeignKeyViolation && !r.accepts[e.unit] {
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
	*step
	finding Finding
}

func (r *restater) addFailure(failed failedStep) {
	if len(failed.unit.steps) == 1 {
		r.addUnacceptable(failed.step, failed.finding)
	} else {
		r.add(failed.step, failed.finding)
	}
}

// keepEvents decides about a step with a CALL or an EMIT whose merged change is empty. Restating would drop its events.
func (r *restater) keepEvents(e *step, x *effect) error {
	if r.accepts[e.unit] {
		return r.runUnguarded(e)
	}
	r.add(e, Finding{Kind: Omitted, Text: "has a CALL or an EMIT, so it cannot arrive without its changes of rows", Receipt: x.failure, Rows: x.troubled})
	e.runsIfAccepted = x.here != nil
	return r.miss(r.s, e, r.exclude(e))
}

// addRestatedRows adds a step to the script whose merged change the requests have made.
func (r *restater) addRestatedRows(e *step, x *effect, text string, requests []sqlcontract.Request, made []sqlcontract.RowChange) error {
	for _, row := range x.rows {
		isChosen := row.Base == nil && row.Merged != nil && sameRow(row.Merged, row.Theirs) && r.choices[string(row.Key)] != nil
		if row.Ours == nil && row.Merged != nil || row.isRekeyed || isChosen {
			r.guard.restatedRows[string(row.Key)] = true
		}
	}
	r.noteInserted(x.unchanged)
	collides := slices.ContainsFunc(x.rows, func(row Row) bool { return len(row.Conflicts) > 0 })
	if len(requests) == 0 && !collides && text == restatedText && r.adoptions[e.id] == nil {
		text = needlessText
	}
	r.addRestated(e, text, requests, made)
	if err := r.returnChildren(e, x); err != nil {
		return err
	}
	x.here = made
	return r.arrive(r.s, e, x)
}

// runAsChosen runs a step as it was signed, after somebody has chosen all of its values.
func (r *restater) runAsChosen(e *step, x *effect) error {
	r.guard.Allow = true
	o, err := r.run(e, nil)
	if r.guard.Allow = false; err != nil {
		return err
	}
	r.addStep(ScriptStep{Pick: e.Pick, Included: !o.excluded(), choices: e.choices}, o)
	return r.arrive(r.s, e, x)
}

func onlyData(changes []sqlcontract.RowChange) []sqlcontract.RowChange {
	return slices.DeleteFunc(slices.Clone(changes), func(c sqlcontract.RowChange) bool { return !isData(c.Key) })
}

// mergedChanges returns the merged change of an effect, in key order.
func mergedChanges(x *effect) ([]sqlcontract.RowChange, error) {
	changes := onlyData(x.unchanged)
	for _, row := range x.rows {
		if sameRow(row.Merged, row.Ours) && !row.isRekeyed {
			continue
		}
		change := sqlcontract.RowChange{Key: row.Key, Old: row.stored}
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
func (r *restater) runAll(requests []sqlcontract.Request) (made []sqlcontract.RowChange, failure sqlcontract.Receipt, err error) {
	for _, q := range requests {
		receipt, err := r.runUnsigned(q, nil)
		if err != nil || receipt.Status != sqlcontract.StatusOK {
			return nil, receipt, err
		}
		_, changes := r.s.Last()
		made = append(made, changes...)
	}
	if len(requests) > 1 {
		made = Net([]Outcome{{Changes: made}})
	}
	return made, failure, nil
}

// runUnsigned is Session.RunUnsigned, but also gives a receipt for a transaction that the session refuses.
func (r *restater) runUnsigned(q sqlcontract.Request, accept func([]sqlcontract.RowChange) string) (sqlcontract.Receipt, error) {
	receipt, err := r.s.RunUnsigned(q, accept)
	if f := fault.Of(err); f != nil && !fault.IsLocalFailure(err) && !errors.Is(err, sqlcontract.ErrDeclined) {
		receipt = sqlcontract.Receipt{Status: sqlcontract.StatusExcluded, Code: f.ID}
		receipt.Said.Text = f.What
		return receipt, nil
	}
	return receipt, err
}

// request returns a transaction of the signer that restates a step.
func (r *restater) request(e *step, kind sqlcontract.TransactionKind, action string, args map[string]any) (sqlcontract.Request, error) {
	account, created := e.header.Account, e.header.Created
	_, owner, _, err := r.s.Contract(e.contract())
	if fault.Is(err, fault.NotDeployed) && r.adoptions[e.id] != nil { // the step deploys it, or fails
		err = nil
	}
	if err != nil {
		return sqlcontract.Request{}, err
	}
	q := sqlcontract.Request{
		Kind: kind, Ledger: r.in.Ledger, Branch: r.in.Branch, Contract: e.contract(), Action: action, Args: args,
		Account: r.in.Signer, GasLimit: sqlcontract.MaxGas, Message: e.header.Message(), Claims: e.restatedClaims(),
		Created: time.UnixMilli(created), // now() keeps its value
		Expiry:  time.UnixMilli(r.s.Time()).Add(sqlcontract.DefaultLife),
	}
	if !e.id.IsZero() {
		q.Restates = &sqlcontract.Original{Transaction: e.id, Account: account, Created: created}
	}
	if q.Account == "" {
		q.Account = cmp.Or(owner, account)
	}
	if kind == sqlcontract.KindDeploy {
		q.Owners = e.header.Owners
	} else if owner != q.Account {
		q.Owners = append(q.Owners, owner)
	}
	if r.in.Complete != nil {
		err = r.in.Complete(&q)
	}
	return q, err
}

// rowRequests returns changes as signed row changes.
func (r *restater) rowRequests(e *step, changes []sqlcontract.RowChange) ([]sqlcontract.Request, error) {
	c, _, _, err := r.s.Contract(e.contract())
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
