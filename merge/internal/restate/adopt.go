package restate

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A branch admits only the present keys of accounts that may write there. So a replay excludes the work of somebody who has removed a device,
// has left, or writes only their own branches. A merge can adopt such work: the plan runs each transaction as if its author were admitted, and
// the merging account signs a transaction that makes exactly the same changes.

// An adoption is a step that the signer brings in its author's place.
type adoption struct {
	step     *incoming.Step
	orphan   *model.Orphan         // nil for a retry, and for a revert that only follows an adopted step
	requests []sqlcontract.Request // that make its changes
	isIdle   bool                  // it has changed rows on the source, and changes none here
}

// noteAdoption decides whether a step is adopted. A revert of an adopted step is, because the target lacks the transaction that it names.
func (r *Restater) noteAdoption(e *incoming.Step, isRetry bool) error {
	orphan, err := incoming.OrphanOf(r.Terms, e.Transaction)
	if err != nil {
		return err
	}
	followsContract, err := r.Contracts.FollowsAdoptedContract(r.s, e.Transaction)
	if err != nil {
		return err
	}
	if orphan == nil && followsContract {
		orphan = &model.Orphan{Account: e.Header.Account, Reason: e.Contract() + " has a new owner"}
	}
	revertsAdopted := slices.ContainsFunc(e.Header.TakenBack(), func(tx objectstore.Hash) bool { return r.adoptions[tx] != nil })
	if orphan == nil && !revertsAdopted && !isRetry {
		return nil
	}

	r.adoptions[e.ID] = &adoption{step: e, orphan: orphan}
	if orphan != nil {
		r.Script.Adopted = append(r.Script.Adopted, *orphan)
	}
	return r.s.AdmitSigner(e.Transaction)
}

// uncountAdoption takes a step out of Script.Adopted, because nothing of it is signed again.
func (r *Restater) uncountAdoption(e *incoming.Step) {
	a := r.adoptions[e.ID]
	if a == nil || a.step != e || a.orphan == nil {
		return
	}
	if i := slices.Index(r.Script.Adopted, *a.orphan); i >= 0 {
		r.Script.Adopted = slices.Delete(r.Script.Adopted, i, i+1)
	}
}

// inPlaceOf returns the step of a script for an adopted transaction.
func (a *adoption) inPlaceOf(step Step) Step {
	step.isAdopted = true
	if step.Included {
		text := verdict.RestatedText
		if a.isIdle {
			text = verdict.RestatedIdleText
		}
		step.Pick, step.Included, step.Requests = step.Excluding(text), false, a.requests
	}
	return step
}

// runAdopted is runOriginal for an adopted step.
func (r *Restater) runAdopted(e *incoming.Step, accept func([]sqlcontract.RowChange) string) (model.Outcome, error) {
	if e.Header.Kind == sqlcontract.KindDeploy {
		return r.adoptDeploy(e)
	}
	meant, failed, err := r.meantChanges(e)
	switch {
	case err != nil:
		return model.Outcome{}, err
	case failed != nil:
		return *failed, nil
	case accept != nil && accept(meant) != "":
		return model.Outcome{}, sqlcontract.ErrDeclined
	}

	wasIdle, err := e.HasChangedNothing()
	if err != nil {
		return model.Outcome{}, err
	}
	r.adoptions[e.ID].isIdle = !wasIdle && len(tablerow.OnlyData(meant)) == 0

	q, suits, err := r.suitableCall(e, meant)
	if err != nil {
		return model.Outcome{}, err
	}
	if suits {
		return r.adoptBy(e, q)
	}
	return r.adoptRows(e, tablerow.OnlyData(meant))
}

// meantChanges returns the changes that a call or a revert would make as its author, or its outcome if it fails by itself.
func (r *Restater) meantChanges(e *incoming.Step) (meant []sqlcontract.RowChange, failed *model.Outcome, err error) {
	o, err := r.runOriginal(e, func(written []sqlcontract.RowChange) string {
		meant = tablerow.OnlyChanged(written)
		return sqlcontract.Decline
	})
	if errors.Is(err, sqlcontract.ErrDeclined) {
		return meant, nil, nil
	}
	if err != nil {
		return nil, nil, err
	}

	code := o.Receipt.Code
	hasLostRight := code == fault.CallerNotAllowed || code == fault.ContractOwnerChanged
	if !hasLostRight && !(code == verdict.StaleCode && e.Header.IsRevert()) {
		return nil, &o, nil
	}
	return r.changesWithoutAuthor(e)
}

