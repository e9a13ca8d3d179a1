package merge

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A branch admits only the present keys of accounts that may write there. So a replay excludes the work of somebody who has removed a device,
// has left, or writes only their own branches. A merge can adopt such work: the plan runs each transaction as if its author were admitted, and
// the merging account signs a transaction that makes exactly the same changes.

// An Orphan is the signer of a transaction that the target does not admit.
type Orphan struct {
	Account   objectstore.Account
	Reason    string // a sentence without its full stop: "their keys have changed since"
	IsRevoked bool   // the key that has signed is revoked, so a thief may have made the transaction
}

// orphanOf returns the signer of a transaction if the terms ask to adopt it, or nil.
func (t Terms) orphanOf(tx sqlcontract.VerifiedTransaction) (*Orphan, error) {
	if t.Orphan == nil || tx.Header().OfMerge() || tx.Header().Stays {
		return nil, nil
	}
	return t.Orphan(tx)
}

// findAdoption returns a finding if a replay has a transaction to adopt, a retry, or a call that the target has got through an adoption.
// Otherwise it returns nil.
func (p *Planner) findAdoption(s *sqlcontract.Session, outcomes []Outcome) (*Finding, error) {
	found, err := p.findAdoptedContract(s, outcomes)
	if err != nil {
		return nil, err
	}
	if p.hasRetry {
		found = &Finding{Kind: Orphaned, Text: "transactions must be signed again, because " + p.terms.Target + " has excluded them before"}
	}
	for _, o := range outcomes {
		orphan, err := p.terms.orphanOf(o.Transaction)
		if err != nil {
			return nil, err
		}
		if orphan != nil {
			found = &Finding{Kind: Orphaned, Text: "transactions must be signed again, because " + p.terms.Target + " does not admit their signer"}
		}

		h := o.Transaction.Header()
		if _, restates := h.Restates(); !restates || MayBeEdit(h) || o.excluded() && p.canOnlyReplay(s) || found != nil {
			continue
		}
		repeats, err := p.past.hasChangeOf(Pick{Transaction: o.Transaction, Block: o.Block})
		if err != nil {
			return nil, err
		}
		if repeats {
			found = &Finding{Kind: Orphaned, Text: "a call was signed again, and " + p.terms.Target + " has it already with another signature"}
		}
	}
	if found == nil {
		return p.findUnrecorded(outcomes)
	}
	return found, nil
}

// An adoption is a step that the signer brings in its author's place.
type adoption struct {
	step     *step
	orphan   *Orphan               // nil for a retry, and for a revert that only follows an adopted step
	requests []sqlcontract.Request // that make its changes
	isIdle   bool                  // it has changed rows on the source, and changes none here
}

// noteAdoption decides whether a step is adopted. A revert of an adopted step is, because the target lacks the transaction that it names.
func (r *restater) noteAdoption(e *step, isRetry bool) error {
	orphan, err := r.terms.orphanOf(e.Transaction)
	if err != nil {
		return err
	}
	followsContract, err := r.followsAdoptedContract(r.s, e.Transaction)
	if err != nil {
		return err
	}
	if orphan == nil && followsContract {
		orphan = &Orphan{Account: e.header.Account, Reason: e.contract() + " has a new owner"}
	}
	revertsAdopted := slices.ContainsFunc(e.header.TakenBack(), func(tx objectstore.Hash) bool { return r.adoptions[tx] != nil })
	if orphan == nil && !revertsAdopted && !isRetry {
		return nil
	}

	r.adoptions[e.id] = &adoption{step: e, orphan: orphan}
	if orphan != nil {
		r.script.Adopted = append(r.script.Adopted, *orphan)
	}
	return r.s.AdmitSigner(e.Transaction)
}

// uncountAdoption takes a step out of Script.Adopted, because nothing of it is signed again.
func (r *restater) uncountAdoption(e *step) {
	a := r.adoptions[e.id]
	if a == nil || a.step != e || a.orphan == nil {
		return
	}
	if i := slices.Index(r.script.Adopted, *a.orphan); i >= 0 {
		r.script.Adopted = slices.Delete(r.script.Adopted, i, i+1)
	}
}

// inPlaceOf returns the step of a script for an adopted transaction.
func (a *adoption) inPlaceOf(step ScriptStep) ScriptStep {
	step.isAdopted = true
	if step.Included {
		step.Included, step.exclusion, step.Requests = false, restatedText, a.requests
		if a.isIdle {
			step.exclusion = restatedIdleText
		}
	}
	return step
}

