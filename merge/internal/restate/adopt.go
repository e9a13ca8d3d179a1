package restate

import (
	"errors"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A branch admits only the present keys of accounts that may write there. So if Bob has left the team, a replay excludes the work on their branch.
// The same happens to somebody who has removed a device, or who writes only their own branches. A merge can adopt such work: the signer signs a
// transaction that makes exactly the changes that the author's would.
//
// runAdopted first runs the step as if its author were admitted, to learn these changes. If the same call does the same for the signer, the signer
// repeats the call. Otherwise, as when it stores @caller, the signer writes the rows directly.

// noteAdoption decides whether a step is adopted. A revert of an adopted step is, because the target lacks the transaction that it names.
func (r *Restater) noteAdoption(step *incoming.Step, isRetry bool) error {
	orphan, err := incoming.OrphanOf(r.Terms, step.Transaction)
	if err != nil {
		return err
	}
	followsContract, err := r.Contracts.FollowsAdoptedContract(r.session, step.Transaction)
	if err != nil {
		return err
	}
	if orphan == nil && followsContract {
		orphan = &model.Orphan{Account: step.Header.Account, Reason: step.Contract() + " has a new owner"}
	}
	revertsAdopted := slices.ContainsFunc(step.Header.TakenBack(), func(tx objectstore.Hash) bool { return r.adoptions[tx] != nil })
	if orphan == nil && !revertsAdopted && !isRetry {
		return nil
	}

	r.adoptions[step.ID] = &adoption{step: step, orphan: orphan}
	if orphan != nil {
		r.Script.Adopted = append(r.Script.Adopted, *orphan)
	}
	return r.session.AdmitSigner(step.Transaction)
}

// uncountAdoption takes a step out of Script.Adopted, because nothing of it is signed again.
func (r *Restater) uncountAdoption(step *incoming.Step) {
	a := r.adoptions[step.ID]
	if a == nil || a.step != step || a.orphan == nil {
		return
	}
	if i := slices.Index(r.Script.Adopted, *a.orphan); i >= 0 {
		r.Script.Adopted = slices.Delete(r.Script.Adopted, i, i+1)
	}
}

// inPlaceOf returns the step of a script for an adopted transaction. If that would be included, it is excluded, and the requests replace it.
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

// An adoption is a step that the signer brings in its author's place.
type adoption struct {
	step     *incoming.Step
	orphan   *model.Orphan         // nil for a retry, and for a revert that only follows an adopted step
	requests []sqlcontract.Request // that make its changes
	isIdle   bool                  // it has changed rows on the source, and changes none here
}

// runAdopted is runOriginal for an adopted step.
func (r *Restater) runAdopted(step *incoming.Step, accept func([]sqlcontract.RowChange) string) (model.Outcome, error) {
	if step.Header.Kind == sqlcontract.KindDeploy {
		return r.adoptDeploy(step)
	}
	meant, failed, err := r.meantChanges(step)
	switch {
	case err != nil:
		return model.Outcome{}, err
	case failed != nil:
		return *failed, nil
	case accept != nil && accept(meant) != "":
		return model.Outcome{}, sqlcontract.ErrDeclined
	}

	wasIdle, err := step.HasChangedNothing()
	if err != nil {
		return model.Outcome{}, err
	}
	r.adoptions[step.ID].isIdle = !wasIdle && len(tablerow.OnlyData(meant)) == 0

	request, suits, err := r.suitableCall(step, meant)
	if err != nil {
		return model.Outcome{}, err
	}
	if suits {
		return r.adoptBy(step, request)
	}
	return r.adoptRows(step, tablerow.OnlyData(meant))
}

// meantChanges returns the changes that a call or a revert would make as its author, or its outcome if it fails by itself.
func (r *Restater) meantChanges(step *incoming.Step) (meant []sqlcontract.RowChange, failed *model.Outcome, err error) {
	o, err := r.runOriginal(step, func(written []sqlcontract.RowChange) string {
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
	isStaleRevert := code == verdict.StaleCode && step.Header.IsRevert()
	if !hasLostRight && !isStaleRevert {
		return nil, &o, nil
	}
	return r.changesWithoutAuthor(step)
}

// changesWithoutAuthor is meantChanges for a step that cannot run as its author at all. If the caller may matter, only its changes on the
// source are known to be what the author meant.
func (r *Restater) changesWithoutAuthor(step *incoming.Step) (meant []sqlcontract.RowChange, failed *model.Outcome, err error) {
	mayDiffer, err := r.dependsOnCaller(step)
	if err != nil {
		return nil, nil, err
	}
	if mayDiffer || step.Header.IsRevert() {
		meant, err = step.Changes()
		return meant, nil, err
	}

	request, err := r.sameTransaction(step, step.Args)
	if err != nil {
		return nil, nil, err
	}
	meant, failure, err := r.tryUnsigned(request)
	if err != nil {
		return nil, nil, err
	}
	if failure.Code == "" {
		meant, err = r.withAuthorsUUIDs(step, meant)
		return meant, nil, err
	}
	o := step.ExcludedOutcome(failure)
	if verdict.IsRefusal(failure.Code) {
		o = r.cannotAdopt(step, "you may not make this change", failure)
	}
	return nil, &o, nil
}

// suitableCall returns the call of a step as a transaction of the signer. suits tells whether that does exactly what the author's would.
func (r *Restater) suitableCall(step *incoming.Step, meant []sqlcontract.RowChange) (request sqlcontract.Request, suits bool, err error) {
	if step.Header.Kind != sqlcontract.KindCall {
		return request, false, nil
	}
	if request, err = r.sameTransaction(step, step.Args); err != nil {
		return request, false, err
	}
	here, failure, err := r.tryUnsigned(request)
	if err != nil || failure.Code != "" || !tablerow.SameChanges(tablerow.OnlyData(here), tablerow.OnlyData(meant)) {
		return request, false, err
	}

	mayDiffer, err := r.dependsOnCaller(step)
	if err != nil {
		return request, false, err
	}
	if !mayDiffer {
		return request, true, nil
	}
	emits, err := r.hasEmitted(step) // the rows are the same, but an event may name the caller
	return request, !emits, err
}

// sameTransaction returns a step as a transaction of the signer, with some arguments.
func (r *Restater) sameTransaction(step *incoming.Step, args map[string]any) (sqlcontract.Request, error) {
	request, err := r.request(step, step.Header.Kind, step.Header.Action, args)
	if err != nil {
		return request, err
	}
	request.Preconditions = step.Header.Preconditions
	request.Claims = step.Claims
	if step.Class == incoming.Action { // a higher limit could make it look like an import
		request.GasLimit = step.Header.GasLimit
	}
	if step.Header.HasReservation() {
		if request.Reservation, err = step.Header.Reservation(); err != nil {
			return request, err
		}
	}
	err = r.session.SetOwners(&request)
	return request, err
}

// dependsOnCaller tells whether a step may do something else if the signer calls it. It may err on the safe side.
func (r *Restater) dependsOnCaller(step *incoming.Step) (bool, error) {
	if r.input.Signer == step.Header.Account || step.Header.Kind != sqlcontract.KindCall {
		return false, nil
	}
	c, err := tablerow.ContractIn(r.session, step.Contract())
	if err != nil || c == nil {
		return false, err
	}

	if step.Class == incoming.Action || step.Class == incoming.StoredFile {
		return facts.ActionsMayReadCaller(c), nil
	}
	if step.Class != incoming.AdHoc {
		return false, nil
	}
	text := step.SQL()
	return text.Mentions("@caller") || text.Calls && facts.ActionsMayReadCaller(c), nil
}

// hasEmitted tells whether a step has emitted an event on the source.
func (r *Restater) hasEmitted(step *incoming.Step) (bool, error) {
	if err := step.Locate(); err != nil {
		return false, err
	}
	block, err := r.Past.History.Read(step.Block)
	if err != nil {
		return false, err
	}
	leaves, err := r.Past.History.Leaves(block, objectstore.KindReceiptList)
	if err != nil {
		return false, err
	}
	receipt, err := sqlcontract.DecodeReceipt(leaves[step.Position])
	return len(receipt.Events) > 0, err
}

// adoptDeploy deploys the source of a step again. If the target has another version than the step has replaced, only an import can follow that.
func (r *Restater) adoptDeploy(step *incoming.Step) (model.Outcome, error) {
	present, err := tablerow.ContractIn(r.session, step.Contract())
	if err != nil {
		return model.Outcome{}, err
	}
	args, replaced := step.Args, step.Header.Replaces
	hasSameBase := present == nil && replaced == nil || present != nil && replaced != nil && present.Code == replaced.Code
	if !hasSameBase {
		source, ok, err := r.mergedContractSource(step)
		if err != nil {
			return model.Outcome{}, err
		}
		if !ok {
			return r.cannotAdopt(step, r.Terms.Target+" has another version of "+step.Contract()+" than it has replaced", sqlcontract.Receipt{}), nil
		}
		args = map[string]any{"source": source}
	}

	request, err := r.sameTransaction(step, args)
	if err != nil {
		return model.Outcome{}, err
	}
	o, err := r.adoptBy(step, request)
	if err != nil {
		return o, err
	}
	if o.Adopted {
		r.Contracts.NoteAdopted(step.Header)
	}
	return o, nil
}

// adoptBy brings a step by one transaction of the signer.
func (r *Restater) adoptBy(step *incoming.Step, request sqlcontract.Request) (model.Outcome, error) {
	requests := []sqlcontract.Request{request}
	made, failure, err := r.runAll(requests)
	if err != nil {
		return model.Outcome{}, err
	}
	if failure.Code != "" {
		return r.cannotAdopt(step, "it fails with your signature", failure), nil
	}
	return r.noteAdopted(step, requests, made), nil
}

// adoptRows brings a step by its changes. They have the values that @caller gives for its author.
func (r *Restater) adoptRows(step *incoming.Step, changes []sqlcontract.RowChange) (model.Outcome, error) {
	emits, err := r.hasEmitted(step)
	if err != nil {
		return model.Outcome{}, err
	}
	changesOnlySystem := step.Header.Kind == sqlcontract.KindCall && sqlcontract.IsSystem(step.Contract())
	if emits || changesOnlySystem {
		return r.cannotAdopt(step, "it would not do the same with your signature", sqlcontract.Receipt{}), nil
	}
	byContract, err := tablerow.ByContract(changes)
	if err != nil {
		return model.Outcome{}, err
	}

	var requests []sqlcontract.Request
	var made []sqlcontract.RowChange
	for _, name := range slices.Sorted(maps.Keys(byContract)) {
		part := *step
		part.Header.Contract = name
		result, err := r.runChanges(&part, &effects.Effect{}, byContract[name])
		if err != nil {
			return model.Outcome{}, err
		}
		if result.failure.Code != "" {
			return r.cannotAdopt(step, "you cannot write its rows in its author's place", result.failure), nil
		}
		if !tablerow.SameChanges(tablerow.OnlyData(result.made), byContract[name]) {
			return r.cannotAdopt(step, "triggers would write other rows with your signature", sqlcontract.Receipt{}), nil
		}
		requests, made = append(requests, result.requests...), append(made, result.made...)
	}
	return r.noteAdopted(step, requests, made), nil
}

// noteAdopted notes that some requests have made the changes of a step, and returns its outcome.
func (r *Restater) noteAdopted(step *incoming.Step, requests []sqlcontract.Request, made []sqlcontract.RowChange) model.Outcome {
	r.adoptions[step.ID].requests = requests
	r.noteInserted(made)
	o := restatedOutcome(step, made)
	o.Adopted = true
	return o
}

// cannotAdopt adds the conflict about a step that the signer cannot bring, and returns its outcome. failure may be empty.
func (r *Restater) cannotAdopt(step *incoming.Step, why string, failure sqlcontract.Receipt) model.Outcome {
	text := "can be signed again only by its author (aergo request open), because " + why
	r.addUnacceptable(step, finding.Finding{Kind: model.Omitted, Text: text, Receipt: failure})
	return step.ExcludedOutcome(sqlcontract.Receipt{Transaction: step.ID, Status: sqlcontract.StatusExcluded, Code: fault.CallerNotAllowed})
}