// changesWithoutAuthor is meantChanges for a step that cannot run as its author at all. If the caller may matter, only its changes on the
// source are known to be what the author meant.
func (r *Restater) changesWithoutAuthor(e *incoming.Step) (meant []sqlcontract.RowChange, failed *model.Outcome, err error) {
	mayDiffer, err := r.dependsOnCaller(e)
	if err != nil {
		return nil, nil, err
	}
	if mayDiffer || e.Header.IsRevert() {
		meant, err = e.Changes()
		return meant, nil, err
	}

	q, err := r.sameTransaction(e, e.Args)
	if err != nil {
		return nil, nil, err
	}
	meant, failure, err := r.tryUnsigned(q)
	if err != nil {
		return nil, nil, err
	}
	if failure.Code == "" {
		meant, err = r.withAuthorsUUIDs(e, meant)
		return meant, nil, err
	}
	o := e.ExcludedOutcome(failure)
	if verdict.IsRefusal(failure.Code) {
		o = r.cannotAdopt(e, "you may not make this change", failure)
	}
	return nil, &o, nil
}

// suitableCall returns the call of a step as a transaction of the signer. suits tells whether that does exactly what the author's would.
func (r *Restater) suitableCall(e *incoming.Step, meant []sqlcontract.RowChange) (q sqlcontract.Request, suits bool, err error) {
	if e.Header.Kind != sqlcontract.KindCall {
		return q, false, nil
	}
	if q, err = r.sameTransaction(e, e.Args); err != nil {
		return q, false, err
	}
	here, failure, err := r.tryUnsigned(q)
	if err != nil || failure.Code != "" || !tablerow.SameChanges(tablerow.OnlyData(here), tablerow.OnlyData(meant)) {
		return q, false, err
	}

	mayDiffer, err := r.dependsOnCaller(e)
	if err != nil || !mayDiffer {
		return q, err == nil, err
	}
	emits, err := r.hasEmitted(e)
	return q, !emits, err
}

// sameTransaction returns a step as a transaction of the signer, with some arguments.
func (r *Restater) sameTransaction(e *incoming.Step, args map[string]any) (sqlcontract.Request, error) {
	q, err := r.request(e, e.Header.Kind, e.Header.Action, args)
	if err != nil {
		return q, err
	}
	q.Preconditions = e.Header.Preconditions
	q.Claims = e.Claims
	if e.Class == incoming.Action { // a higher limit could make it look like an import
		q.GasLimit = e.Header.GasLimit
	}
	if e.Header.HasReservation() {
		if q.Reservation, err = e.Header.Reservation(); err != nil {
			return q, err
		}
	}
	err = r.s.SetOwners(&q)
	return q, err
}

// dependsOnCaller tells whether a step may do something else if the signer calls it. It reads only the SQL, so it may err on the safe side.
func (r *Restater) dependsOnCaller(e *incoming.Step) (bool, error) {
	if r.in.Signer == e.Header.Account || e.Header.Kind != sqlcontract.KindCall {
		return false, nil
	}
	c, err := tablerow.ContractIn(r.s, e.Contract())
	if err != nil || c == nil {
		return false, err
	}

	hasCaller := func(sql string) bool { return strings.Contains(strings.ToLower(sql), "caller") }
	runsActions := e.Class == incoming.Action || e.Class == incoming.AdHoc && e.SQL().Calls
	if runsActions && (hasCaller(c.Source) || len(c.Uses) > 0 || c.EVM != nil) {
		return true, nil
	}
	isInSchema := slices.ContainsFunc(c.Schema, func(o sqlcontract.Object) bool { return hasCaller(o.SQL) })
	return isInSchema || hasCaller(e.Header.Action), nil
}

// hasEmitted tells whether a step has emitted an event on the source.
func (r *Restater) hasEmitted(e *incoming.Step) (bool, error) {
	if err := e.Locate(); err != nil {
		return false, err
	}
	block, err := r.Past.History.Read(e.Block)
	if err != nil {
		return false, err
	}
	leaves, err := r.Past.History.Leaves(block, objectstore.KindReceiptList)
	if err != nil {
		return false, err
	}
	receipt, err := sqlcontract.DecodeReceipt(leaves[e.Position])
	return len(receipt.Events) > 0, err
}