// runAdopted is runOriginal for an adopted step.
func (r *restater) runAdopted(e *step, accept func([]sqlcontract.RowChange) string) (Outcome, error) {
	if e.header.Kind == sqlcontract.KindDeploy {
		return r.adoptDeploy(e)
	}
	meant, failed, err := r.meantChanges(e)
	switch {
	case err != nil:
		return Outcome{}, err
	case failed != nil:
		return *failed, nil
	case accept != nil && accept(meant) != "":
		return Outcome{}, sqlcontract.ErrDeclined
	}

	wasIdle, err := r.hasChangedNothing(e)
	if err != nil {
		return Outcome{}, err
	}
	r.adoptions[e.id].isIdle = !wasIdle && len(onlyData(meant)) == 0

	q, suits, err := r.suitableCall(e, meant)
	if err != nil {
		return Outcome{}, err
	}
	if suits {
		return r.adoptBy(e, q)
	}
	return r.adoptRows(e, onlyData(meant))
}

// meantChanges returns the changes that a call or a revert would make as its author, or its outcome if it fails by itself.
func (r *restater) meantChanges(e *step) (meant []sqlcontract.RowChange, failed *Outcome, err error) {
	o, err := r.runOriginal(e, func(written []sqlcontract.RowChange) string {
		meant = onlyChanged(written)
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
	if !hasLostRight && !(code == StaleCode && e.header.IsRevert()) {
		return nil, &o, nil
	}
	return r.changesWithoutAuthor(e)
}

// changesWithoutAuthor is meantChanges for a step that cannot run as its author at all. If the caller may matter, only its changes on the
// source are known to be what the author meant.
func (r *restater) changesWithoutAuthor(e *step) (meant []sqlcontract.RowChange, failed *Outcome, err error) {
	mayDiffer, err := r.dependsOnCaller(e)
	if err != nil {
		return nil, nil, err
	}
	if mayDiffer || e.header.IsRevert() {
		meant, err = r.changesOnSource(e)
		return meant, nil, err
	}

	q, err := r.sameTransaction(e, e.args)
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
	o := excludedOutcome(e.Pick, failure)
	if isRefusal(failure.Code) {
		o = r.cannotAdopt(e, "you may not make this change", failure)
	}
	return nil, &o, nil
}

// suitableCall returns the call of a step as a transaction of the signer. suits tells whether that does exactly what the author's would.
func (r *restater) suitableCall(e *step, meant []sqlcontract.RowChange) (q sqlcontract.Request, suits bool, err error) {
	if e.header.Kind != sqlcontract.KindCall {
		return q, false, nil
	}
	if q, err = r.sameTransaction(e, e.args); err != nil {
		return q, false, err
	}
	here, failure, err := r.tryUnsigned(q)
	if err != nil || failure.Code != "" || !sameChanges(onlyData(here), onlyData(meant)) {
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
func (r *restater) sameTransaction(e *step, args map[string]any) (sqlcontract.Request, error) {
	q, err := r.request(e, e.header.Kind, e.header.Action, args)
	if err != nil {
		return q, err
	}
	q.Preconditions = e.header.Preconditions
	q.Claims = e.claims
	if e.class == action { // a higher limit could make it look like an import
		q.GasLimit = e.header.GasLimit
	}
	if e.header.HasReservation() {
		if q.Reservation, err = e.header.Reservation(); err != nil {
			return q, err
		}
	}
	err = r.s.SetOwners(&q)
	return q, err
}

// dependsOnCaller tells whether a step may do something else if the signer calls it. It reads only the SQL, so it may err on the safe side.
func (r *restater) dependsOnCaller(e *step) (bool, error) {
	if r.in.Signer == e.header.Account || e.header.Kind != sqlcontract.KindCall {
		return false, nil
	}
	c, err := contractIn(r.s, e.contract())
	if err != nil || c == nil {
		return false, err
	}

	hasCaller := func(sql string) bool { return strings.Contains(strings.ToLower(sql), "caller") }
	runsActions := e.class == action || e.class == adHoc && r.textOf(e).Calls
	if runsActions && (hasCaller(c.Source) || len(c.Uses) > 0 || c.EVM != nil) {
		return true, nil
	}
	isInSchema := slices.ContainsFunc(c.Schema, func(o sqlcontract.Object) bool { return hasCaller(o.SQL) })
	return isInSchema || hasCaller(e.header.Action), nil
}

// hasEmitted tells whether a step has emitted an event on the source.
func (r *restater) hasEmitted(e *step) (bool, error) {
	if err := r.locate(e); err != nil {
		return false, err
	}
	block, err := r.History.Read(e.Block)
	if err != nil {
		return false, err
	}
	leaves, err := r.History.Leaves(block, objectstore.KindReceiptList)
	if err != nil {
		return false, err
	}
	receipt, err := sqlcontract.DecodeReceipt(leaves[e.position])
	return len(receipt.Events) > 0, err
}

// adoptDeploy deploys the source of a step again. If the target has another version than the step has replaced, only an import can follow that.
func (r *restater) adoptDeploy(e *step) (Outcome, error) {
	present, err := contractIn(r.s, e.contract())
	if err != nil {
		return Outcome{}, err
	}
	args, replaced := e.args, e.header.Replaces
	hasSameBase := present == nil && replaced == nil || present != nil && replaced != nil && present.Code == replaced.Code
	if !hasSameBase {
		source, ok, err := r.sourceAgain(e)
		if err != nil {
			return Outcome{}, err
		}
		if !ok {
			return r.cannotAdopt(e, r.terms.Target+" has another version of "+e.contract()+" than it has replaced", sqlcontract.Receipt{}), nil
		}
		args = map[string]any{"source": source}
	}

	q, err := r.sameTransaction(e, args)
	if err != nil {
		return Outcome{}, err
	}
	o, err := r.adoptBy(e, q)
	if err != nil {
		return o, err
	}
	if o.Adopted {
		r.adoptedContracts[ownedContractOf(e.header)] = true
	}
	return o, nil
}

// adoptBy brings a step by one transaction of the signer.
func (r *restater) adoptBy(e *step, q sqlcontract.Request) (Outcome, error) {
	requests := []sqlcontract.Request{q}
	made, failure, err := r.runAll(requests)
	if err != nil {
		return Outcome{}, err
	}
	if failure.Code != "" {
		return r.cannotAdopt(e, "it fails with your signature", failure), nil
	}
	return r.adopted(e, requests, made), nil
}

// adoptRows brings a step by its changes. They have the values that @caller gives for its author.
func (r *restater) adoptRows(e *step, changes []sqlcontract.RowChange) (Outcome, error) {
	emits, err := r.hasEmitted(e)
	if err != nil {
		return Outcome{}, err
	}
	changesOnlySystem := e.header.Kind == sqlcontract.KindCall && sqlcontract.IsSystem(e.contract())
	if emits || changesOnlySystem {
		return r.cannotAdopt(e, "it would not do the same with your signature", sqlcontract.Receipt{}), nil
	}
	byContract, err := changesByContract(changes)
	if err != nil {
		return Outcome{}, err
	}

	var requests []sqlcontract.Request
	var made []sqlcontract.RowChange
	for _, name := range slices.Sorted(maps.Keys(byContract)) {
		part := *e
		part.header.Contract = name
		result, err := r.runChanges(&part, &effect{}, byContract[name])
		if err != nil {
			return Outcome{}, err
		}
		if result.failure.Code != "" {
			return r.cannotAdopt(e, "you cannot write its rows in its author's place", result.failure), nil
		}
		if !sameChanges(onlyData(result.made), byContract[name]) {
			return r.cannotAdopt(e, "triggers would write other rows with your signature", sqlcontract.Receipt{}), nil
		}
		requests, made = append(requests, result.requests...), append(made, result.made...)
	}
	return r.adopted(e, requests, made), nil
}

func changesByContract(changes []sqlcontract.RowChange) (map[string][]sqlcontract.RowChange, error) {
	groups := map[string][]sqlcontract.RowChange{}
	for _, c := range changes {
		name, _, _, err := sqlcontract.RowKey(c.Key)
		if err != nil {
			return nil, err
		}
		groups[name] = append(groups[name], c)
	}
	return groups, nil
}

// adopted notes that some requests have made the changes of a step, and returns its outcome.
func (r *restater) adopted(e *step, requests []sqlcontract.Request, made []sqlcontract.RowChange) Outcome {
	r.adoptions[e.id].requests = requests
	r.noteInserted(made)
	o := restatedOutcome(e, made)
	o.Adopted = true
	return o
}

// cannotAdopt adds the conflict about a step that the signer cannot bring, and returns its outcome. failure may be empty.
func (r *restater) cannotAdopt(e *step, why string, failure sqlcontract.Receipt) Outcome {
	r.addUnacceptable(e, Finding{Kind: Omitted, Text: "can be signed again only by its author (aergo request open), because " + why, Receipt: failure})
	return excludedOutcome(e.Pick, sqlcontract.Receipt{Transaction: e.id, Status: sqlcontract.StatusExcluded, Code: fault.CallerNotAllowed})
}