// adoptDeploy deploys the source of a step again. If the target has another version than the step has replaced, only an import can follow that.
func (r *Restater) adoptDeploy(e *incoming.Step) (model.Outcome, error) {
	present, err := tablerow.ContractIn(r.s, e.Contract())
	if err != nil {
		return model.Outcome{}, err
	}
	args, replaced := e.Args, e.Header.Replaces
	hasSameBase := present == nil && replaced == nil || present != nil && replaced != nil && present.Code == replaced.Code
	if !hasSameBase {
		source, ok, err := r.sourceAgain(e)
		if err != nil {
			return model.Outcome{}, err
		}
		if !ok {
			return r.cannotAdopt(e, r.Terms.Target+" has another version of "+e.Contract()+" than it has replaced", sqlcontract.Receipt{}), nil
		}
		args = map[string]any{"source": source}
	}

	q, err := r.sameTransaction(e, args)
	if err != nil {
		return model.Outcome{}, err
	}
	o, err := r.adoptBy(e, q)
	if err != nil {
		return o, err
	}
	if o.Adopted {
		r.Contracts.IsAdopted[incoming.OwnedContractOf(e.Header)] = true
	}
	return o, nil
}

// adoptBy brings a step by one transaction of the signer.
func (r *Restater) adoptBy(e *incoming.Step, q sqlcontract.Request) (model.Outcome, error) {
	requests := []sqlcontract.Request{q}
	made, failure, err := r.runAll(requests)
	if err != nil {
		return model.Outcome{}, err
	}
	if failure.Code != "" {
		return r.cannotAdopt(e, "it fails with your signature", failure), nil
	}
	return r.adopted(e, requests, made), nil
}

// adoptRows brings a step by its changes. They have the values that @caller gives for its author.
func (r *Restater) adoptRows(e *incoming.Step, changes []sqlcontract.RowChange) (model.Outcome, error) {
	emits, err := r.hasEmitted(e)
	if err != nil {
		return model.Outcome{}, err
	}
	changesOnlySystem := e.Header.Kind == sqlcontract.KindCall && sqlcontract.IsSystem(e.Contract())
	if emits || changesOnlySystem {
		return r.cannotAdopt(e, "it would not do the same with your signature", sqlcontract.Receipt{}), nil
	}
	byContract, err := tablerow.ByContract(changes)
	if err != nil {
		return model.Outcome{}, err
	}

	var requests []sqlcontract.Request
	var made []sqlcontract.RowChange
	for _, name := range slices.Sorted(maps.Keys(byContract)) {
		part := *e
		part.Header.Contract = name
		result, err := r.runChanges(&part, &effects.Effect{}, byContract[name])
		if err != nil {
			return model.Outcome{}, err
		}
		if result.failure.Code != "" {
			return r.cannotAdopt(e, "you cannot write its rows in its author's place", result.failure), nil
		}
		if !tablerow.SameChanges(tablerow.OnlyData(result.made), byContract[name]) {
			return r.cannotAdopt(e, "triggers would write other rows with your signature", sqlcontract.Receipt{}), nil
		}
		requests, made = append(requests, result.requests...), append(made, result.made...)
	}
	return r.adopted(e, requests, made), nil
}

// adopted notes that some requests have made the changes of a step, and returns its outcome.
func (r *Restater) adopted(e *incoming.Step, requests []sqlcontract.Request, made []sqlcontract.RowChange) model.Outcome {
	r.adoptions[e.ID].requests = requests
	r.noteInserted(made)
	o := restatedOutcome(e, made)
	o.Adopted = true
	return o
}

// cannotAdopt adds the conflict about a step that the signer cannot bring, and returns its outcome. failure may be empty.
func (r *Restater) cannotAdopt(e *incoming.Step, why string, failure sqlcontract.Receipt) model.Outcome {
	r.addUnacceptable(e, finding.Finding{Kind: model.Omitted, Text: "can be signed again only by its author (aergo request open), because " + why, Receipt: failure})
	return e.ExcludedOutcome(sqlcontract.Receipt{Transaction: e.ID, Status: sqlcontract.StatusExcluded, Code: fault.CallerNotAllowed})
}
